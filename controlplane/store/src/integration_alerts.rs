//! Alerts about integrations: which integrations are due for a check, which tenants are asked for their drops, and the events
//! and mails that wait.

use std::time::Duration;

use serde_json::Value;
use tessera_domain::integration_health::Health;
use tessera_tenancy::event_request::Alert;
use tessera_tenancy::{ObjectId, OrganizationId, TenantId, TenantUsage};

use crate::convert::{from_json, id_bytes, to_json, unsigned};
use crate::error::StoreError;
use crate::integrations::IntegrationRow;
use crate::store::Tx;

/// A reported number counts as at most this, so that sums of them fit into a column.
const COUNT_MAX: u64 = 1 << 48;

/// An integration that is due for a check, and is held until the transaction ends.
#[derive(Debug, Clone)]
pub struct DueCheck {
    /// The integration.
    pub row: IntegrationRow,
    /// What its former checks remember.
    pub health: Health,
    /// Since the last one.
    pub elapsed: Duration,
    /// Messages that were dropped in that time.
    pub dropped: u64,
}

/// The result of a [`DueCheck`].
#[derive(Debug, Clone)]
pub struct FinishedCheck {
    /// The integration.
    pub id: ObjectId,
    /// What is to be remembered.
    pub health: Health,
    /// The name of its state, as if its tenant were active.
    pub state: &'static str,
}

/// An event that no other control plane takes while its claim lasts.
#[derive(Debug, Clone)]
pub struct ClaimedAlert {
    /// Its position in the queue.
    pub position: i64,
    /// Who is to get it, and what it says. `None`: it has expired, or its integration was deleted.
    pub event: Option<(TenantId, Alert)>,
}

impl Tx {
    /// Makes integrations due for a check, each with the number of messages that its workers have newly dropped.
    pub async fn order_checks(&mut self, all: &[(ObjectId, u64)]) -> Result<(), StoreError> {
        if all.is_empty() {
            return Ok(());
        }
        let (ids, drops) = columns_of(all);
        self.run(sqlx::query!(
            r#"update integrations i set check_at = least(i.check_at, now()), new_drops = i.new_drops + new.drops
            from unnest($1::bytea[], $2::bigint[]) as new (integration_id, drops) where i.integration_id = new.integration_id"#,
            &ids,
            &drops
        ))
        .await?;
        Ok(())
    }

    /// Integrations whose time has come, or that were last checked while other workers were alive: at most three times `limit`.
    /// `workers` is the fingerprint of the present ones.
    pub async fn due_checks(
        &mut self,
        workers: u64,
        limit: u32,
    ) -> Result<Vec<DueCheck>, StoreError> {
        // An index cannot answer `<>`, so each side is read apart.
        let due = sqlx::query!(
            r#"select integration_id, health, new_drops, extract(epoch from now() - checked_at)::float8 as "seconds!"
            from integrations where integration_id = any(array(
                (select integration_id from integrations where check_at <= now() order by check_at limit $2)
                union (select integration_id from integrations where checked_workers < $1 order by checked_workers limit $2)
                union (select integration_id from integrations where checked_workers > $1 order by checked_workers limit $2)))
            for update skip locked"#,
            workers.cast_signed(),
            i64::from(limit)
        );
        let due = due.fetch_all(&mut *self.sql).await?;
        let ids: Vec<Vec<u8>> = due.iter().map(|one| one.integration_id.clone()).collect();
        let rows = self.integrations_at(&ids).await?;
        let checks = rows.into_iter().zip(due).map(|(row, due)| {
            Ok(DueCheck {
                row,
                health: serde_json::from_value(due.health).unwrap_or_default(),
                elapsed: Duration::try_from_secs_f64(due.seconds).unwrap_or_default(),
                dropped: unsigned(due.new_drops)?,
            })
        });
        checks.collect()
    }

