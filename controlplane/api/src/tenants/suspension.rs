//! Refuses what would let a customer undo the operator's suspension. None of it binds the platform.

use tessera_api_types::ErrorCode;
use tessera_store::{OrganizationRow, TenantRow};
use tessera_tenancy::TenantStatus;

use crate::error::ApiError;

pub(crate) fn refuse_suspended_organization(
    organization: &OrganizationRow,
) -> Result<(), ApiError> {
    let Some(reason) = &organization.suspension_reason else {
        return Ok(());
    };
    let detail = format!(
        "the operator has suspended organization {}: {reason}",
        organization.slug
    );
    Err(ApiError::new(ErrorCode::Suspended, detail))
}

/// The stop of a spend limit refuses nothing: it is the customer's own.
pub(crate) fn refuse_suspended_tenant(
    tenant: &TenantRow,
    organization: &OrganizationRow,
) -> Result<(), ApiError> {
    refuse_suspended_organization(organization)?;
    if tenant.status == TenantStatus::Suspended {
        let detail = format!(
            "the operator has suspended tenant {}, or is restoring it",
            tenant.slug
        );
        return Err(ApiError::new(ErrorCode::Suspended, detail));
    }
    Ok(())
}
