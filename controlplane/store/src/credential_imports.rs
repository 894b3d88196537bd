//! Creates many credentials at once, each with the hash of its password.
//!
//! Each row is written once and never read back. So the changes for the nodes are recorded first, and the credentials are
//! inserted with the revisions that these have got. The transaction has locked the tenant, so no user name is taken in between.

use std::collections::HashSet;

use sqlx::Executor as _;
use tessera_domain::labels::{self, Labels};
use tessera_tenancy::{
    ChangeBody, CredentialId, CredentialRecord, DeviceUsername, PasswordHash, Policy, Revision,
    TenantId,
};

use crate::convert::{signed, to_json_text};
use crate::credential_writes::{WriteCredentialError, columns_of};
use crate::error::StoreError;
use crate::store::Tx;

/// A plan that is made under these settings holds for a table of any size.
const ONLY_INDEX_SCANS: &str = "set local enable_seqscan = off; set local enable_bitmapscan = off; \
    set local enable_sort = off; set local jit = off";
/// Ends them. Otherwise the connection would keep distorted plans for the statements that other requests use too.
const ALL_PLANS: &str = "set local enable_seqscan to default; set local enable_bitmapscan to default; \
    set local enable_sort to default";

/// A credential to import.
#[derive(Debug, Clone)]
pub struct CredentialToImport {
    /// Different from all others.
    pub id: CredentialId,
    /// Its name inside the tenant.
    pub username: DeviceUsername,
    /// What it may do.
    pub policy: Policy,
    /// The hash of its password.
    pub password: PasswordHash,
    /// Its labels.
    pub labels: Labels,
}

impl Tx {
    /// Creates credentials, but for those whose user name is taken, also by an earlier one of these. Returns the ids of those
    /// that were created. The number of statements does not depend on how many there are.
    pub async fn import_credentials(
        &mut self,
        tenant: TenantId,
        all: &[&CredentialToImport],
    ) -> Result<HashSet<CredentialId>, WriteCredentialError> {
        self.plan_for_any_values().await?;
        let taken = self.taken_usernames(tenant, all).await?;
        let mut taken: HashSet<&str> = taken.iter().map(String::as_str).collect();
        let mut new = all.to_vec();
        new.retain(|&one| taken.insert(one.username.as_str()));
        if !new.is_empty() {
            self.count_credentials(tenant, new.len()).await?;
            let changes: Vec<ChangeBody> = new.iter().map(|one| one.change()).collect();
            let first = self.record_all(tenant, &changes).await?;
            self.insert_imported(tenant, &new, first).await?;
        }
        Ok(new.iter().map(|one| one.id).collect())
    }

    async fn taken_usernames(
        &mut self,
        tenant: TenantId,
        all: &[&CredentialToImport],
    ) -> Result<Vec<String>, StoreError> {
        let usernames: Vec<&str> = all.iter().map(|one| one.username.as_str()).collect();
        // Only the index by user name has this order. With `=`, the planner could take another one, and scan the tenant.
        // If the import is sorted, the first condition mostly spares the search for each name.
        let taken = sqlx::query_scalar!(
            r#"select wanted.username as "username!" from unnest($2::text[]) as wanted (username)
            where (select true from credentials c where c.tenant_id = $1 and c.username between $3 and $4
                    order by c.username limit 1)
                and (select true from credentials c
                    where c.tenant_id = $1 and c.username between wanted.username and wanted.username
                    order by c.username limit 1)"#,
            tenant.as_bytes(),
            &usernames as _,
            usernames.iter().min().copied(),
            usernames.iter().max().copied()
        );
        self.sql.execute(ONLY_INDEX_SCANS).await?;
        let taken = taken.fetch_all(&mut *self.sql).await?;
        self.sql.execute(ALL_PLANS).await?;
        Ok(taken)
    }

    /// `first` is the revision of the first one's change. The others follow it.
    async fn insert_imported(
        &mut self,
        tenant: TenantId,
        new: &[&CredentialToImport],
        first: Revision,
    ) -> Result<(), StoreError> {
        let ids: Vec<&[u8]> = new.iter().map(|one| &one.id.as_bytes()[..]).collect();
        let usernames: Vec<&str> = new.iter().map(|one| one.username.as_str()).collect();
        let hashes: Vec<&str> = new.iter().map(|one| one.password.as_str()).collect();
        let policies: Result<Vec<_>, _> = new.iter().map(|one| columns_of(&one.policy)).collect();
        let (statements, shared): (Vec<_>, Vec<_>) = policies?.into_iter().unzip();
        let labels = new
            .iter()
            .map(|one| (!one.labels.is_empty()).then(|| to_json_text(&one.labels)));
        let labels: Vec<Option<String>> =
            labels.map(Option::transpose).collect::<Result<_, _>>()?;
        // In the list of a `select`, `unnest` passes each element on. In `from`, it would copy all of them first.
        self.run(sqlx::query!(
            r#"with inserted as (
                insert into credentials
                    (tenant_id, credential_id, username, statements, shared_policy_id, labels, pushed_labels, config_revision)
                select $1, id, username, statements::jsonb, shared_policy_id, coalesce(labels::jsonb, '{}'),
                    labels is not null, revision
                from (select unnest($2::bytea[]) as id, unnest($3::text[]) as username, unnest($4::text[]) as statements,
                    unnest($5::bytea[]) as shared_policy_id, unnest($6::text[]) as labels,
                    generate_series($8::bigint, $8 + cardinality($2) - 1) as revision) as new)
            insert into credential_passwords (tenant_id, credential_id, hash, generation)
            select $1, unnest($2::bytea[]), unnest($7::text[]), 1"#,
            tenant.as_bytes(),
            &ids as _,
            &usernames as _,
            &statements as _,
            &shared as _,
            &labels as _,
            &hashes as _,
            signed(first.0)?
        ))
        .await?;
        Ok(())
    }
}

impl CredentialToImport {
    fn change(&self) -> ChangeBody {
        let record = CredentialRecord {
            passwords: vec![self.password.clone()],
            labels: labels::for_nodes(&self.labels),
            ..CredentialRecord::new(self.username.clone(), self.policy.clone())
        };
        ChangeBody::Credential {
            id: self.id,
            record,
        }
    }
}
