//! What one member or one group may take: of the messages, of the member's turns, and of memory.

use tessera_mqtt::{Ack, Packet, Qos, ReasonCode};

use super::{member, next_publish, payloads, publish_jobs, publisher};
use crate::client::Hello;
use crate::harness::{ACME, Harness, tenant_id};

#[tokio::test(start_paused = true)]
async fn a_member_that_does_not_acknowledge_gets_no_more_than_its_window() {
    for kept in [false, true] {
        let harness = Harness::start().await.unhurried();
        let [slow, quick] = match kept {
            true => ["slow", "quick"].map(|client| Hello::persistent(ACME, client)),
            false => ["slow", "quick"].map(|client| Hello::new(ACME, client)),
        };
        let slow = Hello {
            receive_maximum: 2,
            ..slow
        };
        let mut slow = member(&harness, &slow, Qos::AtLeastOnce).await;
        let mut quick = member(&harness, &quick, Qos::AtLeastOnce).await;
        let mut publisher = publisher(&harness).await;
        publish_jobs(&mut publisher, 40).await;
        quick.receive_all(38).await;
        quick.expect_nothing().await;
        for _ in 0..2 {
            next_publish(&mut slow).await;
        }
        slow.expect_nothing().await;
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_busy_member_has_its_turns_again_after_it_has_acknowledged() {
    const BUSY_AT: usize = 256;
    // One PUBACK takes another way through the server than a row of them.
    for acknowledged in [1, 100] {
        let harness = Harness::start().await.unhurried();
        let mut publisher = publisher(&harness).await;
        let mut quick = member(&harness, &Hello::new(ACME, "quick"), Qos::AtLeastOnce).await;
        let mut slow = member(&harness, &Hello::new(ACME, "slow"), Qos::AtLeastOnce).await;
        // Both are asked while they are busy, and then get one message more.
        publish_jobs(&mut publisher, 2 * (BUSY_AT + 1)).await;
        let mut pubacks = Vec::new();
        for _ in 0..=BUSY_AT {
            next_publish(&mut slow).await;
            let [high, low] = next_publish(&mut quick)
                .await
                .packet_id
                .unwrap()
                .get()
                .to_be_bytes();
            pubacks.push([0x40, 2, high, low]);
        }
        quick.send_bytes(&pubacks[0]).await;
        quick.expect_nothing().await;
        quick
            .send_bytes(pubacks[1..=acknowledged].as_flattened())
            .await;
        quick.expect_nothing().await;
        for _ in 0..acknowledged {
            publish_jobs(&mut publisher, 1).await;
            slow.expect_nothing().await;
            next_publish(&mut quick).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_puback_for_qos_2_ends_the_connection_also_in_a_row_of_others() {
    let harness = Harness::start().await;
    let mut publisher = publisher(&harness).await;
    let mut member = member(&harness, &Hello::new(ACME, "member"), Qos::ExactlyOnce).await;
    publish_jobs(&mut publisher, 2).await;
    publisher.publish("jobs/x", "", Qos::ExactlyOnce, 1).await;
    let mut pubacks = Vec::new();
    for _ in 0..3 {
        let [high, low] = next_publish(&mut member)
            .await
            .packet_id
            .unwrap()
            .get()
            .to_be_bytes();
        pubacks.extend([0x40, 2, high, low]);
    }
    member.send_bytes(&pubacks).await;
    assert_eq!(member.ended_with().await, ReasonCode::ProtocolError);
}

#[tokio::test(start_paused = true)]
async fn a_busy_shared_subscription_does_not_keep_a_member_from_its_other_one() {
    let harness = Harness::start().await.unhurried();
    let hello = Hello {
        receive_maximum: 1,
        ..Hello::persistent(ACME, "worker")
    };
    let mut worker = harness.connected(&hello).await;
    for filter in ["$share/g/a", "$share/g/b"] {
        worker.subscribe(filter, Qos::AtLeastOnce).await;
    }
    worker.farewell().await;
    let mut publisher = publisher(&harness).await;
    publisher.publish_acknowledged("b", "rare").await;
    for _ in 0..30 {
        publisher.publish_acknowledged("a", "busy").await;
    }
    let first = payloads(&mut harness.connected(&hello).await, 10).await;
    assert!(first.contains(&"rare".to_owned()), "{first:?}");
}

#[tokio::test(start_paused = true)]
async fn the_name_of_a_group_is_bounded_like_a_filter() {
    let harness = Harness::start().await;
    let mut device = harness.connected(&Hello::persistent(ACME, "member")).await;
    for (bytes, code) in [
        (1_024, ReasonCode::GrantedQos1),
        (1_025, ReasonCode::TopicFilterInvalid),
    ] {
        let filter = format!("$share/{}/t", "g".repeat(bytes));
        assert_eq!(device.subscribe(&filter, Qos::AtLeastOnce).await, [code]);
    }
}

#[tokio::test(start_paused = true)]
async fn the_messages_of_a_member_count_as_memory_until_it_acknowledges_them() {
    let harness = Harness::start().await;
    let mut publisher = publisher(&harness).await;
    let mut member = member(&harness, &Hello::new(ACME, "member"), Qos::AtLeastOnce).await;
    let mut ids = Vec::new();
    for _ in 0..100 {
        publisher
            .publish_acknowledged("jobs/1", &"x".repeat(32_000))
            .await;
        ids.extend(next_publish(&mut member).await.packet_id);
    }
    let memory = || {
        harness
            .frontend
            .tenant_live(tenant_id(ACME))
            .unwrap()
            .memory_bytes
    };
    assert!(memory() >= 3_000_000, "{}", memory());
    for id in ids {
        member.send(&Packet::PubAck(Ack::new(id))).await;
    }
    // The second answer follows everything that the first one's turn has done.
    assert!(member.is_served().await && member.is_served().await);
    assert_eq!(memory(), 0);
}
