//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, missing_docs, reason = "each item points to its replacement")]

mod in_driver {
    use crate::driver::Driver;
    use crate::session::{Received, Session};
    use std::io;
    use std::time::Duration;

    impl Driver {
        #[deprecated(note = "use `send_session_message`")]
        pub fn say(
            &mut self,
            write_message: impl FnOnce(&mut Session, u64, &mut Vec<u8>),
        ) -> io::Result<()> {
            self.send_session_message(write_message)
        }

        #[deprecated(note = "use `receive`")]
        pub fn hear(&mut self, timeout: Duration) -> io::Result<Option<Received>> {
            self.receive(timeout)
        }
    }
}

pub(crate) mod in_session {
    #[deprecated(note = "use `Received`")]
    pub use crate::session::Received as Heard;
}
