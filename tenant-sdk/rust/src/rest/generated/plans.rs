//! The operations with the tag `plans`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::types;

impl Api<'_> {
    /// Lists plans with their prices, by slug.
    ///
    /// A customer sees only the plans that its tenants have, and those that its organization may choose.
    ///
    /// `GET /v1/plans`
    pub fn list_plans(self) -> Listing<types::PlanVersion, ListPlans> {
        let path = PathAndQuery::new(&["v1", "plans"]);
        Listing::new(self.client, path)
    }

    /// Gets the newest version of a plan.
    ///
    /// `GET /v1/plans/{plan}`
    ///
    /// - `plan`: Its slug.
    pub fn get_plan(self, plan: &str) -> Call<types::PlanVersion, GetPlan> {
        let path = PathAndQuery::new(&["v1", "plans", plan]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Gets the prices of a plan.
    ///
    /// A customer sees those of the plans that its tenants have, and of those that its organization may choose.
    ///
    /// `GET /v1/plans/{plan}/prices`
    ///
    /// - `plan`: Its slug.
    pub fn get_plan_prices(self, plan: &str) -> Call<types::PlanPrices, GetPlanPrices> {
        let path = PathAndQuery::new(&["v1", "plans", plan, "prices"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Lists the versions of a plan, the oldest first.
    ///
    /// `GET /v1/platform/plans/{plan}/versions`
    ///
    /// - `plan`: Its slug.
    pub fn list_plan_versions(self, plan: &str) -> Listing<types::PlanVersion, ListPlanVersions> {
        let path = PathAndQuery::new(&["v1", "platform", "plans", plan, "versions"]);
        Listing::new(self.client, path)
    }

    /// Adds a version to a plan, or creates the plan.
    ///
    /// Tenants that have the plan keep their version until they are moved. In a new plan, a quota that is not named is as
    /// in the plan `dev`. Customers see it once they have it or may choose it. 409 `currency_mismatch` if earlier prices
    /// have another currency.
    ///
    /// `POST /v1/platform/plans/{plan}/versions`
    ///
    /// - `plan`: Its slug.
    pub fn create_plan_version(
        self,
        plan: &str,
        body: &types::NewPlanVersion,
    ) -> Call<types::PlanVersion, CreatePlanVersion> {
        let path = PathAndQuery::new(&["v1", "platform", "plans", plan, "versions"]);
        Call::new(self.client, Method::POST, path, Response::json).body(body)
    }

    /// Shows what another plan would cost, and which of its quotas a tenant would exceed.
    ///
    /// It changes nothing, and needs the scope `plans:assign`. A customer gets 404 for a plan that it may not choose.
    ///
    /// `GET /v1/tenants/{tenant}/plan-previews/{plan}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `plan`: The slug of the other plan.
    pub fn preview_plan_change(
        self,
        tenant: &str,
        plan: &str,
    ) -> Call<types::PlanPreview, PreviewPlanChange> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "plan-previews", plan]);
        Call::new(self.client, Method::GET, path, Response::json)
    }
}

/// The operation [`Api::list_plans`].
#[derive(Debug)]
pub enum ListPlans {}

/// The operation [`Api::get_plan`].
#[derive(Debug)]
pub enum GetPlan {}

/// The operation [`Api::get_plan_prices`].
#[derive(Debug)]
pub enum GetPlanPrices {}

impl Call<types::PlanPrices, GetPlanPrices> {
    /// A version of the plan; the newest unless given.
    pub fn version(self, version: u64) -> Self {
        self.with("version", &query_text(version))
    }
}

/// The operation [`Api::list_plan_versions`].
#[derive(Debug)]
pub enum ListPlanVersions {}

/// The operation [`Api::create_plan_version`].
#[derive(Debug)]
pub enum CreatePlanVersion {}

impl TakesIdempotencyKey for CreatePlanVersion {}

/// The operation [`Api::preview_plan_change`].
#[derive(Debug)]
pub enum PreviewPlanChange {}
