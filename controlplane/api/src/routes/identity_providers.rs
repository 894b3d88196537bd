//! `/v1/platform/identity-providers`

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{IdentityProvider, IdentityProviderPut, Page};
use tessera_domain::object::given_or_kept;
use tessera_domain::sign_up::MAIL_DOMAINS_MAX;
use tessera_domain::text_rule::SLUG;
use tessera_domain::{Role, Scope, Violation};
use tessera_store::{ProviderRow, ProviderSettings};
use tessera_tenancy::ObjectName;
use tessera_tenancy::names::LABEL_LEN_MAX;
use utoipa_axum::router::OpenApiRouter;

use crate::access::references::known_organization;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::oidc::person::GOOGLE_ISSUER;
use crate::oidc::{no_such_provider, redirect_uri};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routes::users::require_authority_over;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};
use crate::tenants::logins::check_url;

/// The longest issuer, in bytes. With the longest subject, it fits into an entry of an index.
const ISSUER_LEN_MAX: usize = 512;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_identity_providers))
        .routes(routes!(
            get_identity_provider,
            put_identity_provider,
            delete_identity_provider
        ));
    Resource::new(operations).with_path_part(
        "identity_provider",
        text_schema(SLUG, LABEL_LEN_MAX, "acme-sso"),
    )
}

/// Lists the identity providers, by name.
#[utoipa::path(get, path = "/v1/platform/identity-providers", tag = "users", params(ListParams),
    responses((status = 200, body = Page<IdentityProvider>, description = "A page")))]
async fn list_identity_providers(
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::UsersRead).await?;
    let paging = Paging::new(&read.app, "identity providers".into(), params)?;
    let rows = tx.identity_providers(&paging.after, paging.rows()).await?;
    tx.commit().await?;
    let page = paging.page(
        rows,
        |row| row.settings.name.to_string(),
        |row| shown(&read.app, row),
    );
    Ok(Json(page).into_response())
}

/// Gets an identity provider.
#[utoipa::path(get, path = "/v1/platform/identity-providers/{identity_provider}", tag = "users",
    params(("identity_provider" = String, Path, description = "Its name")),
    responses((status = 200, body = IdentityProvider, description = "The provider")))]
async fn get_identity_provider(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::UsersRead).await?;
    let row = tx
        .identity_provider(&name.parse().map_err(|_| no_such_provider(&name))?)
        .await?;
    tx.commit().await?;
    let row = row.ok_or_else(|| no_such_provider(&name))?;
    Ok(with_etag(row.revision, shown(&read.app, row)))
}

/// Creates or replaces an identity provider, at which people sign in by OIDC.
///
/// The provider is not contacted until somebody signs in. Users are known by its issuer, so another name, client or secret
/// loses none of them.
#[utoipa::path(put, path = "/v1/platform/identity-providers/{identity_provider}", tag = "users",
    params(("identity_provider" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
    request_body = IdentityProviderPut,
    responses((status = 200, body = IdentityProvider, description = "Replaced"),
        (status = 201, body = IdentityProvider, description = "Created")))]
