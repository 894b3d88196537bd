//! The operations with the tag `quotas`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIfMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::PathAndQuery;
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the quotas of which tenants use 80 percent or more, by tenant and name.
    ///
    /// `GET /v1/platform/near-limits`
    pub fn list_near_limits(self) -> Listing<types::NearLimit, ListNearLimits> {
        let path = PathAndQuery::new(&["v1", "platform", "near-limits"]);
        Listing::new(self.client, path)
    }

    /// Moves a tenant to another version of its plan. Its overrides stay.
    ///
    /// `PUT /v1/platform/tenants/{tenant}/plan-version`
    ///
    /// - `tenant`: Its id or slug.
    pub fn put_plan_version(
        self,
        tenant: &str,
        body: &types::PlanMove,
    ) -> Call<Versioned<types::TenantQuotas>, PutPlanVersion> {
        let path = PathAndQuery::new(&["v1", "platform", "tenants", tenant, "plan-version"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets a tenant's quotas, as they are in effect.
    ///
    /// `GET /v1/platform/tenants/{tenant}/quotas`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_quotas_of(self, tenant: &str) -> Call<Versioned<types::TenantQuotas>, GetQuotasOf> {
        let path = PathAndQuery::new(&["v1", "platform", "tenants", tenant, "quotas"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Changes some overrides of a tenant's quotas.
    ///
    /// A merge patch over the names of quotas: a name that is absent stays, `null` removes its override, which gives the
    /// plan's value back, and `{"limit": null}` makes it unlimited.
    ///
    /// `PATCH /v1/platform/tenants/{tenant}/quotas`
    ///
    /// - `tenant`: Its id or slug.
    /// - `if_match`: The `ETag` that was read, or `*`.
    pub fn patch_quotas(
        self,
        tenant: &str,
        if_match: &str,
        body: &types::OverridesPatch,
    ) -> Call<Versioned<types::TenantQuotas>, PatchQuotas> {
        let path = PathAndQuery::new(&["v1", "platform", "tenants", tenant, "quotas"]);
        Call::new(self.client, Method::PATCH, path, Response::versioned)
            .body(body)
            .if_match(if_match)
    }

    /// Makes these all the overrides of a tenant's quotas. One that is not named falls back to the plan.
    ///
    /// `PUT /v1/platform/tenants/{tenant}/quotas`
    ///
    /// - `tenant`: Its id or slug.
    /// - `if_match`: The `ETag` that was read, or `*`.
    pub fn put_quotas(
        self,
        tenant: &str,
        if_match: &str,
        body: &types::OverridesPut,
    ) -> Call<Versioned<types::TenantQuotas>, PutQuotas> {
        let path = PathAndQuery::new(&["v1", "platform", "tenants", tenant, "quotas"]);
        Call::new(self.client, Method::PUT, path, Response::versioned)
            .body(body)
            .if_match(if_match)
    }

    /// Gets the caps that an organization has put on a tenant's limits.
    ///
    /// `GET /v1/tenants/{tenant}/caps`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_caps(self, tenant: &str) -> Call<Versioned<types::TenantCaps>, GetCaps> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "caps"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Sets or removes some of a tenant's own caps, and keeps the others.
    ///
    /// It needs the scope `tenants:control`, which no key of a tenant has.
    ///
    /// `PATCH /v1/tenants/{tenant}/caps`
    ///
    /// - `tenant`: Its id or slug.
    pub fn patch_caps(
        self,
        tenant: &str,
        body: &types::CapsPatch,
    ) -> Call<Versioned<types::TenantCaps>, PatchCaps> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "caps"]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }

    /// Replaces a tenant's own caps.
    ///
    /// The lowest of the quota, the template's cap and this cap applies, so a cap above the quota has no effect. Caps stay
    /// when the plan changes, and they change no price. It needs the scope `tenants:control`, which no key of a tenant has.
    ///
    /// `PUT /v1/tenants/{tenant}/caps`
    ///
    /// - `tenant`: Its id or slug.
    pub fn put_caps(
        self,
        tenant: &str,
        body: &types::CapsPut,
    ) -> Call<Versioned<types::TenantCaps>, PutCaps> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "caps"]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }

    /// Gets a tenant's quotas, as they are in effect.
    ///
    /// `GET /v1/tenants/{tenant}/quotas`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_quotas(self, tenant: &str) -> Call<Versioned<types::TenantQuotas>, GetQuotas> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "quotas"]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }
}

/// The operation [`Api::list_near_limits`].
#[derive(Debug)]
pub enum ListNearLimits {}

/// The operation [`Api::put_plan_version`].
#[derive(Debug)]
pub enum PutPlanVersion {}

impl TakesWait for PutPlanVersion {}

/// The operation [`Api::get_quotas_of`].
#[derive(Debug)]
pub enum GetQuotasOf {}

/// The operation [`Api::patch_quotas`].
#[derive(Debug)]
pub enum PatchQuotas {}

impl TakesWait for PatchQuotas {}
impl TakesIfMatch for PatchQuotas {}

/// The operation [`Api::put_quotas`].
#[derive(Debug)]
pub enum PutQuotas {}

impl TakesWait for PutQuotas {}
impl TakesIfMatch for PutQuotas {}

/// The operation [`Api::get_caps`].
#[derive(Debug)]
pub enum GetCaps {}

/// The operation [`Api::patch_caps`].
#[derive(Debug)]
pub enum PatchCaps {}

impl TakesWait for PatchCaps {}
impl TakesIfMatch for PatchCaps {}

/// The operation [`Api::put_caps`].
#[derive(Debug)]
pub enum PutCaps {}

impl TakesWait for PutCaps {}
impl TakesIfMatch for PutCaps {}

/// The operation [`Api::get_quotas`].
#[derive(Debug)]
pub enum GetQuotas {}
