//! One consumer of an integration: keeps its session connected and subscribed, and follows changes of its assignment.

mod backoff;
mod batch;
mod dead_letters;
mod delivery;
mod halving;
mod recent;
mod session;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tessera_api_types::worker::{Assignment, ConsumerState, ConsumerStatus};
use tessera_sdk::mqtt::{BytePool, Client, Closed, ReceiveBudget};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use self::backoff::Backoff;
use self::batch::Batch;
use self::delivery::Delivery;
use self::recent::Recent;
use self::session::{Session, Subscriptions};
use crate::broker::{Broker, Nodes, Purpose, is_takeover};
use crate::egress::Egress;
use crate::metrics::{Metrics, Outcome};
use crate::status::{End, Status};
use crate::target::Target;

/// Bytes of received messages that the consumers of one tenant share in a worker.
pub(crate) const TENANT_BYTES_MAX: u32 = 128 << 20;
/// Bytes that each consumer has besides: a window of small messages, whatever the tenant's other targets do.
const RESERVED_BYTES: u32 = 256 << 10;
/// Bytes that one consumer holds, unless a single message is larger.
const CONSUMER_BYTES_MAX: u32 = 4 << 20;
/// How long a consumer that must stop may take to finish its batch. After that, the broker sends the batch again.
const STOP_TIMEOUT: Duration = Duration::from_secs(3);
/// A connection that has lasted so long ends a series of failures.
const STABLE_AFTER: Duration = Duration::from_secs(10);

/// What all consumers of a worker use.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) nodes: Arc<Nodes>,
    pub(crate) egress: Egress,
    pub(crate) metrics: Arc<Metrics>,
    /// Asks for an early poll.
    pub(crate) news: Arc<Notify>,
    /// When the last poll began whose assignments are applied.
    pub(crate) confirmed: watch::Sender<Option<Instant>>,
}

impl Shared {
    pub(crate) fn target(&self, assignment: &Assignment) -> Target {
        Target::new(assignment, &self.egress, &self.nodes)
    }
}

#[derive(Debug)]
pub(crate) struct Consumer {
    shared: Arc<Shared>,
    status: Status,
    tenant_bytes: BytePool,
    budget: ReceiveBudget,
}

fn receive_budget(tenant_bytes: &BytePool) -> ReceiveBudget {
    ReceiveBudget::new(RESERVED_BYTES, CONSUMER_BYTES_MAX, tenant_bytes)
}

impl Consumer {
    pub(crate) fn new(
        shared: Arc<Shared>,
        assignment: &Assignment,
        tenant_bytes: BytePool,
    ) -> Self {
        Self {
            status: Status::new(
                assignment,
                Arc::clone(&shared.metrics),
                Arc::clone(&shared.news),
            ),
            budget: receive_budget(&tenant_bytes),
            tenant_bytes,
            shared,
        }
    }

    pub(crate) fn status(&self) -> ConsumerStatus {
        self.status
            .count(Outcome::Dropped, self.budget.take_dropped());
        self.status.read()
    }

    /// Follows each assignment in turn, until their sender is dropped.
    pub(crate) async fn run(self: Arc<Self>, mut assignments: watch::Receiver<Arc<Assignment>>) {
        let mut recent = Recent::default();
        while assignments.has_changed().is_ok() {
            let assignment = Arc::clone(&assignments.borrow_and_update());
            self.status.follow(&assignment);
            let job = Job {
                consumer: &self,
                assignment: &assignment,
                stop: CancellationToken::new(),
            };
            let mut work = Box::pin(job.run(&mut recent));
            tokio::select! {
                () = &mut work => assignments.changed().await.unwrap_or_default(),
                _ = assignments.changed() => {
                    job.stop.cancel();
                    timeout(STOP_TIMEOUT, work).await.unwrap_or_default();
                }
            }
        }
    }
}

/// The work of a consumer under one assignment.
struct Job<'a> {
    consumer: &'a Consumer,
    assignment: &'a Assignment,
    stop: CancellationToken,
}

/// Why a consumer gives up a connection.
#[derive(Debug)]
enum Interruption {
    Stopped,
    TooManyRefusals,
    Closed(Closed),
    /// The text is for the tenant.
    Failed(String),
}

impl From<Closed> for Interruption {
    fn from(closed: Closed) -> Self {
        Self::Closed(closed)
    }
}

impl From<String> for Interruption {
    fn from(error: String) -> Self {
        Self::Failed(error)
    }
}

