//! Lets a few requests go on after their deadline, because their work grows with the number of tenants.
//!
//! Each of their statements is bounded, and keeps its time-out. A request needs a permit only when its deadline has passed, so
//! the requests of small customers never compete with those of large ones.

use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

use crate::admission::fair_permits::{FairPermits, Sharing};
use crate::telemetry::request_log::RequestSubject;

/// The operations that may have to sum or search all tenants of an organization or of the platform, or all organizations.
const OPERATIONS: [&str; 15] = [
    "get_organization_invoice",
    "get_organization_invoice_csv",
    "get_organization_usage",
    "get_organization_usage_csv",
    "get_platform_invoice",
    "get_platform_invoice_totals",
    "get_platform_usage",
    "get_platform_usage_csv",
    "list_organization_invoices",
    "list_organizations",
    "list_platform_invoices",
    "list_platform_invoices_csv",
    "list_tenants",
    "put_credit_limit",
    "put_organization_spend_limit",
];
/// A long request has this many times the usual limit. By default, that ends just before the SDKs give up.
const LIMIT_FACTOR: u32 = 15;

#[derive(Debug)]
pub(crate) struct LongRequests {
    extra_time: Duration,
    permits: Semaphore,
    /// The part of `permits` that is about one organization.
    shares: FairPermits,
}

impl LongRequests {
    pub(crate) fn new(database_limit: Duration, at_once: usize) -> Self {
        Self {
            extra_time: database_limit * (LIMIT_FACTOR - 1),
            permits: Semaphore::new(at_once),
            shares: FairPermits::new("long requests", (at_once, at_once), Sharing::LeaveRoom),
        }
    }

    /// Does the work of any request. `None`: its time is over.
    pub(crate) async fn within_limit<T>(
        &self,
        about: &RequestSubject,
        deadline: Instant,
        mut work: impl Future<Output = T> + Unpin,
    ) -> Option<T> {
        if let Ok(done) = timeout_at(deadline, &mut work).await {
            return Some(done);
        }
        if !OPERATIONS.contains(&about.origin().operation.as_str()) {
            return None;
        }
        let share = about.holder().map(|holder| self.shares.try_acquire(holder));
        let _permits = (share.transpose().ok()?, self.permits.try_acquire().ok()?);
        timeout_at(deadline + self.extra_time, work).await.ok()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use tessera_tenancy::OrganizationId;
    use tokio::time::sleep;

    use super::*;
    use crate::admission::fair_permits::Holder;
    use crate::telemetry::request_log::RequestOrigin;

    const LIMIT: Duration = Duration::from_secs(2);
    const PREVIEW: &str = "get_organization_invoice";

    /// Whether a request ends that takes so many seconds.
    async fn ends(
        requests: &LongRequests,
        operation: &str,
        organization: u8,
        seconds: u64,
    ) -> bool {
        let about = RequestSubject::new(RequestOrigin {
            operation: operation.to_owned(),
            ..RequestOrigin::default()
        });
        let organization = OrganizationId::from_bytes([organization; 16]);
        about.set_holder(Holder::Organization(organization));
        let work = Box::pin(sleep(Duration::from_secs(seconds)));
        let limited = requests.within_limit(&about, Instant::now() + LIMIT, work);
        limited.await.is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn only_work_over_many_tenants_gets_more_time() {
        let requests = LongRequests::new(LIMIT, 1);
        assert!(!ends(&requests, "get_tenant", 1, 3).await);
        assert!(!ends(&requests, PREVIEW, 1, 31).await);
        assert!(ends(&requests, PREVIEW, 1, 29).await);
    }

    #[tokio::test(start_paused = true)]
    async fn one_organization_leaves_room_and_short_requests_need_none() {
        let requests = LongRequests::new(LIMIT, 2);
        let long = [1, 1, 2, 3].map(|organization| ends(&requests, PREVIEW, organization, 9));
        let short = async {
            sleep(2 * LIMIT).await;
            ends(&requests, PREVIEW, 3, 1).await
        };
        let ended = tokio::join!(join_all(long), short);
        assert_eq!(ended, (vec![true, false, true, false], true));
    }

    #[test]
    fn the_operations_exist() {
        let document = include_str!("../../../../openapi/tessera.v1.json");
        for operation in OPERATIONS {
            assert!(
                document.contains(&format!("\"{operation}\"")),
                "{operation}"
            );
        }
    }
}
