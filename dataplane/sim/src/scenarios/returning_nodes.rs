//! A node returns with an old configuration while the control plane is down.

use std::sync::atomic::Ordering;

use super::*;
use crate::contract;
use crate::service::node::Stop;
use crate::service::tenants;

/// How long the node is off. The others have noticed that by then.
const AWAY: Duration = Duration::from_secs(10);

#[test]
fn a_login_that_was_revoked_meanwhile_is_refused_from_the_first_moment() {
    on_nodes(3, async |nodes| {
        let world = nodes.world;
        let outage = &world.env.is_control_plane_down;
        outage.store(true, Ordering::Relaxed);
        let valid = nodes.new_tenant(ProtocolVersion::V5)?;
        for (away, number) in (0..3).zip(10..) {
            let number = contract::Tenant(number);
            let revoked = nodes.add_tenant(number, ProtocolVersion::V5)?;
            drop(revoked.stored(away, "thief").await?);
            world.nodes[away].request_stop(Stop::Kill, AWAY);
            sleep(MOMENT).await;
            // The other peer lacks the revocation too.
            let (informed, uninformed) = ((away + 1) % 3, (away + 2) % 3);
            let config = nodes.process(informed)?.config;
            tenants::change(&config, number, tenants::revocation(number)).unwrap();
            for node in [away, uninformed] {
                world.nodes[node].request_stop(Stop::CutPower, MOMENT);
                sleep(MOMENT / 2).await;
                while nodes.process(node).is_err() {
                    sleep(MOMENT / 10).await;
                }
                let refused = revoked.stored(node, "thief").await;
                assert!(refused.is_err(), "node {node} has let the thief in");
                nodes.until_recovered().await?;
                assert!(revoked.stored(node, "thief").await.is_err());
                valid.stored(node, "device").await?;
            }
        }
        Ok(())
    });
}

#[test]
fn a_node_that_is_alone_serves_with_what_it_has() {
    on_nodes(1, async |nodes| {
        let outage = &nodes.world.env.is_control_plane_down;
        outage.store(true, Ordering::Relaxed);
        nodes.stop(None, Stop::Kill);
        nodes.until_recovered().await
    });
}
