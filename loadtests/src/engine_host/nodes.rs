//! The engines of one node, or of three that form a cluster, and the requests to them.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, anyhow, bail};
use tessera_shard::{
    Capacity, ChangeError, Engine, EngineOptions, IDENTITY_RANDOM_LEN, IdentityError, LocalNetwork,
    NodeIdentity, OpenError, ProposeError, RaftTiming, ReadError, Shard, Store, StoreKind,
};
use tessera_tenancy::NodeId;

use crate::engine_host::machine::{self, Writes};
use crate::engine_wire::{HostResponse, Replica, Row, WriteId};

/// Short timeouts, so that a round does not wait long for elections. If they were shorter, a busy machine would lose
/// its leaders.
const TIMING: RaftTiming = RaftTiming {
    heartbeat: Duration::from_millis(100),
    election_min: Duration::from_millis(400),
    election_max: Duration::from_millis(800),
};
/// Short, so that many kills happen during a checkpoint, and logs are purged.
const CHECKPOINT_INTERVAL: Duration = Duration::from_millis(300);
/// Small, for the same reason.
const CHECKPOINT_BYTES: usize = 256 * 1024;
/// The storage capacity of a node. It is fixed, so that the free space of the machine has no influence.
const CAPACITY_BYTES: u64 = 4 * 1024 * 1024 * 1024;
/// Number of key ranges at the beginning.
const RANGES: usize = 4;
/// The kind of store for the writes. Any kind works.
const KIND: StoreKind = StoreKind::Inbox;
/// Longest wait for a shard to confirm a read.
const CONFIRM_MAX: Duration = Duration::from_secs(5);

/// The nodes of a host, by their number.
pub(super) struct Nodes {
    nodes: BTreeMap<u64, Node>,
    #[expect(dead_code, reason = "connects the nodes as long as it exists")]
    network: LocalNetwork,
}

struct Node {
    engine: Engine,
    store: Store<Writes>,
}

impl Nodes {
    /// Opens `count` nodes, each in its own folder inside `folder`.
    pub(super) async fn open(folder: &Path, count: u64) -> anyhow::Result<Self> {
        let network = LocalNetwork::new(Arc::new(|| 0));
        let members: Vec<_> = (1..=count).map(NodeId).collect();
        let mut nodes = BTreeMap::new();
        for node in &members {
            let options = options(&folder.join(format!("node-{node}")), *node, &network)?;
            let engine = Engine::open(options)?;
            let store = open_store(&engine, *node, &members).await?;
            network.connect(*node, engine.downgrade());
            nodes.insert(node.0, Node { engine, store });
        }
        Ok(Self { nodes, network })
    }

    /// Waits until the storage of a node fails.
    pub(super) async fn failed(&self) -> anyhow::Error {
        let mut waiting = tokio::task::JoinSet::new();
        for (number, node) in &self.nodes {
            let (number, mut fenced) = (*number, node.engine.fenced());
            waiting.spawn(async move {
                let cause = fenced.wait_for(Option::is_some).await;
                anyhow!("node {number} stopped because its storage failed: {cause:?}")
            });
        }
        match waiting.join_next().await {
            Some(Ok(error)) => error,
            Some(Err(_)) | None => anyhow!("no task watches the nodes"),
        }
    }

    pub(super) async fn write(&self, node: u64, id: WriteId, text: &str) -> HostResponse {
        let answered = match self.node(node) {
            Ok(node) => {
                let (rest, command) = (machine::rest_of(id), machine::command(id, text));
                node.store.propose(id.tenant(), &rest, command).await
            }
            Err(why) => return refused(id, &why),
        };
        match answered {
            Ok(answer) => match machine::applied(&answer) {
                Some(applied) => HostResponse::Written { id, applied },
                None => unknown(id, &"the answer is not that of a write"),
            },
            Err(
                error @ (ProposeError::Busy { .. }
                | ProposeError::TooLarge { .. }
                | ProposeError::OutsideRange { .. }
                | ProposeError::DiskFull
                | ProposeError::SessionEnded
                | ProposeError::RangeMoved { .. }),
            ) => refused(id, &error),
            Err(
                error @ (ProposeError::Unavailable
                | ProposeError::AnswerForgotten
                | ProposeError::Fenced
                | ProposeError::Closed),
            ) => unknown(id, &error),
        }
    }

    /// Splits a range on the node that is its leader.
    pub(super) async fn split(&self, id: WriteId, if_larger: Option<u64>) -> HostResponse {
        let mut why = "the range has no leader".to_owned();
        for node in self.nodes.values() {
            let Some(shard) = node.store.find_shard(id.tenant(), &machine::rest_of(id)) else {
                continue;
            };
            let split = match if_larger {
                Some(bytes) => shard.split_if_larger(bytes).await,
                None => shard.split(&machine::key_of(id)).await.map(Some),
            };
            match split {
                Ok(Some(child)) => {
                    return HostResponse::Split {
                        child: child.as_u64(),
                    };
                }
                Ok(None) => why = String::from("the range is not larger than the limit"),
                Err(ChangeError::NotLeader { .. }) => {}
                Err(error) => why = error.to_string(),
            }
        }
        HostResponse::NotSplit { why }
    }

