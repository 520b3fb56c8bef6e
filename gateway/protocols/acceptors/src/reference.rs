//! Reference data that gateways need and that admin requests change while they run.
//!
//! The admin service writes it, also while its host follows, so a failover has nothing to load.
//! Gateways poll atomics and take a lock only after a change. The access of sessions is read by the
//! thread that checks secrets (`auth/mod.rs`), which passes a `Grant` to the gateway.

use crate::auth::Secret;
use crate::message_log::MessageLog;
use codecs::directory::{BySymbol, CompId, Specifications};
use codecs::trading_day::TradingDay;
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

/// How a session logs on, and what its connections may do.
#[derive(Clone, Debug, PartialEq)]
pub struct Access {
    /// Its credential.
    pub secret: Secret,
    /// Its FIX messages always have the venue's own tags.
    pub venue_tags: bool,
    /// It sends requests for other sessions.
    pub acts_for_others: bool,
}

/// Settings of the market. A clone does not allocate.
#[derive(Clone, Debug, Default)]
pub struct Market {
    /// Currency (15) by symbol.
    pub currencies: BySymbol<String>,
    /// Further terms by symbol.
    pub specifications: Specifications,
    /// Where the instruments trade.
    pub listings: Listings,
    /// When trading days end.
    pub trading_day: TradingDay,
    /// Smallest and largest HeartBtInt (108).
    pub heartbeat_s: (u32, u32),
    /// The symbols in which it differs from the one before; `None`: it may in any.
    pub changed: Option<Arc<[Vec<u8>]>>,
}

/// The partitions of the instruments that are not archived.
#[derive(Clone, Debug, Default)]
pub struct Listings {
    pub(crate) own_partition: u8,
    by_symbol: BySymbol<u8>,
    /// Instruments by partition.
    counts: Arc<HashMap<u8, u32>>,
}

impl Listings {
    /// None yet, for a process of this partition.
    pub fn new(own_partition: u8) -> Self {
        Self { own_partition, ..Self::default() }
    }

    /// `None`: no partition lists it.
    pub fn set(&mut self, symbol: &[u8], partition: Option<u8>) {
        if let Some(former) = self.partition_of(symbol) {
            *Arc::make_mut(&mut self.counts).entry(former).or_default() -= 1;
            self.by_symbol.remove_mut(symbol);
        }
        if let Some(partition) = partition {
            *Arc::make_mut(&mut self.counts).entry(partition).or_default() += 1;
            self.by_symbol.insert_mut(symbol.into(), partition);
        }
    }

    pub(crate) fn partition_of(&self, symbol: &[u8]) -> Option<u8> {
        self.by_symbol.get(symbol).copied()
    }

    pub(crate) fn has_any_in(&self, partition: u8) -> bool {
        self.counts.get(&partition).is_some_and(|count| *count > 0)
    }
}

/// Shared by the admin service and all gateways of a host.
#[derive(Default)]
pub struct Reference {
    sessions: RwLock<Sessions>,
    market: RwLock<Market>,
    /// Number of calls of [`Self::set_market`].
    market_version: AtomicU64,
    message_log: Arc<MessageLog>,
}

#[derive(Default)]
struct Sessions {
    entries: HashMap<CompId, Arc<Entry>>,
    /// The password hash that was set last.
    decoy: String,
}

/// One version of a session's access.
struct Entry {
    access: Access,
    is_revoked: AtomicBool,
    disconnects: AtomicU64,
}

impl Reference {
    /// Sets the access of a session; `None`: it cannot log on. A change ends its market data
    /// connections and its logons in progress.
    pub fn set_access(&self, comp_id: CompId, access: Option<Access>) {
        self.sessions.write().unwrap_or_else(PoisonError::into_inner).set(comp_id, access);
    }

    /// Logs out the market data connections of a session. It may log on again.
    pub fn disconnect(&self, comp_id: CompId) {
        if let Some(grant) = self.grant(&comp_id) {
            grant.entry.disconnects.fetch_add(1, Ordering::Release);
        }
    }

    /// The log of raw FIX messages.
    pub fn message_log(&self) -> &Arc<MessageLog> {
        &self.message_log
    }

