//! Passes the log's reference data to the parts of this host that do not read the log: credentials
//! and market settings to the gateways, the calendar to the partition.

use super::link::Timetable;
use super::{Service, lock};
use acceptors::auth::Secret;
use acceptors::reference::{Access, Market};
use admin::entity::status_of;
use admin::tables::Status;
use admin::{Key, Kind};
use codecs::directory::Specification;
use config::planning::store::{Store, typed};
use config::{Session, TableIndex, public_key};
use engine::Engine;
use sbe_schemas::header::fill_text;
use std::collections::BTreeSet;
use std::sync::PoisonError;

impl Service {
    /// Catches up with an engine. One that is behind changes nothing.
    pub(super) fn follow(&self, engine: &Engine) {
        self.follow_rules(engine.active_rules());
        if self.store().is_current(engine) {
            return;
        }
        let mut store = self.store.write().unwrap_or_else(PoisonError::into_inner);
        let had_file = store.file_digest.is_some();
        let changed = store.update(engine);
        // Until a whole file is in the log, this host's own counts (`reconcile.rs`).
        if store.file_digest.is_some() {
            self.publish(&store, &if had_file { changed } else { store.keys() });
        }
    }

    pub(super) fn publish(&self, store: &Store, changed: &[Key]) {
        let ids = |kind| changed.iter().filter(move |key| key.kind == kind).map(|key| &key.id);
        let members = ids(Kind::Firm)
            .filter_map(|id| id.parse().ok())
            .flat_map(|firm| store.sessions_of(firm));
        for comp_id in ids(Kind::Session).chain(members).collect::<BTreeSet<_>>() {
            self.publish_session(store, comp_id);
        }
        if changed
            .iter()
            .any(|key| matches!(key.kind, Kind::Venue | Kind::Limits | Kind::Instrument))
        {
            self.publish_market(store);
        }
    }

    pub(super) fn publish_session(&self, store: &Store, id: &str) {
        lock(&self.without_key).remove(id);
        let fields = store
            .get(&Key::new(Kind::Session, id))
            .filter(|fields| status_of(fields) == Status::Active);
        let is_closed = |firm| {
            store
                .get(&Key::new(Kind::Firm, firm))
                .is_some_and(|firm| status_of(&firm) == Status::Closed)
        };
        let session = fields
            .map(|fields| typed::<Session>(Kind::Session, &fields))
            .filter(|s| !is_closed(s.firm));
        self.reference.message_log().set(id, session.as_ref().is_some_and(|s| s.message_log));
        let access = |s: Session| {
            Some(Access {
                venue_tags: s.venue_tags,
                acts_for_others: s.acts_for_others,
                secret: self.secret_of(s)?,
            })
        };
        self.set_access(id, session.and_then(access));
    }

    pub(super) fn set_access(&self, id: &str, access: Option<Access>) {
        self.reference.set_access(fill_text(id.as_bytes()).expect("the name was checked"), access);
    }

    fn secret_of(&self, session: Session) -> Option<Secret> {
        if let Some(password_hash) = session.password_hash {
            return Some(Secret::Password { username: session.username, password_hash });
        }
        let Some(stored) = session.hmac_key else {
            return public_key(&session.ed25519_key?).map(Secret::Ed25519);
        };
        let key = self.hmac_key(&session.comp_id, &stored);
        if key.is_none() {
            lock(&self.without_key).insert(session.comp_id);
        }
        key.map(Secret::Hmac)
    }

    /// The key behind a fingerprint or an encrypted secret.
    pub(super) fn hmac_key(&self, id: &str, stored: &str) -> Option<Vec<u8>> {
        lock(&self.file_keys)
            .get(stored)
            .cloned()
            .or_else(|| self.secrets_key.as_ref()?.open(id, stored))
    }

    fn publish_market(&self, store: &Store) {
        let settings = store.settings(&self.host);
        let quoted = store
            .instruments
            .values()
            .filter_map(|i| Some((i.symbol.clone().into_bytes(), i.quote.clone()?)));
        let specified = store.instruments.values().map(|i| {
            let has_zero_price = i.price_min.as_ref().is_some_and(|price| {
                codecs::fix::decimal::parse(price.as_bytes()).is_ok_and(|price| price <= 0)
            });
            (i.symbol.clone().into_bytes(), Specification { base: i.base.clone(), has_zero_price })
        });
        match settings.trading_day() {
            Ok(trading_day) => self.reference.set_market(Market {
                currencies: quoted.collect(),
                specifications: specified.collect(),
                trading_day,
                heartbeat_s: (settings.venue.heartbeat_min_s, settings.venue.heartbeat_max_s),
            }),
            Err(error) => tracing::error!("this host cannot use the settings of the log: {error}"),
        }
    }

    /// # Errors
    /// This host does not know a time zone of the log.
    pub(super) fn timetable(&self, store: &Store) -> anyhow::Result<Timetable> {
        let settings = store.settings(&self.host);
        let symbols = settings.schedule.iter().filter_map(|line| line.instrument.as_deref());
        let numbered = symbols.filter_map(|symbol| {
            Some((symbol, *store.names.instruments.get(symbol)? as usize - 1))
        });
        let index = TableIndex { instruments: numbered.collect(), ..TableIndex::default() };
        Ok((settings.calendar()?, settings.define_schedule(&index)?))
    }
}
