//! `/v1/login` and `/v1/logout`: where users sign in and out. `link` has `/v1/login/link`.

mod browser;
mod link;

use std::time::Duration;

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use tessera_api_types::{Me, PasswordResetRequest, SignIn};
use tessera_domain::EmailAddress;
use tessera_domain::user::{FAILURES_PER_ADDRESS, RESET_MAILS, check_email};
use tessera_store::{LinkPurpose, LinkRequest, SessionFacts, Tx};
use utoipa_axum::router::OpenApiRouter;

use crate::access::user_session::COOKIE;
use crate::error::ApiError;
use crate::input::extract::{Body, NoBody};
use crate::mail::Mail;
use crate::people::passwords::wrong_password;
use crate::people::second_factor::{self, Guess};
use crate::people::{links, passwords};
use crate::request::audit::Audit;
use crate::request::visitor::{OpenedSession, Visitor};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(sign_in))
        .routes(routes!(sign_out))
        .routes(routes!(request_password_reset))
        .merge(browser::operations())
        .merge(link::operations());
    Resource::new(operations)
}

/// Signs a user in with a password, and sets the cookie of the new session.
///
/// It needs the header `Origin` with the public URL of the installation. After 10 wrong passwords in 10 minutes for an
/// account, or 50 from a network address, the response is 429. A user with a second factor also needs `second_factor_code`:
/// without it, the right password gets 401 `second_factor_needed`.
///
/// After 5 wrong codes in 10 minutes, or 20 in 24 hours, the response is 429. Wrong recovery codes are counted apart. A code
/// is accepted once. A user has at most 20 sessions: a further one ends the one that was idle longest. 503 `overloaded`: too
/// many passwords wait to be checked.
#[utoipa::path(post, path = "/v1/login", tag = "sign-in", security(()), request_body = SignIn,
    responses((status = 200, body = Me, description = "Signed in", headers(("Set-Cookie"), ("ETag")))))]
async fn sign_in(visitor: Visitor, body: Body<SignIn>) -> Result<OpenedSession, ApiError> {
    let email = check_email("/email", &body.value.email)?;
    let checked = passwords::check(&visitor.app, visitor.address, &email, &body.value.password);
    let checked = checked.await?.ok_or_else(wrong_password)?;
    let code = body.value.second_factor_code.as_ref();
    let guess = Guess::count_if_needed(&visitor.app, &checked, code).await?;
    let opener = visitor.clone();
    visitor
        .transaction(|tx| {
            Box::pin(async move {
                let user = passwords::lock_checked(tx, &checked)
                    .await?
                    .ok_or_else(wrong_password)?;
                second_factor::check_sign_in(tx, &opener, &user, guess).await?;
                opener
                    .open_session(tx, user.id, SessionFacts::default())
                    .await
            })
        })
        .await
}

/// Ends the session whose cookie is sent, and removes the cookie.
///
/// It needs the header `Origin` with the public URL of the installation.
#[utoipa::path(post, path = "/v1/logout", tag = "sign-in", security(()),
    responses((status = 204, description = "Signed out, now or before", headers(("Set-Cookie")))))]
async fn sign_out(visitor: Visitor, _body: NoBody) -> Result<Response, ApiError> {
    if let Some(signed_in) = visitor.signed_in().await? {
        visitor.about.set_sponsor(signed_in.sponsor.as_ref());
        let auditor = visitor.clone();
        let ending = visitor.transaction(|tx| {
            Box::pin(async move {
                tx.delete_user_session(signed_in.session).await?;
                let audit = Audit::of("sessions", signed_in.session);
                auditor.record(tx, &signed_in.user, audit).await
            })
        });
        ending.await?;
    }
    let removal = visitor.public_url.set_cookie(COOKIE, "", Duration::ZERO);
    Ok((StatusCode::NO_CONTENT, [(header::SET_COOKIE, removal)]).into_response())
}

/// Mails a link with which a user sets a new password.
///
/// It needs the header `Origin` with the public URL of the installation. An account gets at most three such mails in an
/// hour. The response is the same whether a mail is sent or not, so it does not tell who has an account.
#[utoipa::path(post, path = "/v1/login/reset", tag = "sign-in", security(()), request_body = PasswordResetRequest,
    responses((status = 202, description = "A mail is on its way, if the account exists and the installation sends mail")))]
async fn request_password_reset(
    visitor: Visitor,
    body: Body<PasswordResetRequest>,
) -> Result<StatusCode, ApiError> {
    let email = check_email("/email", &body.value.email)?;
    if visitor.app.mailer.is_on() {
        let asking = visitor.clone();
        let mailing = visitor
            .transaction(|tx| Box::pin(async move { mail_reset_link(tx, &asking, email).await }));
        mailing.await?;
    }
    Ok(StatusCode::ACCEPTED)
}

async fn mail_reset_link(
    tx: &mut Tx,
    visitor: &Visitor,
    email: EmailAddress,
) -> Result<(), ApiError> {
    let app = &visitor.app;
    let (client, account) = (
        passwords::address_subject(app, visitor.address),
        app.server_key.digest(email.as_str().as_bytes()),
    );
    for (kind, subject, allowance) in [
        ("reset_from_address", client, FAILURES_PER_ADDRESS),
        ("reset_of_account", account, RESET_MAILS),
    ] {
        if tx
            .count_attempt(kind, subject.as_bytes(), allowance)
            .await?
            .is_err()
        {
            return Ok(());
        }
    }
    let Some(user) = tx
        .user_by_email(&email)
        .await?
        .filter(|user| !user.is_blocked)
    else {
        return Ok(());
    };
    let request = LinkRequest {
        email,
        purpose: LinkPurpose::PasswordReset(user.id),
        is_mailed: true,
        created_by: None,
    };
    let link = links::issue(tx, &app.server_key, request).await?;
    let product = tx.product_name().await?;
    let mail = Mail::new(
        user.email.as_str(),
        format!("Set a new password for {product}"),
    )
    .greeting(user.name.as_str())
    .paragraph(format!(
        "We received a request to reset the password of your {product} account."
    ))
    .paragraph("If you did not make this request, you can ignore this email.");
    let mail = links::add_to_mail(mail, "Set a new password", &visitor.public_url, &link);
    Ok(app.mailer.queue(tx, mail).await?)
}
