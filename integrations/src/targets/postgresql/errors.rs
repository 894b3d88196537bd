//! Says what PostgreSQL's errors suggest, and what to do about them.

use std::error::Error as _;

use tessera_api_types::{PostgresqlTarget, Secret};
use tokio_postgres::Error;
use tokio_postgres::error::{DbError, Severity};

use crate::failure::{Cause, Failure};
use crate::quote::quote;

pub(super) fn is_connection_lost(error: &Error) -> bool {
    error
        .as_db_error()
        .is_none_or(|error| error.parsed_severity() != Some(Severity::Error))
}

/// Whether the first two characters of its SQLSTATE are these.
pub(super) fn is_of_class(error: &Error, class: &str) -> bool {
    error
        .code()
        .is_some_and(|code| code.code().starts_with(class))
}

/// Whether the same statement may succeed later: after a lost connection, a deadlock, a lack of resources or a timeout.
pub(super) fn is_passing(error: &Error) -> bool {
    is_connection_lost(error)
        || ["40", "53", "55", "57"]
            .iter()
            .any(|class| is_of_class(error, class))
}

/// The details of an error are left out, because they hold the whole row.
pub(super) fn explain(error: &Error, settings: &PostgresqlTarget) -> Failure {
    let password = settings.password.as_ref().map(Secret::expose);
    let Some(error) = error.as_db_error() else {
        let cause = error
            .source()
            .map_or_else(|| error.to_string(), ToString::to_string);
        let summary = format!(
            "the connection to PostgreSQL failed: {}",
            quote(&cause, password)
        );
        return Failure::new(Cause::Unknown, summary);
    };
    let (cause, summary) = interpret(error, settings);
    Failure::new(cause, summary).with_response(quote(error.message(), password))
}

fn interpret(error: &DbError, settings: &PostgresqlTarget) -> (Cause, String) {
    let (username, database, table) = (&settings.username, &settings.database, settings.table());
    // An error with a context comes from a function, such as a trigger, and may concern only one row.
    let (code, is_of_statement) = (error.code().code(), error.where_().is_none());
    let unreached = match code {
        "28P01" => format!(
            "password authentication failed for the user {username}; check the username and the password"
        ),
        "28000" => "PostgreSQL rejected the login".to_owned(),
        "3D000" => format!("the database {database} does not exist"),
        "42P01" | "3F000" if is_of_statement => format!(
            "the table {table} does not exist in the database {database}; create it with the integration's CREATE TABLE statement"
        ),
        "42703" | "42804" if is_of_statement => {
            format!(
                "the table {table} does not have the expected columns; compare it with the integration's CREATE TABLE statement"
            )
        }
        "42501" if error.routine() == Some("ExecWithCheckOptions") => {
            return (
                Cause::Content,
                format!("a row security policy of the table {table} rejected the row"),
            );
        }
        "42501" if is_of_statement => {
            format!("the user {username} may not INSERT into the table {table}")
        }
        "2200H" => format!("a sequence of the table {table} has reached its maximum"),
        "55P03" => {
            return (
                Cause::Busy,
                format!("another transaction holds a lock on the table {table}"),
            );
        }
        "57014" => {
            return (
                Cause::Slow,
                format!("the insert into the table {table} took too long"),
            );
        }
        // It has the code of a violated check, but usually all later messages fail too.
        "23514" if error.routine() == Some("ExecFindPartition") => {
            return (
                Cause::Unknown,
                format!("the table {table} needs a new partition"),
            );
        }
        _ => return by_class(code),
    };
    (Cause::Unreached, unreached)
}

fn by_class(code: &str) -> (Cause, String) {
    let cause = match code.get(..2) {
        // Invalid data, a violated constraint or check option, a value too large for an index, or an exception in a trigger.
        Some("22" | "23" | "44" | "54" | "P0") => Cause::Content,
        // A read-only server, a deadlock, a full disk, or a shutdown.
        Some("25" | "40" | "53" | "57") => Cause::Busy,
        Some(_) | None => Cause::Unknown,
    };
    let what = match cause {
        Cause::Content => "rejected the row",
        Cause::Unreached | Cause::Busy | Cause::OverRate | Cause::Slow | Cause::Unknown => {
            "reported an error"
        }
    };
    (
        cause,
        format!("PostgreSQL {what} (SQLSTATE {})", quote(code, None)),
    )
}
