//! From the rows of people to the shapes of the API.

use tessera_api_types as shape;
use tessera_domain::{MemberRole, Role};
use tessera_store::{InvitedRole, LinkRow, MemberRow, MembershipRow, UserRow, UserSessionRow};
use tessera_tenancy::UserSessionId;

use crate::access::user_session::SignedIn;

pub(crate) fn user(row: &UserRow) -> shape::User {
    let mut user = shape::User::new(
        row.id,
        row.email.to_string(),
        row.name.clone(),
        row.revision,
        row.created_at,
    );
    user.email_verified = row.is_email_verified;
    user.has_password = row.password.is_some();
    user.platform_role = row.platform_role.and_then(platform_role);
    user.has_second_factor = row.has_second_factor;
    user.blocked = row.is_blocked;
    user
}

pub(crate) fn me(signed_in: &SignedIn) -> shape::Me {
    let role = signed_in.platform_role();
    let mut user = user(&signed_in.user);
    user.platform_role = role.and_then(platform_role);
    let scopes = role.map(|role| role.scopes().names()).unwrap_or_default();
    let mut me = shape::Me::new(
        user,
        scopes,
        signed_in.memberships.iter().map(membership).collect(),
    );
    me.unmet_requirements.clone_from(&signed_in.unmet);
    me
}

fn membership(row: &MembershipRow) -> shape::Membership {
    shape::Membership::new(
        row.organization,
        row.slug.clone(),
        row.name.clone(),
        member_role(row.role),
        row.role.scopes().names(),
    )
}

pub(crate) fn member(row: &MemberRow) -> shape::Member {
    let mut member = shape::Member::new(
        row.user,
        row.email.to_string(),
        row.name.clone(),
        member_role(row.role),
        row.revision,
        row.created_at,
    );
    member.has_second_factor = row.has_second_factor;
    member.email_verified = row.is_email_verified;
    member
}

pub(crate) fn user_session(row: UserSessionRow, current: UserSessionId) -> shape::UserSession {
    let mut session = shape::UserSession::new(
        row.id,
        row.address,
        row.user_agent,
        row.created_at,
        row.expires_at,
    );
    session.current = row.id == current;
    session.last_used_at = row.last_used_at;
    session
}

pub(crate) fn invitation(row: &LinkRow) -> shape::Invitation {
    let role = row.purpose.invited_role().map(InvitedRole::as_str);
    let mut invitation = shape::Invitation::new(
        row.id,
        row.email.to_string(),
        role.unwrap_or_default().to_owned(),
        row.revision,
        row.created_at,
        row.expires_at,
    );
    invitation.mailed = row.is_mailed;
    invitation
}

const fn member_role(role: MemberRole) -> shape::MemberRole {
    match role {
        MemberRole::Viewer => shape::MemberRole::Viewer,
        MemberRole::Developer => shape::MemberRole::Developer,
        MemberRole::Admin => shape::MemberRole::Admin,
        MemberRole::Owner => shape::MemberRole::Owner,
    }
}

pub(crate) const fn member_role_of(role: shape::MemberRole) -> MemberRole {
    match role {
        shape::MemberRole::Viewer => MemberRole::Viewer,
        shape::MemberRole::Developer => MemberRole::Developer,
        shape::MemberRole::Admin => MemberRole::Admin,
        shape::MemberRole::Owner => MemberRole::Owner,
    }
}

const fn platform_role(role: Role) -> Option<shape::PlatformRole> {
    match role {
        Role::PlatformAdmin => Some(shape::PlatformRole::Admin),
        Role::PlatformViewer => Some(shape::PlatformRole::Viewer),
        Role::TenantAdmin | Role::TenantViewer => None,
    }
}

pub(crate) const fn platform_role_of(role: shape::PlatformRole) -> Role {
    match role {
        shape::PlatformRole::Admin => Role::PlatformAdmin,
        shape::PlatformRole::Viewer => Role::PlatformViewer,
    }
}
