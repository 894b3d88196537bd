//! Refusals of all kinds. `edge` writes them as answers.

use std::time::Duration;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use tessera_api_types::headers::etag;
use tessera_api_types::{ErrorCode, FieldError, Problem};
use tessera_domain::{Scope, Violation};
use tessera_store::StoreError;

use crate::quote::shortened;
use crate::random::NoRandomness;

/// After how many seconds a refused caller may try again.
const RETRY_AFTER_SECONDS: u32 = 1;
/// Wrong members that a detail names; `errors` has more.
const MEMBERS_TOLD_MAX: usize = 6;

/// A refusal, without what only the edge knows: the path and the request's id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ApiError(Box<Refusal>);

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Refusal {
    pub(crate) code: ErrorCode,
    pub(crate) detail: String,
    pub(crate) errors: Vec<FieldError>,
    pub(crate) current_etag: Option<String>,
    pub(crate) missing_scope: Option<String>,
    /// A refusal that has this is not final, so it is never stored.
    #[serde(skip)]
    retry_after_seconds: Option<u32>,
}

impl ApiError {
    pub(crate) fn new(code: ErrorCode, detail: impl Into<String>) -> Self {
        Self(Box::new(Refusal {
            code,
            detail: detail.into(),
            errors: Vec::new(),
            current_etag: None,
            missing_scope: None,
            retry_after_seconds: None,
        }))
    }

    pub(crate) fn unauthenticated(detail: impl Into<String>) -> Self {
        Self::new(ErrorCode::Unauthenticated, detail)
    }

    /// What the path or the query names does not exist.
    pub(crate) fn no_such(kind: &str, name: &str) -> Self {
        let name: String = shortened(name)
            .chars()
            .map(|c| if c.is_control() { '\u{fffd}' } else { c })
            .collect();
        Self::new(ErrorCode::NotFound, format!("{kind} {name} does not exist"))
    }

    pub(crate) fn malformed(detail: impl Into<String>) -> Self {
        Self::new(ErrorCode::MalformedRequest, detail)
    }

    pub(crate) fn forbidden(detail: String, scope: Scope) -> Self {
        let mut error = Self::new(ErrorCode::Forbidden, detail);
        error.0.missing_scope = Some(scope.to_string());
        error
    }

    /// Something has happened too often, and may happen again after `retry_after`.
    pub(crate) fn rate_limited(detail: impl Into<String>, retry_after: Duration) -> Self {
        let seconds = u32::try_from(retry_after.as_millis().div_ceil(1_000))
            .unwrap_or(u32::MAX)
            .max(RETRY_AFTER_SECONDS);
        let mut error = Self::new(
            ErrorCode::RateLimited,
            format!("{}; try again in {seconds} s", detail.into()),
        );
        error.0.retry_after_seconds = Some(seconds);
        error
    }

    pub(crate) fn stale(current: u64) -> Self {
        let detail = format!(
            "the resource was changed or replaced since you read it: its ETag is now {}",
            etag(current)
        );
        let mut error = Self::new(ErrorCode::StaleRevision, detail);
        error.0.current_etag = Some(etag(current));
        error
    }

    pub(crate) fn already_exists(current: u64) -> Self {
        let detail = "the resource already exists, and `If-None-Match: *` only allows creating it";
        let mut error = Self::new(ErrorCode::AlreadyExists, detail);
        error.0.current_etag = Some(etag(current));
        error
    }

    pub(crate) fn invalid(violations: Vec<Violation>) -> Self {
        Self::about_members(ErrorCode::ValidationFailed, violations)
    }

    /// A name that another resource has.
    pub(crate) fn taken(code: ErrorCode, pointer: &str, by: &str) -> Self {
        let detail = format!("is taken by {by}");
        Self::about_members(code, vec![Violation::new(pointer, "taken", detail)])
    }

    /// The refusal of a part of something larger, which has that part at `pointer`.
    pub(crate) fn within(mut self, pointer: &str) -> Self {
        let refusal = &mut *self.0;
        for error in &mut refusal.errors {
            error.pointer.insert_str(0, pointer);
        }
        refusal.detail = match refusal.errors.is_empty() {
            true => format!("{}: {}", name_of(pointer), refusal.detail),
            false => detail_of(&refusal.errors),
        };
        self
    }

    fn about_members(code: ErrorCode, violations: Vec<Violation>) -> Self {
        let errors: Vec<_> = violations.into_iter().map(field_error).collect();
        let mut error = Self::new(code, detail_of(&errors));
        error.0.errors = errors;
        error
    }

