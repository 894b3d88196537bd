//! `If-Match`: the version that the caller has read. `If-None-Match: *`: a write may only create.

use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, header};
use serde_json::Value;
use tessera_api_types::ErrorCode;
use tessera_api_types::headers::etag;
use tessera_domain::IfMatch;
use tessera_tenancy::message::ExpectedRetained;

use crate::error::ApiError;
use crate::input::extract::single;

/// What the caller expects of the resource, if it says so.
#[derive(Debug, Clone, Default)]
pub(crate) struct Precondition {
    if_match: Option<IfMatch>,
    must_be_new: bool,
}

/// Refuses a write with a condition that its operation would ignore, and so change what the caller wants to keep.
pub(crate) fn check_conditions(
    method: &Method,
    headers: &HeaderMap,
    operation: &Value,
) -> Result<(), ApiError> {
    if method.is_safe() {
        return Ok(());
    }
    // `If-Match: *` asks only that the target exists, and only a PUT goes on without one.
    let is_met = |name: &str, value: &HeaderValue| {
        name == "If-Match" && value == "*" && method != Method::PUT
    };
    for name in ["If-Match", "If-None-Match"] {
        let is_conditional = headers
            .get_all(name)
            .iter()
            .any(|value| !is_met(name, value));
        let mut parameters = operation["parameters"].as_array().into_iter().flatten();
        if is_conditional && !parameters.any(|parameter| parameter["name"] == name) {
            let detail = format!("this operation does not support the header `{name}`");
            return Err(ApiError::malformed(detail));
        }
    }
    let values = headers.get_all(header::IF_NONE_MATCH);
    if values.iter().any(|value| value != "*") {
        return Err(ApiError::malformed(
            "the header `If-None-Match` must be `*`",
        ));
    }
    Ok(())
}

impl Precondition {
    /// Reads the headers of a request that has passed [`check_conditions`].
    pub(crate) fn read(parts: &Parts) -> Result<Self, ApiError> {
        let if_match = single(parts, &header::IF_MATCH)?.map(IfMatch::parse);
        Ok(Self {
            if_match: if_match
                .transpose()
                .map_err(|error| ApiError::malformed(error.to_string()))?,
            must_be_new: !parts.method.is_safe()
                && parts.headers.contains_key(header::IF_NONE_MATCH),
        })
    }

    /// Whether the caller says that it has read some version.
    pub(crate) const fn is_given(&self) -> bool {
        self.if_match.is_some()
    }

    /// Refuses if the resource has changed since, or was expected not to exist. A request without a condition passes.
    pub(crate) fn check(&self, revision: u64) -> Result<(), ApiError> {
        match &self.if_match {
            Some(if_match) if !if_match.matches(revision) => Err(ApiError::stale(revision)),
            Some(_) | None if self.must_be_new => Err(ApiError::already_exists(revision)),
            Some(_) | None => Ok(()),
        }
    }

    /// The same for a retained message, whose version only the nodes know.
    pub(crate) fn for_retained(self) -> ExpectedRetained {
        match (self.if_match, self.must_be_new) {
            (None, false) => ExpectedRetained::Anything,
            (None, true) => ExpectedRetained::NoMessage,
            (Some(IfMatch::Any), false) => ExpectedRetained::AnyMessage,
            (Some(IfMatch::Revisions(tags)), false) => {
                ExpectedRetained::Versions(tags.into_iter().flatten().collect())
            }
            // Nothing meets both conditions.
            (Some(_), true) => ExpectedRetained::Versions(Vec::new()),
        }
    }

    /// The same as [`check`](Self::check), and refuses a request without `If-Match`.
    pub(crate) fn require(&self, revision: u64) -> Result<(), ApiError> {
        if self.if_match.is_none() {
            let detail = format!(
                "the header `If-Match` is required: send `If-Match: {}` if that is the ETag you have read",
                etag(revision)
            );
            return Err(ApiError::new(ErrorCode::PreconditionRequired, detail));
        }
        self.check(revision)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_precondition_is_optional_or_required() {
        let none = Precondition::default();
        assert!(none.check(1).is_ok());
        assert_eq!(
            none.require(1).unwrap_err().refusal().code,
            ErrorCode::PreconditionRequired
        );
        let read = Precondition {
            if_match: Some(IfMatch::parse("\"r1\"").unwrap()),
            must_be_new: false,
        };
        assert!(read.require(1).is_ok());
        assert_eq!(
            read.check(2).unwrap_err().refusal().code,
            ErrorCode::StaleRevision
        );
    }
}
