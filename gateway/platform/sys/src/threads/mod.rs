//! Threads, and the channels between them.

pub mod background;
pub mod clock;
pub mod cpu;
pub mod doorbell;
pub mod event_ring;
mod event_sink;
pub mod idle;
pub mod lag;
pub mod neighbours;
pub mod poll;
pub mod pulse;
pub mod quota;
pub mod signal;
pub mod stopwatch;
pub mod thread;
pub mod time_slice;
pub mod topology;
