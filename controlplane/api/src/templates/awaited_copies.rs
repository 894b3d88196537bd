//! Lets a write wait for the integrations that a tenant gets from its template.

use std::sync::{Arc, OnceLock};

use axum::http::StatusCode;
use axum::response::Response;
use futures_util::future::join_all;
use tessera_store::{StoreError, TenantRow, View};
use tessera_tenancy::{ObjectId, TenantId, TenantStatus};
use tokio::time::timeout;

use crate::app::App;
use crate::integrations::waiting::{self, Subscription};
use crate::request::write::Write;
use crate::time_limits::WAIT_LIMIT;

/// Makes a write wait until the copies of integrations have subscribed. Only then is a first message sure to arrive.
///
/// It does so also without `wait=applied`, because its caller is about to give devices their logins.
#[derive(Clone)]
pub(crate) struct AwaitedCopies {
    app: Arc<App>,
    is_asked_for: bool,
    tenant: Arc<OnceLock<(TenantId, TenantStatus)>>,
}

impl AwaitedCopies {
    pub(crate) fn of(write: &Write) -> Self {
        Self {
            app: Arc::clone(&write.app),
            is_asked_for: write.waits(),
            tenant: Arc::default(),
        }
    }

    /// Call it in the transaction, with the tenant as that leaves it.
    pub(crate) fn note(&self, tenant: &TenantRow) {
        if tenant.template.is_some() {
            self.tenant
                .get_or_init(|| (tenant.id, tenant.effective_status()));
        }
    }

    /// With `wait=applied`, it turns the response into 202 if a copy has not subscribed in time.
    pub(crate) async fn wait(self, mut response: Response) -> Response {
        let Some(tenant) = self.tenant.get().copied() else {
            return response;
        };
        if self.is_asked_for {
            let (is_whole, have_subscribed) =
                tokio::join!(self.is_applied(tenant.0), self.have_subscribed(tenant));
            if !(is_whole && have_subscribed) {
                *response.status_mut() = StatusCode::ACCEPTED;
            }
        } else if !self.app.live_nodes().is_empty() {
            waiting::whole_template(&self.app, tenant.0).await;
        }
        response
    }

    /// The part of the template that has waited for the subscriptions is a later change than that of the write.
    async fn is_applied(&self, tenant: TenantId) -> bool {
        let app = &self.app;
        if waiting::whole_template(app, tenant).await == Subscription::Missing {
            return false;
        }
        let Ok(Ok(head)) = timeout(app.database_limit, app.store.config_head()).await else {
            return false;
        };
        let source = app.push_source();
        let applied = app.hub.wait_applied(&source, head.newest, WAIT_LIMIT);
        applied.await.is_complete()
    }

    async fn have_subscribed(&self, tenant: (TenantId, TenantStatus)) -> bool {
        let Ok(Ok(copies)) = timeout(self.app.database_limit, self.copies(tenant.0)).await else {
            return false;
        };
        let wait = |id| waiting::subscription(&self.app, tenant, id);
        let ends = join_all(copies.into_iter().map(wait)).await;
        !ends.contains(&Subscription::Missing)
    }

    async fn copies(&self, tenant: TenantId) -> Result<Vec<ObjectId>, StoreError> {
        let mut tx = self.app.store.begin(View::Tenant(tenant)).await?;
        let copies = tx.copy_ids(tenant).await?;
        tx.commit().await?;
        Ok(copies)
    }
}
