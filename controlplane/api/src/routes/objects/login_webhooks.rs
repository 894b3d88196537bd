//! `/v1/tenants/{tenant}/login-webhooks`

use axum::response::Response;
use tessera_api_types::{LoginWebhook, LoginWebhookPut, ObjectInfo, Secret};
use tessera_domain::object;
use tessera_tenancy::{ObjectName, ObjectType, TenantObject, object as stored};
use utoipa_axum::router::OpenApiRouter;

use super::webhook_secret::{RotateParams, Rotation};
use super::{
    ObjectResource, ShowContext, WriteContext, name_schema, object_operations, webhook_secret,
};
use crate::error::ApiError;
use crate::input::extract::{At, NoBody};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_login_webhooks))
        .routes(routes!(
            get_login_webhook,
            put_login_webhook,
            delete_login_webhook
        ))
        .routes(routes!(rotate_login_webhook));
    Resource::new(operations).with_path_part("login_webhook", name_schema())
}

object_operations! {
    LoginWebhook, LoginWebhookPut, "login webhooks", "webhooks",
    list_login_webhooks at "/v1/tenants/{tenant}/login-webhooks",
    get_login_webhook, put_login_webhook, delete_login_webhook
        at "/v1/tenants/{tenant}/login-webhooks/{login_webhook}", "login_webhook"
}

impl ObjectResource for LoginWebhook {
    type Put = LoginWebhookPut;
    const TYPE: ObjectType = ObjectType::LoginWebhook;
    const WORD: &'static str = "login webhook";
    const IS_LOGIN: bool = true;

    fn object(
        mut put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError> {
        put.url = at.webhook_url(put.url)?;
        if let Some(TenantObject::LoginWebhook(former)) = at.former {
            put.cache_seconds.get_or_insert(former.cache_seconds);
        }
        let cache_seconds = object::check_cache_seconds("/cache_seconds", put.cache_seconds)?;
        let policy = at.policy(put.policy, put.policy_name, put.everything)?;
        Ok(TenantObject::LoginWebhook(stored::LoginWebhook {
            name,
            url: put.url,
            secret: webhook_secret::kept_or_new(at.former)?,
            cache_seconds,
            policy,
        }))
    }

    fn shown(info: ObjectInfo, object: TenantObject, how: &ShowContext<'_>) -> Option<Self> {
        let TenantObject::LoginWebhook(object) = object else {
            return None;
        };
        let mut put = LoginWebhookPut::default();
        put.url = how.webhook_url(object.url);
        put.cache_seconds = Some(object.cache_seconds);
        (put.policy, put.policy_name) = how.policy(&object.policy);
        let mut shown = Self::new(info, put);
        shown.former_secret_expires_at = webhook_secret::former_expires_at(&object.secret);
        shown.secret = how
            .has_new_secret
            .then(|| Secret::new(object.secret.expose().to_owned()));
        Some(shown)
    }
}

/// Gives a login webhook a new secret, which is shown here only.
///
/// Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with either.
/// The next rotation ends the former secret at once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/login-webhooks/{login_webhook}/rotate", tag = "webhooks",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("login_webhook" = String, Path, description = "Its name"), RotateParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = LoginWebhook, description = "Rotated"),
    (status = 202, body = LoginWebhook, description = "Rotated; some node has not applied it yet")))]
async fn rotate_login_webhook(
    rotation: Rotation,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    webhook_secret::rotate::<LoginWebhook>(rotation, &tenant, name, body).await
}
