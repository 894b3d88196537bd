//! Creates many credentials at once.
//!
//! Each row is written once and never read back. So the changes for the nodes are recorded first, and the credentials are
//! inserted with the revisions that these have got. The transaction has locked the tenant, so no user name is taken in between.

use std::collections::{HashMap, HashSet};

use sqlx::Executor as _;
use tessera_domain::labels::{self, Labels};
use tessera_tenancy::{
    CertificateFingerprint, ChangeBody, CredentialId, CredentialRecord, DeviceUsername,
    PasswordHash, Policy, Revision, TenantId,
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
    pub password: Option<PasswordHash>,
    /// The client certificates that it accepts.
    pub certificates: Vec<CertificateFingerprint>,
    /// Its labels.
    pub labels: Labels,
}

/// What of a credential to import belongs to another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportRefusal {
    /// Its user name.
    UsernameTaken,
    /// One of its certificates.
    CertificateTaken,
}

impl Tx {
    /// Creates credentials, but for those whose user name or certificate is taken, also by an earlier one of these. Returns
    /// those that were refused. The number of statements does not depend on how many there are.
    pub async fn import_credentials(
        &mut self,
        tenant: TenantId,
        all: &[&CredentialToImport],
    ) -> Result<HashMap<CredentialId, ImportRefusal>, WriteCredentialError> {
        self.plan_for_any_values().await?;
        let usernames = self.taken_usernames(tenant, all).await?;
        let mut usernames: HashSet<&str> = usernames.iter().map(String::as_str).collect();
        let certificates = self.taken_certificates(tenant, all).await?;
        let mut certificates: HashSet<&[u8]> = certificates.iter().map(Vec::as_slice).collect();
        let (mut new, mut refused) = (Vec::new(), HashMap::new());
        for &one in all {
            if usernames.contains(one.username.as_str()) {
                refused.insert(one.id, ImportRefusal::UsernameTaken);
            } else if one.fingerprints().any(|own| certificates.contains(own)) {
                refused.insert(one.id, ImportRefusal::CertificateTaken);
            } else {
                usernames.insert(one.username.as_str());
                certificates.extend(one.fingerprints());
                new.push(one);
            }
        }
        if !new.is_empty() {
            self.count_credentials(tenant, new.len()).await?;
            let changes: Vec<ChangeBody> = new.iter().map(|one| one.change()).collect();
            let first = self.record_all(tenant, &changes).await?;
            self.insert_imported(tenant, &new, first).await?;
            self.insert_imported_certificates(tenant, &new).await?;
        }
        Ok(refused)
    }

    async fn taken_certificates(
        &mut self,
        tenant: TenantId,
        all: &[&CredentialToImport],
    ) -> Result<Vec<Vec<u8>>, StoreError> {
        let wanted: Vec<&[u8]> = all.iter().flat_map(|one| one.fingerprints()).collect();
        if wanted.is_empty() {
            return Ok(Vec::new());
        }
        let taken = sqlx::query_scalar!(
            "select fingerprint from credential_certificates where tenant_id = $1 and fingerprint = any($2)",
            tenant.as_bytes(),
            &wanted as _
        );
        Ok(taken.fetch_all(&mut *self.sql).await?)
    }

    async fn insert_imported_certificates(
        &mut self,
        tenant: TenantId,
        new: &[&CredentialToImport],
    ) -> Result<(), StoreError> {
        let owned = new.iter().flat_map(|one| {
            let owner = &one.id.as_bytes()[..];
            one.fingerprints().map(move |own| (owner, own))
        });
        let (owners, fingerprints): (Vec<&[u8]>, Vec<&[u8]>) = owned.unzip();
        if owners.is_empty() {
            return Ok(());
        }
        self.run(sqlx::query!(
            r#"insert into credential_certificates (tenant_id, credential_id, fingerprint)
            select $1, unnest($2::bytea[]), unnest($3::bytea[])"#,
            tenant.as_bytes(),
            &owners as _,
            &fingerprints as _
        ))
        .await?;
        Ok(())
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
        let hashes = new.iter().map(|one| Some(one.password.as_ref()?.as_str()));
        let hashes: Vec<Option<&str>> = hashes.collect();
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
            select $1, id, hash, 1 from (select unnest($2::bytea[]) as id, unnest($7::text[]) as hash) as new
            where hash is not null"#,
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
    fn fingerprints(&self) -> impl Iterator<Item = &[u8]> {
        self.certificates.iter().map(|one| &one.as_bytes()[..])
    }

    fn change(&self) -> ChangeBody {
        let record = CredentialRecord {
            passwords: Vec::from_iter(self.password.clone()),
            certificates: self.certificates.clone(),
            labels: labels::for_nodes(&self.labels),
            ..CredentialRecord::new(self.username.clone(), self.policy.clone())
        };
        ChangeBody::Credential {
            id: self.id,
            record,
        }
    }
}
