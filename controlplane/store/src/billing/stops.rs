//! Stops and resumes tenants, so that they agree with their own spend limit and with the limits and the suspension of their organization.

use sqlx::postgres::PgArguments;
use sqlx::query::Query;
use sqlx::{Executor as _, Postgres};
use tessera_tenancy::TenantId;

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

/// Tenants that one step stops or resumes at most. All other changes of the configuration wait for that step.
const STOPS_PER_STEP: i64 = 32;

impl Tx {
    /// Takes one step for the subject that has waited longest. Returns whether there was one. Only the job may call it, with
    /// [`View::Platform`](crate::View::Platform), and after all its other locks.
    pub async fn apply_pending_stops(&mut self) -> Result<bool, StoreError> {
        let taken = sqlx::query_scalar!(
            r#"delete from pending_stops
            where subject_id = (select subject_id from pending_stops order by position limit 1)
            returning subject_id"#
        );
        let Some(subject) = taken.fetch_all(&mut *self.sql).await?.pop() else {
            return Ok(false);
        };
        self.prefer_index_scans().await?;
        let outdated = self.outdated_tenants(&subject).await?;
        if outdated.is_empty() {
            // A transaction that creates or moves a tenant shares this lock. So either its tenant is visible now, or it will
            // see what the limit says.
            let lock = sqlx::query!(
                "select from organizations where organization_id = $1 for update",
                subject
            );
            if self.try_lock(lock).await? && self.outdated_tenants(&subject).await?.is_empty() {
                return Ok(true);
            }
        }
        self.apply_some_stops(&subject, &outdated).await?;
        Ok(true)
    }

    /// Takes the first step for a subject at once, and leaves the rest to the job.
    pub(crate) async fn begin_stops(&mut self, subject_id: &[u8]) -> Result<(), StoreError> {
        self.prefer_index_scans().await?;
        let outdated = self.outdated_tenants(subject_id).await?;
        self.apply_some_stops(subject_id, &outdated).await
    }

    async fn apply_some_stops(
        &mut self,
        subject_id: &[u8],
        outdated: &[Vec<u8>],
    ) -> Result<(), StoreError> {
        self.queue_stops(subject_id).await?;
        for tenant in self.lock_some(outdated).await? {
            self.apply_stops(TenantId::from_bytes(id_bytes(&tenant)?))
                .await?;
        }
        Ok(())
    }

    /// Stops or resumes a tenant that this transaction has locked, and records the change for the nodes if there is one.
    pub(crate) async fn apply_stops(&mut self, tenant: TenantId) -> Result<(), StoreError> {
        if self.store_stops(tenant).await? {
            self.announce_tenant(tenant).await?;
        }
        Ok(())
    }

    /// Stores which limits stop a tenant that this transaction has locked or created. Returns whether that has changed.
    pub(crate) async fn store_stops(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        let changed = self.run(sqlx::query!(
            r#"update tenants set stopped_by_own_limit = tessera_is_stopping(tenant_id),
                stopped_by_organization = tessera_is_stopping(organization_id),
                stopped_by_suspension = tessera_is_suspended(organization_id),
                revision = nextval('resource_revisions'), updated_at = now()
            where tenant_id = $1 and (stopped_by_own_limit, stopped_by_organization, stopped_by_suspension)
                <> (tessera_is_stopping(tenant_id), tessera_is_stopping(organization_id), tessera_is_suspended(organization_id))"#,
            tenant.as_bytes()
        ));
        Ok(changed.await? > 0)
    }

    pub(super) async fn queue_stops(&mut self, subject_id: &[u8]) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "insert into pending_stops (subject_id) values ($1)",
            subject_id
        ))
        .await?;
        Ok(())
    }

    /// Some tenants of a subject that do not agree with its limit.
    async fn outdated_tenants(&mut self, subject_id: &[u8]) -> Result<Vec<Vec<u8>>, StoreError> {
        let ids = sqlx::query_scalar!(
            r#"select tessera_outdated_tenants($1, $2) as "tenant_id!""#,
            subject_id,
            STOPS_PER_STEP
        );
        Ok(ids.fetch_all(&mut *self.sql).await?)
    }

    /// Locks those of these tenants that nobody else has locked. If there are none, it waits for the first one: a tenant must
    /// not escape its stop by being busy.
    async fn lock_some(&mut self, tenant_ids: &[Vec<u8>]) -> Result<Vec<Vec<u8>>, StoreError> {
        let free = sqlx::query_scalar!(
            "select tenant_id from tenants where tenant_id = any($1) for no key update skip locked",
            tenant_ids
        );
        let mut locked = free.fetch_all(&mut *self.sql).await?;
        if let Some(first) = tenant_ids.first().filter(|_| locked.is_empty()) {
            let lock = sqlx::query!(
                "select from tenants where tenant_id = $1 for no key update",
                first
            );
            if self.try_lock(lock).await? {
                locked.push(first.clone());
            }
        }
        Ok(locked)
    }

    /// Returns whether the statement got its lock in time. The transaction goes on either way, so that one busy subject does
    /// not hold up the others.
    async fn try_lock(
        &mut self,
        statement: Query<'_, Postgres, PgArguments>,
    ) -> Result<bool, StoreError> {
        self.sql.execute("savepoint before_lock").await?;
        match self.run(statement).await {
            Ok(_) => Ok(true),
            Err(StoreError::Conflict(_)) => {
                self.sql.execute("rollback to before_lock").await?;
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }
}
