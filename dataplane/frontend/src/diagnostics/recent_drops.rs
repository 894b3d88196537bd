//! A sample of a tenant's last drops: at most one a second for each reason, so that a flood of one kind hides no other.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::diagnosis::RecentDrop;

use super::loss::{Affected, Loss};
use super::records::{milliseconds, shortened};
use crate::metrics::DropReason;

/// Drops that are kept.
const DROPS_MAX: usize = 64;
/// The shortest time between two kept drops of one reason.
const INTERVAL_MS: u64 = 1_000;

/// It allocates nothing until there is a drop.
#[derive(Debug, Default)]
pub(super) struct RecentDrops {
    /// For each reason, from when on the next drop is kept. So most drops take no lock.
    next_ms: [AtomicU64; DropReason::ALL.len()],
    /// Their times are monotonic.
    kept: Mutex<VecDeque<RecentDrop>>,
}

impl RecentDrops {
    pub(super) fn sample(&self, now: Duration, loss: Loss, affected: Affected<'_>) {
        let reason = match loss {
            Loss::Dropped(reason) => reason as usize,
            Loss::Refused(_) => DropReason::Refused as usize,
            Loss::RateLimited(..) | Loss::LeftWaiting => DropReason::RateLimited as usize,
            Loss::NoReceivers | Loss::Offline | Loss::Filtered => return,
        };
        let at_ms = milliseconds(now);
        let postpone = |next_ms| (next_ms <= at_ms).then_some(at_ms + INTERVAL_MS);
        let claimed =
            self.next_ms[reason].try_update(Ordering::Relaxed, Ordering::Relaxed, postpone);
        if claimed.is_err() {
            return;
        }
        let new = RecentDrop {
            at_ms,
            is_refusal: loss.is_refusal(),
            client_id: affected.client.map(|client| shortened(client.as_str())),
            topic: affected.topic.map(|topic| shortened(topic.as_str())),
            reason: loss.name(),
            detail: loss.text(),
        };
        let mut kept = self.kept.lock();
        if kept.len() == DROPS_MAX {
            kept.pop_front();
        }
        kept.push_back(new);
    }

    /// The oldest first, with dates. `date_ms` is the date at the monotonic time `now`.
    pub(super) fn list(&self, now: Duration, date_ms: u64) -> Vec<RecentDrop> {
        let dated = |kept: &RecentDrop| RecentDrop {
            at_ms: date_ms.saturating_sub(milliseconds(now).saturating_sub(kept.at_ms)),
            ..kept.clone()
        };
        self.kept.lock().iter().map(dated).collect()
    }
}
