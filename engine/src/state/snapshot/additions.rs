//! What later rules have appended to the section of the orders, in the order of a snapshot.

use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::recovery::Recovery;

struct Addition {
    /// It may depend only on what earlier sections hold.
    exists: fn(&Engine) -> bool,
    save: fn(&Engine, &mut Writer<'_>),
    load: fn(&mut Engine, &mut Reader<'_>, &Counts) -> Result<(), SnapshotError>,
}

/// New state goes to the end.
const ADDITIONS: &[Addition] = &[
    Addition {
        exists: |engine| engine.rules.bounds_work(),
        save: Engine::save_bounded_work,
        load: Engine::load_bounded_work,
    },
    Addition {
        exists: |engine| engine.rules.has_extensions(),
        save: Engine::save_extensions,
        load: Engine::load_extensions,
    },
    Addition {
        exists: |engine| engine.rules.has_customers(),
        save: Engine::save_customers,
        load: Engine::load_customers,
    },
    Addition {
        exists: |engine| engine.rules.has_market_price(),
        save: Engine::save_market_prices,
        load: |engine, r, _| engine.load_market_prices(r),
    },
    Addition {
        exists: |engine| engine.rules.has_recovery(),
        save: |engine, w| engine.recovery.save(w),
        load: |engine, r, _| {
            engine.recovery = Recovery::load(r, engine.instruments.len())?;
            Ok(())
        },
    },
    Addition {
        exists: |engine| engine.rules.carries_reports(),
        save: Engine::save_session_additions,
        load: |engine, r, _| engine.load_session_additions(r),
    },
    Addition {
        exists: |engine| engine.rules.shares_funds() && engine.partitions.are_defined(),
        save: Engine::save_shared_funds,
        load: |engine, r, _| engine.load_shared_funds(r),
    },
    Addition {
        exists: |engine| engine.rules.trails_remaining_trades(),
        save: |engine, w| engine.trailing.save_beginnings(w),
        load: |engine, r, _| engine.trailing.load_beginnings(r),
    },
    Addition {
        exists: |engine| engine.rules.ends_extensions(),
        save: Engine::save_auction_bounds,
        load: |engine, r, _| engine.load_auction_bounds(r),
    },
    Addition {
        exists: |engine| engine.rules.routes_every_response(),
        save: Engine::save_request_additions,
        load: |engine, r, _| engine.load_request_additions(r),
    },
    Addition {
        exists: |engine| engine.rules.shares_recovery(),
        save: Engine::save_partition_additions,
        load: |engine, r, _| engine.load_partition_additions(r),
    },
    Addition {
        exists: |engine| engine.rules.separates_probe_responses(),
        save: Engine::save_protection_additions,
        load: |engine, r, _| engine.load_protection_additions(r),
    },
    Addition {
        exists: |engine| engine.rules.has_auction_collars(),
        save: Engine::save_collars,
        load: |engine, r, _| engine.load_collars(r),
    },
    Addition {
        exists: |engine| engine.rules.skips_lost_order_ids(),
        save: Engine::save_skips,
        load: |engine, r, _| engine.load_skips(r),
    },
    Addition {
        exists: |engine| engine.rules.lets_auctions_withhold_rebates(),
        save: |engine, w| w.flag(engine.pays_auction_rebates),
        load: |engine, r, _| {
            engine.pays_auction_rebates = r.flag()?;
            Ok(())
        },
    },
    Addition {
        exists: |engine| engine.rules.bounds_orders_by_quotes(),
        save: Engine::save_market_progress,
        load: |engine, r, _| engine.load_market_progress(r),
    },
];

impl Engine {
    pub(super) fn save_additions(&self, w: &mut Writer<'_>) {
        for addition in ADDITIONS {
            if (addition.exists)(self) {
                (addition.save)(self, w);
            }
        }
    }

    pub(super) fn load_additions(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        for addition in ADDITIONS {
            if (addition.exists)(self) {
                (addition.load)(self, r, counts)?;
            }
        }
        Ok(())
    }
}
