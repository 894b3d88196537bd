//! Forwarded connections whose streams fall silent. Their devices have no keep alive, so only the nodes can notice.

use tessera_mqtt::Will;

use super::*;
use crate::service::node::Stop;
use crate::service::streams::SILENCE_NOTICED_WITHIN;

const TOPIC: &str = "state";
/// An election, if the lost node has led a range, and the publishing of a will.
const PUBLISHED_WITHIN: Duration = Duration::from_secs(2);

/// A forwarded device with a will, and a subscriber to that will on a third node.
struct Forwarded {
    device: Device,
    watcher: Device,
    entrance: usize,
    server: usize,
}

impl Forwarded {
    async fn connect(tenant: Tenant<'_>) -> Result<Self, Failure> {
        let nodes = tenant.nodes;
        nodes.until_recovered().await?;
        while nodes.world.unsettled().is_some() {
            sleep(MOMENT).await;
        }
        let process = |node: &usize| nodes.process(*node).unwrap();
        let all = || 0..nodes.count();
        let entrance = all()
            .find(|node| !process(node).serves(tenant.id()))
            .unwrap();
        let will = Will {
            message: message(TOPIC, "offline", Qos::AtLeastOnce),
            delay_seconds: 0,
        };
        let connected =
            tenant.connect_with(entrance, "device", |connect| connect.will = Some(will));
        let (device, _) = connected.await?;
        let has_device = |node: &usize| process(node).frontend.metrics().connections.get() > 0;
        sleep(MOMENT).await;
        let server = all()
            .find(|node| *node != entrance && has_device(node))
            .unwrap();
        let third = all()
            .find(|node| ![entrance, server].contains(node))
            .unwrap();
        let watcher = tenant.subscriber(third, "watcher", TOPIC).await?;
        Ok(Self {
            device,
            watcher,
            entrance,
            server,
        })
    }

    async fn expect_will(mut self, case: &str) -> Outcome {
        let wills = payloads(&mut self.watcher, SILENCE_NOTICED_WITHIN + PUBLISHED_WITHIN).await?;
        assert_eq!(wills, ["offline"], "{case}");
        assert!(!self.device.is_open(), "{case}");
        Ok(())
    }
}

#[test]
fn both_nodes_end_a_forwarded_connection_when_the_other_loses_power_or_is_cut_off() {
    let plan = Plan {
        is_placed: true,
        ..Plan::plain(1, 4)
    };
    on_plan(plan, async |nodes| {
        let (tenant, world) = (nodes.new_tenant(ProtocolVersion::V5)?, nodes.world);
        for (case, down) in [
            ("back at once", Duration::ZERO),
            ("stays down", Duration::from_secs(8)),
        ] {
            let forwarded = Forwarded::connect(tenant).await?;
            world.nodes[forwarded.entrance].request_stop(Stop::CutPower, down);
            forwarded.expect_will(case).await?;
        }

        let mut forwarded = Forwarded::connect(tenant).await?;
        world.nodes[forwarded.server].request_stop(Stop::CutPower, Duration::ZERO);
        sleep(SILENCE_NOTICED_WITHIN).await;
        assert!(!forwarded.device.is_open());
        drop(forwarded);

        let forwarded = Forwarded::connect(tenant).await?;
        let [from, to] = [forwarded.entrance, forwarded.server].map(|node| world.nodes[node].id);
        world.env.cut(from, to);
        forwarded.expect_will("cut").await
    });
}
