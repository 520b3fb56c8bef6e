//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, reason = "each item points to its replacement")]

pub(crate) mod in_health {
    use crate::health::{HealthListener, HealthResponse};

    #[deprecated(note = "use `HealthResponse`")]
    pub type Answer = HealthResponse;

    impl HealthListener {
        #[deprecated(note = "use `respond`")]
        pub fn answer(&self, respond_to: impl Fn(&str) -> HealthResponse) {
            self.respond(respond_to)
        }
    }
}
