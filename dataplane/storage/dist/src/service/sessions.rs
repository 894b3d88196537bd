//! Opens this node's sessions, and says what it knows of those of other nodes.

use futures_util::future::try_join_all;
use tessera_shard::{Proposal, ProposeError, RangeStatus, ReadError, Shard, ShardId, Submission};
use tessera_store_base::NodeSession;
use tessera_tenancy::{NodeId, TenantId};
use tokio::time::Instant;

use super::{Dist, EnterError, RouteError, read_reply};
use crate::apply::{ENDED_ROUTES_PER_STEP, Routes, watchers_of};
use crate::command::{Command, Reply};
use crate::nodes::Sessions;
use crate::own_sessions::OwnSession;

/// How many steps of removing an ended session's routes are sent at once. They share log entries.
const CLEARING_STEPS_IN_FLIGHT: usize = 8;
/// More sessions than one run of a node ever opens in a shard.
const SESSIONS_PER_INCARNATION: u64 = 1 << 32;

impl Dist {
    /// Does [`enter_shard`](Self::enter_shard) for all shards that this node uses.
    pub async fn enter(&self) -> Result<(), EnterError> {
        let ranges = self.store.ranges().into_iter();
        let entering = ranges.map(|range| self.enter_shard(range.id));
        try_join_all(entering).await.map(drop)
    }

    /// Opens this node's session in a shard. If the session before has ended, this is a new one.
    /// When this returns, the node's former sessions have ended, and their transient routes are
    /// removed: O(those routes), in steps of at most 500.
    ///
    /// When this returns, this node also knows every route that was committed before the session
    /// was open: nobody waited for this node before that.
    pub async fn enter_shard(&self, shard: ShardId) -> Result<(), EnterError> {
        let range = self.range_with_id(shard)?;
        let number = self.open_node_session(&range, 1).await?;
        end_former_sessions(self.node, |command| {
            self.store.submit_to_group(&range, command)
        })
        .await?;
        self.store.catch_up_in(&range).await?;
        let keys = self.range_with_id(shard)?.keys;
        if self.is_remote() {
            // The new session watches no tenant yet.
            self.memory.note_outdated(&keys);
            Box::pin(self.reload_in_use(&keys)).await?;
        }
        self.own
            .change(&keys, |own| own.open(number, Instant::now()));
        Ok(())
    }

    /// Continues behind all numbers that this node's sessions had before the rows of this store were lost. Other stores still name
    /// those sessions, and would take them for ones that have not begun yet. Call it before the node serves.
    pub async fn skip_lost_sessions(&self) -> Result<(), EnterError> {
        let number_min = self.incarnation.0.saturating_mul(SESSIONS_PER_INCARNATION);
        for range in self.store.ranges() {
            self.open_node_session(&range, number_min).await?;
        }
        match self.leases {
            Some(_) => Ok(()),
            None => self.enter().await,
        }
    }

    /// This node's session in the shard of a tenant. Its transient routes name it.
    pub fn node_session(&self, tenant: TenantId) -> NodeSession {
        self.session_of(self.own.get(tenant.as_bytes()))
    }

    /// Grows with each change of node sessions that this node sees.
    pub fn sessions_generation(&self) -> u64 {
        self.generation.get()
    }

    /// Returns when this node has seen the end of a session.
    pub async fn until_ended(&self, tenant: TenantId, session: NodeSession) {
        loop {
            let changed = self.generation.next();
            if !self.is_live(tenant, session) {
                return;
            }
            changed.await;
        }
    }

    /// Whether a node session has not ended, as far as this node has seen the log. A session
    /// that this node does not know yet counts as live.
    pub fn is_live(&self, tenant: TenantId, session: NodeSession) -> bool {
        self.read_sessions(tenant, |all| all.has_ended(session)) != Some(true)
    }

    /// Whether this node of a cluster hears nothing of the tenant's shard, as just after a split. Sessions may have
    /// ended there that it still takes for live.
    pub fn is_unwatched(&self, tenant: TenantId) -> bool {
        self.is_remote() && self.store.shown_keys_around(tenant).is_none()
    }

    /// The node sessions that have not ended, as far as this node has seen the log.
    pub fn live_sessions(&self, tenant: TenantId) -> Option<Vec<NodeSession>> {
        self.read_sessions(tenant, Sessions::live)
    }

