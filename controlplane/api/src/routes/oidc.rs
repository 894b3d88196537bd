//! `/v1/login/options` and `/v1/login/oidc`: signing in at an identity provider. `account` finds or creates the user.

mod account;
mod challenge;
mod newcomer;

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::State;
use axum::http::header;
use axum::response::{AppendHeaders, IntoResponse, Json, Response};
use tessera_api_types::{
    ErrorCode, Me, OfferedProvider, OidcBegin, OidcFinish, OidcRedirect, SignInOptions,
};
use tessera_domain::Allowance;
use tessera_store::ProviderRow;
use tessera_tenancy::ObjectName;
use utoipa_axum::router::OpenApiRouter;

use crate::access::user_session::SignedIn;
use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::Body;
use crate::input::list::unix_now;
use crate::oidc::pending::{COOKIE, LIFETIME, PendingSignIn};
use crate::oidc::{no_such_provider, redirect_uri};
use crate::people::passwords::address_subject;
use crate::request::visitor::{self, Visitor};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use account::Vouched;
use challenge::Challenge;

/// The most providers that a page for signing in is told of.
const OFFERED_MAX: u32 = 50;
/// Each request makes us send some to a provider. A sign-in takes two, and a whole office may share one address.
const REQUESTS_PER_ADDRESS: Allowance = Allowance {
    count: 600,
    within: Duration::from_secs(10 * 60),
};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_sign_in_options))
        .routes(routes!(begin_oidc_sign_in))
        .routes(routes!(finish_oidc_sign_in))
        .merge(challenge::operations());
    Resource::new(operations)
}

/// Gets what a page for signing in can offer: identity providers, sign-up and mail.
///
/// A provider that is bound to an organization is left out, because its name would tell who is a customer.
#[utoipa::path(get, path = "/v1/login/options", tag = "sign-in", security(()),
    responses((status = 200, body = SignInOptions, description = "The options")))]
async fn get_sign_in_options(
    State(app): State<Arc<App>>,
    Extension(permits): Extension<RequestPermits>,
) -> Result<Json<SignInOptions>, ApiError> {
    // Like every visitor, it must not keep callers out while it waits.
    permits.release();
    let reading = visitor::transaction(&app, |tx| {
        Box::pin(async move {
            Ok((
                tx.unbound_identity_providers(OFFERED_MAX).await?,
                tx.sign_up_rules().await?,
            ))
        })
    });
    let (providers, sign_up) = reading.await?;
    let mut options = SignInOptions::default();
    options.providers = providers.into_iter().map(offered).collect();
    options.sign_up = sign_up.rules.is_enabled;
    options.mail = app.mailer.is_on();
    options.public_url = app.public_url.as_ref().map(ToString::to_string);
    Ok(Json(options))
}

/// Begins a sign-in at an identity provider.
///
/// It needs the header `Origin` with the public URL of the installation. It sets a cookie, with which the sign-in must be
/// finished within ten minutes. If a user is signed in already, the account at the provider is joined to that user.
#[utoipa::path(post, path = "/v1/login/oidc", tag = "sign-in", security(()), request_body = OidcBegin,
    responses((status = 200, body = OidcRedirect, description = "Where to go on", headers(("Set-Cookie")))))]
async fn begin_oidc_sign_in(visitor: Visitor, body: Body<OidcBegin>) -> Result<Response, ApiError> {
    let (app, given) = (&visitor.app, body.value);
    let name = given
        .provider
        .parse()
        .map_err(|_| no_such_provider(&given.provider))?;
    let provider = count_and_find(&visitor, &name)
        .await?
        .ok_or_else(|| no_such_provider(&given.provider))?;
    let mut pending = PendingSignIn::begin(&provider, unix_now())?;
    pending.joining = signed_in_to_account(&visitor)
        .await?
        .map(|signed_in| signed_in.user.id);
    pending.organization_name = given.organization;
    let discovered = app.oidc.discover(&provider.settings).await;
    let url = discovered.and_then(|found| {
        found.authorization_url(&pending, &redirect_uri(&visitor.public_url, &name))
    });
    let mut redirect = OidcRedirect::default();
    redirect.authorization_url = url.map_err(|error| error.into_refusal(&name))?;
    let sealed = pending
        .seal(&app.server_key)
        .ok_or_else(ApiError::internal)?;
    let cookie = visitor.public_url.set_cookie(COOKIE, &sealed, LIFETIME);
    Ok(([(header::SET_COOKIE, cookie)], Json(redirect)).into_response())
}

