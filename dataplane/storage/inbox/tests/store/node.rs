//! A node whose process can end and start again, and a connection that remembers its calls.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tessera_inbox::{
    AttachRequest, Attached, EndedSession, Inbox, InsertOutcome, InsertRequest, LiveGrant,
    NewSubscription, Owner, PublishOrigin, QueueBounds, SessionIncarnation, SessionKind,
    SessionRef, StoredSubscription, Target, TenantFacts,
};
use tessera_mqtt::{
    ClientId, FilterSpec, Message, PacketId, Qos, SubscriptionOptions, TopicName, Will,
};
use tessera_shard::{Capacity, DiskState, Engine, EngineOptions};
use tessera_tenancy::{ClusterId, Incarnation, NodeId, PrincipalId, TenantId};
use tokio::sync::{Notify, watch};

pub(crate) const OWN: PrincipalId = PrincipalId::from_bytes([0x11; 16]);
pub(crate) const OTHER: PrincipalId = PrincipalId::from_bytes([0x12; 16]);
pub(crate) const HOUR: SessionKind = SessionKind::Persistent {
    expiry_seconds: 3_600,
};

/// No tenant is spread.
pub(crate) struct Facts {
    pub(crate) is_locked_out: bool,
}

impl TenantFacts for Facts {
    fn is_locked_out(&self, _tenant: TenantId) -> bool {
        self.is_locked_out
    }

    fn may_have_members<'a>(&'a self, _: TenantId, _: &'a FilterSpec) -> BoxFuture<'a, bool> {
        Box::pin(async { true })
    }
}

/// A folder and its process, which may end and start again.
pub(crate) struct Node {
    folder: tempfile::TempDir,
    lives: u64,
    pub(crate) facts: Facts,
    clock_ms: Arc<AtomicU64>,
    capacity: Capacity,
    running: Option<(Engine, Inbox)>,
}

impl Node {
    pub(crate) async fn start() -> Self {
        Self::start_on(Capacity::Measured).await
    }

    pub(crate) async fn start_on(capacity: Capacity) -> Self {
        let mut node = Self {
            folder: tempfile::tempdir().unwrap(),
            lives: 0,
            facts: Facts {
                is_locked_out: false,
            },
            clock_ms: Arc::new(AtomicU64::new(1_000_000)),
            capacity,
            running: None,
        };
        node.open().await;
        node
    }

    /// Ends the process in order and starts the next one.
    pub(crate) async fn restart(&mut self) {
        let (engine, inbox) = self.running.take().unwrap();
        drop(inbox);
        engine.shutdown().await;
        drop(engine);
        self.open().await;
    }

    async fn open(&mut self) {
        self.lives += 1;
        let clock = Arc::clone(&self.clock_ms);
        let mut options = engine_options(self.folder.path(), self.lives, clock);
        options.capacity = self.capacity;
        if self.capacity != Capacity::Measured {
            // The log counts too until it is purged.
            options.checkpoint_interval = Duration::from_millis(200);
        }
        let engine = Engine::open(options).unwrap();
        let inbox = Inbox::open(&engine, 2, None).await.unwrap();
        self.running = Some((engine, inbox));
    }

    pub(crate) fn inbox(&self) -> &Inbox {
        &self.running.as_ref().unwrap().1
    }

    pub(crate) fn disk_state(&self) -> watch::Receiver<DiskState> {
        self.running.as_ref().unwrap().0.disk_state()
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.clock_ms.load(Ordering::Relaxed)
    }

    pub(crate) fn wait(&self, ms: u64) {
        self.clock_ms.fetch_add(ms, Ordering::Relaxed);
    }

    pub(crate) async fn attach(
        &self,
        whose: TenantId,
        client: &str,
        kind: SessionKind,
    ) -> Connection {
        self.connect(whose, client, kind, false).await
    }

