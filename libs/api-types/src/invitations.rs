//! Invitations into an organization, or to a role of the platform.

use serde::{Deserialize, Serialize};
use tessera_tenancy::LinkId;
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::links::Link;
use crate::members::MemberRole;
use crate::named::EmailAddress;
use crate::users::PlatformRole;

/// An invitation that was neither used nor withdrawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Invitation {
    /// `lnk_…`
    #[schema(value_type = String)]
    pub id: LinkId,
    /// The email address of the person who is invited.
    pub email: String,
    /// The role that it gives, in the organization or in the platform.
    pub role: String,
    /// Whether its link was sent by mail.
    pub mailed: bool,
    /// The number in its `ETag`.
    pub revision: u64,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// Until when it can be used.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
    /// Only in the response that creates it, and only if it was not mailed: pass it on yourself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<Link>,
}

/// `POST /v1/organizations/{organization}/invitations`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"email": "bob@example.com", "role": "developer"})))]
#[non_exhaustive]
pub struct InvitationCreate {
    /// The email address of the person to invite.
    #[schema(value_type = EmailAddress)]
    pub email: String,
    /// The role that the person gets in the organization.
    pub role: MemberRole,
    /// True shows the link instead of mailing it. It needs the scope `users:write` of the platform.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub show_link: bool,
}

/// `POST /v1/platform/invitations`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"email": "eve@example.com", "role": "platform-viewer"})))]
#[non_exhaustive]
pub struct PlatformInvitationCreate {
    /// The email address of the person to invite.
    #[schema(value_type = EmailAddress)]
    pub email: String,
    /// The role that the person gets in the platform.
    pub role: PlatformRole,
    /// True shows the link instead of mailing it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub show_link: bool,
}

impl Invitation {
    /// An invitation that was not mailed, without its link.
    pub const fn new(
        id: LinkId,
        email: String,
        role: String,
        revision: u64,
        created_at: OffsetDateTime,
        expires_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            email,
            role,
            mailed: false,
            revision,
            created_at,
            expires_at,
            link: None,
        }
    }
}

impl InvitationCreate {
    /// An invitation of this address.
    pub fn new(email: impl Into<String>, role: MemberRole) -> Self {
        Self {
            email: email.into(),
            role,
            show_link: false,
        }
    }
}

impl PlatformInvitationCreate {
    /// An invitation of this address.
    pub fn new(email: impl Into<String>, role: PlatformRole) -> Self {
        Self {
            email: email.into(),
            role,
            show_link: false,
        }
    }
}
