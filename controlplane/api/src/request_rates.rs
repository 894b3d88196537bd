//! The quota `api_requests_per_second`, and the places of each tenant. Each control plane counts for itself.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tessera_api_types::ErrorCode;
use tessera_store::{Store, View};
use tessera_tenancy::{HistoryPoint, LimitCode, TenantId};
use tokio::sync::Semaphore;

use crate::error::ApiError;
use crate::slot::TENANT_REQUESTS_MAX;

const LIMIT: LimitCode = LimitCode::ApiRequestsPerSecond;
/// After a pause, the requests of this time pass at once.
const BURST: Duration = Duration::from_secs(2);
/// A refusal leaves after this time. So a program that repeats its request at once costs little.
const REFUSAL_DELAY: Duration = Duration::from_millis(100);

/// The tenants that have made requests lately.
#[derive(Debug, Default)]
pub(crate) struct RequestRates(Mutex<HashMap<TenantId, Rate>>);

#[derive(Debug)]
struct Rate {
    limit: Option<u64>,
    /// The newest change of the configuration when the limit was read.
    read_at: HistoryPoint,
    /// When a whole burst passes again.
    whole_at: Instant,
    places: Arc<Semaphore>,
}

/// The places of the tenant, or why the request is refused.
type Counted = Result<Arc<Semaphore>, ApiError>;

impl RequestRates {
    /// Counts one request, and returns the places of its tenant. `head` is the newest change of the configuration.
    pub(crate) async fn admit(
        &self,
        store: &Store,
        head: HistoryPoint,
        tenant: TenantId,
    ) -> Result<Arc<Semaphore>, ApiError> {
        let counted = match self.count_if_known(head, tenant) {
            Some(counted) => counted,
            None => self.count_with(read_limit(store, tenant).await?, head, tenant),
        };
        if counted.is_err() {
            tokio::time::sleep(REFUSAL_DELAY).await;
        }
        counted
    }

    /// `None`: the limit has to be read, because the configuration has changed.
    fn count_if_known(&self, head: HistoryPoint, tenant: TenantId) -> Option<Counted> {
        let mut rates = self.lock();
        let rate = rates.get_mut(&tenant).filter(|rate| rate.read_at == head)?;
        Some(rate.take(Instant::now()))
    }

    fn count_with(&self, limit: Option<u64>, head: HistoryPoint, tenant: TenantId) -> Counted {
        let (mut rates, now) = (self.lock(), Instant::now());
        let rate = rates.entry(tenant).or_insert_with(|| Rate::new(now));
        (rate.limit, rate.read_at) = (limit, head);
        rate.take(now)
    }

    /// Forgets the tenants that have their whole burst, and no request that is being handled.
    pub(crate) fn forget_idle(&self, now: Instant) {
        let is_used = |rate: &Rate| rate.whole_at > now || Arc::strong_count(&rate.places) > 1;
        self.lock().retain(|_, rate| is_used(rate));
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<TenantId, Rate>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn read_limit(store: &Store, tenant: TenantId) -> Result<Option<u64>, ApiError> {
    let mut tx = store.begin(View::Tenant(tenant)).await?;
    let quotas = tx.find_quotas(tenant).await?;
    tx.commit().await?;
    Ok(quotas.and_then(|quotas| quotas.effective().get(LIMIT)))
}

impl Rate {
    fn new(now: Instant) -> Self {
        Self {
            limit: None,
            read_at: HistoryPoint::START,
            whole_at: now,
            places: Arc::new(Semaphore::new(TENANT_REQUESTS_MAX)),
        }
    }

    fn take(&mut self, now: Instant) -> Counted {
        let Some(limit) = self.limit else {
            return Ok(Arc::clone(&self.places));
        };
        let whole_at = self.whole_at.max(now) + Duration::from_nanos(1_000_000_000 / limit.max(1));
        if limit == 0 || whole_at > now + BURST {
            return Err(ApiError::new(
                ErrorCode::RateLimited,
                format!("{LIMIT} {limit} reached"),
            ));
        }
        self.whole_at = whole_at;
        Ok(Arc::clone(&self.places))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rate_and_one_burst_pass() {
        let start = Instant::now();
        let mut rate = Rate {
            limit: Some(10),
            ..Rate::new(start)
        };
        let passed =
            (0..=10_000).filter(|ms| rate.take(start + Duration::from_millis(*ms)).is_ok());
        assert_eq!(passed.count(), 120);
        rate.limit = Some(0);
        assert!(rate.take(start + Duration::from_secs(60)).is_err());
    }
}
