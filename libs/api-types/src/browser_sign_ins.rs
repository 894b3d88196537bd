//! The sign-in of a program, such as the command line, that its user approves in a browser.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::secret::Secret;

/// A sign-in that has begun, as its program sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BrowserSignInCodes {
    /// With this, the program finishes the sign-in. It shows it to nobody.
    pub token: Secret,
    /// What the program shows to its user, such as `BCDF-GHJK`.
    pub user_code: String,
    /// The page on which the user compares that code, and approves.
    pub verification_url: String,
    /// How long the sign-in waits.
    pub expires_in_seconds: u64,
    /// How long the program is to wait between its attempts to finish.
    pub interval_seconds: u64,
}

/// `POST /v1/login/browser/finish`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"token": "5f0c9a1e"})))]
#[non_exhaustive]
pub struct BrowserSignInFinish {
    /// The `token` from the beginning.
    pub token: Secret,
}

/// A sign-in that waits, as the user sees it who is asked to approve it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BrowserSignIn {
    /// What the program shows.
    pub user_code: String,
    /// The network address of the program.
    pub address: String,
    /// What the program calls itself. It can claim anything.
    pub user_agent: String,
    /// When the sign-in expires.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
}

impl BrowserSignIn {
    /// A sign-in with these fields.
    pub const fn new(
        user_code: String,
        address: String,
        user_agent: String,
        expires_at: OffsetDateTime,
    ) -> Self {
        Self {
            user_code,
            address,
            user_agent,
            expires_at,
        }
    }
}
