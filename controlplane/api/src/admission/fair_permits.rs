//! Shares work that lasts, such as streams, between customers. An organization is one customer, however many tenants and keys it
//! has, and so is a tenant without an organization. No customer gets more than half of the permits.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tessera_store::TenantRow;
use tessera_tenancy::{OrganizationId, TenantId};
use tokio_util::sync::CancellationToken;

use crate::error::ApiError;

/// What the work is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Holder {
    Tenant(TenantId, Option<OrganizationId>),
    Organization(OrganizationId),
}

/// How a customer who comes late gets a share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sharing {
    /// For work that ends by itself: a customer gets a permit only while more are free than it holds.
    LeaveRoom,
    /// For endless work that can be resumed: when none is free, the customer with the most loses its newest.
    Preempt,
}

/// The permits for one kind of work.
#[derive(Debug)]
pub(crate) struct FairPermits {
    /// What a refusal calls the work: "event streams".
    what: &'static str,
    of_holder_max: usize,
    of_all_max: usize,
    sharing: Sharing,
    held: Arc<Mutex<Held>>,
}

/// Is given back when it is dropped.
#[derive(Debug)]
pub(crate) struct FairPermit {
    number: u64,
    preempted: CancellationToken,
    held: Arc<Mutex<Held>>,
}

#[derive(Debug, Default)]
struct Held {
    permits: BTreeMap<u64, (Holder, CancellationToken)>,
    last_number: u64,
}

impl From<&TenantRow> for Holder {
    fn from(tenant: &TenantRow) -> Self {
        Self::Tenant(tenant.id, tenant.organization)
    }
}

impl Holder {
    const fn customer(self) -> Self {
        match self {
            Self::Tenant(_, Some(id)) | Self::Organization(id) => Self::Organization(id),
            Self::Tenant(_, None) => self,
        }
    }

    const fn in_words(self) -> &'static str {
        match self {
            Self::Tenant(..) => "this tenant",
            Self::Organization(_) => "this organization",
        }
    }
}

impl FairPermits {
    pub(crate) fn new(
        what: &'static str,
        (of_holder_max, of_all_max): (usize, usize),
        sharing: Sharing,
    ) -> Self {
        Self {
            what,
            of_holder_max,
            of_all_max,
            sharing,
            held: Arc::default(),
        }
    }

    /// Refuses with 429 if the holder, its customer or the process has no permit left.
    pub(crate) fn try_acquire(&self, holder: Holder) -> Result<FairPermit, ApiError> {
        let mut held = lock(&self.held);
        self.make_room(&mut held, holder)
            .map_err(|detail| ApiError::rate_limited(detail, Duration::ZERO))?;
        held.last_number += 1;
        let (number, preempted) = (held.last_number, CancellationToken::new());
        held.permits.insert(number, (holder, preempted.clone()));
        Ok(FairPermit {
            number,
            preempted,
            held: Arc::clone(&self.held),
        })
    }

    /// The error says why there is none.
    fn make_room(&self, held: &mut Held, holder: Holder) -> Result<(), String> {
        let (what, customer) = (self.what, holder.customer());
        let at_bound = |whose: &str, max: usize| {
            format!("{whose} has reached its limit of concurrent {what}: {max}")
        };
        if held.holders().filter(|other| *other == holder).count() >= self.of_holder_max {
            return Err(at_bound(holder.in_words(), self.of_holder_max));
        }
        let own = held
            .holders()
            .filter(|other| other.customer() == customer)
            .count();
        let free = self.of_all_max.saturating_sub(held.permits.len());
        let has_room = match self.sharing {
            Sharing::LeaveRoom => own < free,
            // With a difference of only one, two customers would take a permit from each other for ever.
            Sharing::Preempt => {
                own < self.of_all_max / 2 && (free > 0 || held.preempt_above(own + 1))
            }
        };
        match (has_room, own) {
            (true, _) => Ok(()),
            (false, 0) => Err(at_bound("this control plane", self.of_all_max)),
            (false, _) => Err(format!(
                "{} has reached its share of concurrent {what} on this control plane: {own}",
                customer.in_words()
            )),
        }
    }
}

impl Held {
    fn holders(&self) -> impl Iterator<Item = Holder> {
        self.permits.values().map(|(holder, _)| *holder)
    }

    /// Takes the newest permit of the customer with the most, if it has more than `kept`.
    fn preempt_above(&mut self, kept: usize) -> bool {
        let mut customers: HashMap<Holder, (usize, u64)> = HashMap::new();
        for (number, (holder, _)) in &self.permits {
            let (count, newest) = customers.entry(holder.customer()).or_default();
            *count += 1;
            *newest = *number;
        }
        let largest = customers
            .into_values()
            .max()
            .filter(|(count, _)| *count > kept);
        let Some((_, preempted)) = largest.and_then(|(_, newest)| self.permits.remove(&newest))
        else {
            return false;
        };
        preempted.cancel();
        true
    }
}

impl FairPermit {
    /// Runs the work. `None`: the permit went to another customer first.
    pub(crate) async fn run<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        self.preempted.run_until_cancelled(work).await
    }
}

impl Drop for FairPermit {
    fn drop(&mut self) {
        lock(&self.held).permits.remove(&self.number);
    }
}

fn lock(held: &Mutex<Held>) -> MutexGuard<'_, Held> {
    held.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All that an organization gets, each for another tenant.
    fn take_all(permits: &FairPermits, organization: u8) -> Vec<FairPermit> {
        let owner = Some(OrganizationId::from_bytes([organization; 16]));
        let holders =
            (0..=u8::MAX).map(|number| Holder::Tenant(TenantId::from_bytes([number; 16]), owner));
        holders
            .filter_map(|holder| permits.try_acquire(holder).ok())
            .collect()
    }

    #[test]
    fn a_tenant_and_the_process_each_have_a_bound() {
        let permits = FairPermits::new("streams", (2, 3), Sharing::LeaveRoom);
        let acquire =
            |number| permits.try_acquire(Holder::Tenant(TenantId::from_bytes([number; 16]), None));
        let refusal = |number| acquire(number).unwrap_err().refusal().detail.clone();
        let (first, second) = (acquire(1).unwrap(), acquire(1).unwrap());
        assert!(refusal(1).starts_with("this tenant has reached its limit of concurrent streams"));
        let of_another = acquire(2).unwrap();
        assert!(refusal(3).starts_with("this control plane"));
        drop(first);
        drop((acquire(3).unwrap(), second, of_another));
        assert!(lock(&permits.held).permits.is_empty());
    }

    #[test]
    fn each_customer_leaves_as_many_as_it_takes() {
        let permits = FairPermits::new("traces", (2, 32), Sharing::LeaveRoom);
        let taken = [1, 2, 3].map(|organization| take_all(&permits, organization));
        assert_eq!(taken.map(|of_one| of_one.len()), [16, 8, 4]);
    }

    #[test]
    fn preemption_ends_with_equal_shares() {
        let permits = FairPermits::new("streams", (10, 200), Sharing::Preempt);
        let taken = [1, 2, 3, 4, 5].map(|organization| take_all(&permits, organization));
        assert_eq!(taken[0].len(), 100);
        assert!(take_all(&permits, 1).is_empty());
        for of_one in &taken {
            let kept = of_one
                .iter()
                .filter(|permit| !permit.preempted.is_cancelled());
            assert_eq!(kept.count(), 40);
        }
    }
}
