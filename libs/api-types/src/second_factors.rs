//! The second factor of a user, and who must have one.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::secret::Secret;

/// The second factor of the user who is calling.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SecondFactor {
    /// Whether a sign-in needs a code.
    pub enabled: bool,
    /// Recovery codes that were not used yet.
    pub recovery_codes_left: u32,
}

/// `POST /v1/me/second-factor/setup`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({})))]
#[non_exhaustive]
pub struct SecondFactorBegin {
    /// The user's password. It is not needed in the first ten minutes after a sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub current_password: Option<Secret>,
}

/// A key for an authenticator app. It is shown only here.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SecondFactorSetup {
    /// The key in Base32, for TOTP with SHA-1, 6 digits and 30 seconds.
    pub secret: Secret,
    /// The same as `otpauth://totp/…`, which apps scan as a QR code.
    pub uri: Secret,
}

/// Shows that the caller has the second factor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"second_factor_code": "123456"})))]
#[non_exhaustive]
pub struct SecondFactorProof {
    /// The 6 digits from the authenticator app, or a recovery code. Each is accepted once.
    pub second_factor_code: Secret,
}

/// Codes that stand in for the authenticator app. They are shown only here.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RecoveryCodes {
    /// Each is accepted once.
    pub recovery_codes: Vec<Secret>,
}

/// Whether an organization requires a second factor.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SecondFactorRequirement {
    /// Whether its members need one. The platform may require it all the same.
    pub required: bool,
    /// The number in its `ETag`, which is that of the organization.
    pub revision: u64,
}

/// `PUT /v1/organizations/{organization}/second-factor`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"required": true})))]
#[non_exhaustive]
pub struct SecondFactorRequirementPut {
    /// Whether its members need a second factor.
    pub required: bool,
}

/// Of whom the platform requires a second factor.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SecondFactorSettings {
    /// Whether a role of the platform needs one.
    pub required_for_staff: bool,
    /// Whether a role in any organization needs one.
    pub required_for_members: bool,
    /// The number in its `ETag`.
    pub revision: u64,
}

/// `PUT /v1/platform/second-factor`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"required_for_staff": true, "required_for_members": false})))]
#[non_exhaustive]
pub struct SecondFactorSettingsPut {
    /// Whether a role of the platform needs a second factor.
    pub required_for_staff: bool,
    /// Whether a role in any organization needs one. Otherwise each organization decides.
    pub required_for_members: bool,
}

impl SecondFactorProof {
    /// With this code.
    pub const fn new(second_factor_code: Secret) -> Self {
        Self { second_factor_code }
    }
}
