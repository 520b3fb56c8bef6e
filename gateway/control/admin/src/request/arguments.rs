//! The parts of admin requests: callers, queries and the arguments of commands.
//!
//! Next: `command.rs` and `envelope.rs`, which combine them, and `response.rs`.

use crate::entity::{Key, Kind};
use crate::inspect::Search;
use crate::reference::Phase;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Largest page of a list.
pub const PAGE_MAX: usize = 1000;

/// The sender of a request.
#[derive(Clone, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Caller {
    /// A user of a host's operator socket, by the name for the audit trail. May do everything.
    Local(String),
    /// The holder of an admin key's token.
    Token(String),
}

/// A read. Each variant names the type of the response's `data`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Query {
    /// The fields of an entity.
    Get(Key),
    /// A [`Page`](crate::response::Page) of entities, ordered by id.
    List(Kind, Paging),
    /// A page of [`AuditEntry`](crate::audit::AuditEntry), oldest first.
    Audit(Paging),
    /// The audit entry of the request with this id.
    Request(String),
    /// The [`Booking`](crate::response::Booking) with this reference.
    Ledger(String),
    /// A [`Table`](crate::response::Table) of the trading state, by the words after `show`.
    Show(String, Paging),
    /// All entities without their credentials, as tables for [`Apply`](crate::command::Command::Apply).
    Export,
    /// The [`Drift`](crate::response::Drift) of the hosts' files.
    Drift,
    /// The matches of a search.
    Search(Search),
    /// The [`VenueStatus`](crate::inspect::VenueStatus). It needs no quorum, so it can be stale.
    Status,
}

/// Selects a page.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Paging {
    /// The `next` of the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// Most items, 1 to 1000; absent: 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<usize>,
}

/// A ledger entry. Accounts are written `FIRM/NAME`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LedgerEntry {
    /// The caller's reference: 1 to 128 ASCII characters without spaces. Booked at most once.
    pub reference: String,
    /// Kind of the entry.
    pub kind: LedgerKind,
    /// The asset.
    pub asset: String,
    /// A positive decimal with at most 8 places.
    pub amount: String,
    /// The account that is debited, or whose funds are held or released.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The account that is credited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Reference of the hold that a release, withdrawal or transfer draws on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<String>,
}

/// Kind of a ledger entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LedgerKind {
    /// Credits `to`.
    Deposit,
    /// Debits `from`.
    Withdrawal,
    /// Debits `from` and credits `to`.
    Transfer,
    /// Reserves funds of `from`.
    Hold,
    /// Makes funds of a `hold` available to `from` again.
    Release,
    /// Pays collected fees to `to`, or out of the venue.
    FeePayout,
}

/// An amount in an account.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Funds {
    /// A positive decimal.
    pub amount: String,
    /// The asset.
    pub asset: String,
    /// `FIRM/NAME`
    pub account: String,
}

/// Changes positions without a trade. Balances stay as they are.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SetPosition {
    /// Symbol, or `*` for all instruments.
    pub instrument: String,
    /// `FIRM/NAME`; absent: all accounts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// A decimal that is added to one position; absent: the positions are settled, and become 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub adjust_by: Option<String>,
}

/// Sets a trading phase.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SetPhase {
    /// Symbol, or `*` for all instruments.
    pub instrument: String,
    /// The new phase.
    pub phase: Phase,
}

/// Sets the reference price of price bands and auctions.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SetReferencePrice {
    /// Symbol.
    pub instrument: String,
    /// A decimal.
    pub price: String,
}

/// Cancels orders, or sets or lifts a block.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MassAction {
    /// What to do.
    pub action: Action,
    /// The kind of `target`.
    pub scope: Scope,
    /// CompID, user number, firm number or `FIRM/NAME`; absent for `everyone`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// Cancel only in this instrument.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instrument: Option<String>,
    /// Cancel only on this side.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub side: Option<Side>,
}

/// A mass action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Action {
    /// Cancels open orders.
    Cancel,
    /// Rejects new orders and replaces.
    Block,
    /// Blocks and cancels.
    Kill,
    /// Lifts blocks, including those that members have set.
    Unblock,
}

/// Scope of a mass action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Scope {
    /// One session.
    Session,
    /// The sessions of a user.
    User,
    /// One account.
    Account,
    /// The accounts of a firm.
    Firm,
    /// The whole venue.
    Everyone,
}

/// Side of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Side {
    /// Bids.
    Buy,
    /// Offers.
    Sell,
}

/// Busts a trade.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Bust {
    /// Its id (FIX tag 527).
    pub trade_id: u64,
}

/// Disconnects a session. It may log on again.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Disconnect {
    /// CompID.
    pub session: String,
}

/// Disconnects a FIX session and sets its sequence numbers.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SetSequence {
    /// CompID.
    pub session: String,
    /// Next MsgSeqNum expected from the client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_in: Option<u64>,
    /// MsgSeqNum of the next message to the client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_out: Option<u64>,
}
