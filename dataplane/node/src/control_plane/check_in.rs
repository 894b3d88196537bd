//! Asks the control plane once a second whether this node belongs to the installation, and tells it who the members are.
//!
//! No other request is sent so regularly, so this one also finds out whether the control plane can be reached.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use reqwest::StatusCode;
use serde_json::{Value, json};
use tessera_cluster::{Membership, Standing};
use tessera_config::Config;
use tessera_outage::{Outage, with_causes};
use tessera_shard::NodeIdentity;
use tessera_tenancy::{
    CheckIn, CheckInResponse, ClusterLevel, FrameKey, KeyFingerprint, NodeId, NodeProfile,
};
use tokio::time::sleep;
use tracing::warn;

use super::pauses_up_to;
use super::{ControlPlane, RequestError, Response, nonce};
use crate::acceptance::{Acceptance, LastResponse, Verdict};
use crate::cluster::Quorums;
use crate::cluster::layout::level_of;
use crate::resources::Resources;

/// Pause between two check-ins.
const PAUSE: Duration = Duration::from_secs(1);
/// Longest wait for a response. A node that starts serves no device until its first check-in has ended.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Why a check-in has failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CheckInError {
    #[error("{}", with_causes(.0))]
    Request(#[from] RequestError),
    #[error("the control plane answers {0}")]
    Status(StatusCode),
    #[error(
        "the control plane has another push.key: this node's keys have the fingerprints {0:?}. Or it is older than this node, and must be upgraded first"
    )]
    PushKey(Vec<KeyFingerprint>),
    #[error("the response belongs to another check-in")]
    NotOurs,
    #[error("the response cannot be read: {0}")]
    Malformed(#[from] serde_json::Error),
    #[error("no random bytes: {0}")]
    Random(getrandom::Error),
}

/// `None`: the version of the control plane does not know the request.
async fn body_of(response: Response, key: &FrameKey) -> Result<Option<Vec<u8>>, CheckInError> {
    match response.status() {
        StatusCode::OK => Ok(Some(response.body(CheckIn::BYTES_MAX).await?)),
        StatusCode::NOT_FOUND => Ok(None),
        StatusCode::UNAUTHORIZED => Err(CheckInError::PushKey(key.short_fingerprints())),
        status => Err(CheckInError::Status(status)),
    }
}

impl ControlPlane {
    /// Whether any node has ever been in its database. Asking records nothing.
    pub(crate) async fn knows_nodes(&self) -> Result<bool, CheckInError> {
        let nonce = nonce().map_err(CheckInError::Random)?;
        let request = json!({ "nonce": nonce });
        let sent = self.post("/internal/v1/knows-nodes", &request, RESPONSE_TIMEOUT);
        let body = body_of(sent.await?, &self.key).await?;
        let body = body.ok_or(CheckInError::Status(StatusCode::NOT_FOUND))?;
        let response: Value = serde_json::from_slice(&body)?;
        let knows_nodes = response["knows_nodes"].as_bool();
        (knows_nodes.filter(|_| response["nonce"] == nonce)).ok_or(CheckInError::NotOurs)
    }
}

/// Checks in, and keeps the [`Acceptance`] up to date.
#[derive(Debug)]
pub(crate) struct CheckInClient {
    pub(crate) control_plane: ControlPlane,
    pub(crate) identity: NodeIdentity,
    pub(crate) data_dir: PathBuf,
    pub(crate) server_keys: Vec<KeyFingerprint>,
    pub(crate) config: Config,
    /// `None`: the node is alone.
    pub(crate) membership: Option<Membership>,
    /// The same.
    pub(crate) quorums: Option<Quorums>,
    pub(crate) acceptance: Acceptance,
    pub(crate) resources: Resources,
}

/// The last response, and whether storing it fails.
#[derive(Debug, Default)]
struct Memory {
    last: Option<LastResponse>,
    disk_outage: Outage,
}

impl CheckInClient {
    /// Runs until it is dropped.
    pub(crate) async fn run(self) {
        let last = LastResponse::read(&self.data_dir, self.identity.node).unwrap_or_else(|error| {
            warn!(%error, "the stored response of the control plane cannot be read, and is ignored");
            None
        });
        let mut memory = Memory {
            last,
            ..Memory::default()
        };
        let mut pauses = pauses_up_to(PAUSE);
        loop {
            let outcome = self.check_in(memory.last.as_ref()).await;
            self.log_outage(outcome.as_ref().err());
            let verdict = match outcome {
                Ok(Some(response)) => self.take(&response, &mut memory).await,
                Ok(None) => self
                    .stored_verdict(&memory)
                    .unwrap_or(Verdict::Accepted { warning: None }),
                Err(error) => self.verdict_without_response(&memory, &error),
            };
            if self.announce(verdict) {
                // The control plane lists the problem only when the next check-in has named it.
                pauses.reset();
            }
            sleep(pauses.next_pause()).await;
        }
    }

