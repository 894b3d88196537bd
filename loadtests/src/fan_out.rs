//! Measures how many bytes are written to disk for one message to many inboxes. Log and state are both counted.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, ensure};
use clap::Args;
use serde::Serialize;
use tessera_inbox::{
    AttachRequest, Inbox, InsertOutcome, InsertRequest, LiveGrant, OverflowPolicy, Owner,
    QueueBounds, SessionKind, SessionRef, Target, WillEnd,
};
use tessera_mqtt::{ClientId, Message, Qos, TopicName};
use tessera_shard::{Engine, EngineOptions};
use tessera_tenancy::{ClusterId, Incarnation, NodeId, PrincipalId, TenantId};

/// Options of the scenario.
#[derive(Debug, Args)]
pub(crate) struct FanOutOptions {
    /// Number of inboxes that receive each message; all are in one shard
    #[arg(long, default_value_t = 1_000)]
    receivers: usize,
    /// Number of messages
    #[arg(long, default_value_t = 100)]
    messages: u64,
    /// Bytes of a payload
    #[arg(long, default_value_t = 1_024)]
    payload: usize,
    /// Number of messages that are stored at the same time
    #[arg(long, default_value_t = 1)]
    window: u64,
}

/// The result of the scenario.
#[derive(Debug, Serialize)]
pub(crate) struct FanOut {
    scenario: &'static str,
    receivers: usize,
    messages: u64,
    payload: usize,
    window: u64,
    /// The size of topic and payload, multiplied by the number of receivers. For comparison: the server stores them
    /// less often.
    bytes_of_copies_per_message: u64,
    bytes_written_per_message: u64,
    bytes_written_per_receiver: f64,
    milliseconds_per_message: f64,
}

const TENANT: TenantId = TenantId::from_bytes([7; 16]);
const BOUNDS: QueueBounds = QueueBounds {
    messages_max: 100_000,
    bytes_max: 1 << 30,
    overflow: OverflowPolicy::DropOldest,
};

/// The owner of an offline session: it accepts no message, so every message is queued.
struct Nobody;

impl Owner for Nobody {
    fn taken_over(&self) {}
    fn available(&self) {}
    fn room(&self) -> usize {
        0
    }
    fn notify_shared(&self) -> bool {
        false
    }
    fn deliver_live(&self, _message: &Message, _grant: &LiveGrant<'_>) -> bool {
        false
    }
}

/// Runs the scenario in a temporary folder.
pub(crate) async fn run(options: &FanOutOptions) -> anyhow::Result<FanOut> {
    let folder = tempfile::tempdir()?;
    let engine = Engine::open(EngineOptions::new(
        folder.path(),
        NodeId(1),
        ClusterId::from_bytes([1; 16]),
        Incarnation(1),
        Arc::new(unix_ms),
    ))?;
    let inbox = Inbox::open(&engine, 1, None).await?;
    let targets = sessions(&inbox, options.receivers).await?;
    let topic = TopicName::try_from("plant/4/line/2/temperature")?;
    let body = topic.as_bytes().len() + options.payload;
    let message = Message {
        qos: Qos::AtLeastOnce,
        ..Message::new(topic, vec![b'x'; options.payload])
    };
    let request = InsertRequest {
        message,
        waited: Duration::ZERO,
        now_ms: 0,
        writer: PrincipalId::from_bytes([1; 16]),
        stamp: None,
        bounds: BOUNDS,
        origin: None,
        targets: targets.into(),
    };
    let (before, begun) = (bytes_written()?, Instant::now());
    let mut sent = 0;
    while sent < options.messages {
        let batch = options.window.max(1).min(options.messages - sent);
        let submit = |_| inbox.submit_insert(TENANT, &request);
        let pending: Vec<_> = (0..batch).map(submit).collect::<Result<_, _>>()?;
        for outcomes in pending {
            let stored = outcomes.await?;
            ensure!(
                stored
                    .iter()
                    .all(|outcome| *outcome == InsertOutcome::Stored),
                "not stored in every queue"
            );
        }
        sent += batch;
    }
    let (elapsed, written) = (begun.elapsed(), bytes_written()? - before);
    drop(inbox);
    engine.shutdown().await;
    let per_message = written / options.messages.max(1);
    Ok(FanOut {
        scenario: "fan-out",
        receivers: options.receivers,
        messages: options.messages,
        payload: options.payload,
        window: options.window,
        bytes_of_copies_per_message: u64::try_from(body * options.receivers)?,
        bytes_written_per_message: per_message,
        bytes_written_per_receiver: per_message as f64 / options.receivers as f64,
        milliseconds_per_message: elapsed.as_secs_f64() * 1e3 / options.messages as f64,
    })
}

/// Creates offline sessions, and returns them as targets of a message.
async fn sessions(inbox: &Inbox, count: usize) -> anyhow::Result<Vec<Target>> {
    let mut targets = Vec::with_capacity(count);
    for number in 0..count {
        let client = ClientId::try_from(&*format!("receiver-{number:06}"))?;
        let attached = inbox.attach(attach(&client)).await?;
        let session: SessionRef = attached.session;
        targets.push(Target {
            client,
            incarnation: session.incarnation,
            qos: Qos::AtLeastOnce,
            retain: false,
            subscription_ids: [].into_iter().collect(),
            share: None,
        });
        inbox.detach(&session, None, WillEnd::Dropped).await?;
    }
    Ok(targets)
}

fn attach(client: &ClientId) -> AttachRequest {
    AttachRequest {
        tenant: TENANT,
        client: Arc::new(client.clone()),
        principal: PrincipalId::from_bytes([2; 16]),
        arrived_ms: u64::MAX,
        clean_start: true,
        kind: SessionKind::Persistent {
            expiry_seconds: 3_600,
        },
        owner: Arc::new(Nobody),
        will: None,
        log: tessera_inbox::AttachLog::Nothing,
    }
}

/// How many bytes this process has written so far, from `/proc/self/io`.
fn bytes_written() -> anyhow::Result<u64> {
    let io = std::fs::read_to_string("/proc/self/io")?;
    let line = io.lines().find_map(|line| line.strip_prefix("wchar: "));
    Ok(line.context("/proc/self/io has no wchar")?.parse()?)
}

fn unix_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    u64::try_from(since.unwrap_or_default().as_millis()).unwrap_or(u64::MAX)
}
