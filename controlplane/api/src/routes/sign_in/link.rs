//! `/v1/login/link`: describes a link, or uses it up.
//!
//! The inviter may have seen the link of an invitation, and has chosen its address freely. So an invitation never opens an
//! account that exists: that takes the account's own password or cookie. And only a link that was mailed verifies the
//! address. No link stands in for a second factor.

use std::sync::Arc;

use axum::Json;
use tessera_api_types::{
    ErrorCode, LinkDescription, LinkKind, LinkNeed, LinkToken, LinkUse, Me, Secret,
};
use tessera_domain::{Role, Violation};
use tessera_store::{
    InvitedRole, LinkPurpose, LinkRow, OrganizationRef, SessionFacts, Tx, UserNew, UserRow,
};
use tessera_tenancy::{GeneratedSecret, PasswordHash, SecretKind, UserId};
use utoipa_axum::router::OpenApiRouter;

use crate::access::user_session::SignedIn;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::Body;
use crate::people::members::{self, Bound};
use crate::people::passwords;
use crate::people::reauthentication;
use crate::people::second_factor::{self, Guess};
use crate::people::sign_up;
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::visitor::{OpenedSession, Visitor};
use crate::routes::email_change;
use crate::routing::handler::routes;
use crate::shape::people as shape;

pub(super) fn operations() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(use_link))
        .routes(routes!(describe_link))
}

/// Tells what a link is for and what its use needs, without using it up.
///
/// It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn or is too old
/// gets 410.
#[utoipa::path(post, path = "/v1/login/link/describe", tag = "sign-in", security(()), request_body = LinkToken,
    responses((status = 200, body = LinkDescription, description = "The link can be used")))]
async fn describe_link(
    visitor: Visitor,
    body: Body<LinkToken>,
) -> Result<Json<LinkDescription>, ApiError> {
    let (link, account) = find(&visitor, &body.value.token).await?;
    let kind = match &link.purpose {
        LinkPurpose::EmailChange(_) => LinkKind::EmailChange,
        LinkPurpose::Invitation(_) => LinkKind::Invitation,
        LinkPurpose::PasswordReset(_) => LinkKind::PasswordReset,
        LinkPurpose::SignIn(_) => LinkKind::SignIn,
        LinkPurpose::SignUp { .. } => LinkKind::SignUp,
    };
    let needs = match (&link.purpose, &account) {
        (LinkPurpose::SignIn(_), _) => LinkNeed::Nothing,
        (LinkPurpose::PasswordReset(_), _) | (_, None) => LinkNeed::NewPassword,
        (LinkPurpose::SignUp { .. }, Some(account)) => {
            if is_former_member(&visitor, account).await? {
                LinkNeed::NewPassword
            } else {
                LinkNeed::Nothing
            }
        }
        (LinkPurpose::Invitation(_) | LinkPurpose::EmailChange(_), Some(account)) => {
            match session_of(&visitor, &link, account).await? {
                Some(_) => LinkNeed::Nothing,
                None => LinkNeed::CurrentPassword,
            }
        }
    };
    let mut shown = LinkDescription::new(kind, link.email.to_string(), needs, link.expires_at);
    shown.organization_name = organization_name(&visitor, &link.purpose).await?;
    shown.role = link
        .purpose
        .invited_role()
        .map(|role| role.as_str().to_owned());
    // An inviter who has the token learns this from `use_link` too. Nothing else is told of the account.
    shown.account_exists = account.is_some();
    Ok(Json(shown))
}

/// Uses the link of an invitation, a password reset, a sign-up, a sign-in or a new address, and signs its user in.
///
/// It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn or is too old
/// gets 410. A request that is refused does not use the link up. A user with a second factor also needs `second_factor_code`,
/// unless the link accepts the account's cookie: without it, the response is 401 `second_factor_needed`.
///
/// An invitation lasts seven days, the link of a sign-up one day, and all others one hour.
#[utoipa::path(post, path = "/v1/login/link", tag = "sign-in", security(()), request_body = LinkUse,
    extensions(("x-repeatable" = json!(false))),
    responses((status = 200, body = Me, description = "Signed in", headers(("Set-Cookie"), ("ETag")))))]