    /// Stores the results of [`Self::due_checks`].
    pub async fn finish_checks(
        &mut self,
        workers: u64,
        checks: &[FinishedCheck],
    ) -> Result<(), StoreError> {
        if checks.is_empty() {
            return Ok(());
        }
        let (mut ids, mut healths, mut seconds) = (Vec::new(), Vec::new(), Vec::new());
        let mut states = Vec::new();
        for FinishedCheck { id, health, state } in checks {
            states.push((*state).to_owned());
            ids.push(id.as_bytes().to_vec());
            healths.push(to_json(health)?);
            seconds.push(health.next_check_in().as_secs_f64());
        }
        self.run(sqlx::query!(
            r#"update integrations i set health = new.health, checked_state = new.state, new_drops = 0, checked_workers = $4, checked_at = now(),
                check_at = now() + make_interval(secs => new.seconds)
            from unnest($1::bytea[], $2::jsonb[], $3::float8[], $5::text[]) as new (integration_id, health, seconds, state)
            where i.integration_id = new.integration_id"#,
            &ids,
            &healths,
            &seconds,
            workers.cast_signed(),
            &states
        ))
        .await?;
        Ok(())
    }

    /// Notes the tenants of a report that have integrations, and in which a node has dropped messages.
    pub(crate) async fn order_drop_counts(
        &mut self,
        tenants: &[TenantUsage],
    ) -> Result<(), StoreError> {
        let dropping = tenants.iter().filter(|of| !of.dropped.is_empty());
        let ids: Vec<Vec<u8>> = dropping.map(|of| of.tenant.as_bytes().to_vec()).collect();
        if ids.is_empty() {
            return Ok(());
        }
        self.run(sqlx::query!(
            r#"insert into drop_counts (tenant_id)
            select distinct reported.tenant_id from unnest($1::bytea[]) as reported (tenant_id)
            where exists (select from integrations i where i.tenant_id = reported.tenant_id) order by 1
            on conflict (tenant_id) do update set reported_at = now()"#,
            &ids
        ))
        .await?;
        Ok(())
    }

    /// Claims a tenant whose nodes are to be asked for the drops of its integrations. It is due again after `again_in`.
    pub async fn claim_drop_count(
        &mut self,
        again_in: Duration,
    ) -> Result<Option<TenantId>, StoreError> {
        let claimed = sqlx::query_scalar!(
            r#"update drop_counts set due_at = now() + make_interval(secs => $1)
            where tenant_id = (select tenant_id from drop_counts where due_at <= now() order by due_at limit 1 for update skip locked)
            returning tenant_id"#,
            again_in.as_secs_f64()
        );
        let claimed = claimed.fetch_optional(&mut *self.sql).await?;
        let tenant = claimed.map(|id| id_bytes(&id).map(TenantId::from_bytes));
        tenant.transpose()
    }

