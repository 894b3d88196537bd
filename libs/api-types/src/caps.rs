//! Caps: upper bounds that an organization puts on the limits of its own tenants.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::named::{Caps, CapsChanges};
use crate::page::Applied;

/// The caps of a tenant. The lowest of its quota, its template's cap and its own cap applies.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TenantCaps {
    /// Its own, by name of the quota.
    pub caps: BTreeMap<String, u64>,
    /// Those of its template, by name of the quota.
    pub template_caps: BTreeMap<String, u64>,
    /// The number in the `ETag`, which is that of its quotas.
    pub revision: u64,
    /// The number of the configuration change that nodes get for them.
    pub config_revision: u64,
    /// After a write with `?wait=applied`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied: Option<Applied>,
}

/// `PUT /v1/tenants/{tenant}/caps`: these are all of the tenant's own caps.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"caps": {"connections": 100}})))]
#[non_exhaustive]
pub struct CapsPut {
    /// By name of the quota.
    #[schema(value_type = Caps)]
    pub caps: BTreeMap<String, u64>,
}

/// `PATCH /v1/tenants/{tenant}/caps`: a cap that is absent stays, and one that is null is removed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"caps": {"connections": 100}})))]
#[non_exhaustive]
pub struct CapsPatch {
    /// By name of the quota.
    #[schema(value_type = CapsChanges)]
    pub caps: BTreeMap<String, Option<u64>>,
}
