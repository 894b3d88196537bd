//! Reports stored queues that fill up or lose messages: in the tenant's counts, and as events.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tessera_events::{Event, Findings, short_text};
use tessera_inbox::{IncidentReport, QueueIncident, QueueOwner};
use tessera_limits::TenantLimits;
use tessera_mqtt::ClientId;
use tessera_tenancy::findings::{EndingSessions, Finding};
use tessera_tenancy::{LimitCode, TenantId, is_http_client};

use super::storage::expiry_seconds_min;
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
    /// Reports the incidents since the last call.
    pub(super) async fn report(&mut self, state: &Arc<FrontendState>, findings: &Findings) {
        let now = state.clock.now();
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
                    for event in self.warnings(&limits, limit_of(bound), report, now) {
                        state.warn_tenant(limits.tenant(), event);
                    }
                }
                // The publisher's node has counted these drops, but does not know the limit.
                QueueIncident::Overflowed(bound) => {
                    count_exceeded(state, &counts, limit_of(bound), &report);
                }
                QueueIncident::Ended => count_ended(&counts, &report),
                QueueIncident::Expired { expiry_seconds } => {
                    if expiry_seconds >= expiry_seconds_min(&limits) {
                        name_expired(state, findings, report);
                    }
                }
            }
            tokio::task::yield_now().await;
        }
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
                integration: None,
                explanation: None,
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

fn name_expired(state: &Arc<FrontendState>, findings: &Findings, report: IncidentReport) {
    let lost = report
        .amounts
        .into_iter()
        .filter_map(|(owner, count)| match owner {
            Some(QueueOwner::Client(client)) => {
                (!is_http_client(client.as_bytes())).then(|| (Some(short_text(&client)), count))
            }
            Some(QueueOwner::SharedSubscription(_)) | None => Some((None, count)),
        });
    let lost = Vec::from_iter(lost);
    let named = lost
        .iter()
        .filter_map(|(client, count)| Some((*count, client.as_ref()?)));
    if let Some((messages, client_id)) = named.max() {
        let sessions = EndingSessions {
            client_id: client_id.clone(),
            messages,
            at_ms: state.environment.date_ms(),
            others: lost.len() as u64 - 1,
        };
        findings.add(report.tenant, Finding::Expired(sessions));
    }
    for (client_id, count) in lost {
        state.warn_tenant(report.tenant, Event::SessionExpired { client_id, count });
    }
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
