//! Turns of busy connections, so that others do not wait for all of them (protocols/load.md, Fairness).
//!
//! The runtime runs tasks that are ready one after the other. If a hundred publishers always have more to send, a client
//! with a single message would wait for a turn of each. So a busy connection needs a permit for its next turn, and there
//! are only a few. Whoever finds none waits here, and payers are served in turns, and so are the tenants of each.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;
use tessera_tenancy::{Payer, TenantId};
use tokio::runtime::Handle;
use tokio::sync::oneshot;

/// Two, so that a worker thread can go on while the next connection is being woken.
const PERMITS_PER_WORKER: usize = 2;

/// Hands out the permits of one front end, to one waiting tenant after the other. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct TurnScheduler(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    free: usize,
    /// Who waits, by tenant, in the order in which they came.
    waiting: HashMap<TenantId, VecDeque<oneshot::Sender<TurnPermit>>>,
    /// The tenants of `waiting`, by payer. The first one has its payer's next turn.
    tenants: HashMap<Payer, VecDeque<TenantId>>,
    /// These payers. The first one has the next turn.
    next: VecDeque<Payer>,
}

/// The right to one turn. It ends when this is dropped. Do not hold it while waiting for anything.
#[derive(Debug)]
pub(crate) struct TurnPermit(TurnScheduler);

impl TurnScheduler {
    /// Creates the permits for the worker threads of the current runtime.
    pub(crate) fn new() -> Self {
        let workers = Handle::try_current().map_or(1, |handle| handle.metrics().num_workers());
        Self::with_permits(workers * PERMITS_PER_WORKER)
    }

    fn with_permits(free: usize) -> Self {
        Self(Arc::new(Mutex::new(State {
            free,
            waiting: HashMap::new(),
            tenants: HashMap::new(),
            next: VecDeque::new(),
        })))
    }

    /// Waits for a permit, then until all tasks that are ready now have run.
    pub(crate) async fn enter(&self, payer: Payer, tenant: TenantId) -> TurnPermit {
        let waits = self.0.lock().take_or_wait(payer, tenant);
        let permit = match waits {
            None => TurnPermit(self.clone()),
            // A sender is dropped only together with `self`.
            Some(granted) => granted
                .await
                .unwrap_or_else(|_dropped| TurnPermit(self.clone())),
        };
        tokio::task::yield_now().await;
        permit
    }
}

impl State {
    /// `None`: a permit was free, and is taken now.
    fn take_or_wait(
        &mut self,
        payer: Payer,
        tenant: TenantId,
    ) -> Option<oneshot::Receiver<TurnPermit>> {
        if self.free > 0 {
            self.free -= 1;
            return None;
        }
        let (sender, granted) = oneshot::channel();
        let of_tenant = self.waiting.entry(tenant).or_default();
        of_tenant.push_back(sender);
        if of_tenant.len() == 1 {
            self.line_up(payer, tenant);
        }
        Some(granted)
    }

    fn line_up(&mut self, payer: Payer, tenant: TenantId) {
        let of_payer = self.tenants.entry(payer).or_default();
        if of_payer.is_empty() {
            self.next.push_back(payer);
        }
        of_payer.push_back(tenant);
    }

    /// Takes the tenant whose turn is next out of the line.
    fn next_tenant(&mut self) -> Option<(Payer, TenantId)> {
        let payer = self.next.pop_front()?;
        let of_payer = self.tenants.get_mut(&payer)?;
        let tenant = of_payer.pop_front()?;
        if of_payer.is_empty() {
            self.tenants.remove(&payer);
        } else {
            self.next.push_back(payer);
        }
        Some((payer, tenant))
    }

    /// Whose turn is next. `None`: nobody waits, and the permit is free again.
    fn next(&mut self) -> Option<oneshot::Sender<TurnPermit>> {
        while let Some((payer, tenant)) = self.next_tenant() {
            let Some(of_tenant) = self.waiting.get_mut(&tenant) else {
                continue;
            };
            // Some connections may have ended while they waited.
            let mut waiting = std::iter::from_fn(|| of_tenant.pop_front());
            let next = waiting.find(|next| !next.is_closed());
            if of_tenant.is_empty() {
                self.waiting.remove(&tenant);
            } else {
                self.line_up(payer, tenant);
            }
            if next.is_some() {
                return next;
            }
        }
        self.free += 1;
        None
    }
}

impl Drop for TurnPermit {
    fn drop(&mut self) {
        let next = self.0.0.lock().next();
        if let Some(next) = next {
            // If that connection has ended just now, the permit is dropped here and goes to the next one.
            drop(next.send(Self(self.0.clone())));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    const A: TenantId = TenantId::from_bytes([1; 16]);
    const B: TenantId = TenantId::from_bytes([2; 16]);

    #[test]
    fn a_tenant_waits_for_one_turn_of_a_company_however_many_tenants_that_has() {
        let turns = TurnScheduler::with_permits(0);
        let company = Payer::Organization(tessera_tenancy::OrganizationId::from_bytes([1; 16]));
        let mut state = turns.0.lock();
        let tenants = [10, 11, 12].map(|byte| TenantId::from_bytes([byte; 16]));
        for tenant in tenants {
            state.take_or_wait(company, tenant);
        }
        state.take_or_wait(Payer::Tenant(A), A);
        let order = std::iter::from_fn(|| state.next_tenant()).map(|(_, tenant)| tenant);
        assert_eq!(
            Vec::from_iter(order),
            [tenants[0], A, tenants[1], tenants[2]]
        );
    }

    #[tokio::test]
    async fn tenants_take_turns_however_many_of_one_wait() {
        let turns = TurnScheduler::with_permits(1);
        let mut permit = Some(turns.enter(Payer::Tenant(A), A).await);
        let mut waiting = Vec::new();
        for (name, tenant) in [("a1", A), ("a2", A), ("a3", A), ("b1", B), ("b2", B)] {
            let mut entering = Box::pin(turns.enter(Payer::Tenant(tenant), tenant));
            assert!((&mut entering).now_or_never().is_none());
            waiting.push((name, entering));
        }
        // One of them ends while it waits.
        waiting.retain(|(name, _)| *name != "a2");
        let mut order = Vec::new();
        while !waiting.is_empty() {
            drop(permit.take());
            tokio::task::yield_now().await;
            for at in (0..waiting.len()).rev() {
                // Ready after the permit came, and one turn of the others.
                let entering = &mut waiting[at].1;
                let granted = entering.now_or_never();
                let granted = granted.or_else(|| entering.now_or_never());
                if granted.is_some() {
                    permit = granted;
                    order.push(waiting.remove(at).0);
                }
            }
        }
        assert_eq!(order, ["a1", "b1", "a3", "b2"]);
        drop(permit);
        assert_eq!(turns.0.lock().free, 1);
    }
}
