//! Lets in a newcomer whose provider is bound to no organization: by sign-up, or else by an invitation.

use tessera_api_types::ErrorCode;
use tessera_domain::sign_up::SignUpRules;
use tessera_store::{InvitedRole, LinkRow, Tx, UserRow};

use crate::error::ApiError;
use crate::oidc::person::{EmailTrust, Person};
use crate::people::members::{self, Bound};
use crate::people::sign_up;
use crate::request::audit::Audit;
use crate::request::visitor::Visitor;
use crate::shape::people as shape;

/// Gives a user who was just created an organization, or refuses the user.
pub(super) async fn admit(
    tx: &mut Tx,
    visitor: &Visitor,
    person: &Person,
    user: &UserRow,
    organization_name: &str,
) -> Result<(), ApiError> {
    let rules = tx.sign_up_rules().await?.rules;
    // Anybody can invite any address. So an invitation never takes the place of a sign-up that is possible.
    if let Err(refusal) = check_sign_up(&rules, person, user) {
        let invitation = tx.newest_invitation_of(&user.email).await?.ok_or(refusal)?;
        if person.email_trust != EmailTrust::Verified {
            let detail = "the identity provider has not verified your email; use your invitation link instead";
            return Err(ApiError::new(ErrorCode::SignUpClosed, detail));
        }
        return accept(tx, visitor, user, &invitation).await;
    }
    sign_up::count_for_address(tx, visitor).await?;
    sign_up::count_for_installation(tx, &rules).await?;
    sign_up::create_organization(tx, visitor, rules, user, organization_name).await
}

fn check_sign_up(rules: &SignUpRules, person: &Person, user: &UserRow) -> Result<(), ApiError> {
    rules.admit(&user.email)?;
    let domains = &rules.mail_domains;
    let is_hosted_there = person
        .hosted_domain
        .as_ref()
        .is_none_or(|domain| domains.contains(domain));
    if domains.is_empty() || (person.email_trust == EmailTrust::Verified && is_hosted_there) {
        return Ok(());
    }
    let detail = format!(
        "sign-up is open only to some domains, and the identity provider does not confirm that your account belongs to {}",
        user.email.domain()
    );
    Err(ApiError::new(ErrorCode::SignUpClosed, detail))
}

async fn accept(
    tx: &mut Tx,
    visitor: &Visitor,
    user: &UserRow,
    invitation: &LinkRow,
) -> Result<(), ApiError> {
    // A role of the platform takes the link itself, which the new user can open now.
    let Some(InvitedRole::Member(organization, role)) = invitation.purpose.invited_role() else {
        return Ok(());
    };
    let bound = if invitation.is_from_platform {
        Bound::Unlimited
    } else {
        Bound::ByLimit
    };
    let member = members::join(tx, organization, user.id, role, bound).await?;
    if !tx.delete_link(invitation.id).await? {
        let detail = "your invitation was revoked";
        return Err(ApiError::new(ErrorCode::LinkExpired, detail));
    }
    let audit = Audit::of("members", &user.email).after(&member.as_ref().map(shape::member));
    visitor
        .record(tx, user, audit.in_organization(organization))
        .await
}