async fn use_link(visitor: Visitor, body: Body<LinkUse>) -> Result<OpenedSession, ApiError> {
    let body = body.value;
    let (link, account) = find(&visitor, &body.token).await?;
    let proof = match (&link.purpose, &account) {
        (LinkPurpose::SignIn(user), _) => Proof::Link(*user),
        (LinkPurpose::PasswordReset(user), _) => {
            Proof::Reset(*user, new_password(&visitor, &body).await?)
        }
        (LinkPurpose::Invitation(_) | LinkPurpose::EmailChange(_), Some(account)) => {
            prove_account(&visitor, &link, account, &body).await?
        }
        (LinkPurpose::EmailChange(_), None) => return Err(expired()),
        (LinkPurpose::SignUp { .. }, Some(account)) => {
            if !is_former_member(&visitor, account).await? {
                return Err(email_taken());
            }
            // Such a link is always mailed, so it proves as much as that of a reset.
            Proof::Reset(account.id, new_password(&visitor, &body).await?)
        }
        (LinkPurpose::Invitation(_) | LinkPurpose::SignUp { .. }, None) => {
            Proof::NewAccount(UserNew {
                id: UserId::from_bytes(random_bytes()?),
                email: link.email.clone(),
                is_email_verified: link.is_mailed,
                password: Some(new_password(&visitor, &body).await?),
                name: body
                    .name
                    .unwrap_or_else(|| link.email.local_part().to_owned()),
            })
        }
    };
    let guess = match account.filter(|_| !matches!(proof, Proof::Session(_))) {
        Some(account) => {
            Guess::count_if_needed(&visitor.app, &account, body.second_factor_code.as_ref()).await?
        }
        None => None,
    };
    let using = visitor.clone();
    visitor
        .transaction(|tx| Box::pin(async move { apply(tx, &using, &link, proof, guess).await }))
        .await
}

/// Why the visitor may act for the account with the link's address. Passwords are hashed to find that out, so it is known
/// before the transaction begins.
enum Proof {
    /// There is no such account yet.
    NewAccount(UserNew),
    /// The link is for signing in.
    Link(UserId),
    /// The link is for setting its password.
    Reset(UserId, PasswordHash),
    /// The visitor knows its password.
    Password(UserRow),
    /// The visitor has its cookie.
    Session(SignedIn),
}

/// The link of a token, and the account that has its address or is to get it.
async fn find(visitor: &Visitor, token: &Secret) -> Result<(LinkRow, Option<UserRow>), ApiError> {
    let token =
        GeneratedSecret::parse(SecretKind::Link, token.expose().trim()).map_err(|error| {
            ApiError::new(
                ErrorCode::LinkExpired,
                format!("invalid link token (it should begin with tsl_): {error}"),
            )
        })?;
    let app = visitor.app.clone();
    visitor
        .transaction(|tx| {
            Box::pin(async move {
                let found = tx.link_by_key_id(token.key_id()).await?;
                let link = found.filter(|link| {
                    app.server_key
                        .is_digest_of(&link.digest, token.expose().as_bytes())
                });
                let link = link.ok_or_else(expired)?;
                let account = if let LinkPurpose::EmailChange(user) = link.purpose {
                    tx.user(user).await?
                } else {
                    tx.user_by_email(&link.email).await?
                };
                Ok((link, account))
            })
        })
        .await
}

async fn is_former_member(visitor: &Visitor, account: &UserRow) -> Result<bool, ApiError> {
    let account = account.clone();
    visitor
        .transaction(|tx| Box::pin(async move { sign_up::is_former_member(tx, &account).await }))
        .await
}

