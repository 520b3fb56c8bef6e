//! Explains why the venue rejects this instance's logon. The venue itself tells a stranger nothing.

use super::keys::Venue;
use engine::Engine;
use sbe_schemas::header::fill_text;

/// The likely cause and its fix, from the state that follows the log.
pub(crate) fn of_logon(engine: Option<&Engine>, venue: &Venue) -> &'static str {
    let Some(engine) = engine else {
        return "check [venue] in the accounts file, and that no other instance uses its session";
    };
    match fill_text(venue.session.as_bytes()).and_then(|name| engine.find_session(&name)) {
        None => "the venue has no such session: correct venue.session in the accounts file",
        Some(at) if !engine.is_enabled(at) => "the session is suspended or closed",
        Some(at) if engine.sessions()[at.place()].bound.is_some() => {
            "the session is in use: give each instance its own venue.session"
        }
        Some(_) => {
            "check venue.password, venue.comp_id and hosts in the accounts file; the venue's log has the \
             reason"
        }
    }
}

/// Whether the venue has no connection of the session through which this process sends.
pub(crate) fn is_unbound(engine: &Engine, venue: &Venue) -> bool {
    let session = fill_text(venue.session.as_bytes()).and_then(|name| engine.find_session(&name));
    session.is_some_and(|at| engine.sessions()[at.place()].bound.is_none())
}
