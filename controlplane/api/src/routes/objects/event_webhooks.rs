//! `/v1/tenants/{tenant}/event-webhooks`

use axum::response::Response;
use tessera_api_types::{EventWebhook, EventWebhookPut, ObjectInfo, Secret, WebhookFormat};
use tessera_domain::template::WITHHELD;
use tessera_domain::{Scope, Violation, object, webhook_headers};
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
        .routes(routes!(list_event_webhooks))
        .routes(routes!(
            get_event_webhook,
            put_event_webhook,
            delete_event_webhook
        ))
        .routes(routes!(rotate_event_webhook));
    Resource::new(operations).with_path_part("event_webhook", name_schema())
}

object_operations! {
    EventWebhook, EventWebhookPut, "event webhooks", "webhooks",
    list_event_webhooks at "/v1/tenants/{tenant}/event-webhooks",
    get_event_webhook, put_event_webhook, delete_event_webhook
        at "/v1/tenants/{tenant}/event-webhooks/{event_webhook}", "event_webhook"
}

impl ObjectResource for EventWebhook {
    type Put = EventWebhookPut;
    const TYPE: ObjectType = ObjectType::EventWebhook;
    const WORD: &'static str = "event webhook";
    const READ: Scope = Scope::TenantsRead;
    const WRITE: Scope = Scope::TenantsWrite;

    fn object(
        mut put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError> {
        put.url = at.webhook_url(put.url)?;
        object::check_events("/events", &put.events)?;
        Ok(TenantObject::EventWebhook(stored::EventWebhook {
            name,
            headers: given_or_kept_headers(&put, at)?,
            format: if put.format == Some(WebhookFormat::Single) {
                stored::WebhookFormat::Single
            } else {
                stored::WebhookFormat::Batch
            },
            url: put.url,
            secret: webhook_secret::kept_or_new(at.former)?,
            events: put.events,
        }))
    }

    fn shown(info: ObjectInfo, object: TenantObject, how: &ShowContext<'_>) -> Option<Self> {
        let TenantObject::EventWebhook(object) = object else {
            return None;
        };
        let mut put = EventWebhookPut::default();
        put.url = how.webhook_url(object.url);
        put.events = object.events;
        put.format = Some(match object.format {
            stored::WebhookFormat::Batch => WebhookFormat::Batch,
            stored::WebhookFormat::Single => WebhookFormat::Single,
        });
        let mut shown = Self::new(info, put);
        shown.header_names = object.headers.names().map(str::to_owned).collect();
        shown.event_log = how.has_event_log;
        shown.former_secret_expires_at = webhook_secret::former_expires_at(&object.secret);
        shown.secret = how
            .has_new_secret
            .then(|| Secret::new(object.secret.expose().to_owned()));
        Some(shown)
    }

    fn withhold(&mut self) {
        WITHHELD.clone_into(&mut self.url);
        self.header_names.clear();
        self.former_secret_expires_at = None;
    }
}

/// Stored headers do not follow the webhook to another server. Otherwise, whoever may change the address could read them.
fn given_or_kept_headers(
    put: &EventWebhookPut,
    at: &WriteContext<'_>,
) -> Result<stored::WebhookHeaders, Violation> {
    if let Some(given) = &put.headers {
        let values = given
            .iter()
            .map(|(name, value)| (name.clone(), value.expose().to_owned()));
        let headers = stored::WebhookHeaders::new(values.collect());
        return webhook_headers::check("/headers", &headers).map(|()| headers);
    }
    let Some(TenantObject::EventWebhook(former)) = at.former else {
        return Ok(stored::WebhookHeaders::default());
    };
    let to = at.app.allowed_networks.check_url(&put.url);
    if former.headers.is_empty() || to.is_ok_and(|to| to.has_origin_of(&former.url)) {
        return Ok(former.headers.clone());
    }
    let detail =
        "must be entered again or removed, because the URL's scheme, host or port has changed";
    Err(Violation::new("/headers", "headers_needed", detail))
}

/// Gives an event webhook a new secret, which is shown here only.
///
/// Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with either.
/// The next rotation ends the former secret at once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/event-webhooks/{event_webhook}/rotate", tag = "webhooks",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("event_webhook" = String, Path, description = "Its name"), RotateParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = EventWebhook, description = "Rotated"),
    (status = 202, body = EventWebhook, description = "Rotated; some node has not applied it yet")))]
async fn rotate_event_webhook(
    rotation: Rotation,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    webhook_secret::rotate::<EventWebhook>(rotation, &tenant, name, body).await
}
