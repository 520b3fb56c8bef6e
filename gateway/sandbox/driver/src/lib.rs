//! The driver of `portcullis sandbox` and `portcullis certify`.
//!
//! The venue is the real one, in a child process whose clock the driver sets. Everything else is
//! done from outside: with admin commands, as an SBE client, and in a proxy in front of its ports.
//!
//! ```text
//! client ──► proxy ──► venue ◄── market (SBE)        controls ──► driver
//! client ◄── feed relay ◄─┘  ◄── admin commands      (CLI, HTTP, scenarios)
//! ```
//! One thread does all this in a fixed order, which makes a run with a manual clock repeatable.
//!
//! | | |
//! | --- | --- |
//! | `command.rs` | the command line and the main loop |
//! | `certify/` | scenarios and their verdicts |
//! | `http.rs`, `access.rs`, `controls.rs` | the control API |
//! | `driver/` | executes controls |
//! | `market/` | simulated makers and takers |
//! | `replay.rs` | a recorded market instead of the simulated one |
//! | `proxy/`, `feed.rs`, `wire/` | faults on connections and on the feed |
//! | `members.rs`, `listing.rs` | create the members, accounts and instruments that a client uses |
//! | `venue/`, `web.rs` | the child processes |
//!
//! A reset is a restart of the venue's process. That process has a hot loop of its own
//! (`gateway/src/server/sandbox_loop.rs`), which takes the time from a pipe, confirms when it has
//! run out of work, and reports the quantity ahead of an order. The driver waits for that
//! confirmation around each control, which orders controls and client requests. The venue's shadow
//! engine runs at normal priority, because logons and controls wait for it.
#![doc(hidden)]
#![forbid(unsafe_code)]

mod access;
pub mod certify;
pub mod command;
mod controls;
mod directory;
mod driver;
mod feed;
mod grid;
mod http;
mod listing;
pub mod market;
mod members;
mod options;
mod proxy;
mod replay;
mod values;
pub mod venue;
mod web;
pub mod wire;
