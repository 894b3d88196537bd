//! Usage of quotas, overrides that end or only observe, and versions of plans.

use tessera_api_types::{
    NearLimit, OverridesPatch, OverridesPut, PlanChange, PlanMove, PlanVersion, TenantQuotas,
};

use super::client::{Client, Request};
use super::error::Error;
use super::listing::Listing;
use super::path::{PathAndQuery, Wait};
use super::resources::TenantClient;
use super::versioned::Versioned;

impl TenantClient {
    /// `GET …/quotas`, with what is used of each.
    pub async fn quota_details(&self) -> Result<Versioned<TenantQuotas>, Error> {
        let request = Request::get(self.path(&["quotas"]));
        self.client.send(request).await?.versioned()
    }
}

impl Client {
    /// As [`patch_quotas`](Self::patch_quotas), with overrides that may end or only observe.
    pub async fn patch_overrides(
        &self,
        tenant: &str,
        patch: &OverridesPatch,
        etag: &str,
        wait: Wait,
    ) -> Result<Versioned<TenantQuotas>, Error> {
        let path = platform(&["tenants", tenant, "quotas"]).waiting(wait);
        let request = Request::patch(path).json(patch)?.if_match(Some(etag))?;
        self.send(request).await?.versioned()
    }

    /// The same for [`put_quotas`](Self::put_quotas).
    pub async fn put_overrides(
        &self,
        tenant: &str,
        put: &OverridesPut,
        etag: &str,
        wait: Wait,
    ) -> Result<Versioned<TenantQuotas>, Error> {
        let path = platform(&["tenants", tenant, "quotas"]).waiting(wait);
        let request = Request::put(path).json(put)?.if_match(Some(etag))?;
        self.send(request).await?.versioned()
    }

    /// `GET /v1/platform/near-limits`: quotas of which tenants use 80 percent or more.
    pub fn near_limits(&self) -> Listing<NearLimit> {
        Listing::new(self, platform(&["near-limits"]))
    }

    /// `GET /v1/platform/plans/{plan}/versions`
    pub fn plan_versions(&self, plan: &str) -> Listing<PlanVersion> {
        Listing::new(self, platform(&["plans", plan, "versions"]))
    }

    /// `POST /v1/platform/plans/{plan}/versions`: adds a version, or creates the plan. No tenant is changed.
    pub async fn change_plan(&self, plan: &str, change: &PlanChange) -> Result<PlanVersion, Error> {
        let request = Request::post(platform(&["plans", plan, "versions"]))?;
        self.send(request.json(change)?).await?.json()
    }

    /// `PUT /v1/platform/tenants/{tenant}/plan-version`
    pub async fn move_to_plan_version(
        &self,
        tenant: &str,
        to: PlanMove,
        wait: Wait,
    ) -> Result<Versioned<TenantQuotas>, Error> {
        let path = platform(&["tenants", tenant, "plan-version"]).waiting(wait);
        self.send(Request::put(path).json(&to)?).await?.versioned()
    }
}

fn platform(below: &[&str]) -> PathAndQuery {
    PathAndQuery::new(&[&["v1", "platform"], below].concat())
}
