//! Watches the logical subscribers of a PostgreSQL database after an upgrade.
//!
//! Replication does not copy new tables and columns, and a subscriber that lacks one stops at its
//! first row. The upgrade leaves a comment on a new table, which stays until all have passed such rows.

use super::backfill;
use crate::config::Layout;
use crate::database::{Database, Dialect};
use crate::failure::Failure;
use problems::ProblemKind;

const NEW_TABLE: &str = "regulatory_fields";
const COMMENT: &str = "An upgrade has added this table. The recorder watches its subscribers.";
const SLOTS: &str =
    "pg_replication_slots WHERE slot_type = 'logical' AND database = current_database()";

/// A part of the upgrade's last transaction.
pub(crate) fn note_upgrade(database: &mut dyn Database, layout: Layout) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite || changed_publications(database, layout)?.is_empty() {
        return Ok(());
    }
    database.execute(&format!("COMMENT ON TABLE {NEW_TABLE} IS '{COMMENT}'"))
}

/// The rows so far that need the new schema.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct NewRows {
    /// Only the plain layout gets new columns.
    has_new_columns: bool,
    is_backfilling: bool,
    has_new_table: bool,
}

#[derive(Default)]
pub(super) struct SubscriberWatch {
    rows: NewRows,
    /// A position in the WAL after those rows.
    position: Option<String>,
}

impl SubscriberWatch {
    pub(super) fn check(
        &mut self,
        database: &mut dyn Database,
        store: &str,
        layout: Layout,
    ) -> Result<(), Failure> {
        let mut stalled = None;
        let mut advice = None;
        let is_noted =
            format!("obj_description('{NEW_TABLE}'::regclass, 'pg_class') = '{COMMENT}'");
        if database.exists(&format!("{SLOTS} AND {is_noted}"))? {
            let publications = changed_publications(database, layout)?.join(", ");
            let slots = self.slots_behind(database, layout)?.join(", ");
            if !slots.is_empty() {
                stalled = Some(format!(
                    "{store}: an upgrade has changed the tables of the publications {publications}, and \
                     these slots have not passed that: {slots}"
                ));
            } else if !self.rows.has_new_table {
                advice = Some(format!(
                    "{store}: subscribers of all tables ({publications}) need the new table {NEW_TABLE} \
                     once an order has such fields. Create it there, and remove its comment here"
                ));
            } else if !self.rows.is_backfilling {
                database.execute(&format!("COMMENT ON TABLE {NEW_TABLE} IS NULL"))?;
            }
        }
        ProblemKind::SubscriberIsStalled.set(store, stalled);
        ProblemKind::SetupIsLimited.set(format!("{store}: subscribers"), advice);
        Ok(())
    }

    fn slots_behind(
        &mut self,
        database: &mut dyn Database,
        layout: Layout,
    ) -> Result<Vec<String>, Failure> {
        let rows = NewRows {
            has_new_columns: layout == Layout::Plain,
            is_backfilling: layout == Layout::Plain && backfill::is_pending(database)?,
            has_new_table: database.exists(NEW_TABLE)?,
        };
        if std::mem::replace(&mut self.rows, rows) != rows {
            // Commits are asynchronous, so the WAL's write position can be before those rows.
            self.position = database.texts("SELECT pg_current_wal_insert_lsn()::text")?.pop();
        }
        let Some(position) = &self.position else { return Ok(Vec::new()) };
        database.texts(&format!(
            "SELECT slot_name::text FROM {SLOTS} AND confirmed_flush_lsn < '{position}' ORDER BY 1"
        ))
    }
}

fn changed_publications(
    database: &mut dyn Database,
    layout: Layout,
) -> Result<Vec<String>, Failure> {
    let is_changed = match layout {
        Layout::Plain => "true".into(),
        Layout::Compact => format!("tablename = '{NEW_TABLE}'"),
    };
    database.texts(&format!(
        "SELECT DISTINCT pubname::text FROM pg_publication_tables WHERE schemaname = current_schema() AND {is_changed} ORDER BY 1"
    ))
}
