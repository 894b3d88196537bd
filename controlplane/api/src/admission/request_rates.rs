//! The quota `api_requests_per_second`, the permits of each customer, and its pace while others make requests too. Each
//! control plane counts for itself.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tessera_api_types::ErrorCode;
use tessera_store::{Store, Tx, View};
use tessera_tenancy::{HistoryPoint, LimitCode, OrganizationId, TenantId, UserId};
use tokio::sync::Semaphore;

use crate::error::ApiError;

const LIMIT: LimitCode = LimitCode::ApiRequestsPerSecond;
/// After a pause, the requests of this time pass at once.
const BURST: Duration = Duration::from_secs(2);
/// A refusal leaves after this time. So a program that repeats its request at once costs little.
const REFUSAL_DELAY: Duration = Duration::from_millis(100);
/// While other customers make requests, one without a limit may make this many per second for each core. More wait: they
/// would keep the processors of control plane and database busy.
const PACE_PER_CORE: u32 = 100;
/// How long a request of another customer counts for that.
const NEIGHBOUR_FOR: Duration = Duration::from_secs(1);
/// After a pause, the requests of this time need not wait.
const PACE_BURST: Duration = Duration::from_millis(500);

/// Requests that publish messages, for each tenant. Backends that need more publish to the nodes.
const PUBLISHES_PER_SECOND: u64 = 100;

/// Whose permits a request takes. All keys of a tenant share them, and so do all keys of an organization.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Customer {
    Tenant(TenantId),
    Organization(OrganizationId),
    User(UserId),
}

/// The customers that have made requests lately.
#[derive(Debug)]
pub(crate) struct RequestRates {
    rates: Mutex<HashMap<Customer, Rate>>,
    /// The tenants that have published lately.
    publishes: Mutex<HashMap<TenantId, Rate>>,
    /// The last request, and the last one of another customer before it.
    latest: Mutex<[Option<(Customer, Instant)>; 2]>,
    /// The time between two requests of a customer at its pace.
    pace: Duration,
    /// Requests of one customer that are handled at once. More wait.
    customer_requests_max: usize,
}

#[derive(Debug)]
struct Rate {
    limit: Option<u64>,
    /// The newest change of the configuration when the limit was read.
    read_at: HistoryPoint,
    /// When a whole burst passes again.
    whole_at: Instant,
    /// When its requests would have ended, if all had kept the pace.
    paced_until: Instant,
    permits: Arc<Semaphore>,
}

/// The permits of the customer, or why the request is refused.
type Admission = Result<Arc<Semaphore>, ApiError>;

impl RequestRates {
    /// A customer may use half of the `connections` to the database.
    pub(crate) fn new(cores: usize, connections: usize) -> Self {
        let per_second = u32::try_from(cores).map_or(u32::MAX, |n| n.saturating_mul(PACE_PER_CORE));
        Self {
            rates: Mutex::default(),
            publishes: Mutex::default(),
            latest: Mutex::default(),
            pace: Duration::from_secs(1) / per_second.max(1),
            customer_requests_max: (connections / 2).max(1),
        }
    }

    /// How long a request has to wait for its customer's pace. Call it when the request has its permit.
    pub(crate) fn pause(&self, customer: Customer, now: Instant) -> Duration {
        let has_neighbour = self.note_request(customer, now);
        let mut rates = self.lock();
        let rate = rates.get_mut(&customer);
        let Some(rate) = rate.filter(|rate| rate.limit.is_none()) else {
            return Duration::ZERO;
        };
        rate.paced_until = rate.paced_until.max(now) + self.pace;
        if !has_neighbour {
            // The customer does not wait, but it spends its burst. So a flood is slowed as soon as another customer begins.
            rate.paced_until = rate.paced_until.min(now + PACE_BURST);
        }
        rate.paced_until.saturating_duration_since(now + PACE_BURST)
    }

    /// Returns whether another customer has made a request lately.
    fn note_request(&self, customer: Customer, now: Instant) -> bool {
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        let mut requests = latest.iter().flatten().copied();
        let other = requests.find(|(other, _)| *other != customer);
        *latest = [Some((customer, now)), other];
        other.is_some_and(|(_, at)| now < at + NEIGHBOUR_FOR)
    }

    /// Counts one request, and returns the permits of its customer. `head` is the newest change of the configuration.
    pub(crate) async fn admit(
        &self,
        store: &Store,
        head: HistoryPoint,
        customer: Customer,
    ) -> Result<Arc<Semaphore>, ApiError> {
        let counted = match (self.count_if_known(head, customer), customer) {
            (Some(counted), _) => counted,
            (None, Customer::Tenant(tenant)) => {
                let mut tx = store.begin(View::Tenant(tenant)).await?;
                let limit = read_limit(&mut tx, tenant).await?;
                tx.commit().await?;
                self.count_with(limit, head, customer)
            }
            (None, Customer::Organization(_) | Customer::User(_)) => {
                self.count_with(None, head, customer)
            }
        };
        if counted.is_err() {
            tokio::time::sleep(REFUSAL_DELAY).await;
        }
        counted
    }

