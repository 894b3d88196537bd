//! Brings a database up to date, as its owner, before the restricted role opens it.

use sqlx::{Connection as _, Executor as _, PgConnection, Row as _};

use crate::connect::{ConnectError, connect};
use crate::error::StoreError;

/// The oldest major version of PostgreSQL that the migrations run on.
const MAJOR_MIN: i32 = 14;

/// The advisory lock for which control planes wait that start at the same time: "tessera" in ASCII.
const MIGRATION_LOCK: i64 = 0x0074_6573_7365_7261;

/// Everybody else queues behind a migration that waits for a table. So it gives up well before their requests would fail.
const LOCK_TIMEOUT: &str = "set local lock_timeout = '300ms'";
/// The SQLSTATE with which it does.
const LOCK_NOT_AVAILABLE: &str = "55P03";
/// Describes the sessions that have locked most tables. A dump locks all.
const LOCK_HOLDERS: &str = "select coalesce(string_agg(holder, ', '), 'a session that has ended') from (
    select format('%s (process %s)', coalesce(nullif(application_name, ''), backend_type, 'unnamed'), pid) as holder
    from pg_locks join pg_stat_activity using (pid)
    where locktype = 'relation' and granted and datname = current_database() and pid <> pg_backend_pid()
    group by holder order by count(*) desc limit 3) as holders";

/// Why a database could not be brought up to date.
#[derive(Debug, thiserror::Error)]
pub enum MigrateError {
    /// It does not answer.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// TLS has failed for a reason that waiting does not change.
    #[error(
        "no TLS with PostgreSQL: {0}; check sslmode, sslrootcert, sslcert and sslkey in its address"
    )]
    Tls(sqlx::Error),
    /// Older than the product is written for.
    #[error("PostgreSQL {0} is not supported: version {MAJOR_MIN} or newer is needed")]
    TooOld(String),
    /// A standby takes no writes.
    #[error("the database is a standby, which takes no writes: name the primary")]
    Standby,
    /// Another session, such as a dump, uses a table that a migration changes. Nothing was changed.
    #[error("the migration needs tables that are in use by {0}")]
    TablesInUse(String),
    /// A newer version of the product, or another product, has written to it; or a migration failed.
    #[error("the database cannot be migrated: {0}")]
    Migration(#[source] sqlx::migrate::MigrateError),
}

impl From<sqlx::Error> for MigrateError {
    fn from(error: sqlx::Error) -> Self {
        Self::Store(error.into())
    }
}

impl From<sqlx::migrate::MigrateError> for MigrateError {
    fn from(error: sqlx::migrate::MigrateError) -> Self {
        let sqlx::migrate::MigrateError::ExecuteMigration(cause, version) = error else {
            return Self::Migration(error);
        };
        match StoreError::from(cause) {
            StoreError::Defect(cause) => Self::Migration(
                sqlx::migrate::MigrateError::ExecuteMigration(cause, version),
            ),
            // Such as a deadlock with a control plane that still serves: another attempt may pass.
            passing @ (StoreError::Unavailable(_)
            | StoreError::Conflict(_)
            | StoreError::UpgradeNeeded(_)
            | StoreError::Corrupt(_)) => Self::Store(passing),
        }
    }
}

/// Applies the migrations that are missing, all or none.
///
/// `url` names the owner of the database: a role that may create tables and roles, or create tables
/// where the role `tessera_app` exists and is granted to it.
pub async fn migrate(url: &str) -> Result<(), MigrateError> {
    let (mut owner, _route) = match Box::pin(connect(url)).await {
        Ok(connected) => connected,
        Err(ConnectError::Tls(error)) => return Err(MigrateError::Tls(error)),
        Err(ConnectError::Other(error)) => return Err(error.into()),
    };
    // Behind a pooler, only a transaction stays in one session, with its lock and its prepared statements. The names of
    // those are the same for every client, so none may be found in the session, or be left there.
    let mut tx = owner
        .begin_with("begin isolation level read committed; deallocate all")
        .await?;
    check_server(&mut tx).await?;
    sqlx::query!("select pg_advisory_xact_lock($1)", MIGRATION_LOCK)
        .execute(&mut *tx)
        .await?;
    let mut migrations = sqlx::migrate!("../../migrations");
    migrations.set_locking(false);
    tx.execute(LOCK_TIMEOUT).await?;
    match migrations.run(&mut *tx).await {
        Err(error) if is_lock_timeout(&error) => {
            tx.rollback().await?;
            let holders = owner.fetch_one(LOCK_HOLDERS).await?.try_get(0)?;
            owner.close().await?;
            return Err(MigrateError::TablesInUse(holders));
        }
        outcome => outcome?,
    }
    tx.execute("deallocate all").await?;
    tx.commit().await?;
    Ok(owner.close().await?)
}

fn is_lock_timeout(error: &sqlx::migrate::MigrateError) -> bool {
    use sqlx::migrate::MigrateError::{Execute, ExecuteMigration};
    let (Execute(sqlx::Error::Database(cause)) | ExecuteMigration(sqlx::Error::Database(cause), _)) =
        error
    else {
        return false;
    };
    cause.code().is_some_and(|code| code == LOCK_NOT_AVAILABLE)
}

async fn check_server(owner: &mut PgConnection) -> Result<(), MigrateError> {
    let server = sqlx::query!(
        r#"select current_setting('server_version') as "version!",
            current_setting('server_version_num')::int / 10000 as "major!",
            pg_is_in_recovery() as "is_standby!""#
    )
    .fetch_one(owner)
    .await?;
    if server.major < MAJOR_MIN {
        return Err(MigrateError::TooOld(server.version));
    }
    if server.is_standby {
        return Err(MigrateError::Standby);
    }
    Ok(())
}