async fn organization_name(
    visitor: &Visitor,
    purpose: &LinkPurpose,
) -> Result<Option<String>, ApiError> {
    if let LinkPurpose::SignUp { organization_name } = purpose {
        return Ok(Some(organization_name.clone()));
    }
    let Some(id) = purpose.invited_role().and_then(InvitedRole::organization) else {
        return Ok(None);
    };
    let found = visitor.transaction(move |tx| {
        Box::pin(async move { Ok(tx.organization(&OrganizationRef::Id(id)).await?) })
    });
    Ok(Some(found.await?.ok_or_else(expired)?.name))
}

/// The visitor's session, if it is one of this account and reaches what the link invites to.
async fn session_of(
    visitor: &Visitor,
    link: &LinkRow,
    account: &UserRow,
) -> Result<Option<SignedIn>, ApiError> {
    let invited_to = link
        .purpose
        .invited_role()
        .and_then(InvitedRole::organization);
    let is_its_own = |session: &SignedIn| {
        session.user.id == account.id
            && session
                .facts
                .only_organization
                .is_none_or(|only| Some(only) == invited_to)
    };
    Ok(visitor.signed_in().await?.filter(is_its_own))
}

async fn new_password(visitor: &Visitor, body: &LinkUse) -> Result<PasswordHash, ApiError> {
    let missing = || {
        Violation::new(
            "/password",
            "missing",
            "is required: this link sets a password",
        )
    };
    let password = body.password.as_ref().ok_or_else(missing)?;
    passwords::hash(&visitor.app, visitor.address, password).await
}

async fn prove_account(
    visitor: &Visitor,
    link: &LinkRow,
    account: &UserRow,
    body: &LinkUse,
) -> Result<Proof, ApiError> {
    if let Some(signed_in) = session_of(visitor, link, account).await? {
        visitor.about.set_sponsor(signed_in.sponsor.as_ref());
        return Ok(Proof::Session(signed_in));
    }
    let password = body.password.as_ref().ok_or_else(account_exists)?;
    let checked = passwords::check(&visitor.app, visitor.address, &account.email, password).await?;
    checked.map(Proof::Password).ok_or_else(account_exists)
}

async fn apply(
    tx: &mut Tx,
    visitor: &Visitor,
    link: &LinkRow,
    proof: Proof,
    guess: Option<Guess>,
) -> Result<OpenedSession, ApiError> {
    let before = lock_account(tx, visitor, link, &proof).await?;
    // A link that was mailed while the address changed has escaped the deletion of the others.
    if before.email != link.email && link.purpose != LinkPurpose::EmailChange(before.id) {
        return Err(expired());
    }
    let session = if let Proof::Session(signed_in) = &proof {
        Some((signed_in.session, signed_in.facts.clone()))
    } else {
        second_factor::check_sign_in(tx, visitor, &before, guess).await?;
        None
    };
    let mut user = before.clone();
    user.is_email_verified |= link.is_mailed;
    match &link.purpose {
        LinkPurpose::EmailChange(_) => {
            email_change::apply(tx, visitor, &mut user, &link.email).await?;
        }
        LinkPurpose::Invitation(role) => accept(tx, visitor, link, *role, &mut user).await?,
        LinkPurpose::SignUp { organization_name } => {
            if !sign_up::is_former_member(tx, &before).await? {
                return Err(email_taken());
            }
            // Whoever has claimed this address without proof must not keep a way into the new customer's account.
            if !before.is_email_verified {
                tx.confine_identities(user.id).await?;
            }
            let rules = sign_up::admit(tx, &user.email).await?;
            sign_up::create_organization(tx, visitor, rules, &user, organization_name).await?;
        }
        // Somebody else may have made an account with this address, and must not keep a way into it. The provider of an
        // organization goes on opening that organization, and nothing else.
        LinkPurpose::PasswordReset(_) if !before.is_email_verified => {
            tx.confine_identities(user.id).await?;
        }
        LinkPurpose::PasswordReset(_) | LinkPurpose::SignIn(_) => {}
    }
    // After the organization is locked: whoever removes a member deletes links in this order too.
    use_up(tx, link).await?;
    if let Proof::Reset(_, hash) = proof {
        user.password = Some(hash);
        passwords::revoke_former(tx, &visitor.app, &user, None).await?;
        visitor
            .record(tx, &user, Audit::of("passwords", &user.email))
            .await?;
    }
    if user != before {
        user = tx.save_user(&user).await?;
        tx.shorten_user_sessions(&user).await?;
        let audit = Audit::of("users", &user.email)
            .before(&shape::user(&before))
            .after(&shape::user(&user));
        visitor.record(tx, &user, audit).await?;
    }
    match session {
        // A new session would let a cookie outlive the sign-in that it came from.
        Some((session, facts)) => Ok(OpenedSession::existing(
            SignedIn::read(tx, session, user, facts).await?,
        )),
        None => {
            let facts = SessionFacts {
                sponsor: link.session_sponsor(),
                ..SessionFacts::default()
            };
            visitor.open_session(tx, user.id, facts).await
        }
    }
}

