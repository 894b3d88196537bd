//! Any node tells what was stored through another, and each receiver has one place in their responses.

use tessera_mqtt::Qos;
use tessera_tenancy::stored::{StoredRequest, StoredResponse};

use super::nodes::{Cluster, NODES};
use crate::client::Hello;
use crate::harness::ACME;
use crate::stored::{ask, lines, receivers};

#[tokio::test(start_paused = true)]
async fn every_node_sees_stored_messages_and_can_drop_them() {
    let cluster = Cluster::start().await;
    let mut member = cluster.connected(1, &Hello::new(ACME, "member")).await;
    member
        .subscribe_all(&["t", "$share/g/t"].map(str::to_owned), Qos::AtLeastOnce)
        .await;
    let mut plain = cluster.connected(2, &Hello::new(ACME, "plain")).await;
    plain.subscribe("t", Qos::AtMostOnce).await;
    let mut stored = cluster
        .connected(3, &Hello::persistent(ACME, "stored"))
        .await;
    stored.subscribe("t", Qos::AtLeastOnce).await;
    let mut publisher = cluster.connected(1, &Hello::new(ACME, "publisher")).await;
    publisher.retain("t", "m").await;

    let transient: [&[&str]; 3] = [
        &["member online 1 direct $share/g/t"],
        &["plain online 0 direct"],
        &[],
    ];
    for (node, transient) in NODES.into_iter().zip(transient) {
        let frontend = cluster.frontend(node);
        let found = receivers(frontend, "t").await;
        assert_eq!(lines(&found.transient), transient);
        assert_eq!(
            (lines(&found.persistent), found.groups),
            (vec!["stored online 1 direct".to_owned()], 1)
        );
        let retained = ask(
            frontend,
            StoredRequest::GetRetained {
                topic: "t".to_owned(),
                offset: 0,
            },
        )
        .await;
        assert!(
            matches!(&retained, StoredResponse::Retained { messages, .. } if messages.len() == 1),
            "{retained:?}"
        );
        let queue = ask(
            frontend,
            StoredRequest::ListQueue {
                client_id: "stored".to_owned(),
                from: 0,
                limit: 5,
            },
        )
        .await;
        assert!(
            matches!(&queue, StoredResponse::Queue { messages, .. } if messages.len() == 1),
            "{queue:?}"
        );
    }

    let dropping = StoredRequest::DropQueued {
        client_id: "stored".to_owned(),
        through: None,
    };
    let dropped = StoredResponse::Dropped {
        dropped: 1,
        remaining: 0,
        more: false,
    };
    assert_eq!(ask(cluster.frontend(2), dropping).await, dropped);
    cluster.stop().await;
}
