//! `/v1/organizations/{organization}/single-sign-on`

use axum::Extension;
use axum::response::Response;
use tessera_api_types::{ErrorCode, OfferedProvider, SingleSignOn, SingleSignOnPut};
use tessera_domain::Scope;
use tessera_store::{OrganizationRow, Tx, View};
use utoipa_axum::router::OpenApiRouter;

use crate::access::user_session::SignedIn;
use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(get_single_sign_on, put_single_sign_on)))
}

/// Gets the identity providers of an organization, and whether it requires them.
#[utoipa::path(get, path = "/v1/organizations/{organization}/single-sign-on", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = SingleSignOn, description = "The settings")))]
async fn get_single_sign_on(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let (mut tx, organization) = read
        .begin_organization(Scope::OrganizationsRead, &name)
        .await?;
    let settings = settings_of(&mut tx, &organization).await?;
    tx.commit().await?;
    Ok(with_etag(settings.revision, settings))
}

/// Sets whether an organization requires its identity provider.
///
/// It applies at once to the sessions that exist, and not to API keys or roles of the platform. An owner can switch it on
/// only in a session that came through the provider. Other sessions then get 403 `sign_in_requirement_unmet`.
#[utoipa::path(put, path = "/v1/organizations/{organization}/single-sign-on", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = SingleSignOnPut,
    responses((status = 200, body = SingleSignOn, description = "Set")))]
async fn put_single_sign_on(
    write: Write,
    me: Option<Extension<SignedIn>>,
    At(name): At<String>,
    body: Body<SingleSignOnPut>,
) -> Result<Response, ApiError> {
    let (is_required, precondition) = (body.value.required, write.precondition());
    let is_operator = write.caller.has_on_platform(Scope::OrganizationsWrite);
    let facts = me.map(|Extension(me)| me.facts).unwrap_or_default();
    let scopes = [Scope::OrganizationsWrite];
    let writing = write.in_organization(&scopes, &name, &body.bytes, move |tx, organization| {
        Box::pin(async move {
            let before = settings_of(tx, &organization).await?;
            precondition.check(before.revision)?;
            if is_required {
                let keeps_rights = is_operator || facts.came_through_provider_of(organization.id);
                refuse_lockout(&before, keeps_rights)?;
            }
            tx.set_provider_required(organization.id, is_required)
                .await?;
            let mut after = settings_of(tx, &organization).await?;
            let audit = Audit::named("single-sign-on").before(&before).after(&after);
            let config = tx.config_revision().await?;
            after.config_revision = Some(config.0);
            Ok(Outcome::ok(after.revision, &after, config).audited(audit))
        })
    });
    writing.await
}

fn refuse_lockout(settings: &SingleSignOn, caller_keeps_rights: bool) -> Result<(), ApiError> {
    let Some(provider) = settings.providers.first() else {
        let detail = "no identity provider is bound to this organization; ask the operator for one";
        return Err(ApiError::new(ErrorCode::ProviderNeeded, detail));
    };
    if caller_keeps_rights {
        return Ok(());
    }
    let detail = format!(
        "sign in through {} first, so that requiring it does not lock you out",
        provider.name
    );
    Err(ApiError::new(ErrorCode::SignInRequirementUnmet, detail))
}

async fn settings_of(
    tx: &mut Tx,
    organization: &OrganizationRow,
) -> Result<SingleSignOn, ApiError> {
    // The rows of providers hold secrets, so the view of an organization sees none.
    tx.set_view(View::Platform).await?;
    let row = tx.single_sign_on(organization.id).await?;
    tx.set_view(View::organization(organization.id)).await?;
    let row = row.ok_or_else(|| ApiError::no_such("organization", &organization.slug))?;
    let mut settings = SingleSignOn::default();
    settings.required = row.is_required;
    settings.revision = row.revision;
    for (name, display_name) in row.providers {
        let mut provider = OfferedProvider::default();
        provider.name = name;
        provider.display_name = display_name;
        settings.providers.push(provider);
    }
    Ok(settings)
}
