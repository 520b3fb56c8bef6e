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

#[deprecated(note = "use `Follower`, which changes hosts by itself")]
pub mod isolation {
    use crate::log_stream::currency::CHECKS_MIN;
    use crate::log_stream::subscription::{Source, status_of};
    use std::sync::{Arc, OnceLock, Weak};
    use std::time::Duration;

    pub use crate::log_stream::currency::{is_leaderless, subscribe_to_current_host};

    /// Checks the followed host for a leader, until it is dropped.
    #[derive(Default)]
    pub struct IsolationWatch(Arc<OnceLock<Source>>);

    impl IsolationWatch {
        pub fn start(source: &Source, followed: &str) -> Self {
            let watch = Self::default();
            if source.hosts.len() > 1 {
                let source = source.clone();
                let followed = followed.to_owned();
                let result = Arc::downgrade(&watch.0);
                sys::threads::thread::spawn("isolation", move || run(&source, &followed, &result));
            }
            watch
        }

        pub fn other_hosts(&self) -> Option<&Source> {
            self.0.get()
        }
    }

    fn run(source: &Source, followed: &str, result: &Weak<OnceLock<Source>>) {
        let status = |host: &str| status_of(host, &source.key).ok().flatten();
        let mut others = source.clone();
        others.hosts.retain(|host| host != followed);
        let mut checks = 0;
        loop {
            std::thread::sleep(Duration::from_secs(1));
            let Some(result) = result.upgrade() else { return };
            let leaderless = status(followed).filter(|own| own.leader == 0);
            checks = if leaderless.is_some() { checks + 1 } else { 0 };
            let Some(own) = leaderless.filter(|_| checks >= CHECKS_MIN) else { continue };
            let mut statuses = others.hosts.iter().filter_map(|host| status(host));
            if statuses.any(|other| other.leader != 0 && other.committed >= own.committed) {
                result.get_or_init(|| others);
                return;
            }
        }
    }
}
