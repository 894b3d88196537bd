//! The workers of integrations: which are alive, and the tests that they run.

use std::time::Duration;

use tessera_tenancy::ObjectId;
use time::OffsetDateTime;

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::integrations::IntegrationRow;
use crate::store::{STEP_ROWS_MAX, Tx};

/// A worker that has not polled for so many seconds loses its consumers.
const LIVE_SECONDS: f64 = 5.0;
/// If no worker has polled for so many seconds, the control planes or the database were away.
const OUTAGE_SECONDS: f64 = 3.0;
/// Workers that get consumers.
const WORKERS_MAX: i64 = 256;
/// Tests that one poll claims.
const TESTS_MAX: i64 = 16;

/// A worker that is alive.
#[derive(Debug, Clone)]
pub struct WorkerRow {
    /// Random at each start.
    pub id: u64,
    /// For operators.
    pub name: String,
    /// How many consumers it was last assigned.
    pub consumers: u64,
    /// Its first poll.
    pub started_at: OffsetDateTime,
    /// Its last poll.
    pub seen_at: OffsetDateTime,
}

impl Tx {
    /// Notes a worker's poll, and forgets the workers that have fallen silent.
    pub async fn note_worker(&mut self, id: u64, name: &str) -> Result<(), StoreError> {
        // After an outage, the first worker to return must not take over the consumers of all others.
        self.run(sqlx::query!(
            r#"update integration_workers set seen_at = now()
            where worker_id in (select worker_id from integration_workers
                where exists (select from integration_workers where worker_id = $1)
                    and (select max(seen_at) from integration_workers) < now() - make_interval(secs => $2)
                for update skip locked)"#,
            id.cast_signed(),
            OUTAGE_SECONDS
        ))
        .await?;
        // A time in the future means that the clock was set back.
        let silent = sqlx::query!(
            r#"delete from integration_workers where worker_id in (select worker_id from integration_workers
                where abs(extract(epoch from clock_timestamp() - seen_at))::float8 > $1 for update skip locked)"#,
            LIVE_SECONDS
        );
        let forgotten = self.run(silent).await?;
        let is_new = sqlx::query_scalar!(
            r#"insert into integration_workers (worker_id, name) values ($1, $2)
            on conflict (worker_id) do update set seen_at = clock_timestamp() returning started_at = seen_at as "is_new!""#,
            id.cast_signed(),
            name
        );
        if is_new.fetch_one(&mut *self.sql).await? || forgotten > 0 {
            self.renew_all_assignments().await?;
        }
        Ok(())
    }

    /// Forgets a worker that stops.
    pub async fn forget_worker(&mut self, id: u64) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "delete from integration_workers where worker_id = $1",
            id.cast_signed()
        ))
        .await?;
        self.renew_all_assignments().await
    }

    /// The workers that share the consumers. A silent one counts until another has forgotten it, so that this list changes
    /// only with the version of the assignments.
    pub async fn workers(&mut self) -> Result<Vec<WorkerRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select worker_id, name, consumers, started_at, seen_at from integration_workers
            where exists (select from integration_workers where seen_at > now() - make_interval(secs => $1))
            order by worker_id limit $2"#,
            LIVE_SECONDS,
            WORKERS_MAX
        );
        let rows = rows.fetch_all(&mut *self.sql).await?.into_iter();
        Ok(rows
            .map(|row| WorkerRow {
                id: row.worker_id.cast_unsigned(),
                name: row.name,
                consumers: row.consumers.unsigned_abs(),
                started_at: row.started_at,
                seen_at: row.seen_at,
            })
            .collect())
    }

    /// Their ids.
    pub async fn worker_ids(&mut self) -> Result<Vec<u64>, StoreError> {
        Ok(self.workers().await?.iter().map(|row| row.id).collect())
    }

    /// Adds to the consumers of a worker, or begins their count again.
    pub async fn count_assigned(
        &mut self,
        worker: u64,
        consumers: usize,
        begins_again: bool,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update integration_workers set consumers = $2 + case when $3 then 0 else consumers end where worker_id = $1",
            worker.cast_signed(),
            i64::try_from(consumers).unwrap_or_default(),
            begins_again
        ))
        .await?;
        Ok(())
    }

    /// Has the next worker that polls within `lifetime` test an integration.
    pub async fn order_test(
        &mut self,
        id: u64,
        row: &IntegrationRow,
        lifetime: Duration,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into integration_tests (test_id, tenant_id, integration_id, expires_at)
            values ($1, $2, $3, now() + make_interval(secs => $4))"#,
            id.cast_signed(),
            row.tenant.as_bytes(),
            row.id.as_bytes(),
            lifetime.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Takes some tests that no worker has taken.
    pub async fn claim_tests(&mut self) -> Result<Vec<u64>, StoreError> {
        let ids = sqlx::query_scalar!(
            r#"update integration_tests set is_claimed = true
            where test_id = any(array(select test_id from integration_tests where not is_claimed and expires_at > now()
                limit $1 for update skip locked))
            returning test_id"#,
            TESTS_MAX
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        Ok(ids.into_iter().map(i64::cast_unsigned).collect())
    }

    /// The integration that a test is about. It may be a template's.
    pub async fn tested_integration(
        &mut self,
        test: u64,
    ) -> Result<Option<IntegrationRow>, StoreError> {
        let found = sqlx::query!(
            "select tenant_id, integration_id from integration_tests where test_id = $1",
            test.cast_signed()
        );
        let Some(found) = found.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let id = ObjectId::from_bytes(id_bytes(&found.integration_id)?);
        match self.template_with_id(&found.tenant_id).await? {
            Some(template) => Ok(template.integration(id)),
            None => self.integration_with_id(id).await,
        }
    }

    /// Stores the result of a test.
    pub async fn set_test_result(
        &mut self,
        test: u64,
        result: serde_json::Value,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update integration_tests set result = $2 where test_id = $1",
            test.cast_signed(),
            result
        ))
        .await?;
        Ok(())
    }

    /// Deletes a test if it has a result, and returns that.
    pub async fn take_test_result(
        &mut self,
        test: u64,
    ) -> Result<Option<serde_json::Value>, StoreError> {
        let result = sqlx::query_scalar!(
            r#"delete from integration_tests where test_id = $1 and result is not null returning result as "result!""#,
            test.cast_signed()
        );
        Ok(result.fetch_optional(&mut *self.sql).await?)
    }

    /// Deletes some tests whose caller has given up. Returns how many.
    pub(crate) async fn prune_integration_tests(&mut self) -> Result<u64, StoreError> {
        self.run(sqlx::query!(
            r#"delete from integration_tests
            where test_id = any(array(select test_id from integration_tests where expires_at < now() limit $1))"#,
            i64::from(STEP_ROWS_MAX)
        ))
        .await
    }
}
