//! Sends events to the webhooks of tenants.
//!
//! ```text
//! Webhooks::report ─> queue of a webhook (at most BYTES_MAX for each tenant) ─> its task ─┬─> POST, one batch at a time
//! the tenant's event log ─> Webhooks::deliver, until the batch is accepted ───────────────┘
//! ```
//! An event takes only one of the two ways. A webhook's task begins with its first event and ends when there are none for a
//! while. So tenants without webhooks cost nothing, and a slow webhook holds up only its own events.

pub mod bounds;
mod excerpt;
mod history;
mod log_reader;
mod post;
mod queue;
mod sender;

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use parking_lot::Mutex;
use tessera_config::Config;
use tessera_egress::HttpsClient;
use tessera_tenancy::event_request::WebhookAttempt;
use tessera_tenancy::object::EventWebhook;
use tessera_tenancy::{ObjectId, TenantId, TenantObject};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use crate::collector::{EventCollector, Occurrence};
use crate::envelope::Envelope;
use crate::findings::Findings;
use crate::logged::LogReaders as _;
use crate::message::encode;

use self::history::{Histories, History};
use self::post::{Request, date_ms};
use self::queue::Queue;
use self::sender::Sender;

/// The type of the event with which a tenant tests its webhook.
const TEST_TYPE: &str = "tessera.webhook.test.v1";

/// Names a webhook among those of all tenants.
type WebhookKey = (TenantId, ObjectId);

/// Sends events to the webhooks of tenants. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Webhooks(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    config: Config,
    client: HttpsClient,
    /// What the ids of this process begin with.
    process: String,
    runtime: Handle,
    shutdown: CancellationToken,
    last_id: AtomicU64,
    queues: Mutex<HashMap<WebhookKey, Arc<Queue>>>,
    histories: Histories,
    findings: Findings,
    /// Bytes in all queues.
    bytes: AtomicUsize,
    dropped: AtomicU64,
    accepted: AtomicU64,
    failed: AtomicU64,
}

impl Webhooks {
    /// Sends with tasks on the current runtime, until `shutdown`. `process` must differ from that of every other
    /// process, also of earlier ones of this node.
    #[must_use]
    pub fn new(
        config: Config,
        client: HttpsClient,
        process: String,
        shutdown: CancellationToken,
    ) -> Self {
        Self(Arc::new(Shared {
            config,
            client,
            process,
            runtime: Handle::current(),
            shutdown,
            last_id: AtomicU64::new(0),
            queues: Mutex::default(),
            histories: Histories::default(),
            findings: Findings::default(),
            bytes: AtomicUsize::new(0),
            dropped: AtomicU64::new(0),
            accepted: AtomicU64::new(0),
            failed: AtomicU64::new(0),
        }))
    }

    /// Which webhooks fail, and which work again.
    #[must_use]
    pub fn findings(&self) -> Findings {
        self.0.findings.clone()
    }

    /// The last requests of this process to a webhook, the newest first.
    #[must_use]
    pub fn attempts(&self, tenant: TenantId, webhook: ObjectId) -> Vec<WebhookAttempt> {
        self.0.histories.attempts((tenant, webhook))
    }

    /// Sends a test event to a webhook, once. `None`: this node does not know the webhook.
    pub async fn test(&self, tenant: TenantId, id: ObjectId) -> Option<WebhookAttempt> {
        let webhook = self.0.webhook((tenant, id))?;
        let envelope = Envelope {
            tenant,
            id: &self.0.next_id(),
            type_name: TEST_TYPE,
            at_ms: date_ms(),
            subject: None,
        };
        let event = envelope.encode(&serde_json::Map::new());
        let request =
            Request::new(self.0.next_id(), webhook.format, &[event]).within(bounds::TEST_TIME_MAX);
        // Another node may have reported a failure, which a successful test must end.
        let forget = |history: &mut History| history.is_reported_working = false;
        self.0.histories.with((tenant, id), forget);
        let attempt = self.0.attempt((tenant, id), &webhook, &request).await;
        if attempt.error.is_none() {
            self.end_pause(tenant, id);
        }
        Some(attempt)
    }

