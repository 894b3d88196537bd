//! Counts what may happen only so often, such as wrong passwords for one account.
//!
//! The window slides, and the count is exact for all control planes together: a subject has one row, which a
//! transaction holds from counting until it ends.

use std::time::Duration;

use tessera_domain::Allowance;
use time::OffsetDateTime;

use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

/// An attempt that was counted.
#[derive(Debug, Clone)]
pub struct Attempt {
    kind: String,
    subject: Vec<u8>,
    expires_at: OffsetDateTime,
}

impl Tx {
    /// Counts an attempt of `subject`. If its allowance is used up, counts nothing and returns how long that lasts.
    ///
    /// The view of an organization can count only with the id of that organization as the subject.
    pub async fn count_attempt(
        &mut self,
        kind: &str,
        subject: &[u8],
        allowance: Allowance,
    ) -> Result<Result<Attempt, Duration>, StoreError> {
        let Allowance { count, within } = allowance;
        let counted = sqlx::query_scalar!(
            r#"insert into attempts as a (kind, subject, expiries, expires_at)
            select $1, $2, array[expiry], expiry
            from (select statement_timestamp() + make_interval(secs => $3) as expiry) attempt
            where $4::bigint > 0
            on conflict (kind, subject) do update
            set expiries = array(select e from unnest(a.expiries) e where e > now()) || excluded.expires_at,
                expires_at = greatest(a.expires_at, excluded.expires_at)
            where (select count(*) from unnest(a.expiries) e where e > now()) < $4
            returning expiries[cardinality(expiries)] as "expiry!""#,
            kind,
            subject,
            within.as_secs_f64(),
            i64::from(count)
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        if let Some(expires_at) = counted {
            let (kind, subject) = (kind.to_owned(), subject.to_vec());
            return Ok(Ok(Attempt {
                kind,
                subject,
                expires_at,
            }));
        }
        let seconds = sqlx::query_scalar!(
            r#"select extract(epoch from min(e) - statement_timestamp())::float8 from attempts, unnest(expiries) e
            where kind = $1 and subject = $2 and e > now()"#,
            kind,
            subject
        )
        .fetch_one(&mut *self.sql)
        .await?;
        let left = seconds.map(|seconds| Duration::try_from_secs_f64(seconds).unwrap_or_default());
        Ok(Err(left.unwrap_or(within)))
    }

    /// Takes an attempt back, so that it no longer counts.
    pub async fn refund_attempt(&mut self, attempt: &Attempt) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            r#"update attempts
            set expiries = expiries[:array_position(expiries, $3) - 1] || expiries[array_position(expiries, $3) + 1:]
            where kind = $1 and subject = $2 and $3::timestamptz = any(expiries)"#,
            attempt.kind,
            attempt.subject,
            attempt.expires_at
        );
        self.run(statement).await.map(drop)
    }

    /// Gives a subject its whole allowance back.
    pub async fn delete_attempts(&mut self, kind: &str, subject: &[u8]) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from attempts where kind = $1 and subject = $2",
            kind,
            subject
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes some subjects whose attempts no longer count; returns how many.
    pub async fn prune_attempts(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from attempts where ctid = any(array(
                select ctid from attempts where expires_at <= now() order by expires_at limit $1
                for update skip locked))"#,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}
