//! One consumer of an integration: keeps its session connected and subscribed, and follows changes of its assignment.

mod backoff;
mod budgets;
mod dead_letters;
mod delivery;
mod inbound;
mod outlet;
mod reader;
mod recent;
mod rule;
mod session;
mod window;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tessera_api_types::worker::{Assignment, ConsumerState, ConsumerStatus};
use tessera_sdk::mqtt::{Client, Closed, ConnAck, ReceiveBudget};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use self::backoff::{Backoff, with_jitter};
pub(crate) use self::budgets::{Allowance, Budgets};
use self::delivery::Delivery;
use self::inbound::RemoteSession;
use self::recent::Recent;
use self::session::{Granted, Plan, Session, Subscriptions};
use self::window::Window;
use crate::broker::{Broker, Purpose, STABLE_AFTER, Stability, is_takeover};
use crate::failure::Failure;
use crate::metrics::{Metrics, Outcome};
use crate::pool::Pool;
use crate::status::{End, Status};
use crate::targets::Targets;

/// How long a consumer that must stop may take to finish its messages. After that, the broker sends them again.
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// What all consumers of a worker use.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) targets: Targets,
    pub(crate) metrics: Arc<Metrics>,
    /// Asks for an early poll.
    pub(crate) news: Arc<Notify>,
    /// When the last poll began whose assignments are applied.
    pub(crate) confirmed: watch::Sender<Option<Instant>>,
}

/// An assignment, and the pool through which its messages go.
#[derive(Debug, Clone)]
pub(crate) struct Work {
    pub(crate) assignment: Arc<Assignment>,
    pub(crate) pool: Option<Arc<Pool>>,
}

#[derive(Debug)]
pub(crate) struct Consumer {
    shared: Arc<Shared>,
    status: Status,
    allowance: Allowance,
    budget: ReceiveBudget,
}

impl Consumer {
    pub(crate) fn new(shared: Arc<Shared>, assignment: &Assignment, allowance: Allowance) -> Self {
        Self {
            status: Status::new(
                assignment,
                Arc::clone(&shared.metrics),
                Arc::clone(&shared.news),
            ),
            budget: allowance.budget(),
            allowance,
            shared,
        }
    }

    pub(crate) fn status(&self) -> ConsumerStatus {
        self.status
            .count(Outcome::Dropped, self.budget.take_dropped());
        self.status.read()
    }

    /// Follows each assignment in turn, until their sender is dropped.
    pub(crate) async fn run(self: Arc<Self>, mut assignments: watch::Receiver<Work>) {
        let mut recent = Recent::default();
        let mut remote = RemoteSession::of(&assignments.borrow().assignment);
        while assignments.has_changed().is_ok() {
            let work = assignments.borrow_and_update().clone();
            let assignment = &*work.assignment;
            self.status.follow(assignment);
            let job = Job {
                consumer: &self,
                work: &work,
                assignment,
                later_work: assignments.clone(),
                stop: CancellationToken::new(),
            };
            let remote = assignment.target.is_inward().then_some(&mut remote);
            let mut running = Box::pin(job.run(&mut recent, remote));
            tokio::select! {
                () = &mut running => assignments.changed().await.unwrap_or_default(),
                _ = assignments.changed() => {
                    job.stop.cancel();
                    timeout(STOP_TIMEOUT, running).await.unwrap_or_default();
                }
            }
        }
    }
}

/// The work of a consumer under one assignment.
struct Job<'a> {
    consumer: &'a Consumer,
    work: &'a Work,
    assignment: &'a Assignment,
    /// It has changed if the assignment is outdated, which `stop` says a moment later.
    later_work: watch::Receiver<Work>,
    stop: CancellationToken,
}

/// Why a consumer gives up a connection.
#[derive(Debug)]
enum Interruption {
    Stopped,
    Closed(Closed),
    Failed(Failure),
}

impl From<Closed> for Interruption {
    fn from(closed: Closed) -> Self {
        Self::Closed(closed)
    }
}

impl From<Failure> for Interruption {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// Where a consumer takes its messages from.
struct Source<'a> {
    session: Session,
    stability: Stability,
    /// Only an inbound bridge has one.
    remote: Option<&'a mut RemoteSession>,
}

