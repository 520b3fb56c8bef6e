//! Passes the log's reference data to the parts of this host that do not read the log: credentials
//! and market settings to the gateways, the calendar to the partition.

use crate::catalog::{Catalog, Fixed};
use crate::link::Timetable;
use acceptors::auth::Secret;
use acceptors::reference::{Access, Listings, Market};
use admin::entity::status_of;
use admin::reference::Status;
use admin::{Key, Kind};
use codecs::directory::Specification;
use config::planning::file::{FileKeys, HostFile};
use config::planning::store::{Store, typed};
use config::{Instrument, Session, TableIndex, public_key};
use problems::ProblemKind;
use sbe_schemas::header::fill_text;
use std::collections::BTreeSet;

impl Catalog {
    /// Publishes these entities as they are in `merged`, or else in the store.
    pub(crate) fn publish(&mut self, merged: Option<&Store>, changed: &[Key]) {
        let store = merged.unwrap_or(&self.store);
        let ids = |kind| changed.iter().filter(move |key| key.kind == kind).map(|key| &key.id);
        let members = ids(Kind::Firm)
            .filter_map(|id| id.parse().ok())
            .flat_map(|firm| store.sessions_of(firm));
        for id in ids(Kind::Session).chain(members).collect::<BTreeSet<_>>() {
            // `release` publishes a session that is withheld.
            if self.withheld.contains(id) || self.publish_session(store, id) {
                self.without_key.remove(id);
            } else {
                self.without_key.insert(id.clone());
            }
        }
        if changed
            .iter()
            .any(|key| matches!(key.kind, Kind::Venue | Kind::Limits | Kind::Instrument))
        {
            let symbols = ids(Kind::Instrument).chain(&store.removed_symbols);
            let last = self.market.take().filter(|_| merged.is_none());
            let market = self.fixed.publish_market(store, last, symbols);
            // The log may never get what is merged.
            self.market = market.filter(|_| merged.is_none());
        }
    }

    /// Publishes the store as it will be with this file.
    pub(crate) fn publish_file(&mut self, file: &HostFile) -> Store {
        let merged = file.merged_into(&self.store);
        self.publish(Some(&merged), &merged.keys());
        merged
    }

    /// No logon of these sessions succeeds until [`Self::release`].
    pub(crate) fn withhold(&mut self, sessions: Vec<String>) {
        sessions.iter().for_each(|id| self.set_access(id, None));
        self.withheld.extend(sessions);
    }

    /// The store must have the result of every request that has withheld a session.
    pub(crate) fn release(&mut self) {
        let sessions = std::mem::take(&mut self.withheld);
        self.publish_sessions(sessions);
    }

    pub(crate) fn learn_keys(&mut self, keys: FileKeys) {
        self.file_keys.extend(keys);
        self.publish_sessions(self.without_key.clone());
    }

    fn publish_sessions(&mut self, ids: BTreeSet<String>) {
        let keys: Vec<Key> = ids.into_iter().map(|id| Key::new(Kind::Session, id)).collect();
        self.publish(None, &keys);
    }

    /// `false`: this host lacks its HMAC key.
    fn publish_session(&self, store: &Store, id: &str) -> bool {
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
        let is_logged = session.as_ref().is_some_and(|s| s.message_log);
        self.fixed.reference.message_log().set(id, is_logged);
        let has_hmac = session.as_ref().is_some_and(|s| s.hmac_key.is_some());
        let access = session.and_then(|s| {
            Some(Access {
                venue_tags: s.venue_tags,
                acts_for_others: s.acts_for_others,
                secret: self.secret_of(s)?,
            })
        });
        let lacks_key = has_hmac && access.is_none();
        self.set_access(id, access);
        !lacks_key
    }

    fn set_access(&self, id: &str, access: Option<Access>) {
        let comp_id = fill_text(id.as_bytes()).expect("the name was checked");
        self.fixed.reference.set_access(comp_id, access);
    }

    fn secret_of(&self, session: Session) -> Option<Secret> {
        if let Some(password_hash) = session.password_hash {
            return Some(Secret::Password { username: session.username, password_hash });
        }
        let Some(stored) = session.hmac_key else {
            return public_key(&session.ed25519_key?).map(Secret::Ed25519);
        };
        // It is a fingerprint or an encrypted secret.
        let opened = || self.fixed.secrets_key.as_ref()?.open(&session.comp_id, &stored);
        self.file_keys.get(&stored).cloned().or_else(opened).map(Secret::Hmac)
    }
}

fn set_instrument(market: &mut Market, symbol: &[u8], instrument: Option<&Instrument>) {
    let listed = instrument.filter(|it| it.archived != Some(true));
    market.listings.set(symbol, listed.map(|it| it.partition.unwrap_or(1)));
    market.currencies.remove_mut(symbol);
    market.specifications.remove_mut(symbol);
    let Some(instrument) = instrument else { return };
    if let Some(quote) = &instrument.quote {
        market.currencies.insert_mut(symbol.into(), quote.clone());
    }
    let has_zero_price = instrument.price_min.as_ref().is_some_and(|price| {
        codecs::fix::decimal::parse(price.as_bytes()).is_ok_and(|price| price <= 0)
    });
    let expiry = instrument.expires_at.as_ref().and_then(|it| it.parse::<jiff::Timestamp>().ok());
    let expires_at = expiry.map_or(0, |time| time.as_nanosecond() as u64);
    let specification = Specification { base: instrument.base.clone(), has_zero_price, expires_at };
    market.specifications.insert_mut(symbol.into(), specification);
}

impl Fixed {
    /// Only the instruments with these symbols differ from the `last` one. Returns what it has published.
    fn publish_market<'a>(
        &self,
        store: &'a Store,
        last: Option<Market>,
        symbols: impl Iterator<Item = &'a String>,
    ) -> Option<Market> {
        let settings = store.settings(&self.config);
        let trading_day = settings.trading_day();
        let describe = |error| format!("this host cannot use the settings of the log: {error}");
        ProblemKind::HostCannotServe.set("settings", trading_day.as_ref().err().map(describe));
        let (mut market, symbols) = match last {
            Some(last) => {
                let symbols = Vec::from_iter(symbols);
                let changed = Some(symbols.iter().map(|it| it.as_bytes().into()).collect());
                (Market { changed, ..last }, symbols)
            }
            None => {
                let listings = Listings::new(self.config.venue.partition as u8);
                (Market { listings, ..Market::default() }, store.instruments.keys().collect())
            }
        };
        for symbol in symbols {
            set_instrument(&mut market, symbol.as_bytes(), store.instruments.get(symbol));
        }
        market.trading_day = trading_day.ok()?;
        market.heartbeat_s = (settings.venue.heartbeat_min_s, settings.venue.heartbeat_max_s);
        self.reference.set_market(market.clone());
        Some(market)
    }

    /// # Errors
    /// This host does not know a time zone of the log.
    pub(crate) fn timetable(&self, store: &Store) -> anyhow::Result<Timetable> {
        let settings = store.settings(&self.config);
        let symbols = settings.schedule.iter().filter_map(|line| line.instrument.as_deref());
        let numbered = symbols.filter_map(|symbol| {
            Some((symbol, *store.names.instruments.get(symbol)? as usize - 1))
        });
        let index = TableIndex::of_positions(numbered.collect());
        Ok((settings.calendar_of(store.listed_instruments())?, settings.define_schedule(&index)?))
    }
}