    /// The ids of a tenant's integrations, which are at most 1,000.
    pub async fn integration_ids(&mut self, tenant: TenantId) -> Result<Vec<ObjectId>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select integration_id from integrations where tenant_id = $1",
            tenant.as_bytes()
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        ids.iter()
            .map(|id| id_bytes(id).map(ObjectId::from_bytes))
            .collect()
    }

    /// Stores how many messages nodes have dropped for each integration since it was created, and orders a check of those
    /// whose count has changed. The tenant is not asked again if no node has reported a drop for `quiet_for`.
    pub async fn finish_drop_count(
        &mut self,
        tenant: TenantId,
        counts: &[(ObjectId, u64)],
        quiet_for: Duration,
    ) -> Result<(), StoreError> {
        let (ids, counts) = columns_of(counts);
        self.run(sqlx::query!(
            r#"with changed as (select i.integration_id, new.dropped from integrations i
                join unnest($1::bytea[], $2::bigint[]) as new (integration_id, dropped) on i.integration_id = new.integration_id
                where i.dropped_by_nodes is distinct from new.dropped order by i.integration_id for update of i)
            update integrations i set dropped_by_nodes = changed.dropped, check_at = least(i.check_at, now()),
                new_drops = i.new_drops + greatest(changed.dropped - i.dropped_by_nodes, 0)
            from changed where i.integration_id = changed.integration_id"#,
            &ids,
            &counts
        ))
        .await?;
        self.run(sqlx::query!(
            "delete from drop_counts where tenant_id = $1 and reported_at < now() - make_interval(secs => $2)",
            tenant.as_bytes(),
            quiet_for.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Queues the event of an alert. It waits for a day at most.
    pub async fn queue_alert_event(&mut self, alert: &Alert) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "insert into alert_events (integration_id, alert) values ($1, $2)",
            alert.details.integration_id.as_bytes(),
            to_json(alert)?
        ))
        .await?;
        Ok(())
    }

    /// Claims the event that has been due for longest, of those that are the first of their integration.
    pub async fn claim_alert_event(
        &mut self,
        claim_for: Duration,
    ) -> Result<Option<ClaimedAlert>, StoreError> {
        let claimed = sqlx::query!(
            r#"update alert_events claimed set due_at = now() + make_interval(secs => $1)
            where position = (select position from alert_events due where due_at <= now()
                and not exists (select from alert_events where integration_id = due.integration_id and position < due.position)
                order by due_at limit 1 for update skip locked)
            returning position, alert, case when expires_at > now() then
                (select tenant_id from integrations where integration_id = claimed.integration_id) end as tenant_id"#,
            claim_for.as_secs_f64()
        );
        let Some(row) = claimed.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let event = match row.tenant_id {
            Some(id) => Some((
                TenantId::from_bytes(id_bytes(&id)?),
                from_json(row.alert, "alert")?,
            )),
            None => None,
        };
        Ok(Some(ClaimedAlert {
            position: row.position,
            event,
        }))
    }

    /// Deletes an event that a node has taken, or that nobody is to get.
    pub async fn delete_alert_event(&mut self, position: i64) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "delete from alert_events where position = $1",
            position
        ))
        .await?;
        Ok(())
    }

    /// The alerts that wait for an organization's next mail. Only one job reads and writes them.
    pub async fn unmailed_alerts(
        &mut self,
        organization: OrganizationId,
    ) -> Result<Option<Value>, StoreError> {
        let alerts = sqlx::query_scalar!(
            "select alerts from alert_mails where organization_id = $1",
            organization.as_bytes()
        );
        Ok(alerts.fetch_optional(&mut *self.sql).await?.flatten())
    }

    /// Replaces them. If the organization has no due time yet, its mail is due after `first_in`.
    pub async fn set_unmailed_alerts(
        &mut self,
        organization: OrganizationId,
        alerts: Value,
        first_in: Duration,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into alert_mails (organization_id, alerts, due_at) values ($1, $2, now() + make_interval(secs => $3))
            on conflict (organization_id) do update set alerts = excluded.alerts"#,
            organization.as_bytes(),
            alerts,
            first_in.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Takes the alerts of an organization whose mail is due, and lets its next mail wait for `pause`. An organization that
    /// has none is forgotten.
    pub async fn take_unmailed_alerts(
        &mut self,
        pause: Duration,
    ) -> Result<Option<(OrganizationId, Option<Value>)>, StoreError> {
        let due = sqlx::query!(
            "select organization_id, alerts from alert_mails where due_at <= now() order by due_at limit 1"
        );
        let Some(due) = due.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let organization = OrganizationId::from_bytes(id_bytes(&due.organization_id)?);
        self.run(sqlx::query!(
            r#"with forgotten as (delete from alert_mails where organization_id = $1 and alerts is null)
            update alert_mails set alerts = null, due_at = now() + make_interval(secs => $2)
            where organization_id = $1 and alerts is not null"#,
            organization.as_bytes(),
            pause.as_secs_f64()
        ))
        .await?;
        Ok(Some((organization, due.alerts)))
    }
}

fn columns_of(counts: &[(ObjectId, u64)]) -> (Vec<Vec<u8>>, Vec<i64>) {
    counts
        .iter()
        .map(|(id, count)| (id.as_bytes().to_vec(), COUNT_MAX.min(*count).cast_signed()))
        .unzip()
}
