//! Whether this node belongs to its installation, and so may serve devices (protocols/control-plane.md, Which nodes belong).
//!
//! The control plane decides about the cluster. The node itself compares the keys, because it must also do so while the
//! control plane is down. `control_plane::check_in` asks, and keeps the [`Verdict`] up to date.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{AcceptedCluster, CheckInResponse, KeyFingerprint, NodeId, TimelineId};
use tokio::sync::watch;

/// The file in the data folder that holds [`LastResponse`].
const FILE: &str = "acceptance.json";
const AWAITS_RESTORE: &str = "this cluster has replaced another one, and serves no device until `tessera restore node` has ended. \
    To go on without that, run `tessera platform accept-cluster`";

/// Whether this node may serve devices. Each text is for operators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The first check-in since the start has not ended yet.
    Pending,
    /// The node is new, and the control plane has never answered it.
    Unanswered(String),
    /// It may.
    Accepted { warning: Option<String> },
    /// It is a member of the accepted cluster, but would refuse every generated secret.
    WrongServerKey(String),
    /// Its cluster has replaced another one, and does not have that one's data yet.
    AwaitsRestore,
    /// It is no member of the accepted cluster.
    Refused(String),
}

impl Verdict {
    /// Whether the node takes the configuration, sends reports and carries out requests.
    pub(crate) const fn is_member(&self) -> bool {
        matches!(
            self,
            Self::Accepted { .. } | Self::WrongServerKey(_) | Self::AwaitsRestore
        )
    }

    /// A node that waits for its first configuration opens its ports too, so that its supervisor sees it started. No
    /// device can log in there.
    pub(crate) const fn opens_ports(&self) -> bool {
        matches!(self, Self::Accepted { .. } | Self::Unanswered(_))
    }

    /// Whether only an operator's command can make the node serve.
    pub(crate) const fn awaits_operator(&self) -> bool {
        matches!(self, Self::AwaitsRestore | Self::Refused(_))
    }

    /// Why the node is not ready.
    pub(crate) fn obstacle(&self) -> Option<String> {
        match self {
            Self::Accepted { .. } => None,
            Self::Pending => Some("the node starts".to_owned()),
            Self::Unanswered(why) => Some(format!("no configuration yet: {why}")),
            Self::AwaitsRestore => Some(AWAITS_RESTORE.to_owned()),
            Self::WrongServerKey(why) | Self::Refused(why) => Some(why.clone()),
        }
    }

    /// What an operator has to correct.
    pub(crate) fn problem(&self) -> Option<&str> {
        match self {
            Self::Pending | Self::Unanswered(_) => None,
            Self::Accepted { warning } => warning.as_deref(),
            Self::AwaitsRestore => Some(AWAITS_RESTORE),
            Self::WrongServerKey(why) | Self::Refused(why) => Some(why),
        }
    }
}

/// Shows the present [`Verdict`]. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Acceptance(watch::Sender<Verdict>);

impl Acceptance {
    pub(crate) fn new(verdict: Verdict) -> Self {
        Self(watch::Sender::new(verdict))
    }

    pub(crate) fn verdict(&self) -> Verdict {
        self.0.borrow().clone()
    }

    /// Returns the former verdict.
    pub(crate) fn replace(&self, verdict: Verdict) -> Verdict {
        self.0.send_replace(verdict)
    }

    /// Waits until the verdict is as wanted.
    pub(crate) async fn until(&self, is_wanted: impl FnMut(&Verdict) -> bool + Send) {
        // The sender is `self`, so this cannot fail.
        drop(self.0.subscribe().wait_for(is_wanted).await);
    }
}

/// What the control plane has last told this node. It holds after a restart, until the control plane answers again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastResponse {
    node: NodeId,
    accepted: Option<AcceptedCluster>,
    /// What the database of this node's configuration had said, while the control plane uses another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    accepted_before: Option<AcceptedCluster>,
    refusal: Option<String>,
    /// The keys under which the installation keeps its secrets.
    server_keys: Vec<KeyFingerprint>,
}

impl LastResponse {
    /// `own_keys` are this node's server keys.
    pub(crate) fn new(
        node: NodeId,
        former: Option<&Self>,
        response: &CheckInResponse,
        own_keys: &[KeyFingerprint],
    ) -> Self {
        // If this node's keys have been right, a control plane with none of them is the one that is wrong. Its mistake must
        // not stop every node.
        let proven = former.filter(|former| {
            overlap(own_keys, &former.server_keys) && !overlap(own_keys, &response.server_keys)
        });
        Self {
            node,
            accepted: response.accepted,
            accepted_before: None,
            refusal: response.refusal.clone(),
            server_keys: proven
                .map_or(&response.server_keys, |former| &former.server_keys)
                .clone(),
        }
    }

    /// Keeps what the database `own` has said. When that is restored, it may need this to know the node's cluster.
    pub(crate) fn remembering(mut self, former: Option<&Self>, own: Option<TimelineId>) -> Self {
        let is_own = |accepted: &AcceptedCluster| Some(accepted.timeline) == own;
        if !self.accepted.as_ref().is_some_and(is_own) {
            self.accepted_before = former.and_then(Self::to_repeat).filter(is_own);
        }
        self
    }

    /// What the next check-in says about the accepted cluster.
    pub(crate) fn to_repeat(&self) -> Option<AcceptedCluster> {
        self.accepted_before.or(self.accepted)
    }

