//! The secret with which the requests to a webhook are signed: the server makes it, and shows it once.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::response::Response;
use serde::Deserialize;
use tessera_api_types::ErrorCode;
use tessera_domain::object::{OVERLAP_SECONDS_DEFAULT, OVERLAP_SECONDS_MAX};
use tessera_tenancy::TenantObject;
use tessera_tenancy::object::WebhookSecret;
use time::OffsetDateTime;

use super::{ObjectResource, change};
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::NoBody;
use crate::input::list::unix_now;
use crate::request::write::{Wait, Write};
use crate::tenants::logins::{rotated_secret, webhook_secret};

/// How the secret of a webhook is rotated.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct RotateParams {
    /// `applied` waits up to five seconds until every live node has applied the write; 202 if one
    /// has not.
    #[param(value_type = Option<String>, inline)]
    wait: Option<Wait>,
    /// For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day.
    overlap_seconds: Option<u32>,
}

/// A request to rotate the secret of a webhook.
pub(crate) struct Rotation {
    pub(crate) write: Write,
    pub(crate) overlap_seconds: Option<u32>,
}

impl FromRequestParts<Arc<App>> for Rotation {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let read = Write::read(parts, app, |params: &RotateParams| params.wait);
        let (
            write,
            RotateParams {
                overlap_seconds, ..
            },
        ) = read.await?;
        if let Some(seconds) = overlap_seconds.filter(|seconds| *seconds > OVERLAP_SECONDS_MAX) {
            let detail = format!(
                "`overlap_seconds` must be a whole number from 0 to {OVERLAP_SECONDS_MAX}; is {seconds}"
            );
            return Err(ApiError::new(ErrorCode::InvalidParameter, detail));
        }
        Ok(Self {
            write,
            overlap_seconds,
        })
    }
}

/// The secret that the webhook has so far, or a new one if there is no such webhook yet.
pub(super) fn kept_or_new(former: Option<&TenantObject>) -> Result<WebhookSecret, ApiError> {
    match former {
        Some(TenantObject::LoginWebhook(former)) => Ok(former.secret.clone()),
        Some(TenantObject::EventWebhook(former)) => Ok(former.secret.clone()),
        _ => webhook_secret(),
    }
}

/// When the former secret expires, if it still signs.
pub(super) fn former_expires_at(secret: &WebhookSecret) -> Option<OffsetDateTime> {
    let seconds = secret.former_expires_at(unix_now())?;
    OffsetDateTime::from_unix_timestamp(seconds.try_into().ok()?).ok()
}

/// Gives a webhook a new secret.
pub(super) async fn rotate<T: ObjectResource>(
    Rotation {
        write,
        overlap_seconds,
    }: Rotation,
    tenant: &str,
    name: String,
    body: NoBody,
) -> Result<Response, ApiError> {
    let seconds = overlap_seconds.unwrap_or(OVERLAP_SECONDS_DEFAULT);
    let with_new_secret = move |mut object: TenantObject| {
        if let Some(secret) = object.webhook_secret_mut() {
            *secret = rotated_secret(Some(secret), seconds)?;
        }
        Ok(object)
    };
    change::<T>(write, tenant, name, body, with_new_secret).await
}
