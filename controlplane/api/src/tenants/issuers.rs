//! The token issuers of a tenant, among which is the one that signs Tessera's own tokens.

use tessera_domain::token::Issuers;
use tessera_store::{ObjectRow, TenantRow, Tx};
use tessera_tenancy::{ObjectId, ObjectType, TenantObject};

use crate::error::ApiError;
use crate::random::random_bytes;

/// All token issuers of a tenant, as they are stored.
pub(crate) struct IssuerRows<'a> {
    pub(crate) tenant: &'a TenantRow,
    pub(crate) rows: Vec<ObjectRow>,
}

impl<'a> IssuerRows<'a> {
    pub(crate) async fn read(tx: &mut Tx, tenant: &'a TenantRow) -> Result<Self, ApiError> {
        let count_max = u32::try_from(TenantObject::COUNT_MAX).unwrap_or(u32::MAX);
        let rows = tx.objects(tenant.id, ObjectType::TokenIssuer, "", count_max);
        Ok(Self {
            tenant,
            rows: rows.await?,
        })
    }

    pub(crate) fn issuers(&self) -> Issuers<'_> {
        let all = self.rows.iter().filter_map(|row| {
            let TenantObject::TokenIssuer(issuer) = &row.object else {
                return None;
            };
            Some(issuer)
        });
        Issuers {
            tenant: &self.tenant.slug,
            all: all.collect(),
        }
    }
}

/// The issuer that takes the place of one that is about to be deleted, if any does.
pub(crate) async fn successor(
    tx: &mut Tx,
    tenant: &TenantRow,
    deleted: &ObjectRow,
) -> Result<Option<(ObjectId, TenantObject)>, ApiError> {
    let (id, key) = (ObjectId::from_bytes(random_bytes()?), random_bytes()?);
    let rows = IssuerRows::read(tx, tenant).await?;
    let issuer = rows.issuers().successor(deleted.object.name(), id, &key);
    Ok(issuer.map(|issuer| (id, TenantObject::TokenIssuer(issuer))))
}