impl Job<'_> {
    /// Connects again and again. Returns when it is stopped, or when only another assignment can give it work.
    async fn run(&self, recent: &mut Recent, remote: Option<&mut RemoteSession>) {
        let mut source = Source {
            session: self.session(),
            stability: Stability::default(),
            remote,
        };
        let mut delivery = Delivery::new(self, recent);
        let mut backoff = Backoff::default();
        loop {
            let started = Instant::now();
            let outcome = match self.assignment.paused {
                true => self.stay_subscribed(&mut source).await,
                false => self.consume(&mut source, &mut delivery).await,
            };
            match outcome {
                Ok(()) | Err(Interruption::Stopped) => return,
                Err(Interruption::Failed(failure)) => {
                    self.note_failure(&source.session, &backoff, &failure);
                }
                Err(Interruption::Closed(closed)) => {
                    if started.elapsed() >= STABLE_AFTER {
                        backoff = Backoff::default();
                    }
                    source.stability.note_closed(started.elapsed(), &closed);
                    if source.stability.is_flapping() {
                        let failure = source.session.broker.explain_flapping(&closed);
                        self.status().note_failing(End::Source, &failure);
                    }
                    if is_takeover(&closed) {
                        self.until_confirmed().await;
                    }
                }
            }
            let pause = with_jitter(backoff.next_pause(None));
            if self.pause(pause).await.is_err() {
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
                &self.consumer.shared.targets.nodes,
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
            &self.consumer.shared.targets.egress,
        ))
    }

    async fn stay_subscribed(&self, source: &mut Source<'_>) -> Result<(), Interruption> {
        let (session, remote) = (&source.session, &mut source.remote);
        let plan = |acknowledgement: &ConnAck| {
            remote.as_mut().map_or_else(Plan::default, |remote| {
                remote.note_connected(session, acknowledgement, self.status())
            })
        };
        let preparing = session.prepare(plan, self.until_free_to_unsubscribe(session));
        let granted = self.unless_stopped(Box::pin(preparing)).await??;
        self.note_subscribed(remote.as_deref_mut(), granted);
        self.status().note_working(End::Source);
        Ok(())
    }

    /// Uses one connection. Returns `Ok` when a removed consumer has ended its session.
    async fn consume(
        &self,
        source: &mut Source<'_>,
        delivery: &mut Delivery<'_>,
    ) -> Result<(), Interruption> {
        let (session, stability) = (&source.session, &source.stability);
        let ping_interval = session.broker.is_own().then(|| stability.ping_interval());
        let opening = session.open(&self.consumer.budget, ping_interval);
        let connected = self.unless_stopped(opening).await??;
        let (client, acknowledgement) = (connected.client, connected.acknowledgement);
        let plan = source.remote.as_mut().map_or_else(Plan::default, |remote| {
            let mut plan = remote.note_connected(session, &acknowledgement, self.status());
            plan.uncopied = remote.take_uncopied(&self.assignment.filters);
            plan
        });
        let (copies_retained, remote) = (!plan.uncopied.is_empty(), source.remote.as_deref_mut());
        let becoming_active = async {
            let granted = self.subscribe(session, &client, plan).await;
            self.note_subscribed(remote, granted);
            if stability.is_flapping() {
                sleep(STABLE_AFTER).await;
            }
            self.status().note_working(End::Source);
            std::future::pending::<Infallible>().await
        };
        let window = Window::new(connected.messages, self.status());
        let outcome = tokio::select! {
            never = becoming_active => match never {},
            outcome = delivery.run(window, copies_retained) => outcome,
        };
        client.disconnect().await;
        outcome?;
        self.unless_stopped(session.end()).await??;
        self.status().halt(ConsumerState::Ended);
        Ok(())
    }

    /// Tries until all filters are granted. Meanwhile the others deliver.
    async fn subscribe(&self, session: &Session, client: &Client, mut plan: Plan) -> Vec<Granted> {
        let mut backoff = Backoff::default();
        loop {
            let is_free = self.until_free_to_unsubscribe(session);
            match session.subscribe(client, &plan, is_free).await {
                Ok(granted) => return granted,
                Err(_) if client.closed().is_some() => {}
                Err(failure) => self.note_failure(session, &backoff, &failure),
            }
            plan.uncopied.clear();
            sleep(with_jitter(backoff.next_pause(None))).await;
        }
    }

    fn note_subscribed(&self, remote: Option<&mut RemoteSession>, granted: Vec<Granted>) {
        if let Some(remote) = remote {
            remote.note_subscribed(granted, self.status());
        }
        self.status().note_subscribed();
    }

    /// A tenant hears of its own broker's failures at once, and of ours if they last.
    fn note_failure(&self, session: &Session, backoff: &Backoff, failure: &Failure) {
        if !session.broker.is_own() || backoff.has_lasted() {
            self.status().note_failing(End::Source, failure);
        }
    }

    /// Waits for a poll that begins from now on. If the consumer has moved to another worker, that poll stops it.
    async fn until_confirmed(&self) {
        let now = Some(Instant::now());
        let mut confirmed = self.consumer.shared.confirmed.subscribe();
        let polled = async { confirmed.wait_for(|began| *began > now).await.is_ok() };
        self.stop.run_until_cancelled(polled).await;
    }

    /// A former filter may have returned, and a node have subscribed to it. So it is removed only if a poll that began after
    /// the session was connected confirms this assignment. A node that subscribes later takes the session over.
    async fn until_free_to_unsubscribe(&self, session: &Session) {
        if session.broker.is_own() && !self.assignment.former_filters.is_empty() {
            self.consumer.shared.news.notify_one();
            self.until_confirmed().await;
            if self.later_work.has_changed().unwrap_or(true) {
                std::future::pending::<()>().await;
            }
        }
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
