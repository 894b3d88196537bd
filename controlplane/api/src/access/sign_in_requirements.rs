//! Decides which roles of its user a session lacks, because of how the user has signed in.

use tessera_api_types::{ErrorCode, SignInRequirement, UnmetRequirement};
use tessera_store::{MembershipRow, SessionFacts, StoreError, Tx, UserRow};

use crate::error::ApiError;

/// The first requirement that keeps a session from the rights of a membership.
pub(crate) fn unmet_in(
    membership: &MembershipRow,
    user: &UserRow,
    facts: &SessionFacts,
) -> Option<UnmetRequirement> {
    let mut unmet = unmet_provider(membership, facts)
        .or_else(|| unmet_second_factor(membership, user, facts))?;
    unmet.organization = Some(membership.organization);
    unmet.slug = Some(membership.slug.clone());
    unmet.name = Some(membership.name.clone());
    Some(unmet)
}

/// The requirement that keeps a session from its user's role of the platform.
pub(crate) async fn unmet_on_platform(
    tx: &mut Tx,
    user: &UserRow,
    facts: &SessionFacts,
) -> Result<Option<UnmetRequirement>, StoreError> {
    if user.platform_role.is_none() || user.has_second_factor || facts.only_organization.is_some() {
        return Ok(None);
    }
    let is_required = tx.second_factor_settings().await?.is_required_for_staff;
    Ok(is_required.then(|| second_factor_required_by("a platform role")))
}

/// An organization's own provider decides which factors its people need.
fn unmet_second_factor(
    membership: &MembershipRow,
    user: &UserRow,
    facts: &SessionFacts,
) -> Option<UnmetRequirement> {
    let is_met = user.has_second_factor || facts.came_through_provider_of(membership.organization);
    (membership.requires_second_factor && !is_met)
        .then(|| second_factor_required_by(&format!("the organization {}", membership.slug)))
}

fn second_factor_required_by(whom: &str) -> UnmetRequirement {
    let detail = format!("{whom} requires two-factor authentication: set it up in the console");
    UnmetRequirement::new(SignInRequirement::SecondFactor, detail)
}

fn unmet_provider(membership: &MembershipRow, facts: &SessionFacts) -> Option<UnmetRequirement> {
    let provider = membership.required_provider.as_ref()?;
    if facts.came_through_provider_of(membership.organization) {
        return None;
    }
    let detail = format!(
        "the organization {} requires single sign-on: sign in through {provider} in the console",
        membership.slug
    );
    let mut unmet = UnmetRequirement::new(SignInRequirement::IdentityProvider, detail);
    unmet.provider = Some(provider.clone());
    Some(unmet)
}

impl From<&UnmetRequirement> for ApiError {
    fn from(unmet: &UnmetRequirement) -> Self {
        Self::new(ErrorCode::SignInRequirementUnmet, unmet.detail.clone())
    }
}