/// Finishes a sign-in at an identity provider, and sets the cookie of the new session.
///
/// It needs the header `Origin`, and the cookie from the beginning. A newcomer signs up by it, if sign-up is open, the
/// newcomer is invited, or the provider is bound to an organization.
/// If another user has the newcomer's address, the response is 409: that user can sign
/// in first, and then join the two. Every fault of the sign-in itself is 401.
#[utoipa::path(post, path = "/v1/login/oidc/finish", tag = "sign-in", security(()), request_body = OidcFinish,
    extensions(("x-repeatable" = json!(false))),
    responses((status = 200, body = Me, description = "Signed in", headers(("Set-Cookie"), ("ETag")))))]
async fn finish_oidc_sign_in(
    visitor: Visitor,
    body: Body<OidcFinish>,
) -> Result<Response, ApiError> {
    let pending = pending_sign_in(&visitor, &body.value)?;
    let provider = count_and_find(&visitor, &pending.provider).await?;
    let provider = provider.filter(|provider| provider.revision == pending.provider_revision);
    let provider = provider
        .ok_or_else(|| begin_again("the identity provider was changed during sign-in"))?
        .settings;
    let identifying = async {
        let discovered = visitor.app.oidc.discover(&provider).await?;
        let redirect_uri = redirect_uri(&visitor.public_url, &provider.name);
        discovered
            .identify(
                &pending,
                body.value.code.expose(),
                &redirect_uri,
                unix_now(),
            )
            .await
    };
    let person = identifying
        .await
        .map_err(|error| error.into_refusal(&provider.name))?;
    let signed_in = signed_in_to_account(&visitor).await?;
    if signed_in.as_ref().map(|signed_in| signed_in.user.id) != pending.joining {
        return Err(begin_again(
            "a user signed in or out in this browser in the meantime",
        ));
    }
    let challenge = Challenge::new(&pending, &person);
    let vouched = Vouched {
        visitor: visitor.clone(),
        provider,
        person,
        organization_name: pending.organization_name,
    };
    let session = visitor
        .transaction(|tx| Box::pin(async move { vouched.open_session(tx, signed_in).await }))
        .await;
    let session = match session {
        Err(error) if error.refusal().code == ErrorCode::SecondFactorNeeded => {
            return challenge.ask(&visitor);
        }
        other => other?,
    };
    let removal = visitor.public_url.set_cookie(COOKIE, "", Duration::ZERO);
    Ok((AppendHeaders([(header::SET_COOKIE, removal)]), session).into_response())
}

/// The sign-in that this browser has begun, if the provider's redirect belongs to it.
fn pending_sign_in(visitor: &Visitor, given: &OidcFinish) -> Result<PendingSignIn, ApiError> {
    let cookie = visitor.cookie(COOKIE);
    let pending =
        cookie.and_then(|cookie| PendingSignIn::open(&visitor.app.server_key, cookie, unix_now()));
    let pending = pending.ok_or_else(|| {
        begin_again("no sign-in was started in this browser in the last ten minutes")
    })?;
    if given.state != pending.state || given.provider != pending.provider.as_str() {
        return Err(begin_again(
            "`state` and `provider` do not match the sign-in that was started in this browser",
        ));
    }
    Ok(pending)
}

/// Counts the request for its network address, and reads the provider.
async fn count_and_find(
    visitor: &Visitor,
    name: &ObjectName,
) -> Result<Option<ProviderRow>, ApiError> {
    let (address, name) = (address_subject(&visitor.app, visitor.address), name.clone());
    let finding = visitor.transaction(|tx| {
        Box::pin(async move {
            let counted = tx
                .count_attempt(
                    "oidc_from_address",
                    address.as_bytes(),
                    REQUESTS_PER_ADDRESS,
                )
                .await?;
            let detail = "too many sign-in attempts from your IP address".to_owned();
            counted.map_err(|retry_after| ApiError::rate_limited(detail, retry_after))?;
            Ok(tx.identity_provider(&name).await?)
        })
    });
    finding.await
}

/// A session that reaches only one organization must not add a way to reach the whole account. Nor must one of the staff:
/// that way would outlast its sponsor, and hide them in the audit log.
async fn signed_in_to_account(visitor: &Visitor) -> Result<Option<SignedIn>, ApiError> {
    let signed_in = visitor.signed_in().await?;
    Ok(signed_in.filter(|signed_in| {
        signed_in.facts.only_organization.is_none() && signed_in.sponsor.is_none()
    }))
}

fn begin_again(cause: &str) -> ApiError {
    ApiError::unauthenticated(format!("{cause}; start again"))
}

fn offered(row: ProviderRow) -> OfferedProvider {
    let mut offered = OfferedProvider::default();
    offered.name = row.settings.name.to_string();
    offered.display_name = row.settings.display_name;
    offered
}
