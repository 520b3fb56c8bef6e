//! The feed handler: its functions in `api.rs`, its events in `events.rs`, and further readers in
//! `readers.rs`.

mod api;
mod events;
mod readers;
