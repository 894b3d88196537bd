//! All queues of a tenant, with whole payloads: what nodes are asked, and what callers get of their responses.

use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tessera_api_types::worker::DeadLetterNote;
use tessera_tenancy::integration::{dead_letter_client_id, share_group};
use tessera_tenancy::queues::{QueueName, QueueSummary};
use tessera_tenancy::stored::{QueueEntry, StoredRequest, StoredResponse};
use tessera_tenancy::{NodeRequest, NodeRequestKind, NodeResponse, ObjectId};

use crate::clients::AnsweringNode;
use crate::integrations::body;
use crate::rig::Rig;
use crate::stored::excerpt;

const T: &str = "/v1/tenants/acme";

/// A tenant with the integration `main`, and a node on which each queue has one message, with the number 8.
struct Setup {
    rig: Rig,
    last: Arc<Mutex<Value>>,
    _node: AnsweringNode,
}

impl Setup {
    async fn start() -> Self {
        let rig = Rig::start().await;
        let mut ids = Vec::new();
        for slug in ["acme", "other"] {
            let tenant = json!({"slug": slug, "plan": "dev"});
            rig.post("/v1/tenants", &tenant).expect(201).await;
            let headers = json!({"headers": {"Authorization": "Bearer the-secret-key"}});
            let path = format!("/v1/tenants/{slug}/integrations/main");
            let created = rig.put(&path, &body("http", headers)).expect(201).await;
            ids.push(created.field("/id").parse().unwrap());
        }
        let last = Arc::<Mutex<Value>>::default();
        let noted = Arc::clone(&last);
        let answer = move |request: &NodeRequest| {
            let NodeRequestKind::Stored { request } = &request.kind else {
                return NodeResponse::Unavailable;
            };
            *noted.lock().unwrap() = json!(request);
            let response = respond(request, ids[0], ids[1]);
            NodeResponse::Stored { response }
        };
        let _node = AnsweringNode::start(&rig, 1, answer).await;
        Self { rig, last, _node }
    }

    async fn get(&self, path: &str) -> Value {
        let path = format!("{T}/{path}");
        self.rig.get(&path).expect(200).await.json()
    }

    /// The path of the queue at this place in the list.
    async fn queue(&self, place: usize) -> String {
        let list = self.get("queues").await;
        format!("queues/{}", list["data"][place]["id"].as_str().unwrap())
    }

    fn asked(&self) -> Value {
        self.last.lock().unwrap().clone()
    }
}

fn longest_filter() -> String {
    format!("$oshare/{0}/{0}", "x".repeat(1_024))
}

fn respond(request: &StoredRequest, own: ObjectId, foreign: ObjectId) -> StoredResponse {
    let session = |client_id| QueueName::Session { client_id };
    let share = |filter| QueueName::Share {
        filter,
        partition: 31,
    };
    let summary = |name| QueueSummary {
        name,
        messages: 1,
        bytes: 50,
        last_sequence: 8,
    };
    let StoredRequest::ReadQueue { queue, .. } = request else {
        let names = [
            session("..".to_owned()),
            share(longest_filter()),
            share(format!("$share/{}/t", share_group(own))),
            session(dead_letter_client_id(own)),
            session(dead_letter_client_id(foreign)),
        ];
        return StoredResponse::Queues {
            queues: names.map(summary).into(),
            next: Some(format!("31/{}", longest_filter())),
        };
    };
    match queue {
        QueueName::Session { client_id } if client_id == "none" => StoredResponse::NoSession,
        QueueName::Session { client_id } if client_id == "old" => StoredResponse::Unknown,
        _ => StoredResponse::QueueEntries {
            entries: vec![entry_in(queue)],
            next: Some(9),
        },
    }
}

fn entry_in(queue: &QueueName) -> QueueEntry {
    let mut message = excerpt("t");
    let mut note = queue.integration().map(|_| "m-q0 2000 3 annphone".into());
    if queue.has_dead_letters() {
        let text = json!({"id": "m-1", "time_ms": 2_000, "topic": "a/b", "qos": 2, "retain": true, "error": "no the-secret-key"});
        let properties = &mut message.properties.as_mut().unwrap().user_properties;
        properties.push((DeadLetterNote::PROPERTY.to_owned(), text.to_string()));
        note = Some(text.to_string());
    }
    QueueEntry {
        sequence: 8,
        message,
        retain: false,
        note,
    }
}

