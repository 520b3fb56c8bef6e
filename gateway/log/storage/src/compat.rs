//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, missing_docs, reason = "each item points to its replacement")]

pub(crate) mod in_message_store {
    use crate::derived::message_store::MessageStoreId;

    #[deprecated(note = "use `MessageStoreId`")]
    pub type OutboxId = MessageStoreId;

    #[deprecated(note = "use `MessageStores`")]
    pub use crate::derived::message_store::MessageStores as Outboxes;
}

pub(crate) mod in_derived {
    pub use crate::derived::message_store as outbox;
}

pub(crate) mod in_shadow_engine {
    use crate::derived::shadow_engine::{MessageStoreClient, MessageStoreServer, PieceRequest};

    #[deprecated(note = "use `message_store_channel`")]
    pub use crate::derived::shadow_engine::message_store_channel as outbox_way;

    #[deprecated(note = "use `MessageStoreClient`")]
    pub type OutboxClient = MessageStoreClient;

    #[deprecated(note = "use `MessageStoreServer`")]
    pub type OutboxServer = MessageStoreServer;

    impl MessageStoreClient {
        #[deprecated(note = "use `request`")]
        pub fn ask(&mut self, request: PieceRequest) -> bool {
            self.request(request)
        }
    }
}

pub(crate) mod in_messages {
    #[deprecated(note = "use `Rejection`")]
    pub use crate::log_stream::messages::Rejection as Refusal;
}

pub(crate) mod in_status {
    use crate::membership::status::{MembershipRequest, Shared};

    #[deprecated(note = "use `MembershipRequest`")]
    pub use crate::membership::status::MembershipRequest as Asked;

    impl Shared {
        #[deprecated(note = "use `has_requests`")]
        pub fn has_asked(&self) -> bool {
            self.has_requests()
        }

        #[deprecated(note = "use `request`")]
        pub fn ask(&self, request: MembershipRequest) {
            self.request(request)
        }

        #[deprecated(note = "use `take_requests`")]
        pub fn take_asked(&self) -> Vec<MembershipRequest> {
            self.take_requests()
        }
    }
}
