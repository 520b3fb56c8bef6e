//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, reason = "each item points to its replacement")]

pub(crate) mod in_protocol {
    use crate::venue::protocol::{Clock, Instruction};
    use serde::{Deserialize, Serialize};

    #[deprecated(note = "use `Instruction`")]
    #[derive(Clone, Copy, Debug, Deserialize, Serialize)]
    pub struct Setting {
        pub clock: Clock,
        pub is_step: bool,
        pub order_id: Option<u64>,
    }

    impl From<Setting> for Instruction {
        fn from(Setting { clock, is_step, order_id }: Setting) -> Self {
            Self { clock, is_step, order_id, holds_market_data: false }
        }
    }
}
