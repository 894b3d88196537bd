//! Since when certificates, authorities and issuers are registered. Only nodes get that, so it is added to their changes.

use std::borrow::Cow;

use tessera_domain::precedence;
use tessera_tenancy::{
    CertificateFingerprint, ChangeBody, ObjectId, ObjectType, OrganizationId, Precedence, TenantId,
    TenantObject,
};

use crate::convert::{id_bytes, unsigned};
use crate::credentials::CredentialRow;
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// The changes as nodes get them. Refuses those that nodes cannot store yet: they would refuse all later ones too.
    pub(crate) async fn for_nodes<'a>(
        &mut self,
        tenant: TenantId,
        bodies: &'a [ChangeBody],
    ) -> Result<Cow<'a, [ChangeBody]>, StoreError> {
        if let Some(what) = bodies.iter().find_map(precedence::needs_login_rules)
            && !self.has_level_7().await?
        {
            return Err(StoreError::UpgradeNeeded(what));
        }
        if bodies.iter().all(|body| registered_in(body).is_empty()) {
            return Ok(Cow::Borrowed(bodies));
        }
        let mut bodies = bodies.to_vec();
        let each = bodies.iter_mut().map(|body| (tenant, body));
        self.add_precedences(each.collect()).await?;
        Ok(Cow::Owned(bodies))
    }

    /// Whether nodes may store what that level has brought.
    pub(crate) async fn has_level_7(&mut self) -> Result<bool, StoreError> {
        let is_allowed = sqlx::query_scalar!(r#"select tessera_has_login_rules() as "is!""#);
        Ok(is_allowed.fetch_one(&mut *self.sql).await?)
    }

    /// A certificate that has no row yet is about to get one in this transaction.
    pub(crate) async fn add_precedences(
        &mut self,
        mut changes: Vec<(TenantId, &mut ChangeBody)>,
    ) -> Result<(), StoreError> {
        let (mut places, mut tenants, mut keys) = (Vec::new(), Vec::new(), Vec::new());
        for (place, (tenant, body)) in changes.iter().enumerate() {
            for key in registered_in(body) {
                places.push(place);
                tenants.push(tenant.as_bytes().to_vec());
                keys.push(key.to_vec());
            }
        }
        if keys.is_empty() {
            return Ok(());
        }
        let rows = sqlx::query!(
            r#"select (select organization_id from tenants t where t.tenant_id = asked.tenant_id) as organization_id,
                case when octet_length(key) = 16
                    then (select registered_since from tenant_objects o where (o.tenant_id, object_id) = (asked.tenant_id, key))
                    else nullif(coalesce(
                        (select coalesce(registered_since, -1) from credential_certificates c
                            where (c.tenant_id, fingerprint) = (asked.tenant_id, key)),
                        (select tessera_registration_time())), -1) end as since
            from unnest($1::bytea[], $2::bytea[]) with ordinality as asked (tenant_id, key, place) order by place"#,
            &tenants,
            &keys
        );
        let rows = rows.fetch_all(&mut *self.sql).await?;
        for ((place, key), row) in places.into_iter().zip(keys).zip(rows) {
            let Some(since) = row.since else { continue };
            let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
            let found = Precedence {
                since: unsigned(since)?,
                organization: organization.map(OrganizationId::from_bytes),
            };
            set(changes[place].1, &key, found);
        }
        Ok(())
    }

    /// Comes before an object gets this content.
    pub(crate) async fn keep_or_renew_precedence(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
        object: &TenantObject,
    ) -> Result<(), StoreError> {
        if !has_precedence(object) {
            return Ok(());
        }
        let count_max = u32::try_from(TenantObject::COUNT_MAX).unwrap_or(u32::MAX);
        let all = self.objects(tenant, object.object_type(), "", count_max);
        let former = all.await?.into_iter().find(|row| row.id == id);
        let is_kept = former.is_some_and(|row| precedence::is_kept(&row.object, object));
        // One that had no time keeps its place, and now tells nodes its organization.
        self.run(sqlx::query!(
            r#"update tenant_objects set registered_since = case
                when $3 then coalesce(registered_since, 0 * tessera_registration_time()) else tessera_registration_time() end
            where tenant_id = $1 and object_id = $2"#,
            tenant.as_bytes(),
            id.as_bytes(),
            is_kept
        ))
        .await?;
        Ok(())
    }

    /// Whether another organization has registered this authority or issuer earlier.
    pub async fn is_later_object(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
    ) -> Result<bool, StoreError> {
        let is_later = sqlx::query_scalar!(
            r#"select tessera_is_later_object(tenant_id, body, registered_since) as "is!"
            from tenant_objects where tenant_id = $1 and object_id = $2"#,
            tenant.as_bytes(),
            id.as_bytes()
        );
        Ok(is_later.fetch_one(&mut *self.sql).await?)
    }

    /// The same for any certificate of a credential.
    pub async fn has_later_certificate(
        &mut self,
        tenant: TenantId,
        credential: &CredentialRow,
    ) -> Result<bool, StoreError> {
        if credential.certificates.is_empty() {
            return Ok(false);
        }
        let is_later = sqlx::query_scalar!(
            r#"select exists (select from credential_certificates where tenant_id = $1 and credential_id = $2
                and tessera_is_later_certificate(tenant_id, fingerprint, registered_since)) as "is!""#,
            tenant.as_bytes(),
            credential.id.as_bytes()
        );
        Ok(is_later.fetch_one(&mut *self.sql).await?)
    }
}

const fn has_precedence(object: &TenantObject) -> bool {
    matches!(
        object.object_type(),
        ObjectType::TokenIssuer | ObjectType::CertificateAuthority
    )
}

/// The id of an authority or issuer, or the fingerprints of a credential's certificates.
fn registered_in(body: &ChangeBody) -> Vec<&[u8]> {
    match body {
        ChangeBody::Object { id, object } if has_precedence(object) => vec![id.as_bytes()],
        ChangeBody::Credential { record, .. } => {
            let certificates = record.certificates.iter();
            certificates.map(|one| &one.as_bytes()[..]).collect()
        }
        ChangeBody::Object { .. }
        | ChangeBody::ObjectRemoved { .. }
        | ChangeBody::CredentialRemoved { .. }
        | ChangeBody::Tenant(_)
        | ChangeBody::TenantRemoved => Vec::new(),
    }
}

fn set(body: &mut ChangeBody, key: &[u8], found: Precedence) {
    if let ChangeBody::Object { object, .. } = body {
        precedence::set(object, found);
    } else if let (ChangeBody::Credential { record, .. }, Ok(bytes)) = (body, key.try_into()) {
        let fingerprint = CertificateFingerprint::from_bytes(bytes);
        record.precedences.insert(fingerprint, found);
    }
}