    /// Counts a request of an organization or of a user for the quota of the tenant that it is about. `tx` sees that tenant,
    /// and is given back unless the request is refused.
    pub(crate) async fn count_in(
        &self,
        mut tx: Tx,
        head: HistoryPoint,
        tenant: TenantId,
    ) -> Result<Tx, ApiError> {
        let customer = Customer::Tenant(tenant);
        let counted = match self.count_if_known(head, customer) {
            Some(counted) => counted,
            None => self.count_with(read_limit(&mut tx, tenant).await?, head, customer),
        };
        let Err(refused) = counted else {
            return Ok(tx);
        };
        tx.rollback().await?;
        tokio::time::sleep(REFUSAL_DELAY).await;
        Err(refused)
    }

    /// Counts a request that publishes messages.
    pub(crate) fn count_publish(&self, tenant: TenantId, now: Instant) -> Result<(), ApiError> {
        let mut publishes = self
            .publishes
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let rate = publishes.entry(tenant).or_insert_with(|| Rate::new(now, 0));
        rate.limit = Some(PUBLISHES_PER_SECOND);
        rate.take(now).map(drop).map_err(|_| {
            let detail = format!(
                "a tenant can make {PUBLISHES_PER_SECOND} publish requests per second; for more, publish to the \
                 broker directly"
            );
            ApiError::new(ErrorCode::RateLimited, detail)
        })
    }

    /// `None`: the limit has to be read, because the configuration has changed.
    fn count_if_known(&self, head: HistoryPoint, customer: Customer) -> Option<Admission> {
        let mut rates = self.lock();
        let rate = rates
            .get_mut(&customer)
            .filter(|rate| rate.read_at == head)?;
        Some(rate.take(Instant::now()))
    }

    fn count_with(&self, limit: Option<u64>, head: HistoryPoint, customer: Customer) -> Admission {
        let (mut rates, now) = (self.lock(), Instant::now());
        let rate = rates
            .entry(customer)
            .or_insert_with(|| Rate::new(now, self.customer_requests_max));
        (rate.limit, rate.read_at) = (limit, head);
        rate.take(now)
    }

    /// Forgets the customers that have their whole burst, and no request that is being handled.
    pub(crate) fn forget_idle(&self, now: Instant) {
        let is_used = |rate: &Rate| rate.whole_at > now || Arc::strong_count(&rate.permits) > 1;
        self.lock().retain(|_, rate| is_used(rate));
        let publishes = self.publishes.lock();
        publishes
            .unwrap_or_else(PoisonError::into_inner)
            .retain(|_, rate| is_used(rate));
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Customer, Rate>> {
        self.rates.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn read_limit(tx: &mut Tx, tenant: TenantId) -> Result<Option<u64>, ApiError> {
    let quotas = tx.find_quotas(tenant).await?;
    Ok(quotas.and_then(|quotas| quotas.effective().get(LIMIT)))
}

impl Rate {
    fn new(now: Instant, requests_max: usize) -> Self {
        Self {
            limit: None,
            read_at: HistoryPoint::START,
            whole_at: now,
            paced_until: now,
            permits: Arc::new(Semaphore::new(requests_max)),
        }
    }

    fn take(&mut self, now: Instant) -> Admission {
        let Some(limit) = self.limit else {
            return Ok(Arc::clone(&self.permits));
        };
        let whole_at = self.whole_at.max(now) + Duration::from_nanos(1_000_000_000 / limit.max(1));
        if limit == 0 || whole_at > now + BURST {
            return Err(ApiError::new(
                ErrorCode::RateLimited,
                format!("{LIMIT} {limit} reached"),
            ));
        }
        self.whole_at = whole_at;
        Ok(Arc::clone(&self.permits))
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
            ..Rate::new(start, 8)
        };
        let passed =
            (0..=10_000).filter(|ms| rate.take(start + Duration::from_millis(*ms)).is_ok());
        assert_eq!(passed.count(), 120);
        rate.limit = Some(0);
        assert!(rate.take(start + Duration::from_secs(60)).is_err());
    }

    #[test]
    fn a_tenant_keeps_a_pace_only_while_another_one_makes_requests() {
        let [busy, quiet] =
            [1, 2].map(|number| Customer::Tenant(TenantId::from_bytes([number; 16])));
        let (rates, start) = (RequestRates::new(2, 16), Instant::now());
        let request = |tenant, now| {
            drop(rates.count_with(None, HistoryPoint::START, tenant));
            rates.pause(tenant, now)
        };
        let time_of_500 =
            |from: Instant| (0..500).fold(from, |at, _| at + request(busy, at)) - from;
        assert_eq!(time_of_500(start), Duration::ZERO);
        let later = start + Duration::from_secs(3_600);
        assert_eq!(request(quiet, later), Duration::ZERO);
        assert_eq!(time_of_500(later), NEIGHBOUR_FOR);
        assert_eq!(request(quiet, later + NEIGHBOUR_FOR), Duration::ZERO);
    }

    #[test]
    fn a_flood_has_no_burst_left_when_another_customer_begins() {
        let busy = Customer::Organization(OrganizationId::from_bytes([1; 16]));
        let quiet = Customer::User(UserId::from_bytes([1; 16]));
        let (rates, now) = (RequestRates::new(2, 16), Instant::now());
        let request = |tenant| {
            drop(rates.count_with(None, HistoryPoint::START, tenant));
            rates.pause(tenant, now)
        };
        assert!((0..500).all(|_| request(busy).is_zero()));
        assert_eq!(request(quiet), Duration::ZERO);
        assert_eq!(request(busy), rates.pace);
    }
}
