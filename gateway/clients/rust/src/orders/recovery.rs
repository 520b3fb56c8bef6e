//! Acts on the result of a search: repeats lost requests, or takes the next step of a reset.
//!
//! ```text
//! Establish ─ Finished ─────► Negotiate the next version ─┬► read the previous ─► Establish
//!           └ Unnegotiated ─► ask for the current version ┘
//!
//! ask who leads ─ the session has no connection there ─► Establish
//!               └ it has, and ours stays silent ───────► take it over
//! ```
//! The version after a reset is always the one before plus 1. So a program that restarts with its
//! old memory in the middle of a reset finds its way again.

use super::connection::{Connection, Now};
use super::history::{Encoded, History};
use super::queries::Query;
use super::search::{Found, Logon, Search, rejection};
use super::{Client, Established, Event};
use crate::Error;
use crate::network::Network;
use crate::network::tls::BAD_CERTIFICATE;
use crate::waiting::nanos;
use sbe_client::Memory;
use sbe_schemas::units::NS_PER_S;

/// The response timeouts for which a connection may stay silent after its leader has responded on
/// another. They grow while takeovers bring no report, because the path is then slow, not broken.
const TAKEOVER_TIMEOUTS: [u64; 3] = [4, 32, 128];
/// The pause after a takeover has failed.
const ASK_AGAIN_NS: u64 = NS_PER_S / 2;

impl<N: Network> Client<N> {
    pub(super) fn continue_search(&mut self, now: Now) {
        let Some(search) = &mut self.search else { return };
        let Some(found) = search.turn(&mut self.network, &self.options, self.memory, now) else {
            // A session that has worked waits for the venue to correct its certificate.
            if !self.has_connected
                && search.has_failed_everywhere()
                && search.causes().all(|cause| cause.contains(BAD_CERTIFICATE))
                && self.network.unresolved().is_empty()
            {
                let causes = Vec::from_iter(search.causes()).join("; ");
                self.finish(Err(Error::disconnected(causes)));
            }
            return;
        };
        let logon = search.logon;
        if let (Logon::TakeOver(_), Found::Established { .. }) = (logon, &found) {
            self.takeovers += 1;
        }
        if let Some(established) = &self.established {
            match (logon, &found) {
                (_, Found::StillBound) => {
                    let takeover =
                        Logon::TakeOver(established.connection.session.establish_timestamp());
                    let timeouts =
                        TAKEOVER_TIMEOUTS[self.takeovers.min(TAKEOVER_TIMEOUTS.len() - 1)];
                    let pause_ns = nanos(self.options.response_timeout).saturating_mul(timeouts);
                    *search =
                        search.followed_by(takeover, now.steady.saturating_add(pause_ns), now);
                    return;
                }
                (Logon::TakeOver(_), Found::Established { .. }) => {
                    self.notices.warn("a silent connection is replaced");
                    self.established = None;
                }
                (Logon::TakeOver(_), _) => {
                    *search =
                        search.followed_by(Logon::AskWhoLeads, now.steady + ASK_AGAIN_NS, now);
                    return;
                }
                _ => {}
            }
        }
        let ended = self.search.take().expect("it has just found something");
        self.disconnect("no response".into(), now);
        self.search = None;
        let next_version = self.memory.version_id.saturating_add(1);
        let next_logon = match (logon, found) {
            (_, Found::Established { connection, last_taken }) => {
                return self.on_established(logon, connection, last_taken, now);
            }
            (Logon::AskWhoLeads | Logon::TakeOver(_), _) => Logon::Establish,
            // An earlier attempt has negotiated it.
            (Logon::Begin(wanted), Found::Version(version)) if version == wanted => {
                self.memory.version_id = version;
                Logon::Establish
            }
            (Logon::Begin(_), Found::Version(version)) if version >= now.utc => {
                return self.finish(Err(rejection("VersionNotAbove")));
            }
            (Logon::Begin(_), Found::Version(_) | Found::Finished | Found::Unnegotiated) => {
                Logon::Begin(now.utc)
            }
            (Logon::Establish, Found::Finished) => Logon::Negotiate(next_version),
            (Logon::Establish, Found::Unnegotiated) => Logon::Negotiate(0),
            (Logon::Negotiate(_), Found::Version(version)) if version == next_version => {
                Logon::ReadPrevious
            }
            (_, Found::Rejected(error)) => return self.finish(Err(error)),
            _ => return self.finish(Err(rejection("Unnegotiated"))),
        };
        self.search = Some(ended.followed_by(next_logon, now.steady, now));
    }

