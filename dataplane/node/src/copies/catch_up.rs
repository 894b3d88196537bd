//! A permanent node asks its peers for their configurations, and copies a newer one as a whole.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_cluster::Link;
use tessera_config::{Admission, Comparison, Config, ConfigVersion, CopyError, Peer, PeerSnapshot};
use tessera_outage::Outage;
use tessera_tenancy::NodeId;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

use super::call::{StepError, ask};
use super::skipped::SkippedDeletions;
use super::wire::Request;
use crate::cluster::ClusterView;
use crate::config_gate::ConfigGate;
use crate::control_plane::Reporter;

/// How often a node that serves compares.
const COMPARE_EVERY: Duration = Duration::from_secs(2);
/// Pause before a node that devices wait for tries again.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// How long a peer has for its status.
const STATUS_WAIT_MAX: Duration = Duration::from_secs(1);
/// How long devices wait for a peer that runs, but does not answer. It may wait for a configuration itself.
const SILENCE_WAIT_MAX: Duration = Duration::from_secs(5);

/// Opens the [`ConfigGate`] of a permanent member.
#[derive(Debug)]
pub(crate) struct ConfigCatchUp {
    pub(crate) config: Config,
    pub(crate) gate: ConfigGate,
    pub(crate) link: Link,
    pub(crate) view: ClusterView,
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
        while let Some(admission) = self.gate.admission() {
            match self.compare(admission).await? {
                Comparison::Behind(node, version) => {
                    // The turn does not come while a push stream is open.
                    let _turn = tokio::select! {
                        turn = self.gate.writer_turn() => turn,
                        () = self.gate.until_pushed() => break,
                    };
                    // After a restore, a missing tenant was not deleted.
                    let own = self.config.version();
                    skipped.set_collecting(own.is_some_and(|own| version.has_history_of(own)));
                    let copied = self.copy(node, version).await;
                    skipped.set_collecting(false);
                    copied?;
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
        Ok(())
    }

    async fn compare(&self, admission: Admission) -> Result<Comparison, StepError> {
        let layout = self.view.layout();
        let others = layout
            .permanent_members()
            .filter(|one| one.node != self.link.node());
        let asking = others.map(|one| self.ask_status(one.node, one.is_reachable));
        let (peers, config) = (join_all(Vec::from_iter(asking)).await, self.config.clone());
        let compared = spawn_blocking(move || config.compare(&peers, admission)).await?;
        Ok(compared.map_err(CopyError::from)?)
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
