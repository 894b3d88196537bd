//! A slow network makes a cluster slow, and stops nothing.

use tessera_shard::{Role, StoreKind};
use tokio::time::Instant;

use super::*;
use crate::service::node::Stop;
use crate::service::topology::Topology;

const ROUND_TRIP_MAX: Duration = Duration::from_millis(500);
/// Leaders are where the layout wants them after this time.
const SETTLED: Duration = Duration::from_secs(10);

/// Three nodes with two ranges in each store, and any further ones without a disk.
fn on_settled(ephemeral: u64, scenario: impl AsyncFnOnce(Tenant<'_>) -> Outcome) {
    let mut topology = Topology::fixed(3 + ephemeral);
    for node in &mut topology.0[3..] {
        (node.is_ephemeral, node.roles) = (true, vec![Role::Devices]);
    }
    let plan = Plan {
        topology,
        is_placed: true,
        ranges: 2,
        ..Plan::plain(1, 3)
    };
    on_plan(plan, async |nodes| {
        sleep(SETTLED).await;
        scenario(nodes.new_tenant(ProtocolVersion::V5)?).await
    });
}

fn slow_down(nodes: &Nodes<'_>, slow: impl IntoIterator<Item = usize>, round_trip: Duration) {
    for node in slow {
        nodes
            .world
            .env
            .slow_down(nodes.world.nodes[node].id, round_trip);
    }
}

fn leader_changes(nodes: &Nodes<'_>) -> Result<u64, Failure> {
    let engine = nodes.process(0)?.engine;
    Ok(StoreKind::ALL
        .map(|kind| engine.figures(kind).leader_changes())
        .into_iter()
        .sum())
}

fn ranges_led(nodes: &Nodes<'_>, node: usize) -> Result<usize, Failure> {
    let shards = nodes.process(node)?.engine.shards();
    Ok(shards.iter().filter(|shard| shard.is_leader).count())
}

fn leases_lapsed(nodes: &Nodes<'_>, node: usize) -> Result<u64, Failure> {
    Ok(nodes.process(node)?.frontend.metrics().leases_lapsed.get())
}

/// Sends one message after the other for a time. Returns the longest wait until one was acknowledged and delivered.
async fn longest_wait(
    publisher: &mut Device,
    subscriber: &mut Device,
    lasts: Duration,
) -> Result<Duration, Failure> {
    let (end, mut longest) = (Instant::now() + lasts, Duration::ZERO);
    while Instant::now() < end {
        let began = Instant::now();
        publisher
            .publish(message("a", "on", Qos::AtLeastOnce))
            .await?;
        let Packet::Publish(delivered) = subscriber.next().await? else {
            return Err("the packet is no PUBLISH".into());
        };
        acknowledge(subscriber, &[delivered]).await?;
        longest = longest.max(began.elapsed());
        sleep(MOMENT).await;
    }
    Ok(longest)
}

async fn pair(tenant: Tenant<'_>, [from, to]: [usize; 2]) -> Result<(Device, Device), Failure> {
    let mut subscriber = tenant.stored(to, "subscriber").await?;
    subscriber.subscribe("a", Qos::AtLeastOnce).await?;
    Ok((tenant.device(from, "publisher").await?, subscriber))
}

#[test]
fn with_round_trips_of_half_a_second_devices_stay_and_leaders_too() {
    for ends in [[0, 1], [2, 3], [3, 2]] {
        on_settled(1, async |tenant| {
            let nodes = tenant.nodes;
            let (mut publisher, mut subscriber) = pair(tenant, ends).await?;
            let changes = leader_changes(nodes)?;
            slow_down(nodes, 0..4, ROUND_TRIP_MAX);
            let at_first = longest_wait(&mut publisher, &mut subscriber, SETTLED).await?;
            let lapsed = leases_lapsed(nodes, ends[0])?;
            let then = longest_wait(&mut publisher, &mut subscriber, SETTLED * 2).await?;
            assert!(
                at_first < ROUND_TRIP_MAX * 14 && then < ROUND_TRIP_MAX * 7,
                "{at_first:?} {then:?}"
            );
            assert!(lapsed > 0 && leases_lapsed(nodes, ends[0])? == lapsed);

            // Both clients move to another node, which takes their sessions over and subscribes again.
            let (mut publisher, mut subscriber) = pair(tenant, [ends[1], ends[0]]).await?;
            longest_wait(&mut publisher, &mut subscriber, MOMENT).await?;
            assert_eq!(leader_changes(nodes)?, changes);
            Ok(())
        });
    }
}

#[test]
fn a_slow_node_leads_nothing_until_it_is_well_and_the_others_do_not_wait_for_it() {
    for slow in 0..3 {
        on_settled(0, async |tenant| {
            let nodes = tenant.nodes;
            let (mut publisher, mut subscriber) = pair(tenant, [slow + 1, slow + 2]).await?;
            assert_eq!(ranges_led(nodes, slow)?, 2);
            slow_down(nodes, [slow], ROUND_TRIP_MAX);
            longest_wait(&mut publisher, &mut subscriber, SETTLED * 2).await?;
            let changes = leader_changes(nodes)?;
            let waited = longest_wait(&mut publisher, &mut subscriber, SETTLED * 3).await?;
            assert!(waited < ROUND_TRIP_MAX / 10, "{waited:?}");
            assert_eq!(
                (ranges_led(nodes, slow)?, leader_changes(nodes)?),
                (0, changes)
            );

            slow_down(nodes, [slow], Duration::ZERO);
            sleep(SETTLED * 3).await;
            assert_eq!(ranges_led(nodes, slow)?, 2);
            Ok(())
        });
    }
}

#[test]
fn a_long_lease_is_waited_for_and_failover_is_fast_again_when_the_network_is() {
    for (quick_for, takeover_ms) in [(MOMENT, 3_000..4_000), (SETTLED * 2, 750..1_300)] {
        on_settled(0, async |tenant| {
            let nodes = tenant.nodes;
            let _former = tenant.stored(0, "moving").await?;
            slow_down(nodes, 0..3, ROUND_TRIP_MAX);
            sleep(SETTLED * 2).await;
            slow_down(nodes, 0..3, Duration::ZERO);
            sleep(ROUND_TRIP_MAX * 2 + quick_for).await;
            nodes.world.nodes[0].request_stop(Stop::Kill, SETTLED);
            let died = Instant::now();
            tenant.stored(1, "moving").await?;
            assert!(
                takeover_ms.contains(&died.elapsed().as_millis()),
                "{:?}",
                died.elapsed()
            );
            Ok(())
        });
    }
}
