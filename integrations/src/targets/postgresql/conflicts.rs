//! Tells a message that the table has already from one that conflicts with another row. Only the first may be skipped.
//!
//! `on conflict (id)` would need the SELECT privilege, and would not fit a key of `id` and `time`. So the catalog is asked.

use tokio_postgres::error::{DbError, SqlState};
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error};

use super::insert::time_of;
use crate::record::Record;

/// The unique indexes and exclusion constraints of two tables and their partitions, and whether the key of each includes `id`.
/// One row of each kind is enough, and the violated one.
const KEYS: &str = "with recursive tables (id) as ( \
        select unnest(array[to_regclass($1), to_regclass(quote_ident($2) || '.' || quote_ident($3))])::oid \
        union select inhrelid from pg_catalog.pg_inherits join tables on inhparent = tables.id), \
    keys (name, has_id) as ( \
        select relname::text, indisunique and exists ( \
            select from pg_catalog.pg_attribute \
            where attrelid = indrelid and attname = 'id' and attnum = any ((indkey::int2[])[0:indnkeyatts - 1])) \
        from pg_catalog.pg_index join pg_catalog.pg_class on pg_class.oid = indexrelid \
        where (indisunique or indisexclusion) and indrelid in (select id from tables)) \
    select min(name) filter (where not has_id), coalesce(bool_or(has_id and name = $4), false) from keys";

/// What the catalog says of a table's keys.
#[derive(Debug)]
pub(super) struct Keys {
    /// An index in which two different messages can conflict.
    pub(super) without_id: Option<String>,
    pub(super) violated_has_id: bool,
}

/// The error, if it is a conflict with another row.
pub(super) fn conflict(error: &Error) -> Option<&DbError> {
    let codes = [SqlState::UNIQUE_VIOLATION, SqlState::EXCLUSION_VIOLATION];
    error.as_db_error().filter(|it| codes.contains(it.code()))
}

/// If the target is a view, only `violation` names its table.
pub(super) async fn keys(
    client: &Client,
    quoted_table: &str,
    violation: Option<&DbError>,
) -> Result<Keys, Error> {
    // One with a context is that of a trigger, in another table.
    let violation = violation.filter(|violation| violation.where_().is_none());
    let parts = [DbError::schema, DbError::table, DbError::constraint];
    let [schema, table, index] = parts.map(|part| violation.and_then(part));
    let parameters: [(&(dyn ToSql + Sync), Type); 4] = [
        (&quoted_table, Type::TEXT),
        (&schema, Type::TEXT),
        (&table, Type::TEXT),
        (&index, Type::TEXT),
    ];
    let row = client.query_typed_one(KEYS, &parameters).await?;
    Ok(Keys {
        without_id: row.try_get(0)?,
        violated_has_id: row.try_get(1)?,
    })
}

/// PostgreSQL names only the first index that a row violates. Without the SELECT privilege, the answer is no.
pub(super) async fn has_row(client: &Client, quoted_table: &str, record: &Record) -> bool {
    let query =
        format!("select from {quoted_table} where id = $1 and time = $2 and topic = $3 limit 1");
    let (time, topic) = (time_of(record), record.message.topic.as_str());
    let parameters: [(&(dyn ToSql + Sync), Type); 3] = [
        (&record.id, Type::TEXT),
        (&time, Type::TIMESTAMPTZ),
        (&topic, Type::TEXT),
    ];
    let rows = client.query_typed(&query, &parameters).await;
    rows.is_ok_and(|rows| !rows.is_empty())
}
