//! `/v1/me/email`: gives the user who is calling another email address.
//!
//! The link goes to an address that may be mistyped. So it opens nothing by itself: it needs the account's password or cookie.

use axum::Extension;
use axum::response::Response;
use tessera_api_types::{EmailChange, EmailChangeRequest, ErrorCode};
use tessera_domain::sign_up::mailbox_of;
use tessera_domain::user::{EMAIL_CHANGE_MAILS, check_email};
use tessera_domain::{EmailAddress, Violation};
use tessera_store::{LinkPurpose, LinkRequest, Tx, UserRow};
use utoipa_axum::router::OpenApiRouter;

use crate::access::client_address::ClientAddress;
use crate::access::user_session::SignedIn;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::Body;
use crate::mail::Mail;
use crate::people::account_notices::{self, Notice};
use crate::people::links;
use crate::people::reauthentication::{lock_account, require_password};
use crate::people::second_factor::Guess;
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::visitor::Visitor;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape::people as shape;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(request_email_change)))
}

/// Mails a link with which the user who is calling confirms a new address.
///
/// Nothing changes until the link is used. It replaces the user's other links that open or change the account. The response does
/// not tell whether another account has the address. A user can ask three times in an hour.
///
/// Using the link needs the account's cookie or password. The former address is told, and all links that were sent to it end.
/// 409 `mail_needed`: the installation sends no email.
#[utoipa::path(post, path = "/v1/me/email", tag = "account", params(WriteParams), request_body = EmailChangeRequest,
    responses((status = 200, body = EmailChange, description = "A mail is on its way to the new address")))]
async fn request_email_change(
    mut write: Write,
    me: SignedIn,
    Extension(address): Extension<ClientAddress>,
    body: Body<EmailChangeRequest>,
) -> Result<Response, ApiError> {
    let (given, app) = (body.value, write.app.clone());
    let email = check_email("/email", &given.email)?;
    if email == me.user.email {
        return Err(Violation::new("/email", "unchanged", "is already your email address").into());
    }
    if !app.mailer.is_on() {
        let detail =
            "email is not configured on this installation, so a new address cannot be confirmed";
        return Err(ApiError::new(ErrorCode::MailNeeded, detail));
    }
    require_password(&app, address, &me, given.current_password.as_ref()).await?;
    let guess = Guess::count_if_needed(&app, &me.user, given.second_factor_code.as_ref()).await?;
    write.renew_deadline();
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let user = lock_account(tx, &me).await?;
                if let Some(guess) = guess {
                    guess.accept(tx, &app, user.id).await?;
                }
                count_mail(tx, &app, &user, &email).await?;
                let shown = mail_link(tx, &app, &user, email).await?;
                let audit = Audit::of("email-changes", &user.email).after(&shown);
                Ok(Outcome::shown(&shown, tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

/// Gives a locked user the address that a link has confirmed, and ends all that was sent to the former one. The caller saves
/// the user.
pub(super) async fn apply(
    tx: &mut Tx,
    visitor: &Visitor,
    user: &mut UserRow,
    email: &EmailAddress,
) -> Result<(), ApiError> {
    if tx.user_by_email(email).await?.is_some() {
        let detail = "another account already uses this email address";
        return Err(ApiError::new(ErrorCode::EmailTaken, detail));
    }
    tx.delete_links_to(&user.email).await?;
    account_notices::send(tx, &visitor.app, user, Notice::AddressChangedTo(email)).await?;
    // Organizations know their members by address, so each one's log must connect the two.
    for membership in tx.memberships(user.id).await? {
        if let Some(mut member) = tx.member(membership.organization, user.id).await? {
            let audit = Audit::of("members", email).before(&shape::member(&member));
            (member.email, member.is_email_verified) = (email.clone(), true);
            let audit = audit.after(&shape::member(&member));
            visitor
                .record(tx, user, audit.in_organization(membership.organization))
                .await?;
        }
    }
    user.email.clone_from(email);
    Ok(())
}

async fn count_mail(
    tx: &mut Tx,
    app: &App,
    user: &UserRow,
    email: &EmailAddress,
) -> Result<(), ApiError> {
    let mailbox = app.server_key.digest(mailbox_of(email).as_bytes());
    for (kind, subject) in [
        ("email_change_of_account", user.id.as_bytes().as_slice()),
        ("email_change_to_mailbox", mailbox.as_bytes().as_slice()),
    ] {
        if let Err(left) = tx.count_attempt(kind, subject, EMAIL_CHANGE_MAILS).await? {
            let most = EMAIL_CHANGE_MAILS.count;
            let detail = format!(
                "at most {most} confirmation emails per hour can be sent for an account or an address"
            );
            return Err(ApiError::rate_limited(detail, left));
        }
    }
    Ok(())
}

/// Only the mail tells whether the address is free. It has no text that the user has chosen, so it is of no use to a spammer.
async fn mail_link(
    tx: &mut Tx,
    app: &App,
    user: &UserRow,
    email: EmailAddress,
) -> Result<EmailChange, ApiError> {
    let (url, product) = (links::require_public_url(app)?, tx.product_name().await?);
    let is_taken = tx.user_by_email(&email).await?.is_some();
    tx.delete_account_links(user.id, 0).await?;
    let request = LinkRequest {
        email,
        purpose: LinkPurpose::EmailChange(user.id),
        is_mailed: true,
        created_by: None,
    };
    let link = links::issue(tx, &app.server_key, request).await?;
    let mail = Mail::new(
        link.row.email.as_str(),
        format!("Your new email address for {product}"),
    )
    .paragraph(format!(
        "We received a request to move an account on {product} to this address."
    ))
    .paragraph("If you did not make this request, you can ignore this email.");
    let mail = if is_taken {
        mail.paragraph("This address already has an account, so nothing was changed.")
            .button("Sign in", format!("{url}/console/login"))
    } else {
        links::add_to_mail(mail, "Confirm email address", url, &link)
    };
    app.mailer.queue(tx, mail).await?;
    Ok(EmailChange::new(
        link.row.email.to_string(),
        link.row.expires_at,
    ))
}
