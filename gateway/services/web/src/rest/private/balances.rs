//! A client's balances in one partition, and their sums in the venue.
//!
//! An instrument without assets stands for its position (`market/holdings.rs`).

use super::PrivateRequest;
use crate::json::{Decimal, responses, unpadded};
use crate::market::holdings::Holding;
use crate::market::{Exchange, assets_of};
use crate::rest::error::ApiError;
use engine::Engine;
use engine::state::indices::SessionIndex;
use engine::state::partitions::funds::{booked, booked_balances};
use foldhash::HashSet;

responses! {
    struct BalancePart {
        partition: u8,
        free: Decimal,
        locked: Decimal,
    }
}

/// With partitions, this is one's part of the sums.
pub(crate) struct Balance {
    pub(crate) asset: String,
    pub(crate) free: i128,
    pub(crate) locked: i128,
}

/// A balance in the whole venue.
pub(super) struct Total {
    pub(super) sum: Balance,
    /// Empty with one partition.
    pub(super) parts: Vec<BalancePart>,
}

/// Which balances a response lists.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Listed {
    All,
    NonZero,
}

impl Balance {
    fn of(engine: &Engine, account: u32, holding: Holding, asset: String) -> Self {
        match holding {
            Holding::Asset(index) => {
                let balance = booked(engine, account, index);
                Self { asset, free: balance.available(), locked: balance.reserved }
            }
            Holding::Position(at) => {
                let lots = engine.risk().position(account, at as u32);
                let free = i128::from(lots) * i128::from(engine.instruments()[at].lot_size);
                Self { asset, free, locked: 0 }
            }
        }
    }

    const fn is_zero(&self) -> bool {
        self.free == 0 && self.locked == 0
    }
}

/// The balances that a client has used. All others are zero.
pub(crate) fn used_balances(exchange: &Exchange, client: SessionIndex) -> Vec<Balance> {
    let Some((engine, account)) = exchange.account(client) else { return Vec::new() };
    let assets = booked_balances(engine, account).into_keys().map(Holding::Asset);
    let positions = engine.risk().instruments_used_by(account);
    let balance = |holding| {
        let name = exchange.holdings().name_of(holding)?;
        Some(Balance::of(engine, account, holding, name.to_owned()))
    };
    let positions = positions.map(|at| Holding::Position(at as usize));
    assets.chain(positions).filter_map(balance).collect()
}

/// The balance of the asset with this index.
pub(crate) fn balance_of(exchange: &Exchange, client: SessionIndex, asset: u32) -> Option<Balance> {
    let (engine, account) = exchange.account(client)?;
    let name = unpadded(&engine.risk().money().full_name(asset));
    Some(Balance::of(engine, account, Holding::Asset(asset), name))
}

/// The balances that these instruments can change.
pub(crate) fn balances_in(
    exchange: &Exchange,
    client: SessionIndex,
    markets: impl Iterator<Item = usize>,
) -> Vec<Balance> {
    let Some((engine, account)) = exchange.account(client) else { return Vec::new() };
    let mut all = Vec::new();
    let mut listed = HashSet::default();
    for at in markets {
        let (base, quote) = assets_of(engine, at);
        if quote.is_empty() {
            listed.insert(base.clone());
            all.push(Balance::of(engine, account, Holding::Position(at), base));
            continue;
        }
        let pair = engine.risk().instrument(at as u32);
        for (name, code) in [(base, pair.base), (quote, pair.quote)] {
            if let Some(asset) = engine.risk().money().find_asset(&code)
                && listed.insert(name.clone())
            {
                all.push(Balance::of(engine, account, Holding::Asset(asset), name));
            }
        }
    }
    all
}

/// The caller's balances in all partitions.
pub(super) fn totals(request: &PrivateRequest<'_>, listed: Listed) -> Result<Vec<Total>, ApiError> {
    if let Some(missing) = request.app.unconfigured_partition(&request.app.exchange()) {
        return Err(ApiError::partition_down(missing));
    }
    let clients = request.all_clients()?;
    let mut states =
        Vec::from_iter(clients.iter().map(|(app, client)| (app, app.exchange(), client)));
    states.retain(|(_, exchange, client)| exchange.account(**client).is_some());

    // The names, each where the first partition that knows it lists it.
    let mut names = Vec::new();
    for (_, exchange, client) in &states {
        match listed {
            Listed::All => names.extend(exchange.holdings().names().map(str::to_owned)),
            Listed::NonZero => {
                names.extend(used_balances(exchange, **client).into_iter().map(|it| it.asset));
            }
        }
    }
    names.sort_by_cached_key(|name| {
        let places = states.iter().map(|(_, exchange, _)| exchange.holdings().place_of(name));
        places.enumerate().find(|(_, place)| place.is_some())
    });
    names.dedup();

    let total_of = |asset: String| {
        let mut total = Total { sum: Balance { asset, free: 0, locked: 0 }, parts: Vec::new() };
        for (app, exchange, client) in &states {
            total.add(exchange, **client, app.has_siblings().then_some(app.number));
        }
        total
    };
    let totals = names.into_iter().map(total_of);
    Ok(totals.filter(|total| listed == Listed::All || !total.sum.is_zero()).collect())
}

impl Total {
    /// Adds what one partition has. With its number, that also becomes a part.
    fn add(&mut self, exchange: &Exchange, client: SessionIndex, partition: Option<u8>) {
        let Some((engine, account)) = exchange.account(client) else { return };
        let Some(holding) = exchange.holdings().named(&self.sum.asset) else { return };
        let Balance { free, locked, .. } = Balance::of(engine, account, holding, String::new());
        self.sum.free += free;
        self.sum.locked += locked;
        let Some(partition) = partition else { return };
        // What orders can use there.
        let at_hand = match holding {
            Holding::Asset(asset) => engine.risk().money().balance(account, asset).available(),
            Holding::Position(_) => free,
        };
        self.parts.push(BalancePart { partition, free: at_hand.into(), locked: locked.into() });
    }
}
