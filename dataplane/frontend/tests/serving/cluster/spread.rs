//! A spread tenant behaves like any other. The simulation has its faults and its event log; these tests have what it leaves
//! out.

use std::collections::BTreeSet;

use tessera_mqtt::{Message, Packet, Qos, ReasonCode};
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::{PAYLOAD_PART_BYTES_MAX, ShownBytes, StoredRequest, StoredResponse};
use tessera_tenancy::{
    LimitCode, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse, Partition,
};

use super::nodes::{Cluster, EPHEMERAL};
use crate::client::{Hello, message};
use crate::harness::{WIDE, free_but, set_tenant, tenant_id};
use crate::large_messages::{LARGEST, MIB, picture, receives, with_payload};
use crate::stored::lines;

async fn respond(cluster: &Cluster, kind: NodeRequestKind) -> NodeResponse {
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(WIDE)),
        kind,
    };
    cluster.frontend(1).respond(request).await.unwrap()
}

async fn ask(cluster: &Cluster, request: StoredRequest) -> StoredResponse {
    let NodeResponse::Stored { response } =
        respond(cluster, NodeRequestKind::Stored { request }).await
    else {
        panic!("the node has the tenant")
    };
    response
}

fn stored(client: &str) -> Hello {
    Hello::persistent(WIDE, client.to_owned().leak())
}

#[tokio::test(start_paused = true)]
async fn lists_have_the_rows_of_all_partitions_in_order_and_page_by_page() {
    let cluster = Cluster::with_spread_tenant().await;
    let names = Vec::from_iter((0..40).map(|number| number.to_string()));
    for name in &names {
        let mut device = cluster.connected(2, &stored(name)).await;
        device.subscribe("r/7/b", Qos::AtLeastOnce).await;
        device.farewell().await;
    }
    let mut publisher = cluster
        .connected(EPHEMERAL[0], &Hello::new(WIDE, "publisher"))
        .await;
    let topics = Vec::from_iter(
        (0..300).map(|number| format!("r/{}/{}", number / 2, ["a", "b"][number % 2])),
    );
    for topic in &topics {
        publisher.retain(topic, topic).await;
    }

    let mut clients: Vec<String> = Vec::new();
    while clients.len() < names.len() {
        let (after, limit) = (clients.last().cloned(), 7);
        let NodeResponse::Clients(page) =
            respond(&cluster, NodeRequestKind::Clients { after, limit }).await
        else {
            panic!("it lists clients")
        };
        assert!(
            !page.clients.is_empty() && page.clients.iter().all(|one| one.queued_messages == 1)
        );
        clients.extend(page.clients.into_iter().map(|one| one.client_id));
    }
    assert_eq!(clients, names);
    let (client_id, from, limit) = ("39".to_owned(), 0, 9);
    let queue = ask(
        &cluster,
        StoredRequest::ListQueue {
            client_id,
            from,
            limit,
        },
    )
    .await;
    assert!(
        matches!(&queue, StoredResponse::Queue { messages, .. } if messages[0].1.topic == "r/7/b"),
        "{queue:?}"
    );
    let (topic, client_id) = ("r/7/b".to_owned(), None);
    let StoredResponse::Receivers(found) =
        ask(&cluster, StoredRequest::Receivers { topic, client_id }).await
    else {
        panic!("it names receivers")
    };
    assert_eq!(
        (
            lines(&found.persistent)[0].as_str(),
            found.persistent.online + found.persistent.offline
        ),
        ("0 offline 1 direct", 40)
    );

    check_retained(&cluster, &topics).await;
    cluster.stop().await;
}

