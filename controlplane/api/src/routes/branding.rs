//! `/v1/branding` and `/v1/platform/branding`

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use axum::response::Response;
use tessera_api_types::{Branding, BrandingPut};
use tessera_domain::Scope;
use tessera_domain::branding::Branding as StoredBranding;
use tessera_store::BrandingRow;
use utoipa_axum::router::OpenApiRouter;

use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::Body;
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::with_etag;
use crate::request::visitor;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_branding))
        .routes(routes!(put_branding));
    Resource::new(operations)
}

/// Gets the product's name and links.
///
/// Anybody may read them, because the console shows them before sign-in.
#[utoipa::path(get, path = "/v1/branding", tag = "platform", security(()),
    responses((status = 200, body = Branding, description = "The branding")))]
async fn get_branding(
    State(app): State<Arc<App>>,
    Extension(permits): Extension<RequestPermits>,
) -> Result<Response, ApiError> {
    // Like every visitor, it must not keep callers out while it waits.
    permits.release();
    let reading =
        visitor::transaction(&app, |tx| Box::pin(async move { Ok(tx.branding().await?) }));
    let row: BrandingRow = reading.await?;
    Ok(with_etag(row.revision, shown(row)))
}

/// Sets the product's name and links.
///
/// The console and all further mail use them.
#[utoipa::path(put, path = "/v1/platform/branding", tag = "platform",
    params(WriteParams, ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = BrandingPut,
    responses((status = 200, body = Branding, description = "Set")))]
async fn put_branding(write: Write, body: Body<BrandingPut>) -> Result<Response, ApiError> {
    let (branding, precondition) = (to_store(body.value), write.precondition());
    write
        .on_platform(Scope::UsersWrite, &body.bytes, |tx| {
            Box::pin(async move {
                let before = shown(tx.lock_branding().await?);
                precondition.check(before.revision)?;
                let mut after = shown(tx.put_branding(&branding).await?);
                let audit = Audit::named("branding").before(&before).after(&after);
                let config = tx.config_revision().await?;
                after.config_revision = Some(config.0);
                Ok(Outcome::ok(after.revision, &after, config).audited(audit))
            })
        })
        .await
}

/// [`Body`] has checked each text by the rule that its schema names.
fn to_store(given: BrandingPut) -> StoredBranding {
    StoredBranding {
        product_name: given.product_name,
        documentation_url: given.documentation_url,
        support_url: given.support_url,
        terms_url: given.terms_url,
        privacy_url: given.privacy_url,
    }
}

fn shown(BrandingRow { branding, revision }: BrandingRow) -> Branding {
    let mut shown = Branding::default();
    shown.product_name = branding.product_name;
    shown.documentation_url = branding.documentation_url;
    shown.support_url = branding.support_url;
    shown.terms_url = branding.terms_url;
    shown.privacy_url = branding.privacy_url;
    shown.revision = revision;
    shown
}
