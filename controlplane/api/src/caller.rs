//! Who is calling, and what it may do.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::FromRequestParts;
use axum::http::header;
use axum::http::request::Parts;
use tessera_domain::{Role, Scope};
use tessera_store::View;
use tessera_tenancy::{ApiKeyId, GeneratedSecret, SecretKind, TenantId};

use crate::app::App;
use crate::error::ApiError;
use crate::permits::RequestPermits;
use crate::request_log::RequestSubject;
use crate::time_limits::database_deadline;

/// The API key of a request.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    pub(crate) key: ApiKeyId,
    pub(crate) name: String,
    pub(crate) role: Role,
    /// The only tenant it may see; `None` for a platform key.
    pub(crate) tenant: Option<TenantId>,
    /// What the request's log line says of it.
    pub(crate) about: RequestSubject,
}

impl Caller {
    pub(crate) fn require(&self, scope: Scope) -> Result<(), ApiError> {
        if self.role.grants(scope) {
            Ok(())
        } else {
            Err(ApiError::forbidden(self.role, scope))
        }
    }

    /// What its transactions may see.
    pub(crate) const fn view(&self) -> View {
        match self.tenant {
            Some(tenant) => View::Tenant(tenant),
            None => View::Platform,
        }
    }
}

impl FromRequestParts<Arc<App>> for Caller {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let secret = bearer(parts)?;
        let looking = app.store.api_key_by_key_id(secret.key_id());
        let found = tokio::time::timeout_at(database_deadline(parts), looking)
            .await
            .map_err(|_| ApiError::unavailable())??;
        let text = secret.expose().as_bytes();
        // An unknown key and a wrong secret get the same answer.
        let row = found.filter(|row| app.server_key.is_digest_of(&row.digest, text));
        let row = row.ok_or_else(|| {
            ApiError::unauthenticated("this API key does not exist; it may have been deleted")
        })?;
        let about = about(parts);
        about.api_key(row.id);
        if let Some(tenant) = row.tenant {
            about.tenant(tenant);
            let admitting = admit(app, parts.extensions.get().cloned(), tenant);
            tokio::time::timeout_at(database_deadline(parts), admitting)
                .await
                .map_err(|_| ApiError::unavailable())??;
        }
        Ok(Self {
            key: row.id,
            name: row.name,
            role: row.role,
            tenant: row.tenant,
            about,
        })
    }
}

/// Counts a request for its tenant's rate, and waits for one of the tenant's permits and for its pace.
async fn admit(
    app: &App,
    permits: Option<RequestPermits>,
    tenant: TenantId,
) -> Result<(), ApiError> {
    let permits = permits.ok_or_else(ApiError::internal)?;
    permits.release();
    let head = app.hub.head().newest;
    let of_tenant = app.request_rates.admit(&app.store, head, tenant).await?;
    permits.wait_for(of_tenant, &app.requests).await?;
    let pause = app.request_rates.pause(tenant, Instant::now());
    if !pause.is_zero() {
        tokio::time::sleep(pause).await;
    }
    Ok(())
}

fn about(parts: &Parts) -> RequestSubject {
    parts.extensions.get().cloned().unwrap_or_default()
}

/// The API key of the request. Its checksum is verified here, so that a typing error costs no
/// database query.
fn bearer(parts: &Parts) -> Result<GeneratedSecret, ApiError> {
    let needed =
        || ApiError::unauthenticated("an API key is needed: send `Authorization: Bearer tsk_…`");
    let header = parts
        .headers
        .get(header::AUTHORIZATION)
        .ok_or_else(needed)?;
    let text = header.to_str().map_err(|_| needed())?;
    let (scheme, token) = text.split_once(' ').ok_or_else(needed)?;
    if !scheme.eq_ignore_ascii_case("bearer") {
        return Err(needed());
    }
    GeneratedSecret::parse(SecretKind::ApiKey, token.trim())
        .map_err(|error| ApiError::unauthenticated(format!("this is not an API key: {error}")))
}
