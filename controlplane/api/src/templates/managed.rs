//! Refuses writes to what a template manages.

use std::collections::BTreeMap;

use tessera_api_types::ErrorCode;
use tessera_domain::setting;
use tessera_store::{IntegrationRow, ObjectRow, TenantRow};
use tessera_tenancy::ObjectName;

use crate::access::caller::Caller;
use crate::error::ApiError;

/// Refuses to change or delete the copy of an object.
pub(crate) fn refuse_copied_object(tenant: &TenantRow, row: &ObjectRow) -> Result<(), ApiError> {
    match tenant.template.as_ref().filter(|_| row.is_copy) {
        Some(template) => Err(refusal(row.object.name().as_str(), &template.name)),
        None => Ok(()),
    }
}

/// Refuses to change or delete the copy of an integration.
pub(crate) fn refuse_copied_integration(row: &IntegrationRow) -> Result<(), ApiError> {
    match &row.template {
        Some(template) => Err(refusal(row.definition.name.as_str(), &template.name)),
        None => Ok(()),
    }
}

/// Refuses to let a tenant's key pause or test a copy, or touch its dead letters. The organization may do that.
pub(crate) fn refuse_order_of_tenant(
    caller: &Caller,
    row: &IntegrationRow,
) -> Result<(), ApiError> {
    match caller.is_tenant_key() {
        true => refuse_copied_integration(row),
        false => Ok(()),
    }
}

/// Refuses another value for a setting that the tenant has from its template.
pub(crate) fn refuse_managed_settings(
    tenant: &TenantRow,
    patch: &BTreeMap<String, Option<String>>,
) -> Result<(), ApiError> {
    let Some(template) = &tenant.template else {
        return Ok(());
    };
    for (name, value) in patch {
        let mut settings = tenant.settings.clone();
        setting::set(&mut settings, name, value.as_deref())?;
        if template.settings.contains(name) && settings.effective() != tenant.settings.effective() {
            return Err(refusal(&format!("the setting `{name}`"), &template.name));
        }
    }
    Ok(())
}

fn refusal(what: &str, template: &ObjectName) -> ApiError {
    let detail =
        format!("{what} is managed by the template {template} of the tenant's organization");
    ApiError::new(ErrorCode::ManagedByTemplate, detail)
}
