//! Reads the audit log in pages, whose cost depends neither on the size of the log nor on the filters.
//!
//! A page scans one index backwards: that of its log and of its most selective filter. Further filters are applied to the
//! scanned entries, of which there are [`SCANNED_MAX`] at most. A second statement then reads the entries that it has chosen.

use std::fmt;
use std::str::FromStr;

use sqlx::postgres::{PgArguments, PgRow};
use sqlx::query::Query;
use sqlx::{AssertSqlSafe, Executor as _, Postgres, Row as _};
use tessera_domain::Actor;
use tessera_domain::audit::States;
use tessera_tenancy::{OrganizationId, TenantId};
use time::{Duration, OffsetDateTime};

use crate::audit::{AuditLogs, AuditOrigin, AuditRecord, SYSTEM};
use crate::convert::{id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// Entries that one page looks at.
pub const SCANNED_MAX: u32 = 5_000;
/// A page ends early when the states of its entries have this many bytes.
const PAGE_BYTES_MAX: i32 = 1 << 20;
/// No entry is later. The driver cannot send every time that a request can name.
const LATEST: OffsetDateTime = OffsetDateTime::UNIX_EPOCH.saturating_add(Duration::days(1_000_000));

/// Which log is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AuditLog {
    /// All entries.
    Platform,
    /// Those of an organization, and of its tenants while it owned them.
    Organization(OrganizationId),
    /// Those of a tenant.
    Tenant(TenantId),
    /// Those of a tenant since it has its present owner.
    TenantSinceOwnedBy(TenantId, Option<OrganizationId>),
}

/// Whose entries are wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActorFilter {
    /// Those of jobs.
    System,
    /// Those of all keys and users of the platform.
    Staff,
    /// Those of a key or a user.
    Actor(Actor),
    /// The same, but none in which it had a role of the platform.
    Customer(Actor),
}

/// Which entries are wanted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditQuery {
    /// From which log.
    pub log: AuditLog,
    /// Only those of this actor.
    pub actor: Option<ActorFilter>,
    /// Only those of this operation.
    pub operation: Option<String>,
    /// Only those of this resource.
    pub resource: Option<String>,
    /// Only those from this time on.
    pub from: Option<OffsetDateTime>,
    /// Only those before this time.
    pub to: Option<OffsetDateTime>,
}

/// Names an entry, and is its position in every log. Its text is `aud_` and 32 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AuditId {
    /// When the entry was written.
    pub at: OffsetDateTime,
    nonce: i64,
}

/// An entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditRow {
    /// Its id and time.
    pub id: AuditId,
    /// What it says.
    pub record: AuditRecord,
}

/// Entries, the newest first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditPage {
    /// They may be fewer than were asked for, or none, although more follow.
    pub rows: Vec<AuditRow>,
    /// The position after which the next page begins, if there may be one.
    pub next: Option<AuditId>,
}

/// An entry that a scan has found worth telling of.
#[derive(Debug, Clone, Copy)]
struct Scanned {
    id: AuditId,
    bytes: i32,
    /// It passes all filters.
    matches: bool,
    /// It is from before the tenant had its present owner, so the log ends here.
    is_foreign: bool,
    /// The scan has ended with it, because of its bound.
    is_last: bool,
}

impl Tx {
    /// Reads up to `limit` entries that are older than `after`.
    pub async fn audit_page(
        &mut self,
        query: &AuditQuery,
        after: Option<AuditId>,
        limit: u32,
    ) -> Result<AuditPage, StoreError> {
        let statement = format!(
            "select *, number = $10 as is_last from ({}) scan
            where matches or is_foreign or number = $10 limit {}",
            query.scan(),
            limit + 1
        );
        self.forbid_sorting().await?;
        let scan = query.bound(statement, after, SCANNED_MAX);
        let scanned = scan.fetch_all(&mut *self.sql).await?;
        let scanned: Result<Vec<_>, _> = scanned.iter().map(Scanned::of_row).collect();
        let (ids, next) = choose(&scanned?, limit as usize);
        let rows = self.audit_rows(&ids).await?;
        Ok(AuditPage { rows, next })
    }

