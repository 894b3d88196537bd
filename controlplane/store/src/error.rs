//! Errors that any statement can have.

/// Why a statement failed.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The database does not answer or takes no writes now: repeating the request later may help.
    #[error("the database does not answer or takes no writes: {0}")]
    Unavailable(#[source] sqlx::Error),
    /// Another transaction changed the same rows at the same time: repeating the request helps.
    #[error("another transaction changed the same: {0}")]
    Conflict(#[source] sqlx::Error),
    /// The database refuses the statement: a defect of this program.
    #[error("the database refuses a statement: {0}")]
    Defect(#[source] sqlx::Error),
    /// A stored value cannot be read. No version of this program wrote it so.
    #[error("a stored value is not well formed: {0}")]
    Corrupt(&'static str),
    /// Nodes could not store this part of a change yet.
    #[error(
        "{0} is not available until the operator has finished the upgrade by raising the cluster's level"
    )]
    UpgradeNeeded(&'static str),
}

/// SQLSTATEs, or classes of them, after which the same statement may pass later: connection
/// exceptions, read-only transactions (a primary that became a standby), lack of resources, objects in
/// use, shutting down and time-outs, system errors.
const UNAVAILABLE: [&str; 6] = ["08", "25", "53", "55", "57", "58"];
/// What a race between two requests ends with: unique and foreign keys whose other side has just come
/// or gone, serialization failures and deadlocks, a row that is held too long.
const CONFLICT: [&str; 4] = ["23503", "23505", "40", "55P03"];

impl From<sqlx::Error> for StoreError {
    fn from(error: sqlx::Error) -> Self {
        let code = error
            .as_database_error()
            .and_then(sqlx::error::DatabaseError::code);
        let one_of = |classes: &[&str]| {
            let code = code.as_deref().unwrap_or_default();
            classes.iter().any(|class| code.starts_with(class))
        };
        if one_of(&CONFLICT) {
            Self::Conflict(error)
        } else if one_of(&UNAVAILABLE) || is_lost_connection(&error) {
            Self::Unavailable(error)
        } else {
            Self::Defect(error)
        }
    }
}

fn is_lost_connection(error: &sqlx::Error) -> bool {
    matches!(
        error,
        sqlx::Error::Io(_)
            | sqlx::Error::Tls(_)
            | sqlx::Error::Protocol(_)
            | sqlx::Error::PoolTimedOut
            | sqlx::Error::PoolClosed
            | sqlx::Error::WorkerCrashed
            | sqlx::Error::BeginFailed
    )
}
