//! Former names and closed types. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, reason = "each item points to its replacement")]

pub(crate) mod in_af_xdp {
    #[deprecated(note = "use `XdpUnavailable`")]
    pub use crate::multicast::af_xdp::XdpUnavailable as XdpRefused;
}
