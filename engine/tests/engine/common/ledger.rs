//! The books of every account, kept from the reports of trades alone, as a member's back office
//! keeps them. Only deposits come from elsewhere: the operator knows them.

use engine::{Engine, Event};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::Side;
use std::collections::BTreeMap;

/// Units in 1.
const ONE: i128 = 100_000_000;

/// Balances and positions by account, in units of 10⁻⁸.
#[derive(Default)]
pub(crate) struct Ledger {
    balances: BTreeMap<(u32, [u8; 8]), i128>,
    positions: BTreeMap<(u32, u32), i128>,
}

/// One side of a trade, or of its bust.
struct Reported {
    account: u32,
    instrument: u32,
    side: Option<Side>,
    price: i64,
    qty: i64,
    fee: i64,
}

macro_rules! reported {
    ($engine:expr, $m:expr) => {
        Reported {
            account: $engine.risk().find_account($m.firm.get(), &$m.account).expect("an account"),
            instrument: $m.instrument.get() - 1,
            side: $m.side.known(),
            price: $m.last_px.get(),
            qty: $m.last_qty.get(),
            fee: $m.fee.get(),
        }
    };
}

impl Ledger {
    /// Books a trade, or its bust. Copies for others are passed over.
    pub(crate) fn observe(&mut self, engine: &Engine, event: &Event) {
        if let Some(m) = event.get::<oe::ExecutionReportTrade>().filter(|m| m.copy_of.get() == 0) {
            self.book(engine, &reported!(engine, m), 1);
        }
        let bust = event.get::<oe::ExecutionReportTradeBust>();
        if let Some(m) = bust.filter(|m| m.copy_of.get() == 0) {
            self.book(engine, &reported!(engine, m), -1);
        }
    }

    fn book(&mut self, engine: &Engine, r: &Reported, sign: i128) {
        let bought = sign * if r.side == Some(Side::Buy) { 1 } else { -1 };
        let qty = i128::from(r.qty);
        *self.positions.entry((r.account, r.instrument)).or_default() += bought * qty;
        let money = engine.risk().instrument(r.instrument);
        if money.quote != [0; 8] {
            let paid = i128::from(r.price) * qty / ONE;
            self.pay(r.account, money.base, bought * qty);
            self.pay(r.account, money.quote, -bought * paid - sign * i128::from(r.fee));
        }
    }

    /// Adds an amount to a balance.
    pub(crate) fn pay(&mut self, account: u32, asset: [u8; 8], amount: i128) {
        *self.balances.entry((account, asset)).or_default() += amount;
    }

    /// The first balance or position that the engine has otherwise.
    pub(crate) fn difference(&self, engine: &Engine) -> Option<String> {
        let (risk, money) = (engine.risk(), engine.risk().money());
        for account in 0..risk.accounts().count() {
            for at in 0..money.assets_len() {
                let asset = money.asset_name(at);
                let own = self.balances.get(&(account, asset)).copied().unwrap_or(0);
                let its = money.balance(account, at).total;
                if own != its {
                    return Some(format!(
                        "account {account}, asset {asset:?}: {own}, engine {its}"
                    ));
                }
            }
            for (at, i) in (0..).zip(engine.instruments()) {
                let own = self.positions.get(&(account, at)).copied().unwrap_or(0);
                let its = i128::from(risk.position(account, at)) * i128::from(i.lot_size);
                if own != its {
                    return Some(format!(
                        "account {account}, instrument {at}: {own}, engine {its}"
                    ));
                }
            }
        }
        None
    }
}
