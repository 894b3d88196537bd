//! Retained messages, queues and receivers: what nodes are asked, and what callers get of their responses.

use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tessera_tenancy::stored::{
    MessageExcerpt, NodeReceivers, Receiver, ReceiverList, ShownBytes, ShownProperties,
    StoredRequest, StoredResponse, TopicLevel,
};
use tessera_tenancy::{NodeRequest, NodeRequestKind, NodeResponse, PublishOutcome};

use crate::clients::{AnsweringNode, answer_from, connected, offline};
use crate::rig::Rig;

const T: &str = "/v1/tenants/acme";
/// The topic `a/ ?&%水` in a query.
const ODD: &str = "a/+%3F%26%25%E6%B0%B4";

pub(crate) fn excerpt(topic: &str) -> MessageExcerpt {
    MessageExcerpt {
        topic: topic.to_owned(),
        qos: 1,
        size: 9,
        payload: ShownBytes::of(b"\0\xff"),
        next_offset: Some(2),
        version: 7,
        stored_at_ms: 1_000,
        expires_at_ms: None,
        properties: Some(ShownProperties {
            content_type: Some("image/png".to_owned()),
            user_properties: vec![("n".to_owned(), "v".to_owned())],
            ..ShownProperties::default()
        }),
    }
}

/// Responds as a node that has two pages of everything, but nothing for the topic or client `none`.
pub(crate) fn respond(request: &StoredRequest) -> NodeResponse {
    let next = |from: &Option<String>| from.is_none().then(|| "next/水".to_owned());
    let response = match request {
        StoredRequest::ListRetained { from, .. } => StoredResponse::Retained {
            messages: vec![excerpt("t")],
            next: next(from),
        },
        StoredRequest::ListRetainedLevels { from, .. } => StoredResponse::RetainedLevels {
            levels: vec![TopicLevel {
                name: "b".to_owned(),
                has_message: true,
                has_children: false,
            }],
            next: next(from),
        },
        StoredRequest::GetRetained { topic, .. } => {
            let messages = (topic != "none")
                .then(|| excerpt(topic))
                .into_iter()
                .collect();
            StoredResponse::Retained {
                messages,
                next: None,
            }
        }
        StoredRequest::PurgeRetained { from, .. } => StoredResponse::Purged {
            count: 3,
            next: next(from),
        },
        StoredRequest::ListQueue { client_id, .. }
        | StoredRequest::DropQueued { client_id, .. }
            if client_id == "none" =>
        {
            StoredResponse::NoSession
        }
        StoredRequest::ListQueue { from, .. } => StoredResponse::Queue {
            messages: vec![(*from, excerpt("t"))],
            next: (*from == 0).then_some(8),
        },
        StoredRequest::DropQueued { .. } => StoredResponse::Dropped {
            dropped: 1,
            remaining: 2,
            more: true,
        },
        StoredRequest::ListQueues { .. } | StoredRequest::ReadQueue { .. } => {
            StoredResponse::NoSession
        }
        StoredRequest::Receivers { .. } | StoredRequest::Unknown => {
            return NodeResponse::Unavailable;
        }
    };
    NodeResponse::Stored { response }
}

/// A control plane with the tenant `acme` and one node.
struct Setup {
    rig: Rig,
    last: Arc<Mutex<Value>>,
    _node: AnsweringNode,
}

impl Setup {
    async fn start() -> Self {
        let rig = Rig::start().await;
        rig.tenant("acme").await;
        let last = Arc::<Mutex<Value>>::default();
        let (noted, about_clients) = (
            Arc::clone(&last),
            answer_from(vec![offline("none"), offline("..")]),
        );
        let answer = move |request: &NodeRequest| {
            *noted.lock().unwrap() = json!(request.kind);
            match &request.kind {
                NodeRequestKind::Stored { request } => respond(request),
                NodeRequestKind::Publish(_) | NodeRequestKind::WriteRetained(_) => {
                    NodeResponse::Published {
                        results: Ok(vec![Ok(PublishOutcome::Accepted)]),
                    }
                }
                _ => about_clients(request),
            }
        };
        let _node = AnsweringNode::start(&rig, 1, answer).await;
        Self { rig, last, _node }
    }

    /// The last request that the node got.
    fn asked(&self) -> Value {
        self.last.lock().unwrap().clone()
    }
}

#[tokio::test]
async fn levels_of_retained_topics_are_read_in_pages() {
    let setup = Setup::start().await;
    let rig = &setup.rig;
    let levels = format!("{T}/retained/levels?topic_prefix=a/");
    let first = rig.get(&levels).expect(200).await;
    assert_eq!(
        first.json()["data"],
        json!([{"name": "b", "topic": "a/b", "has_message": true, "has_children": false}])
    );
    let cursor = first.field("/next_cursor");
    rig.get(&format!("{levels}&cursor={cursor}"))
        .expect(200)
        .await;
    assert_eq!(
        setup.asked()["request"],
        json!({"kind": "list_retained_levels", "prefix": "a/", "from": "next/水", "limit": 50})
    );
    rig.get(&format!("{T}/retained/levels?cursor={cursor}"))
        .refused(400, "invalid_cursor")
        .await;
}

