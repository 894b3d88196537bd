//! Nodes without replicas serve devices like all others. The simulation has their
//! faults; these tests have what it leaves out.

use tessera_mqtt::{Message, Packet, Qos, ReasonCode};
use tessera_tenancy::stored::{StoredRequest, StoredResponse};
use tessera_tenancy::{
    ClientRequest, LimitCode, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse,
};

use super::nodes::{Cluster, EPHEMERAL};
use crate::client::{Hello, message};
use crate::harness::{ACME, BETA, free_but, set_tenant, tenant_id};
use crate::large_messages::{LARGEST, MIB, picture, receives, with_payload};
use crate::stored::{ask, lines, receivers};

const A: u64 = EPHEMERAL[0];
const B: u64 = EPHEMERAL[1];

async fn respond(cluster: &Cluster, kind: NodeRequestKind) -> NodeResponse {
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(ACME)),
        kind,
    };
    cluster.frontend(A).respond(request).await.unwrap()
}

async fn respond_about(cluster: &Cluster, client: &str, request: ClientRequest) -> NodeResponse {
    let client_id = client.to_owned();
    respond(cluster, NodeRequestKind::Client { client_id, request }).await
}

#[tokio::test(start_paused = true)]
async fn what_needs_several_queries_arrives_whole() {
    let cluster = Cluster::with_ephemeral().await;
    let mut publisher = cluster.connected(A, &Hello::new(ACME, "publisher")).await;
    let hello = Hello::persistent(ACME, "stored");
    let mut stored = cluster.connected(B, &hello).await;
    stored.subscribe("q", Qos::AtLeastOnce).await;
    stored.farewell().await;
    // More than a fetch returns, and more rows than a query of retained messages reads.
    for number in 0..600 {
        let topic = format!("r/{number:03}/{}", ["a", "b"][number % 2]);
        publisher.retain(&topic, &topic).await;
        if number < 150 {
            publisher.publish_acknowledged("q", &topic).await;
        }
    }
    let mut stored = cluster.connected(A, &hello).await;
    let queued = stored.receive_all(150).await;
    assert!(queued.is_sorted_by(|a, b| a.payload < b.payload));
    let mut late = cluster.connected(B, &Hello::new(ACME, "late")).await;
    late.subscribe("r/+/b", Qos::AtMostOnce).await;
    let retained = late.receive_all(300).await;
    assert!(retained.is_sorted_by(|a, b| a.payload < b.payload));
    late.subscribe("$SYS/broker/retained messages/count", Qos::AtMostOnce)
        .await;
    assert_eq!(late.receive_payload().await, "600");

    cluster.change(&set_tenant(
        ACME,
        free_but(LimitCode::PacketBytesMax, LARGEST.into()),
    ));
    let mut camera = cluster.connected(B, &Hello::new(ACME, "camera")).await;
    let mut stored = cluster.connected(A, &hello).await;
    let (large, small) = (picture(2 * MIB + 1), picture(10));
    stored.subscribe("t", Qos::AtLeastOnce).await;
    for (payload, retain) in [(&small, false), (&large, true), (&small, false)] {
        let message = with_payload("t", payload, Qos::AtLeastOnce);
        camera.publish_message(Message { retain, ..message }).await;
    }
    assert!(receives(&mut stored, &[&small, &large, &small]).await);
    camera.subscribe("t", Qos::AtMostOnce).await;
    assert!(receives(&mut camera, &[&large]).await);
    for node in EPHEMERAL {
        let stores = cluster.stores(node);
        let replicas = [
            stores.dist.shards(),
            stores.inbox.shards(),
            stores.retain.shards(),
        ];
        assert_eq!(replicas.concat(), []);
    }
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn it_tells_of_its_own_clients_and_changes_them() {
    let cluster = Cluster::with_ephemeral().await;
    let mut elsewhere = cluster
        .connected(1, &Hello::persistent(ACME, "elsewhere"))
        .await;
    let mut stored = cluster
        .connected(A, &Hello::persistent(ACME, "stored"))
        .await;
    let mut member = cluster.connected(A, &Hello::new(ACME, "member")).await;
    elsewhere.subscribe("t", Qos::AtMostOnce).await;
    member.subscribe("$share/g/t", Qos::AtMostOnce).await;
    let filters: Vec<_> = (0..3).map(|number| format!("f/{number}")).collect();
    stored.subscribe_all(&filters, Qos::AtLeastOnce).await;
    stored.subscribe("t", Qos::AtLeastOnce).await;
    let mut publisher = cluster.connected(B, &Hello::new(ACME, "publisher")).await;
    publisher.publish_acknowledged("t", "m").await;
    assert!(matches!(stored.next().await, Packet::Publish(_)));
    // At QoS 0 the publisher's node must know where the receivers are.
    assert_eq!(elsewhere.receive_payload().await, "m");
    assert_eq!(member.receive_payload().await, "m");

    let (after, limit) = (None, 10);
    let NodeResponse::Clients(page) =
        respond(&cluster, NodeRequestKind::Clients { after, limit }).await
    else {
        panic!("it lists clients")
    };
    let listed = page.clients.iter().filter(|one| one.client_id != "first");
    let listed = listed.map(|one| (&*one.client_id, one.subscriptions, one.queued_messages));
    assert_eq!(Vec::from_iter(listed), [("member", 1, 0), ("stored", 4, 1)]);
    let found = receivers(cluster.frontend(A), "t").await;
    assert_eq!(lines(&found.transient), ["member online 0 $share/g/t"]);
    let after = Some("f/0".to_owned());
    let request = ClientRequest::Subscriptions { after, limit };
    let NodeResponse::Subscriptions(page) = respond_about(&cluster, "stored", request).await else {
        panic!("it lists subscriptions")
    };
    assert!(
        page.subscriptions
            .iter()
            .map(|one| &one.filter)
            .eq(&filters[1..])
    );
    assert_eq!(
        respond(&cluster, NodeRequestKind::Serves).await,
        NodeResponse::Absent
    );

    let (client_id, through) = ("stored".to_owned(), None);
    let dropped = ask(
        cluster.frontend(A),
        StoredRequest::DropQueued { client_id, through },
    )
    .await;
    assert!(
        matches!(dropped, StoredResponse::Dropped { dropped: 1, .. }),
        "{dropped:?}"
    );
    let deleted = respond_about(&cluster, "stored", ClientRequest::DeleteSession).await;
    assert_eq!(deleted, NodeResponse::Done);
    let again = cluster
        .device(B)
        .await
        .hello(&Hello::persistent(ACME, "stored"))
        .await;
    assert!(again.reason == ReasonCode::Success && !again.session_present);

    cluster.change(&set_tenant(ACME, free_but(LimitCode::RetainedMessages, 1)));
    publisher.retain("kept", "m").await;
    let second = Message {
        retain: true,
        ..message("refused", "m", Qos::AtLeastOnce)
    };
    publisher.send_publish(second).await;
    let refusal = format!("{:?}", publisher.next().await);
    assert!(refusal.contains("retained_messages"), "{refusal}");
    cluster.stop().await;
}

#[tokio::test(start_paused = true)]
async fn a_question_about_a_tenant_that_it_does_not_serve_loads_no_routes() {
    let cluster = Cluster::with_ephemeral().await;
    let (topic, client_id) = ("t".to_owned(), None);
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(BETA)),
        kind: NodeRequestKind::Stored {
            request: StoredRequest::Receivers { topic, client_id },
        },
    };
    let response = cluster.frontend(A).respond(request).await.unwrap();
    let NodeResponse::Stored {
        response: StoredResponse::Receivers(found),
    } = response
    else {
        panic!("{response:?}")
    };
    assert!(found.is_complete && found.transient.first.is_empty());
    let (dist, beta) = (&cluster.stores(1).dist, tenant_id(BETA));
    dist.catch_up(beta).await.unwrap();
    assert!(
        dist.sessions_with_routes(beta)
            .unwrap()
            .iter()
            .all(|session| session.node.0 != A)
    );
    cluster.stop().await;
}
