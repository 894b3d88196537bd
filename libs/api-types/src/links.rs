//! Links that can be used once: invitations, password resets, sign-ups and sign-ins.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{DisplayName, UserPassword};
use crate::secret::Secret;

/// `POST /v1/login/link`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"token": "tsl_…", "password": "correct horse battery"})))]
#[non_exhaustive]
pub struct LinkUse {
    /// The token of the link: `tsl_…`.
    pub token: Secret,
    /// The password to set. An invitation of an existing account and a change of address set none: they need the
    /// password of that account, or its cookie. A link that only signs in needs none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<UserPassword>)]
    pub password: Option<Secret>,
    /// The name of a new user; the part of the address before the `@` unless given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<DisplayName>)]
    pub name: Option<String>,
    /// If the user has a second factor: the 6 digits from the authenticator app, or a recovery code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub second_factor_code: Option<Secret>,
}

/// A link that can be used once. It is shown only here.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Link {
    /// `tsl_…`. A program posts it to `/v1/login/link`.
    pub token: Secret,
    /// The page of the console at which a person uses it. It holds the token, so keep it as secret.
    pub url: String,
    /// Until when it can be used.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
}

/// `POST /v1/login/link/describe`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"token": "tsl_…"})))]
#[non_exhaustive]
pub struct LinkToken {
    /// The token of the link: `tsl_…`.
    pub token: Secret,
}

/// What a link is for, and what its use needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LinkDescription {
    /// What using it does.
    pub kind: LinkKind,
    /// The email address of the person who is to use it.
    pub email: String,
    /// The organization that an invitation leads into, or that a sign-up creates. Otherwise null.
    pub organization_name: Option<String>,
    /// The role that an invitation gives, in the organization or in the platform. Otherwise null.
    pub role: Option<String>,
    /// Whether it is for an account that exists. The link of a sign-up is refused if that account has a role, and then
    /// `needs` nothing: its user signs in instead.
    pub account_exists: bool,
    /// What this caller must send with the token.
    pub needs: LinkNeed,
    /// Until when it can be used.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
}

/// What using a link does. Read a value that you do not know as `unknown`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LinkKind {
    /// It gives a role, and creates the account if there is none.
    Invitation,
    /// It sets a new password.
    PasswordReset,
    /// It creates an account and an organization.
    SignUp,
    /// It only signs in.
    SignIn,
    /// It confirms the new address of an account.
    EmailChange,
    /// A kind of a newer server.
    #[serde(other)]
    Unknown,
}

/// What the use of a link needs beside its token. Read a value that you do not know as `unknown`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LinkNeed {
    /// No password.
    Nothing,
    /// The password to set.
    NewPassword,
    /// The password that the account has.
    CurrentPassword,
    /// A need of a newer server.
    #[serde(other)]
    Unknown,
}

impl LinkUse {
    /// The use of a link, without a password or a name.
    pub const fn new(token: Secret) -> Self {
        Self {
            token,
            password: None,
            name: None,
            second_factor_code: None,
        }
    }
}

impl Link {
    /// A link with this token.
    pub const fn new(token: Secret, url: String, expires_at: OffsetDateTime) -> Self {
        Self {
            token,
            url,
            expires_at,
        }
    }
}

impl LinkToken {
    /// With this token.
    pub const fn new(token: Secret) -> Self {
        Self { token }
    }
}

impl LinkDescription {
    /// A link without an organization or a role, whose address has no account.
    pub const fn new(
        kind: LinkKind,
        email: String,
        needs: LinkNeed,
        expires_at: OffsetDateTime,
    ) -> Self {
        Self {
            kind,
            email,
            organization_name: None,
            role: None,
            account_exists: false,
            needs,
            expires_at,
        }
    }
}
