//! Sorted lists and the activity of clients, with ephemeral nodes and a spread tenant.

use tessera_tenancy::client_list::ClientOrder;

use super::nodes::{Cluster, EPHEMERAL};
use crate::client::Hello;
use crate::diagnosis::activity::activity;
use crate::diagnosis::sorted_clients::{first, list, names};
use crate::harness::{ACME, WIDE};

#[tokio::test(flavor = "multi_thread")]
async fn each_node_reports_its_own_connections_and_only_replicas_report_offline_clients() {
    let cluster = Cluster::with_spread_tenant().await;
    for tenant in [ACME, WIDE] {
        let (hello, ephemeral) = (Hello::persistent(tenant, "far").watched(), EPHEMERAL[0]);
        let _far = cluster.connected(ephemeral, &hello).await;
        let _near = cluster.connected(1, &hello.named("near")).await;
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
            assert_eq!(found.online.clients[0].session_expiry_seconds, 3_600);
            assert_eq!(found.offline.as_ref().map(names), offline);
            let will = activity(node, tenant, online, false).await.will;
            assert_eq!(will.unwrap().topic, "left");
        }
    }
    cluster.stop().await;
}
