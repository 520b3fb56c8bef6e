//! Finds transfers between partitions in the queues and in the ledger.
//!
//! An operator's reference has no space, so the keys and marks here cannot be mistaken for one.

use super::Partitions;
use super::link::sender_of;
use crate::log::command::Commands;
use crate::state::admin::ledger::{Booking, Posting};
use crate::state::engine::Engine;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;

const DESTINATION: &[u8] = b"partition ";

/// Takes the place of `hold` in the sender's booking, so that its content has the destination.
pub(crate) fn destination_mark(partition: u8) -> Box<[u8]> {
    [DESTINATION, &[partition]].concat().into()
}

/// The partition to which a booked entry has sent its funds; `None`: they have stayed here.
pub fn destination_of(posting: &Posting) -> Option<u8> {
    posting.hold.strip_prefix(DESTINATION)?.first().copied()
}

/// The reference under which a credit is booked.
pub(crate) fn credit_key(sender: u8, is_return: bool, reference: &[u8]) -> Vec<u8> {
    [&[sender, u8::from(is_return), b' '], reference].concat()
}

/// The booking of a credit, once one with this reference was applied. Without `to`, it has gone back.
pub fn credit_booking<'a>(engine: &'a Engine, credit: &j::LinkCredit) -> Option<&'a Booking> {
    let is_return = credit.is_return == Boolean::True.into();
    let key = credit_key(sender_of(&credit.head)?, is_return, text(&credit.reference));
    engine.admin.ledger.get(&key)
}

/// The booking with which a peer has returned the transfer with this reference.
pub fn return_booking<'a>(engine: &'a Engine, peer: u8, reference: &[u8]) -> Option<&'a Booking> {
    engine.admin.ledger.get(&credit_key(peer, true, reference))
}

/// The credits that their peer has not confirmed, each with that peer and its number in the link.
pub fn in_transit(engine: &Engine) -> impl Iterator<Item = (u8, u64, &j::LinkCredit)> {
    queued_entries(engine)
}

/// The same for any type of entry.
#[doc(hidden)]
pub fn queued_entries<M: Message + 'static>(
    engine: &Engine,
) -> impl Iterator<Item = (u8, u64, &M)> {
    engine.partitions.links.iter().flat_map(|link| {
        let entries = (link.acked.count + 1..).zip(Commands::new(link.entries()));
        entries.filter_map(|(number, entry)| Some((link.peer, number, M::decode(entry).ok()?.0)))
    })
}

/// What this partition has received of an asset, by index, less what it has sent. It is a part of the
/// asset's deposits. The sum over all partitions is the negative of what is in transit.
pub fn net_received(engine: &Engine, asset: u32) -> i128 {
    engine.partitions.net_received.get(&asset).copied().unwrap_or(0)
}

impl Partitions {
    pub(crate) fn count_received(&mut self, asset: u32, amount: i128) {
        *self.net_received.entry(asset).or_default() += amount;
    }
}
