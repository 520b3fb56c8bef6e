//! Reference data that gateways need and that admin requests change while they run.
//!
//! The admin service writes it, also while its host follows, so a failover has nothing to load.

use crate::auth::Secret;
use codecs::directory::CompId;
use codecs::trading_day::TradingDay;
use std::collections::HashMap;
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

/// Settings of the market.
#[derive(Clone, Debug, Default)]
pub struct Market {
    /// Currency (15) by symbol.
    pub currencies: HashMap<Vec<u8>, String>,
    /// When trading days end.
    pub trading_day: TradingDay,
    /// Smallest and largest HeartBtInt (108).
    pub heartbeat_s: (u32, u32),
    /// Most instruments.
    pub instruments_max: usize,
    /// Most open orders.
    pub orders_max: usize,
}

/// Shared by the admin service and all gateways of a host.
#[derive(Default)]
pub struct Reference {
    sessions: RwLock<HashMap<CompId, Access>>,
    market: RwLock<Arc<Market>>,
}

impl Reference {
    /// Sets the access of a session; `None`: it cannot log on.
    pub fn set_access(&self, comp_id: CompId, access: Option<Access>) {
        let mut sessions = self.sessions.write().unwrap_or_else(PoisonError::into_inner);
        match access {
            Some(access) => sessions.insert(comp_id, access),
            None => sessions.remove(&comp_id),
        };
    }

    /// Replaces the settings of the market.
    pub fn set_market(&self, market: Market) {
        *self.market.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(market);
    }
}
