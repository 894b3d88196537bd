//! Reports stored queues that fill up or lose messages: in the tenant's counts, and as events.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tessera_events::{Event, short_text};
use tessera_inbox::{IncidentReport, QueueIncident, QueueOwner};
use tessera_limits::TenantLimits;
use tessera_mqtt::ClientId;
use tessera_tenancy::{LimitCode, TenantId};

use crate::counts::TenantCounts;
use crate::diagnostics::Affected;
use crate::metrics::DropReason;
use crate::state::FrontendState;
use crate::store_bounds::limit_of;

/// A queue can become nearly full again and again. It is named at most once in this time.
const WARNING_PAUSE: Duration = Duration::from_secs(60);
/// Warnings for one tenant in that time.
const WARNINGS_MAX: usize = 10;

/// Reports the incidents of the shards that this node leads.
#[derive(Debug, Default)]
pub(super) struct IncidentReporter {
    /// The queues of each tenant that a recent warning has named, and when.
    warned: BTreeMap<TenantId, BTreeMap<String, Duration>>,
}

impl IncidentReporter {
    /// Reports the losses since the last call. Returns the warnings, which belong into the event log.
    pub(super) async fn report(
        &mut self,
        state: &FrontendState,
    ) -> Vec<(Arc<TenantLimits>, Event)> {
        let (now, mut warnings) = (state.clock.now(), Vec::new());
        self.warned.retain(|_, queues| {
            queues.retain(|_, at| now < *at + WARNING_PAUSE);
            !queues.is_empty()
        });
        for report in state.inbox.take_incidents() {
            let Some(limits) = state.limits.tenant(report.tenant) else {
                continue;
            };
            let counts = state.counts.ensure(&limits);
            match report.incident {
                QueueIncident::NearlyFull(bound) => {
                    let events = self.warnings(&limits, limit_of(bound), report, now);
                    warnings.extend(events.into_iter().map(|event| (Arc::clone(&limits), event)));
                }
                // The publisher's node has counted these drops, but does not know the limit.
                QueueIncident::Overflowed(bound) => {
                    count_exceeded(state, &counts, limit_of(bound), &report);
                }
                QueueIncident::Ended => count_ended(&counts, &report),
            }
            tokio::task::yield_now().await;
        }
        warnings
    }

    fn warnings(
        &mut self,
        limits: &TenantLimits,
        limit: LimitCode,
        report: IncidentReport,
        now: Duration,
    ) -> Vec<Event> {
        let warned = self.warned.entry(report.tenant).or_default();
        let events = report.amounts.into_iter().filter_map(|(owner, usage)| {
            let (QueueOwner::Client(name) | QueueOwner::SharedSubscription(name)) = owner?;
            let name = short_text(&name);
            if warned.len() >= WARNINGS_MAX || warned.contains_key(&name) {
                return None;
            }
            warned.insert(name.clone(), now);
            Some(Event::LimitUsage {
                limit: limit.name(),
                value: limits.read(|values, _| values.at_most(limit)),
                usage,
                percent: QueueIncident::NEARLY_FULL_PERCENT,
                queue: Some(name),
            })
        });
        events.collect()
    }
}

fn count_exceeded(
    state: &FrontendState,
    counts: &TenantCounts,
    limit: LimitCode,
    report: &IncidentReport,
) {
    let count = report.amounts.iter().map(|(_, lost)| lost).sum();
    counts.limits.count_exceeded_times(limit, count);
    let event = || Event::LimitReached {
        limit: limit.name(),
        value: counts.limits.read(|values, _| values.at_most(limit)),
        count,
    };
    counts.events.report(|| state.environment.date_ms(), event);
}

fn count_ended(counts: &TenantCounts, report: &IncidentReport) {
    for (owner, lost) in &report.amounts {
        let client = match owner {
            Some(QueueOwner::Client(client)) => ClientId::try_from(client.as_str()).ok(),
            Some(QueueOwner::SharedSubscription(_)) | None => None,
        };
        counts.add_dropped(
            DropReason::SessionEnded,
            *lost,
            Affected {
                client: client.as_ref(),
                topic: None,
            },
        );
    }
}