    /// How many entries all pages of a query would look at. It counts no further than `max`.
    pub async fn count_audit_entries(
        &mut self,
        query: &AuditQuery,
        max: u32,
    ) -> Result<u64, StoreError> {
        let scan = query.scan();
        let statement = format!("select count(*) from ({scan}) scan where not is_foreign");
        self.forbid_sorting().await?;
        let counting = query.bound(statement, None, max);
        unsigned(counting.fetch_one(&mut *self.sql).await?.try_get(0)?)
    }

    /// If its statistics promise few entries, PostgreSQL would read all of them and sort them, however many they are.
    async fn forbid_sorting(&mut self) -> Result<(), StoreError> {
        let settings = "set local enable_sort = off; set local enable_incremental_sort = off; \
            set local max_parallel_workers_per_gather = 0; set local jit = off";
        self.sql.execute(settings).await?;
        Ok(())
    }

    async fn audit_rows(&mut self, ids: &[AuditId]) -> Result<Vec<AuditRow>, StoreError> {
        let (times, nonces): (Vec<_>, Vec<_>) = ids.iter().map(|id| (id.at, id.nonce)).unzip();
        let found = sqlx::query!(
            r#"select at as "at!", nonce as "nonce!", tenant_id, tenant_slug, organization_id, actor as "actor!",
                actor_name, is_staff as "is_staff!", address, request_id, operation as "operation!",
                resource as "resource!", before, after
            from unnest($1::timestamptz[], $2::bigint[]) with ordinality as wanted (at, nonce, number)
            join audit_entries using (at, nonce) order by number"#,
            &times,
            &nonces
        );
        let found = found.fetch_all(&mut *self.sql).await?;
        let mut rows = Vec::with_capacity(found.len());
        for row in found {
            let tenant = match row.tenant_id.zip(row.tenant_slug) {
                Some((id, slug)) => {
                    Some((TenantId::from_bytes(id_bytes(&id)?), parsed(&slug, "slug")?))
                }
                None => None,
            };
            let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
            let actor = (row.actor != SYSTEM).then(|| parsed(&row.actor, "actor"));
            let record = AuditRecord {
                origin: AuditOrigin {
                    actor: actor.transpose()?,
                    actor_name: row.actor_name,
                    is_staff: row.is_staff,
                    address: row.address,
                    request_id: row.request_id,
                },
                logs: AuditLogs {
                    tenant,
                    organization: organization.map(OrganizationId::from_bytes),
                },
                operation: row.operation,
                resource: row.resource,
                states: States {
                    before: row.before,
                    after: row.after,
                },
            };
            let (at, nonce) = (row.at, row.nonce);
            let id = AuditId { at, nonce };
            rows.push(AuditRow { id, record });
        }
        Ok(rows)
    }
}

impl AuditQuery {
    /// The statement that scans the index for this query. Only names of columns vary in it; [`Self::bound`] gives it its values.
    fn scan(&self) -> String {
        let log = match self.log {
            AuditLog::Platform => None,
            AuditLog::Organization(_) => Some(("organization_id", "$1")),
            AuditLog::Tenant(_) | AuditLog::TenantSinceOwnedBy(..) => Some(("tenant_id", "$1")),
        };
        let filters = [
            (self.resource.is_some(), ("resource", "$2")),
            (self.actor_values().0.is_some(), ("actor", "$3")),
            (self.operation.is_some(), ("operation", "$4")),
        ];
        let filter = filters.into_iter().find(|(is_given, _)| *is_given);
        let mut columns = log.into_iter().chain(filter.map(|(_, column)| column));
        let mut range = String::from("(at, nonce) < ($7, $8) and at >= $9");
        let mut order = String::from("at desc, nonce desc");
        // With `=`, the primary key would give the same order, and the planner might prefer to scan all of it.
        if let Some((first, value)) = columns.next() {
            range = format!("{first} = any (array[{value}]) and {range}");
            order = format!("{first} desc, {order}");
        }
        if let Some((second, value)) = columns.next() {
            range = format!("{second} = {value} and {range}");
        }
        let is_foreign = match self.log {
            AuditLog::TenantSinceOwnedBy(..) => "organization_id is distinct from $6",
            AuditLog::Platform | AuditLog::Organization(_) | AuditLog::Tenant(_) => "false",
        };
        format!(
            "select at, nonce, coalesce(octet_length(before), 0) + coalesce(octet_length(after), 0) as bytes,
                (actor = $3 and operation = $4 and is_staff = $5) is not false as matches, {is_foreign} as is_foreign,
                row_number() over (order by {order} rows unbounded preceding) as number
            from audit_entries where {range} order by {order} limit $10"
        )
    }

