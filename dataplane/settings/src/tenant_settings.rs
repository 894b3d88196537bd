//! Asks the provider, and puts its answers in force.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tessera_config::{Config, ProvidedValues};
use tessera_outage::Outage;
use tessera_tenancy::TenantId;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

use crate::provider::{SettingsProvider, SettingsQuestion};

/// How often the provider is asked for each tenant that has connections.
pub const ASK_EVERY: Duration = Duration::from_secs(2);

/// How long an answer may take.
pub const ANSWER_TIME_MAX: Duration = Duration::from_secs(10);

/// Questions that are being answered at the same time.
const ASKED_MAX: usize = 64;

/// Tenants that wait until they are asked for. Others are taken at a later refresh.
const WAITING_MAX: usize = 65_536;

/// Answers that are written to the disk at once.
const ANSWERS_MAX: usize = 256;

/// Asks a settings provider for each tenant's values, and puts them in force. Cheap to clone.
#[derive(Debug, Clone)]
pub struct TenantSettings {
    config: Config,
    provider: Arc<dyn SettingsProvider>,
    failures: Arc<AtomicU64>,
}

/// The tenants whose settings are being requested.
#[derive(Debug, Default)]
struct Refresh {
    /// In the order in which they are asked for.
    waiting: VecDeque<TenantId>,
    /// Those, and the ones that are asked for now.
    open: HashSet<TenantId>,
    /// The connected tenants for which the last request has failed.
    failing: HashSet<TenantId>,
    outage: Outage,
}

impl TenantSettings {
    /// Nothing is asked before [`run`](Self::run).
    pub fn new(config: Config, provider: Arc<dyn SettingsProvider>) -> Self {
        Self {
            config,
            provider,
            failures: Arc::default(),
        }
    }

    /// How often a tenant's values could not be had from the provider, since the start.
    pub fn failures(&self) -> u64 {
        self.failures.load(Ordering::Relaxed)
    }

    /// Asks until `stop`. `connected` names the tenants that have connections.
    pub async fn run(self, connected: impl Fn() -> Vec<TenantId> + Send, stop: CancellationToken) {
        stop.run_until_cancelled(self.ask(connected)).await;
    }

    async fn ask(&self, connected: impl Fn() -> Vec<TenantId> + Send) {
        let mut refresh = Refresh::default();
        let mut asked = FuturesUnordered::new();
        let mut ticks = tokio::time::interval(ASK_EVERY);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            while asked.len() < ASKED_MAX
                && let Some(tenant) = refresh.waiting.pop_front()
            {
                asked.push(self.answer(tenant));
            }
            tokio::select! {
                _ = ticks.tick() => refresh.add(connected()),
                Some(first) = asked.next() => {
                    let mut answers = vec![first];
                    while answers.len() < ANSWERS_MAX
                        && let Some(Some(next)) = futures_util::FutureExt::now_or_never(asked.next())
                    {
                        answers.push(next);
                    }
                    self.take(&mut refresh, answers).await;
                }
            }
        }
    }

    async fn answer(&self, tenant: TenantId) -> (TenantId, Result<ProvidedValues, String>) {
        let record = match self.config.try_tenant(tenant) {
            Ok(Some(record)) => record,
            Ok(None) => return (tenant, Ok(ProvidedValues::default())),
            Err(error) => return (tenant, Err(error.to_string())),
        };
        let question = SettingsQuestion { tenant, record };
        let answer = tokio::time::timeout(ANSWER_TIME_MAX, self.provider.values(&question)).await;
        let answer = answer.unwrap_or_else(|_elapsed| Err("it took too long".into()));
        (tenant, answer)
    }

    /// Puts answers in force. Writing blocks, so it has a thread of its own.
    async fn take(
        &self,
        refresh: &mut Refresh,
        answers: Vec<(TenantId, Result<ProvidedValues, String>)>,
    ) {
        let mut provided = Vec::new();
        for (tenant, answer) in answers {
            refresh.open.remove(&tenant);
            match answer {
                Ok(values) => {
                    refresh.note_answer(tenant);
                    provided.push((tenant, values));
                }
                Err(error) => self.failed(refresh, tenant, &error),
            }
        }
        let config = self.config.clone();
        let written = tokio::task::spawn_blocking(move || config.provide(provided)).await;
        match written {
            Ok(Ok(0)) => {}
            Ok(Ok(tenants)) => {
                tracing::info!(tenants, "limits and settings of the provider taken over");
            }
            Ok(Err(error)) => {
                tracing::warn!(%error, "limits and settings of the provider not stored");
            }
            Err(error) => tracing::warn!(%error, "limits and settings of the provider not stored"),
        }
    }

    fn failed(&self, refresh: &mut Refresh, tenant: TenantId, error: &str) {
        self.failures.fetch_add(1, Ordering::Relaxed);
        refresh.failing.insert(tenant);
        if refresh.outage.note_failure() {
            tracing::warn!(%tenant, error, "the provider of tenant settings failed. Its last answers hold");
        }
    }
}

impl Refresh {
    fn note_answer(&mut self, tenant: TenantId) {
        self.failing.remove(&tenant);
        if self.failing.is_empty()
            && let Some(lasted) = self.outage.note_success()
        {
            tracing::warn!(?lasted, "the provider of tenant settings answers again");
        }
    }

    /// A tenant whose last question is not answered yet is not asked for again.
    fn add(&mut self, tenants: Vec<TenantId>) {
        if !self.failing.is_empty() {
            let connected = tenants.iter().copied();
            self.failing = connected
                .filter(|tenant| self.failing.contains(tenant))
                .collect();
        }
        for tenant in tenants {
            if self.waiting.len() < WAITING_MAX && self.open.insert(tenant) {
                self.waiting.push_back(tenant);
            }
        }
    }
}
