//! What nodes have found in tenants, and the mails that warn of storage that fills up.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use tessera_domain::tenant_health::{MAIL_AGAIN_AFTER, MAILED_LIMITS, NEAR_PERCENT};
use tessera_tenancy::findings::{Fill, Finding, Storage, TenantFinding};
use tessera_tenancy::{OrganizationId, TenantId, TenantUsage, encode_hex};

use crate::convert::{id_bytes, to_json};
use crate::error::StoreError;
use crate::store::Tx;

/// The warnings that are due for one organization.
#[derive(Debug, Clone)]
pub struct DueWarnings {
    /// Whose owners get them.
    pub organization: OrganizationId,
    /// Each tenant with the name of the limit.
    pub limits: Vec<(TenantId, String)>,
}

/// One row of `tenant_findings`.
#[derive(Serialize)]
struct Reported<'a> {
    tenant: String,
    kind: &'static str,
    object: String,
    /// `None`: the trouble has ended.
    finding: Option<&'a Finding>,
}

impl Tx {
    /// Takes a report. Tenants that this control plane does not know are left out.
    pub(crate) async fn note_findings(&mut self, all: &[TenantFinding]) -> Result<(), StoreError> {
        // A new row needs this lock anyway. Taking it after a finding's would be a deadlock with the tenant's deletion.
        let tenants = Vec::from_iter(all.iter().map(|one| one.tenant.as_bytes().to_vec()));
        self.run(sqlx::query!(
            "select from tenants where tenant_id = any($1) order by tenant_id for key share",
            &tenants
        ))
        .await?;
        // One statement cannot write a row twice.
        let rows = all.iter().filter_map(Reported::of);
        let rows = rows.map(|row| ((row.tenant.clone(), row.kind, row.object.clone()), row));
        let rows = Vec::from_iter(BTreeMap::from_iter(rows).into_values());
        // The findings about deleted webhooks go too, so a tenant has no more of them than it may have webhooks.
        self.run(sqlx::query!(
            r#"with new as (select decode(tenant, 'hex') as tenant_id, kind, decode(object, 'hex') as object_id, finding
                    from jsonb_to_recordset($1) as (tenant text, kind text, object text, finding jsonb)),
                ended as (delete from tenant_findings old using new
                    where old.tenant_id = new.tenant_id and old.kind = new.kind
                        and (old.object_id = new.object_id and new.finding is null or old.kind = 'webhook' and not exists
                            (select from tenant_objects where tenant_id = old.tenant_id and object_id = old.object_id)))
            insert into tenant_findings (tenant_id, kind, object_id, finding)
            select tenant_id, kind, object_id, finding from new join tenants using (tenant_id)
            where finding is not null and (kind <> 'webhook'
                or exists (select from tenant_objects where tenant_id = new.tenant_id and object_id = new.object_id))
            order by tenant_id, kind, object_id
            on conflict (tenant_id, kind, object_id) do update set finding = excluded.finding, reported_at = now()"#,
            to_json(&rows)?
        ))
        .await?;
        self.order_storage_warnings(all).await
    }

    /// Orders a mail for each limit that a tenant has newly come near.
    async fn order_storage_warnings(&mut self, all: &[TenantFinding]) -> Result<(), StoreError> {
        let (mut tenants, mut names) = (Vec::new(), Vec::new());
        for TenantFinding { tenant, finding } in all {
            let Finding::Storage(storage) = finding else {
                continue;
            };
            for fill in storage.fills.iter().filter(|fill| is_mailed(fill)) {
                tenants.push(tenant.as_bytes().to_vec());
                names.push(fill.limit.clone());
            }
        }
        if tenants.is_empty() {
            return Ok(());
        }
        self.run(sqlx::query!(
            r#"insert into storage_warnings as old (tenant_id, name, organization_id)
            select distinct tenant_id, name, organization_id from unnest($1::bytea[], $2::text[]) as near (tenant_id, name)
                join tenants using (tenant_id) where organization_id is not null order by 1, 2
            on conflict (tenant_id, name) do update set is_near = true, organization_id = excluded.organization_id,
                due_at = greatest(now(), old.mailed_at + make_interval(secs => $3)) where not old.is_near"#,
            &tenants,
            &names,
            MAIL_AGAIN_AFTER.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Notes whose usage has fallen, so that its next rise is mailed again. Usage tells that, because a new leader reports
    /// no findings of a tenant that stores nothing.
    pub(crate) async fn end_storage_warnings(
        &mut self,
        all: &[TenantUsage],
    ) -> Result<(), StoreError> {
        let (mut tenants, mut names) = (Vec::new(), Vec::new());
        for (tenant, used) in all
            .iter()
            .filter_map(|of| Some((of.tenant, of.used.as_ref()?)))
        {
            for name in MAILED_LIMITS.map(|limit| limit.name()) {
                let percent = used.get(name).map_or(0, |used| used.percent);
                if u64::from(percent) < Fill::PERCENT_MIN {
                    tenants.push(tenant.as_bytes().to_vec());
                    names.push(name.to_owned());
                }
            }
        }
        if tenants.is_empty() {
            return Ok(());
        }
        self.run(sqlx::query!(
            r#"update storage_warnings old set is_near = false from unnest($1::bytea[], $2::text[]) as far (tenant_id, name)
            where old.tenant_id = far.tenant_id and old.name = far.name and old.is_near"#,
            &tenants,
            &names
        ))
        .await?;
        Ok(())
    }

    /// Takes up to `limit` due warnings of one organization. If it had a mail within `pause`, they are due after that instead,
    /// and the list is empty.
    pub async fn take_storage_warnings(
        &mut self,
        pause: Duration,
        limit: u32,
    ) -> Result<Option<DueWarnings>, StoreError> {
        let first = sqlx::query!(
            r#"select organization_id, (select mailed_at + make_interval(secs => $1) from storage_warnings
                where organization_id = due.organization_id and mailed_at > now() - make_interval(secs => $1) limit 1) as paused_until
            from storage_warnings due where due_at <= now() order by due_at limit 1"#,
            pause.as_secs_f64()
        );
        let Some(first) = first.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let taken = sqlx::query!(
            r#"update storage_warnings set due_at = $2 where (tenant_id, name) in (select tenant_id, name from storage_warnings
                where organization_id = $1 and due_at <= now() limit $3 for update skip locked)
            returning tenant_id, name"#,
            first.organization_id,
            first.paused_until,
            i64::from(limit)
        );
        let taken = taken.fetch_all(&mut *self.sql).await?.into_iter();
        let due = taken.filter(|_| first.paused_until.is_none());
        let limits = due.map(|row| Ok((TenantId::from_bytes(id_bytes(&row.tenant_id)?), row.name)));
        Ok(Some(DueWarnings {
            limits: limits.collect::<Result<_, StoreError>>()?,
            organization: OrganizationId::from_bytes(id_bytes(&first.organization_id)?),
        }))
    }

    /// Notes that these warnings were mailed now.
    pub async fn note_storage_mailed(
        &mut self,
        limits: &[(TenantId, String)],
    ) -> Result<(), StoreError> {
        let columns = limits
            .iter()
            .map(|(tenant, name)| (tenant.as_bytes().to_vec(), name.clone()));
        let (tenants, names): (Vec<_>, Vec<_>) = columns.unzip();
        self.run(sqlx::query!(
            r#"update storage_warnings old set mailed_at = now() from unnest($1::bytea[], $2::text[]) as sent (tenant_id, name)
            where old.tenant_id = sent.tenant_id and old.name = sent.name"#,
            &tenants,
            &names
        ))
        .await?;
        Ok(())
    }
}

impl<'a> Reported<'a> {
    fn of(TenantFinding { tenant, finding }: &'a TenantFinding) -> Option<Self> {
        let (kind, object, is_trouble) = match finding {
            Finding::Storage(storage) => ("storage", None, *storage != Storage::default()),
            Finding::Expired(_) => ("expired", None, true),
            Finding::Webhook { id, is_failing, .. } => ("webhook", Some(id), *is_failing),
            Finding::Unknown => return None,
        };
        Some(Self {
            tenant: encode_hex(tenant.as_bytes()),
            kind,
            object: object
                .map(|id| encode_hex(id.as_bytes()))
                .unwrap_or_default(),
            finding: is_trouble.then_some(finding),
        })
    }
}

fn is_mailed(fill: &Fill) -> bool {
    MAILED_LIMITS.iter().any(|limit| limit.name() == fill.limit)
        && fill.percent() >= u64::from(NEAR_PERCENT.unsigned_abs())
}