    /// `None`: the version of the control plane has no check-ins.
    async fn check_in(
        &self,
        last: Option<&LastResponse>,
    ) -> Result<Option<CheckInResponse>, CheckInError> {
        let (request, key) = (self.request(last)?, &self.control_plane.key);
        let sent = self
            .control_plane
            .post("/internal/v1/check-in", &request, RESPONSE_TIMEOUT);
        let Some(body) = body_of(sent.await?, key).await? else {
            return Ok(None);
        };
        let response: CheckInResponse = serde_json::from_slice(&body)?;
        if response.nonce != request.nonce {
            return Err(CheckInError::NotOurs);
        }
        Ok(Some(response))
    }

    fn request(&self, last: Option<&LastResponse>) -> Result<CheckIn, CheckInError> {
        let (members, removed) = self.members();
        Ok(CheckIn {
            nonce: nonce().map_err(CheckInError::Random)?,
            node: self.identity.node,
            incarnation: self.identity.incarnation,
            profile: NodeProfile {
                cluster: self.identity.cluster,
                server_keys: self.server_keys.clone(),
                push_keys: self.control_plane.key.short_fingerprints(),
                problem: self.acceptance.verdict().problem().map(str::to_owned),
                resources: self.resources.get(),
                level: Some(self.level()),
                lacks_quorum: self.quorums.as_ref().is_some_and(Quorums::is_lacking),
            },
            is_configured: self.is_configured(),
            accepted: last.and_then(LastResponse::to_repeat),
            members,
            removed,
        })
    }

    fn level(&self) -> ClusterLevel {
        match &self.membership {
            Some(membership) => level_of(&membership.members().borrow()),
            None => ClusterLevel::LATEST,
        }
    }

    /// The present members, and the former ones.
    fn members(&self) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
        let (mut present, mut removed) = (BTreeSet::from([self.identity.node]), BTreeSet::new());
        if let Some(membership) = &self.membership {
            for status in membership.members().borrow().iter() {
                match status.member.standing {
                    Standing::Member { .. } => present.insert(status.node),
                    Standing::Removed => removed.insert(status.node),
                };
            }
        }
        (present, removed)
    }

    async fn take(&self, response: &CheckInResponse, memory: &mut Memory) -> Verdict {
        let next = LastResponse::new(
            self.identity.node,
            memory.last.as_ref(),
            response,
            &self.server_keys,
        )
        .remembering(memory.last.as_ref(), self.config.position().0);
        if memory.last.as_ref() != Some(&next) || memory.disk_outage.is_failing() {
            self.store(next.clone(), &memory.disk_outage).await;
        }
        let verdict = next.verdict(&self.server_keys, Some(&response.server_keys));
        memory.last = Some(next);
        verdict
    }

    /// A full disk must not keep the node from serving.
    async fn store(&self, response: LastResponse, outage: &Outage) {
        let data_dir = self.data_dir.clone();
        let written = tokio::task::spawn_blocking(move || response.write(&data_dir)).await;
        match written.unwrap_or_else(|error| Err(error.into())) {
            Ok(()) => {
                if let Some(lasted) = outage.note_success() {
                    warn!(?lasted, "the response of the control plane is stored again");
                }
            }
            Err(error) if outage.note_failure() => {
                warn!(%error, "the response of the control plane cannot be stored");
            }
            Err(_logged) => {}
        }
    }

    fn stored_verdict(&self, memory: &Memory) -> Option<Verdict> {
        memory
            .last
            .as_ref()
            .map(|last| last.verdict(&self.server_keys, None))
    }

    fn verdict_without_response(&self, memory: &Memory, error: &CheckInError) -> Verdict {
        match self.acceptance.verdict() {
            Verdict::Pending | Verdict::Unanswered(_) => match self.stored_verdict(memory) {
                Some(verdict) => verdict,
                // It has served with a version that did not check in.
                None if self.is_configured() => Verdict::Accepted { warning: None },
                None => Verdict::Unanswered(error.to_string()),
            },
            known @ (Verdict::Accepted { .. }
            | Verdict::WrongServerKey(_)
            | Verdict::AwaitsRestore
            | Verdict::Refused(_)) => known,
        }
    }

    /// Puts a verdict in force. Returns whether the node's problem has changed.
    fn announce(&self, verdict: Verdict) -> bool {
        let former = self.acceptance.replace(verdict.clone());
        if former.problem() == verdict.problem() {
            return false;
        }
        match (verdict.problem(), verdict.opens_ports()) {
            (Some(problem), false) => warn!("this node serves no device: {problem}"),
            (Some(problem), true) => warn!("{problem}"),
            (None, _) => {
                warn!("the control plane accepts this node with its cluster and its keys now");
            }
        }
        true
    }

    fn log_outage(&self, error: Option<&CheckInError>) {
        let outage = &self.control_plane.outage;
        match error {
            Some(error) if outage.note_failure() => {
                warn!(%error, "the control plane cannot be reached or used; the node goes on with what it has");
            }
            Some(_logged) => {}
            None => {
                if let Some(lasted) = outage.note_success() {
                    warn!(?lasted, "the control plane can be reached again");
                }
            }
        }
    }

    fn is_configured(&self) -> bool {
        self.config.position().0.is_some()
    }
}
