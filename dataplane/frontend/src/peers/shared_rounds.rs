//! Lets concurrent callers of one tenant share a round of requests.
//!
//! A caller needs a round that begins after its call. So one round runs at a time, and the next one serves all who have
//! called meanwhile. A caller that is alone waits for nobody, and tenants never wait for each other.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;
use tokio::sync::Semaphore;

/// The rounds of one purpose, whose outcome is a `T`. It has an entry only for tenants with a caller.
#[derive(Debug)]
pub(crate) struct SharedRounds<T>(Mutex<BTreeMap<TenantId, TenantRounds<T>>>);

#[derive(Debug)]
struct TenantRounds<T> {
    callers: usize,
    /// Has one permit, which the caller holds that runs a round.
    running: Arc<Semaphore>,
    /// The number of the last round that has begun. The first one has 1.
    begun: u64,
    /// The number and the outcome of the last round that has ended.
    ended: Option<(u64, T)>,
}

/// Keeps the entry of its tenant.
struct Caller<'a, T> {
    rounds: &'a SharedRounds<T>,
    tenant: TenantId,
}

impl<T: Clone> SharedRounds<T> {
    /// Returns the outcome of a round that has begun after this call. That is `round`, unless another caller's was in time.
    /// If the caller of a running round drops this future, the next one begins a new round.
    pub(crate) async fn run(&self, tenant: TenantId, round: impl Future<Output = T>) -> T {
        let caller = Caller {
            rounds: self,
            tenant,
        };
        let (running, begun_before) = caller.with(|rounds| {
            rounds.callers += 1;
            (Arc::clone(&rounds.running), rounds.begun)
        });
        let _permit = running.acquire().await;
        let ended = caller.with(|rounds| rounds.ended.clone());
        if let Some((_, outcome)) = ended.filter(|(number, _)| *number > begun_before) {
            return outcome;
        }
        caller.with(|rounds| rounds.begun += 1);
        let outcome = round.await;
        caller.with(|rounds| rounds.ended = Some((rounds.begun, outcome.clone())));
        outcome
    }
}

impl<T> Default for SharedRounds<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T> Caller<'_, T> {
    fn with<R>(&self, change: impl FnOnce(&mut TenantRounds<T>) -> R) -> R {
        let mut all = self.rounds.0.lock();
        let rounds = all.entry(self.tenant).or_insert_with(|| TenantRounds {
            callers: 0,
            running: Arc::new(Semaphore::new(1)),
            begun: 0,
            ended: None,
        });
        let result = change(rounds);
        if rounds.callers == 0 {
            all.remove(&self.tenant);
        }
        result
    }
}

impl<T> Drop for Caller<'_, T> {
    fn drop(&mut self) {
        self.with(|rounds| rounds.callers -= 1);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures_util::future::join_all;
    use tokio::time::{Instant, sleep, timeout};

    use super::*;

    const ROUND: Duration = Duration::from_millis(10);
    const NEVER: u64 = 1_000;

    /// Each caller is a tenant, the time of its call, and how long it waits at most. Returns for each when its round began and
    /// when its call ended. All times are milliseconds.
    async fn run(callers: &[(u8, u64, u64)]) -> Vec<Option<(u128, u128)>> {
        let (rounds, start) = (SharedRounds::default(), Instant::now());
        let call = async |&(tenant, at, wait_max): &(u8, u64, u64)| {
            sleep(Duration::from_millis(at)).await;
            let round = async {
                let begun_at = start.elapsed().as_millis();
                sleep(ROUND).await;
                begun_at
            };
            let calling = rounds.run(TenantId::from_bytes([tenant; 16]), round);
            let begun_at = timeout(Duration::from_millis(wait_max), calling)
                .await
                .ok()?;
            Some((begun_at, start.elapsed().as_millis()))
        };
        let ends = join_all(callers.iter().map(call)).await;
        assert!(rounds.0.lock().is_empty());
        ends
    }

    #[tokio::test(start_paused = true)]
    async fn all_who_call_during_a_round_share_the_next_one() {
        let ends = run(&[0, 1, 2, 9, 15, 50].map(|at| (1, at, NEVER))).await;
        let expected = [(0, 10), (10, 20), (10, 20), (10, 20), (20, 30), (50, 60)];
        assert_eq!(ends, expected.map(Some));
    }

    #[tokio::test(start_paused = true)]
    async fn tenants_neither_share_rounds_nor_wait_for_each_other() {
        let ends = run(&[(1, 0, NEVER), (2, 1, NEVER), (1, 2, NEVER)]).await;
        assert_eq!(ends, [(0, 10), (1, 11), (10, 20)].map(Some));
    }

    #[tokio::test(start_paused = true)]
    async fn a_round_whose_caller_gives_up_is_run_again_for_the_others() {
        let ends = run(&[(1, 0, NEVER), (1, 1, 14), (1, 2, NEVER), (1, 3, NEVER)]).await;
        assert_eq!(ends, [Some((0, 10)), None, Some((15, 25)), Some((15, 25))]);
    }
}