async fn put_identity_provider(
    write: Write,
    At(name): At<String>,
    body: Body<IdentityProviderPut>,
) -> Result<Response, ApiError> {
    let (given, app, caller, precondition) = (
        body.value,
        write.app.clone(),
        write.caller.clone(),
        write.precondition(),
    );
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                // A provider signs in users with any role.
                require_authority_over(&caller, Role::PlatformAdmin)?;
                let name = checked_name(&name)?;
                let before = tx
                    .lock_identity_provider(&name)
                    .await?
                    .map(|row| shown(&app, row));
                match &before {
                    Some(before) => precondition.check(before.revision)?,
                    None if precondition.is_given() => return Err(no_such_provider(name.as_str())),
                    None => {}
                }
                check_issuer(&app, &given.issuer)?;
                let (bound_to, domains) = before.as_ref().map_or_else(Default::default, |before| {
                    let organization = before.organization.map(|id| id.to_string());
                    (organization, before.hosted_domains.clone())
                });
                let organization = given_or_kept(given.organization, bound_to.as_deref());
                let settings = ProviderSettings {
                    organization: known_organization(tx, organization.as_deref()).await?,
                    display_name: given.display_name.unwrap_or_else(|| name.to_string()),
                    name,
                    issuer: given.issuer,
                    client_id: given.client_id,
                    client_secret: given.client_secret.expose().to_owned(),
                    hosted_domains: given.hosted_domains.unwrap_or(domains),
                    trusts_email: given.trust_email,
                };
                check_hosted_domains(&settings)?;
                let mut after = shown(&app, tx.put_identity_provider(&settings).await?);
                let audit = Audit::of("identity-providers", &after.name).after(&after);
                let config = tx.config_revision().await?;
                after.config_revision = Some(config.0);
                let location = format!("/v1/platform/identity-providers/{}", after.name);
                Ok(match before {
                    Some(before) => {
                        Outcome::ok(after.revision, &after, config).audited(audit.before(&before))
                    }
                    None => {
                        Outcome::created(location, after.revision, &after, config).audited(audit)
                    }
                })
            })
        })
        .await
}

/// Deletes an identity provider.
///
/// Nobody can sign in through it any more. Its users stay, and so do the sessions that they have.
#[utoipa::path(delete, path = "/v1/platform/identity-providers/{identity_provider}", tag = "users",
    params(("identity_provider" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_identity_provider(
    write: Write,
    At(text): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let (app, precondition) = (write.app.clone(), write.precondition());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                let name = text.parse().map_err(|_| no_such_provider(&text))?;
                let row = tx.lock_identity_provider(&name).await?;
                let before = shown(&app, row.ok_or_else(|| no_such_provider(&text))?);
                precondition.check(before.revision)?;
                tx.delete_identity_provider(&name).await?;
                let audit = Audit::of("identity-providers", name).before(&before);
                Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

fn checked_name(text: &str) -> Result<ObjectName, ApiError> {
    text.parse()
        .map_err(|error| ApiError::malformed(format!("the name of an identity provider {error}")))
}

fn check_issuer(app: &App, issuer: &str) -> Result<(), Violation> {
    if issuer.len() > ISSUER_LEN_MAX || issuer.contains(['?', '#']) {
        let detail =
            format!("must have at most {ISSUER_LEN_MAX} bytes, and neither a query nor a fragment");
        return Err(Violation::new("/issuer", "invalid_value", detail));
    }
    check_url(app, "/issuer", issuer)
}

fn check_hosted_domains(given: &ProviderSettings) -> Result<(), Violation> {
    let count = given.hosted_domains.len();
    if count > MAIL_DOMAINS_MAX {
        let detail = format!("must have at most {MAIL_DOMAINS_MAX} domains, has {count}");
        return Err(Violation::new("/hosted_domains", "too_many", detail));
    }
    if count == 0 && given.organization.is_some() && given.issuer == GOOGLE_ISSUER {
        let detail = "is required to bind Google to an organization: otherwise the accounts of other companies would join it";
        return Err(Violation::new("/hosted_domains", "missing", detail));
    }
    Ok(())
}

fn shown(app: &App, row: ProviderRow) -> IdentityProvider {
    let settings = row.settings;
    let mut shown = IdentityProvider::new(
        settings.name.to_string(),
        settings.issuer,
        settings.client_id,
        row.revision,
        row.created_at,
    );
    shown.display_name = settings.display_name;
    shown.organization = settings.organization;
    shown.hosted_domains = settings.hosted_domains;
    shown.trust_email = settings.trusts_email;
    shown.redirect_uri = app
        .public_url
        .as_ref()
        .map(|url| redirect_uri(url, &settings.name));
    shown
}
