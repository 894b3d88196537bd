//! Connections of devices that were refused lately, as nodes report them.

use std::collections::BTreeSet;
use std::time::Duration;

use tessera_tenancy::{ReportedRefusal, TenantId};
use time::OffsetDateTime;

use crate::convert::{signed, unsigned};
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

/// Refused connections that are kept for each tenant: the last ones.
pub const REFUSALS_PER_TENANT_MAX: u32 = 200;

/// How long they are kept.
pub const REFUSALS_KEPT_FOR: Duration = Duration::from_secs(24 * 60 * 60);

/// Bytes of one of its texts. Nodes send less.
const TEXT_BYTES_MAX: usize = 2_048;

/// Equal refusals.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefusedConnectionRow {
    /// Unique in its tenant.
    pub id: String,
    /// When the first was refused.
    pub first_at: OffsetDateTime,
    /// When the last was refused.
    pub last_at: OffsetDateTime,
    /// How many.
    pub count: u64,
    /// The client identifier that the device sent.
    pub client_id: String,
    /// The user name that it sent.
    pub username: String,
    /// Its IP address.
    pub address: String,
    /// A name for the cause, for programs.
    pub cause: String,
    /// What was wrong, what was expected, and what to do.
    pub explanation: String,
}

impl Tx {
    /// The refused connections of a tenant in the last 24 hours, the newest first: at most `limit` that began before
    /// `before`, a time and an id.
    pub async fn refused_connections(
        &mut self,
        tenant: TenantId,
        before: Option<(OffsetDateTime, String)>,
        limit: u32,
    ) -> Result<Vec<RefusedConnectionRow>, StoreError> {
        let (before_at, before_id) = before.unzip();
        let rows = sqlx::query!(
            r#"select refusal_id, first_at, last_at, count, client_id, username, address, cause, explanation
            from refused_connections
            where tenant_id = $1 and last_at > now() - make_interval(secs => $2)
                and ($3::timestamptz is null or (first_at, refusal_id) < ($3, $4::text))
            order by first_at desc, refusal_id desc limit $5"#,
            tenant.as_bytes(),
            REFUSALS_KEPT_FOR.as_secs_f64(),
            before_at,
            before_id,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                Ok(RefusedConnectionRow {
                    id: row.refusal_id,
                    first_at: row.first_at,
                    last_at: row.last_at,
                    count: unsigned(row.count)?,
                    client_id: row.client_id,
                    username: row.username,
                    address: row.address,
                    cause: row.cause,
                    explanation: row.explanation,
                })
            })
            .collect()
    }

    /// Adds what a node reports. Tenants that were deleted meanwhile are passed over.
    pub(crate) async fn note_refusals(
        &mut self,
        refusals: &[ReportedRefusal],
    ) -> Result<(), StoreError> {
        for refusal in refusals {
            self.note_refusal(refusal).await?;
        }
        let tenants: BTreeSet<TenantId> = refusals.iter().map(|refusal| refusal.tenant).collect();
        for tenant in tenants {
            self.run(sqlx::query!(
                r#"delete from refused_connections where tenant_id = $1 and refusal_id in (
                    select refusal_id from refused_connections where tenant_id = $1
                    order by first_at desc, refusal_id desc offset $2)"#,
                tenant.as_bytes(),
                i64::from(REFUSALS_PER_TENANT_MAX)
            ))
            .await?;
        }
        Ok(())
    }

    async fn note_refusal(&mut self, refusal: &ReportedRefusal) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into refused_connections
                (tenant_id, refusal_id, first_at, last_at, count, client_id, username, address, cause, explanation)
            select $1, $2, $3, $4, $5, $6, $7, $8, $9, $10
            where exists (select from tenants where tenant_id = $1)
            on conflict (tenant_id, refusal_id) do update set
                last_at = greatest(refused_connections.last_at, excluded.last_at),
                count = refused_connections.count + excluded.count"#,
            refusal.tenant.as_bytes(),
            storable(&refusal.id),
            time_of(refusal.first_ms),
            time_of(refusal.last_ms),
            signed(refusal.count)?,
            storable(&refusal.client_id),
            storable(&refusal.username),
            storable(&refusal.address),
            storable(&refusal.cause),
            storable(&refusal.explanation)
        ))
        .await?;
        Ok(())
    }

    /// Forgets some refused connections that are older than [`REFUSALS_KEPT_FOR`]. Returns how many.
    pub async fn prune_refused_connections(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from refused_connections where ctid = any(array(
                select ctid from refused_connections where last_at < now() - make_interval(secs => $1)
                order by last_at limit $2))"#,
            REFUSALS_KEPT_FOR.as_secs_f64(),
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}

fn time_of(unix_ms: u64) -> OffsetDateTime {
    let at = i128::from(unix_ms) * 1_000_000;
    OffsetDateTime::from_unix_timestamp_nanos(at).unwrap_or(OffsetDateTime::UNIX_EPOCH)
}

/// PostgreSQL stores no zero bytes. A report that cannot be stored would come again for ever.
fn storable(text: &str) -> String {
    let end = text.floor_char_boundary(TEXT_BYTES_MAX);
    text[..end].replace('\0', "")
}
