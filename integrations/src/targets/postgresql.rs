//! Inserts messages into a table of the customer, one transaction for each batch.

mod conflicts;
mod connection;
mod errors;
mod insert;
mod jsonb;
mod tenant_columns;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use tessera_api_types as api;
use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{Message, TopicName};
use tokio::time::timeout;
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;

use self::connection::Connection;
use self::errors::{is_connection_lost, is_of_class};
use self::insert::{Ending, Insert, OnConflict};
use self::jsonb::Storable;
use self::tenant_columns::{KnownTables, TenantColumns};
use super::scram::ScramLimit;
use crate::egress::Egress;
use crate::failure::{Cause, Failure};
use crate::quote::quote;
use crate::record::{Origin, Record};

pub(super) const BATCH_MESSAGES_MAX: usize = 512;
/// How long the messages of a pool wait for a further connection that has logged in, before they take another one.
const FIRST_ANSWER_TIME_MIN: Duration = Duration::from_millis(500);
const NO_FURTHER_CONNECTION: &str = "the server accepts a further connection but does not answer on it; check the size of its connection pool";

pub(crate) struct PostgresqlTarget {
    settings: api::PostgresqlTarget,
    egress: Egress,
    scram: ScramLimit,
    quoted_table: String,
    /// Taken out during a write, so that a cancelled one closes it.
    connection: Option<Connection>,
    /// Whose messages are written next.
    origin: Arc<Origin>,
    tables: KnownTables,
}

impl PostgresqlTarget {
    pub(crate) fn new(
        settings: &api::PostgresqlTarget,
        assignment: &Assignment,
        egress: &Egress,
    ) -> Self {
        Self {
            settings: settings.clone(),
            egress: egress.clone(),
            scram: ScramLimit::new(assignment, egress),
            quoted_table: settings.quoted_table(),
            connection: None,
            origin: Origin::of(assignment),
            tables: KnownTables::default(),
        }
    }

    /// Keeps the connection, but goes on with the table of another integration that has the same login.
    pub(super) fn write_for(&mut self, assignment: &Assignment) {
        if let Some(settings) = &assignment.target.postgresql {
            self.settings.table.clone_from(&settings.table);
            (self.quoted_table, self.origin) = (settings.quoted_table(), Origin::of(assignment));
        }
    }

    pub(super) async fn ensure_connected(&mut self) -> Result<(), Failure> {
        self.connection = Some(self.take_connection().await?);
        Ok(())
    }

    /// The same beside other connections, which can do the work instead. A pooler in session mode accepts a login although it has
    /// no server for it, and lets the first statement wait. So a new connection counts only if it answers one in time.
    pub(super) async fn ensure_further_connection(&mut self) -> Result<(), Failure> {
        if self.connection.as_ref().is_some_and(Connection::is_usable) {
            return Ok(());
        }
        let began = Instant::now();
        let connection = self.connect().await?;
        // The login shows how far away and how busy the server is.
        let limit = FIRST_ANSWER_TIME_MIN + began.elapsed();
        match timeout(limit, connection.client.batch_execute("select 1")).await {
            Ok(Ok(())) => self.connection = Some(connection),
            Ok(Err(error)) => return Err(connection.explain(&error, &self.settings)),
            Err(_elapsed) => return Err(Failure::unreached(NO_FURTHER_CONNECTION)),
        }
        Ok(())
    }

    async fn take_connection(&mut self) -> Result<Connection, Failure> {
        match self.connection.take().filter(Connection::is_usable) {
            Some(connection) => Ok(connection),
            None => self.connect().await,
        }
    }

    pub(crate) async fn write(&mut self, batch: &[&Record]) -> Result<(), Failure> {
        if let Some(connection) = self.connection.take().filter(Connection::is_usable) {
            let stored = self.store(&connection, batch).await;
            // Servers and poolers close old connections. That is no failure if a new one works.
            if !stored.as_ref().is_err_and(is_connection_lost) {
                return self.finish(connection, stored);
            }
        }
        let connection = self.connect().await?;
        let stored = self.store(&connection, batch).await;
        self.finish(connection, stored)
    }

    /// `accepted` is a message that the table has taken before.
    pub(super) async fn probe(&mut self, accepted: Option<&Record>) -> Result<(), Failure> {
        let connection = self.take_connection().await?;
        let mut sample = sample(&self.origin)?;
        if let Some(accepted) = accepted {
            sample = Record {
                id: sample.id,
                time_ms: sample.time_ms,
                ..Record::clone(accepted)
            };
        }
        if let Err(error) = self.try_twice(&connection, &sample).await {
            let failure = connection.explain(&error, &self.settings);
            // A made-up row may break a rule of the table. Invalid data in it more likely comes from a column's default.
            let is_invalid_data = is_of_class(&error, "22");
            if accepted.is_some() || is_invalid_data || !may_admit_others(&failure, &error) {
                return Err(failure);
            }
        }
        self.connection = Some(connection);
        Ok(())
    }

