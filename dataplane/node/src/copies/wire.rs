//! The requests and responses of [`Service::Config`](tessera_cluster::Service::Config). They are JSON, as pushed changes are.

use serde::{Deserialize, Serialize};
use tessera_config::{AppliedPoint, CopyCursor, SnapshotRequest, TenantName};
use tessera_tenancy::{KeyFingerprint, TenantId};

use crate::acceptance::overlap;
use crate::options::NodeOptions;

/// `points` are the last ones at which the caller has been.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    /// The response is a [`SourceStatus`].
    Status,
    /// The response lists the connected tenants that a login should not have to wait for.
    LargeTenants,
    /// The response is a [`Resolved`](tessera_config::Resolved).
    Resolve {
        names: Vec<TenantName>,
        points: Vec<AppliedPoint>,
    },
    /// The response is a [`CopyPage`](tessera_config::CopyPage).
    Page {
        tenant: TenantId,
        start: CopyCursor,
        points: Vec<AppliedPoint>,
    },
    /// The response is a [`PeerStatus`](tessera_config::PeerStatus).
    Version,
    /// The response is a [`ChangesPage`](tessera_config::ChangesPage).
    Changes { points: Vec<AppliedPoint> },
    /// The response is a [`SnapshotPage`](tessera_config::SnapshotPage).
    Snapshot(SnapshotRequest),
}

/// What was asked for, or why there is none.
pub(super) type Response<T> = Result<T, String>;

/// What a new node learns from a permanent one.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SourceStatus {
    /// The newest comes first.
    pub(super) points: Vec<AppliedPoint>,
    pub(super) is_accepted: bool,
    pub(super) is_control_plane_down: bool,
    pub(super) keys: Fingerprints,
}

/// The fingerprints of a node's keys.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Fingerprints {
    server: Vec<KeyFingerprint>,
    push: Vec<KeyFingerprint>,
}

impl Fingerprints {
    pub(crate) fn of(options: &NodeOptions) -> Self {
        Self {
            server: options.server_key.short_fingerprints(),
            push: options.push_key.short_fingerprints(),
        }
    }

    pub(super) fn overlap(&self, other: &Self) -> bool {
        overlap(&self.server, &other.server) && overlap(&self.push, &other.push)
    }
}

#[cfg(test)]
mod tests {
    use serde::de::DeserializeOwned;
    use serde_json::{Value, json};
    use tessera_config::{ChangesPage, CopyPage, PeerStatus, Resolved, SnapshotPage};

    use super::*;

    fn assert_reads_back<T: Serialize + DeserializeOwned>(golden: &Value) {
        let read: T = serde_json::from_str(&golden.to_string()).unwrap();
        assert_eq!(&json!(read), golden);
    }

    #[test]
    fn requests_and_responses_have_the_form_of_level_5() {
        let (id, bytes) = ("11".repeat(16), [7; 16]);
        let tenant = TenantId::from_bytes(bytes);
        let point = json!({"timeline": id, "revision": 7, "change": id});
        let at = |section: &str| json!({"section": section, "id": bytes});
        let names =
            json!([{"id": tenant}, {"slug": "acme"}, {"key_id": "01234567"}, {"hint": bytes}]);
        assert_reads_back::<Vec<Request>>(&json!([
            "status",
            "large_tenants",
            {"resolve": {"names": names, "points": [point]}},
            {"page": {"tenant": tenant, "start": at("objects"), "points": [point]}},
        ]));
        assert_reads_back::<Resolved>(&json!({"as_of": point, "tenants": [tenant]}));
        assert_reads_back::<CopyPage>(&json!({
            "tenant": tenant, "as_of": point, "bodies": [],
            "start": at("former_credentials"), "next": at("credentials"),
        }));
    }

    #[test]
    fn snapshots_between_peers_have_the_form_of_level_6() {
        let (id, bytes) = ("11".repeat(16), [7; 16]);
        let tenant = TenantId::from_bytes(bytes);
        let point = json!({"timeline": id, "revision": 7, "change": id});
        let version = json!({"point": point, "restores": 2});
        let cursor = json!({"tenant": tenant, "at": {"section": "credentials", "id": bytes}});
        assert_reads_back::<Vec<Request>>(&json!([
            "version",
            {"snapshot": {"version": version, "start": cursor}},
        ]));
        assert_reads_back::<PeerStatus>(
            &json!({"version": version, "is_control_plane_down": true}),
        );
        assert_reads_back::<SnapshotPage>(&json!({"tenants": [[tenant, []]], "next": cursor}));
    }

    #[test]
    fn changes_between_peers_have_the_form_of_level_7() {
        let id = "11".repeat(16);
        let point = json!({"timeline": id, "revision": 7, "change": id});
        assert_reads_back::<Request>(&json!({"changes": {"points": [point]}}));
        let end = json!({"point": point, "restores": 2});
        assert_reads_back::<ChangesPage>(&json!({"after": point, "changes": [], "end": end}));
    }
}