    pub(crate) fn unavailable() -> Self {
        Self::new(
            ErrorCode::StoreUnavailable,
            "the database is unavailable or read-only; devices are not affected",
        )
    }

    pub(crate) fn internal() -> Self {
        Self::new(
            ErrorCode::Internal,
            "something went wrong on our side; contact support with this request_id",
        )
    }

    pub(crate) fn refusal(&self) -> &Refusal {
        &self.0
    }

    /// Whether the same request would be refused the same way: then it may be stored.
    pub(crate) fn is_final(&self) -> bool {
        self.0.code.status() < 500 && self.0.code != ErrorCode::RateLimited
    }
}

impl Refusal {
    /// The refusal as the caller of this path gets it.
    pub(crate) fn problem(&self, path: &str, request_id: &str) -> Problem {
        Problem {
            kind: format!("/errors/{}", self.code.as_str()),
            title: self.code.title().to_owned(),
            status: self.code.status(),
            detail: self.detail.clone(),
            instance: path.to_owned(),
            code: self.code,
            request_id: request_id.to_owned(),
            errors: self.errors.clone(),
            current_etag: self.current_etag.clone(),
            missing_scope: self.missing_scope.clone(),
        }
    }

    pub(crate) fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    pub(crate) fn retry_after(&self) -> Option<u32> {
        match self.code.status() {
            429 | 503 => Some(self.retry_after_seconds.unwrap_or(RETRY_AFTER_SECONDS)),
            _ => None,
        }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let mut response = self.0.status().into_response();
        response.extensions_mut().insert(self);
        response
    }
}

impl From<StoreError> for ApiError {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Unavailable(source) => {
                // `database_watch` warns of an outage. An error that the database itself sends may concern only this request.
                if source.as_database_error().is_some() {
                    tracing::warn!(error = %source, "the database cannot carry out a statement now");
                } else {
                    tracing::debug!(error = %source, "the database does not answer");
                }
                Self::unavailable()
            }
            StoreError::Conflict(source) => {
                tracing::info!(error = %source, "a request lost a race and may be repeated");
                Self::new(
                    ErrorCode::StoreUnavailable,
                    "the request conflicted with a concurrent change and was not applied; try again",
                )
            }
            StoreError::UpgradeNeeded(_) => Self::new(ErrorCode::UpgradeNeeded, error.to_string()),
            StoreError::Defect(_) | StoreError::Corrupt(_) => {
                tracing::error!(%error, "a statement that should pass did not");
                Self::internal()
            }
        }
    }
}

impl From<NoRandomness> for ApiError {
    fn from(error: NoRandomness) -> Self {
        tracing::error!(%error, "no secret can be generated");
        Self::internal()
    }
}

impl From<Violation> for ApiError {
    fn from(violation: Violation) -> Self {
        Self::invalid(vec![violation])
    }
}

/// Each wrong member by its name, with the cause.
fn detail_of(errors: &[FieldError]) -> String {
    let mut told: Vec<_> = errors
        .iter()
        .take(MEMBERS_TOLD_MAX)
        .map(|error| format!("{}: {}", name_of(&error.pointer), error.detail))
        .collect();
    if errors.len() > MEMBERS_TOLD_MAX {
        told.push(format!(
            "{} more in `errors`",
            errors.len() - MEMBERS_TOLD_MAX
        ));
    }
    told.join("; ")
}

/// `/quotas/connections/limit` as people write it: `quotas.connections.limit`.
fn name_of(pointer: &str) -> String {
    match pointer.strip_prefix('/') {
        None => "the body".to_owned(),
        Some(path) => path.replace('/', ".").replace("~1", "/").replace("~0", "~"),
    }
}

/// A violation as an answer names it.
pub(crate) fn field_error(violation: Violation) -> FieldError {
    FieldError {
        pointer: violation.pointer,
        code: violation.code.to_owned(),
        detail: violation.detail,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_detail_names_each_wrong_member() {
        let violation = |pointer: &str| Violation::new(pointer, "missing", "is required");
        let one = ApiError::invalid(vec![violation("/labels/a~1b"), violation("")]);
        let detail = &one.refusal().detail;
        assert_eq!(detail, "labels.a/b: is required; the body: is required");
        let many = ApiError::invalid(vec![violation("/x"); MEMBERS_TOLD_MAX + 3]);
        assert!(many.refusal().detail.ends_with("; 3 more in `errors`"));
        assert_eq!(many.refusal().errors.len(), MEMBERS_TOLD_MAX + 3);
    }
}
