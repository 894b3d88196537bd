//! What the tests that need a process of their own share.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use tempfile::TempDir;
use tessera_shard::{
    ApplyContext, Engine, EngineOptions, LocalNetwork, RowError, RowsMut, Scope, StateMachine,
    Store, StoreKind,
};
use tessera_tenancy::{ClusterId, Incarnation, NodeId};

pub(crate) struct Nothing;

impl StateMachine for Nothing {
    fn apply(
        &self,
        _cx: &ApplyContext,
        _rows: &mut dyn RowsMut,
        _scope: Scope,
        _command: &[u8],
    ) -> Result<Bytes, RowError> {
        Ok(Bytes::new())
    }
}

/// Engines of one cluster, and their stores.
pub(crate) struct Cluster {
    pub(crate) engines: Vec<Engine>,
    pub(crate) stores: Vec<Store<Nothing>>,
    pub(crate) network: LocalNetwork,
    pub(crate) folder: TempDir,
}

impl Cluster {
    pub(crate) async fn open(nodes: u64) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let network = LocalNetwork::new(Arc::new(|| 0));
        let ids: Vec<_> = (1..=nodes).map(NodeId).collect();
        let (mut engines, mut stores) = (Vec::new(), Vec::new());
        for id in &ids {
            let mut options = options(&folder.path().join(id.0.to_string()), *id);
            options.transport = Some(network.transport_of(*id));
            let engine = Engine::open(options).unwrap();
            network.connect(*id, engine.downgrade());
            if *id == NodeId(1) {
                engine.init_store(StoreKind::Inbox, 4, &ids).await.unwrap();
            }
            let joined = engine.join_store(StoreKind::Inbox, |_| Nothing).await;
            stores.push(joined.unwrap());
            engines.push(engine);
        }
        Self {
            engines,
            stores,
            network,
            folder,
        }
    }

    pub(crate) async fn write(&self) {
        for shard in self.stores[0].shards() {
            shard.propose(Scope::Group, Bytes::new()).await.unwrap();
        }
    }
}

fn options(folder: &Path, node: NodeId) -> EngineOptions {
    let cluster = ClusterId::from_bytes([9; 16]);
    EngineOptions::new(folder, node, cluster, Incarnation(1), Arc::new(|| 0))
}
