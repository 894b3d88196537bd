//! The name and the links under which the operator offers the product.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::named::{DisplayName, LinkUrl};

/// What the console and mails call the product, and where they link to.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Branding {
    /// The name of the product.
    pub product_name: String,
    /// Its documentation.
    pub documentation_url: Option<String>,
    /// Where customers get help.
    pub support_url: Option<String>,
    /// The terms of service.
    pub terms_url: Option<String>,
    /// The privacy policy.
    pub privacy_url: Option<String>,
    /// The number in its `ETag`.
    pub revision: u64,
    /// In the response to a write: the newest configuration revision. Nodes are not told of the branding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// `PUT /v1/platform/branding`. A link that is left out is removed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"product_name": "Acme Cloud", "support_url": "mailto:help@example.com"})))]
#[non_exhaustive]
pub struct BrandingPut {
    /// The name of the product.
    #[schema(value_type = DisplayName)]
    pub product_name: String,
    /// Its documentation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<LinkUrl>)]
    pub documentation_url: Option<String>,
    /// Where customers get help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<LinkUrl>)]
    pub support_url: Option<String>,
    /// The terms of service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<LinkUrl>)]
    pub terms_url: Option<String>,
    /// The privacy policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<LinkUrl>)]
    pub privacy_url: Option<String>,
}