    fn bound(
        &self,
        statement: String,
        after: Option<AuditId>,
        scanned_max: u32,
    ) -> Query<'static, Postgres, PgArguments> {
        let (log, owner) = match self.log {
            AuditLog::Platform => (None, None),
            AuditLog::Organization(id) => (Some(*id.as_bytes()), None),
            AuditLog::Tenant(id) => (Some(*id.as_bytes()), None),
            AuditLog::TenantSinceOwnedBy(id, owner) => (Some(*id.as_bytes()), owner),
        };
        let (actor, is_staff) = self.actor_values();
        let earliest = OffsetDateTime::UNIX_EPOCH;
        let end = AuditId {
            at: self.to.map_or(LATEST, |to| to.clamp(earliest, LATEST)),
            nonce: 0,
        };
        let after = after.unwrap_or(end);
        sqlx::query(AssertSqlSafe(statement))
            .bind(log)
            .bind(self.resource.clone())
            .bind(actor)
            .bind(self.operation.clone())
            .bind(is_staff)
            .bind(owner.map(|id| *id.as_bytes()))
            .bind(after.at)
            .bind(after.nonce)
            .bind(
                self.from
                    .map_or(earliest, |from| from.clamp(earliest, LATEST)),
            )
            .bind(i64::from(scanned_max))
    }

    /// What the columns `actor` and `is_staff` must have.
    fn actor_values(&self) -> (Option<String>, Option<bool>) {
        match self.actor {
            None => (None, None),
            Some(ActorFilter::System) => (Some(SYSTEM.to_owned()), None),
            Some(ActorFilter::Staff) => (None, Some(true)),
            Some(ActorFilter::Actor(actor)) => (Some(actor.to_string()), None),
            Some(ActorFilter::Customer(actor)) => (Some(actor.to_string()), Some(false)),
        }
    }
}

impl Scanned {
    fn of_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            id: AuditId {
                at: row.try_get("at")?,
                nonce: row.try_get("nonce")?,
            },
            bytes: row.try_get("bytes")?,
            matches: row.try_get("matches")?,
            is_foreign: row.try_get("is_foreign")?,
            is_last: row.try_get("is_last")?,
        })
    }
}

/// The entries of a page, and the position after which the next page begins.
fn choose(scanned: &[Scanned], limit: usize) -> (Vec<AuditId>, Option<AuditId>) {
    let (mut ids, mut bytes) = (Vec::new(), 0);
    for entry in scanned.iter().take_while(|entry| !entry.is_foreign) {
        if entry.matches {
            if ids.len() == limit || bytes >= PAGE_BYTES_MAX {
                let last = ids.last().copied();
                return (ids, last);
            }
            ids.push(entry.id);
            bytes += entry.bytes;
        }
        if entry.is_last {
            return (ids, Some(entry.id));
        }
    }
    (ids, None)
}

impl fmt::Display for AuditId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let micros = self.at.unix_timestamp_nanos() / 1_000;
        write!(f, "aud_{micros:016x}{:016x}", self.nonce)
    }
}

impl FromStr for AuditId {
    type Err = StoreError;

    fn from_str(text: &str) -> Result<Self, StoreError> {
        let read = || {
            let (micros, nonce) = text.strip_prefix("aud_")?.split_at_checked(16)?;
            let nanos = i128::from_str_radix(micros, 16).ok()? * 1_000;
            Some(Self {
                at: OffsetDateTime::from_unix_timestamp_nanos(nanos).ok()?,
                nonce: i64::from_str_radix(nonce, 16).ok()?,
            })
        };
        read().ok_or(StoreError::Corrupt("id of an audit entry"))
    }
}
