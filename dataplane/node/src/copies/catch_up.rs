//! A node asks its peers how new their configurations are, and fetches what the control plane has not brought.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_cluster::Link;
use tessera_config::{Admission, Comparison, Config, ConfigVersion, CopyError, Peer, PeerSnapshot};
use tessera_outage::Outage;
use tessera_shard::NodePlacement;
use tessera_tenancy::NodeId;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::call::{StepError, ask};
use super::skipped::SkippedDeletions;
use super::wire::Request;
use crate::cluster::ClusterView;
use crate::config_gate::{ConfigGate, WriterTurn};
use crate::control_plane::{ControlPlane, Reporter};

/// How often a node that serves compares.
const COMPARE_EVERY: Duration = Duration::from_secs(2);
/// Pause before a node that devices wait for tries again.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// How long a peer has for its status.
const STATUS_WAIT_MAX: Duration = Duration::from_secs(1);
/// How long devices wait for a peer that runs, but does not answer. It may wait for a configuration itself.
const SILENCE_WAIT_MAX: Duration = Duration::from_secs(5);
/// A node that gets its missing changes within this time goes on admitting devices, as during any push.
const LAG_TOLERATED: Duration = Duration::from_millis(500);
/// Points in a request for changes. Nodes group changes into writes differently, so the peer may have skipped the newest.
const REQUEST_POINTS: usize = 32;

/// Opens and closes the [`ConfigGate`] of a member.
#[derive(Debug)]
pub(crate) struct ConfigCatchUp {
    pub(crate) config: Config,
    pub(crate) control_plane: ControlPlane,
    pub(crate) gate: ConfigGate,
    pub(crate) link: Link,
    pub(crate) view: ClusterView,
}

/// What a node that was behind has got from its peer.
#[derive(Debug)]
enum Fetched {
    /// The control plane brings it.
    Nothing,
    Changes,
    Snapshot,
}

impl ConfigCatchUp {
    /// Runs until it is dropped, or until the configuration's disk fails. Then it cancels `failed`.
    pub(crate) async fn run(self, reporter: Reporter, failed: CancellationToken) {
        let (skipped, reporting) = SkippedDeletions::new(self.config.clone(), reporter);
        let skipped = Arc::new(skipped);
        self.config.subscribe(Arc::clone(&skipped) as _);
        tokio::select! {
            () = reporting => {}
            () = self.until_disk_fails(&skipped) => failed.cancel(),
        }
    }

    async fn until_disk_fails(&self, skipped: &SkippedDeletions) {
        let outage = Outage::after(COMPARE_EVERY);
        loop {
            match self.catch_up(skipped).await {
                Ok(()) => {
                    if let Some(lasted) = outage.note_success() {
                        warn!(
                            ?lasted,
                            "this node does not wait for a newer configuration any more"
                        );
                    }
                }
                Err(StepError::Copy(CopyError::Refused(refused))) if refused.is_fatal() => {
                    return;
                }
                Err(error) if outage.note_failure() => {
                    warn!(%error, "another node has a newer configuration, which cannot be copied");
                }
                Err(error) => debug!(%error, "a copy of the configuration is repeated"),
            }
            // A failed copy may have been long, and is not begun again at once.
            if outage.is_failing() {
                sleep(COMPARE_EVERY).await;
            } else {
                sleep(RETRY_PAUSE).await;
                let _elapsed = timeout(COMPARE_EVERY, self.gate.until_closed()).await;
            }
        }
    }

    async fn catch_up(&self, skipped: &SkippedDeletions) -> Result<(), StepError> {
        let began = Instant::now();
        let mut peers = None;
        while let Some(admission) = self.gate.admission() {
            let asked = match peers.take() {
                Some(asked) => asked,
                None => self.ask_all(self.view.layout().permanent_members()).await,
            };
            match self.compare(asked.clone(), admission).await? {
                Comparison::Behind(node, version) => {
                    match self.fetch(node, version, skipped).await? {
                        Fetched::Nothing => break,
                        // Under a steady flow of changes, a peer that is asked again would always be ahead.
                        Fetched::Changes => peers = Some(asked),
                        Fetched::Snapshot => {}
                    }
                }
                Comparison::Undecided
                    if admission == Admission::Closed && began.elapsed() < SILENCE_WAIT_MAX =>
                {
                    sleep(RETRY_PAUSE).await;
                }
                Comparison::Current | Comparison::Undecided => {
                    if admission == Admission::Closed {
                        self.gate.open();
                    }
                    break;
                }
            }
        }
        self.follow_ephemeral_nodes().await
    }

