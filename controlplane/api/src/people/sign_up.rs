//! The steps that sign-up by mail and sign-up through an identity provider share.

use tessera_api_types::ErrorCode;
use tessera_domain::sign_up::{SIGN_UPS_PER_ADDRESS, SignUpRefused, SignUpRules, slugs_for};
use tessera_domain::{EmailAddress, MemberRole, OrganizationLimits};
use tessera_store::{CreateOrganizationError, OrganizationNew, OrganizationRow, Tx, UserRow};
use tessera_tenancy::OrganizationId;

use crate::error::ApiError;
use crate::people::members::{self, Bound};
use crate::people::passwords::address_subject;
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::visitor::Visitor;
use crate::shape;

/// Returns the operator's rules, if they let the owner of this address sign up.
pub(crate) async fn admit(tx: &mut Tx, email: &EmailAddress) -> Result<SignUpRules, ApiError> {
    let rules = tx.sign_up_rules().await?.rules;
    rules.admit(email)?;
    Ok(rules)
}

/// Counts a sign-up for the visitor's network address.
pub(crate) async fn count_for_address(tx: &mut Tx, visitor: &Visitor) -> Result<(), ApiError> {
    let address = address_subject(&visitor.app, visitor.address);
    let counted = tx
        .count_attempt(
            "sign_up_from_address",
            address.as_bytes(),
            SIGN_UPS_PER_ADDRESS,
        )
        .await?;
    counted.map(drop).map_err(|retry_after| {
        let most = SIGN_UPS_PER_ADDRESS.count;
        ApiError::rate_limited(
            format!("your IP address has reached its limit of {most} sign-ups per day"),
            retry_after,
        )
    })
}

/// Counts a sign-up for the whole installation.
pub(crate) async fn count_for_installation(
    tx: &mut Tx,
    rules: &SignUpRules,
) -> Result<(), ApiError> {
    let counted = tx.count_attempt("sign_up", &[], rules.allowance()).await?;
    counted.map(drop).map_err(|retry_after| {
        let most = rules.sign_ups_per_day;
        ApiError::rate_limited(
            format!("this installation has reached its limit of {most} sign-ups per day"),
            retry_after,
        )
    })
}

/// Whether an account may sign up as a newcomer does, because it has no role anywhere.
pub(crate) async fn is_former_member(tx: &mut Tx, user: &UserRow) -> Result<bool, ApiError> {
    Ok(!user.is_blocked
        && user.platform_role.is_none()
        && tx.memberships(user.id).await?.is_empty())
}

/// Signs up a locked former member who has come through a provider of no organization. Only the name for an organization tells
/// this from a sign-in. The address must be verified, because the operator admits by its domain. Whoever may not sign up
/// now is only signed in.
pub(crate) async fn again_at_provider(
    tx: &mut Tx,
    visitor: &Visitor,
    user: &UserRow,
    organization_name: Option<&str>,
) -> Result<(), ApiError> {
    let Some(name) = organization_name else {
        return Ok(());
    };
    let rules = tx.sign_up_rules().await?.rules;
    let is_admitted = user.is_email_verified && rules.admit(&user.email).is_ok();
    if !is_admitted || !is_former_member(tx, user).await? {
        return Ok(());
    }
    let counting = async {
        count_for_address(tx, visitor).await?;
        count_for_installation(tx, &rules).await
    };
    let counted = counting.await;
    match counted {
        Ok(()) => create_organization(tx, visitor, rules, user, name).await,
        Err(error) if error.refusal().code == ErrorCode::RateLimited => Ok(()),
        Err(error) => Err(error),
    }
}

/// Creates the organization of a user who signs up, and who becomes its owner.
pub(crate) async fn create_organization(
    tx: &mut Tx,
    visitor: &Visitor,
    rules: SignUpRules,
    owner: &UserRow,
    name: &str,
) -> Result<(), ApiError> {
    let limits = OrganizationLimits {
        plans: rules.plans(),
        ..OrganizationLimits::default()
    };
    let organization = insert_with_free_slug(tx, name, limits).await?;
    let (id, audit) = (
        organization.id,
        Audit::of("organizations", &organization.slug),
    );
    let audit = audit.after(&shape::organization(organization, None));
    visitor.record(tx, owner, audit.in_organization(id)).await?;
    join(tx, visitor, id, owner, MemberRole::Owner).await
}

/// Makes the user that a visitor has turned out to be a member with at least this role.
pub(crate) async fn join(
    tx: &mut Tx,
    visitor: &Visitor,
    organization: OrganizationId,
    user: &UserRow,
    role: MemberRole,
) -> Result<(), ApiError> {
    let Some(member) = members::join(tx, organization, user.id, role, Bound::ByLimit).await? else {
        return Ok(());
    };
    let audit = Audit::of("members", &user.email).after(&shape::people::member(&member));
    visitor
        .record(tx, user, audit.in_organization(organization))
        .await
}

async fn insert_with_free_slug(
    tx: &mut Tx,
    name: &str,
    limits: OrganizationLimits,
) -> Result<OrganizationRow, ApiError> {
    let slugs: Vec<_> = slugs_for(name, random_bytes()?).collect();
    for slug in slugs {
        let new = OrganizationNew {
            id: OrganizationId::from_bytes(random_bytes()?),
            slug,
            name: name.to_owned(),
            limits: limits.clone(),
        };
        match tx.create_organization(&new).await {
            Ok(row) => return Ok(row),
            Err(CreateOrganizationError::SlugTaken) => {}
            Err(CreateOrganizationError::Store(error)) => return Err(error.into()),
        }
    }
    let detail =
        "the organization could not be created, because its generated slug is taken; try again";
    Err(ApiError::new(ErrorCode::SlugTaken, detail))
}

impl From<SignUpRefused> for ApiError {
    fn from(refused: SignUpRefused) -> Self {
        Self::new(ErrorCode::SignUpClosed, refused.to_string())
    }
}