#[tokio::test]
async fn every_kind_of_queue_is_listed_and_its_id_leads_to_its_messages() {
    let setup = Setup::start().await;
    let list = setup.get("queues").await;
    let owners = list["data"].as_array().unwrap().iter();
    let owners =
        owners.map(|one| json!(["kind", "client_id", "filter", "integration"].map(|at| &one[at])));
    let expected = json!([
        ["session", "..", null, null],
        ["shared_subscription", null, longest_filter(), null],
        ["backlog", null, null, "main"],
        ["dead_letters", null, null, "main"],
        ["dead_letters", null, null, null],
    ]);
    assert_eq!(Value::from_iter(owners), expected);
    let cursor = list["next_cursor"].as_str().unwrap();
    setup.get(&format!("queues?cursor={cursor}")).await;
    assert_eq!(setup.asked()["after"], format!("31/{}", longest_filter()));

    let messages = format!("{}/messages", setup.queue(1).await);
    let first = setup.get(&messages).await;
    let cursor = first["next_cursor"].as_str().unwrap();
    setup.get(&format!("{messages}?cursor={cursor}")).await;
    let queue = json!({"of": "share", "filter": longest_filter(), "partition": 31});
    assert_eq!(
        setup.asked(),
        json!({"kind": "read_queue", "queue": queue, "from": 9, "limit": 50, "offset": 0})
    );
    // The last one names the session `none`.
    for id in ["x", "_w", "eDp5", "Yzpub25l"] {
        let call = setup.rig.get(&format!("{T}/queues/{id}/messages"));
        call.refused(404, "not_found").await;
    }
}

#[tokio::test]
async fn messages_of_integrations_are_shown_as_published_and_without_secrets() {
    let setup = Setup::start().await;
    let first_of = async |place| {
        let path = format!("{}/message?sequence=8", setup.queue(place).await);
        setup.get(&path).await
    };
    let (time, waiting) = ("1970-01-01T00:00:02Z", first_of(2).await);
    assert_eq!(
        json!([waiting["qos"], waiting["origin"]]),
        json!([0, {"id": "m-q0", "time": time, "username": "ann", "client_id": "phone"}])
    );
    let letter = first_of(3).await;
    let members = ["topic", "qos", "retain", "origin", "error"];
    assert_eq!(
        json!(members.map(|at| &letter[at])),
        json!(["a/b", 2, true, {"id": "m-1", "time": time}, "no [redacted]"])
    );
    assert_eq!(
        letter["user_properties"],
        json!([{"name": "n", "value": "v"}])
    );
    let by_name = setup.get("integrations/main/dead-letters/message?sequence=8");
    assert_eq!(by_name.await, letter);
    let without_owner = first_of(4).await;
    assert_eq!(without_owner["topic"], "a/b");
    assert!(!without_owner.to_string().contains("the-secret-key"));
}

#[tokio::test]
async fn a_part_of_a_queued_message_is_never_that_of_another_message_or_offset() {
    let setup = Setup::start().await;
    let (rig, path) = (&setup.rig, "client/queue/message?client_id=");
    setup.get(&format!("{path}..&sequence=8&offset=5")).await;
    let queue = json!({"of": "session", "client_id": ".."});
    assert_eq!(
        setup.asked(),
        json!({"kind": "read_queue", "queue": queue, "from": 8, "limit": 1, "offset": 5})
    );
    for (rest, status, code) in [
        ("..&sequence=7", 404, "not_found"),
        ("none&sequence=8", 404, "not_found"),
        ("..", 400, "invalid_parameter"),
        ("..&sequence=8&offset=-1", 400, "invalid_parameter"),
        ("old&sequence=8", 409, "upgrade_needed"),
    ] {
        let call = rig.get(&format!("{T}/{path}{rest}"));
        call.refused(status, code).await;
    }
}
