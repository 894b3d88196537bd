//! The operations with the tag `usage`.

// Written by tenant-sdk/generate. Do not edit.

use time::OffsetDateTime;

use crate::rest::api::Api;
use crate::rest::download::Download;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_time};
use crate::types;

impl Api<'_> {
    /// Gets what the tenants of an organization have used.
    ///
    /// A tenant counts for the time in which it belonged to the organization, also after it was deleted.
    ///
    /// `GET /v1/organizations/{organization}/usage`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_organization_usage(
        self,
        organization: &str,
    ) -> Listing<types::Usage, GetOrganizationUsage> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "usage"]);
        Listing::new(self.client, path)
    }

    /// Gets what the tenants of an organization have used, as CSV.
    ///
    /// `GET /v1/organizations/{organization}/usage.csv`
    ///
    /// - `organization`: Its id or slug.
    pub fn get_organization_usage_csv(
        self,
        organization: &str,
    ) -> Download<GetOrganizationUsageCsv> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "usage.csv"]);
        Download::new(self.client, path)
    }

    /// Gets what all tenants have used.
    ///
    /// `sort=messages_in` lists the tenants that cause the load.
    ///
    /// `GET /v1/platform/usage`
    pub fn get_platform_usage(self) -> Listing<types::Usage, GetPlatformUsage> {
        let path = PathAndQuery::new(&["v1", "platform", "usage"]);
        Listing::new(self.client, path)
    }

    /// Gets what all tenants have used, as CSV.
    ///
    /// `GET /v1/platform/usage.csv`
    pub fn get_platform_usage_csv(self) -> Download<GetPlatformUsageCsv> {
        let path = PathAndQuery::new(&["v1", "platform", "usage.csv"]);
        Download::new(self.client, path)
    }

    /// Gets what a tenant has used.
    ///
    /// Nodes report once a minute. With `by=tenant`, the one item is the sum over the whole time.
    ///
    /// `GET /v1/tenants/{tenant}/usage`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_tenant_usage(self, tenant: &str) -> Listing<types::Usage, GetTenantUsage> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "usage"]);
        Listing::new(self.client, path)
    }

    /// Gets what a tenant has used, as CSV.
    ///
    /// `GET /v1/tenants/{tenant}/usage.csv`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_tenant_usage_csv(self, tenant: &str) -> Download<GetTenantUsageCsv> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "usage.csv"]);
        Download::new(self.client, path)
    }
}

/// The operation [`Api::get_organization_usage`].
#[derive(Debug)]
pub enum GetOrganizationUsage {}

impl Listing<types::Usage, GetOrganizationUsage> {
    /// The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end, or 30
    /// days with `step=1d`. There may be at most 1,000 steps.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// The end; it is rounded up to a step. Default: now.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }

    /// The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the shortest
    /// that is possible.
    pub fn step(self, step: &str) -> Self {
        self.with("step", step)
    }

    /// `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time series on
    /// one page.
    pub fn by(self, by: &str) -> Self {
        self.with("by", by)
    }

    /// Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of `messages_in`,
    /// `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`, `connections_peak`,
    /// `stored_bytes_peak`.
    pub fn sort(self, sort: &str) -> Self {
        self.with("sort", sort)
    }
}

/// The operation [`Api::get_organization_usage_csv`].
#[derive(Debug)]
pub enum GetOrganizationUsageCsv {}

impl Download<GetOrganizationUsageCsv> {
    /// The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end, or 30
    /// days with `step=1d`. There may be at most 1,000 steps.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// The end; it is rounded up to a step. Default: now.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }

    /// The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the shortest
    /// that is possible.
    pub fn step(self, step: &str) -> Self {
        self.with("step", step)
    }

    /// `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time series on
    /// one page.
    pub fn by(self, by: &str) -> Self {
        self.with("by", by)
    }

    /// Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of `messages_in`,
    /// `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`, `connections_peak`,
    /// `stored_bytes_peak`.
    pub fn sort(self, sort: &str) -> Self {
        self.with("sort", sort)
    }
}

/// The operation [`Api::get_platform_usage`].
#[derive(Debug)]
pub enum GetPlatformUsage {}

impl Listing<types::Usage, GetPlatformUsage> {
    /// The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end, or 30
    /// days with `step=1d`. There may be at most 1,000 steps.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// The end; it is rounded up to a step. Default: now.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }

    /// The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the shortest
    /// that is possible.
    pub fn step(self, step: &str) -> Self {
        self.with("step", step)
    }

    /// `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time series on
    /// one page.
    pub fn by(self, by: &str) -> Self {
        self.with("by", by)
    }

    /// Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of `messages_in`,
    /// `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`, `connections_peak`,
    /// `stored_bytes_peak`.
    pub fn sort(self, sort: &str) -> Self {
        self.with("sort", sort)
    }
}

/// The operation [`Api::get_platform_usage_csv`].
#[derive(Debug)]
pub enum GetPlatformUsageCsv {}

impl Download<GetPlatformUsageCsv> {
    /// The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end, or 30
    /// days with `step=1d`. There may be at most 1,000 steps.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// The end; it is rounded up to a step. Default: now.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }

    /// The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the shortest
    /// that is possible.
    pub fn step(self, step: &str) -> Self {
        self.with("step", step)
    }

    /// `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time series on
    /// one page.
    pub fn by(self, by: &str) -> Self {
        self.with("by", by)
    }

    /// Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of `messages_in`,
    /// `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`, `connections_peak`,
    /// `stored_bytes_peak`.
    pub fn sort(self, sort: &str) -> Self {
        self.with("sort", sort)
    }
}

/// The operation [`Api::get_tenant_usage`].
#[derive(Debug)]
pub enum GetTenantUsage {}

impl Listing<types::Usage, GetTenantUsage> {
    /// The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end, or 30
    /// days with `step=1d`. There may be at most 1,000 steps.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// The end; it is rounded up to a step. Default: now.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }

    /// The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the shortest
    /// that is possible.
    pub fn step(self, step: &str) -> Self {
        self.with("step", step)
    }

    /// `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time series on
    /// one page.
    pub fn by(self, by: &str) -> Self {
        self.with("by", by)
    }

    /// Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of `messages_in`,
    /// `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`, `connections_peak`,
    /// `stored_bytes_peak`.
    pub fn sort(self, sort: &str) -> Self {
        self.with("sort", sort)
    }
}

/// The operation [`Api::get_tenant_usage_csv`].
#[derive(Debug)]
pub enum GetTenantUsageCsv {}

impl Download<GetTenantUsageCsv> {
    /// The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end, or 30
    /// days with `step=1d`. There may be at most 1,000 steps.
    pub fn from(self, from: OffsetDateTime) -> Self {
        self.with("from", &query_time(from))
    }

    /// The end; it is rounded up to a step. Default: now.
    pub fn to(self, to: OffsetDateTime) -> Self {
        self.with("to", &query_time(to))
    }

    /// The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the shortest
    /// that is possible.
    pub fn step(self, step: &str) -> Self {
        self.with("step", step)
    }

    /// `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time series on
    /// one page.
    pub fn by(self, by: &str) -> Self {
        self.with("by", by)
    }

    /// Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of `messages_in`,
    /// `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`, `connections_peak`,
    /// `stored_bytes_peak`.
    pub fn sort(self, sort: &str) -> Self {
        self.with("sort", sort)
    }
}
