//! Keeps abandoned sessions from taking the storage that live consumers need.
//!
//! A command of the inbox cannot search for an abandoned queue: at `session_bytes`, it could only drop messages of the queue
//! that it adds to. So under `drop_oldest`, commands may overdraw the limit, and an eviction then brings the tenant back within it.

use std::time::Duration;

use parking_lot::Mutex;
use tessera_inbox::{Inbox, TenantBounds};
use tessera_limits::TenantLimits;
use tessera_mqtt::ClientId;
use tessera_tenancy::integration::is_dead_letter_client;
use tessera_tenancy::{LimitCode, QueueOverflow};
use tokio::sync::Notify;

use crate::clock::Environment;
use crate::counts::TenantCounts;
use crate::diagnostics::Affected;
use crate::metrics::DropReason;
use crate::store_bounds::{inbox_bounds, lets_publishers_wait};

/// The limit may be overdrawn by one part in this many. That is 50 seconds or more of what a built-in plan may store.
const OVERDRAFT_PARTS: u64 = 8;
/// The same for a small limit: what one publisher may have on its way.
const OVERDRAFT_BYTES_MIN: u64 = 4 * 1024 * 1024;
/// A node stores one part in this many of the free bytes before it checks again. Other nodes store too.
const UNCHECKED_PARTS: u64 = 32;
/// How long the acknowledgement of a message waits for the eviction that it has caused.
const WAIT_MAX: Duration = Duration::from_millis(500);

/// The evictions of one tenant on this node. One runs at a time.
#[derive(Debug, Default)]
pub(crate) struct Eviction {
    state: Mutex<State>,
    ended: Notify,
}

#[derive(Debug, Default)]
struct State {
    /// The generation of the limits at the last check.
    generation: u64,
    /// Bytes that may be stored before the next check.
    allowance: u64,
    run: Run,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum Run {
    #[default]
    Idle,
    Running,
    /// More was stored since the running eviction began.
    Again,
}

/// What the commands of the inbox enforce.
pub(crate) fn bounds_with_overdraft(limits: &TenantLimits) -> TenantBounds {
    let mut bounds = inbox_bounds(limits);
    bounds.queue_bytes.take_if(|_| lets_publishers_wait(limits));
    if bounds.queue_bytes.is_some()
        && let Some(max) = evicts_above(limits)
    {
        let overdraft = (max / OVERDRAFT_PARTS).max(OVERDRAFT_BYTES_MIN);
        bounds.queue_bytes = Some(max.saturating_add(overdraft));
    }
    bounds
}

/// `None`: there is no limit, or no stored message may be dropped.
pub(crate) fn evicts_above(limits: &TenantLimits) -> Option<u64> {
    limits.read(|values, settings| {
        let may_drop = settings.queue_overflow == QueueOverflow::DropOldest;
        values.get(LimitCode::SessionBytes).filter(|_| may_drop)
    })
}

impl Eviction {
    /// Counts stored bytes. Returns whether the tenant may be above its limit now.
    pub(crate) fn is_due(&self, bytes: u64, limits: &TenantLimits, inbox: &Inbox) -> bool {
        let generation = limits.generation();
        if self.state.lock().spend(bytes, generation) {
            return false;
        }
        let free = evicts_above(limits).map_or(Some(u64::MAX), |max| {
            let tenant = limits.tenant();
            // A copy of the figures is trusted only while it is far from the limit.
            let is_copy = inbox.has_copied_figures(tenant);
            let safe = if is_copy { max / 2 } else { max };
            safe.checked_sub(inbox.figures(tenant).ok()?.queue_bytes)
        });
        self.state.lock().allow(free.unwrap_or(0), generation);
        free.is_none()
    }

    /// Asks for an eviction, and waits until one ends or [`WAIT_MAX`] has passed. If none is running, it calls `start`, which must
    /// spawn [`run`](Self::run).
    pub(crate) async fn request(&self, start: impl FnOnce()) {
        let ended = self.ended.notified();
        let before = std::mem::replace(&mut self.state.lock().run, Run::Again);
        if before == Run::Idle {
            start();
        }
        tokio::time::timeout(WAIT_MAX, ended)
            .await
            .unwrap_or_default();
    }

    /// Evicts until no request is left.
    pub(crate) async fn run(
        &self,
        counts: &TenantCounts,
        inbox: &Inbox,
        environment: &Environment,
    ) {
        let (limits, tenant) = (&counts.limits, counts.limits.tenant());
        self.serve_requests(|| async {
            let generation = limits.generation();
            let Some(max) = evicts_above(limits) else {
                return;
            };
            let queues = inbox.queues();
            let evicting = queues.evict(tenant, max, environment.now_ms(), |client, count| {
                report_evicted(counts, environment, max, (client, count));
            });
            match evicting.await {
                Ok(free) => self.state.lock().allow(free, generation),
                // The next stored message asks again.
                Err(error) => tracing::debug!(%tenant, %error, "no queued messages evicted"),
            }
        })
        .await;
    }

    async fn serve_requests<F: Future<Output = ()>>(&self, evict: impl Fn() -> F) {
        while self.take_request() {
            evict().await;
            // Under steady load there is always another request, so acknowledgements cannot wait for the last one.
            self.ended.notify_waiters();
        }
    }

    fn take_request(&self) -> bool {
        let mut state = self.state.lock();
        state.run = match state.run {
            Run::Again => Run::Running,
            Run::Running | Run::Idle => Run::Idle,
        };
        state.run == Run::Running
    }
}

/// Tells the tenant that messages have given way at this `value` of its limit.
fn report_evicted(
    counts: &TenantCounts,
    environment: &Environment,
    value: u64,
    (client, count): (Option<&ClientId>, u64),
) {
    const LIMIT: LimitCode = LimitCode::SessionBytes;
    counts.limits.count_exceeded_times(LIMIT, count);
    let topic = None;
    counts.add_dropped(DropReason::QueueFull, count, Affected { client, topic });
    // The inbox cannot tell this from a request that deletes dead letters, which is no loss.
    if let Some(client) = client.filter(|client| is_dead_letter_client(client.as_bytes())) {
        counts.add_to_backlog_drops(client, count);
    }
    counts.report_limit(LIMIT, value, || environment.date_ms());
}

impl State {
    /// `false`: a check is due.
    const fn spend(&mut self, bytes: u64, generation: u64) -> bool {
        self.allowance = self.allowance.saturating_sub(bytes);
        self.allowance > 0 && self.generation == generation
    }

    const fn allow(&mut self, free_bytes: u64, generation: u64) {
        (self.allowance, self.generation) = (free_bytes / UNCHECKED_PARTS, generation);
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, sleep};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_acknowledgement_does_not_wait_for_the_evictions_of_later_messages() {
        let (eviction, began, one_eviction) = (Eviction::default(), Instant::now(), WAIT_MAX / 50);
        let under_load = eviction.serve_requests(|| {
            eviction.state.lock().run = Run::Again;
            sleep(one_eviction)
        });
        tokio::select! {
            biased;
            () = eviction.request(|| ()) => {}
            () = under_load => {}
        }
        assert_eq!(began.elapsed(), one_eviction);
    }
}