#[tokio::test]
async fn retained_messages_are_read_in_pages_and_the_first_read_is_audited() {
    let setup = Setup::start().await;
    let rig = &setup.rig;
    let first = rig.get(&format!("{T}/retained")).expect(200).await;
    assert_eq!(
        setup.asked()["request"],
        json!({"kind": "list_retained", "filter": "#", "from": null, "limit": 50})
    );
    let shown = json!({"topic": "t", "qos": 1, "size": 9, "payload_base64": "AP8=", "next_offset": 2, "version": "7",
        "stored_at": "1970-01-01T00:00:01Z", "expires_at": null, "content_type": "image/png",
        "user_properties": [{"name": "n", "value": "v"}]});
    assert_eq!(first.json()["data"], json!([shown]));
    let next = format!("{T}/retained?cursor={}", first.field("/next_cursor"));
    assert_eq!(
        rig.get(&next).expect(200).await.json()["next_cursor"],
        Value::Null
    );
    assert_eq!(setup.asked()["request"]["from"], "next/水");
    rig.get(&format!("{next}&filter=a"))
        .refused(400, "invalid_cursor")
        .await;

    let message = format!("{T}/retained/message");
    rig.get(&format!("{message}?topic={ODD}&offset=5"))
        .expect(200)
        .await;
    assert_eq!(
        setup.asked()["request"],
        json!({"kind": "get_retained", "topic": "a/ ?&%水", "offset": 5})
    );
    rig.get(&format!("{message}?topic=none"))
        .refused(404, "not_found")
        .await;
    let long = format!("retained/message?topic={}", "a".repeat(1_025));
    for wrong in [
        "retained?filter=",
        "retained?filter=a%23",
        "retained?filter=$share/g/a",
        "retained?limit=501",
        "retained/levels?topic_prefix=a",
        "retained/levels?topic_prefix=%2B/",
        "retained/levels?topic_prefix=%00/",
        "retained/message",
        "retained/message?topic=a/%2B",
        "retained/message?topic=a%00",
        "retained/message?topic=a&offset=-1",
        &long,
        "receivers",
        "receivers?topic=%23",
    ] {
        rig.get(&format!("{T}/{wrong}"))
            .refused(400, "invalid_parameter")
            .await;
    }
    let log = rig
        .get(&format!("{T}/audit-log?resource=payloads"))
        .expect(200)
        .await
        .json();
    let operations: Vec<_> = log["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| &entry["operation"])
        .collect();
    assert_eq!(operations, ["list_retained_messages"]);
}

#[tokio::test]
async fn the_conditions_of_a_write_go_to_the_node_and_no_other_write_ignores_one() {
    let setup = Setup::start().await;
    let (rig, path) = (&setup.rig, format!("{T}/retained/message?topic=t"));
    assert_eq!(rig.get(&path).expect(200).await.header("etag"), "\"r7\"");
    let body = json!({"payload": "x"});
    for (call, (name, value), expected) in [
        (
            rig.put(&path, &body),
            ("If-Match", "\"r7\", W/\"r8\""),
            json!({"versions": [7]}),
        ),
        (
            rig.put(&path, &body),
            ("If-None-Match", "*"),
            json!("no_message"),
        ),
        (
            rig.patch(&path, &body),
            ("If-None-Match", "*"),
            json!("no_message"),
        ),
        (rig.delete(&path), ("If-Match", "*"), json!("any_message")),
    ] {
        call.header(name, value).expect(204).await;
        assert_eq!(setup.asked()["expected"], expected);
    }
    for (call, name) in [
        (rig.delete(&path), "If-None-Match"),
        (
            rig.post(
                &format!("{T}/messages"),
                &json!({"topic": "t", "payload": "x"}),
            ),
            "If-Match",
        ),
        (rig.delete(&format!("{T}/clients/none")), "If-Match"),
    ] {
        call.header(name, if name == "If-Match" { "\"r7\"" } else { "*" })
            .refused(400, "malformed_request")
            .await;
    }
}

#[tokio::test]
async fn retained_messages_are_set_and_deleted_by_publishes_and_purged_in_steps() {
    let setup = Setup::start().await;
    let rig = &setup.rig;
    let path = format!("{T}/retained/message?topic={ODD}");
    rig.put(&path, &json!({"payload_base64": "AP8=", "qos": 2}))
        .expect(204)
        .await;
    assert_eq!(
        setup.asked()["messages"],
        json!([{"topic": "a/ ?&%水", "payload_base64": "AP8=", "qos": 2, "retain": true}])
    );
    assert!(setup.asked()["idempotency_key"].is_string());
    rig.delete(&path).expect(204).await;
    assert_eq!(
        setup.asked()["messages"],
        json!([{"topic": "a/ ?&%水", "payload": "", "retain": true}])
    );
    rig.delete(&format!("{T}/retained/message?topic=none"))
        .refused(404, "not_found")
        .await;
    rig.put(&path, &json!({"payload": ""}))
        .refused(422, "validation_failed")
        .await;
    rig.put(&format!("{path}%23"), &json!({"payload": "p"}))
        .refused(400, "invalid_parameter")
        .await;

    let purge = format!("{T}/retained/purge");
    let first = rig
        .post(&purge, &json!({"filter": "a/#"}))
        .expect(200)
        .await;
    assert_eq!(
        (first.number("/count"), first.field("/more")),
        (3, "true".to_owned())
    );
    let mut next = json!({"filter": "a/#", "cursor": first.field("/next_cursor")});
    let last = rig.post(&purge, &next).expect(200).await.json();
    assert_eq!(
        last,
        json!({"count": 3, "more": false, "next_cursor": null})
    );
    assert_eq!(
        setup.asked()["request"],
        json!({"kind": "purge_retained", "filter": "a/#", "from": "next/水", "dry_run": false})
    );
    next["dry_run"] = true.into();
    rig.post(&purge, &next).refused(400, "invalid_cursor").await;
    for wrong in [
        json!({}),
        json!({"filter": ""}),
        json!({"filter": "#/a"}),
        json!({"filter": "a\0"}),
    ] {
        let refused = rig
            .post(&purge, &wrong)
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), "/filter");
    }
}

