//! Tells the faults of a message from those of the database, and says what to do about them.

use std::error::Error as _;

use tessera_api_types::PostgresqlTarget;
use tokio_postgres::Error;
use tokio_postgres::error::Severity;

use crate::target::TargetError;
use crate::target::quote::quote;

pub(super) fn is_connection_lost(error: &Error) -> bool {
    error
        .as_db_error()
        .is_none_or(|error| error.parsed_severity() != Some(Severity::Error))
}

/// The details of an error are left out: they hold the row, and not all who see a status may read messages.
pub(super) fn explain(error: &Error, settings: &PostgresqlTarget) -> TargetError {
    let password = settings.password.as_ref();
    let Some(error) = error.as_db_error() else {
        let cause = error
            .source()
            .map_or_else(|| error.to_string(), ToString::to_string);
        return TargetError::unavailable(format!(
            "the connection to PostgreSQL failed: {}",
            quote(&cause, password)
        ));
    };
    let (username, database, table) = (&settings.username, &settings.database, settings.table());
    let (code, said) = (error.code().code(), quote(error.message(), password));
    TargetError::unavailable(match code {
        "28P01" => format!(
            "password authentication failed for the user {username}; check the username and the password"
        ),
        "28000" => format!("PostgreSQL rejected the login: {said}"),
        "3D000" => format!("the database {database} does not exist"),
        "42P01" | "3F000" if error.where_().is_none() => format!(
            "the table {table} does not exist in the database {database}; create it with the integration's CREATE TABLE statement"
        ),
        "42703" | "42804" => {
            format!("the table {table} does not have the expected columns: {said}")
        }
        "42501" => format!("the user {username} may not INSERT into the table {table}: {said}"),
        "55P03" => format!("another transaction holds a lock on the table {table}"),
        // It has the code of a violated check, but the message is not at fault.
        "23514" if error.routine() == Some("ExecFindPartition") => {
            format!("the table {table} needs a new partition: {said}")
        }
        _ if is_about_content(code) => {
            return TargetError::Refused(format!("PostgreSQL rejected the row: {said}"));
        }
        _ => format!("PostgreSQL reported an error: {said}"),
    })
}

/// Invalid data, a violated constraint, a value too large for an index, or `raise exception` in a trigger.
fn is_about_content(code: &str) -> bool {
    ["22", "23", "54", "P0001"]
        .iter()
        .any(|class| code.starts_with(class))
}
