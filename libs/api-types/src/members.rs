//! The members of organizations.

use serde::{Deserialize, Serialize};
use tessera_tenancy::UserId;
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::nulls::not_null;

/// A user as a member of one organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Member {
    /// `usr_…`
    #[schema(value_type = String)]
    pub user: UserId,
    /// The user's email address.
    pub email: String,
    /// Whether the user has shown that mail to this address reaches them.
    pub email_verified: bool,
    /// Whether the user has a second factor.
    #[serde(default)]
    pub has_second_factor: bool,
    /// The user's name.
    pub name: String,
    /// What the user may do in the organization.
    pub role: MemberRole,
    /// The number in its `ETag`.
    pub revision: u64,
    /// When the user joined.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// What a member may do. Each role may do all that the one before it may.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MemberRole {
    /// Reads in all tenants of the organization.
    Viewer,
    /// Manages what is inside its tenants.
    Developer,
    /// Creates and deletes tenants, manages keys and all members but owners, and reads invoices.
    Admin,
    /// Manages owners, spend limits and the organization itself.
    Owner,
}

/// `PATCH /v1/organizations/{organization}/members/{user}`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"role": "developer"})))]
#[non_exhaustive]
pub struct MemberPatch {
    /// The new role.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "not_null"
    )]
    #[schema(value_type = MemberRole, required = false)]
    pub role: Option<MemberRole>,
}

impl Member {
    /// A member whose address is not verified.
    pub const fn new(
        user: UserId,
        email: String,
        name: String,
        role: MemberRole,
        revision: u64,
        created_at: OffsetDateTime,
    ) -> Self {
        Self {
            user,
            email,
            email_verified: false,
            has_second_factor: false,
            name,
            role,
            revision,
            created_at,
        }
    }
}
