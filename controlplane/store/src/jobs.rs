//! Lets one control plane at a time do a step of a job.
//!
//! A job is a row with a due time. A step runs in the transaction that locks this row and sets the next due time. So a step
//! is done once, or not at all if its process dies, and then another control plane does it.

use std::time::Duration;

use tessera_tenancy::HistoryPoint;

use crate::error::StoreError;
use crate::store::{Store, Tx, View};

/// A job that was due, and that no other control plane can claim now. Dropping it undoes the step, and leaves the job due.
#[derive(Debug)]
pub struct ClaimedJob {
    /// The transaction in which the step is to be done. It begins with [`View::Platform`].
    pub tx: Tx,
    name: &'static str,
}

impl Store {
    /// Makes sure that a job exists. A new one is due after `first_in`.
    pub async fn seed_job(&self, name: &str, first_in: Duration) -> Result<(), StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        tx.run(sqlx::query!(
            r#"insert into jobs (name, due_at) select $1, now() + make_interval(secs => $2)
            where not exists (select from jobs where name = $1) on conflict do nothing"#,
            name,
            first_in.as_secs_f64()
        ))
        .await?;
        tx.commit().await
    }

    /// Claims a job. `None`: it is not due, or another control plane has claimed it.
    pub async fn claim_job(&self, name: &'static str) -> Result<Option<ClaimedJob>, StoreError> {
        let mut tx = self.begin_in_background().await?;
        let due = sqlx::query_scalar!(
            r#"select name from jobs
            where name = $1 and (due_at <= clock_timestamp() or scheduled_at > clock_timestamp())
            for update skip locked"#,
            name
        );
        if due.fetch_optional(&mut *tx.sql).await?.is_none() {
            tx.commit().await?;
            return Ok(None);
        }
        Ok(Some(ClaimedJob { tx, name }))
    }
}

impl ClaimedJob {
    /// Commits the step, and makes the job due after `next_in`. Returns the last change that the step has recorded for the nodes.
    pub async fn finish(self, next_in: Duration) -> Result<Option<HistoryPoint>, StoreError> {
        let Self { mut tx, name } = self;
        tx.set_view(View::Platform).await?;
        tx.run(sqlx::query!(
            r#"update jobs
            set scheduled_at = statement_timestamp(), due_at = statement_timestamp() + make_interval(secs => $2)
            where name = $1"#,
            name,
            next_in.as_secs_f64()
        ))
        .await?;
        let recorded = tx.recorded();
        tx.commit().await?;
        Ok(recorded)
    }
}
