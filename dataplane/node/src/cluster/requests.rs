//! Carries out the requests of operators. Any member takes one, and sends the others requests for their parts.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tessera_cluster::{
    ClusterKey, KeyStep, Link, MemberChange, MemberFolder, MemberStatus, Membership, Service,
};
use tessera_shard::{Lane, ShardId};
use tessera_tenancy::{ClusterRequest, NodeId, TenantId};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::member_info::ClusterLevel;
use super::rules::{Refused, check_change, check_level, present};
use super::serving::Serving;
use super::status::{MemberReport, RelayedMember, ReplicaReport, Reports, Status};
use super::tenant_placement::{COUNTED_FOR, TenantPlacement, TenantReport};

/// How long a member has for its report.
const REPORT_MAX: Duration = Duration::from_millis(1_500);

/// How long an order waits before it is sent again. The link reconnects sooner.
const REPEAT_PAUSE: Duration = Duration::from_millis(250);

/// How long a rotation of the key waits for an earlier one.
const ROTATION_WAIT_MAX: Duration = Duration::from_secs(3);

/// A request to a member. JSON, so that later versions can add to it. No `Debug`: it may hold a key.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum MemberRequest {
    /// From an operator.
    #[serde(rename = "order")]
    Operator(ClusterRequest),
    /// The response is a [`MemberReport`].
    Report,
    /// The response is a [`TenantReport`].
    TenantReport(TenantId),
    ChooseLeader {
        shard: u64,
        leader: NodeId,
    },
    KeyStep {
        step: KeyStep,
        key: String,
    },
}

/// What was asked for, or why it was refused.
pub(super) type MemberResponse = Result<Value, String>;

/// Carries out the requests of operators, and this node's part of those that other members have taken.
#[derive(Debug)]
pub(crate) struct OperatorRequests {
    pub(super) link: Link,
    pub(super) membership: Membership,
    pub(super) folder: MemberFolder,
    pub(super) serving: Serving,
    /// Its one permit is taken while this node leads a replacement of the key.
    pub(super) replacing_key: Semaphore,
    /// Held while the keys of this node are changed.
    pub(super) changing_keys: Mutex<()>,
}

impl OperatorRequests {
    /// See [`Layout::is_out_of_reach`](tessera_shard::Layout::is_out_of_reach).
    pub(crate) fn is_out_of_reach(&self, tenant: TenantId) -> bool {
        let layout = self.serving.view.layout();
        layout.is_out_of_reach(layout.group_of(tenant))
    }

    /// Returns what was asked for. An order returns null.
    pub(crate) async fn respond(self: &Arc<Self>, request: ClusterRequest) -> MemberResponse {
        self.handle(MemberRequest::Operator(request))
            .await
            .map_err(|refused| refused.to_string())
    }

    /// Answers an encoded [`MemberRequest`].
    pub(super) async fn handle_encoded(self: &Arc<Self>, request: &[u8]) -> Bytes {
        let response: MemberResponse = match serde_json::from_slice(request) {
            Ok(request) => self
                .handle(request)
                .await
                .map_err(|refused| refused.to_string()),
            Err(_unknown) => Err("the member does not know this request".to_owned()),
        };
        json!(response).to_string().into()
    }

