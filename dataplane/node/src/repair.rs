//! Repairs a member whose data is damaged or outdated, from the copies of the others.
//!
//! The member may have forgotten votes and entries, so it never votes again. Its machine joins as a new member instead, which
//! Raft fills like any other. So one mechanism serves for a damaged row, a lost file, a restored snapshot and an emptied folder.
//!
//! ```text
//! damage ─> stop ─> can the others do without it? ─ yes ─> `set_aside` ─> new process ─> `predecessor` is removed
//!                   (`redundancy`, `room`)        └ no ──> new process, with the same data
//! ```

mod predecessor;
mod redundancy;
mod room;
mod set_aside;

use std::mem::discriminant;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_cluster::{Admission, MemberFolder, MembersError, Standing};
use tessera_shard::{DamageMonitor, IdentityError, NodeIdentity};
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep, timeout};
use tracing::{error, warn};

pub(crate) use self::predecessor::{note_predecessors, remove_predecessors};
use self::redundancy::{Obstacle, Redundancy};
pub(crate) use self::set_aside::{
    count_set_aside, finish_setting_aside, may_set_aside, set_file_aside, take_inherited_config,
};
use crate::cluster::{ClusterError, ClusterOptions, join_token};
use crate::error::NodeError;
use crate::options::NodeOptions;

/// The pause before the others are asked again.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// A node that serves with damaged data asks less often, because that can last for days.
const ASK_EVERY_WHILE_SERVING: Duration = Duration::from_secs(10);
/// After this time, a stopped node tries its own data again. With only a damaged row, it can still give the others a majority.
const STOPPED_MAX: Duration = Duration::from_secs(20);
const TOKEN_LASTS: Duration = Duration::from_mins(1);

/// What the repair of a serving node waits for. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct RepairWait(Arc<Mutex<Option<Obstacle>>>);

impl RepairWait {
    pub(crate) fn obstacle(&self) -> Option<Obstacle> {
        self.0.lock().clone()
    }

    /// How much more room the disk needs.
    pub(crate) fn missing_bytes(&self) -> u64 {
        match self.obstacle() {
            Some(Obstacle::NoRoom {
                needed_bytes,
                free_bytes,
            }) => needed_bytes.saturating_sub(free_bytes),
            Some(_) | None => 0,
        }
    }

    /// Logs only another kind of obstacle, because the figures of one change all the time.
    fn note(&self, obstacle: &Obstacle) {
        let former = self.0.lock().replace(obstacle.clone());
        if former.as_ref().map(discriminant) != Some(discriminant(obstacle)) {
            warn!(%obstacle, "this node goes on with damaged data, because it cannot be repaired now");
        }
    }
}

/// Returns when a serving node has found damage, and its repair can finish without stopping a range.
pub(crate) async fn until_repairable(
    options: &NodeOptions,
    node: NodeId,
    damage: &DamageMonitor,
    wait: &RepairWait,
) {
    damage.until_found().await;
    if options.cluster.is_none() || options.is_ephemeral() {
        return std::future::pending().await;
    }
    // Of several damaged members, only one may stop. So they must have heard of each other.
    sleep(ASK_EVERY).await;
    let check = async || {
        set_aside::check_count(&options.data_dir)?;
        let cluster = Redundancy::ask(&options.data_dir).await?;
        // First, so that the operator hears of it while the node waits for something else.
        room::check_room(&options.data_dir, &cluster, node)?;
        cluster.may_stop(node)
    };
    while let Err(obstacle) = check().await {
        wait.note(&obstacle);
        sleep(ASK_EVERY_WHILE_SERVING).await;
    }
}