    /// Admits nobody if this takes long, or fails.
    async fn fetch(
        &self,
        node: NodeId,
        version: ConfigVersion,
        skipped: &SkippedDeletions,
    ) -> Result<Fetched, StepError> {
        let fetching = async {
            let Some(_turn) = self.turn().await else {
                return Ok(Fetched::Nothing);
            };
            match self.follow(node, version).await {
                Ok(()) => return Ok(Fetched::Changes),
                Err(error @ StepError::Copy(CopyError::Refused(_))) => return Err(error),
                Err(error) => debug!(%error, "a peer has not sent the missing changes"),
            }
            self.gate.close();
            // After a restore, a missing tenant was not deleted.
            let own = self.config.version();
            skipped.set_collecting(own.is_some_and(|own| version.has_history_of(own)));
            let copied = self.copy(node, version).await;
            skipped.set_collecting(false);
            copied.map(|()| Fetched::Snapshot)
        };
        let mut fetching = pin!(fetching);
        loop {
            match timeout(LAG_TOLERATED, &mut fetching).await {
                Ok(fetched) => return fetched.inspect_err(|_failed| self.gate.close()),
                Err(_elapsed) => self.gate.close(),
            }
        }
    }

    /// An ephemeral node may be the only one that the control plane has reached. It has no snapshot to give, so waiting for it
    /// could keep the whole cluster closed.
    async fn follow_ephemeral_nodes(&self) -> Result<(), StepError> {
        if self.config.is_partial() || self.trusts_stream() {
            return Ok(());
        }
        let layout = self.view.layout();
        let nodes = layout.placements().iter();
        let peers = self.ask_all(nodes.filter(|one| one.is_active_ephemeral() && one.is_reachable));
        let Comparison::Behind(node, version) = self.compare(peers.await, Admission::Open).await?
        else {
            return Ok(());
        };
        let Ok(Some(_turn)) = timeout(LAG_TOLERATED, self.turn()).await else {
            return Ok(());
        };
        match self.follow(node, version).await {
            Err(error @ StepError::Copy(CopyError::Refused(_))) => return Err(error),
            Err(error) => debug!(%error, "an ephemeral node has not sent the missing changes"),
            Ok(()) => {}
        }
        Ok(())
    }

    /// Whether the push stream brings all changes. A control plane without its database still sends heartbeats, but takes no check-in.
    fn trusts_stream(&self) -> bool {
        self.gate.is_pushed() && !self.control_plane.is_down()
    }

    /// Waits until no push stream is open. `None`: the stream can be trusted, so a peer is ahead only for a moment.
    async fn turn(&self) -> Option<WriterTurn> {
        let trusted = async {
            while !self.trusts_stream() {
                if self.control_plane.is_down() {
                    self.gate.dismiss_stream();
                }
                sleep(RETRY_PAUSE).await;
            }
        };
        tokio::select! {
            biased;
            () = trusted => None,
            turn = self.gate.writer_turn() => Some(turn),
        }
    }

    async fn compare(
        &self,
        peers: Vec<Peer>,
        admission: Admission,
    ) -> Result<Comparison, StepError> {
        let config = self.config.clone();
        let compared = spawn_blocking(move || config.compare(&peers, admission)).await?;
        Ok(compared.map_err(CopyError::from)?)
    }

    fn ask_all<'a>(
        &self,
        nodes: impl Iterator<Item = &'a NodePlacement>,
    ) -> impl Future<Output = Vec<Peer>> {
        let others = nodes.filter(|one| one.node != self.link.node());
        let asking = others.map(|one| self.ask_status(one.node, one.is_reachable));
        join_all(Vec::from_iter(asking))
    }

    /// A node that has just started does not know yet who runs, so it asks every member.
    async fn ask_status(&self, node: NodeId, is_reachable: bool) -> Peer {
        let status = timeout(STATUS_WAIT_MAX, ask(&self.link, node, &Request::Version)).await;
        Peer {
            node,
            is_reachable,
            status: status.ok().and_then(Result::ok),
        }
    }

    /// Applies the peer's changes, at least up to `version`.
    async fn follow(&self, node: NodeId, version: ConfigVersion) -> Result<(), StepError> {
        while (self.config.version()).is_some_and(|own| version.is_newer_than(own)) {
            let points = self.config.recent_points(REQUEST_POINTS);
            let page = ask(&self.link, node, &Request::Changes { points }).await?;
            let config = self.config.clone();
            spawn_blocking(move || config.apply_changes(&page)).await??;
            let revision = self.config.position().1;
            info!(from = %node, %revision, "changes of another node applied");
        }
        Ok(())
    }

    async fn copy(&self, node: NodeId, version: ConfigVersion) -> Result<(), StepError> {
        let (config, former_revision) = (self.config.clone(), self.config.position().1);
        let mut next = match spawn_blocking(move || PeerSnapshot::begin(&config, version)).await? {
            // A push stream has brought it meanwhile.
            Err(CopyError::NotNewer) => return Ok(()),
            begun => Some(begun?),
        };
        while let Some(snapshot) = next {
            let page = ask(&self.link, node, &Request::Snapshot(snapshot.request())).await?;
            next = spawn_blocking(move || snapshot.store(page)).await??;
        }
        warn!(from = %node, %former_revision, revision = %version.revision(),
            "this node has copied the newer configuration of another node");
        Ok(())
    }
}