    /// Replaces the settings of the market.
    pub fn set_market(&self, mut market: Market) {
        let mut current = self.market.write().unwrap_or_else(PoisonError::into_inner);
        // Swapped, so that the old settings are freed outside the lock.
        std::mem::swap(&mut *current, &mut market);
        self.market_version.fetch_add(1, Ordering::Release);
    }

    /// When trading days end; `None`: no market was set yet. Takes a lock.
    pub fn trading_day(&self) -> Option<TradingDay> {
        let market = || self.market.read().unwrap_or_else(PoisonError::into_inner);
        (self.market_version.load(Ordering::Acquire) > 0).then(|| market().trading_day.clone())
    }

    /// Replaces all secrets. Sessions that stay keep the rest of their access.
    pub(crate) fn replace_secrets(&self, secrets: HashMap<CompId, Secret>) {
        let mut sessions = self.sessions.write().unwrap_or_else(PoisonError::into_inner);
        let removed = sessions.entries.keys().filter(|comp_id| !secrets.contains_key(*comp_id));
        for comp_id in removed.copied().collect::<Vec<_>>() {
            sessions.set(comp_id, None);
        }
        for (comp_id, secret) in secrets {
            let access = match sessions.entries.get(&comp_id) {
                Some(entry) => Access { secret, ..entry.access },
                None => Access { secret, venue_tags: false, acts_for_others: false },
            };
            sessions.set(comp_id, Some(access));
        }
    }

    /// The current access of a session.
    pub(crate) fn grant(&self, comp_id: &CompId) -> Option<Grant> {
        let sessions = self.sessions.read().unwrap_or_else(PoisonError::into_inner);
        let entry = Arc::clone(sessions.entries.get(comp_id)?);
        Some(Grant { disconnects: entry.disconnects.load(Ordering::Acquire), entry })
    }

    /// Hash that is checked for an unknown CompID, so that the check takes as long.
    pub(crate) fn decoy(&self) -> String {
        self.sessions.read().unwrap_or_else(PoisonError::into_inner).decoy.clone()
    }
}

impl Sessions {
    fn set(&mut self, comp_id: CompId, access: Option<Access>) {
        if self.entries.get(&comp_id).map(|entry| &entry.access) == access.as_ref() {
            return;
        }
        if let Some(old) = self.entries.remove(&comp_id) {
            old.is_revoked.store(true, Ordering::Release);
        }
        let Some(access) = access else { return };
        if let Secret::Password { password_hash, .. } = &access.secret {
            self.decoy.clone_from(password_hash);
        }
        let entry = Entry { access, is_revoked: false.into(), disconnects: 0.into() };
        self.entries.insert(comp_id, Arc::new(entry));
    }
}

/// The access against which a connection was checked.
pub(crate) struct Grant {
    entry: Arc<Entry>,
    /// Disconnects before the check.
    disconnects: u64,
}

impl Grant {
    pub(crate) fn access(&self) -> &Access {
        &self.entry.access
    }

    /// Whether the access was changed or removed since the check began.
    pub(crate) fn is_revoked(&self) -> bool {
        self.entry.is_revoked.load(Ordering::Acquire)
    }

    /// Whether [`Reference::disconnect`] was called since the check began.
    pub(crate) fn is_disconnected(&self) -> bool {
        self.entry.disconnects.load(Ordering::Acquire) != self.disconnects
    }
}

/// A gateway's subscription to the settings of the market. The default never has an update.
#[derive(Default)]
pub(crate) struct MarketWatch {
    reference: Arc<Reference>,
    version: u64,
}

impl MarketWatch {
    pub(crate) fn new(reference: Arc<Reference>) -> Self {
        Self { reference, version: 0 }
    }

    /// The settings, if they were set since the last call. Otherwise it costs one atomic load.
    #[inline]
    pub(crate) fn update(&mut self) -> Option<Market> {
        let is_new = self.reference.market_version.load(Ordering::Acquire) != self.version;
        is_new.then(|| self.read())
    }

    #[cold]
    fn read(&mut self) -> Market {
        let current = self.reference.market.read().unwrap_or_else(PoisonError::into_inner);
        let version = self.reference.market_version.load(Ordering::Acquire);
        let mut market = current.clone();
        market.changed.take_if(|_| self.version == 0 || self.version + 1 != version);
        self.version = version;
        market
    }
}