    pub(crate) async fn connect(
        &self,
        whose: TenantId,
        client: &str,
        kind: SessionKind,
        clean_start: bool,
    ) -> Connection {
        let calls = Arc::new(CallLog::default());
        let request = request(whose, client, OWN, kind, clean_start, &calls);
        let attached = self.inbox().attach(request).await.unwrap();
        Connection { attached, calls }
    }

    pub(crate) async fn attach_with_will(
        &self,
        whose: TenantId,
        client: &str,
        kind: SessionKind,
        payload: &str,
    ) -> Connection {
        let calls = Arc::new(CallLog::default());
        let topic = TopicName::try_from("gone").unwrap();
        let will = Will {
            message: Message::new(topic, payload.to_owned()),
            delay_seconds: 0,
        };
        let request = AttachRequest {
            will: Some(Box::new(will)),
            ..request(whose, client, OWN, kind, false, &calls)
        };
        let attached = self.inbox().attach(request).await.unwrap();
        Connection { attached, calls }
    }

    /// Payloads of the tenant's wills that are due, each forgotten.
    pub(crate) async fn due_wills(&self, whose: TenantId) -> Vec<String> {
        let due = self.inbox().wills().due(whose, self.now_ms(), 10);
        let due = due.await.unwrap();
        let mut payloads = Vec::new();
        for will in due {
            self.inbox().wills().forget(&will).await.unwrap();
            payloads.push(String::from_utf8(will.message.payload.to_vec()).unwrap());
        }
        payloads
    }

    pub(crate) async fn insert(&self, to: &SessionRef, payload: &str) -> InsertOutcome {
        let request = insert_request(payload, vec![target(to, Qos::AtLeastOnce)]);
        self.inbox()
            .submit_insert(to.tenant, &request)
            .unwrap()
            .await
            .unwrap()[0]
    }

    pub(crate) async fn subscribe(&self, session: &SessionRef, text: &str) {
        let inbox = self.inbox();
        let options = SubscriptionOptions::new(Qos::AtLeastOnce);
        inbox
            .subscribe(session, &[subscription(text, options)])
            .await
            .unwrap();
        inbox.confirm(session, &[filter(text)]).await.unwrap();
    }

    /// What the session subscribes to.
    pub(crate) async fn subscriptions(&self, connection: &Connection) -> Vec<StoredSubscription> {
        let (inbox, session) = (self.inbox(), connection.session());
        let mut found: Vec<StoredSubscription> = Vec::new();
        loop {
            let after = found.last().map(|last| last.filter.clone());
            let page = inbox.subscriptions(session, after.as_ref()).await.unwrap();
            if page.is_empty() {
                return found;
            }
            found.extend(page);
        }
    }

    /// Payloads in the queue from the first that is not acknowledged.
    pub(crate) fn payloads(&self, connection: &Connection) -> Vec<String> {
        let session = &connection.attached.session;
        let from = connection.attached.cursor;
        let fetched = self
            .inbox()
            .fetch(session, from, 1_000, 1 << 20, self.now_ms())
            .unwrap();
        let payload = |message: &Message| String::from_utf8(message.payload.to_vec()).unwrap();
        fetched
            .messages
            .iter()
            .map(|queued| payload(&queued.message))
            .collect()
    }

    /// A whole round of expiry: how many sessions ended, and how many routes they had.
    pub(crate) async fn expire(&self) -> (usize, usize) {
        let mut sessions = 0;
        loop {
            let expired = self
                .inbox()
                .upkeep()
                .expire(self.now_ms(), &self.facts)
                .await
                .unwrap();
            sessions += expired.sessions;
            if !expired.more {
                return (sessions, self.remove_ended().await);
            }
        }
    }

    /// Removes what ended sessions left: how many routes they had.
    pub(crate) async fn remove_ended(&self) -> usize {
        let (inbox, mut routes) = (self.inbox(), 0);
        for tenant in inbox.ended().take_tenants(self.now_ms()) {
            loop {
                let left = inbox.ended().sessions(tenant).await.unwrap();
                if left.is_empty() {
                    break;
                }
                routes += left.iter().flat_map(EndedSession::filters).count();
                inbox.ended().remove(&left).await.unwrap();
            }
        }
        routes
    }
}

