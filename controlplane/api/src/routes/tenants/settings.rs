//! The settings that a body gives a tenant.

use std::collections::BTreeMap;

use tessera_domain::setting;
use tessera_store::TenantRow;
use tessera_tenancy::SettingValues;

use crate::error::ApiError;
use crate::routes::collect;

/// The tenant's settings with these changes. `None` lets a setting follow its default.
pub(super) fn with_settings(
    tenant: &TenantRow,
    patch: &BTreeMap<String, Option<String>>,
) -> Result<SettingValues, ApiError> {
    let (mut settings, mut violations) = (tenant.settings.clone(), Vec::new());
    let is_managed = |name| {
        tenant
            .template
            .iter()
            .any(|had| had.settings.contains(name))
    };
    for (name, value) in patch {
        let mut changed = settings.clone();
        let outcome = setting::set(&mut changed, name, value.as_deref());
        collect(&mut violations, outcome);
        // A template that has chosen the default keeps its choice. Any other value is refused later.
        if !is_managed(name) || changed.effective() != settings.effective() {
            settings = changed;
        }
    }
    if !violations.is_empty() {
        return Err(ApiError::invalid(violations));
    }
    Ok(settings)
}
