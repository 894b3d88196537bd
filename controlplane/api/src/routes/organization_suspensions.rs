//! `/v1/platform/organizations/{organization}/suspend` and `…/resume`

use axum::response::Response;
use tessera_api_types::{OrganizationDetails, OrganizationSuspend};
use tessera_domain::Scope;
use tessera_domain::text::{REASON_LEN_MAX, check_display};
use tessera_store::{OrganizationRow, Tx, View};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody};
use crate::mail::Mail;
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(suspend_organization))
        .routes(routes!(resume_organization));
    Resource::new(operations)
}

/// Suspends an organization with all its tenants.
///
/// Their devices are refused and disconnected, and their data is kept. Members and keys can still read. They get 403 `suspended`
/// if they create or delete a tenant, change a plan, or delete the organization. Up to 32 tenants stop with this request, and
/// the others soon after it. A second request replaces the reason.
#[utoipa::path(post, path = "/v1/platform/organizations/{organization}/suspend", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = OrganizationSuspend,
    responses((status = 200, body = OrganizationDetails, description = "Suspended"),
    (status = 202, body = OrganizationDetails, description = "Suspended; some node has not applied it yet")))]
async fn suspend_organization(
    write: Write,
    At(name): At<String>,
    body: Body<OrganizationSuspend>,
) -> Result<Response, ApiError> {
    check_display("/reason", &body.value.reason, REASON_LEN_MAX)?;
    set_suspension(write, &name, &body.bytes, Some(body.value.reason)).await
}

/// Resumes a suspended organization.
///
/// A tenant that was suspended by itself, or that a limit stops, stays suspended.
#[utoipa::path(post, path = "/v1/platform/organizations/{organization}/resume", tag = "organizations",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = OrganizationDetails, description = "Resumed"),
    (status = 202, body = OrganizationDetails, description = "Resumed; some node has not applied it yet")))]
async fn resume_organization(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    set_suspension(write, &name, &body.bytes, None).await
}

async fn set_suspension(
    write: Write,
    name: &str,
    body: &[u8],
    reason: Option<String>,
) -> Result<Response, ApiError> {
    let (app, precondition) = (write.app.clone(), write.precondition());
    write
        .in_organization(&[Scope::TenantsManage], name, body, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                // The view of an organization cannot record changes for the nodes.
                tx.set_view(View::Platform).await?;
                if reason != old.suspension_reason {
                    mail_owners(tx, &app, &old, reason.as_deref()).await?;
                }
                let row = tx.set_suspension(&old, reason).await?;
                let config = tx.config_revision().await?;
                let audit = Audit::of("organizations", &row.slug)
                    .before(&shape::organization(old, None))
                    .after(&shape::organization(row.clone(), None));
                let shown = shape::organization(row, Some(config));
                Ok(Outcome::ok(shown.revision, &shown, config).audited(audit))
            })
        })
        .await
}

async fn mail_owners(
    tx: &mut Tx,
    app: &App,
    organization: &OrganizationRow,
    reason: Option<&str>,
) -> Result<(), ApiError> {
    let slug = &organization.slug;
    for owner in tx.owner_addresses(organization.id).await? {
        let mut mail = notice(owner.as_str(), slug, reason);
        if let Some(url) = &app.public_url {
            mail = mail.button(
                "View organization",
                format!("{url}/console/organizations/{slug}"),
            );
        }
        app.mailer.queue(tx, mail).await?;
    }
    Ok(())
}

fn notice(to: &str, slug: &str, reason: Option<&str>) -> Mail {
    match reason {
        Some(reason) => Mail::new(to, format!("Your organization {slug} is suspended"))
            .paragraph(format!("Your organization {slug} has been suspended. Reason: {reason}"))
            .paragraph("Its devices cannot connect. Your data is kept, and you can still sign in and view your invoices."),
        None => Mail::new(to, format!("Your organization {slug} is active again"))
            .paragraph(format!("The suspension of your organization {slug} has been lifted."))
            .paragraph("Devices can connect again, unless their tenant is suspended for another reason."),
    }
}
