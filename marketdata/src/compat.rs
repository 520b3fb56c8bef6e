//! Deprecated names. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, missing_docs, reason = "each item points to its replacement")]

#[cfg(feature = "publisher")]
pub use gatherer::{Gathered, Gatherer};

#[deprecated(note = "use `event_assembler`")]
#[cfg(feature = "publisher")]
pub mod gatherer {
    pub use crate::event_assembler::{Assembled as Gathered, Told, ends_event};
    #[deprecated(note = "use `EventAssembler`")]
    pub type Gatherer = crate::event_assembler::EventAssembler;
}

#[cfg(feature = "publisher")]
pub(crate) mod in_event_assembler {
    #[deprecated(note = "use `Published`")]
    pub use crate::publish::event_assembler::Published as Told;
}

pub(crate) mod in_arbiter {
    use crate::gap_recovery::Way;
    use crate::subscribe::arbiter::Arbiter;

    #[deprecated(note = "use `PacketOutcome`")]
    pub use crate::subscribe::arbiter::PacketOutcome as Fate;

    impl Arbiter {
        #[deprecated(note = "use `on_rejected`")]
        pub fn refused(&mut self, way: Way, is_kept: bool) {
            self.on_rejected(way, is_kept)
        }
    }
}

pub(crate) mod in_gap_recovery {
    use crate::subscribe::gap_recovery::{GapRequest, GapRequestLimits};

    #[deprecated(note = "use `GapRequest`")]
    pub type Ask = GapRequest;

    #[deprecated(note = "use `GapRequestLimits`")]
    pub type AskLimits = GapRequestLimits;
}

pub(crate) mod in_subscribe {
    pub use crate::subscribe::gap_recovery as asking;
}

mod in_subscriber {
    use crate::gap_recovery::{GapRequest, Way};
    use crate::subscribe::subscriber::Subscriber;

    impl Subscriber {
        #[deprecated(note = "use `take_gap_request`")]
        pub fn take_ask(&mut self) -> Option<GapRequest> {
            self.take_gap_request()
        }

        #[deprecated(note = "use `on_unavailable`")]
        pub fn cannot_ask(&mut self, way: Way) {
            self.on_unavailable(way)
        }
    }
}
