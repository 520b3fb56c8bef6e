//! Opens a configured database, and takes the lock that keeps a second recorder out.

use super::sqlite_file::SqliteFile;
use crate::config::{StoreTable, secret};
use crate::database::Database;
use crate::database::postgres::Postgres;
use crate::database::sqlite::Sqlite;
use crate::failure::Failure;
use std::path::Path;

pub(super) const OTHER_WRITER: &str = "another recorder writes to it\n  fix: stop one of them; or, for another \
                            partition, choose another `namespace` or file";

/// After this silence, a recorder counts as lost. The server's keepalives cannot tell behind a pooler.
const SILENCE_MAX_S: u32 = 25;
/// The key of a schema's advisory lock.
const LOCK_KEY: &str = "hashtext('portcullis-records'), hashtext(current_schema())";

/// Creates the schema of a namespace, of a partition or of the venue's views.
pub(super) fn create_schema(database: &mut dyn Database, schema: &str) -> Result<(), Failure> {
    if database.exists(
        "(SELECT 1) AS one WHERE NOT has_database_privilege(current_database(), 'CREATE')",
    )? {
        return Err(Failure::Away(format!(
            "permission denied to create the schema {schema}\n  fix: `GRANT CREATE ON DATABASE NAME \
             TO USER`, or `CREATE SCHEMA {schema} AUTHORIZATION USER`"
        )));
    }
    database.execute(&format!("CREATE SCHEMA \"{schema}\""))?;
    Ok(())
}

/// A connection without the lock. The database must exist.
pub(crate) fn open(store: &StoreTable) -> Result<Box<dyn Database>, Failure> {
    match &store.sqlite {
        Some(path) if !path.exists() => {
            Err(Failure::Away(format!("{}: no such file", path.display())))
        }
        Some(path) => Ok(Box::new(open_sqlite(store, path)?)),
        None => Ok(Box::new(open_postgres(store)?)),
    }
}

fn open_sqlite(store: &StoreTable, path: &Path) -> Result<Sqlite, Failure> {
    let mut database = Sqlite::create(path)?;
    database.set_timeout(store.timeout())?;
    Ok(database)
}

fn open_postgres(store: &StoreTable) -> Result<Postgres, Failure> {
    let address = secret(store.postgres.as_deref().unwrap_or_default())?;
    let mut database = Postgres::connect(&address, store.timeout())?;
    if let Some(schema) = &store.namespace {
        database.execute(&format!("SET search_path = \"{schema}\""))?;
    }
    Ok(database)
}

/// Connects as the only writer, again and again.
pub(super) struct Writer {
    pub(super) store: StoreTable,
    /// Identifies the server process of the last connection, which may have outlived it.
    backend: Option<String>,
}

impl Writer {
    pub(super) fn new(store: StoreTable) -> Self {
        Self { store, backend: None }
    }

    /// The lock is held until both results are dropped.
    pub(super) fn connect(&mut self) -> Result<(Box<dyn Database>, Option<SqliteFile>), Failure> {
        if let Some(path) = &self.store.sqlite {
            let file = SqliteFile::take(path)?;
            return Ok((Box::new(open_sqlite(&self.store, path)?), Some(file)));
        }
        let mut database = open_postgres(&self.store)?;
        database.start_heartbeat()?;
        self.lock_schema(&mut database)?;
        Ok((Box::new(database), None))
    }

    fn lock_schema(&mut self, database: &mut dyn Database) -> Result<(), Failure> {
        const BACKEND: &str = "pid || ' ' || EXTRACT(EPOCH FROM backend_start)";
        // The server finds a dead recorder within half a minute: by keepalives, or by the user
        // timeout while it has unacknowledged data. What a crash of the server loses of the last
        // transactions is written again.
        database.execute(
            "SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5;
             SET tcp_keepalives_count = 3; SET tcp_user_timeout = 25000; SET synchronous_commit = off",
        )?;
        // Before PostgreSQL 14, only the second one exists.
        database.execute(&format!(
            "SELECT set_config(name, '{SILENCE_MAX_S}s', false) FROM pg_settings
             WHERE name IN ('idle_session_timeout', 'idle_in_transaction_session_timeout')"
        ))?;
        let missing: Option<(u32,)> = database.one("SELECT 1 WHERE current_schema() IS NULL")?;
        if let (Some(schema), Some(_)) = (&self.store.namespace, missing) {
            create_schema(database, schema)?;
        }
        let mut is_own_left = false;
        if let Some(backend) = &self.backend {
            let sql = format!(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {BACKEND} = '{backend}'"
            );
            is_own_left = database.one::<(String,)>(&sql)?.is_some();
        }
        end_lost_holder(database);
        // It waits a moment for the server process of a recorder that has just ended.
        let lock = format!("SET LOCAL lock_timeout = '1s'; SELECT pg_advisory_lock({LOCK_KEY})");
        database.transaction(|database| database.execute(&lock)).map_err(
            |failure| match failure.is_lock_timeout() {
                true if is_own_left => {
                    Failure::Away("the server process of its last connection does not end".into())
                }
                true => Failure::Away(OTHER_WRITER.into()),
                false => failure,
            },
        )?;
        let own = format!("SELECT {BACKEND} FROM pg_stat_activity WHERE pid = pg_backend_pid()");
        self.backend = database.one(&own)?.map(|(backend,)| backend);
        Ok(())
    }
}

/// No timeout ends a server process that waits for the rest of a COPY.
fn end_lost_holder(database: &mut dyn Database) {
    // If the user may not do this, the lock is refused next.
    let _ = database.execute(&format!(
        "SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_stat_activity USING (pid)
         WHERE locktype = 'advisory' AND granted AND datname = current_database()
           AND (classid::int4, objid::int4) = ({LOCK_KEY}) AND wait_event_type = 'Client'
           AND state_change < now() - interval '{SILENCE_MAX_S} s'"
    ));
}
