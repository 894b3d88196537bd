//! Who the caller is, for programs that were written for 0.1.0. New programs use [`api_key_details`](crate::api_key_details).

use serde::{Deserialize, Serialize};
use tessera_tenancy::ApiKeyId;
use utoipa::ToSchema;

pub use crate::api_key_details::WhoamiTenant;
use crate::api_key_details::{Role, WhoamiDetails};

/// `GET /v1/whoami`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Whoami {
    /// The API key of this request.
    #[schema(value_type = String)]
    pub api_key: ApiKeyId,
    /// Its name for people.
    pub name: String,
    /// Its role.
    pub role: Role,
    /// What the role may do, in order: `credentials:write`, …
    pub scopes: Vec<String>,
    /// The only tenant it may see; null for a platform key.
    pub tenant: Option<WhoamiTenant>,
}

impl From<Whoami> for WhoamiDetails {
    /// Without an organization and an expiry.
    fn from(whoami: Whoami) -> Self {
        Self {
            api_key: whoami.api_key,
            name: whoami.name,
            role: whoami.role,
            scopes: whoami.scopes,
            tenant: whoami.tenant,
            organization: None,
            expires_at: None,
        }
    }
}
