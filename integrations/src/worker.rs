//! The worker's main loop: reports to the control plane, and does what that responds.

mod admin;
mod control_plane;
mod reporting;
mod roster;
mod target_tests;

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use tessera_api_types::worker::{AssignmentPage, PollRequest, STATUSES_MAX};
use tessera_outage::Outage;
use tessera_tenancy::ObjectId;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use self::control_plane::ControlPlane;
use self::roster::Roster;
use self::target_tests::TargetTests;
use crate::consumer::Shared;
use crate::metrics::Metrics;
use crate::options::WorkerOptions;
use crate::system::random;
use crate::targets::Targets;

const POLL_EVERY: Duration = Duration::from_secs(1);
/// The shortest pause between polls, however much there is to report.
const POLL_PAUSE_MIN: Duration = Duration::from_millis(100);
/// How long a worker that stops tries to say so. Otherwise the others take over a few seconds later.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs a worker until `shutdown` resolves. `on_listening` is called when its port is open.
///
/// # Errors
/// An option cannot be used.
pub async fn run(
    options: WorkerOptions,
    on_listening: fn(),
    shutdown: Pin<Box<dyn Future<Output = ()> + Send>>,
) -> anyhow::Result<()> {
    let mut worker = Worker::new(&options)?;
    let address = options.admin_listen;
    let listener = TcpListener::bind(address)
        .await
        .with_context(|| format!("--admin-listen {address}"))?;
    tracing::info!(name = options.name, %address, "the worker has started");
    on_listening();
    let stopping = CancellationToken::new();
    let serving = admin::serve(listener, Arc::clone(&worker.shared), &stopping);
    let working = async {
        tokio::select! {
            never = worker.keep_polling() => match never {},
            () = shutdown => {}
        }
        stopping.cancel();
        worker.leave().await;
    };
    tokio::join!(Box::pin(serving), Box::pin(working));
    tracing::info!("the worker has stopped");
    Ok(())
}

struct Worker {
    id: u64,
    name: String,
    shared: Arc<Shared>,
    control_plane: ControlPlane,
    /// Of the assignments that the roster follows.
    version: Option<String>,
    roster: Roster,
    tests: TargetTests,
}

impl Worker {
    fn new(options: &WorkerOptions) -> anyhow::Result<Self> {
        let shared = Arc::new(Shared {
            targets: Targets {
                nodes: Arc::new(options.nodes()?),
                egress: options.egress()?,
            },
            metrics: Arc::new(Metrics::new()?),
            news: Arc::default(),
            confirmed: watch::Sender::new(None),
        });
        Ok(Self {
            id: random(),
            name: options.name.clone(),
            control_plane: ControlPlane::new(options)?,
            version: None,
            roster: Roster::new(Arc::clone(&shared)),
            tests: TargetTests::default(),
            shared,
        })
    }

    async fn keep_polling(&mut self) -> Infallible {
        let outage = Outage::default();
        loop {
            self.roster.restart_crashed();
            let outcome = self.synchronize().await;
            self.shared
                .metrics
                .control_plane_connected
                .set(outcome.is_ok().into());
            if let Err(error) = outcome {
                if outage.note_failure() {
                    tracing::warn!(
                        error = format!("{error:#}"),
                        "cannot poll the control plane; running consumers go on"
                    );
                }
            } else if let Some(lasted) = outage.note_success() {
                tracing::warn!(?lasted, "the control plane responds again");
            }
            sleep(POLL_PAUSE_MIN).await;
            timeout(POLL_EVERY - POLL_PAUSE_MIN, self.shared.news.notified())
                .await
                .unwrap_or_default();
        }
    }

    /// Polls once, and reads all pages if the assignments have changed.
    async fn synchronize(&mut self) -> anyhow::Result<()> {
        let began = Instant::now();
        let request = PollRequest {
            accepts_changes: true,
            consumers: Some(self.roster.assigned()),
            ..self.request()
        };
        if let Some(first) = self.send(request).await? {
            let (mut work, mut next) = (self.roster.prepare(first.assignments), first.next);
            while let Some(after) = next {
                let page = self.read_page(after, first.only.is_some()).await?;
                work.extend(self.roster.prepare(page.assignments));
                next = page.next;
            }
            if first.only.is_none() {
                tracing::info!(consumers = work.len(), "assignments applied");
            }
            self.roster.assign(work, first.only);
            self.version = Some(first.version);
        }
        self.shared.confirmed.send_replace(Some(began));
        Ok(())
    }

    async fn read_page(
        &mut self,
        after: ObjectId,
        accepts_changes: bool,
    ) -> anyhow::Result<AssignmentPage> {
        let request = PollRequest {
            after: Some(after),
            accepts_changes,
            ..self.request()
        };
        let page = self.send(request).await?;
        let page = page.context("a page of assignments is missing")?;
        ensure!(
            page.next != Some(after),
            "a page of assignments leads to itself"
        );
        Ok(page)
    }

    fn request(&mut self) -> PollRequest {
        PollRequest {
            worker: self.id,
            name: self.name.clone(),
            version: self.version.clone(),
            accepts_copies: true,
            statuses: self.roster.due_statuses(Instant::now()),
            test_results: self.tests.results(),
            ..PollRequest::default()
        }
    }

    async fn send(&mut self, request: PollRequest) -> anyhow::Result<Option<AssignmentPage>> {
        let sent = Instant::now();
        let response = self.control_plane.poll(&request).await?;
        if request.statuses.len() == STATUSES_MAX {
            self.shared.news.notify_one();
        }
        self.roster.note_reported(request.statuses, sent);
        self.tests.note_reported(&request.test_results);
        self.tests.start(response.tests, &self.shared);
        Ok(response.page)
    }

    /// The consumers stop first, so that their successors repeat nothing.
    async fn leave(&mut self) {
        self.roster.stop().await;
        let reporting = async {
            loop {
                let request = self.request();
                let leaving = request.statuses.len() < STATUSES_MAX;
                if self.send(PollRequest { leaving, ..request }).await.is_err() || leaving {
                    return;
                }
            }
        };
        timeout(LEAVE_TIMEOUT, reporting).await.unwrap_or_default();
    }
}
