//! The quota `api_requests_per_second`. Each control plane counts for itself.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tessera_api_types::ErrorCode;
use tessera_store::{Store, View};
use tessera_tenancy::{HistoryPoint, LimitCode, TenantId};

use crate::error::ApiError;

const LIMIT: LimitCode = LimitCode::ApiRequestsPerSecond;
/// After a pause, the requests of this time pass at once.
const BURST: Duration = Duration::from_secs(2);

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
}

impl RequestRates {
    /// Counts one request. The limit is read only if the configuration has changed: `head` is its newest change.
    pub(crate) async fn admit(
        &self,
        store: &Store,
        head: HistoryPoint,
        tenant: TenantId,
    ) -> Result<(), ApiError> {
        if let Some(rate) = self
            .lock()
            .get_mut(&tenant)
            .filter(|rate| rate.read_at == head)
        {
            return rate.take(Instant::now());
        }
        let mut tx = store.begin(View::Tenant(tenant)).await?;
        let quotas = tx.find_quotas(tenant).await?;
        tx.commit().await?;
        let limit = quotas.and_then(|quotas| quotas.effective().get(LIMIT));
        let (mut rates, now) = (self.lock(), Instant::now());
        let whole_at = rates.get(&tenant).map_or(now, |rate| rate.whole_at);
        let rate = Rate {
            limit,
            read_at: head,
            whole_at,
        };
        rates.entry(tenant).insert_entry(rate).get_mut().take(now)
    }

    /// Forgets the tenants that have their whole burst.
    pub(crate) fn forget_idle(&self, now: Instant) {
        self.lock().retain(|_, rate| rate.whole_at > now);
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<TenantId, Rate>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Rate {
    fn take(&mut self, now: Instant) -> Result<(), ApiError> {
        let Some(limit) = self.limit else {
            return Ok(());
        };
        let whole_at = self.whole_at.max(now) + Duration::from_nanos(1_000_000_000 / limit.max(1));
        if limit == 0 || whole_at > now + BURST {
            return Err(ApiError::new(
                ErrorCode::RateLimited,
                format!("{LIMIT} {limit} reached"),
            ));
        }
        self.whole_at = whole_at;
        Ok(())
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
            read_at: HistoryPoint::START,
            whole_at: start,
        };
        let passed =
            (0..=10_000).filter(|ms| rate.take(start + Duration::from_millis(*ms)).is_ok());
        assert_eq!(passed.count(), 120);
        rate.limit = Some(0);
        assert!(rate.take(start + Duration::from_secs(60)).is_err());
    }
}