    /// Events that did not reach a webhook, since the start.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.0.dropped.load(Ordering::Relaxed)
    }

    /// Requests that a webhook has accepted, since the start.
    #[must_use]
    pub fn requests_accepted(&self) -> u64 {
        self.0.accepted.load(Ordering::Relaxed)
    }

    /// Requests that got an error or no answer, since the start.
    #[must_use]
    pub fn requests_failed(&self) -> u64 {
        self.0.failed.load(Ordering::Relaxed)
    }
}

impl EventCollector for Webhooks {
    fn wants(&self, tenant: TenantId) -> bool {
        let objects = self.0.config.objects(tenant);
        objects
            .iter()
            .any(|(_, object)| as_webhook(object).is_some())
    }

    fn report(&self, tenant: TenantId, occurrence: &Occurrence) {
        let objects = self.0.config.objects(tenant);
        let webhooks = || {
            objects
                .iter()
                .filter_map(|(id, object)| Some((id, as_webhook(object)?)))
        };
        let name = occurrence.event.type_name();
        let mut encoded: Option<Arc<str>> = None;
        for (id, webhook) in webhooks() {
            if wants_type(webhook, name) {
                let event = encoded.get_or_insert_with(|| self.0.encode(tenant, occurrence).into());
                // However many webhooks a tenant has, they hold no more than one could.
                let bytes_max = bounds::BYTES_MAX / webhooks().count();
                self.0.queue_event(tenant, id, Arc::clone(event), bytes_max);
            }
        }
    }
}

impl Shared {
    fn next_id(&self) -> String {
        let number = self.last_id.fetch_add(1, Ordering::Relaxed);
        format!("{}-{number}", self.process)
    }

    fn encode(&self, tenant: TenantId, occurrence: &Occurrence) -> String {
        encode(tenant, &self.next_id(), occurrence)
    }

    fn queue_event(
        self: &Arc<Self>,
        tenant: TenantId,
        id: ObjectId,
        event: Arc<str>,
        bytes_max: usize,
    ) {
        let mut queues = self.queues.lock();
        let queue = queues.entry((tenant, id)).or_insert_with(|| {
            let queue = Arc::<Queue>::default();
            let sender = Sender::new(Arc::clone(self), (tenant, id), Arc::clone(&queue));
            self.runtime.spawn(sender.run());
            queue
        });
        let is_crowded = self.bytes.load(Ordering::Relaxed) >= bounds::ALL_BYTES_MAX;
        let bytes_max = if is_crowded {
            bytes_max.min(bounds::CROWDED_BYTES_MAX)
        } else {
            bytes_max
        };
        let bytes = event.len();
        if queue.push(event, bytes_max) {
            self.bytes.fetch_add(bytes, Ordering::Relaxed);
        } else {
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// The webhook as it is now. `None`: it was deleted.
    fn webhook(&self, (tenant, id): WebhookKey) -> Option<EventWebhook> {
        let objects = self.config.objects(tenant);
        objects.get(id).and_then(as_webhook).cloned()
    }
}

fn wants_type(webhook: &EventWebhook, name: &str) -> bool {
    webhook.events.is_empty() || webhook.events.iter().any(|wanted| wanted == name)
}

const fn as_webhook(object: &TenantObject) -> Option<&EventWebhook> {
    match object {
        TenantObject::EventWebhook(webhook) => Some(webhook),
        TenantObject::Policy(_)
        | TenantObject::TokenIssuer(_)
        | TenantObject::CertificateAuthority(_)
        | TenantObject::LoginWebhook(_)
        | TenantObject::Ban(_)
        | TenantObject::CustomDomain(_) => None,
    }
}
