//! Opens a configured database, and takes the lock that keeps a second recorder out.

use crate::config::{StoreTable, secret};
use crate::database::Database;
use crate::database::postgres::Postgres;
use crate::database::sqlite::Sqlite;
use crate::failure::Failure;
use std::fs::{File, TryLockError};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

const OTHER_WRITER: &str = "another recorder writes to it\n  fix: stop one of them; or, for another \
                            partition, choose another `namespace` or file";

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
        _ => open_or_create(store),
    }
}

fn open_or_create(store: &StoreTable) -> Result<Box<dyn Database>, Failure> {
    if let Some(path) = &store.sqlite {
        let mut database = Sqlite::create(path)?;
        database.set_timeout(store.timeout())?;
        return Ok(Box::new(database));
    }
    let address = secret(store.postgres.as_deref().unwrap_or_default())?;
    let mut database = Postgres::connect(&address, store.timeout())?;
    if let Some(schema) = &store.namespace {
        database.execute(&format!("SET search_path = \"{schema}\""))?;
    }
    Ok(Box::new(database))
}

/// The lock of a SQLite file.
pub(super) struct FileLock {
    _lock: File,
    path: PathBuf,
    inode: u64,
}

impl FileLock {
    /// SQLite would go on writing to a file that nobody can open.
    pub(super) fn check(&self) -> Result<(), Failure> {
        match std::fs::metadata(&self.path) {
            Ok(file) if file.ino() == self.inode => Ok(()),
            _ => Err(Failure::Away(format!("{} was deleted or replaced", self.path.display()))),
        }
    }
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
    pub(super) fn connect(&mut self) -> Result<(Box<dyn Database>, Option<FileLock>), Failure> {
        if let Some(path) = &self.store.sqlite {
            let _lock = lock_file(path)?;
            let database = open_or_create(&self.store)?;
            let inode = std::fs::metadata(path)?.ino();
            let path = path.clone();
            return Ok((database, Some(FileLock { _lock, path, inode })));
        }
        let mut database = open_or_create(&self.store)?;
        self.lock_schema(&mut *database).map(|()| (database, None))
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
        // It waits a moment for the server process of a recorder that has just ended.
        let lock = "SET LOCAL lock_timeout = '1s'; SELECT pg_advisory_lock(hashtext('portcullis-records'), hashtext(current_schema()))";
        database.transaction(|database| database.execute(lock)).map_err(|failure| match failure
            .is_lock_timeout()
        {
            true if is_own_left => {
                Failure::Away("the server process of its last connection does not end".into())
            }
            true => Failure::Away(OTHER_WRITER.into()),
            false => failure,
        })?;
        let own = format!("SELECT {BACKEND} FROM pg_stat_activity WHERE pid = pg_backend_pid()");
        self.backend = database.one(&own)?.map(|(backend,)| backend);
        Ok(())
    }
}

/// Locks `FILE.lock`. SQLite has its own locks on the file itself.
fn lock_file(database: &Path) -> Result<File, Failure> {
    let path = database.with_added_extension("lock");
    let named = |error| Failure::Away(format!("{}: {error}", path.display()));
    path.parent().map_or(Ok(()), std::fs::create_dir_all).map_err(named)?;
    let file = File::create(&path).map_err(named)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(Failure::Away(OTHER_WRITER.into())),
        Err(TryLockError::Error(error)) => Err(named(error)),
    }
}
