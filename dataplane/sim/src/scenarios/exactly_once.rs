//! A QoS 2 message that has reached its receivers and is sent again, mostly when a new one would be refused.

use tessera_mqtt::Qos::ExactlyOnce;
use tessera_mqtt::{PacketId, ReasonCode};
use tessera_tenancy::{Action, Effect, LimitCode, Policy, Statement};

use super::*;
use crate::limits::device::publish;

fn sent_again(payload: &'static str) -> Packet {
    let mut publish = Publish::new(message("t", payload, ExactlyOnce), Some(PacketId::MIN));
    publish.dup = true;
    Packet::Publish(publish)
}

/// Stores the message "first" for a receiver that is away. Its publisher connects again before its session has recorded
/// that. Returns the new connection.
async fn store_without_pubrec(tenant: Tenant<'_>) -> Result<Device, Failure> {
    let mut receiver = tenant.stored(0, "receiver").await?;
    receiver.subscribe("t", ExactlyOnce).await?;
    drop(receiver);
    let mut watcher = tenant.connect(0, "watcher").await?;
    watcher.subscribe("t", Qos::AtMostOnce).await?;
    let mut sensor = tenant.stored(0, "sensor").await?;
    // The commit takes longer than the next CONNECT needs to arrive.
    slow_log(tenant, &[(0, 1), (0, 2)], MOMENT);
    sensor
        .send([publish(message("t", "first", ExactlyOnce))])
        .await?;
    watcher.next().await?;
    let again = tenant.stored(0, "sensor").await?;
    slow_log(tenant, &[], Duration::ZERO);
    Ok(again)
}

fn allowing(actions: &[Action]) -> Policy {
    let statement = Statement {
        effect: Effect::Allow,
        actions: actions.to_vec(),
        topics: vec!["t".to_owned()],
    };
    Policy::Statements(vec![statement].try_into().unwrap())
}

async fn received(tenant: Tenant<'_>) -> Result<Vec<String>, Failure> {
    payloads(&mut tenant.stored(0, "receiver").await?, SLOW).await
}

#[test]
fn a_full_disk_does_not_cause_a_second_copy() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut sensor = store_without_pubrec(tenant).await?;
        let disk = &nodes.world.nodes[0].disk;
        disk.fill(0);
        sleep(2 * SLOW).await;
        sensor.send([sent_again("first")]).await?;
        sleep(SLOW).await;
        let answer = sensor.next().now_or_never();
        assert!(!matches!(answer, Some(Ok(Packet::PubRec(_)))), "{answer:?}");
        drop(sensor);
        disk.make_room();
        sleep(2 * SLOW).await;
        let mut sensor = tenant.stored(0, "sensor").await?;
        sensor.ask(sent_again("first")).await?;
        assert_eq!(received(tenant).await?, ["first"]);
        Ok(())
    });
}

#[test]
fn a_repeated_message_waits_for_the_rate() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut sensor = store_without_pubrec(tenant).await?;
        tenant.limit(LimitCode::PublishesPerSecond, 0)?;
        sensor.send([sent_again("first")]).await?;
        sleep(2 * SLOW).await;
        tenant.limit(LimitCode::PublishesPerSecond, 100)?;
        let answer = sensor.next().await?;
        assert!(
            matches!(&answer, Packet::PubRec(ack) if ack.reason == ReasonCode::Success),
            "{answer:?}"
        );
        assert_eq!(received(tenant).await?, ["first"]);
        Ok(())
    });
}

#[test]
fn after_a_denial_the_packet_identifier_carries_a_new_message() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut sensor = store_without_pubrec(tenant).await?;
        tenant.set_policy(allowing(&[Action::Subscribe]))?;
        sleep(MOMENT).await;
        sensor.send([sent_again("first")]).await?;
        let answer = sensor.next().await?;
        assert!(
            matches!(&answer, Packet::PubRec(ack) if ack.reason == ReasonCode::NotAuthorized),
            "{answer:?}"
        );
        tenant.set_policy(allowing(&[Action::Publish, Action::Subscribe]))?;
        sleep(MOMENT).await;
        sensor.publish(message("t", "second", ExactlyOnce)).await?;
        assert_eq!(received(tenant).await?, ["first", "second"]);
        Ok(())
    });
}

/// More receivers than a turn has, so the other node hands the message over on another thread.
#[test]
fn many_transient_sessions_of_another_node_get_a_repeated_qos_2_message_once() {
    on_nodes(3, async |nodes| {
        let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
        let mut receivers = Vec::new();
        for number in 0..260 {
            receivers.push(tenant.subscriber(1, &format!("r{number}"), "news").await?);
        }
        let news = message("news", "once", ExactlyOnce);
        for (node, dup) in [(0, false), (2, true)] {
            let mut publisher = tenant.stored(node, "publisher").await?;
            let mut publish = Publish::new(news.clone(), Some(PacketId::MIN));
            publish.dup = dup;
            let answer = publisher.ask(Packet::Publish(publish)).await?;
            assert!(matches!(answer, Packet::PubRec(_)), "{answer:?}");
        }
        sleep(MOMENT).await;
        for receiver in &mut receivers {
            assert_eq!(payloads(receiver, Duration::ZERO).await?, ["once"]);
        }
        Ok(())
    });
}
