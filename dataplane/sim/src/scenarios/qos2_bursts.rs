//! Many QoS 2 messages that a persistent session sends at once. Their steps share commands.

use tessera_mqtt::Qos::ExactlyOnce;
use tessera_mqtt::{Ack, PacketId};

use super::*;

/// More than share one command.
const COUNT: u16 = 40;

fn ids() -> impl Iterator<Item = PacketId> {
    (1..=COUNT).filter_map(PacketId::new)
}

fn burst(dup: bool) -> impl Iterator<Item = Packet> {
    ids().map(move |id| {
        let message = Message {
            payload: id.get().to_string().into(),
            ..message("t", "", ExactlyOnce)
        };
        let mut publish = Publish::new(message, Some(id));
        publish.dup = dup;
        Packet::Publish(publish)
    })
}

fn for_each_id(packet: fn(Ack) -> Packet) -> Vec<Packet> {
    ids().map(Ack::new).map(packet).collect()
}

fn all_payloads() -> Vec<String> {
    ids().map(|id| id.get().to_string()).collect()
}

/// Sends packets, and returns what has arrived after this time.
async fn exchange(
    device: &mut Device,
    packets: impl IntoIterator<Item = Packet>,
    time: Duration,
) -> Result<Vec<Packet>, Failure> {
    device.send(packets).await?;
    sleep(time).await;
    std::iter::from_fn(|| device.next().now_or_never()).collect()
}

#[test]
fn they_need_a_few_commits_together_and_not_one_each() {
    in_all_orders(async |tenant, [near, a, b]| {
        let mut receiver = tenant.stored(near, "receiver").await?;
        receiver.subscribe("t", ExactlyOnce).await?;
        let mut sensor = tenant.stored(near, "sensor").await?;
        slow_log(tenant, &[(near, a), (near, b)], MOMENT);
        let few_commits = 10 * MOMENT;
        let answers = exchange(&mut sensor, burst(false), few_commits).await?;
        assert_eq!(answers, for_each_id(Packet::PubRec));
        let answers = exchange(&mut sensor, for_each_id(Packet::PubRel), few_commits).await?;
        assert_eq!(answers, for_each_id(Packet::PubComp));
        assert_eq!(payloads(&mut receiver, MOMENT).await?, all_payloads());
        let answers = exchange(&mut receiver, for_each_id(Packet::PubRec), few_commits).await?;
        assert_eq!(answers, for_each_id(Packet::PubRel));
        Ok(())
    });
}

/// The publisher moves while its messages have no numbers, while they have them, and while they are stored.
#[test]
fn each_arrives_once_and_in_order_whenever_the_publisher_moves() {
    for half_commits in 0..7 {
        on_nodes(3, async |nodes| {
            let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
            let mut receiver = tenant.stored(2, "receiver").await?;
            receiver.subscribe("t", ExactlyOnce).await?;
            let mut transient = tenant.subscriber(1, "transient", "t").await?;
            let mut sensor = tenant.stored(0, "sensor").await?;
            slow_log(tenant, &[(0, 1), (0, 2)], MOMENT);
            sensor.send(burst(false)).await?;
            sleep(MOMENT * half_commits / 2).await;
            let mut moved = tenant.stored(1, "sensor").await?;
            slow_log(tenant, &[], Duration::ZERO);
            let answers = exchange(&mut moved, burst(true), SLOW).await?;
            assert_eq!(answers, for_each_id(Packet::PubRec));
            for reader in [&mut receiver, &mut transient] {
                assert_eq!(payloads(reader, MOMENT).await?, all_payloads());
            }
            Ok(())
        });
    }
}
