//! The rules for joining an organization, for giving roles in it, and for leaving it.

use tessera_api_types::ErrorCode;
use tessera_domain::user::MEMBERSHIPS_MAX;
use tessera_domain::{Actor, MemberRole, Scope};
use tessera_store::{MemberRow, OrganizationRow, Tx};
use tessera_tenancy::{OrganizationId, UserId};

use crate::access::caller::Caller;
use crate::error::ApiError;

/// Whether the limit `members` of an organization applies. It does not bind the platform.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bound {
    ByLimit,
    Unlimited,
}

/// Makes a user a member with at least this role. `None`: the user was that already. It needs the view of the platform.
pub(crate) async fn join(
    tx: &mut Tx,
    organization: OrganizationId,
    user: UserId,
    role: MemberRole,
    bound: Bound,
) -> Result<Option<MemberRow>, ApiError> {
    tx.lock_user(user).await?;
    let locked = tx.lock_organization(organization).await?;
    let locked =
        locked.ok_or_else(|| ApiError::no_such("organization", &organization.to_string()))?;
    match tx.member(organization, user).await? {
        Some(member) if member.role >= role => return Ok(None),
        Some(_) => {}
        None => {
            check_room(tx, &locked, bound).await?;
            if tx.memberships(user).await?.len() >= MEMBERSHIPS_MAX as usize {
                let detail = format!(
                    "a user can be a member of at most {MEMBERSHIPS_MAX} organizations; leave one first"
                );
                return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
            }
        }
    }
    Ok(Some(tx.put_member(organization, user, role).await?))
}

/// Refuses if a locked organization may have no further member.
pub(crate) async fn check_room(
    tx: &mut Tx,
    organization: &OrganizationRow,
    bound: Bound,
) -> Result<(), ApiError> {
    if let (Bound::ByLimit, Some(limit)) = (bound, organization.limits.members)
        && tx.has_members(organization.id, limit).await?
    {
        let detail = format!(
            "the organization {} has reached its limit of {limit} members",
            organization.slug
        );
        return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
    }
    Ok(())
}

/// Refuses a caller who may not give or take this role in a locked organization: nobody gives more than they have.
pub(crate) async fn require_authority_over(
    tx: &mut Tx,
    caller: &Caller,
    organization: OrganizationId,
    role: MemberRole,
) -> Result<(), ApiError> {
    caller.require_in_organization(organization, role.scopes())?;
    let Actor::User(user) = caller.actor else {
        return Ok(());
    };
    if caller.has_on_platform(Scope::MembersWrite) {
        return Ok(());
    }
    // The caller's role was read before the lock. A member who was removed since must not invite themselves back.
    let own = tx.member(organization, user).await?;
    if own.is_none_or(|own| own.role < role.max(MemberRole::Admin)) {
        let detail = "your role in this organization has just changed";
        return Err(ApiError::new(ErrorCode::Forbidden, detail));
    }
    Ok(())
}

/// Refuses to remove or demote the last owner of a locked organization.
pub(crate) async fn check_not_last_owner(
    tx: &mut Tx,
    organization: &OrganizationRow,
    member: &MemberRow,
) -> Result<(), ApiError> {
    if member.role == MemberRole::Owner && !tx.has_other_owner(organization.id, member.user).await?
    {
        let detail = format!(
            "{} is the last owner of the organization {}",
            member.email, organization.slug
        );
        return Err(ApiError::new(ErrorCode::LastOwner, detail));
    }
    Ok(())
}
