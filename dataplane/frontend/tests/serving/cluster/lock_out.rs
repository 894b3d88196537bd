//! A suspension pauses the expiry of sessions on all nodes.

use tessera_inbox::StoredPresence;
use tessera_mqtt::{ClientId, Qos};

use super::nodes::Cluster;
use crate::client::Hello;
use crate::clock::until_next_check;
use crate::harness::{ACME, WIDE, free, set_tenant, suspend, tenant_id};

async fn until_offline(cluster: &Cluster, tenant: u8, has_end: bool) {
    let client = [ClientId::try_from("reader").unwrap()];
    loop {
        let found = cluster
            .stores(2)
            .inbox
            .clients()
            .query(tenant_id(tenant), &client)
            .await;
        let presence = found.unwrap_or_default().pop().map(|of| of.presence);
        if matches!(presence, Some(StoredPresence::Offline { expires_ms, .. }) if expires_ms.is_some() == has_end)
        {
            return;
        }
        until_next_check().await;
    }
}

#[tokio::test(start_paused = true)]
async fn sessions_have_no_end_during_a_suspension_also_if_the_tenant_is_spread() {
    let cluster = Cluster::with_spread_tenant().await;
    for tenant in [ACME, WIDE] {
        let hello = Hello::persistent(tenant, "reader");
        let mut reader = cluster.connected(1, &hello).await;
        reader.subscribe("left", Qos::AtLeastOnce).await;
        cluster.change(&suspend(tenant));
        while reader.next_or_end().await.is_some() {}
        until_offline(&cluster, tenant, false).await;
        cluster.change(&set_tenant(tenant, free()));
        until_offline(&cluster, tenant, true).await;
    }
    cluster.stop().await;
}
