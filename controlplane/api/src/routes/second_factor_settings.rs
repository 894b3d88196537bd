//! `/v1/organizations/{organization}/second-factor` and `/v1/platform/second-factor`: who must have a second factor.

use axum::response::Response;
use tessera_api_types::{
    SecondFactorRequirement, SecondFactorRequirementPut, SecondFactorSettings,
    SecondFactorSettingsPut,
};
use tessera_domain::{Role, Scope};
use tessera_store::{SecondFactorSettingsRow, Tx};
use tessera_tenancy::OrganizationId;
use utoipa_axum::router::OpenApiRouter;

use super::users::{lock_and_check_caller, require_authority_over};
use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(
            get_second_factor_requirement,
            put_second_factor_requirement
        ))
        .routes(routes!(
            get_second_factor_settings,
            put_second_factor_settings
        ));
    Resource::new(operations)
}

/// Gets whether an organization requires a second factor of its members.
#[utoipa::path(get, path = "/v1/organizations/{organization}/second-factor", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = SecondFactorRequirement, description = "The requirement", headers(("ETag")))))]
async fn get_second_factor_requirement(
    read: Read,
    At(name): At<String>,
) -> Result<Response, ApiError> {
    let (mut tx, organization) = read
        .begin_organization(Scope::OrganizationsRead, &name)
        .await?;
    let shown = requirement_of(&mut tx, organization.id, organization.revision).await?;
    tx.commit().await?;
    Ok(with_etag(shown.revision, shown))
}

/// Sets whether an organization requires a second factor of its members.
///
/// Members without one lack their role at once, until they set one up. It binds neither API keys, nor sessions that have come
/// through the organization's own identity provider.
#[utoipa::path(put, path = "/v1/organizations/{organization}/second-factor", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = SecondFactorRequirementPut,
    responses((status = 200, body = SecondFactorRequirement, description = "Set", headers(("ETag")))))]
async fn put_second_factor_requirement(
    write: Write,
    At(name): At<String>,
    body: Body<SecondFactorRequirementPut>,
) -> Result<Response, ApiError> {
    let (is_required, precondition) = (body.value.required, write.precondition());
    write
        .in_organization(
            &[Scope::OrganizationsWrite],
            &name,
            &body.bytes,
            move |tx, organization| {
                Box::pin(async move {
                    precondition.check(organization.revision)?;
                    let before = requirement_of(tx, organization.id, organization.revision).await?;
                    let revision = tx
                        .set_requires_second_factor(organization.id, is_required)
                        .await?;
                    let after = requirement_of(tx, organization.id, revision).await?;
                    let audit = Audit::named("second-factor").before(&before).after(&after);
                    Ok(Outcome::ok(revision, &after, tx.config_revision().await?).audited(audit))
                })
            },
        )
        .await
}

/// Gets of whom the platform requires a second factor.
#[utoipa::path(get, path = "/v1/platform/second-factor", tag = "users",
    responses((status = 200, body = SecondFactorSettings, description = "The settings", headers(("ETag")))))]
async fn get_second_factor_settings(read: Read) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::UsersRead).await?;
    let row = tx.second_factor_settings().await?;
    tx.commit().await?;
    Ok(with_etag(row.revision, shown(row)))
}

/// Sets of whom the platform requires a second factor.
///
/// Users without one lack those roles at once, until they set one up. It does not bind API keys.
#[utoipa::path(put, path = "/v1/platform/second-factor", tag = "users",
    params(WriteParams, ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = SecondFactorSettingsPut,
    responses((status = 200, body = SecondFactorSettings, description = "Set", headers(("ETag")))))]
async fn put_second_factor_settings(
    write: Write,
    body: Body<SecondFactorSettingsPut>,
) -> Result<Response, ApiError> {
    let (given, caller, precondition) = (body.value, write.caller.clone(), write.precondition());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, move |tx| {
            Box::pin(async move {
                // It withholds the role of administrators, or gives it back.
                require_authority_over(&caller, Role::PlatformAdmin)?;
                lock_and_check_caller(tx, &caller).await?;
                let before = tx.second_factor_settings().await?;
                precondition.check(before.revision)?;
                let wanted = SecondFactorSettingsRow {
                    is_required_for_staff: given.required_for_staff,
                    is_required_for_members: given.required_for_members,
                    ..before
                };
                let after = shown(tx.save_second_factor_settings(wanted).await?);
                let audit = Audit::named("second-factor")
                    .before(&shown(before))
                    .after(&after);
                Ok(Outcome::ok(after.revision, &after, tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

async fn requirement_of(
    tx: &mut Tx,
    organization: OrganizationId,
    revision: u64,
) -> Result<SecondFactorRequirement, ApiError> {
    let mut requirement = SecondFactorRequirement::default();
    requirement.required = tx.requires_second_factor(organization).await?;
    requirement.revision = revision;
    Ok(requirement)
}

fn shown(row: SecondFactorSettingsRow) -> SecondFactorSettings {
    let mut settings = SecondFactorSettings::default();
    settings.required_for_staff = row.is_required_for_staff;
    settings.required_for_members = row.is_required_for_members;
    settings.revision = row.revision;
    settings
}