impl Job<'_> {
    /// Connects again and again. Returns when it is stopped, or when only another assignment can give it work.
    async fn run(&self, recent: &mut Recent) {
        let session = self.session();
        let mut delivery = Delivery::new(self, recent);
        let mut backoff = Backoff::default();
        loop {
            let started = Instant::now();
            let outcome = match self.assignment.paused {
                true => self.stay_subscribed(&session).await,
                false => self.consume(&session, &mut delivery).await,
            };
            match outcome {
                Ok(()) | Err(Interruption::Stopped) => return,
                Err(Interruption::TooManyRefusals) => {
                    return self.status().halt(ConsumerState::Refused);
                }
                Err(Interruption::Failed(error)) => self.note_failure(&session, &backoff, &error),
                Err(Interruption::Closed(closed)) => {
                    if started.elapsed() >= STABLE_AFTER {
                        backoff = Backoff::default();
                    } else if backoff.has_lasted() {
                        self.status()
                            .note_failing(End::Source, &session.broker.explain_closed(&closed));
                    }
                    if is_takeover(&closed) {
                        self.until_confirmed().await;
                    }
                }
            }
            if self.pause(backoff.next_pause(None)).await.is_err() {
                return;
            }
        }
    }

    fn session(&self) -> Session {
        let inward = self
            .other_broker()
            .filter(|_| self.assignment.target.is_inward());
        let own = || {
            Broker::own(
                &self.consumer.shared.nodes,
                self.assignment,
                Purpose::Consuming,
            )
        };
        Session {
            broker: inward.unwrap_or_else(own),
            subscriptions: Subscriptions::of(self.assignment),
        }
    }

    fn other_broker(&self) -> Option<Broker> {
        let settings = self.assignment.target.mqtt.as_ref()?;
        Some(Broker::other(
            settings,
            self.assignment,
            &self.consumer.shared.egress,
        ))
    }

    async fn stay_subscribed(&self, session: &Session) -> Result<(), Interruption> {
        self.unless_stopped(Box::pin(session.prepare())).await??;
        self.status().note_subscribed();
        Ok(())
    }

    /// Uses one connection. Returns `Ok` when a removed consumer has ended its session.
    async fn consume(
        &self,
        session: &Session,
        delivery: &mut Delivery<'_>,
    ) -> Result<(), Interruption> {
        let connected = self
            .unless_stopped(session.open(&self.consumer.budget))
            .await??;
        let (client, is_resumed) = (connected.client, connected.acknowledgement.session_present);
        let outcome = tokio::select! {
            never = self.subscribe(session, &client, is_resumed) => match never {},
            outcome = delivery.run(Batch::new(connected.messages, self.status())) => outcome,
        };
        client.disconnect().await;
        outcome?;
        self.unless_stopped(session.end()).await??;
        self.status().halt(ConsumerState::Ended);
        Ok(())
    }

    /// Tries until all filters are granted. Meanwhile the others deliver.
    async fn subscribe(&self, session: &Session, client: &Client, is_resumed: bool) -> Infallible {
        // In MQTT 3.1.1, each SUBSCRIBE brings all retained messages again.
        let is_done =
            is_resumed && session.broker.is_version_3() && self.status().read().subscribed;
        let mut backoff = Backoff::default();
        while !is_done && let Err(error) = session.subscribe(client).await {
            if client.closed().is_none() {
                self.note_failure(session, &backoff, &error);
            }
            sleep(backoff.next_pause(None)).await;
        }
        self.status().note_subscribed();
        std::future::pending().await
    }

    /// A tenant hears of its own broker's failures at once, and of ours if they last.
    fn note_failure(&self, session: &Session, backoff: &Backoff, error: &str) {
        if !session.broker.is_own() || backoff.has_lasted() {
            self.status().note_failing(End::Source, error);
        }
    }

    /// Waits for a poll that begins from now on. If the consumer has moved to another worker, that poll stops it.
    async fn until_confirmed(&self) {
        let now = Some(Instant::now());
        let mut confirmed = self.consumer.shared.confirmed.subscribe();
        let polled = async { confirmed.wait_for(|began| *began > now).await.is_ok() };
        self.stop.run_until_cancelled(polled).await;
    }

    const fn status(&self) -> &Status {
        &self.consumer.status
    }

    async fn unless_stopped<T>(&self, work: impl Future<Output = T>) -> Result<T, Interruption> {
        tokio::select! {
            biased;
            () = self.stop.cancelled() => Err(Interruption::Stopped),
            done = work => Ok(done),
        }
    }

    async fn pause(&self, pause: Duration) -> Result<(), Interruption> {
        self.unless_stopped(sleep(pause)).await
    }
}
