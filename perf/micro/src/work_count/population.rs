//! The venue in which the cases run: large in one dimension and small in the others.
//!
//! The rows that the cases use are defined last, so a linear search passes all the others. The
//! engine's limits grow with the size, so a scan of a table's capacity is found too.

use super::commands::*;
use super::rig::{Rig, SECOND};
use engine::Limits;
use engine::log::RULES_VERSION;
use sbe_schemas::journal as j;
use sbe_schemas::market_data::InstrumentDefinition;
use sbe_schemas::types::{Boolean, Protocol, TimeInForce};

/// The session number of operator commands.
pub(super) const OPERATOR: u32 = 0;
/// The firm that has the many sessions and accounts, and its first session.
pub(super) const BROKER: u32 = 1;
/// The instrument in which the taker has its many resting orders.
pub(super) const BACKGROUND: u32 = 1;
/// Account and firm numbers of the accounts dimension start here, above all session numbers.
pub(super) const FIRST_ACCOUNT: u32 = 100_000;
/// Size of the dimensions that do not vary.
const FEW: u32 = 4;

/// A table of the engine whose size varies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Dimension {
    Orders,
    Instruments,
    Sessions,
    Accounts,
}

impl Dimension {
    pub(super) const ALL: [Self; 4] =
        [Self::Orders, Self::Instruments, Self::Sessions, Self::Accounts];

    pub(super) fn name(self) -> &'static str {
        ["orders", "instruments", "sessions", "accounts"][self as usize]
    }
}

/// The dimension that varies, and its size.
#[derive(Clone, Copy)]
pub(super) struct Size {
    pub(super) dimension: Dimension,
    pub(super) rows: u32,
}

impl Size {
    pub(super) fn of(self, dimension: Dimension) -> u32 {
        if dimension == self.dimension { self.rows } else { FEW }
    }

    pub(super) fn orders(self) -> u32 {
        self.of(Dimension::Orders)
    }

    pub(super) fn limits(self) -> Limits {
        let [orders, instruments, sessions, accounts] = Dimension::ALL.map(|d| self.of(d) as usize);
        let orders_max = 6 * orders + 3 * (instruments + sessions + accounts) + 100;
        Limits {
            sessions_max: sessions + 8,
            instruments_max: instruments + 8,
            accounts_max: 2 * accounts + 16,
            orders_max,
            pages_max: orders_max,
            assets_max: 4,
            finished_kept: 16,
            ..Limits::default()
        }
    }
}

/// The sessions and instruments that the cases use. Each session has a user, a firm and a funded
/// account of its own number.
#[derive(Clone, Copy)]
pub(super) struct Roles {
    /// Has no orders between scenarios.
    pub(super) maker: u32,
    /// Always has its orders in [`BACKGROUND`].
    pub(super) taker: u32,
    /// An SBE session, and the last one.
    pub(super) binary: u32,
    /// Never has orders.
    pub(super) empty: u32,
    /// Has no orders between scenarios. The last instrument.
    pub(super) book: u32,
}

/// Defines the venue, logs its FIX sessions on and enters the background orders.
pub(super) fn populate(rig: &mut Rig) -> Roles {
    let [_, instruments, sessions, _] = Dimension::ALL.map(|d| rig.size.of(d));
    let [maker, taker, binary] = [1, 2, 3].map(|n| sessions + n);
    let [empty, book] = [1, 2].map(|n| instruments + n);
    rig.operate(command!(TermStarted { term: 1 }));
    rig.operate(command!(RulesBegin { rules: u32::from(RULES_VERSION) })).operate(venue());
    for number in 1..=book {
        rig.operate(instrument(number)).expect::<InstrumentDefinition>(1);
    }
    add_bystanders(rig);
    for member in [maker, taker, binary] {
        rig.operate(command!(FirmDefine { firm: member }));
        rig.operate(command!(AccountDefine { funded: Boolean::True; ..account(member, member) }));
        rig.operate(deposit(member, ASSETS[0])).operate(deposit(member, ASSETS[1]));
        let protocol = if member == binary { Protocol::Sbe } else { Protocol::Fix44 };
        rig.operate(command!(SessionDefine { protocol: protocol; ..session(member, member) }));
    }
    rig.operate(command!(TermReady {})).send(maker, logon()).send(taker, logon());
    let next_month = rig.now + 30 * 24 * 3600 * SECOND;
    rig.enter_many(taker, |n| buy(BACKGROUND, 1, MID - n).expiring(next_month + u64::from(n)));
    Roles { maker, taker, binary, empty, book }
}

/// Adds the broker's sessions, each with a timer, and its accounts, each of which has had an order.
/// For each of these accounts there is also another firm with one account.
fn add_bystanders(rig: &mut Rig) {
    let order = buy(BACKGROUND, 1, 1).valid(TimeInForce::ImmediateOrCancel);
    rig.operate(command!(FirmDefine { firm: BROKER }));
    for number in 1..=rig.size.of(Dimension::Sessions) {
        rig.operate(session(number, BROKER));
        rig.send(number, command!(Logon { dead_man_ms: WEEK_MS; ..logon() }));
        rig.expect::<j::LogonAccepted>(1);
    }
    for number in FIRST_ACCOUNT..FIRST_ACCOUNT + rig.size.of(Dimension::Accounts) {
        rig.operate(command!(FirmDefine { firm: number })).operate(account(number, number));
        rig.operate(account(number, BROKER));
        rig.enter(BROKER, j::NewOrder { account: text(number), ..order });
    }
}