async fn check_retained(cluster: &Cluster, topics: &[String]) {
    let (mut listed, mut from) = (Vec::new(), None);
    while listed.is_empty() || from.is_some() {
        let request = StoredRequest::ListRetained {
            filter: "r/#".into(),
            from,
            limit: 70,
        };
        let StoredResponse::Retained { messages, next } = ask(cluster, request).await else {
            panic!("it lists messages")
        };
        listed.extend(messages.into_iter().map(|one| one.topic));
        from = next;
    }
    assert_eq!(listed, topics);
    let request = StoredRequest::ListRetainedLevels {
        prefix: "r/".into(),
        from: Some("9".into()),
        limit: 3,
    };
    let StoredResponse::RetainedLevels { levels, next } = ask(cluster, request).await else {
        panic!("it lists levels")
    };
    assert!(
        levels
            .iter()
            .map(|level| level.name.as_str())
            .eq(["9", "10", "11"])
            && next.unwrap() == "12"
    );

    let mut late = cluster.connected(3, &Hello::new(WIDE, "late")).await;
    late.subscribe("r/#", Qos::AtMostOnce).await;
    assert!(
        late.receive_all(300)
            .await
            .iter()
            .map(|one| &one.payload)
            .eq(topics)
    );
}

#[tokio::test(start_paused = true)]
async fn a_member_gets_what_waits_in_other_partitions_also_if_it_is_large() {
    let cluster = Cluster::with_spread_tenant().await;
    cluster.change(&set_tenant(
        WIDE,
        free_but(LimitCode::PacketBytesMax, LARGEST.into()),
    ));
    let names = ["a", "b", "c", "camera"];
    assert_eq!(
        BTreeSet::from(names.map(|name| Partition::of(name.as_bytes()))).len(),
        names.len()
    );
    for name in ["a", "b"] {
        let mut member = cluster.connected(1, &stored(name)).await;
        member.subscribe("$share/g/t", Qos::AtLeastOnce).await;
        member.farewell().await;
    }
    let mut camera = cluster.connected(2, &Hello::new(WIDE, "camera")).await;
    for number in 0..10 {
        camera.publish_acknowledged("t", &number.to_string()).await;
    }
    let mut member = cluster.connected(EPHEMERAL[0], &stored("c")).await;
    member.subscribe("$share/g/t", Qos::AtLeastOnce).await;
    let payloads = BTreeSet::from_iter(
        member
            .receive_all(10)
            .await
            .into_iter()
            .map(|one| one.payload),
    );
    assert_eq!(payloads.len(), 10);
    member.farewell().await;

    let large = picture(2 * MIB + 1);
    let message = with_payload("t", &large, Qos::AtLeastOnce);
    camera
        .publish_message(Message {
            retain: true,
            ..message
        })
        .await;
    let mut member = cluster.connected(3, &stored("camera")).await;
    member.subscribe("$share/g/t", Qos::AtLeastOnce).await;
    assert!(receives(&mut member, &[&large]).await);
    member.subscribe("+", Qos::AtMostOnce).await;
    assert!(receives(&mut member, &[&large]).await);
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn the_queues_of_all_partitions_are_found_and_their_large_payloads_are_read_in_parts() {
    let cluster = Cluster::with_spread_tenant().await;
    let limits = free_but(LimitCode::PacketBytesMax, LARGEST.into());
    cluster.change(&set_tenant(WIDE, limits));
    for (name, filter) in [("a", "t"), ("b", "$share/g/t"), ("c", "t"), ("idle", "u")] {
        let mut device = cluster.connected(1, &stored(name)).await;
        device.subscribe(filter, Qos::AtLeastOnce).await;
        device.farewell().await;
    }
    let large = picture(MIB + 7);
    let mut camera = cluster.connected(2, &Hello::new(WIDE, "camera")).await;
    let message = with_payload("t", &large, Qos::AtLeastOnce);
    camera.publish_message(message).await;

    let (mut found, mut after) = (Vec::new(), None);
    while found.is_empty() || after.is_some() {
        let request = StoredRequest::ListQueues { after, limit: 1 };
        let StoredResponse::Queues { queues, next } = ask(&cluster, request).await else {
            panic!("it lists queues")
        };
        assert!(queues.len() == 1 || (next.is_none() && !found.is_empty()));
        found.extend(queues.into_iter().map(|queue| queue.name));
        after = next;
    }
    let mut names = Vec::from_iter(found.iter().map(|queue| match queue {
        QueueName::Session { client_id: name } | QueueName::Share { filter: name, .. } => name,
    }));
    names.sort();
    assert_eq!(names, ["$share/g/t", "a", "c"]);
    for (queue, offset) in found.into_iter().zip([0, MIB - 1, 300_001]) {
        let request = StoredRequest::ReadQueue {
            queue,
            from: 0,
            limit: 1,
            offset: offset.try_into().unwrap(),
        };
        let StoredResponse::QueueEntries { entries, .. } = ask(&cluster, request).await else {
            panic!("a listed queue can be read")
        };
        let end = large.len().min(offset + PAYLOAD_PART_BYTES_MAX);
        let is_equal = entries[0].message.payload == ShownBytes::of(&large[offset..end]);
        assert!(is_equal, "at {offset}");
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn limits_count_what_all_partitions_have() {
    let cluster = Cluster::with_spread_tenant().await;
    let limits = free_but(LimitCode::Sessions, 2).with(LimitCode::RetainedMessages, Some(2));
    cluster.change(&set_tenant(
        WIDE,
        limits.with(LimitCode::ShareMembersMax, Some(1)),
    ));
    let mut codes = Vec::new();
    for name in ["a", "b"] {
        let mut device = cluster.connected(1, &stored(name)).await;
        device.retain(name, "m").await;
        codes.extend(device.subscribe("$share/g/t", Qos::AtLeastOnce).await);
    }
    assert_eq!(codes, [ReasonCode::GrantedQos1, ReasonCode::QuotaExceeded]);

    // A node learns the figures of the other partitions a moment later.
    let (stores, tenant) = (cluster.stores(1), tenant_id(WIDE));
    let is_counted = || {
        stores
            .inbox
            .figures(tenant)
            .is_ok_and(|figures| figures.sessions == 2)
            && stores
                .retain
                .figures(tenant)
                .is_ok_and(|figures| figures.messages == 2)
    };
    cluster.until(is_counted).await;
    assert_eq!(
        cluster.device(1).await.hello(&stored("c")).await.reason,
        ReasonCode::QuotaExceeded
    );
    let mut device = cluster.connected(1, &stored("a")).await;
    device
        .send_publish(Message {
            retain: true,
            ..message("c", "m", Qos::AtLeastOnce)
        })
        .await;
    let refusal = device.next().await;
    assert!(
        matches!(&refusal, Packet::PubAck(ack) if ack.reason == ReasonCode::QuotaExceeded),
        "{refusal:?}"
    );
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn an_old_copy_of_the_figures_is_not_billed() {
    let (cluster, wide) = (Cluster::with_spread_tenant().await, tenant_id(WIDE));
    let mut publisher = cluster.connected(1, &Hello::new(WIDE, "publisher")).await;
    publisher.retain("state", "on").await;
    let far = cluster.stores(EPHEMERAL[0]);
    let has_copy = || {
        far.inbox.figures(wide).is_ok() && far.retain.figures(wide).is_ok_and(|has| has.bytes > 0)
    };
    cluster.until(has_copy).await;
    publisher.retain("state", "").await;
    let _device = cluster
        .connected(EPHEMERAL[0], &Hello::new(WIDE, "late"))
        .await;
    let read = cluster.frontend(EPHEMERAL[0]).meter_reader().read(0);
    let stored = read.iter().map(|of| of.meters.stored_bytes_peak);
    assert_eq!(stored.max(), Some(0));
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_list_goes_on_if_a_query_ends_among_topics_that_it_skips() {
    let cluster = Cluster::with_spread_tenant().await;
    let limits = free_but(LimitCode::PacketBytesMax, LARGEST.into());
    cluster.change(&set_tenant(WIDE, limits));
    let mut publisher = cluster.connected(1, &Hello::new(WIDE, "publisher")).await;
    let topics = (0..1_000).map(|number| format!("/{number}"));
    let together = topics.filter(|topic| Partition::of(topic.as_bytes()) == Partition::of(b"/0"));
    for topic in together.take(2) {
        // One query reads less than this.
        publisher.retain(&topic, &"x".repeat(140 * 1024)).await;
    }
    publisher.retain("top", "m").await;
    let (filter, from, limit) = ("+".into(), None, 10);
    let request = StoredRequest::ListRetained {
        filter,
        from,
        limit,
    };
    let StoredResponse::Retained { messages, .. } = ask(&cluster, request).await else {
        panic!("it lists messages")
    };
    assert!(messages.iter().map(|one| one.topic.as_str()).eq(["top"]));
    cluster.stop().await;
}
