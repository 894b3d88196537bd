//! Sorted lists and the activity of clients, with ephemeral nodes and a spread tenant.

use tessera_tenancy::client_list::ClientOrder;
use tessera_tenancy::{NodeRequest, NodeRequestId, NodeRequestKind};

use super::nodes::{Cluster, EPHEMERAL};
use crate::client::Hello;
use crate::diagnosis::activity::activity;
use crate::diagnosis::sorted_clients::{first, list, names};
use crate::harness::{ACME, WIDE, tenant_id};

#[tokio::test(start_paused = true)]
async fn each_node_reports_its_own_connections_and_only_replicas_report_offline_clients() {
    let cluster = Cluster::with_spread_tenant().await;
    for tenant in [ACME, WIDE] {
        let (hello, ephemeral) = (Hello::persistent(tenant, "far").watched(), EPHEMERAL[0]);
        let _far = cluster.connected(ephemeral, &hello).await;
        let _near = cluster
            .connected(1, &Hello::new(tenant, "near").watched())
            .await;
        for name in ["z", "away-10", "away-9"] {
            cluster
                .connected(1, &hello.named(name))
                .await
                .farewell()
                .await;
        }
        for (node, online, offline) in [
            (1, "near", Some(vec!["away-9", "away-10", "z"])),
            (ephemeral, "far", None),
        ] {
            let node = cluster.frontend(node);
            let found = list(node, tenant, &first(9, ClientOrder::Natural)).await;
            assert_eq!(names(&found.online), [online]);
            assert_eq!(
                found.online.clients[0].session_expiry_seconds > 0,
                online == "far"
            );
            assert_eq!(found.offline.as_ref().map(names), offline);
            let will = activity(node, tenant, online, false).await.will;
            assert_eq!(will.unwrap().topic, "left");
        }
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_is_cut_off_does_not_list_its_outdated_sessions() {
    let cluster = Cluster::start().await;
    let mut device = cluster.connected(3, &Hello::persistent(ACME, "c")).await;
    cluster.isolate(3);
    while device.next_or_end().await.is_some() {}
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(ACME)),
        kind: NodeRequestKind::Clients {
            after: None,
            limit: 1,
        },
    };
    assert!(cluster.frontend(3).respond(request).await.is_err());
    let sorted = list(cluster.frontend(3), ACME, &first(1, ClientOrder::Natural)).await;
    assert_eq!((sorted.online.total, sorted.offline), (0, None));
    cluster.stop().await;
}
