//! The transaction that stores a batch, in one round trip.
//!
//! It leaves nothing in the session, neither a setting nor a prepared statement, so it works through PgBouncer.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::future::join3;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error};

use super::jsonb::{Storable, is_storable};
use super::tenant_columns::TenantColumns;
use crate::record::Record;
use crate::targets::properties::Properties;

/// The timeouts end what a worker has given up or left behind, which would hold its locks and a connection. A commit
/// must reach the disk, because the broker then deletes the messages; a stricter setting of the customer stays.
const BEGIN: &str = "begin; \
    set local lock_timeout = '5s'; \
    set local statement_timeout = '25s'; \
    set local idle_in_transaction_session_timeout = '30s'; \
    set local client_min_messages = error; \
    select set_config('synchronous_commit', 'on', true) where current_setting('synchronous_commit') = 'off'";

#[derive(Debug, Clone, Copy)]
pub(super) enum Ending {
    Commit,
    Rollback,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum OnConflict {
    Fail,
    /// It applies to every unique index, so `conflicts` must first say that this loses nothing.
    Skip,
}

#[derive(Debug)]
pub(super) struct Insert<'a> {
    pub(super) quoted_table: &'a str,
    pub(super) tenant_columns: TenantColumns,
    pub(super) batch: &'a [&'a Record],
    pub(super) storable: Storable,
    pub(super) on_conflict: OnConflict,
    pub(super) ending: Ending,
}

impl<'a> Insert<'a> {
    pub(super) const fn new(
        (quoted_table, tenant_columns): (&'a str, TenantColumns),
        batch: &'a [&'a Record],
        storable: Storable,
    ) -> Self {
        Self {
            quoted_table,
            tenant_columns,
            batch,
            storable,
            on_conflict: OnConflict::Fail,
            ending: Ending::Commit,
        }
    }

    fn statement(&self) -> String {
        let on_conflict = match self.on_conflict {
            OnConflict::Fail => "",
            OnConflict::Skip => " on conflict do nothing",
        };
        let tenant = self.tenant_columns.names();
        format!(
            "insert into {} \
             (id, time, topic, qos, retain, client_id, username, payload, payload_json, properties{tenant}) \
             select id, time, topic, qos, retain, client_id, username, payload, \
             case when is_json then convert_from(payload, 'UTF8')::jsonb end, properties::jsonb{tenant} \
             from unnest($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12) \
             as batch (id, time, topic, qos, retain, client_id, username, payload, is_json, properties, tenant, tenant_id){on_conflict}",
            self.quoted_table
        )
    }

    /// Returns how many rows were new.
    pub(super) async fn run(&self, client: &Client) -> Result<u64, Error> {
        let (batch, statement) = (self.batch, self.statement());
        let ids = column(batch, |row| row.id.as_str());
        let times = column(batch, time_of);
        let topics = column(batch, |row| row.message.topic.as_str());
        let qos = column(batch, |row| i16::from(row.message.qos.as_u8()));
        let retain = column(batch, |row| row.message.retain);
        let client_ids = column(batch, |row| row.client_id.as_deref());
        let usernames = column(batch, |row| row.username.as_deref());
        let payloads = column(batch, |row| &row.message.payload[..]);
        let is_json = column(batch, |row| {
            is_storable(&row.message.payload, self.storable)
        });
        let properties = column(batch, |row| Properties::of(&row.message).to_json());
        let tenants = column(batch, |row| row.origin.tenant_slug.as_str());
        let tenant_ids = column(batch, |row| row.origin.tenant_id.as_str());
        let parameters: [(&(dyn ToSql + Sync), Type); 12] = [
            (&ids, Type::TEXT_ARRAY),
            (&times, Type::TIMESTAMPTZ_ARRAY),
            (&topics, Type::TEXT_ARRAY),
            (&qos, Type::INT2_ARRAY),
            (&retain, Type::BOOL_ARRAY),
            (&client_ids, Type::TEXT_ARRAY),
            (&usernames, Type::TEXT_ARRAY),
            (&payloads, Type::BYTEA_ARRAY),
            (&is_json, Type::BOOL_ARRAY),
            (&properties, Type::TEXT_ARRAY),
            (&tenants, Type::TEXT_ARRAY),
            (&tenant_ids, Type::TEXT_ARRAY),
        ];
        let end = match self.ending {
            Ending::Commit => "commit",
            Ending::Rollback => "rollback",
        };
        // Each is sent when it is first polled, so in this order. After an error, `commit` rolls back.
        let (begun, inserted, ended) = join3(
            client.batch_execute(BEGIN),
            client.execute_typed(&statement, &parameters),
            client.batch_execute(end),
        )
        .await;
        let rows = begun.and(inserted)?;
        ended.map(|()| rows)
    }
}

pub(super) fn time_of(record: &Record) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(record.time_ms)
}

fn column<'a, T>(batch: &[&'a Record], value: impl Fn(&'a Record) -> T) -> Vec<T> {
    batch.iter().copied().map(value).collect()
}
