//! The settings that a body gives a tenant.

use std::collections::BTreeMap;

use tessera_domain::setting;
use tessera_store::TenantRow;
use tessera_tenancy::{EventLog, SettingValues, StoredForm};

use crate::app::App;
use crate::error::ApiError;
use crate::routes::collect;

/// The tenant's settings with these changes. `None` gives a setting the value of a new tenant.
pub(super) fn with_settings(
    app: &App,
    tenant: &TenantRow,
    patch: &BTreeMap<String, Option<String>>,
) -> Result<SettingValues, ApiError> {
    let (mut settings, mut violations) = (tenant.settings.clone(), Vec::new());
    for (name, value) in patch {
        let changed = setting::set(&mut settings, name, value.as_deref());
        collect(&mut violations, changed);
    }
    if !violations.is_empty() {
        return Err(ApiError::invalid(violations));
    }
    let logs = [&tenant.settings, &settings].map(|of| of.effective().event_log);
    if logs == [EventLog::Off, EventLog::On] {
        app.require_stored_form(StoredForm::EventLog, "the event log")?;
    }
    Ok(settings)
}
