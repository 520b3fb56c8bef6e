//! The feed handler: its functions in `api.rs`, its events in `events.rs`.

mod api;
mod events;
