//! Makes the changes again that this database has lost, and a node still knows (protocols/control-plane.md, A restored database).
//!
//! Several nodes give back the same changes, and some know fewer than others. So a deletion always wins, a row that was written
//! later stays, and nothing is created twice.

use std::collections::BTreeMap;
use std::time::Duration;

use tessera_domain::backup::{CredentialPage, Moment, SavedCredential};
use tessera_domain::{labels, precedence};
use tessera_tenancy::integration::manager_of;
use tessera_tenancy::lost_changes::{AppliedWrite, LogEntry, LogEvent, LostChange};
use tessera_tenancy::{
    Action, Change, ChangeBody, CredentialId, CredentialRecord, Effect, EncodedBody, HistoryPoint,
    ObjectId, Policy, Statement, Statements, TenantId, TenantObject, TenantStatus,
};
use time::OffsetDateTime;

use crate::credential_writes::{SecretNew, StoredMessages, WriteCredentialError};
use crate::credentials::CredentialRow;
use crate::error::StoreError;
use crate::objects::CreateObjectError;
use crate::store::{STEP_ROWS_MAX, Store, Tx, View};
use crate::tenants::{TenantRow, TenantUpdate};

/// Revisions in one page of the history. With the batch before them, their entries fit into a response.
const HISTORY_REVISIONS: u32 = 2_000;

/// A row has the time at which its transaction began, and a change that at which it was recorded.
const CREATION_MS: u64 = 10_000;