/// Locks the account for which the visitor may act, or creates it.
async fn lock_account(
    tx: &mut Tx,
    visitor: &Visitor,
    link: &LinkRow,
    proof: &Proof,
) -> Result<UserRow, ApiError> {
    match proof {
        Proof::NewAccount(new) => create_account(tx, visitor, link, new).await,
        Proof::Link(user) | Proof::Reset(user, _) => tx.lock_user(*user).await?.ok_or_else(expired),
        Proof::Password(checked) => passwords::lock_checked(tx, checked)
            .await?
            .ok_or_else(account_exists),
        Proof::Session(signed_in) => reauthentication::lock_account(tx, signed_in).await,
    }
}

async fn create_account(
    tx: &mut Tx,
    visitor: &Visitor,
    link: &LinkRow,
    new: &UserNew,
) -> Result<UserRow, ApiError> {
    let Some(user) = tx.create_user(new).await? else {
        // Another request has just created it, perhaps with this link.
        use_up(tx, link).await?;
        return Err(email_taken());
    };
    let audit = Audit::of("users", &user.email).after(&shape::user(&user));
    visitor.record(tx, &user, audit).await?;
    Ok(user)
}

/// Gives a user the role of an invitation. A higher role stays.
async fn accept(
    tx: &mut Tx,
    visitor: &Visitor,
    link: &LinkRow,
    role: InvitedRole,
    user: &mut UserRow,
) -> Result<(), ApiError> {
    match role {
        InvitedRole::Platform(_) if user.platform_role == Some(Role::PlatformAdmin) => {}
        InvitedRole::Platform(role) => user.platform_role = Some(role),
        InvitedRole::Member(organization, role) => {
            let bound = if link.is_from_platform {
                Bound::Unlimited
            } else {
                Bound::ByLimit
            };
            if let Some(mut member) = members::join(tx, organization, user.id, role, bound).await? {
                member.is_email_verified = user.is_email_verified;
                let audit = Audit::of("members", &user.email).after(&shape::member(&member));
                visitor
                    .record(tx, user, audit.in_organization(organization))
                    .await?;
            }
        }
    }
    Ok(())
}

async fn use_up(tx: &mut Tx, link: &LinkRow) -> Result<(), ApiError> {
    tx.delete_link(link.id)
        .await?
        .then_some(())
        .ok_or_else(expired)
}

fn expired() -> ApiError {
    ApiError::new(
        ErrorCode::LinkExpired,
        "this link has expired, was revoked or was already used",
    )
}

fn account_exists() -> ApiError {
    ApiError::unauthenticated(
        "this link is for an existing account: enter its current password, or sign in as that user first",
    )
}

fn email_taken() -> ApiError {
    ApiError::new(
        ErrorCode::EmailTaken,
        "an account with this email already exists: sign in, or reset your password",
    )
}