/// Prepares the repair, if a node has ended because of its data. Returns how its process ends.
pub(crate) async fn after_failure(
    options: &NodeOptions,
    damage: &DamageMonitor,
    failure: NodeError,
) -> NodeError {
    let Some(what) = damage_behind(&failure, damage) else {
        return failure;
    };
    let members = MemberFolder::new(&options.data_dir)
        .addresses()
        .unwrap_or_default();
    let cluster = match &options.cluster {
        Some(cluster) if cluster.is_ephemeral => return failure,
        Some(cluster) if members.len() > 1 => cluster,
        // A salvage does not mend the list of members.
        Some(_) | None
            if matches!(
                failure,
                NodeError::Cluster(ClusterError::Members(MembersError::Damaged { .. }))
            ) =>
        {
            return failure;
        }
        Some(_) | None => return NodeError::Damaged(what),
    };
    match prepare(&options.data_dir, cluster, &members).await {
        Ok(()) => {
            warn!(%what, "this node sets its data aside, and copies everything from the other members");
        }
        Err(obstacle) if obstacle.is_final() => {
            return NodeError::Setup(format!("{what}. It is not repaired, because {obstacle}"));
        }
        Err(obstacle @ Obstacle::NoRoom { .. }) => {
            error!(%what, %obstacle, "this node cannot be repaired now");
        }
        Err(obstacle) => {
            error!(%what, %obstacle, "this node cannot be repaired now. Start the members that are down. If most of them cannot run, read \"Damaged data\" in the troubleshooting guide before you use `tessera cluster recover`");
        }
    }
    NodeError::MustRestart
}

/// `None` if the failure has another cause, such as a port in use. A damaged row that was found earlier must not hide that.
fn damage_behind(failure: &NodeError, damage: &DamageMonitor) -> Option<String> {
    let is_restored = matches!(
        failure,
        NodeError::Cluster(ClusterError::Members(MembersError::Restored))
    );
    if is_restored || is_of_member_files(failure) {
        return Some(failure.to_string());
    }
    let is_of_storage = matches!(
        failure,
        NodeError::Open(_) | NodeError::Fenced { .. } | NodeError::MustRestart
    );
    let found = damage.found().filter(|_| is_of_storage);
    found.map(|what| what.to_string())
}

/// Whether a file is damaged that says who this node and the others are.
const fn is_of_member_files(failure: &NodeError) -> bool {
    matches!(
        failure,
        NodeError::Cluster(ClusterError::Members(MembersError::Damaged { .. }))
            | NodeError::Identity(IdentityError::Damaged { .. })
    )
}

async fn prepare(
    data_dir: &Path,
    options: &ClusterOptions,
    members: &[String],
) -> Result<(), Obstacle> {
    set_aside::check_count(data_dir)?;
    let address = &options.advertise;
    let node = own_id(data_dir, address)?;
    let admitted = async || {
        let cluster = Redundancy::ask(data_dir).await?;
        cluster.may_join(options.level_max)?;
        cluster.may_replace(node, address)?;
        room::check_room(data_dir, &cluster, node)?;
        admission(data_dir, members).await
    };
    let deadline = Instant::now() + STOPPED_MAX;
    loop {
        match admitted().await {
            Ok(admission) => return set_aside::begin(data_dir, &admission, address),
            Err(obstacle) if obstacle.is_final() || Instant::now() >= deadline => {
                return Err(obstacle);
            }
            Err(_) => sleep(ASK_EVERY).await,
        }
    }
}

/// A node whose identity is damaged finds itself in its list of members.
fn own_id(data_dir: &Path, address: &str) -> Result<NodeId, Obstacle> {
    let damaged = match NodeIdentity::open(data_dir) {
        Err(damaged @ IdentityError::Damaged { .. }) => damaged,
        opened => return Ok(opened.map_err(Obstacle::files)?.node),
    };
    let members = MemberFolder::new(data_dir).stored_members();
    let mut members = members.map_err(Obstacle::files)?.into_iter();
    let own =
        members.find(|(_, one)| one.record.address == address && one.standing != Standing::Removed);
    own.map(|(node, _)| node)
        .ok_or_else(|| Obstacle::files(damaged))
}

/// The present keys and members. A member needs no token from an operator, because it has the key.
async fn admission(data_dir: &Path, members: &[String]) -> Result<Admission, Obstacle> {
    let token = join_token(data_dir, TOKEN_LASTS).map_err(Obstacle::files)?;
    let joined = timeout(STOPPED_MAX, tessera_cluster::join(members, &token)).await;
    joined
        .map_err(Obstacle::no_answer)?
        .map_err(Obstacle::no_answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_row_does_not_hide_a_failure_with_another_cause() {
        let damage = DamageMonitor::default();
        damage.report(&"a row");
        let behind = |failure| damage_behind(&failure, &damage);
        assert_eq!(behind(NodeError::Setup("no certificate".to_owned())), None);
        assert_eq!(behind(NodeError::MustRestart).as_deref(), Some("a row"));
    }
}