    /// Those of them whose nodes may have the tenant's routes in memory. The others load all that this node has seen, before
    /// they use any.
    pub fn sessions_with_routes(&self, tenant: TenantId) -> Option<Vec<NodeSession>> {
        let split = |all: &Sessions| -> (Vec<_>, Vec<_>) {
            all.live()
                .into_iter()
                .partition(|one| all.is_remote(one.node))
        };
        let (mut remote, mut sessions) = self.read_sessions(tenant, split)?;
        if !remote.is_empty()
            && let Ok(watchers) = self.store.read(tenant, |rows| watchers_of(rows, tenant))
        {
            remote.retain(|session| watchers.contains(session));
        }
        sessions.append(&mut remote);
        Some(sessions)
    }

    /// Calls `read` with the node sessions of a tenant's shard. `None`: the node is alone, and has just split that shard.
    pub(super) fn read_sessions<R>(
        &self,
        tenant: TenantId,
        read: impl FnOnce(&Sessions) -> R,
    ) -> Option<R> {
        match &self.remote {
            Some(remote) => Some(remote.mirror.read_sessions(tenant.as_bytes(), read)),
            None => Some(
                self.store
                    .find_shard(tenant, &[])?
                    .machine()
                    .nodes()
                    .read(read),
            ),
        }
    }

    /// Whether this node of a cluster has seen the start of a session in a range, and not its end.
    pub(super) fn is_live_in(&self, range: &RangeStatus, session: NodeSession) -> bool {
        let is_live = |all: &Sessions| all.is_live(session);
        let remote = self.remote.as_ref();
        remote.is_some_and(|remote| remote.mirror.read_sessions(range.keys.start(), is_live))
    }

    pub(super) const fn session_of(&self, own: OwnSession) -> NodeSession {
        NodeSession {
            node: self.node,
            number: own.number,
        }
    }

    pub(super) fn shard_with_id(&self, id: ShardId) -> Option<Shard<Routes>> {
        self.store.shards().find(|shard| shard.id() == id)
    }

    pub(super) fn range_with_id(&self, id: ShardId) -> Result<RangeStatus, ReadError> {
        self.store
            .range(id)
            .ok_or(ReadError::NotLeader { leader: None })
    }

    /// Submits a command to a range's group at once. The future has the reply, or an error if the shard has refused.
    pub(super) fn submit_to_group(
        &self,
        range: &RangeStatus,
        command: &Command,
    ) -> impl Future<Output = Result<Reply, RouteError>> + use<> {
        let proposal = self.store.submit_to_group(range, command);
        async move { read_reply(&proposal?.await?) }
    }

    /// Returns the number of the session.
    async fn open_node_session(
        &self,
        range: &RangeStatus,
        number_min: u64,
    ) -> Result<u64, RouteError> {
        let command = Command::OpenNodeSession {
            node: self.node,
            incarnation: self.incarnation,
            number_min,
            is_remote: self.is_remote(),
        };
        match self.submit_to_group(range, &command).await? {
            Reply::Opened { number } => Ok(number),
            Reply::Done | Reply::Removed { .. } | Reply::Refused(_) => {
                Err(RouteError::UnexpectedReply)
            }
        }
    }
}

/// Removes the routes of a node's ended sessions, in the range to whose group `submit` sends commands.
pub(super) async fn end_former_sessions(
    node: NodeId,
    submit: impl Fn(Submission) -> Result<Proposal, ProposeError>,
) -> Result<(), RouteError> {
    let command = Command::RemoveEndedRoutes {
        node,
        limit: ENDED_ROUTES_PER_STEP,
    };
    let mut steps = 1;
    while steps > 0 {
        let proposals = Vec::from_iter((0..steps).map(|_| submit(Submission::from(&command))));
        for proposal in proposals {
            steps = match read_reply(&proposal?.await?)? {
                Reply::Removed { more: true, .. } => CLEARING_STEPS_IN_FLIGHT,
                Reply::Removed { more: false, .. } => 0,
                Reply::Done | Reply::Opened { .. } | Reply::Refused(_) => {
                    return Err(RouteError::UnexpectedReply);
                }
            };
        }
    }
    Ok(())
}
