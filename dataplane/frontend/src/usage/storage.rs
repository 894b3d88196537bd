//! Watches the stored messages of the tenants whose sessions this node leads, for what their owners must know.
//!
//! A tenant that has no queued message and is far from its limits costs nothing. For the others, a **look** reads the
//! integrations, and sometimes surveys all sessions. Each look is a task of its own, so that a large tenant delays no warning
//! of another, and the pause after a survey grows with the rows that it has read.

mod gauges;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_config::MessageWriter;
use tessera_events::{Event, Findings, short_text};
use tessera_inbox::{EndingBefore, QueueSurvey, StoredIntegration};
use tessera_limits::TenantLimits;
use tessera_shard::ReadError;
use tessera_tenancy::findings::{
    DeadLetters, EndingSessions, Fill, Finding, NamedQueue, OldBacklog, Storage,
};
use tessera_tenancy::integration::NAME_PREFIX;
use tessera_tenancy::queues::{QueueName, QueueSummary};
use tessera_tenancy::{CredentialId, LimitCode, ObjectId, TenantId};

use self::gauges::Gauges;
pub(super) use self::gauges::{counted_retained, expiry_seconds_min, when_full};
use crate::state::FrontendState;

/// How long before its end a session is named.
const DAY: Duration = Duration::from_hours(24);
/// A backlog is reported if its oldest message has waited for longer.
const OLD_AFTER_MS: u64 = 30_000;
/// The pause after a survey for each row that it has read, while a limit is near or a session ends.
const URGENT_PAUSE_PER_ROW: Duration = Duration::from_millis(1);
/// Otherwise it only looks for sessions that have begun their last day.
const ROUTINE_PAUSE_PER_ROW: Duration = Duration::from_millis(10);
const ROUTINE_PAUSE: Duration = Duration::from_mins(1);
/// The same if nothing has changed.
const IDLE_PAUSE: Duration = Duration::from_mins(10);

/// Watches the stored messages of tenants. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct StorageWatch {
    /// `None` while a look is under way.
    tenants: Arc<Mutex<BTreeMap<TenantId, Option<Box<Watched>>>>>,
    pub(super) findings: Findings,
}

/// What is remembered of a tenant between two looks.
#[derive(Debug, Default)]
struct Watched {
    /// At the last look.
    gauges: Gauges,
    /// A backlog had messages that were not old yet.
    has_young_backlog: bool,
    survey: QueueSurvey,
    /// The time and the gauges of that survey.
    surveyed: Option<(Duration, Gauges)>,
    /// The control plane may have the findings of a former leader, so the first ones are reported even if they are empty.
    reported: Option<Storage>,
}

/// What the integrations of a tenant have stored.
struct Integrations<'a> {
    state: &'a FrontendState,
    tenant: TenantId,
    stored: BTreeMap<ObjectId, StoredIntegration>,
}

impl StorageWatch {
    /// Begins a look at a tenant, if one is due.
    pub(super) fn watch(&self, state: &Arc<FrontendState>, limits: &TenantLimits) {
        let (tenant, now) = (limits.tenant(), state.clock.now());
        let Ok(gauges) = Gauges::read(state, limits) else {
            return;
        };
        let mut tenants = self.tenants.lock();
        let watched = match tenants.get_mut(&tenant) {
            Some(slot) => slot.take_if(|watched| watched.is_due(&gauges, now)),
            None => (!gauges.is_calm()).then(Box::default),
        };
        let Some(mut watched) = watched else {
            return;
        };
        if gauges.is_calm() && watched.reported == Some(Storage::default()) {
            // It is remembered during the pause, or a queue that empties again and again would cause a survey each time.
            if watched.is_survey_due(&gauges, now) {
                tenants.remove(&tenant);
            } else {
                tenants.insert(tenant, Some(watched));
            }
            return;
        }
        tenants.insert(tenant, None);
        drop(tenants);
        let (watch, looking) = (self.clone(), Arc::clone(state));
        state.detach(async move {
            let look = Box::pin(watched.look(&looking, tenant, gauges));
            match looking.shutdown.run_until_cancelled(look).await {
                Some(Ok(found)) if watched.reported.as_ref() != Some(&found) => {
                    watched.reported = Some(found.clone());
                    watch.findings.add(tenant, Finding::Storage(found));
                }
                Some(Err(error)) => tracing::debug!(%tenant, %error, "queues are surveyed later"),
                Some(Ok(_)) | None => {}
            }
            watch.tenants.lock().insert(tenant, Some(watched));
        });
    }