    fn on_established(
        &mut self,
        logon: Logon,
        mut connection: Box<Connection<N::Stream>>,
        last_taken: u64,
        now: Now,
    ) {
        if connection.session.is_ahead_of_venue() {
            return self.finish(Err(Error::rejected(
                "the memory is ahead of the venue, as after a restore of the venue; open the session \
                 without its memory, and query its orders and positions",
            )));
        }
        self.memory.version_id = connection.session.memory().version_id;
        self.memory.next_request = self.memory.next_request.max(last_taken + 1);
        connection.session.skip_to_request(self.memory.next_request);
        self.history.on_established(last_taken);
        let reads_previous = logon == Logon::ReadPrevious;
        if !reads_previous {
            self.notices.inform(format!("connected to {}", connection.endpoint.address));
            self.repeat_requests(&mut connection, last_taken, now);
        }
        self.established = Some(Established {
            connection,
            reads_previous,
            last_taken,
            logged_on_at: now.steady,
            has_sent_terminate: false,
            awaits_since: None,
            may_have_input: true,
        });
        if reads_previous {
            return;
        }
        self.queries.symbols.on_connected();
        if std::mem::take(&mut self.is_interrupted) {
            self.push_event(Event::Reconnected);
        }
        if !std::mem::replace(&mut self.has_connected, true) {
            self.list_instruments();
        }
    }

    fn repeat_requests(
        &mut self,
        connection: &mut Connection<N::Stream>,
        last_taken: u64,
        now: Now,
    ) {
        let Connection { session, output, .. } = connection;
        let mut last_sent = last_taken;
        for (kept, message) in self.history.after(last_taken) {
            if now.steady < kept.expires_at {
                session.repeat(now.utc, kept.number, Encoded(message), output);
                last_sent = kept.number;
            }
        }
        if last_sent + 1 < self.memory.next_request {
            session.write_sequence(now.utc, output); // The venue responds with NotApplied.
        }
    }

    /// All reports of the previous version are read. Its cancels and queries that the venue lacks
    /// move to the new version; its other requests end.
    pub(super) fn complete_reset(&mut self, now: Now) {
        let last_taken =
            self.established.take().expect("it has read the previous version").last_taken;
        let mut history = std::mem::replace(&mut self.history, History::new());
        let (lasting, expired): (Vec<_>, Vec<_>) =
            history.after(last_taken).partition(|(kept, _)| kept.expires_at == u64::MAX);
        for (kept, message) in expired {
            self.identities.on_not_executed(message);
            self.push_event(Event::NotApplied(kept.number));
        }
        self.notices.inform("a scheduled reset has restarted the sequence numbers");
        self.push_event(Event::Reset);
        self.cancels
            .on_reset(last_taken, &Vec::from_iter(lasting.iter().map(|(kept, _)| kept.number)));
        self.memory = Memory { version_id: self.memory.version_id + 1, ..Memory::default() };
        for (_, message) in lasting {
            let number = self.queue_message(message, u64::MAX);
            self.queries.renumber(message, number);
        }
        self.list_instruments();
        self.search = Some(Search::new(Logon::Establish, now));
    }

    fn list_instruments(&mut self) {
        if self.options.lists_instruments && self.listing.is_none() {
            // A session that has not logged on yet, or is logging out, takes no query.
            self.listing = self.begin_query(Query::Instruments).ok();
            self.queries.symbols.on_list_begun();
        }
    }

    /// Ends the client's own query once it has its response. A session without any list is of no
    /// use; after a reset, the earlier list stays if the query fails. Begins the next one if a report
    /// needs it.
    pub(super) fn check_listing(&mut self) {
        if let Some(listing) = self.listing {
            match self.queries.take(listing) {
                Ok(None) => return,
                Err(error) if self.instruments().is_empty() => return self.finish(Err(error)),
                Ok(Some(_)) | Err(_) => self.listing = None,
            }
        }
        if self.queries.symbols.needs_list() {
            self.queries.symbols.on_list_ended();
            self.list_instruments();
        }
        if self.listing.is_none() {
            self.queries.symbols.on_list_ended();
        }
    }
}
