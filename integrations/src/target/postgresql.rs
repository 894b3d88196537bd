//! Inserts messages into a table of the customer, one transaction for each batch.

mod conflicts;
mod connection;
mod errors;
mod insert;
mod jsonb;
#[cfg(test)]
mod tests;

use std::time::UNIX_EPOCH;

use tessera_api_types as api;
use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{Message, TopicName};
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;

use self::connection::Connection;
use self::errors::is_connection_lost;
use self::insert::{Ending, Insert, OnConflict};
use self::jsonb::Storable;
use super::scram::ScramLimit;
use crate::egress::Egress;
use crate::failure::{Cause, Failure};
use crate::quote::quote;
use crate::record::Record;

pub(super) const BATCH_MESSAGES_MAX: usize = 512;
/// A larger message is not kept for probes.
const KEPT_BYTES_MAX: usize = 4 << 10;

pub(crate) struct PostgresqlTarget {
    settings: api::PostgresqlTarget,
    egress: Egress,
    scram: ScramLimit,
    quoted_table: String,
    /// Taken out during a write, so that a cancelled one closes it.
    connection: Option<Connection>,
    /// A message that the table has taken. If it refuses that one too, the cause is not in any message.
    accepted: Option<Box<Record>>,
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
            scram: ScramLimit::new(assignment.tenant, egress),
            quoted_table: settings.quoted_table(),
            connection: None,
            accepted: None,
        }
    }

    pub(crate) async fn write(&mut self, batch: &[&Record]) -> Result<(), Failure> {
        self.write_on_any_connection(batch).await?;
        let is_small = |record: &&&Record| record.message.body_bytes() <= KEPT_BYTES_MAX;
        if let Some(last) = batch.last().filter(is_small) {
            self.accepted = Some(Box::new((*last).clone()));
        }
        Ok(())
    }

    async fn write_on_any_connection(&mut self, batch: &[&Record]) -> Result<(), Failure> {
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

    pub(super) async fn probe(&mut self) -> Result<(), Failure> {
        let connection = match self.connection.take().filter(Connection::is_usable) {
            Some(connection) => connection,
            None => self.connect().await?,
        };
        let mut sample = sample()?;
        if let Some(accepted) = &self.accepted {
            sample = Record {
                id: sample.id,
                time_ms: sample.time_ms,
                ..Record::clone(accepted)
            };
        }
        if let Err(error) = self.try_twice(&connection, &sample).await {
            let failure = connection.explain(&error, &self.settings);
            // A made-up row may break a rule of the table. Invalid data in it more likely comes from a column's default.
            let is_invalid_data = error
                .code()
                .is_some_and(|code| code.code().starts_with("22"));
            if self.accepted.is_some() || is_invalid_data || !may_admit_others(&failure, &error) {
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
    async fn store(&self, connection: &Connection, batch: &[&Record]) -> Result<(), Error> {
        let (client, table) = (&connection.client, self.quoted_table.as_str());
        let mut insert = Insert::new(table, batch, connection.storable);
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

    /// Inserts the same row twice, and rolls that back. Returns how many rows it would have added.
    async fn try_twice(&self, connection: &Connection, sample: &Record) -> Result<u64, Error> {
        let twice = [sample, sample];
        let insert = Insert {
            on_conflict: OnConflict::Skip,
            ending: Ending::Rollback,
            ..Insert::new(&self.quoted_table, &twice, connection.storable)
        };
        insert.run(&connection.client).await
    }

    /// Returns a remark on what happens to a made-up row.
    async fn try_sample(&self, connection: &Connection) -> Result<Option<String>, Failure> {
        let error = match self.try_twice(connection, &sample()?).await {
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
        let outcome = stored.map_err(|error| connection.explain(&error, &self.settings));
        // After a failover, only a new connection reaches the new primary.
        let failure = outcome.as_ref().err();
        if failure.is_none_or(|failure| failure.cause == Cause::Content) {
            self.connection = Some(connection);
        }
        outcome
    }
}

/// Rules for the content may well admit real messages, though they refuse a made-up one. A further required column admits none.
fn may_admit_others(failure: &Failure, error: &Error) -> bool {
    failure.cause == Cause::Content && error.code() != Some(&SqlState::NOT_NULL_VIOLATION)
}

fn sample() -> Result<Record, Failure> {
    let topic = TopicName::try_from("tessera/test").map_err(Failure::unreached)?;
    let now = UNIX_EPOCH.elapsed().unwrap_or_default();
    Ok(Record {
        id: format!("test_{}", now.as_nanos()),
        time_ms: now.as_secs() * 1_000,
        client_id: Some("test".into()),
        username: Some("test".into()),
        message: Message::new(topic, "{}"),
    })
}
