//! API keys: how a program says who it is to this API, and what it may do.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{ApiKeyId, KeyId, OrganizationId, TenantId, TenantSlug};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::DisplayName;
use crate::secret::Secret;

/// The scopes of the role `backend`: those of a `tenant-admin` in all tenants of an organization, and creating, deleting,
/// suspending and capping tenants.
pub const BACKEND_SCOPES: &[&str] = &[
    "organizations:read",
    "plans:read",
    "tenants:read",
    "tenants:write",
    "tenants:create",
    "tenants:delete",
    "tenants:control",
    "credentials:read",
    "credentials:write",
    "api_keys:read",
    "api_keys:write",
    "quotas:read",
    "usage:read",
    "audit:read",
    "tokens:write",
    "events:read",
    "messages:read",
    "messages:write",
];

/// An API key without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ApiKey)]
#[non_exhaustive]
pub struct ApiKeyDetails {
    /// `key_…`
    #[schema(value_type = String)]
    pub id: ApiKeyId,
    /// Its name for people.
    pub name: String,
    /// What it may do.
    pub role: Role,
    /// Its only scopes; null if it has all of its role.
    #[serde(default)]
    pub scopes: Option<Vec<String>>,
    /// The public part of its text: `tsk_<key id>_…`.
    #[schema(value_type = String)]
    pub key_id: KeyId,
    /// The tenant that it belongs to; null for a key of an organization or of the platform.
    #[schema(value_type = Option<String>)]
    pub tenant: Option<TenantId>,
    /// The organization that it belongs to; null for a key of a tenant or of the platform.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// Its number: the `ETag`.
    pub revision: u64,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// The id of the API key or user that created it; null if that is not known.
    #[serde(default)]
    pub created_by: Option<String>,
    /// From then on it is refused; null if it does not expire.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub expires_at: Option<OffsetDateTime>,
    /// When it was last used, up to a minute too early; null if it never was.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub last_used_at: Option<OffsetDateTime>,
    /// In the answer to a write: the newest configuration revision. Nodes are not told of API keys,
    /// so there is nothing to wait for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

impl ApiKeyDetails {
    /// A key of the platform with all scopes of its role, which never expires.
    pub const fn new(
        id: ApiKeyId,
        name: String,
        role: Role,
        key_id: KeyId,
        revision: u64,
        created_at: OffsetDateTime,
    ) -> Self {
        Self {
            id,
            name,
            role,
            scopes: None,
            key_id,
            tenant: None,
            organization: None,
            revision,
            created_at,
            created_by: None,
            expires_at: None,
            last_used_at: None,
            config_revision: None,
        }
    }
}

/// An API key with its secret: the answer to creating it. Shown once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ApiKeyWithSecret)]
#[non_exhaustive]
pub struct CreatedApiKey {
    /// The key.
    #[serde(flatten)]
    pub key: ApiKeyDetails,
    /// What the program sends: `Authorization: Bearer tsk_…`.
    pub secret: Secret,
}

/// A new API key. It can neither have a scope that its creator lacks, nor outlive the key that creates it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"name": "ci", "role": "tenant-admin"})))]
#[schema(as = ApiKeyCreate)]
#[non_exhaustive]
pub struct NewApiKey {
    /// For people. 1 to 128 characters.
    #[schema(value_type = DisplayName)]
    pub name: String,
    /// `tenant-admin` or `tenant-viewer` under a tenant or an organization, `platform-admin` or `platform-viewer` under
    /// the platform. Under an organization also `backend`, for a program that creates and manages its tenants and templates.
    /// That key is shown as a `tenant-admin` whose `scopes` also have `tenants:create`, `tenants:delete` and `tenants:control`.
    pub role: Role,
    /// Its only scopes: a part of those of its role, which it has all unless this is given. A key of an organization may
    /// also name `tenants:create`, `tenants:delete`, `plans:assign`, `billing:read` and `billing:write`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scopes: Option<Vec<String>>,
    /// A time in the future from which it is refused.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        with = "time::serde::rfc3339::option"
    )]
    pub expires_at: Option<OffsetDateTime>,
}

/// `GET /v1/whoami`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Whoami)]
#[non_exhaustive]
pub struct WhoamiDetails {
    /// The API key of this request.
    #[schema(value_type = String)]
    pub api_key: ApiKeyId,
    /// Its name for people.
    pub name: String,
    /// Its role.
    pub role: Role,
    /// What it may do: `credentials:write`, …
    pub scopes: Vec<String>,
    /// The tenant that it belongs to; null for a key of an organization or of the platform.
    pub tenant: Option<WhoamiTenant>,
    /// The organization that it belongs to; null for a key of a tenant or of the platform.
    #[serde(default)]
    pub organization: Option<WhoamiOrganization>,
    /// From then on it is refused; null if it does not expire.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub expires_at: Option<OffsetDateTime>,
}

impl WhoamiDetails {
    /// A key of the platform, which never expires.
    pub const fn new(api_key: ApiKeyId, name: String, role: Role, scopes: Vec<String>) -> Self {
        Self {
            api_key,
            name,
            role,
            scopes,
            tenant: None,
            organization: None,
            expires_at: None,
        }
    }
}

/// The organization of an organization's key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct WhoamiOrganization {
    /// `org_…`
    #[schema(value_type = String)]
    pub id: OrganizationId,
    /// Its slug.
    pub slug: String,
}

/// What an API key may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// Everything.
    PlatformAdmin,
    /// Reads everything that is not a tenant's payload.
    PlatformViewer,
    /// Everything inside its tenant but its plan, its quotas and its existence.
    TenantAdmin,
    /// Reads inside its tenant.
    TenantViewer,
}

/// The tenant of a tenant's key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WhoamiTenant {
    /// `ten_…`
    #[schema(value_type = String)]
    pub id: TenantId,
    /// Its slug.
    #[schema(value_type = String)]
    pub slug: TenantSlug,
}

impl CreatedApiKey {
    /// This key with this secret.
    pub const fn new(key: ApiKeyDetails, secret: Secret) -> Self {
        Self { key, secret }
    }
}

impl NewApiKey {
    /// A key of an organization with the role `backend`.
    pub fn backend(name: impl Into<String>) -> Self {
        Self {
            scopes: Some(BACKEND_SCOPES.iter().map(ToString::to_string).collect()),
            ..Self::new(name, Role::TenantAdmin)
        }
    }

    /// With all scopes of the role, for ever.
    pub fn new(name: impl Into<String>, role: Role) -> Self {
        Self {
            name: name.into(),
            role,
            scopes: None,
            expires_at: None,
        }
    }
}

impl WhoamiOrganization {
    /// The organization with this id and slug.
    pub const fn new(id: OrganizationId, slug: String) -> Self {
        Self { id, slug }
    }
}
