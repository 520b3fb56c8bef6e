//! The simulated venue with fixed definitions in place of the admin service.

pub(super) use engine_rig::partitions::script::{INSTRUMENTS, TRADERS};
pub(super) use engine_rig::partitions::{Planted, restored, unpacked};

use crate::common;
use crate::common::commands::slot_of;
use engine::log::simulated::Faults;
use engine::state::partitions::incarnation::{Incarnation, epoch_of};
use engine::{Limits, Partition};
use engine_rig::partitions::{Administration, RigLog};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, Protocol};

/// The drop copy sessions of the firms; the second is binary.
pub(super) const DROP_COPIES: [u32; 2] = [4, 5];

pub(super) type Venue = engine_rig::partitions::Venue<Fixed>;

pub(super) struct Fixed {
    /// Logged at the start of the first term.
    pub(super) definitions: Vec<Vec<u8>>,
}

impl Administration for Fixed {
    fn before_turn(&mut self, partition: &mut Partition<RigLog>, _: Incarnation, now: u64) {
        if partition.elected().is_some() {
            let is_defined = partition.engine().sessions().len() as u32 >= DROP_COPIES[1];
            let runs = if is_defined { Vec::new() } else { self.definitions.clone() };
            partition.begin_term(now, runs);
        }
    }
}

pub(super) fn boolean(value: bool) -> sbe_schemas::types::BooleanCode {
    if value { Boolean::True } else { Boolean::False }.into()
}

pub(super) fn limits() -> Limits {
    Limits { orders_max: 20_000, finished_kept: 512, ..common::limits() }
}

pub(super) fn partition(number: u8, count: u8) -> j::PartitionDefine {
    j::PartitionDefine { number, count, epoch: 1.into(), queue_mib: 1.into(), ..Message::ZERO }
}

pub(super) fn instrument(number: u8, home: u8) -> j::InstrumentDefine {
    let symbol = fill_text(format!("I{number}").as_bytes()).unwrap();
    j::InstrumentDefine { symbol, partition: home, ..common::instruments()[0] }
}

/// Sessions 1 and 2 trade for firm 1, and 3 for firm 2.
pub(super) fn session(number: u32) -> j::SessionDefine {
    let is_drop_copy = DROP_COPIES.contains(&number);
    j::SessionDefine {
        firm: if matches!(number, 1 | 2 | 4) { 1 } else { 2 }.into(),
        drop_copy: boolean(is_drop_copy),
        is_direct: boolean(!is_drop_copy),
        protocol: if number == DROP_COPIES[1] { Protocol::Sbe } else { Protocol::Fix44 }.into(),
        ..common::session(number, false, 0)
    }
}

/// Instrument n trades in partition n, or in the last one. One partition has no `PartitionDefine`.
pub(super) fn direct_venue(count: u8, seed: u64, faults: Faults) -> Venue {
    let admin = |number: u8| {
        let mut definitions =
            Vec::from_iter((count > 1).then(|| slot_of(&partition(number, count))));
        definitions.push(slot_of(&common::venue()));
        definitions.extend((1..=INSTRUMENTS).map(|at| slot_of(&instrument(at, at.min(count)))));
        definitions.extend((1..=DROP_COPIES[1]).map(|number| slot_of(&session(number))));
        Fixed { definitions }
    };
    Venue::administered_by((1..=count).map(admin).collect(), limits(), seed, faults)
}

/// Its traders are routed. The second cancels on disconnect after 100 ms; the third is binary.
pub(super) fn routed_venue(count: u8, seed: u64, faults: Faults) -> Venue {
    let mut venue = direct_venue(count, seed, faults);
    for slot in venue.hosts.iter_mut().flat_map(|host| &mut host.admin.definitions) {
        let Some(number) = (1..=TRADERS).find(|number| *slot == slot_of(&session(*number))) else {
            continue;
        };
        *slot = slot_of(&j::SessionDefine {
            firm: session(number).firm,
            protocol: if number == TRADERS { Protocol::Sbe } else { Protocol::Fix44 }.into(),
            ..common::session(number, number == 2, 100)
        });
    }
    venue
}

/// Raises the epoch in one partition after the other, as copies of the catalog do.
pub(super) fn begin_epoch(venue: &mut Venue, epoch: u32) {
    let count = venue.hosts.len() as u8;
    for at in 0..venue.hosts.len() {
        let define = j::PartitionDefine { epoch: epoch.into(), ..partition(at as u8 + 1, count) };
        venue.insist(at, &define, |engine| epoch_of(engine) == epoch);
    }
}
