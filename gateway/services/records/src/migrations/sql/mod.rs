//! Upgrades the tables of an earlier version. Every table stays a table, and every view a view.
//!
//! Each step is a transaction that locks readers out of at most one relation, so that none of them
//! deadlocks with it. A step can be repeated. Only the last one sets the version, and until then
//! the earlier recorder can still be used.
//!
//! Next: `clashes.rs`, `early.rs` (versions 1 to 3), `summaries.rs`, and then `stores/sql/backfill.rs`.

mod clashes;
mod early;
mod summaries;

use crate::config::Layout;
use crate::database::{Database, Dialect};
use crate::facts::table::Table;
use crate::facts::tables::REGULATORY_FIELDS;
use crate::failure::Failure;
use crate::stores::sql::chunks::{self, Cursor};
use crate::stores::sql::{
    access, backfill, indexes, layout, partitions, schema, subscribers, trading_days, triggers,
    views,
};
use std::collections::VecDeque;

/// Tables of versions 5 and 6, each after one whose readers need it.
const SHARED_READERS: [(&str, &str); 5] = [
    ("instruments", "former_symbols"),
    ("trading_days", "day_ends"),
    ("sessions", "session_accounts"),
    ("orders", "numbering"),
    ("fills", "numbering"),
];

/// Rows that have been read, and all that must be.
pub(crate) type Share = (u64, u64);

enum Step {
    Execute(String),
    ExtendProgress,
    ExtendTable(&'static Table),
    ReachVersion4,
    ReplaceView(&'static str, String),
    SecureView(&'static str),
    CreateIndex(String),
    SummarizeOrders,
    SummarizeFills,
    Finish,
}

/// An upgrade in progress. After a failure, it is planned again.
pub(crate) struct Upgrade {
    from_version: i64,
    layout: Layout,
    steps: VecDeque<Step>,
    orders: Cursor,
    fills: Cursor,
    rows_total: u64,
}

impl Upgrade {
    pub(crate) fn plan(database: &mut dyn Database, from_version: i64) -> Result<Self, Failure> {
        let layout = Layout::of(database, from_version)?;
        clashes::check(database)?;
        let mut steps = VecDeque::from(match layout {
            Layout::Plain => plain_steps(database, from_version)?,
            Layout::Compact => compact_steps(database)?,
        });
        let derived = views::derived_for(layout, database.dialect());
        steps.extend(derived.map(|(name, query)| Step::ReplaceView(name, query)));
        steps.extend(indexes::statements(layout, database.dialect()).map(Step::CreateIndex));
        if layout == Layout::Plain {
            steps.extend([Step::SummarizeOrders, Step::SummarizeFills]);
        }
        steps.push_back(Step::Finish);
        Ok(Self {
            from_version,
            layout,
            steps,
            orders: Cursor::ORDERS,
            fills: Cursor::FILLS,
            rows_total: 0,
        })
    }

    /// Takes the next step within a transaction. `None`: that was the last.
    pub(crate) fn step(&mut self, database: &mut dyn Database) -> Result<Option<Share>, Failure> {
        let step = self.steps.pop_front().expect("the last step ends the upgrade");
        // An exclusive lock that waits for a backup would block every other reader.
        database.limit_lock_wait("1500ms")?;
        match &step {
            Step::Execute(sql) => database.execute(sql)?,
            Step::ExtendProgress => schema::extend_progress(database)?,
            Step::ExtendTable(table) => schema::add_missing(database, table)?,
            Step::ReachVersion4 => early::reach_version_4(database, self.from_version)?,
            Step::ReplaceView(name, query) => views::update(database, name, query)?,
            Step::SecureView(name) => {
                if access::bypasses_policies(database, name)? {
                    access::secure(database, name)?;
                }
            }
            Step::CreateIndex(sql) => {
                database.limit_lock_wait("0")?; // Its lock blocks no reader.
                database.execute(sql)?;
            }
            Step::SummarizeOrders => {
                if self.rows_total == 0 {
                    self.rows_total = chunks::count_rows(database)?;
                }
                let chunk = self.orders.next_chunk(database)?;
                summaries::add_session_accounts(database, &chunk)?;
                if !self.orders.has_ended {
                    self.steps.push_front(step);
                }
            }
            Step::SummarizeFills => {
                let chunk = self.fills.next_chunk(database)?;
                triggers::suspended(database, "candles", |it| {
                    summaries::add_trade_ids(it, &chunk)
                })?;
                if !self.fills.has_ended {
                    self.steps.push_front(step);
                }
            }
            Step::Finish => return self.finish(database).map(|()| None),
        }
        Ok(Some((self.orders.rows + self.fills.rows, self.rows_total)))
    }

    fn finish(&self, database: &mut dyn Database) -> Result<(), Failure> {
        if self.layout == Layout::Plain {
            database.execute(
                "INSERT INTO planned_days SELECT day, ends_ns, changed_seq FROM trading_days;
                 INSERT INTO day_ends (ends_ns, day) SELECT ends_ns, MIN(day) FROM trading_days
                    WHERE ends_ns <= (SELECT time_ns FROM progress) GROUP BY ends_ns;
                 UPDATE instruments SET expires_ns = 0, archived = 0;
                 UPDATE progress SET is_migrated = 1 WHERE position > 0",
            )?;
            triggers::suspended(database, "trading_days", trading_days::refresh)?;
            access::share_readers(database, "trading_days", "planned_days")?;
            backfill::restart(database)?;
        }
        for (from, to) in SHARED_READERS {
            access::share_readers(database, from, to)?;
        }
        subscribers::note_upgrade(database, self.layout)?;
        schema::set_version(database)
    }
}

fn plain_steps(database: &mut dyn Database, from_version: i64) -> Result<Vec<Step>, Failure> {
    let mut steps = vec![Step::ExtendProgress];
    // Release 0.2.0 has begun to copy the tables, and has not finished.
    if clashes::has_column(database, "migration", "rows_copied")? {
        steps.push(Step::Execute(
            "DROP TABLE migration; DROP TABLE orders_stored; DROP TABLE fills_stored".into(),
        ));
    }
    steps.extend(schema::untyped_tables(Layout::Plain).map(Step::ExtendTable));
    if from_version < 4 {
        steps.push(Step::ReachVersion4);
    }
    Ok(steps)
}

/// No table gets a column, because that would stop its logical subscribers.
fn compact_steps(database: &mut dyn Database) -> Result<Vec<Step>, Failure> {
    let mut steps = vec![Step::ExtendTable(&REGULATORY_FIELDS)];
    if database.dialect() == Dialect::Postgres {
        let fills = Layout::Compact.fills().name;
        let partitions = partitions::list(database, fills)?.into_iter().map(|it| it.name);
        for table in partitions.chain([fills.into()]) {
            let without_identity = format!(
                "pg_class WHERE oid = '{}'::regclass AND relreplident = 'd'
                 AND NOT EXISTS (SELECT 1 FROM pg_index WHERE indrelid = oid AND indisprimary)",
                table.replace('\'', "''")
            );
            if database.exists(&without_identity)? {
                steps.push(Step::Execute(format!("ALTER TABLE {table} REPLICA IDENTITY FULL")));
            }
        }
    }
    let views = views::of_compact_layout(database.dialect());
    steps.extend(views.map(|(name, query)| Step::ReplaceView(name, query)));
    if !access::lacks_support(database)? {
        steps.extend(layout::shown_tables().map(|view| Step::SecureView(view.name)));
    }
    Ok(steps)
}