    /// All replicas of all nodes, each after a linearizable read.
    pub(super) async fn replicas(&self) -> anyhow::Result<Vec<Replica>> {
        let mut replicas = Vec::new();
        for (number, node) in &self.nodes {
            for shard in node.store.shards() {
                confirm(*number, &shard).await?;
                let digest = shard.digest().await?;
                let digest = digest.with_context(|| format!("{shard:?} has applied nothing"))?;
                replicas.push(Replica {
                    shard: shard.id().as_u64(),
                    node: *number,
                    index: digest.index,
                    epoch: digest.epoch,
                    digest: digest.digest,
                });
            }
        }
        replicas.sort_unstable();
        Ok(replicas)
    }

    /// All rows of a node.
    pub(super) async fn rows(&self, node: u64) -> anyhow::Result<Vec<Row>> {
        let mut rows = Vec::new();
        for shard in self.node(node)?.store.shards() {
            confirm(node, &shard).await?;
            // The scan may take long.
            let reading = tokio::task::spawn_blocking(move || shard.read(machine::all));
            rows.extend(reading.await??);
        }
        Ok(rows)
    }

    pub(super) fn is_owned(&self, node: u64, id: WriteId) -> bool {
        let owner = |node: &Node| node.store.find_shard(id.tenant(), &machine::rest_of(id));
        self.node(node).is_ok_and(|node| owner(node).is_some())
    }

    fn node(&self, number: u64) -> anyhow::Result<&Node> {
        let node = self.nodes.get(&number);
        node.with_context(|| format!("there is no node {number}"))
    }
}

fn options(folder: &Path, node: NodeId, network: &LocalNetwork) -> anyhow::Result<EngineOptions> {
    let identity = identity(folder, node)?;
    let clock = Arc::new(|| {
        let since = SystemTime::now().duration_since(UNIX_EPOCH);
        since.map_or(0, |since| u64::try_from(since.as_millis()).unwrap_or(0))
    });
    let mut options = EngineOptions::new(
        folder,
        identity.node,
        identity.cluster,
        identity.incarnation,
        clock,
    );
    options.transport = Some(network.transport_of(node));
    options.timing = TIMING;
    options.checkpoint_interval = CHECKPOINT_INTERVAL;
    options.checkpoint_bytes = CHECKPOINT_BYTES;
    options.capacity = Capacity::Bytes(CAPACITY_BYTES);
    Ok(options)
}

/// Opens the identity of the node in this folder with the next incarnation. Creates it if the folder is new.
fn identity(folder: &Path, node: NodeId) -> Result<NodeIdentity, IdentityError> {
    match NodeIdentity::open(folder) {
        Err(IdentityError::Missing { .. }) => {
            // All nodes have the same cluster identifier. Its value does not matter.
            let mut random = [7; IDENTITY_RANDOM_LEN];
            random[..8].copy_from_slice(&node.0.to_le_bytes());
            NodeIdentity::create(folder, random)
        }
        opened => opened,
    }
}

/// Opens the store. The first node creates the Raft groups, unless it did so before it was killed.
async fn open_store(
    engine: &Engine,
    node: NodeId,
    members: &[NodeId],
) -> anyhow::Result<Store<Writes>> {
    if members == [node] {
        return Ok(engine.open_store(KIND, RANGES, |_| Writes).await?);
    }
    if members.first() == Some(&node) {
        match engine.init_store(KIND, RANGES, members).await {
            Ok(()) | Err(OpenError::HasRanges { .. }) => {}
            Err(error) => bail!(error),
        }
    }
    Ok(engine.join_store(KIND, |_| Writes).await?)
}

/// Does a linearizable read that returns nothing. Afterwards the replica has all acknowledged writes.
async fn confirm(node: u64, shard: &Shard<Writes>) -> anyhow::Result<()> {
    let reading = shard.read_linearizable(|_| Ok(()));
    let read: Result<(), ReadError> = tokio::time::timeout(CONFIRM_MAX, reading)
        .await
        .with_context(|| format!("{shard:?} on node {node} did not confirm a read in time"))?;
    read.with_context(|| format!("{shard:?} on node {node}"))
}

fn refused(id: WriteId, why: &impl ToString) -> HostResponse {
    let why = why.to_string();
    HostResponse::Refused { id, why }
}

fn unknown(id: WriteId, why: &impl ToString) -> HostResponse {
    let why = why.to_string();
    HostResponse::Unknown { id, why }
}
