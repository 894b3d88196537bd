//! Tests that make one race between nodes happen, by slowing some of their calls. The time is simulated, so each run is
//! the same. Each test is repeated with the nodes in all orders, because it does not choose which of them lead.

mod abandoned_sessions;
mod broadcasts;
mod connections;
mod consumers;
mod costs;
mod exactly_once;
mod failover;
mod full_queues;
mod full_tenants;
mod qos2_bursts;
mod retained;
mod returning_nodes;
mod slow_links;
mod spread;
mod spread_races;
mod usage_reports;
mod waiting;
mod wills;

use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_mqtt::{Ack, Message, Packet, PacketId, ProtocolVersion, Publish, Qos, TopicName};
use tessera_shard::Lane;
use tessera_tenancy::{LimitCode, SettingRow, SettingValues};
use tokio::time::sleep;

use crate::journal::Journal;
use crate::limits::device::{Device, Failure, Outcome};
use crate::limits::nodes::{Nodes, Tenant};
use crate::net::SimNet;
use crate::service::plan::Plan;
use crate::service::world::World;

/// Every order of three nodes.
const ORDERS: [[usize; 3]; 6] = [
    [0, 1, 2],
    [0, 2, 1],
    [1, 0, 2],
    [1, 2, 0],
    [2, 0, 1],
    [2, 1, 0],
];
/// Everything that is not slowed has happened after this time.
const MOMENT: Duration = Duration::from_millis(200);
/// How much longer a slow call takes. It is less than the time after which a call is made again.
const SLOW: Duration = Duration::from_millis(1_500);

/// Runs a scenario on three nodes for each of their orders, each time with a new tenant.
fn in_all_orders(scenario: impl AsyncFn(Tenant<'_>, [usize; 3]) -> Outcome) {
    on_nodes(3, async |nodes| {
        for order in ORDERS {
            let outcome = scenario(nodes.new_tenant(ProtocolVersion::V5)?, order).await;
            assert!(outcome.is_ok(), "nodes {order:?}: {outcome:?}");
            for net in [&nodes.world.env.shards, &nodes.world.env.peers] {
                net.set_slow_lanes([], Duration::ZERO);
            }
            sleep(SLOW).await;
        }
        Ok(())
    });
}

fn on_nodes(count: u64, scenario: impl for<'a> AsyncFnOnce(&'a Nodes<'a>) -> Outcome) {
    on_plan(Plan::plain(1, count), scenario);
}

fn on_plan(plan: Plan, scenario: impl for<'a> AsyncFnOnce(&'a Nodes<'a>) -> Outcome) {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_time().start_paused(true).build().unwrap();
    runtime.block_on(async {
        let world = World::new(plan, Journal::new(false));
        world.start();
        let nodes = Nodes::serving(&world).await.unwrap();
        Box::pin(scenario(&nodes)).await.unwrap();
        world.end();
    });
}

/// Slows the messages that front ends send to each other, each from one node to another.
fn slow_messages(tenant: Tenant<'_>, ways: &[(usize, usize)]) {
    let world = tenant.nodes.world;
    slow(world, &world.env.peers, Lane::Messages, ways, SLOW);
}

/// Slows log entries and the commands for leaders, each from one node to another.
fn slow_log(tenant: Tenant<'_>, ways: &[(usize, usize)], by: Duration) {
    let world = tenant.nodes.world;
    slow(world, &world.env.shards, Lane::Log, ways, by);
}

fn slow(world: &World, net: &SimNet, lane: Lane, ways: &[(usize, usize)], by: Duration) {
    let id = |node: usize| world.nodes[node].id;
    net.set_slow_lanes(ways.iter().map(|(from, to)| (id(*from), id(*to), lane)), by);
}

fn message(topic: &str, payload: &'static str, qos: Qos) -> Message {
    Message {
        qos,
        ..Message::new(TopicName::try_from(topic).unwrap(), payload)
    }
}

/// The messages that have arrived after this time. None is acknowledged.
async fn arrived(device: &mut Device, after: Duration) -> Result<Vec<Publish>, Failure> {
    sleep(after).await;
    let mut messages = Vec::new();
    while let Some(packet) = device.next().now_or_never() {
        if let Packet::Publish(publish) = packet? {
            messages.push(publish);
        }
    }
    Ok(messages)
}

/// The same, as their payloads.
async fn payloads(device: &mut Device, after: Duration) -> Result<Vec<String>, Failure> {
    let messages = arrived(device, after).await?;
    let text = |publish: &Publish| String::from_utf8_lossy(&publish.payload).into_owned();
    Ok(messages.iter().map(text).collect())
}

/// Gives a tenant only these limits, and the default settings with these changes.
fn configure(
    tenant: Tenant<'_>,
    limits: &[(LimitCode, u64)],
    settings: &[(&str, &str)],
) -> Outcome {
    tenant.set(|record| {
        for (code, value) in limits {
            record.limits = record.limits.clone().with(*code, Some(*value));
        }
        record.settings = SettingValues::default();
        for (name, word) in settings {
            record
                .settings
                .set(SettingRow::named(name).unwrap(), Some(word))?;
        }
        Ok(())
    })
}

/// A PUBLISH whose payload and packet identifier are this number, which begins at 1.
fn numbered(topic: &str, number: u16, qos: Qos) -> Publish {
    let message = Message {
        payload: number.to_string().into(),
        ..message(topic, "", qos)
    };
    Publish::new(
        message,
        PacketId::new(number).filter(|_| qos != Qos::AtMostOnce),
    )
}

fn numbers(messages: &[Publish]) -> Vec<u16> {
    let number = |publish: &Publish| String::from_utf8_lossy(&publish.payload).trim().parse();
    messages
        .iter()
        .map(|publish| number(publish).unwrap())
        .collect()
}

/// Reads messages until none comes for a second. None is acknowledged.
async fn until_quiet(device: &mut Device) -> Result<Vec<Publish>, Failure> {
    let mut messages = Vec::new();
    while let Ok(packet) = tokio::time::timeout(Duration::from_secs(1), device.next()).await {
        if let Packet::Publish(publish) = packet? {
            messages.push(publish);
        }
    }
    Ok(messages)
}

async fn acknowledge(device: &mut Device, messages: &[Publish]) -> Outcome {
    let ids = messages.iter().filter_map(|publish| publish.packet_id);
    device
        .send(ids.map(|id| Packet::PubAck(Ack::new(id))))
        .await
}
