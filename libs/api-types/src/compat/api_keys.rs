//! API keys, for programs that were written for 0.1.0. New programs use [`api_key_details`](crate::api_key_details).

use serde::{Deserialize, Serialize};
use tessera_tenancy::{ApiKeyId, KeyId, TenantId};
use time::OffsetDateTime;
use utoipa::ToSchema;

pub use crate::api_key_details::Role;
use crate::api_key_details::{ApiKeyDetails, NewApiKey};
use crate::named::DisplayName;
use crate::secret::Secret;

/// An API key without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApiKey {
    /// `key_…`
    #[schema(value_type = String)]
    pub id: ApiKeyId,
    /// Its name for people.
    pub name: String,
    /// What it may do.
    pub role: Role,
    /// The public part of its text: `tsk_<key id>_…`.
    #[schema(value_type = String)]
    pub key_id: KeyId,
    /// The only tenant it may see; null for a platform key.
    #[schema(value_type = Option<String>)]
    pub tenant: Option<TenantId>,
    /// Its number: the `ETag`.
    pub revision: u64,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// In the answer to a write: the newest configuration revision. Nodes are not told of API keys,
    /// so there is nothing to wait for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// An API key with its secret: the answer to creating it. Shown once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApiKeyWithSecret {
    /// The key.
    #[serde(flatten)]
    pub key: ApiKey,
    /// What the program sends: `Authorization: Bearer tsk_…`.
    pub secret: Secret,
}

/// `POST /v1/tenants/{tenant}/api-keys` and `POST /v1/platform/api-keys`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"name": "ci", "role": "tenant-admin"})))]
pub struct ApiKeyCreate {
    /// For people. 1 to 128 characters.
    #[schema(value_type = DisplayName)]
    pub name: String,
    /// `tenant-admin` or `tenant-viewer` under a tenant, `platform-admin` or `platform-viewer` under
    /// the platform.
    pub role: Role,
}

impl From<ApiKey> for ApiKeyDetails {
    /// With all scopes of its role, for ever.
    fn from(key: ApiKey) -> Self {
        Self {
            id: key.id,
            name: key.name,
            role: key.role,
            scopes: None,
            key_id: key.key_id,
            tenant: key.tenant,
            organization: None,
            revision: key.revision,
            created_at: key.created_at,
            created_by: None,
            expires_at: None,
            last_used_at: None,
            config_revision: key.config_revision,
        }
    }
}

impl From<ApiKeyCreate> for NewApiKey {
    fn from(create: ApiKeyCreate) -> Self {
        Self::new(create.name, create.role)
    }
}
