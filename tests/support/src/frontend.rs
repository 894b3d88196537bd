//! Starts a front end, without a node around it.

use std::path::Path;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use tessera_config::{Config, Disk, MemoryDisk};
use tessera_frontend::{Environment, Events, Frontend, LoginOptions, Services, Stores};
use tessera_shard::{Engine, EngineOptions, Workers};
use tessera_tenancy::{ClusterId, Incarnation, NodeId};

use crate::push::{Push, server_key};

/// Starts a front end on these stores. It has the tenants that `config_disk` holds, and gets others through the [`Push`].
pub fn start_frontend(
    stores: Stores,
    config_disk: Arc<dyn Disk>,
    events: Events,
) -> (Frontend, Push) {
    start_frontend_in(Environment::default(), stores, config_disk, events)
}

/// The same with the clock and the random numbers of this environment.
pub fn start_frontend_in(
    environment: Environment,
    stores: Stores,
    config_disk: Arc<dyn Disk>,
    events: Events,
) -> (Frontend, Push) {
    let config = Config::open(config_disk).unwrap();
    let services = Services {
        config: config.clone(),
        stores,
        server_key: server_key(),
        login: LoginOptions::default(),
        events,
    };
    let frontend = Frontend::start(services, environment);
    (frontend, Push::begin(&config))
}

/// Starts a front end on a new engine in `folder`. That has no threads of its own, so it goes on correctly when a test pauses the clock.
pub async fn start_without_threads(folder: &Path, events: Events) -> (Engine, Frontend, Push) {
    let mut options = engine_options(folder, NodeId(7), Incarnation(1));
    options.environment.workers = Workers::Tasks;
    let engine = Engine::open(options).unwrap();
    let stores = Stores::open(&engine, 1).await.unwrap();
    let (frontend, push) = start_frontend(stores, Arc::new(MemoryDisk::new()), events);
    (engine, frontend, push)
}

/// The options of an engine with the system's clock. All such engines belong to one cluster.
pub fn engine_options(folder: &Path, node: NodeId, incarnation: Incarnation) -> EngineOptions {
    let cluster = ClusterId::from_bytes([3; 16]);
    EngineOptions::new(folder, node, cluster, incarnation, Arc::new(unix_ms))
}

/// The system's clock, in milliseconds since 1970.
pub fn unix_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    u64::try_from(since.as_millis()).unwrap()
}