fn engine_options(folder: &Path, life: u64, clock_ms: Arc<AtomicU64>) -> EngineOptions {
    EngineOptions::new(
        folder,
        NodeId(1),
        ClusterId::from_bytes([1; 16]),
        Incarnation(life),
        Arc::new(move || clock_ms.load(Ordering::Relaxed)),
    )
}

/// A session, and what its owner was told.
pub(crate) struct Connection {
    pub(crate) attached: Attached,
    pub(crate) calls: Arc<CallLog>,
}

impl Connection {
    pub(crate) fn session(&self) -> &SessionRef {
        &self.attached.session
    }
}

#[derive(Default)]
pub(crate) struct CallLog {
    taken_over: AtomicBool,
    available: Notify,
    wakes: AtomicUsize,
    live: Mutex<Vec<Message>>,
}

impl CallLog {
    pub(crate) fn is_taken_over(&self) -> bool {
        self.taken_over.load(Ordering::SeqCst)
    }

    pub(crate) async fn available(&self) {
        self.available.notified().await;
    }

    pub(crate) fn wakes(&self) -> usize {
        self.wakes.load(Ordering::SeqCst)
    }

    pub(crate) fn live(&self) -> usize {
        self.live.lock().len()
    }
}

impl Owner for CallLog {
    fn taken_over(&self) {
        self.taken_over.store(true, Ordering::SeqCst);
    }

    fn available(&self) {
        self.wakes.fetch_add(1, Ordering::SeqCst);
        self.available.notify_one();
    }

    fn room(&self) -> usize {
        2
    }

    fn notify_shared(&self) -> bool {
        true
    }

    fn deliver_live(&self, message: &Message, _: &LiveGrant<'_>) -> bool {
        self.live.lock().push(message.clone());
        true
    }
}

pub(crate) fn request(
    tenant: TenantId,
    client: &str,
    principal: PrincipalId,
    kind: SessionKind,
    clean_start: bool,
    calls: &Arc<CallLog>,
) -> AttachRequest {
    AttachRequest {
        tenant,
        client: Arc::new(ClientId::try_from(client).unwrap()),
        principal,
        arrived_ms: u64::MAX,
        clean_start,
        kind,
        owner: Arc::clone(calls) as Arc<dyn Owner>,
        will: None,
        log: tessera_inbox::AttachLog::Nothing,
    }
}

pub(crate) fn insert_request(payload: &str, targets: Vec<Target>) -> InsertRequest {
    let topic = TopicName::try_from("t").unwrap();
    InsertRequest {
        message: Message {
            qos: Qos::ExactlyOnce,
            ..Message::new(topic, payload.to_owned())
        },
        waited: Duration::ZERO,
        now_ms: 0,
        writer: OWN,
        stamp: None,
        bounds: QueueBounds::default(),
        origin: None::<PublishOrigin>,
        targets: targets.into(),
    }
}

pub(crate) fn target(to: &SessionRef, qos: Qos) -> Target {
    target_of(&to.client, to.incarnation, qos)
}

pub(crate) fn target_of(client: &ClientId, incarnation: SessionIncarnation, qos: Qos) -> Target {
    Target {
        client: client.clone(),
        incarnation,
        qos,
        retain: false,
        subscription_ids: [].into_iter().collect(),
        share: None,
    }
}

pub(crate) fn tenant(byte: u8) -> TenantId {
    TenantId::from_bytes([byte; 16])
}

pub(crate) fn subscription(text: &str, options: SubscriptionOptions) -> NewSubscription {
    NewSubscription {
        filter: filter(text),
        options,
        subscription_id: None,
    }
}

pub(crate) fn filter(text: &str) -> FilterSpec {
    FilterSpec::try_from(text).unwrap()
}

pub(crate) fn id(number: u16) -> PacketId {
    PacketId::new(number).unwrap()
}
