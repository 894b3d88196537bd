//! How a node asks the control plane whether it belongs to the installation (protocols/control-plane.md, Which nodes belong).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::cluster_level::ClusterLevel;
use crate::history::TimelineId;
use crate::ids::{ClusterId, Incarnation, NodeId};
use crate::key_file::KeyFingerprint;

/// What a node says about itself, once a second. Later versions may add members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckIn {
    /// The response repeats it, so that nobody can replay one.
    pub nonce: String,
    /// Which node.
    pub node: NodeId,
    /// Which start of its process.
    pub incarnation: Incarnation,
    /// What the list of nodes shows of it.
    pub profile: NodeProfile,
    /// Whether it has ever been given a configuration.
    pub is_configured: bool,
    /// What the control plane has last told it. A restored database may have forgotten that.
    pub accepted: Option<AcceptedCluster>,
    /// The members of its cluster, with itself.
    pub members: BTreeSet<NodeId>,
    /// The former members, which have left or were removed.
    pub removed: BTreeSet<NodeId>,
}

impl CheckIn {
    /// Bytes of a check-in or of its response, as JSON. A cluster has 1,000 members at most, with the former ones.
    pub const BYTES_MAX: usize = 64 * 1024;
}

/// The cluster, the keys and the resources of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeProfile {
    /// Its cluster. A node that is alone is a cluster of its own.
    pub cluster: ClusterId,
    /// The keys in its `server.key`.
    pub server_keys: Vec<KeyFingerprint>,
    /// The keys in its `push.key`.
    pub push_keys: Vec<KeyFingerprint>,
    /// Why it serves no device, or what is wrong with its keys.
    pub problem: Option<String>,
    /// `None`: it has no recent measurement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceSample>,
    /// The level to which its cluster was raised. A check-in that 0.3.0 has stored has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<ClusterLevel>,
    /// Whether one of its ranges has had no quorum for some seconds.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_quorum: bool,
}

/// What a node uses of its machine. A part is `None` if the operating system does not tell it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceSample {
    /// The processor time of its process, in thousandths of a core.
    pub cpu_millicores: Option<Utilization>,
    /// The resident memory of its process.
    pub memory_bytes: Option<Utilization>,
    /// The file system of its data folder, with the files of other programs.
    pub disk_bytes: Option<Utilization>,
}

/// How much of a resource is in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Utilization {
    /// What is in use.
    pub used: u64,
    /// What there is.
    pub total: u64,
}

/// The one cluster that may serve the tenants of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedCluster {
    /// The database.
    pub timeline: TimelineId,
    /// Higher for each later decision about the cluster.
    pub generation: u64,
    /// The cluster.
    pub cluster: ClusterId,
    /// It has replaced another one, and serves no device until its restore has ended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_restore: bool,
}

/// The response to a [`CheckIn`]. Later versions may add members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckInResponse {
    /// That of the check-in.
    pub nonce: String,
    /// `None`: no cluster has been accepted yet.
    pub accepted: Option<AcceptedCluster>,
    /// Why the node is no member of that cluster. `None`: it is one.
    pub refusal: Option<String>,
    /// The keys in the `server.key` of the control plane.
    pub server_keys: Vec<KeyFingerprint>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wire_form_is_golden() {
        let cluster = ClusterId::from_bytes([1; 16]);
        let accepted = format!(
            r#"{{"timeline":"{}","generation":2,"cluster":"{cluster}"}}"#,
            "ab".repeat(16)
        );
        let fill = |text: &str| {
            text.replace("ACCEPTED", &accepted)
                .replace("CLUSTER", &cluster.to_string())
        };
        let check_in = fill(concat!(
            r#"{"nonce":"n","node":4,"incarnation":2,"profile":{"cluster":"CLUSTER","#,
            r#""server_keys":["0102030405060708"],"push_keys":["1112131415161718"],"problem":"why"},"#,
            r#""is_configured":true,"accepted":ACCEPTED,"members":[4,5],"removed":[6]}"#
        ));
        let read: CheckIn = serde_json::from_str(&check_in).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), check_in);
        let resources = r#""why","resources":{"cpu_millicores":{"used":1,"total":2},"memory_bytes":null,"disk_bytes":null},"level":5,"lacks_quorum":true"#;
        let measured = check_in.replace(r#""why""#, resources);
        let read: CheckIn = serde_json::from_str(&measured).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), measured);
        let response = fill(
            r#"{"nonce":"n","accepted":ACCEPTED,"refusal":"why","server_keys":["0102030405060708"]}"#,
        );
        let read: CheckInResponse = serde_json::from_str(&response).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), response);
    }
}
