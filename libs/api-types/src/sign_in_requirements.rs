//! What a session must have proved before it gets the rights of its user.

use serde::{Deserialize, Serialize};
use tessera_tenancy::OrganizationId;
use utoipa::ToSchema;

/// What an organization or the platform can require of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SignInRequirement {
    /// The user has signed in at the organization's identity provider.
    IdentityProvider,
    /// The user has proved a second factor.
    SecondFactor,
}

/// Why a session lacks a role that its user has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct UnmetRequirement {
    /// What is required.
    pub requirement: SignInRequirement,
    /// The organization in which the session has no rights; null if it lacks the role of the platform.
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// The slug of that organization.
    pub slug: Option<String>,
    /// The name of that organization.
    pub name: Option<String>,
    /// For `identity_provider`: what `POST /v1/login/oidc` takes as `provider`.
    pub provider: Option<String>,
    /// How to meet it, for people.
    pub detail: String,
}

impl UnmetRequirement {
    /// A requirement that names no organization.
    pub const fn new(requirement: SignInRequirement, detail: String) -> Self {
        Self {
            requirement,
            organization: None,
            slug: None,
            name: None,
            provider: None,
            detail,
        }
    }
}