/// Why a change was not made again.
#[derive(Debug, thiserror::Error)]
enum NotRepeated {
    #[error(transparent)]
    Credential(WriteCredentialError),
    #[error(transparent)]
    Object(CreateObjectError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// When a lost change was made, and whether it may create its subject.
#[derive(Debug, Clone, Copy)]
struct Lost {
    tenant: TenantId,
    at: OffsetDateTime,
    is_creation: bool,
}

impl Store {
    /// What the next batches of changes were about. None are left if the history does not have `after` any more.
    pub async fn history_after(
        &self,
        after: Option<AppliedWrite>,
    ) -> Result<Vec<(AppliedWrite, Vec<LogEntry>)>, StoreError> {
        let after = after.map_or(HistoryPoint::START, |write| HistoryPoint {
            revision: write.revision,
            change: Some(write.change),
        });
        let batches = self.changes_after(after, HISTORY_REVISIONS).await?;
        let logged = batches.into_iter().flatten().filter_map(|batch| {
            let (revision, change) = (batch.changes.last()?.revision, batch.id);
            let entry = |one: &Change<EncodedBody>| {
                LogEntry::of(one.tenant, &serde_json::from_str(one.body.as_json()).ok()?)
            };
            let entries = batch.changes.iter().filter_map(entry).collect();
            Some((AppliedWrite { revision, change }, entries))
        });
        let mut logged = Vec::from_iter(logged);
        let mut tx = self.begin(View::Platform).await?;
        tx.note_creations(&mut logged).await?;
        tx.commit().await?;
        Ok(logged)
    }

    /// Those of a node's writes that this database does not have. What it has pruned is older than any restore.
    pub async fn lost_writes(
        &self,
        mut writes: Vec<AppliedWrite>,
    ) -> Result<Vec<AppliedWrite>, StoreError> {
        let revisions = Vec::from_iter(writes.iter().map(|write| write.revision));
        let found = self.changes_at(&revisions).await?;
        let oldest = self.config_head().await?.oldest_change.unwrap_or_default();
        writes.retain(|write| {
            let (revision, change) = (write.revision, Some(write.change));
            revision >= oldest && !found.contains(&HistoryPoint { revision, change })
        });
        Ok(writes)
    }
}

impl Tx {
    /// A change does not say whether it has created its subject, but the subject's age does.
    async fn note_creations(
        &mut self,
        logged: &mut [(AppliedWrite, Vec<LogEntry>)],
    ) -> Result<(), StoreError> {
        let entries = || logged.iter().flat_map(|(_, entries)| entries);
        let tenants = Vec::from_iter(entries().map(|one| one.tenant.as_bytes().to_vec()));
        let subjects = Vec::from_iter(entries().map(|one| one.subject.to_vec()));
        let created = sqlx::query_scalar!(
            r#"select (extract(epoch from coalesce(
                (select created_at from credentials c where (c.tenant_id, credential_id) = (asked.tenant_id, subject)),
                (select created_at from tenant_objects o where (o.tenant_id, object_id) = (asked.tenant_id, subject)))) * 1000)::bigint
            from unnest($1::bytea[], $2::bytea[]) with ordinality as asked (tenant_id, subject, place) order by place"#,
            &tenants,
            &subjects
        );
        let mut created = created.fetch_all(&mut *self.sql).await?.into_iter();
        for (write, entries) in logged {
            let recorded_ms = write.change.recorded_at_ms().unwrap_or_default();
            for (entry, created_ms) in entries.iter_mut().zip(&mut created) {
                if created_ms
                    .is_some_and(|at| recorded_ms.abs_diff(at.unsigned_abs()) < CREATION_MS)
                {
                    if entry.event == LogEvent::CredentialChanged {
                        entry.event = LogEvent::CredentialCreated;
                    } else if entry.event == LogEvent::ObjectChanged {
                        entry.event = LogEvent::ObjectCreated;
                    }
                }
            }
        }
        Ok(())
    }

    /// Makes a change of a locked tenant again, except its deletion. Returns whether that has changed anything. One that no longer
    /// fits is logged and left out, or its node could never follow this database.
    pub async fn repeat_lost_change(
        &mut self,
        tenant: Option<&TenantRow>,
        change: &LostChange,
    ) -> Result<bool, StoreError> {
        let savepoint = self.savepoint().await?;
        match Box::pin(self.repeat(tenant, change)).await {
            Ok(has_changed) => Ok(has_changed),
            Err(NotRepeated::Store(error)) if may_pass(&error) => Err(error),
            Err(error) => {
                tracing::warn!(tenant = %change.tenant, %error, "a lost change does not fit the restored database, and is left out");
                self.roll_back_to(savepoint).await.map(|()| false)
            }
        }
    }

    async fn repeat(
        &mut self,
        tenant: Option<&TenantRow>,
        change: &LostChange,
    ) -> Result<bool, NotRepeated> {
        let since_1970 = Duration::from_millis(change.recorded_at_ms);
        let lost = Lost {
            tenant: change.tenant,
            at: OffsetDateTime::UNIX_EPOCH
                .saturating_add(since_1970.try_into().unwrap_or_default()),
            is_creation: change.is_creation,
        };
        if let ChangeBody::CredentialRemoved { id, .. } = &change.body
            && self.delete_key_again(id.as_bytes()).await?
        {
            // Later nodes learn it from here.
            self.record(change.tenant, &change.body).await?;
            return Ok(true);
        }
        let Some(tenant) = tenant else {
            return Ok(false);
        };
        match &change.body {
            ChangeBody::Tenant(_) => Ok(self.suspend_again(lost, tenant).await?),
            ChangeBody::Credential { id, record } => {
                self.set_credential_again(lost, *id, record).await
            }
            ChangeBody::CredentialRemoved { id, former } => Ok(self
                .delete_credential_again(lost, *id, former.as_ref())
                .await?),
            ChangeBody::Object { id, object } => self.set_object_again(lost, *id, object).await,
            ChangeBody::ObjectRemoved { id } => Ok(self.delete_object_again(lost, *id).await?),
            ChangeBody::TenantRemoved => Ok(false),
        }
    }

    /// Nodes do not know who has suspended a tenant, so it counts as the operator's order.
    async fn suspend_again(&mut self, lost: Lost, tenant: &TenantRow) -> Result<bool, StoreError> {
        let is_due =
            tenant.effective_status() == TenantStatus::Active && lost.wins_over(tenant.updated_at);
        if is_due {
            let update = TenantUpdate {
                status: TenantStatus::Suspended,
                ..tenant.as_update()
            };
            self.update_tenant(tenant, &update).await?;
        }
        Ok(is_due)
    }

    async fn set_credential_again(
        &mut self,
        lost: Lost,
        id: CredentialId,
        record: &CredentialRecord,
    ) -> Result<bool, NotRepeated> {
        // An integration needs its secrets, which nodes do not have.
        if record.integration {
            return Ok(false);
        }
        let wanted = CredentialRecord {
            policy: self.known_policy(lost.tenant, &record.policy).await?,
            precedences: BTreeMap::new(),
            ..record.clone()
        };
        let has_changed = match self.credentials_with_ids(lost.tenant, &[id]).await?.pop() {
            Some(row) if !lost.wins_over(row.updated_at) => return Ok(false),
            Some(row) if row.record() == wanted => false,
            Some(row) => self
                .replace_credential(lost.tenant, &row, &wanted)
                .await
                .map(|()| true)?,
            None if lost.is_creation && self.note_repeated(lost.tenant, id.as_bytes()).await? => {
                let page = CredentialPage::Live(vec![saved(id, wanted, lost.at)]);
                self.add_saved_credentials(lost.tenant, &page)
                    .await
                    .map(|()| true)?
            }
            None => return Ok(false),
        };
        self.run(sqlx::query!(
            "update credentials set updated_at = $3 where tenant_id = $1 and credential_id = $2",
            lost.tenant.as_bytes(),
            id.as_bytes(),
            lost.at
        ))
        .await?;
        Ok(has_changed)
    }

    /// A shared policy that is missing lets nobody in, until the change that has named it is repeated.
    async fn known_policy(
        &mut self,
        tenant: TenantId,
        policy: &Policy,
    ) -> Result<Policy, StoreError> {
        let Policy::Shared(id) = policy else {
            return Ok(policy.clone());
        };
        let is_known = sqlx::query_scalar!(
            r#"select exists (select from tenant_objects where tenant_id = $1 and object_id = $2) as "is!""#,
            tenant.as_bytes(),
            id.as_bytes()
        );
        Ok(match is_known.fetch_one(&mut *self.sql).await? {
            true => policy.clone(),
            false => Policy::Statements(denying_connect()?),
        })
    }

    async fn replace_credential(
        &mut self,
        tenant: TenantId,
        row: &CredentialRow,
        wanted: &CredentialRecord,
    ) -> Result<(), WriteCredentialError> {
        let (id, present) = (row.id, row.record());
        self.set_policy(tenant, id, &wanted.policy).await?;
        let kept = Vec::from_iter(wanted.secrets.iter().map(|secret| secret.key_id));
        self.keep_secrets(tenant, id, &kept).await?;
        let missing = wanted
            .secrets
            .iter()
            .filter(|secret| !present.secrets.contains(secret));
        for secret in missing.rev() {
            let (key_id, digest, scram) = (secret.key_id, secret.digest, secret.scram);
            self.add_secrets(
                tenant,
                &[(
                    id,
                    SecretNew {
                        key_id,
                        digest,
                        scram,
                    },
                )],
            )
            .await?;
        }
        if present.passwords != wanted.passwords {
            self.keep_passwords(tenant, id, 0).await?;
            for hash in wanted.passwords.iter().rev() {
                self.add_passwords(tenant, &[(id, hash)]).await?;
            }
        }
        self.set_certificates(tenant, id, &wanted.certificates)
            .await?;
        // Nodes get only the labels that a policy can use.
        let (mut all_labels, pushed) = (row.labels.clone(), labels::for_nodes(&row.labels));
        all_labels.retain(|name, _| !pushed.contains_key(name));
        all_labels.extend(wanted.labels.clone());
        self.touch_credential(tenant, id, Some(&all_labels)).await?;
        self.announce_credentials(tenant, &[id]).await?;
        Ok(())
    }

    async fn delete_credential_again(
        &mut self,
        lost: Lost,
        id: CredentialId,
        former: Option<&CredentialRecord>,
    ) -> Result<bool, StoreError> {
        self.note_repeated(lost.tenant, id.as_bytes()).await?;
        let Some(row) = self.credentials_with_ids(lost.tenant, &[id]).await?.pop() else {
            return Ok(false);
        };
        if let Some(manager) = manager_of(&row.record()) {
            if let Some(integration) = self.integration_with_id(manager).await? {
                self.delete_integration(&integration).await?;
            }
            return Ok(true);
        }
        let allows_nothing = Policy::Statements(Statements::default());
        let messages = match former.is_some_and(|former| former.policy == allows_nothing) {
            true => StoredMessages::Purged,
            false => StoredMessages::Kept,
        };
        self.delete_credential(lost.tenant, &row, messages).await?;
        Ok(true)
    }

    async fn set_object_again(
        &mut self,
        lost: Lost,
        id: ObjectId,
        object: &TenantObject,
    ) -> Result<bool, NotRepeated> {
        let wanted = precedence::removed_from(object.clone());
        let mut all = self.all_objects(lost.tenant).await?.into_iter();
        let has_changed = match all.find(|row| row.id == id) {
            Some(row) if !lost.wins_over(row.updated_at) => return Ok(false),
            Some(row) if row.object == wanted => false,
            Some(_) => self
                .replace_object(lost.tenant, id, &wanted)
                .await
                .map(|_| true)?,
            None if lost.is_creation && self.note_repeated(lost.tenant, id.as_bytes()).await? => {
                self.create_object(lost.tenant, id, &wanted)
                    .await
                    .map(|_| true)?
            }
            None => return Ok(false),
        };
        self.run(sqlx::query!(
            "update tenant_objects set updated_at = $3 where tenant_id = $1 and object_id = $2",
            lost.tenant.as_bytes(),
            id.as_bytes(),
            lost.at
        ))
        .await?;
        Ok(has_changed)
    }

    async fn delete_object_again(&mut self, lost: Lost, id: ObjectId) -> Result<bool, StoreError> {
        self.note_repeated(lost.tenant, id.as_bytes()).await?;
        let exists = self
            .all_objects(lost.tenant)
            .await?
            .iter()
            .any(|row| row.id == id);
        if exists {
            self.delete_object(lost.tenant, id).await?;
        }
        Ok(exists)
    }

    /// Returns how many it has deleted.
    pub(crate) async fn delete_some_repeated_changes(
        &mut self,
        tenant: TenantId,
    ) -> Result<u64, StoreError> {
        self.run(sqlx::query!(
            r#"delete from repeated_changes
            where ctid = any(array(select ctid from repeated_changes where tenant_id = $1 limit $2))"#,
            tenant.as_bytes(),
            i64::from(STEP_ROWS_MAX)
        ))
        .await
    }

    /// Returns whether this is the first lost change that creates or deletes the subject.
    async fn note_repeated(
        &mut self,
        tenant: TenantId,
        subject: &[u8; 16],
    ) -> Result<bool, StoreError> {
        let statement = sqlx::query!(
            "insert into repeated_changes (tenant_id, subject_id) values ($1, $2) on conflict do nothing",
            tenant.as_bytes(),
            subject
        );
        Ok(self.run(statement).await? > 0)
    }
}

