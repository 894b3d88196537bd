//! Reads the parameters that filter the lists of credentials and clients.

use tessera_api_types::ErrorCode;
use tessera_domain::labels::LabelFilter;
use tessera_domain::text::check_prefix;
use tessera_tenancy::{DeviceUsername, NameError};

use crate::error::ApiError;

pub(crate) fn username(given: Option<&str>) -> Result<Option<DeviceUsername>, ApiError> {
    let parsed = given.map(str::parse).transpose();
    parsed.map_err(|error: NameError| invalid(format!("`username` {error}")))
}

/// Empty if there is none.
pub(crate) fn prefix(given: Option<String>) -> Result<String, ApiError> {
    let prefix = given.unwrap_or_default();
    check_prefix("", &prefix).map_err(|fault| invalid(format!("`prefix` {}", fault.detail)))?;
    Ok(prefix)
}

pub(crate) fn label(given: Option<&str>) -> Result<Option<LabelFilter>, ApiError> {
    given.map(LabelFilter::parse).transpose().map_err(|fault| {
        invalid(format!(
            "`label` is not NAME or NAME=VALUE: {}",
            fault.detail
        ))
    })
}

fn invalid(detail: String) -> ApiError {
    ApiError::new(ErrorCode::InvalidParameter, detail)
}
