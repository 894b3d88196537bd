//! Inserts messages into a table of the customer, one transaction for each batch.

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
use tokio_postgres::error::SqlState;

use self::connection::Connection;
use self::errors::is_connection_lost;
use self::insert::{Ending, Insert};
use super::TargetError;
use super::scram::ScramLimit;
use crate::egress::Egress;
use crate::record::Record;

const BATCH_MESSAGES_MAX: usize = 512;

pub(crate) struct PostgresqlTarget {
    settings: api::PostgresqlTarget,
    egress: Egress,
    scram: ScramLimit,
    insert: Insert,
    /// Taken out during a write, so that a cancelled one closes it.
    connection: Option<Connection>,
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
            insert: Insert::new(&settings.quoted_table()),
            connection: None,
        }
    }

    pub(crate) const fn batch_messages_max(&self) -> usize {
        BATCH_MESSAGES_MAX
    }

    pub(crate) async fn write(&mut self, batch: &[Record]) -> Result<(), TargetError> {
        if let Some(connection) = self.connection.take().filter(Connection::is_usable) {
            let inserted = self
                .insert
                .run(&connection.client, batch, Ending::Commit)
                .await;
            // Servers and poolers close old connections. That is no failure if a new one works.
            if !inserted.as_ref().is_err_and(is_connection_lost) {
                return self.finish(connection, inserted);
            }
        }
        let connection = self.connect().await?;
        let inserted = self
            .insert
            .run(&connection.client, batch, Ending::Commit)
            .await;
        self.finish(connection, inserted)
    }

    /// Inserts the same row twice, and rolls that back.
    pub(crate) async fn test(&mut self) -> Result<String, TargetError> {
        let (connection, sample) = (self.connect().await?, sample()?);
        let twice = [sample.clone(), sample];
        let remark = match self.insert.run(&connection.client, &twice, Ending::Rollback).await {
            Ok(0 | 1) => String::new(),
            Ok(_) => " The column id is not unique, so a message may be stored twice: make it the primary key.".into(),
            Err(error) => match connection.explain(&error, &self.settings) {
                // Rules for the content may well admit real messages. A further required column admits none.
                TargetError::Refused(reason) if error.code() != Some(&SqlState::NOT_NULL_VIOLATION) => {
                    format!(" Some messages may become dead letters, as the test message would: {reason}.")
                }
                other @ (TargetError::Refused(_) | TargetError::Unavailable { .. }) => return Err(other),
            },
        };
        let (username, table) = (&self.settings.username, self.settings.table());
        Ok(format!(
            "Connected. The user {username} can insert into the table {table}.{remark}"
        ))
    }

    async fn connect(&self) -> Result<Connection, TargetError> {
        let opening = Connection::open(&self.settings, &self.egress.connector, self.scram.clone());
        Box::pin(opening).await.map_err(TargetError::unavailable)
    }

    fn finish(
        &mut self,
        connection: Connection,
        inserted: Result<u64, tokio_postgres::Error>,
    ) -> Result<(), TargetError> {
        let outcome = inserted
            .map(drop)
            .map_err(|error| connection.explain(&error, &self.settings));
        // After a failover, only a new connection reaches the new primary.
        if !matches!(outcome, Err(TargetError::Unavailable { .. })) {
            self.connection = Some(connection);
        }
        outcome
    }
}

fn sample() -> Result<Record, TargetError> {
    let topic = TopicName::try_from("tessera/test")
        .map_err(|error| TargetError::unavailable(error.to_string()))?;
    let now = UNIX_EPOCH.elapsed().unwrap_or_default();
    Ok(Record {
        id: format!("test_{}", now.as_nanos()),
        time_ms: now.as_secs() * 1_000,
        client_id: Some("test".into()),
        username: Some("test".into()),
        message: Message::new(topic, "{}"),
    })
}