impl Lost {
    /// The time of a change has whole milliseconds.
    fn wins_over(self, written_at: OffsetDateTime) -> bool {
        written_at < self.at.saturating_add(time::Duration::MILLISECOND)
    }
}

fn denying_connect() -> Result<Statements, StoreError> {
    let statement = Statement {
        effect: Effect::Deny,
        actions: vec![Action::Connect],
        topics: Vec::new(),
    };
    (vec![statement].try_into()).map_err(|_| StoreError::Corrupt("policy"))
}

fn saved(id: CredentialId, record: CredentialRecord, at: OffsetDateTime) -> SavedCredential {
    SavedCredential {
        id,
        created_at: Moment(at),
        secrets_created_at: vec![Moment(at); record.secrets.len()],
        labels: record.labels.clone(),
        record,
        integration: None,
    }
}

/// A violated key stays violated, however often the node asks.
fn may_pass(error: &StoreError) -> bool {
    match error {
        StoreError::Unavailable(_) => true,
        StoreError::Conflict(cause) => !cause
            .as_database_error()
            .is_some_and(|cause| cause.is_unique_violation() || cause.is_foreign_key_violation()),
        StoreError::Defect(_) | StoreError::Corrupt(_) | StoreError::UpgradeNeeded(_) => false,
    }
}

impl From<WriteCredentialError> for NotRepeated {
    fn from(error: WriteCredentialError) -> Self {
        if let WriteCredentialError::Store(error) = error {
            return Self::Store(error);
        }
        Self::Credential(error)
    }
}

impl From<CreateObjectError> for NotRepeated {
    fn from(error: CreateObjectError) -> Self {
        if let CreateObjectError::Store(error) = error {
            return Self::Store(error);
        }
        Self::Object(error)
    }
}
