//! Deprecated names. Existing programs keep compiling; our own code does not use them.
#![allow(deprecated, missing_docs, reason = "each item points to its replacement")]

pub use gatherer::{Gathered, Gatherer};

#[deprecated(note = "use `event_assembler`")]
pub mod gatherer {
    pub use crate::event_assembler::{Assembled as Gathered, Told, ends_event};
    #[deprecated(note = "use `EventAssembler`")]
    pub type Gatherer = crate::event_assembler::EventAssembler;
}