    pub(crate) async fn test(&mut self) -> Result<String, Failure> {
        let connection = self.connect().await?;
        let (username, table) = (&self.settings.username, self.settings.table());
        let mut sentences = vec![format!(
            "Connected. The user {username} can insert into the table {table}."
        )];
        sentences.extend(self.try_sample(&connection).await?);
        // Some servers that speak PostgreSQL's protocol lack its catalog.
        let keys = conflicts::keys(&connection.client, &self.quoted_table, None).await;
        sentences.extend(keys.ok().and_then(|keys| keys.without_id).map(|index| {
            format!(
                "Warning: the unique index {} does not include the column id. \
                 A message that conflicts with another one there becomes a dead letter: add id to that index.",
                quote(&index, None)
            )
        }));
        if connection.storable == Storable::WithoutEscapes {
            sentences.push(
                "The database's encoding is SQL_ASCII, so payload_json stays null if a payload escapes a character beyond ASCII."
                    .to_owned(),
            );
        }
        Ok(sentences.join(" "))
    }

    pub(super) fn disconnect(&mut self) {
        self.connection = None;
    }

    /// Stores all rows, but for those that the table has already.
    async fn store(&mut self, connection: &Connection, batch: &[&Record]) -> Result<(), Error> {
        let columns = self.tenant_columns(connection).await?;
        let (client, table) = (&connection.client, self.quoted_table.as_str());
        let mut insert = Insert::new((table, columns), batch, connection.storable);
        let mut inserted = insert.run(client).await;
        let is_untranslatable =
            |error: &Error| error.code() == Some(&SqlState::UNTRANSLATABLE_CHARACTER);
        if batch.len() == 1 && inserted.as_ref().is_err_and(is_untranslatable) {
            // The database's encoding lacks a character. The payload's bytes can still be stored.
            insert.storable = Storable::Nothing;
            inserted = insert.run(client).await;
        }
        let Some(violation) = inserted.as_ref().err().and_then(conflicts::conflict) else {
            return inserted.map(drop);
        };
        let keys = conflicts::keys(client, table, Some(violation)).await?;
        if keys.without_id.is_none() {
            insert.on_conflict = OnConflict::Skip;
            return insert.run(client).await.map(drop);
        }
        match batch {
            [only] if keys.violated_has_id || conflicts::has_row(client, table, only).await => {
                Ok(())
            }
            _ => inserted.map(drop),
        }
    }

    /// The rows of a template's tenants could not be told apart without them, so a table that lacks them is an error.
    async fn tenant_columns(&mut self, connection: &Connection) -> Result<TenantColumns, Error> {
        if self.origin.is_copy {
            return Ok(TenantColumns::BOTH);
        }
        self.tables
            .columns(&connection.client, &self.quoted_table)
            .await
    }

    /// Inserts the same row twice, and rolls that back. Returns how many rows it would have added.
    async fn try_twice(&mut self, connection: &Connection, sample: &Record) -> Result<u64, Error> {
        let (twice, columns) = ([sample, sample], self.tenant_columns(connection).await?);
        let insert = Insert {
            on_conflict: OnConflict::Skip,
            ending: Ending::Rollback,
            ..Insert::new((&self.quoted_table, columns), &twice, connection.storable)
        };
        insert.run(&connection.client).await
    }

    /// Returns a remark on what happens to a made-up row.
    async fn try_sample(&mut self, connection: &Connection) -> Result<Option<String>, Failure> {
        let sample = sample(&self.origin)?;
        let error = match self.try_twice(connection, &sample).await {
            Ok(0 | 1) => return Ok(None),
            Ok(_) => {
                let remark = "The column id is not unique, so a message may be stored twice: make it the primary key.";
                return Ok(Some(remark.to_owned()));
            }
            Err(error) => error,
        };
        let failure = connection.explain(&error, &self.settings);
        if !may_admit_others(&failure, &error) {
            return Err(failure);
        }
        Ok(Some(format!(
            "Some messages may become dead letters, as the test message would: {failure}."
        )))
    }

    async fn connect(&self) -> Result<Connection, Failure> {
        let opening = Connection::open(&self.settings, &self.egress.connector, self.scram.clone());
        Box::pin(opening).await
    }

    fn finish(&mut self, connection: Connection, stored: Result<(), Error>) -> Result<(), Failure> {
        // One tenant's missing partition must not cost the others their connection.
        let violates_a_rule = stored.as_ref().is_err_and(|error| is_of_class(error, "23"));
        let outcome = stored.map_err(|error| connection.explain(&error, &self.settings));
        let failure = outcome.as_ref().err();
        if failure.is_some() {
            self.tables.forget(&self.quoted_table);
        }
        // After a failover, only a new connection reaches the new primary.
        if violates_a_rule || failure.is_none_or(|failure| failure.cause == Cause::Content) {
            self.connection = Some(connection);
        }
        outcome
    }
}

/// Rules for the content may well admit real messages, though they refuse a made-up one. A further required column admits none.
fn may_admit_others(failure: &Failure, error: &Error) -> bool {
    failure.cause == Cause::Content && error.code() != Some(&SqlState::NOT_NULL_VIOLATION)
}

fn sample(origin: &Arc<Origin>) -> Result<Record, Failure> {
    let topic = TopicName::try_from("tessera/test").map_err(Failure::unreached)?;
    let now = UNIX_EPOCH.elapsed().unwrap_or_default();
    Ok(Record {
        origin: Arc::clone(origin),
        id: format!("test_{}", now.as_nanos()),
        time_ms: now.as_secs() * 1_000,
        client_id: Some("test".into()),
        username: Some("test".into()),
        message: Message::new(topic, "{}"),
    })
}
