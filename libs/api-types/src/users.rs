//! Users: the people who sign in, their own account, and their sessions.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{OrganizationId, UserId, UserSessionId};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::members::MemberRole;
use crate::named::{DisplayName, EmailAddress, UserPassword};
use crate::nulls::{not_null, present};
use crate::secret::Secret;
use crate::sign_in_requirements::UnmetRequirement;

/// A user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct User {
    /// `usr_…`
    #[schema(value_type = String)]
    pub id: UserId,
    /// The email address with which the user signs in.
    pub email: String,
    /// Whether the user has shown that mail to this address reaches them. If not, anybody may have chosen it.
    pub email_verified: bool,
    /// The name that others see.
    pub name: String,
    /// Whether the user can sign in with a password.
    pub has_password: bool,
    /// Whether the user has a second factor.
    #[serde(default)]
    pub has_second_factor: bool,
    /// The user's role in the whole installation; null for a customer.
    pub platform_role: Option<PlatformRole>,
    /// A blocked user cannot sign in.
    pub blocked: bool,
    /// The number in its `ETag`.
    pub revision: u64,
    /// When the account was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// A role in the whole installation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
pub enum PlatformRole {
    /// Does everything.
    #[serde(rename = "platform-admin")]
    Admin,
    /// Reads everything that is not a tenant's payload.
    #[serde(rename = "platform-viewer")]
    Viewer,
}

/// `PATCH /v1/platform/users/{user}`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"blocked": true})))]
#[non_exhaustive]
pub struct UserPatch {
    /// True ends the user's sessions and links, and refuses further sign-ins.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(nullable = false)]
    pub blocked: Option<bool>,
    /// The new role; null takes the role away.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "present"
    )]
    #[schema(value_type = Option<PlatformRole>)]
    pub platform_role: Option<Option<PlatformRole>>,
}

/// The user who is calling, and what this session may do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Me {
    /// The account.
    #[serde(flatten)]
    pub user: User,
    /// What this session may do in the whole installation.
    pub platform_scopes: Vec<String>,
    /// The organizations that this session reaches as a member, by slug.
    pub memberships: Vec<Membership>,
    /// The roles that this session lacks until it meets a requirement. They are not among the scopes and memberships.
    #[serde(default)]
    pub unmet_requirements: Vec<UnmetRequirement>,
}

/// What a user is in one organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Membership {
    /// `org_…`
    #[schema(value_type = String)]
    pub organization: OrganizationId,
    /// The slug of the organization.
    pub slug: String,
    /// The name of the organization.
    pub name: String,
    /// The user's role in it.
    pub role: MemberRole,
    /// What that role may do.
    pub scopes: Vec<String>,
}

/// `PATCH /v1/me`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"name": "Ada Lovelace"})))]
#[non_exhaustive]
pub struct MePatch {
    /// The name that others see.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = DisplayName, required = false)]
    pub name: Option<String>,
    /// A new password. It needs `current_password`, and ends all other sessions of the user.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = UserPassword, required = false)]
    pub password: Option<Secret>,
    /// The password until now.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = String, required = false)]
    pub current_password: Option<Secret>,
}

/// One sign-in of a user that has not ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct UserSession {
    /// `ses_…`
    #[schema(value_type = String)]
    pub id: UserSessionId,
    /// Whether this request was made with it.
    pub current: bool,
    /// The network address from which the user signed in.
    pub address: String,
    /// What the browser or program called itself then.
    pub user_agent: String,
    /// When the user signed in.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// When it was last used, to the minute.
    #[serde(with = "time::serde::rfc3339")]
    pub last_used_at: OffsetDateTime,
    /// When it ends unless it is used again.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
}

/// `POST /v1/login`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"email": "ada@example.com", "password": "correct horse battery"})))]
#[non_exhaustive]
pub struct SignIn {
    /// The user's email address.
    #[schema(value_type = EmailAddress)]
    pub email: String,
    /// The user's password.
    pub password: Secret,
    /// If the user has a second factor: the 6 digits from the authenticator app, or a recovery code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub second_factor_code: Option<Secret>,
}

/// `POST /v1/login/reset`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"email": "ada@example.com"})))]
#[non_exhaustive]
pub struct PasswordResetRequest {
    /// The user's email address.
    #[schema(value_type = EmailAddress)]
    pub email: String,
}

impl User {
    /// A user without a password or a role, whose address is not verified.
    pub const fn new(
        id: UserId,
        email: String,
        name: String,
        revision: u64,
        created_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            email,
            email_verified: false,
            name,
            has_password: false,
            has_second_factor: false,
            platform_role: None,
            blocked: false,
            revision,
            created_at,
        }
    }
}

impl Me {
    /// A user with these rights.
    pub const fn new(
        user: User,
        platform_scopes: Vec<String>,
        memberships: Vec<Membership>,
    ) -> Self {
        Self {
            user,
            platform_scopes,
            memberships,
            unmet_requirements: Vec::new(),
        }
    }
}

impl Membership {
    /// A membership in this organization.
    pub const fn new(
        organization: OrganizationId,
        slug: String,
        name: String,
        role: MemberRole,
        scopes: Vec<String>,
    ) -> Self {
        Self {
            organization,
            slug,
            name,
            role,
            scopes,
        }
    }
}

impl UserSession {
    /// A session that is not the current one, and was not used since its sign-in.
    pub const fn new(
        id: UserSessionId,
        address: String,
        user_agent: String,
        created_at: OffsetDateTime,
        expires_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            current: false,
            address,
            user_agent,
            created_at,
            last_used_at: created_at,
            expires_at,
        }
    }
}

impl SignIn {
    /// A sign-in with this address and password.
    pub fn new(email: impl Into<String>, password: Secret) -> Self {
        Self {
            email: email.into(),
            password,
            second_factor_code: None,
        }
    }
}

impl PasswordResetRequest {
    /// A request for the account with this address.
    pub fn new(email: impl Into<String>) -> Self {
        Self {
            email: email.into(),
        }
    }
}
