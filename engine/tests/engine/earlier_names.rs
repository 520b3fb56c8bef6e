//! A program written against the first published layout of this crate. It uses every public name of
//! that version by its old path, and must always compile.

#![allow(deprecated, unused_imports, reason = "that the names are there is what is tested")]

mod accounts {
    use ::engine::accounts::{
        Account, Accounts, Blocker, Blocks, DECIMAL_ONE, Firm, Party, RiskLimits,
    };
}

mod book {
    use ::engine::book::{
        Book, Books, Identity, Kind, Left, Meeting, Met, ShareRules, Taker, opposite,
    };
}

mod claim {
    use ::engine::claim::{
        Busted, Claim, InstrumentMoney, LOTS_MAX, Position, RiskReject, Role, Terms,
    };
}

mod command {
    use ::engine::command::{
        BATCH_BYTES_MAX, COMMAND_BYTES_MAX, COMMAND_HEAD_BYTES, CommandBuffer, Commands,
        GRANULE_BYTES, begin_slot, head, seal_slot, slot_bytes, write_slot,
    };
}

mod dead_man {
    use ::engine::dead_man::DeadMan;
}

mod engine {
    use ::engine::engine::{Engine, Limits, Step};
}

mod event {
    use ::engine::event::{Conn, EVENT_BYTES, Event, HEAD_BYTES, NoSink, SINK_FREE_MIN, Sink};
}

mod expiry {
    use ::engine::expiry::Expiry;
}

mod fake_log {
    use ::engine::fake_log::{Dice, FakeLog, Faults};
}

mod fees {
    use ::engine::fees::{FEE_PPM_MAX, Fees, PPM, Rates, ppm_of};
}

mod hash {
    use ::engine::hash::{mix, mix_bytes, mix_event, mix_i128, name_hash, order_sum};
}

mod hours {
    use ::engine::hours::{Calendar, HOURS_MAX, Hours, Window};
}

mod ids {
    use ::engine::ids::{ClOrdId, End, FinishedNames, Id, Ids, Meaning, Named, Outcome};
}

mod instrument {
    use ::engine::instrument::{
        Bands, Indicative, Instrument, NOT_TRADED, TICKS_MAX, average, is_auction, is_call,
    };
}

mod ladder {
    use ::engine::ladder::{Ladder, Pages, PriceLevel};
}

mod log {
    use ::engine::log::{
        AppendError, BATCH_ALIGN, BATCH_ENCODED_MAX, BATCH_MAGIC, BATCH_VERSION, BatchError,
        BatchRef, HEADER_BYTES, IN_FLIGHT_BYTES_MAX, Log, LogEvent, RULES_VERSION, ScanEnd, Tail,
        encoded_bytes, says_durable, scan,
    };
}

mod money {
    use ::engine::money::{Balance, Money, Pair, SETTLED_NOTIONAL_MAX};
}

mod orders {
    use ::engine::orders::{NO_EXPIRY, Order, OrderId, Orders, OwnOrders, Owner, Owners, Slot};
}

mod parking {
    use ::engine::parking::{PARKED_PER_SESSION_MAX, Parked, ParkedList, Parking};
}

mod partition {
    use ::engine::partition::{CHECKPOINT_BATCHES, Inputs, Partition, Wish, WishError};
}

mod permissions {
    use ::engine::permissions::{Holder, Permissions, Restricted};
}

mod phase {
    use ::engine::phase::{LINES_MAX, Line};
}

mod quotes {
    use ::engine::quotes::QUOTES_MAX;
}

mod retold {
    use ::engine::retold::Retold;
}

mod risk {
    use ::engine::risk::{Blocked, Risk};
}

mod session {
    use ::engine::session::{Blocked, Bound, Session};
}

mod snapshot {
    use ::engine::snapshot::{
        Counts, Header, SNAPSHOT_MAGIC, SNAPSHOT_VERSION, Section, Sizes, SnapshotError, verify,
    };
}

mod tables {
    use ::engine::tables::{Grid, Table};
}

mod trades {
    use ::engine::trades::TRADES_KEPT;
}

use ::engine::trading as _trading;

use ::engine::{
    AppendError, BatchRef, CommandBuffer, Commands, Conn, EVENT_BYTES, Engine, Event,
    GRANULE_BYTES, Inputs, LOOK_AHEAD, Limits, Log, LogEvent, NoSink, Partition, SINK_FREE_MIN,
    SUMMARY_MESSAGES_MAX, Sink, Step, Wish,
};

#[test]
fn the_methods_with_plain_numbers_agree_with_the_typed_ones() {
    use ::engine::state::units::Lots;
    use sbe_schemas::types::Side;
    let [mut plain, mut typed] = [::engine::claim::Position::default(); 2];
    plain.step(Side::Buy, 7, 3);
    typed.add(Side::Buy, Lots(7), Lots(3));
    assert_eq!((plain, plain.open(Side::Buy)), (typed, 7));
    assert_eq!(plain.reach(Side::Buy, 2, 5), typed.reach_with(Side::Buy, Lots(2), Lots(5)));
}
