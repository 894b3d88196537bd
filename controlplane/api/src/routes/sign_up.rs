//! `/v1/sign-up` and `/v1/platform/sign-up`

use axum::http::StatusCode;
use axum::response::Response;
use tessera_api_types::{ErrorCode, SignUp, SignUpSettings, SignUpSettingsPut};
use tessera_domain::sign_up::{MAILS_PER_MAILBOX, OTHER_PLANS_MAX, SignUpRules, mailbox_of};
use tessera_domain::text::check_plan;
use tessera_domain::user::check_email;
use tessera_domain::{EmailAddress, Scope};
use tessera_store::{LinkPurpose, LinkRequest, SignUpRow, Tx};
use utoipa_axum::router::OpenApiRouter;

use crate::access::references::{known_plan, known_plans};
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::Body;
use crate::mail::Mail;
use crate::people::links;
use crate::people::sign_up::{admit, count_for_address, count_for_installation, is_former_member};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::visitor::Visitor;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(sign_up))
        .routes(routes!(get_sign_up_settings, put_sign_up_settings));
    Resource::new(operations)
}

/// Mails a link with which a newcomer creates an account and an organization.
///
/// It needs the header `Origin` with the public URL of the installation. The response does not tell whether the address has
/// an account: only the mail does. A mailbox gets at most three such mails in a day. After 20 requests in a day from a
/// network address, or as many in all as the operator allows, the response is 429. An account without any role can sign up too.
#[utoipa::path(post, path = "/v1/sign-up", tag = "sign-in", security(()), request_body = SignUp,
    responses((status = 202, description = "A mail is on its way, unless the mailbox has had three today")))]
async fn sign_up(visitor: Visitor, body: Body<SignUp>) -> Result<StatusCode, ApiError> {
    let email = check_email("/email", &body.value.email)?;
    let name = body
        .value
        .organization
        .unwrap_or_else(|| email.local_part().to_owned());
    let asking = visitor.clone();
    let mailing = visitor
        .transaction(|tx| Box::pin(async move { mail_link(tx, &asking, email, name).await }));
    mailing.await.map(|()| StatusCode::ACCEPTED)
}

/// Gets who may sign up, and what they get.
#[utoipa::path(get, path = "/v1/platform/sign-up", tag = "users",
    responses((status = 200, body = SignUpSettings, description = "The settings")))]
async fn get_sign_up_settings(read: Read) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::UsersRead).await?;
    let row = tx.sign_up_rules().await?;
    tx.commit().await?;
    Ok(with_etag(row.revision, shown(row)))
}

/// Opens or closes sign-up.
///
/// The settings also hold for links that were mailed before. They change no organization that exists.
#[utoipa::path(put, path = "/v1/platform/sign-up", tag = "users",
    params(WriteParams, ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = SignUpSettingsPut,
    responses((status = 200, body = SignUpSettings, description = "Set")))]
async fn put_sign_up_settings(
    write: Write,
    body: Body<SignUpSettingsPut>,
) -> Result<Response, ApiError> {
    let (given, app, precondition) = (body.value, write.app.clone(), write.precondition());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                let before = shown(tx.lock_sign_up_rules().await?);
                let rules = checked(tx, given, before.clone()).await?;
                precondition.check(before.revision)?;
                known_plan(tx, "/plan", rules.plan.clone()).await?;
                if rules.is_enabled {
                    check_addresses_can_be_verified(tx, &app).await?;
                }
                let mut after = shown(tx.put_sign_up_rules(&rules).await?);
                let audit = Audit::named("sign-up").before(&before).after(&after);
                let config = tx.config_revision().await?;
                after.config_revision = Some(config.0);
                Ok(Outcome::ok(after.revision, &after, config).audited(audit))
            })
        })
        .await
}

/// Only the text of the mail tells an address with an account from one without: both get a link and a mail written.
async fn mail_link(
    tx: &mut Tx,
    visitor: &Visitor,
    email: EmailAddress,
    organization_name: String,
) -> Result<(), ApiError> {
    let (app, url) = (&visitor.app, &visitor.public_url);
    let rules = admit(tx, &email).await?;
    if !app.mailer.is_on() {
        let detail = "email sign-up is not available; sign up through an identity provider";
        return Err(ApiError::new(ErrorCode::SignUpClosed, detail));
    }
    count_for_address(tx, visitor).await?;
    let mailbox = app.server_key.digest(mailbox_of(&email).as_bytes());
    if tx
        .count_attempt("sign_up_of_mailbox", mailbox.as_bytes(), MAILS_PER_MAILBOX)
        .await?
        .is_err()
    {
        return Ok(());
    }
    count_for_installation(tx, &rules).await?;
    let must_sign_in = match tx.user_by_email(&email).await? {
        Some(user) => !is_former_member(tx, &user).await?,
        None => false,
    };
    let request = LinkRequest {
        email,
        purpose: LinkPurpose::SignUp { organization_name },
        is_mailed: true,
        created_by: None,
    };
    let link = links::issue(tx, &app.server_key, request).await?;
    let product = tx.product_name().await?;
    // The mail has no text that the visitor has chosen, so it is of no use to a spammer.
    let begin = |subject: String| {
        Mail::new(link.row.email.as_str(), subject)
            .paragraph(format!(
                "We received a request to sign up for {product} with this address."
            ))
            .paragraph("If you did not make this request, you can ignore this email.")
    };
    let mail = if must_sign_in {
        begin(format!("You already have an account on {product}"))
            .paragraph("You already have an account. Sign in, or reset your password.")
            .button("Sign in", format!("{url}/console/login"))
            .keep_for(link.row.purpose.lifetime())
    } else {
        let mail = begin(format!("Finish signing up for {product}"));
        links::add_to_mail(mail, "Finish signing up", url, &link)
    };
    Ok(app.mailer.queue(tx, mail).await?)
}

async fn check_addresses_can_be_verified(tx: &mut Tx, app: &App) -> Result<(), ApiError> {
    links::require_public_url(app)?;
    if app.mailer.is_on() || !tx.unbound_identity_providers(1).await?.is_empty() {
        return Ok(());
    }
    let detail =
        "sign-up needs --smtp-url, or an identity provider that is bound to no organization";
    Err(ApiError::new(ErrorCode::MailOrProviderNeeded, detail))
}

async fn checked(
    tx: &mut Tx,
    given: SignUpSettingsPut,
    before: SignUpSettings,
) -> Result<SignUpRules, ApiError> {
    let other_plans = given.other_plans.unwrap_or(before.other_plans);
    let rules = SignUpRules {
        is_enabled: given.enabled,
        plan: check_plan("/plan", &given.plan.unwrap_or(before.plan))?,
        other_plans: known_plans(tx, "/other_plans", &other_plans, OTHER_PLANS_MAX).await?,
        mail_domains: given.mail_domains.unwrap_or(before.mail_domains),
        sign_ups_per_day: given.sign_ups_per_day.unwrap_or(before.sign_ups_per_day),
    };
    let violations = rules.violations();
    if violations.is_empty() {
        Ok(rules)
    } else {
        Err(ApiError::invalid(violations))
    }
}

fn shown(SignUpRow { rules, revision }: SignUpRow) -> SignUpSettings {
    let mut settings = SignUpSettings::default();
    settings.enabled = rules.is_enabled;
    settings.plan = rules.plan.to_string();
    settings.other_plans = rules.other_plans.iter().map(ToString::to_string).collect();
    settings.mail_domains = rules.mail_domains;
    settings.sign_ups_per_day = rules.sign_ups_per_day;
    settings.revision = revision;
    settings
}