    /// Boxed, because a request may need this node's own part.
    fn handle<'a>(
        self: &'a Arc<Self>,
        request: MemberRequest,
    ) -> BoxFuture<'a, Result<Value, Refused>> {
        async move {
            match request {
                MemberRequest::Operator(request) => return self.carry_out(request).await,
                MemberRequest::Report => return Ok(json!(self.report())),
                MemberRequest::TenantReport(tenant) => {
                    return Ok(json!(TenantReport::measure(&self.serving, tenant).await));
                }
                MemberRequest::ChooseLeader { shard, leader } => {
                    let chosen = self
                        .serving
                        .engine
                        .choose_leader(ShardId::from_u64(shard), leader);
                    chosen.await.map_err(Refused::failed)?;
                }
                MemberRequest::KeyStep { step, key } => {
                    let this = Arc::clone(self);
                    let taken = tokio::task::spawn_blocking(move || this.take_key_step(step, &key));
                    taken.await.map_err(Refused::failed)??;
                }
            }
            Ok(Value::Null)
        }
        .boxed()
    }

    async fn carry_out(self: &Arc<Self>, request: ClusterRequest) -> Result<Value, Refused> {
        match request {
            ClusterRequest::Greet => return Ok(Value::Null),
            ClusterRequest::Status => return Ok(json!(self.status().await)),
            ClusterRequest::Placement { tenant } => return Ok(json!(self.placement(tenant).await)),
            ClusterRequest::Leave { node } => self.change_member(node, MemberChange::Leave).await?,
            ClusterRequest::Stay { node } => self.change_member(node, MemberChange::Stay).await?,
            ClusterRequest::Remove { node } => match self.is_answering(node).await {
                true => return Err(Refused::Answers),
                false => self.change_member(node, MemberChange::Remove).await?,
            },
            ClusterRequest::MoveLeader { range, node } => self.move_leader(range, node).await?,
            ClusterRequest::RaiseLevel { level } => {
                check_level(&self.members(), ClusterLevel(level))?;
                self.serving
                    .info
                    .change(|info| info.level = info.level.max(ClusterLevel(level)));
            }
            ClusterRequest::RotateKey => self.rotate_key().await?,
            ClusterRequest::Unknown => {
                return Err(Refused::failed("the member does not know this order"));
            }
        }
        tracing::info!(?request, "a request of an operator was carried out");
        Ok(Value::Null)
    }

    async fn status(self: &Arc<Self>) -> Status {
        let (members, reports) = (self.members(), self.reports().await);
        Status::new(&members, &reports, &self.serving.view.layout())
    }

    async fn reports(self: &Arc<Self>) -> Reports {
        let this = Arc::clone(self);
        let ask = move |node: NodeId| {
            let this = Arc::clone(&this);
            async move { this.report_of(node).await }
        };
        Reports::collect(self.nodes(), ask).await
    }

    async fn placement(self: &Arc<Self>, tenant: TenantId) -> TenantPlacement {
        let members = self.members();
        let present = Vec::from_iter(present(&members));
        let asking = present.iter().map(|member| {
            let report = self.send_to(member.node, MemberRequest::TenantReport(tenant));
            timeout(COUNTED_FOR + REPORT_MAX, report)
        });
        let answers = join_all(Vec::from_iter(asking)).await.into_iter();
        let reports = answers.map(|answer| serde_json::from_value(answer.ok()?.ok()?).ok());
        TenantPlacement::new(&Vec::from_iter(present.into_iter().zip(reports)))
    }

    pub(super) async fn report_of(self: &Arc<Self>, node: NodeId) -> Option<MemberReport> {
        let report = timeout(REPORT_MAX, self.send_to(node, MemberRequest::Report)).await;
        serde_json::from_value(report.ok()?.ok()?).ok()
    }

    /// A removal cannot be taken back, so one lost call must not decide it.
    async fn is_answering(self: &Arc<Self>, node: NodeId) -> bool {
        let report = timeout(REPORT_MAX, self.order(node, MemberRequest::Report)).await;
        matches!(report, Ok(Ok(())))
    }

    fn report(&self) -> MemberReport {
        let (metrics, layout) = (self.serving.frontend.metrics(), self.serving.view.layout());
        let shards = self.serving.engine.shards();
        let relayed = self.link.relay().relayed().into_iter();
        MemberReport {
            devices_load: self
                .serving
                .takes_devices()
                .then(|| self.serving.load.get()),
            relayed: relayed.map(RelayedMember::new).collect(),
            connections: metrics.connections.get().unsigned_abs(),
            connections_passed_on: 0,
            replicas: shards
                .iter()
                .map(|shard| ReplicaReport::new(shard, &layout))
                .collect(),
        }
    }

    async fn change_member(
        self: &Arc<Self>,
        node: NodeId,
        change: MemberChange,
    ) -> Result<(), Refused> {
        let replicated = match change {
            // This member may have no replica of a store, so it asks the others.
            MemberChange::Leave => self.status().await.replicated_roles(),
            MemberChange::Stay | MemberChange::Remove => Vec::new(),
        };
        check_change(&self.members(), &replicated, node, change)?;
        self.membership.change(node, change);
        Ok(())
    }

    async fn move_leader(self: &Arc<Self>, shard: u64, leader: NodeId) -> Result<(), Refused> {
        let id = ShardId::from_u64(shard).to_string();
        let range = self
            .status()
            .await
            .ranges
            .into_iter()
            .find(|range| range.id == id);
        let range = range.ok_or(Refused::NoRange(id))?;
        if !range.voters.contains(&leader.to_string()) {
            return Err(Refused::NoVoter(leader));
        }
        let former = self
            .nodes()
            .into_iter()
            .find(|node| Some(node.to_string()) == range.leader);
        // The new leader must know first, or it might hand the range back.
        for node in [leader, former.ok_or(Refused::NoLeader)?] {
            self.order(node, MemberRequest::ChooseLeader { shard, leader })
                .await?;
        }
        Ok(())
    }

    /// A member that misses a new key can never come back. Removes nobody unless all others are up, so a minority cannot do it.
    async fn remove_dispensable(self: &Arc<Self>) -> Result<(), Refused> {
        if present(&self.members()).all(|member| member.is_reachable) {
            return Ok(());
        }
        let (reports, members) = (self.reports().await, self.members());
        let dispensable = reports.dispensable(&members);
        let mut needed = present(&members).filter(|member| !dispensable.contains(&member.node));
        if let Some(down) = needed.find(|member| !member.is_reachable) {
            return Err(Refused::NoAnswer(down.node));
        }
        for node in dispensable {
            tracing::warn!(%node, "a member that is down and has no replica is removed, because it cannot get the new key");
            self.membership.change(node, MemberChange::Remove);
        }
        Ok(())
    }

    async fn rotate_key(self: &Arc<Self>) -> Result<(), Refused> {
        self.remove_dispensable().await?;
        // Only the member with the lowest id does it, so that the steps of two replacements never cross.
        if let Some(first) = self
            .nodes()
            .first()
            .filter(|first| **first != self.link.node())
        {
            return self
                .order(*first, MemberRequest::Operator(ClusterRequest::RotateKey))
                .await;
        }
        let replacing = timeout(ROTATION_WAIT_MAX, self.replacing_key.acquire()).await;
        let _replacing =
            replacing.map_err(|_taken| Refused::failed("the key is being replaced already"))?;
        let key = ClusterKey::generate().map_err(Refused::failed)?.to_pem();
        for step in KeyStep::ALL {
            let take = |node| {
                self.order(
                    node,
                    MemberRequest::KeyStep {
                        step,
                        key: key.clone(),
                    },
                )
            };
            let taken = join_all(self.nodes().into_iter().map(take)).await;
            taken.into_iter().collect::<Result<(), Refused>>()?;
        }
        Ok(())
    }

    /// Blocks.
    fn take_key_step(&self, step: KeyStep, key: &str) -> Result<(), Refused> {
        let _changing = self.changing_keys.lock();
        let key = ClusterKey::from_pem(key).map_err(Refused::failed)?;
        let keys = self.link.keys().after(step, key);
        let keys =
            keys.ok_or_else(|| Refused::failed("it has missed a step towards the new key"))?;
        self.folder.write_keys(&keys).map_err(Refused::failed)?;
        self.link.set_keys(keys).map_err(Refused::failed)
    }

    /// Sends a request that may be carried out twice.
    async fn order(self: &Arc<Self>, node: NodeId, order: MemberRequest) -> Result<(), Refused> {
        repeat_if_lost(|| self.send_to(node, order.clone()))
            .await
            .map(drop)
    }

    async fn send_to(
        self: &Arc<Self>,
        node: NodeId,
        request: MemberRequest,
    ) -> Result<Value, Refused> {
        if node == self.link.node() {
            return self.handle(request).await;
        }
        let request = json!(request).to_string().into();
        let response = self
            .link
            .call(node, Lane::Log, Service::Operators, request)
            .await;
        let response = response
            .ok()
            .and_then(|response| serde_json::from_slice::<MemberResponse>(&response).ok());
        let response = response.ok_or(Refused::NoAnswer(node))?;
        response.map_err(|why| Refused::Failed(format!("node {node}: {why}")))
    }

    fn members(&self) -> Arc<[MemberStatus]> {
        Arc::clone(&self.membership.members().borrow())
    }

    fn nodes(&self) -> Vec<NodeId> {
        present(&self.members()).map(|member| member.node).collect()
    }
}

/// A healthy member loses a call too: some seconds after a rotation of the key, it closes all connections once.
async fn repeat_if_lost<Sent>(mut send: impl FnMut() -> Sent) -> Result<Value, Refused>
where
    Sent: Future<Output = Result<Value, Refused>>,
{
    let outcome = send().await;
    if !matches!(outcome, Err(Refused::NoAnswer(_))) {
        return outcome;
    }
    tokio::time::sleep(REPEAT_PAUSE).await;
    send().await
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_lost_order_is_repeated_once_and_a_refused_one_is_not() {
        let lost = || Err(Refused::NoAnswer(NodeId(1)));
        for (outcomes, succeeds) in [
            (vec![lost(), Ok(Value::Null)], true),
            (vec![lost(), lost()], false),
            (vec![Err(Refused::NoLeader)], false),
        ] {
            let mut outcomes = outcomes.into_iter();
            let outcome = repeat_if_lost(|| ready(outcomes.next().unwrap())).await;
            assert_eq!((outcome.is_ok(), outcomes.len()), (succeeds, 0));
        }
    }
}
