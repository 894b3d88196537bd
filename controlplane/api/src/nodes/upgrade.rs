//! Refuses configuration that a node could not read.
//!
//! A node refuses a whole push if it does not know one value in it, and then gets no change of any tenant. So a
//! request that would store such a value is refused until all nodes know it. From level 5 on, the cluster must also have been
//! raised: until then nodes do not act on some values, and the operator may go back to a version that knows none of them.

use std::time::{Duration, Instant};

use tessera_api_types::ErrorCode;
use tessera_push::NodeView;
use tessera_store::Tx;
use tessera_tenancy::{ClusterLevel, NodeId, StoredForm};

use crate::app::App;
use crate::error::ApiError;

/// A node that has been silent for longer is not expected back.
const EXPECTED_FOR: Duration = Duration::from_secs(24 * 60 * 60);
/// The most tenants that a node takes below [`StoredForm::UnboundedTenants`].
const FORMER_TENANTS_MAX: u64 = 1_000_000;

impl App {
    /// Refuses what `--cluster-level-max` keeps off the disks of nodes. Anything newer names its level in
    /// [`Self::require_raised_level`].
    pub(crate) fn require_stored_form(&self, form: StoredForm, what: &str) -> Result<(), ApiError> {
        match form.level() < ClusterLevel::FLOOR {
            true => self.require_nodes_of_level(form.level(), what),
            false => self.require_raised_level(form.level(), what),
        }
    }

    /// Whether all nodes know this level.
    pub(crate) fn all_nodes_know(&self, level: ClusterLevel) -> bool {
        self.outdated_node(level).is_none()
    }

    /// Refuses with `upgrade_needed` while a node does not know this level. `what` names what the request would
    /// store: "a user name with a space".
    pub(crate) fn require_nodes_of_level(
        &self,
        level: ClusterLevel,
        what: &str,
    ) -> Result<(), ApiError> {
        let Some(node) = self.outdated_node(level) else {
            return Ok(());
        };
        // Customers do not learn of nodes or levels, so only the log names them.
        tracing::info!(%node, what, needed_level = level.0, "a request is refused until this node is upgraded");
        let detail = format!(
            "{what} is not available until the operator has upgraded all nodes seen in the last 24 hours"
        );
        Err(ApiError::new(ErrorCode::UpgradeNeeded, detail))
    }

    /// The same, and also refuses until the cluster was raised to this level. All that is stored for nodes needs this.
    pub(crate) fn require_raised_level(
        &self,
        level: ClusterLevel,
        what: &str,
    ) -> Result<(), ApiError> {
        self.require_nodes_of_level(level, what)?;
        if !self.raised_level.is_below(level) {
            return Ok(());
        }
        tracing::info!(
            what,
            needed_level = level.0,
            "a request is refused until `tessera cluster raise-level`"
        );
        let detail = format!(
            "{what} is not available until the operator has finished the upgrade by raising the cluster's level"
        );
        Err(ApiError::new(ErrorCode::UpgradeNeeded, detail))
    }

    /// Refuses a tenant that is one too many for older nodes. Call it after the transaction has created the tenant: it then holds
    /// the revision counter, so two requests cannot both take the last place.
    pub(crate) async fn check_tenant_count(&self, tx: &mut Tx) -> Result<(), ApiError> {
        let level = StoredForm::UnboundedTenants.level();
        let is_unbounded = self.all_nodes_know(level) && !self.raised_level.is_below(level);
        if is_unbounded || tx.tenant_count().await? <= FORMER_TENANTS_MAX {
            return Ok(());
        }
        let what = format!("room for more than {FORMER_TENANTS_MAX} tenants");
        self.require_raised_level(level, &what)
    }

    fn outdated_node(&self, level: ClusterLevel) -> Option<NodeId> {
        let (nodes, now) = (self.hub.nodes(), Instant::now());
        let outdated = nodes.iter().find(|view| is_outdated(view, level, now));
        outdated.map(|view| view.node)
    }
}

/// A node without a report does not count: every version sends one as soon as it has opened its stream.
fn is_outdated(view: &NodeView, level: ClusterLevel, now: Instant) -> bool {
    let report = view.report.as_ref();
    report.is_some_and(|report| report.level_max < Some(level))
        && now.saturating_duration_since(view.last_seen_at) < EXPECTED_FOR
}

#[cfg(test)]
mod tests {
    use tessera_push::KnownNodes;

    use super::*;

    #[test]
    fn a_node_of_a_lower_level_holds_new_configuration_back_for_a_day_after_it_was_seen() {
        let seen = Instant::now();
        for (level, silent_for, expected) in [
            ("", Duration::ZERO, true),
            (r#","level_max":3"#, Duration::ZERO, true),
            (r#","level_max":4"#, Duration::ZERO, false),
            (r#","level_max":5"#, Duration::ZERO, false),
            ("", EXPECTED_FOR - Duration::from_secs(1), true),
            ("", EXPECTED_FOR, false),
        ] {
            let report =
                format!(r#"{{"node":1,"incarnation":1,"timeline":null,"revision":0{level}}}"#);
            let mut nodes = KnownNodes::default();
            nodes.take_report(serde_json::from_str(&report).unwrap(), seen);
            let found = is_outdated(&nodes.nodes()[0], ClusterLevel(4), seen + silent_for);
            assert_eq!(found, expected, "{report} after {silent_for:?}");
        }
    }
}
