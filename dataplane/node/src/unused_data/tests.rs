use std::sync::Arc;

use tempfile::TempDir;
use tessera_config::MemoryDisk;
use tessera_dist::{OwnerEpoch, RouteOptions, SessionIncarnation};
use tessera_inbox::{AttachRequest, LiveGrant, Owner, SessionKind};
use tessera_mqtt::{ClientId, FilterSpec, Message, Qos};
use tessera_shard::{Engine, EngineOptions};
use tessera_tenancy::{ClusterId, Incarnation, NodeId, PrincipalId};

use super::*;

const ACME: TenantId = TenantId::from_bytes([7; 16]);
const OPTIONS: RouteOptions = RouteOptions {
    qos: Qos::AtLeastOnce,
    no_local: false,
    retain_as_published: false,
    subscription_id: None,
};

/// A connection that ignores everything.
#[derive(Debug)]
struct Silent;

impl Owner for Silent {
    fn taken_over(&self) {}
    fn available(&self) {}
    fn room(&self) -> usize {
        0
    }
    fn notify_shared(&self) -> bool {
        false
    }
    fn deliver_live(&self, _: &Message, _: &LiveGrant<'_>) -> bool {
        false
    }
}

async fn unused_data(folder: &TempDir, reporter: Reporter) -> UnusedData {
    let (node, incarnation) = (NodeId(1), Incarnation(1));
    let cluster = ClusterId::from_bytes([1; 16]);
    let options = EngineOptions::new(
        folder.path(),
        node,
        cluster,
        incarnation,
        Arc::new(|| 1_000),
    );
    let engine = Engine::open(options).unwrap();
    UnusedData {
        config: Config::open(Arc::new(MemoryDisk::new())).unwrap(),
        stores: Stores::open(&engine, 2).await.unwrap(),
        reporter,
    }
}

async fn add_route(unused_data: &UnusedData, client: &ClientId, incarnation: u64) {
    let filter: FilterSpec = "a/#".try_into().unwrap();
    let receiver = Receiver::Persistent {
        client: client.clone(),
        incarnation: SessionIncarnation(incarnation),
    };
    let added = unused_data.stores.dist.add_routes(
        ACME,
        &receiver,
        &[(&filter, OPTIONS)],
        OwnerEpoch::NONE,
    );
    added.await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn routes_of_sessions_that_are_no_more_go_and_the_others_stay() {
    let folder = TempDir::new().unwrap();
    let (reporter, _reports) = crate::control_plane::report_channel();
    let unused_data = unused_data(&folder, reporter).await;
    let [present, gone] = ["present", "gone"].map(|name| ClientId::try_from(name).unwrap());
    let request = AttachRequest {
        tenant: ACME,
        client: Arc::new(present.clone()),
        principal: PrincipalId::from_bytes([1; 16]),
        arrived_ms: 1_000,
        clean_start: false,
        kind: SessionKind::Persistent { expiry_seconds: 60 },
        owner: Arc::new(Silent),
        will: None,
        log: tessera_inbox::AttachLog::Nothing,
    };
    let attached = unused_data.stores.inbox.attach(request).await.unwrap();
    let now = attached.session.incarnation.0;
    add_route(&unused_data, &present, now).await;
    add_route(&unused_data, &present, now - 1).await;
    add_route(&unused_data, &gone, now).await;

    unused_data.compare_routes().await.unwrap();
    let left = unused_data
        .stores
        .dist
        .persistent_routes(ACME, None)
        .await
        .unwrap();
    let left: Vec<_> = left
        .routes
        .into_iter()
        .map(|route| (route.client, route.incarnation.0))
        .collect();
    assert_eq!(left, [(present, now)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn tenants_that_the_configuration_does_not_know_are_reported() {
    let folder = TempDir::new().unwrap();
    let (reporter, mut reports) = crate::control_plane::report_channel();
    let unused_data = unused_data(&folder, reporter).await;
    let client = ClientId::try_from("c").unwrap();
    add_route(&unused_data, &client, 1).await;
    let (outcome, report) = tokio::join!(unused_data.compare_tenants(), reports.take());
    outcome.unwrap();
    let Report::UnknownTenants { tenants, .. } = report else {
        panic!("{report:?}")
    };
    let tenants: Vec<_> = tenants.iter().map(|unknown| unknown.tenant).collect();
    assert_eq!(tenants, [ACME]);
}