    /// Whether the tenant had stored messages lately.
    pub(super) fn has(&self, tenant: TenantId) -> bool {
        self.tenants.lock().contains_key(&tenant)
    }

    /// Forgets the tenants that are deleted, or that another node watches now.
    pub(super) async fn forget_foreign(&self, state: &FrontendState) {
        let all = Vec::from_iter(self.tenants.lock().keys().copied());
        for some in all.chunks(super::TENANTS_PER_TURN) {
            for &tenant in some {
                if !state.inbox.leads_tenant(tenant) || state.config.tenant(tenant).is_none() {
                    self.forget(tenant);
                }
            }
            tokio::task::yield_now().await;
        }
    }

    pub(super) fn forget(&self, tenant: TenantId) {
        let mut tenants = self.tenants.lock();
        if tenants.get(&tenant).is_some_and(Option::is_some) {
            tenants.remove(&tenant);
        }
    }
}

/// The queue of a tenant that has the most bytes.
pub(super) async fn largest_queue(
    state: &FrontendState,
    tenant: TenantId,
) -> Result<Option<NamedQueue>, ReadError> {
    let largest = state.inbox.survey_queues(tenant, None).await?.largest;
    let integrations = Integrations::read(state, tenant).await?;
    Ok(largest.map(|queue| integrations.named(&queue)))
}

impl Watched {
    fn is_due(&self, gauges: &Gauges, now: Duration) -> bool {
        self.has_young_backlog || *gauges != self.gauges || self.is_survey_due(gauges, now)
    }

    fn is_survey_due(&self, gauges: &Gauges, now: Duration) -> bool {
        let Some((surveyed_at, then)) = &self.surveyed else {
            return true;
        };
        let rows = self.survey.rows;
        let pause = if gauges == then {
            IDLE_PAUSE + ROUTINE_PAUSE_PER_ROW * rows
        } else if gauges.may_have_full_queue() || self.survey.ending_count > 0 {
            URGENT_PAUSE_PER_ROW * rows
        } else {
            ROUTINE_PAUSE + ROUTINE_PAUSE_PER_ROW * rows
        };
        // The first warning must name the right queue, however long the pause.
        now >= *surveyed_at + pause || (gauges.is_nearly_full() && !then.is_nearly_full())
    }

    async fn look(
        &mut self,
        state: &Arc<FrontendState>,
        tenant: TenantId,
        gauges: Gauges,
    ) -> Result<Storage, ReadError> {
        if self.is_survey_due(&gauges, state.clock.now()) {
            self.survey_sessions(state, tenant, gauges).await?;
        }
        let integrations = Integrations::read(state, tenant).await?;
        let oldest_backlog = integrations.oldest_backlog();
        self.has_young_backlog = oldest_backlog.is_none() && integrations.has_backlog();
        self.gauges = gauges;
        let first = self.survey.ending.first();
        Ok(Storage {
            fills: self.fills(&integrations),
            dead_letters: integrations.dead_letters(),
            oldest_backlog,
            expiring: first.map(|first| EndingSessions {
                client_id: short_text(&first.client_id),
                messages: first.messages,
                at_ms: date_of(state, first.at_ms),
                others: self.survey.ending_count - 1,
            }),
        })
    }

    /// Tells an event for each session that the last survey has not named.
    async fn survey_sessions(
        &mut self,
        state: &Arc<FrontendState>,
        tenant: TenantId,
        gauges: Gauges,
    ) -> Result<(), ReadError> {
        let now_ms = state.environment.now_ms();
        let ending = EndingBefore {
            at_ms: now_ms.saturating_add(DAY.as_secs() * 1_000),
            expiry_seconds_min: gauges.expiry_seconds_min,
        };
        let survey = state.inbox.survey_queues(tenant, Some(ending)).await?;
        let former = std::mem::replace(&mut self.survey, survey).ending;
        self.surveyed = Some((state.clock.now(), gauges));
        let named = BTreeSet::from_iter(former.iter().map(|one| (one.at_ms, &one.client_id)));
        let ending = self.survey.ending.iter();
        for new in ending.filter(|one| !named.contains(&(one.at_ms, &one.client_id))) {
            let event = Event::SessionExpiring {
                client_id: short_text(&new.client_id),
                count: new.messages,
                expiry_seconds: new.at_ms.saturating_sub(now_ms) / 1_000,
            };
            state.warn_tenant(tenant, event);
        }
        Ok(())
    }

