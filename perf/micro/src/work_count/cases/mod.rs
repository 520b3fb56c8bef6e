//! The cases, in scenarios that share one engine.
//!
//! `rig.case(…)` counts the next command; all other commands are setup. A scenario has the same
//! cases at every size. Timers are the cases of `Tick`.
//!
//! - `orders.rs`: order entry and matching
//! - `stops.rs`: stops, trailing stops and cascades
//! - `mass.rs`: mass actions, mass status and quotes
//! - `accounts.rs`: account requests, subscriptions and trade busts
//! - `phases.rs`: phase changes, auctions and expiry
//! - `sessions.rs`: FIX and FIXP session messages and timers
//! - `admin.rs`: admin requests
//! - `definitions.rs`: reference data and terms
//! - `links.rs`: partitions

mod accounts;
mod admin;
mod definitions;
mod links;
mod mass;
mod orders;
mod phases;
mod sessions;
mod stops;

use super::commands::*;
use super::population::Dimension::{Accounts, Instruments, Orders, Sessions};
use super::population::{BACKGROUND, BROKER, FIRST_ACCOUNT, Roles, Size, populate};
use super::rig::{Rig, SECOND, Sample};
use sbe_schemas::order_entry::{
    ExecutionReportCanceled as Canceled, ExecutionReportExpired as Expired,
    ExecutionReportNew as Accepted, ExecutionReportTrade as Fill,
};
use sbe_schemas::types::{Boolean, Conditions, MassActionScope, OrdType, Phase, TimeInForce};
use sbe_schemas::{journal as j, market_data as md, order_entry as oe};

const SCENARIOS: &[fn(&mut Rig, Roles)] = &[
    orders::single_orders,
    orders::lists,
    orders::batches,
    orders::many_prices,
    orders::one_price,
    orders::all_or_none,
    orders::pro_rata,
    stops::cascade,
    stops::trailing,
    mass::empty_scopes,
    mass::full_scopes,
    mass::blocks,
    accounts::requests,
    accounts::subscriptions,
    phases::one_instrument,
    phases::all_instruments,
    phases::uncross,
    phases::volatility_auction,
    phases::expiry,
    sessions::fix_messages,
    sessions::unanswered_requests,
    sessions::disconnects,
    sessions::hours,
    sessions::fixp,
    definitions::instruments,
    definitions::venue_settings,
    // These use many order slots in every dimension, so they follow the cases that may scan them.
    mass::scattered_orders,
    mass::quotes,
    definitions::members,
    admin::request,
    // Last, because it ends all sessions.
    definitions::terms,
];

/// Runs all cases in a venue of this size.
///
/// # Errors
/// A command was rejected or did not produce the expected events.
pub(super) fn run(size: Size) -> anyhow::Result<Vec<Sample>> {
    let mut rig = Rig::new(size);
    let roles = populate(&mut rig);
    for scenario in SCENARIOS {
        reset_book(&mut rig, roles);
        scenario(&mut rig, roles);
    }
    links::entries(&mut rig, roles);
    rig.finish()
}

/// Leaves `book` empty, with its original rules and a last trade at [`MID`].
fn reset_book(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    rig.operate(mass_cancel(MassActionScope::Everyone, book)).operate(instrument(book));
    rig.enter(maker, sell(book, 1, MID)).enter(taker, buy(book, 1, MID)).event::<Fill>();
}

/// The cancel of the order that the last command entered.
fn cancel_of_last(rig: &mut Rig) -> j::CancelOrder {
    let order = rig.event::<Accepted>();
    command!(CancelOrder {
        cl_ord_id: rig.cl_ord_id(),
        orig_cl_ord_id: order.cl_ord_id,
        instrument: order.instrument,
        side: order.side,
    })
}
