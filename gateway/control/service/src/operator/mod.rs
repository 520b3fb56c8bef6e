//! The operator's view of a running host: its trading state, its health and its cluster.
//!
//! The rest of the crate receives the requests, and has everything that changes the exchange.

pub mod cluster;
pub mod host;
mod questions;
pub mod show;

pub use acceptors::operator_answers::{ANSWERS_MAX, Answer, OPERATOR};
pub use questions::{Asker, Question, questions};
