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

/// Makes `wait=applied` also wait until the copies of integrations have subscribed. Only then is a first message sure to arrive.
#[derive(Clone)]
pub(crate) struct AwaitedCopies {
    app: Arc<App>,
    /// `None` if the request does not wait.
    tenant: Option<Arc<OnceLock<TenantId>>>,
}

impl AwaitedCopies {
    pub(crate) fn of(write: &Write) -> Self {
        Self {
            app: Arc::clone(&write.app),
            tenant: write.waits().then(Arc::default),
        }
    }

    /// Call it in the transaction, with the tenant as that leaves it.
    pub(crate) fn note(&self, tenant: &TenantRow) {
        if let Some(awaited) = &self.tenant
            && tenant.template.is_some()
            && tenant.effective_status() == TenantStatus::Active
        {
            awaited.get_or_init(|| tenant.id);
        }
    }

    /// Turns the response into 202 if a copy has not subscribed in time.
    pub(crate) async fn wait(self, mut response: Response) -> Response {
        let Some(tenant) = self.tenant.as_ref().and_then(|awaited| awaited.get()) else {
            return response;
        };
        if !self.have_subscribed(*tenant).await {
            *response.status_mut() = StatusCode::ACCEPTED;
        }
        response
    }

    async fn have_subscribed(&self, tenant: TenantId) -> bool {
        let Ok(Ok(copies)) = timeout(self.app.database_limit, self.copies(tenant)).await else {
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
