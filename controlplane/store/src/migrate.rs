//! Brings a database up to date, as its owner, before the restricted role opens it.

use std::io::ErrorKind;

use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions as _, Connection as _, PgConnection};

use crate::error::StoreError;
use crate::store::connect_options;

/// The oldest major version of PostgreSQL that the migrations run on.
const MAJOR_MIN: i32 = 14;

static MIGRATIONS: sqlx::migrate::Migrator = sqlx::migrate!("../../migrations");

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
    /// A newer version of the product, or another product, has written to it; or a migration failed.
    #[error("the database cannot be migrated: {0}")]
    Migration(#[from] sqlx::migrate::MigrateError),
}

/// Applies the migrations that are missing.
///
/// `url` names the owner of the database: a role that may create tables and roles, or create tables
/// where the role `tessera_app` exists and is granted to it.
pub async fn migrate(url: &str) -> Result<(), MigrateError> {
    let options = connect_options(url)?;
    let mut owner = match options.connect().await {
        Ok(owner) => owner,
        Err(error) if is_about_tls(&error, &options) => return Err(MigrateError::Tls(error)),
        Err(error) => return Err(StoreError::from(error).into()),
    };
    check_server(&mut owner).await?;
    // Other control planes that start at the same time wait for an advisory lock inside.
    MIGRATIONS.run(&mut owner).await?;
    owner.close().await.map_err(StoreError::from)?;
    Ok(())
}

/// sqlx reports a refused certificate, and a file that it cannot read, as errors of I/O.
fn is_about_tls(error: &sqlx::Error, options: &PgConnectOptions) -> bool {
    let sqlx::Error::Io(error) = error else {
        return matches!(error, sqlx::Error::Tls(_));
    };
    // The missing file may also be the socket of a server that still starts.
    let has_socket = options.get_socket().is_some() || options.get_host().starts_with('/');
    let is_about_a_file =
        [ErrorKind::NotFound, ErrorKind::PermissionDenied].contains(&error.kind());
    error.kind() == ErrorKind::InvalidData || (is_about_a_file && !has_socket)
}

async fn check_server(owner: &mut PgConnection) -> Result<(), MigrateError> {
    let server = sqlx::query!(
        r#"select current_setting('server_version') as "version!",
            current_setting('server_version_num')::int / 10000 as "major!",
            pg_is_in_recovery() as "is_standby!""#
    )
    .fetch_one(owner)
    .await
    .map_err(StoreError::from)?;
    if server.major < MAJOR_MIN {
        return Err(MigrateError::TooOld(server.version));
    }
    if server.is_standby {
        return Err(MigrateError::Standby);
    }
    Ok(())
}
