//! Changing the email address of a user.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::EmailAddress;
use crate::secret::Secret;

/// `POST /v1/me/email`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"email": "ada@example.org", "current_password": "correct horse battery"})))]
#[non_exhaustive]
pub struct EmailChangeRequest {
    /// The new address.
    #[schema(value_type = EmailAddress)]
    pub email: String,
    /// The user's password. A user who has none must have signed in within the last ten minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub current_password: Option<Secret>,
    /// If the user has a second factor: the 6 digits from the authenticator app, or a recovery code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub second_factor_code: Option<Secret>,
}

/// A new address that waits to be confirmed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EmailChange {
    /// The new address.
    pub email: String,
    /// Until when its link can be used.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
}

impl EmailChangeRequest {
    /// A request for this address, without a password or a code.
    pub fn new(email: impl Into<String>) -> Self {
        Self {
            email: email.into(),
            current_password: None,
            second_factor_code: None,
        }
    }
}

impl EmailChange {
    /// A change to this address.
    pub const fn new(email: String, expires_at: OffsetDateTime) -> Self {
        Self { email, expires_at }
    }
}
