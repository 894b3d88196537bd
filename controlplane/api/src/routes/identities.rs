//! `/v1/me/identities`: the accounts at identity providers with which the calling user can sign in.

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Identity, Page};
use tessera_store::{IdentityRow, View};
use utoipa_axum::router::OpenApiRouter;

use crate::access::user_session::SignedIn;
use crate::error::ApiError;
use crate::input::extract::{At, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::Read;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    Resource::new(
        OpenApiRouter::new()
            .routes(routes!(list_identities))
            .routes(routes!(delete_identity)),
    )
}

/// Lists the identity providers through which the calling user can sign in, by name.
#[utoipa::path(get, path = "/v1/me/identities", tag = "account", params(ListParams),
    responses((status = 200, body = Page<Identity>, description = "A page")))]
async fn list_identities(
    read: Read,
    me: SignedIn,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    me.require_whole_account()?;
    let paging = Paging::new(&read.app, format!("identities of {}", me.user.id), params)?;
    let mut tx = read.app.store.begin(View::Platform).await?;
    let rows = tx
        .identities(me.user.id, &paging.after, paging.rows())
        .await?;
    tx.commit().await?;
    Ok(Json(paging.page(rows, |row| row.provider.clone(), shown)).into_response())
}

/// Removes the calling user's identity at a provider.
///
/// A user who has no other way to sign in then needs a password reset.
#[utoipa::path(delete, path = "/v1/me/identities/{identity_provider}", tag = "account",
    params(("identity_provider" = String, Path, description = "The name of the provider"), WriteParams),
    responses((status = 204, description = "Gone")))]
async fn delete_identity(
    write: Write,
    me: SignedIn,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    me.require_whole_account()?;
    write
        .on_own_account(&body.bytes, |tx| {
            Box::pin(async move {
                let no_such = || ApiError::no_such("your identity at", &name);
                let provider = name.parse().map_err(|_| no_such())?;
                let row = tx
                    .delete_identity(me.user.id, &provider)
                    .await?
                    .ok_or_else(no_such)?;
                let audit = Audit::of("identities", provider).before(&shown(row));
                Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
            })
        })
        .await
}

fn shown(row: IdentityRow) -> Identity {
    Identity::new(row.provider, row.subject, row.created_at)
}
