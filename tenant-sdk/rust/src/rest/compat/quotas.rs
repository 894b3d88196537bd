//! Usage of quotas, overrides that end or only observe, and versions of plans.

use tessera_api_types::{
    NearLimit, NewPlanVersion, OverridesPatch, OverridesPut, PlanChange, PlanMove, PlanVersion,
    TenantQuotas,
};

use super::resources::TenantClient;
use crate::rest::client::Client;
use crate::rest::error::Error;
use crate::rest::listing::Listing;
use crate::rest::path::Wait;
use crate::rest::versioned::Versioned;

impl TenantClient {
    /// `GET …/quotas`, with what is used of each.
    pub async fn quota_details(&self) -> Result<Versioned<TenantQuotas>, Error> {
        self.api().get_quotas(&self.name).await
    }
}

/// Older methods. New programs use [`Client::api`].
impl Client {
    /// As [`patch_quotas`](Self::patch_quotas), with overrides that may end or only observe.
    pub async fn patch_overrides(
        &self,
        tenant: &str,
        patch: &OverridesPatch,
        etag: &str,
        wait: Wait,
    ) -> Result<Versioned<TenantQuotas>, Error> {
        self.api()
            .patch_quotas(tenant, etag, patch)
            .wait(wait)
            .await
    }

    /// The same for [`put_quotas`](Self::put_quotas).
    pub async fn put_overrides(
        &self,
        tenant: &str,
        put: &OverridesPut,
        etag: &str,
        wait: Wait,
    ) -> Result<Versioned<TenantQuotas>, Error> {
        self.api().put_quotas(tenant, etag, put).wait(wait).await
    }

    /// `GET /v1/platform/near-limits`: quotas of which tenants use 80 percent or more.
    pub fn near_limits(&self) -> Listing<NearLimit> {
        self.api().list_near_limits().without_operation()
    }

    /// `GET /v1/platform/plans/{plan}/versions`
    pub fn plan_versions(&self, plan: &str) -> Listing<PlanVersion> {
        self.api().list_plan_versions(plan).without_operation()
    }

    /// `POST /v1/platform/plans/{plan}/versions`: adds a version, or creates the plan. No tenant is changed.
    pub async fn change_plan(&self, plan: &str, change: &PlanChange) -> Result<PlanVersion, Error> {
        let mut version = NewPlanVersion::default();
        version.quotas.clone_from(&change.quotas);
        self.api().create_plan_version(plan, &version).await
    }

    /// `PUT /v1/platform/tenants/{tenant}/plan-version`
    pub async fn move_to_plan_version(
        &self,
        tenant: &str,
        to: PlanMove,
        wait: Wait,
    ) -> Result<Versioned<TenantQuotas>, Error> {
        self.api().put_plan_version(tenant, &to).wait(wait).await
    }
}
