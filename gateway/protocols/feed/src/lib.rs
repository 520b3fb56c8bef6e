//! Market data out: the multicast lines, replay of lost messages, and the feed over TCP and
//! unicast.
//!
//! Everything beside the lines runs on one cold thread. It gets their packets through a ring that
//! drops when it is full (`tap.rs`), keeps the newest (`replay/recent_packets.rs`), and reads older
//! ones from the history files, never from the engine (`replay/source.rs`). `replay/udp.rs` answers
//! requests with a few packets; `replay/tcp/mod.rs` replays up to a whole day and continues live.
//! `replay/control.rs` defines requests and responses, `replay/rate_limit.rs` the limits per peer,
//! `replay/service.rs` the thread's turn. `channels.rs` sends the packets, `unicast.rs` sends them
//! to single addresses, and `gateway/src/cli/relay.rs` forwards a feed from another process. Wire
//! format: docs/wire/feed-replay.md.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod book_requests;
pub mod channels;
mod cycle_queue;
pub mod day_start;
pub mod hold;
mod joiner;
mod padding;
pub mod publisher;
pub mod relay;
pub mod replay;
pub mod request_rate;
pub mod sending_thread;
pub mod snapshot_sender;
pub mod tap;
pub mod unicast;
pub mod unicast_port;
