//! How many objects a tenant may have, and which it may not delete.

use tessera_api_types::ErrorCode;
use tessera_domain::object_counts::ObjectCounts;
use tessera_store::{CreateObjectError, PolicyUsers, Tx};
use tessera_tenancy::{ObjectId, TenantId, TenantObject};

use crate::error::ApiError;

pub(crate) fn check_counts(counts: &ObjectCounts) -> Result<(), ApiError> {
    if !counts.are_allowed() {
        let detail = format!(
            "a tenant may have {} each of policies, token issuers, certificate authorities, login webhooks, event webhooks, \
             custom domains and bans, and {} more of all these together; delete some first",
            TenantObject::RESERVED_PER_TYPE,
            TenantObject::SHARED_MAX
        );
        return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
    }
    Ok(())
}

pub(crate) async fn refuse_if_used(
    tx: &mut Tx,
    tenant: TenantId,
    policy: ObjectId,
) -> Result<(), ApiError> {
    let users = tx.policy_users(tenant, policy).await?;
    if users.credentials + users.objects == 0 {
        return Ok(());
    }
    let is_capped = users.credentials >= u64::from(PolicyUsers::COUNTED_MAX);
    let or_more = if is_capped { " or more" } else { "" };
    let detail = format!(
        "credentials that use this policy: {}{or_more}; token issuers, certificate authorities and login webhooks: {}",
        users.credentials, users.objects
    );
    Err(ApiError::new(ErrorCode::PolicyInUse, detail))
}

impl From<CreateObjectError> for ApiError {
    fn from(error: CreateObjectError) -> Self {
        match error {
            CreateObjectError::TooMany => Self::new(ErrorCode::QuotaExceeded, error.to_string()),
            CreateObjectError::DomainTaken => Self::new(ErrorCode::DomainTaken, error.to_string()),
            CreateObjectError::Store(error) => error.into(),
        }
    }
}
