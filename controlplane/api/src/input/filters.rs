//! Reads the parameters that filter lists.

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

/// Checks the parameter `q`.
pub(crate) fn check_search_text(text: &str, len_max: usize) -> Result<(), ApiError> {
    if text.chars().count() > len_max || text.contains('\0') {
        return Err(invalid(format!(
            "`q` must have at most {len_max} characters, and no U+0000"
        )));
    }
    Ok(())
}

fn invalid(detail: String) -> ApiError {
    ApiError::new(ErrorCode::InvalidParameter, detail)
}