    fn fills(&self, integrations: &Integrations<'_>) -> Vec<Fill> {
        let (largest, longest) = (self.survey.largest.as_ref(), self.survey.longest.as_ref());
        let fills = self.gauges.limits().filter_map(|(limit, value, total)| {
            let (queue, usage) = if limit == LimitCode::QueueBytes {
                (largest, largest?.bytes.min(total))
            } else if limit == LimitCode::QueueMessages {
                (longest, longest?.messages.min(total))
            } else {
                (largest.filter(|_| limit == LimitCode::SessionBytes), total)
            };
            gauges::is_near(usage, value).then(|| Fill {
                limit: limit.name().to_owned(),
                value,
                usage,
                queue: queue.map(|queue| integrations.named(queue)),
                when_full: self.gauges.when_full(),
            })
        });
        let mut fills = Vec::from_iter(fills);
        fills.sort_by_key(|fill| std::cmp::Reverse(fill.percent()));
        fills
    }
}

impl<'a> Integrations<'a> {
    async fn read(state: &'a FrontendState, tenant: TenantId) -> Result<Self, ReadError> {
        let stored = state.inbox.survey_integrations(tenant).await?;
        Ok(Self {
            state,
            tenant,
            stored,
        })
    }

    fn has_backlog(&self) -> bool {
        self.stored.values().any(|one| one.backlog.messages > 0)
    }

    fn oldest_backlog(&self) -> Option<OldBacklog> {
        let all = self.stored.iter();
        let waiting = all.filter_map(|(id, one)| Some((one.backlog.oldest_ms?, *id)));
        let (stored_at_ms, id) = waiting.min()?;
        let age_ms = self.state.environment.now_ms().saturating_sub(stored_at_ms);
        (age_ms > OLD_AFTER_MS).then(|| OldBacklog {
            integration: self.name(id),
            since_ms: date_of(self.state, stored_at_ms),
        })
    }

    fn dead_letters(&self) -> Option<DeadLetters> {
        let all = self.stored.iter();
        let counts = all.map(|(id, one)| (one.backlog.dead_letters, *id));
        let counts = counts.filter(|(count, _)| *count > 0);
        let (messages, id) = counts.clone().max()?;
        Some(DeadLetters {
            integration: self.name(id),
            messages,
            others: counts.count() as u64 - 1,
        })
    }

    fn named(&self, QueueSummary { name, .. }: &QueueSummary) -> NamedQueue {
        let integration = name.integration().filter(|id| self.stored.contains_key(id));
        match (integration, name) {
            (Some(id), _) if name.has_dead_letters() => NamedQueue::DeadLetters(self.name(id)),
            (Some(id), _) => NamedQueue::Backlog(self.name(id)),
            (None, QueueName::Session { client_id }) => NamedQueue::Session(short_text(client_id)),
            (None, QueueName::Share { filter, .. }) => NamedQueue::Share(short_text(filter)),
        }
    }

    /// Nodes know the name of an integration only from the user name of its credential. Without that, its id stands in.
    fn name(&self, id: ObjectId) -> String {
        let mut principals = self
            .stored
            .get(&id)
            .into_iter()
            .flat_map(|of| &of.principals);
        let name = principals.find_map(|principal| {
            let credential = CredentialId::from_bytes(*principal.as_bytes());
            let record = match self.state.config.message_writer(self.tenant, credential)? {
                MessageWriter::Present(record) => record,
                MessageWriter::Deleted(record) => record?,
            };
            Some(
                record
                    .username
                    .as_str()
                    .strip_prefix(NAME_PREFIX)?
                    .to_owned(),
            )
        });
        name.unwrap_or_else(|| id.to_string())
    }
}

/// The date of a time of the stores, in whole seconds, so that the jitter between the two clocks causes no report.
fn date_of(state: &FrontendState, at_ms: u64) -> u64 {
    at_ms.saturating_add_signed(state.environment.date_ahead_ms()) / 1_000 * 1_000
}