    /// `control_keys` are those of the control plane that has just answered, if one has.
    pub(crate) fn verdict(
        &self,
        own_keys: &[KeyFingerprint],
        control_keys: Option<&[KeyFingerprint]>,
    ) -> Verdict {
        if let Some(refusal) = &self.refusal {
            return Verdict::Refused(refusal.clone());
        }
        let control_keys = control_keys.unwrap_or(&self.server_keys);
        let fingerprints = format!(
            "its keys have the fingerprints {own_keys:?}, and the control plane's {control_keys:?}"
        );
        if !overlap(own_keys, &self.server_keys) {
            return Verdict::WrongServerKey(format!(
                "this node has the wrong server.key: {fingerprints}. Give it the control plane's file, and restart it"
            ));
        }
        if self
            .accepted
            .is_some_and(|accepted| accepted.awaits_restore)
        {
            return Verdict::AwaitsRestore;
        }
        // This is no reason to stop: it happens while a key is replaced, one machine after the other.
        let lacks_key = control_keys.iter().any(|key| !own_keys.contains(key));
        let warning = lacks_key.then(|| {
            format!("this node's server.key lacks a key of the control plane, so it refuses the secrets under that key: {fingerprints}")
        });
        Verdict::Accepted { warning }
    }

    /// `None`: the control plane has never answered this node.
    pub(crate) fn read(data_dir: &Path, node: NodeId) -> io::Result<Option<Self>> {
        match fs::read(data_dir.join(FILE)) {
            Ok(bytes) => {
                Ok(Some(serde_json::from_slice::<Self>(&bytes)?)
                    .filter(|stored| stored.node == node))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Blocks. After a crash, the file is either the old one or the new one.
    pub(crate) fn write(&self, data_dir: &Path) -> io::Result<()> {
        let path = data_dir.join(FILE);
        let new = path.with_extension("new");
        let mut file = File::create(&new)?;
        file.write_all(&serde_json::to_vec(self)?)?;
        file.sync_all()?;
        fs::rename(new, path)?;
        File::open(data_dir)?.sync_all()
    }
}

/// Why the node with this data folder waits for an operator, if the control plane has last told it so. Blocks.
pub fn awaited_order(data_dir: &Path) -> Option<String> {
    let stored: LastResponse = serde_json::from_slice(&fs::read(data_dir.join(FILE)).ok()?).ok()?;
    let awaits_restore = stored.accepted.is_some_and(|one| one.awaits_restore);
    stored
        .refusal
        .or_else(|| awaits_restore.then(|| AWAITS_RESTORE.to_owned()))
}

pub(crate) fn overlap(keys: &[KeyFingerprint], others: &[KeyFingerprint]) -> bool {
    keys.iter().any(|key| others.contains(key))
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::ServerKey;

    use super::*;

    const NODE: NodeId = NodeId(4);

    /// Each letter is a key.
    fn keys(letters: &str) -> Vec<KeyFingerprint> {
        letters
            .bytes()
            .flat_map(|letter| ServerKey::from_bytes([letter; 32]).short_fingerprints())
            .collect()
    }

    fn told(former: Option<&LastResponse>, own: &str, control: &str) -> LastResponse {
        let response = CheckInResponse {
            nonce: String::new(),
            accepted: None,
            refusal: None,
            server_keys: keys(control),
        };
        LastResponse::new(NODE, former, &response, &keys(own))
    }

    fn summary(verdict: &Verdict) -> &'static str {
        match (verdict.obstacle(), verdict.problem()) {
            (Some(_), _) => "refuses",
            (None, Some(_)) => "warns",
            (None, None) => "serves",
        }
    }

    #[test]
    fn a_node_stops_only_if_it_has_no_key_of_its_installation() {
        let mut last = None;
        for (own, control, expected) in [
            ("x", "a", "refuses"),
            ("a", "a", "serves"),
            // The key is replaced, first on the control plane.
            ("a", "ba", "warns"),
            ("ba", "ba", "serves"),
            ("ba", "b", "serves"),
            // The control plane starts with a wrong file.
            ("b", "x", "warns"),
            ("b", "x", "warns"),
            ("a", "b", "refuses"),
        ] {
            let next = told(last.as_ref(), own, control);
            let verdict = next.verdict(&keys(own), Some(&keys(control)));
            assert_eq!(summary(&verdict), expected, "{own} and {control}");
            assert!(verdict.is_member());
            last = Some(next);
        }
    }

    #[test]
    fn without_the_control_plane_a_node_goes_by_what_it_has_stored() {
        let folder = tempfile::tempdir().unwrap();
        let read = |node| LastResponse::read(folder.path(), node).unwrap();
        assert_eq!(read(NODE), None);
        told(None, "a", "a").write(folder.path()).unwrap();
        let restarted = |own| summary(&read(NODE).unwrap().verdict(&keys(own), None));
        assert_eq!([restarted("a"), restarted("x")], ["serves", "refuses"]);
        let refused = LastResponse {
            refusal: Some("why".to_owned()),
            ..told(None, "a", "a")
        };
        refused.write(folder.path()).unwrap();
        assert_eq!(restarted("a"), "refuses");
        assert_eq!(read(NodeId(5)), None, "the folder has got a new node");
    }

    #[test]
    fn the_stored_form_is_golden() {
        let golden =
            r#"{"node":4,"accepted":null,"refusal":"why","server_keys":["0102030405060708"]}"#;
        let read: LastResponse = serde_json::from_str(golden).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), golden);
    }
}
