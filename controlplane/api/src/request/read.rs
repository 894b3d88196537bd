//! One request that reads.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Json, Response};
use futures_util::FutureExt as _;
use serde::Serialize;
use tessera_api_types::headers::etag;
use tessera_domain::write_budget::{BudgetKind, IfUsedUp};
use tessera_domain::{Reach, Scope};
use tessera_store::{OrganizationRow, TenantRow, Tx, View};
use tessera_tenancy::TenantId;

use crate::access::caller::Caller;
use crate::access::visible::{open_organization, open_tenant};
use crate::app::App;
use crate::app::audit_sampling::Activity;
use crate::error::ApiError;
use crate::request::audit::{Audit, Auditor};
use crate::request::write_budget::Charge;

/// A request that reads, its caller known.
pub(crate) struct Read {
    pub(crate) app: Arc<App>,
    pub(crate) caller: Caller,
}

impl FromRequestParts<Arc<App>> for Read {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let caller = Caller::from_request_parts(parts, app).await?;
        Ok(Self {
            app: app.clone(),
            caller,
        })
    }
}

impl Read {
    /// A transaction that sees everything, for a platform role with this scope.
    pub(crate) async fn begin(&self, scope: Scope) -> Result<Tx, ApiError> {
        self.caller.require_platform(scope)?;
        Ok(self.app.store.begin(View::Platform).await?)
    }

    /// A transaction that sees the places in which the caller has this scope. For a user who belongs to no organization
    /// it sees nothing.
    pub(crate) async fn begin_visible(&self, scope: Scope) -> Result<Tx, ApiError> {
        let caller = &self.caller;
        caller.require_for_path(scope.into())?;
        let view = match &caller.reach {
            Reach::Platform { .. } => return self.begin(scope).await,
            Reach::Organizations(all) if all.is_empty() => caller.view(),
            Reach::Organizations(all) => {
                caller.require_anywhere(scope)?;
                let allowed = all.iter().filter(|(_, scopes)| scopes.contains(scope));
                View::Organizations(allowed.map(|(id, _)| *id).collect())
            }
            Reach::Tenant(..) => {
                caller.require_anywhere(scope)?;
                caller.view()
            }
        };
        Ok(self.app.store.begin(view).await?)
    }

    /// A transaction that sees one organization, in which the caller has this scope.
    pub(crate) async fn begin_organization(
        &self,
        scope: Scope,
        organization: &str,
    ) -> Result<(Tx, OrganizationRow), ApiError> {
        // Boxed to save compile time, as the next one is: see `handler`.
        open_organization(&self.app, &self.caller, scope.into(), organization)
            .boxed()
            .await
    }

    /// A transaction that sees one tenant, in which the caller has this scope.
    pub(crate) async fn begin_tenant(
        &self,
        scope: Scope,
        tenant: &str,
    ) -> Result<(Tx, TenantRow), ApiError> {
        open_tenant(&self.app, &self.caller, scope.into(), tenant)
            .boxed()
            .await
    }

    /// Finds a tenant whose payloads the caller may read, and notes in its audit log that the caller does so.
    pub(crate) async fn begin_reading_payloads(&self, tenant: &str) -> Result<TenantId, ApiError> {
        let (tx, tenant) = self.begin_tenant(Scope::MessagesRead, tenant).await?;
        tx.commit().await?;
        let audit = Audit::named("payloads").in_tenant(&tenant);
        self.record_sampled(Activity::ReadPayloads, tenant.id, audit)
            .await?;
        Ok(tenant.id)
    }

    /// Writes an entry as [`Self::record_order`] does, unless the caller has had enough of this kind lately.
    pub(crate) async fn record_sampled(
        &self,
        activity: Activity,
        tenant: TenantId,
        audit: Audit,
    ) -> Result<(), ApiError> {
        let (source, now) = ((self.caller.actor, activity, tenant), Instant::now());
        if !self.app.audit_sampling.needs_entry(source, now) {
            return Ok(());
        }
        let (kind, if_used_up) = match activity {
            Activity::ReadPayloads => (BudgetKind::Orders, IfUsedUp::Refuse),
            Activity::Publish | Activity::Retain | Activity::Subscribe => {
                (BudgetKind::Routine, IfUsedUp::Skip)
            }
        };
        self.record(audit, kind, if_used_up).await?;
        self.app.audit_sampling.note_entry(source, now);
        Ok(())
    }

    /// Writes the entry of an order to nodes. Call it before the order is sent: nodes cannot take part in a transaction, and
    /// an entry for an order that fails is better than an order without an entry.
    pub(crate) async fn record_order(&self, audit: Audit) -> Result<(), ApiError> {
        self.record(audit, BudgetKind::Orders, IfUsedUp::Refuse)
            .await
    }

    async fn record(
        &self,
        audit: Audit,
        kind: BudgetKind,
        if_used_up: IfUsedUp,
    ) -> Result<(), ApiError> {
        let view = match (audit.tenant(), audit.organization()) {
            (Some(tenant), _) => View::Tenant(tenant),
            (None, Some(organization)) => View::organization(organization),
            (None, None) => self.caller.view(),
        };
        let charge = Charge::new(&self.caller, &view, kind, if_used_up);
        let recording = async {
            let mut tx = self.app.store.begin(view).await?;
            Auditor::of(&self.caller)
                .record_charged(&mut tx, audit, charge)
                .await?;
            Ok(tx.commit().await?)
        };
        let recorded = tokio::time::timeout(self.app.database_limit, recording).await;
        recorded.unwrap_or_else(|_| Err(ApiError::unavailable()))
    }
}

/// A resource with its `ETag`.
pub(crate) fn with_etag<T: Serialize>(revision: u64, resource: T) -> Response {
    let mut response = Json(resource).into_response();
    if let Ok(value) = HeaderValue::from_str(&etag(revision)) {
        response.headers_mut().insert(header::ETAG, value);
    }
    response
}