#[tokio::test]
async fn a_queue_is_listed_and_dropped_whatever_its_client_is_called() {
    let setup = Setup::start().await;
    let rig = &setup.rig;
    let path = format!("{T}/client/queue?client_id=..");
    let first = rig.get(&path).expect(200).await;
    let last = rig
        .get(&format!("{path}&cursor={}", first.field("/next_cursor")))
        .expect(200)
        .await;
    assert_eq!(
        (last.number("/data/0/sequence"), last.field("/data/0/topic")),
        (8, "t".to_owned())
    );
    let dropped = rig
        .delete(&format!("{path}&through=8"))
        .expect(200)
        .await
        .json();
    assert_eq!(dropped, json!({"dropped": 1, "remaining": 2, "more": true}));
    assert_eq!(
        setup.asked()["request"],
        json!({"kind": "drop_queued", "client_id": "..", "through": 8})
    );
    rig.delete(&format!("{path}&through=18446744073709551616"))
        .refused(400, "invalid_parameter")
        .await;
    for client in ["none", "a%00"] {
        let path = format!("{T}/clients/{client}/queue");
        rig.get(&path).refused(404, "not_found").await;
        rig.delete(&path).refused(404, "not_found").await;
    }
}

#[tokio::test]
async fn the_receivers_of_all_nodes_count_once_and_the_node_with_the_connection_drops() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let path = format!("{T}/receivers?topic=t");
    for path in [&path, &format!("{T}/retained")] {
        rig.get(path).refused(503, "nodes_unavailable").await;
    }
    let list = |client_id: &str, online| {
        let mut list = ReceiverList::default();
        list.push(Receiver {
            client_id: client_id.to_owned(),
            online,
            qos: 1,
            direct: true,
            groups: Vec::new(),
        });
        list
    };
    let mut nodes = Vec::new();
    for (node, own, state) in [(1, "one", offline("c")), (2, "two", connected("c"))] {
        let receivers = NodeReceivers {
            persistent: list("stored", false),
            transient: list(own, true),
            groups: 1,
            is_complete: true,
        };
        let about_clients = answer_from(vec![state]);
        let answer = move |request: &NodeRequest| {
            let response = match &request.kind {
                NodeRequestKind::Stored {
                    request: StoredRequest::Receivers { .. },
                } => StoredResponse::Receivers(receivers.clone()),
                NodeRequestKind::Stored { .. } => StoredResponse::Dropped {
                    dropped: node,
                    remaining: 0,
                    more: false,
                },
                _ => return about_clients(request),
            };
            NodeResponse::Stored { response }
        };
        nodes.push(AnsweringNode::start(&rig, node, answer).await);
    }
    assert_eq!(
        rig.delete(&format!("{T}/clients/c/queue"))
            .expect(200)
            .await
            .number("/dropped"),
        2
    );
    nodes.push(AnsweringNode::start(&rig, 3, |_| NodeResponse::Absent).await);
    nodes.push(AnsweringNode::start(&rig, 4, |_| NodeResponse::Unavailable).await);
    let one = |client_id, online| json!({"client_id": client_id, "online": online, "qos": 1, "direct": true, "groups": []});
    let expected = json!({"clients": 3, "online": 2, "offline": 1, "groups": 1, "complete": true, "nodes_missing": 1,
        "data": [one("one", true), one("two", true), one("stored", false)]});
    assert_eq!(rig.get(&path).expect(200).await.json(), expected);
    drop(nodes);
}
