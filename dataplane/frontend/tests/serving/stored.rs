//! What the control plane learns of stored messages, and how it removes them.

mod queues;
mod retained;

use tessera_frontend::Frontend;
use tessera_mqtt::Qos;
use tessera_tenancy::stored::{NodeReceivers, ReceiverList, StoredRequest, StoredResponse};
use tessera_tenancy::{NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse};

use crate::client::Hello;
use crate::harness::{ACME, BETA, Harness, tenant_id};

/// Sends a request about the tenant `acme`.
pub(crate) async fn ask(frontend: &Frontend, request: StoredRequest) -> StoredResponse {
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(ACME)),
        kind: NodeRequestKind::Stored { request },
    };
    let NodeResponse::Stored { response } = frontend.respond(request).await.unwrap() else {
        panic!("the node serves the tenant")
    };
    response
}

pub(crate) async fn receivers(frontend: &Frontend, topic: &str) -> NodeReceivers {
    let request = StoredRequest::Receivers {
        topic: topic.to_owned(),
        client_id: None,
    };
    let StoredResponse::Receivers(receivers) = ask(frontend, request).await else {
        panic!("the response names receivers")
    };
    receivers
}

/// A line for each receiver.
pub(crate) fn lines(list: &ReceiverList) -> Vec<String> {
    let lines = list.first.iter().map(|one| {
        let presence = if one.online { "online" } else { "offline" };
        let direct = one.direct.then(|| "direct".to_owned());
        let ways: Vec<_> = direct.into_iter().chain(one.groups.clone()).collect();
        format!(
            "{} {presence} {} {}",
            one.client_id,
            one.qos,
            ways.join(" ")
        )
    });
    lines.collect()
}

#[tokio::test(start_paused = true)]
async fn each_receiver_is_named_once_with_all_its_matching_subscriptions() {
    let harness = Harness::start().await;
    let mut connected = Vec::new();
    let subscriptions: [(Hello, &[(&str, Qos)]); 6] = [
        (
            Hello::new(ACME, "twice"),
            &[("a/+", Qos::AtMostOnce), ("a/#", Qos::ExactlyOnce)],
        ),
        (
            Hello::new(ACME, "../x"),
            &[("$share/g/a/b", Qos::AtLeastOnce), ("#", Qos::AtMostOnce)],
        ),
        (Hello::new(ACME, "elsewhere"), &[("a", Qos::AtLeastOnce)]),
        (Hello::new(BETA, "neighbour"), &[("#", Qos::AtLeastOnce)]),
        (
            Hello::persistent(ACME, "worker"),
            &[
                ("$share/g/a/b", Qos::AtLeastOnce),
                ("$share/h/a/#", Qos::AtMostOnce),
            ],
        ),
        (
            Hello::persistent(ACME, "z").watched(),
            &[("a/b", Qos::AtLeastOnce)],
        ),
    ];
    for (hello, filters) in subscriptions {
        let mut device = harness.connected(&hello).await;
        for (filter, qos) in filters {
            device.subscribe(filter, *qos).await;
        }
        connected.push(device);
    }
    connected
        .pop()
        .unwrap()
        .hang_up_before(&mut harness.watcher().await)
        .await;
    let mut ended = harness.connected(&Hello::persistent(ACME, "anew")).await;
    ended.subscribe("a/b", Qos::AtLeastOnce).await;
    let _anew = harness
        .connected(&Hello {
            clean: true,
            ..Hello::persistent(ACME, "anew")
        })
        .await;

    let found = receivers(&harness.frontend, "a/b").await;
    assert_eq!(
        lines(&found.transient),
        ["../x online 1 direct $share/g/a/b", "twice online 2 direct"]
    );
    assert_eq!(
        lines(&found.persistent),
        [
            "z offline 1 direct",
            "worker online 1 $share/g/a/b $share/h/a/#"
        ]
    );
    assert_eq!(
        (
            found.persistent.online,
            found.persistent.offline,
            found.groups
        ),
        (1, 1, 2)
    );
    assert!(found.is_complete);
    let nobody = NodeReceivers {
        is_complete: true,
        ..NodeReceivers::default()
    };
    assert_eq!(receivers(&harness.frontend, "$a/b").await, nobody);
}
