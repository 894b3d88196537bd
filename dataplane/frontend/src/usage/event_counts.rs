//! Tells tenants that want events how many messages they had. Counting costs nothing more than what is counted anyway.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tessera_events::Event;
use tessera_tenancy::TenantId;

use crate::counts::TenantCounts;
use crate::metrics::DropReason;
use crate::state::FrontendState;

/// How often it is told.
pub(super) const TOLD_EVERY: Duration = Duration::from_secs(10);

/// The totals of the last report, and whose they were: a tenant that was released has new counts, which begin at 0.
type Told = HashMap<TenantId, (Weak<TenantCounts>, Totals)>;

/// What a tenant had since it came into use.
#[derive(Debug, Clone, Copy, Default)]
struct Totals {
    received: u64,
    delivered: u64,
    retained: u64,
    dropped: [u64; DropReason::ALL.len()],
}

/// Works until shutdown.
pub(crate) async fn report(state: Arc<FrontendState>) {
    let mut told = HashMap::new();
    loop {
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            () = tokio::time::sleep(TOLD_EVERY) => told = report_once(&state, &told),
        }
    }
}

/// Returns the totals of now.
fn report_once(state: &FrontendState, told: &Told) -> Told {
    let all = state.counts.all().into_iter();
    let now = all.map(|(tenant, counts)| {
        let (source, totals) = (Arc::downgrade(&counts), Totals::of(&counts));
        if counts.events.are_wanted() {
            let before = told.get(&tenant).filter(|(of, _)| of.ptr_eq(&source));
            let before = before.map(|(_, totals)| *totals).unwrap_or_default();
            for event in totals.since(&before) {
                counts
                    .events
                    .report(|| state.environment.date_ms(), || event);
            }
        }
        (tenant, (source, totals))
    });
    now.collect()
}

impl Totals {
    fn of(counts: &TenantCounts) -> Self {
        Self {
            received: counts.received(),
            delivered: counts.delivered(),
            retained: counts.retained(),
            dropped: DropReason::ALL.map(|reason| counts.dropped(reason)),
        }
    }

    fn since(&self, before: &Self) -> impl Iterator<Item = Event> {
        let more =
            |now: u64, before: u64| Some(now.saturating_sub(before)).filter(|more| *more > 0);
        let received = more(self.received, before.received);
        let delivered = more(self.delivered, before.delivered);
        let retained = more(self.retained, before.retained);
        let mut events = Vec::new();
        events.extend(received.map(|count| Event::MessagesReceived { count }));
        events.extend(delivered.map(|count| Event::MessagesDelivered { count }));
        events.extend(retained.map(|count| Event::MessagesRetained { count }));
        for (at, reason) in DropReason::ALL.into_iter().enumerate() {
            let (dropped, reason) = (more(self.dropped[at], before.dropped[at]), reason.name());
            events.extend(dropped.map(|count| Event::MessagesDropped { reason, count }));
        }
        events.into_iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_added_is_told() {
        let before = Totals {
            received: 5,
            delivered: 7,
            ..Totals::default()
        };
        let mut now = Totals {
            received: 9,
            ..before
        };
        now.dropped[DropReason::QueueFull as usize] = 2;
        let told: Vec<Event> = now.since(&before).collect();
        let reason = "queue_full";
        let dropped = Event::MessagesDropped { reason, count: 2 };
        assert_eq!(told, [Event::MessagesReceived { count: 4 }, dropped]);
    }
}
