//! Whatever a peer sends on a link, the carrier rejects it or passes it on, and partition 1 applies it.

use engine::log::RULES_VERSION;
use engine::log::packed_reports::{Unpacker, append_packed};
use engine::partition::carrier::{Carrier, LINK_TIMEOUT_NS};
use engine::state::partitions::incarnation::Incarnation;
use engine::{CommandBuffer, Commands, Engine, Inputs, Limits, NoSink, Step};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Decimal8, Phase};

const LIMITS: Limits = Limits {
    sessions_max: 2,
    instruments_max: 2,
    orders_max: 16,
    pages_max: 16,
    accounts_max: 4,
    assets_max: 2,
    finished_kept: 16,
    parked_max: 4,
    hash_seed: 1,
};

/// Sends `entries` in a frame to each side of a link, and then as a frame of their own. Returns
/// whether a side has accepted them.
pub fn frames(entries: &[u8]) -> bool {
    let is_accepted = [0, 1].map(|side| deliver(side, entries)).contains(&true);
    unpack(entries); // As a command of a log, whatever it contains.
    if is_accepted {
        let mut packed = Vec::new();
        append_packed(entries, &mut packed);
        assert!(Commands::new(&packed).flat_map(unpack).eq(entries.iter().copied()));
    }
    is_accepted
}

fn unpack(command: &[u8]) -> Vec<u8> {
    let mut unpacker = Unpacker::default();
    unpacker.begin(command);
    let mut entries = if unpacker.has_more() { Vec::new() } else { command.to_vec() };
    while let Some(entry) = unpacker.next_entry() {
        entries.extend_from_slice(entry);
    }
    entries
}

fn deliver(side: usize, entries: &[u8]) -> bool {
    let mut engines = [1, 2].map(partition);
    let mut carriers = [2, 1].map(|peer| {
        Carrier::new(Incarnation { term: 1, ..Incarnation::default() }, peer, LINK_TIMEOUT_NS)
    });
    carriers.iter_mut().for_each(|carrier| carrier.connect(1));
    let mut frames = [Vec::new(), Vec::new()];
    for _ in ["greeting", "acceptance"] {
        for at in [0, 1] {
            assert_eq!(carriers[at].next_frame(&engines[at], 1, &mut frames[at]), Ok(true));
        }
        for at in [0, 1] {
            assert_eq!(carriers[at].on_frame(&engines[at], 1, &frames[1 - at]), Ok(()));
        }
    }
    let (engine, carrier) = (&mut engines[side], &mut carriers[side]);
    let is_accepted = carrier.on_frame(engine, 1, &[&frames[1 - side], entries].concat()).is_ok();
    let _ = carrier.check_rival(engine, entries);
    let _ = carrier.on_frame(engine, 1, entries);
    while carrier.has_commands() {
        let mut batch = CommandBuffer::new();
        assert!(carrier.take(&mut batch) > 0);
        // A partition trusts the values in a request, as it does those of its own gateways.
        if side == 0 {
            apply(engine, &batch);
        }
    }
    is_accepted
}

fn partition(number: u8) -> Engine {
    let (mut engine, mut batch) = (Engine::new(LIMITS), CommandBuffer::new());
    let one = Decimal8::new(100_000_000);
    let is_pushed = batch
        .push(&j::RulesBegin { rules: u32::from(RULES_VERSION).into(), ..Message::ZERO })
        && batch.push(&j::PartitionDefine {
            number,
            count: 2,
            queue_mib: 1.into(),
            ..Message::ZERO
        })
        && batch.push(&j::SessionDefine {
            comp_id: fill_text(b"A").expect("it fits"),
            ..Message::ZERO
        })
        && batch.push(&j::InstrumentDefine {
            partition: 2,
            tick_size: one,
            lot_size: one,
            quantity_max: one,
            phase: Phase::Continuous.into(),
            ..Message::ZERO
        });
    assert!(is_pushed);
    apply(&mut engine, &batch);
    engine
}

fn apply(engine: &mut Engine, batch: &CommandBuffer) {
    let (mut seq, sink) = (engine.seq() + 1, &mut NoSink::default());
    engine.begin_batch(seq, 1);
    assert_eq!(
        engine.apply_commands(&mut seq, &mut Commands::new(batch.bytes()), sink),
        Step::Done
    );
    engine.end_batch(batch.count(), sink);
}
