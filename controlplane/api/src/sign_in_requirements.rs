//! Decides which roles of its user a session lacks, because of how the user has signed in.

use tessera_api_types::{ErrorCode, SignInRequirement, UnmetRequirement};
use tessera_store::{MembershipRow, SessionFacts};

use crate::error::ApiError;

/// The first requirement that keeps a session from the rights of a membership.
pub(crate) fn unmet_in(
    membership: &MembershipRow,
    facts: &SessionFacts,
) -> Option<UnmetRequirement> {
    let mut unmet = unmet_provider(membership, facts)?;
    unmet.organization = Some(membership.organization);
    unmet.slug = Some(membership.slug.clone());
    unmet.name = Some(membership.name.clone());
    Some(unmet)
}

fn unmet_provider(membership: &MembershipRow, facts: &SessionFacts) -> Option<UnmetRequirement> {
    let provider = membership.required_provider.as_ref()?;
    if facts.came_through_provider_of(membership.organization) {
        return None;
    }
    let detail = format!(
        "the organization {} requires its identity provider: sign in through {provider} in the console",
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
