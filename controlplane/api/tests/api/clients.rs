//! The clients of a tenant, as nodes tell them.

use std::sync::atomic::{AtomicU64, Ordering};

use reqwest::{Client, Method};
use tessera_tenancy::{
    ClientPage, ClientRequest, ClientState, ClusterLevel, ConfigReport, Incarnation, NodeId,
    NodeRequest, NodeRequestKind, NodeResponse, Presence, RequestBatch, RequestPoll,
    ResponseEnvelope, Revision, client_order,
};
use tokio::task::JoinHandle;

use crate::rig::Rig;

/// A node that fetches requests and answers them, until it is dropped.
pub(crate) struct AnsweringNode(JoinHandle<()>);

impl Drop for AnsweringNode {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl AnsweringNode {
    pub(crate) async fn start(
        rig: &Rig,
        node: u64,
        answer: impl Fn(&NodeRequest) -> NodeResponse + Send + Sync + 'static,
    ) -> Self {
        Self::start_between(rig, rig, node, answer).await
    }

    /// One that polls one control plane, and sends its responses to another.
    pub(crate) async fn start_between(
        polled: &Rig,
        answered: &Rig,
        node: u64,
        answer: impl Fn(&NodeRequest) -> NodeResponse + Send + Sync + 'static,
    ) -> Self {
        be_live(polled, node, Some(ClusterLevel::LATEST)).await;
        let (client, urls) = (
            polled.client.clone(),
            [polled.url.clone(), answered.url.clone()],
        );
        let answering = Self(tokio::spawn(async move {
            loop {
                respond(&client, [&urls[0], &urls[1]], node, &answer).await;
            }
        }));
        answering.staying_live(polled, node)
    }

    /// The same node, which also reports every second. Otherwise it counts as live for ten seconds only.
    fn staying_live(self, rig: &Rig, node: u64) -> Self {
        let (client, url) = (rig.client.clone(), rig.url.clone());
        Self(tokio::spawn(async move {
            let _answering = self;
            let mut seconds = tokio::time::interval(std::time::Duration::from_secs(1));
            loop {
                seconds.tick().await;
                report_level(&client, &url, node, Some(ClusterLevel::LATEST)).await;
            }
        }))
    }

    /// One that has no clients.
    pub(crate) async fn without_clients(rig: &Rig) -> Self {
        Self::start(rig, 1, answer_from(Vec::new())).await
    }
}

/// The control plane hears of a node.
pub(crate) async fn be_live(rig: &Rig, node: u64, level_max: Option<ClusterLevel>) {
    report_level(&rig.client, &rig.url, node, level_max).await;
}

async fn report_level(client: &Client, url: &str, node: u64, level_max: Option<ClusterLevel>) {
    // With the same number, the former report would return whenever the control plane reads it from the database.
    static NEXT_NUMBER: AtomicU64 = AtomicU64::new(1);
    let report = ConfigReport {
        node: NodeId(node),
        incarnation: Incarnation(1),
        number: Some(NEXT_NUMBER.fetch_add(1, Ordering::Relaxed)),
        timeline: None,
        revision: Revision(0),
        change: None,
        problem: None,
        level_max,
    };
    let url = format!("{url}/internal/v1/push/applied");
    let body = serde_json::to_string(&report).unwrap();
    assert_eq!(signed(client, &url, body).await.status().as_u16(), 204);
}

/// Polls until requests come, and responds to them.
async fn respond(
    client: &Client,
    [polled, answered]: [&str; 2],
    node: u64,
    answer: impl Fn(&NodeRequest) -> NodeResponse,
) {
    let requests = next_requests(client, polled, node).await;
    respond_to(client, answered, node, requests, answer).await;
}

pub(crate) async fn next_requests(client: &Client, url: &str, node: u64) -> Vec<NodeRequest> {
    let mut requests = Vec::new();
    while requests.is_empty() {
        requests = fetch(client, url, node).await;
    }
    requests
}

pub(crate) async fn respond_to(
    client: &Client,
    url: &str,
    node: u64,
    requests: Vec<NodeRequest>,
    answer: impl Fn(&NodeRequest) -> NodeResponse,
) {
    let answers = format!("{url}/internal/v1/answers");
    for request in requests {
        let envelope = ResponseEnvelope {
            node: NodeId(node),
            request_id: request.id,
            response: answer(&request),
        };
        let body = serde_json::to_string(&envelope).unwrap();
        assert_eq!(signed(client, &answers, body).await.status().as_u16(), 204);
    }
}

async fn fetch(client: &Client, url: &str, node: u64) -> Vec<NodeRequest> {
    let call = RequestPoll {
        node: NodeId(node),
        nonce: "n".to_owned(),
    };
    let url = format!("{url}/internal/v1/questions");
    let answer = signed(client, &url, serde_json::to_string(&call).unwrap()).await;
    let signature = answer.headers()["x-tessera-signature"].clone();
    let body = answer.bytes().await.unwrap();
    assert!(Rig::push_key().verifies(&body, signature.to_str().unwrap()));
    let batch: RequestBatch = serde_json::from_slice(&body).unwrap();
    assert_eq!(batch.nonce, call.nonce);
    batch.requests
}

async fn signed(client: &Client, url: &str, body: String) -> reqwest::Response {
    let (key, url) = (Rig::push_key(), reqwest::Url::parse(url).unwrap());
    let request = client
        .post(url.clone())
        .header(
            "x-tessera-head-signature",
            key.sign_head("POST", url.path()),
        )
        .header("x-tessera-signature", key.sign(body.as_bytes()));
    request.body(body).send().await.unwrap()
}

fn state(client_id: &str, presence: Presence) -> ClientState {
    ClientState {
        client_id: client_id.to_owned(),
        username: Some("sensor".to_owned()),
        presence,
        session_expiry_seconds: 60,
        subscriptions: 2,
        queued_messages: 3,
    }
}

pub(crate) fn connected(client_id: &str) -> ClientState {
    let protocol = "5".to_owned();
    state(
        client_id,
        Presence::Here {
            since_ms: 1_000,
            protocol,
            address: [192, 0, 2, 7].into(),
        },
    )
}

pub(crate) fn offline(client_id: &str) -> ClientState {
    let presence = Presence::Offline {
        since_ms: Some(1_000),
        expires_ms: Some(61_000),
    };
    state(client_id, presence)
}

/// Answers as a node does that has these clients, in the order of lists.
pub(crate) fn answer_from(
    clients: Vec<ClientState>,
) -> impl Fn(&NodeRequest) -> NodeResponse + Send + 'static {
    move |request| {
        let (chosen, max): (Vec<_>, _) = match &request.kind {
            NodeRequestKind::Client {
                client_id,
                request: ClientRequest::Describe,
            } => {
                let is_it = |client: &&ClientState| client.client_id == *client_id;
                (clients.iter().filter(is_it).collect(), 1)
            }
            NodeRequestKind::Clients { after, limit } => (
                clients_after(&clients, after.as_deref()).collect(),
                *limit as usize,
            ),
            NodeRequestKind::FindClients {
                after,
                limit,
                filter,
            } => {
                let next = clients_after(&clients, after.as_deref());
                (
                    next.filter(|client| filter.matches(client)).collect(),
                    *limit as usize,
                )
            }
            NodeRequestKind::ConnectedCredentials { .. } => {
                return NodeResponse::ConnectedCredentials {
                    credentials: Vec::new(),
                };
            }
            NodeRequestKind::Client {
                request: ClientRequest::Subscriptions { .. },
                ..
            } => return NodeResponse::Absent,
            NodeRequestKind::Client { .. }
            | NodeRequestKind::Serves
            | NodeRequestKind::TryLogin { .. }
            | NodeRequestKind::KeepsSessions => return NodeResponse::Done,
            NodeRequestKind::Cluster { .. } => return NodeResponse::Absent,
            NodeRequestKind::Events { .. }
            | NodeRequestKind::Stored { .. }
            | NodeRequestKind::Backlog { .. }
            | NodeRequestKind::Backlogs { .. }
            | NodeRequestKind::Undelivered
            | NodeRequestKind::SubscribeIntegration(_)
            | NodeRequestKind::Backup { .. }
            | NodeRequestKind::Publish(_)
            | NodeRequestKind::WriteRetained(_)
            | NodeRequestKind::Diagnosis { .. }
            | NodeRequestKind::Unknown => {
                return NodeResponse::Unavailable;
            }
        };
        NodeResponse::Clients(ClientPage {
            more: chosen.len() > max,
            clients: chosen.into_iter().take(max).cloned().collect(),
            examined_until: None,
        })
    }
}

fn clients_after<'a>(
    clients: &'a [ClientState],
    after: Option<&str>,
) -> std::slice::Iter<'a, ClientState> {
    let after = client_order(after.unwrap_or_default());
    let first = clients.partition_point(|client| client_order(&client.client_id) <= after);
    clients[first..].iter()
}

#[tokio::test]
async fn the_nodes_answers_are_one_list_with_pages() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let one = vec![offline("a"), connected("b"), offline("aa")];
    let other = vec![connected("a"), offline("b"), connected("c"), offline("aa")];
    let _one = AnsweringNode::start(&rig, 1, answer_from(one)).await;
    let _other = AnsweringNode::start(&rig, 2, answer_from(other)).await;
    let (mut path, mut found) = ("/v1/tenants/acme/clients?limit=3".to_owned(), Vec::new());
    loop {
        let page = rig.get(&path).expect(200).await.json();
        assert_eq!(page["nodes_missing"], 0);
        for client in page["data"].as_array().unwrap() {
            let (id, node) = (client["client_id"].clone(), client["node"].clone());
            found.push((id, node));
        }
        let Some(cursor) = page["next_cursor"].as_str() else {
            break;
        };
        path = format!("/v1/tenants/acme/clients?limit=3&cursor={cursor}");
    }
    let expected = [
        ("a", Some("2")),
        ("b", Some("1")),
        ("c", Some("2")),
        ("aa", None),
    ];
    assert_eq!(found, expected.map(|(id, node)| (id.into(), node.into())));

    let client = rig.get("/v1/tenants/acme/clients/aa").expect(200).await;
    assert_eq!(
        (client.field("/online"), client.field("/since")),
        ("false".into(), "1970-01-01T00:00:01Z".into())
    );
    assert_eq!(client.field("/expires_at"), "1970-01-01T00:01:01Z");
    let absent = rig.get("/v1/tenants/acme/clients/x%2Fy");
    absent.refused(404, "not_found").await;
}

#[tokio::test]
async fn the_node_with_the_connection_gets_the_request() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let (sender, mut received) = tokio::sync::mpsc::unbounded_channel();
    let noted = |node, clients| {
        let (answer, sender) = (answer_from(clients), sender.clone());
        move |request: &NodeRequest| {
            if let NodeRequestKind::Client {
                client_id,
                request: of_client,
            } = &request.kind
                && *of_client != ClientRequest::Describe
            {
                let tenant = request.tenant.unwrap().to_string();
                let noted = (node, tenant, client_id.clone(), of_client.clone());
                sender.send(noted).unwrap();
            }
            answer(request)
        }
    };
    let stored = noted(1, vec![offline("a"), offline("b")]);
    let _stored = AnsweringNode::start(&rig, 1, stored).await;
    let _connected = AnsweringNode::start(&rig, 2, noted(2, vec![connected("a")])).await;
    let path = "/v1/tenants/acme/clients";
    for (below, requested) in [
        ("a/connection", Some((2, "a", ClientRequest::Disconnect))),
        ("b/connection", None),
        ("a", Some((2, "a", ClientRequest::DeleteSession))),
        ("b", Some((1, "b", ClientRequest::DeleteSession))),
    ] {
        rig.delete(&format!("{path}/{below}")).expect(204).await;
        let expected = requested
            .map(|(node, client, request)| (node, acme.id.clone(), client.to_owned(), request));
        assert_eq!(received.try_recv().ok(), expected, "{below}");
    }
    let absent = rig.delete(&format!("{path}/c"));
    absent.refused(404, "not_found").await;
}

#[tokio::test]
async fn a_node_that_has_just_started_is_waited_for() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    be_live(&rig, 1, Some(ClusterLevel::LATEST)).await;
    be_live(&rig, 2, Some(ClusterLevel::LATEST)).await;
    // The second node polls for the first time after the first one has responded.
    let one_after_the_other = async {
        respond(
            &rig.client,
            [&rig.url; 2].map(String::as_str),
            1,
            answer_from(vec![offline("a")]),
        )
        .await;
        respond(
            &rig.client,
            [&rig.url; 2].map(String::as_str),
            2,
            answer_from(vec![connected("a")]),
        )
        .await;
    };
    let client = rig.get("/v1/tenants/acme/clients/a").expect(200);
    let (client, ()) = tokio::join!(client, one_after_the_other);
    assert_eq!(client.field("/node"), "2");
}

#[tokio::test]
async fn an_incomplete_answer_says_so_and_none_is_refused() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let path = "/v1/tenants/acme/clients";
    rig.get(path).refused(503, "nodes_unavailable").await;
    // An older node, which fetches no requests.
    be_live(&rig, 2, None).await;
    rig.get(path).refused(503, "nodes_unavailable").await;
    let node = AnsweringNode::start(&rig, 1, answer_from(vec![connected("a")])).await;
    let page = rig.get(path).expect(200).await;
    assert_eq!(
        (
            page.number("/nodes_missing"),
            page.field("/data/0/client_id")
        ),
        (1, "a".into())
    );
    rig.get(&format!("{path}/a")).expect(200).await;
    for unknown in ["b", "b/subscriptions"] {
        let unknown = rig.get(&format!("{path}/{unknown}"));
        unknown.refused(503, "nodes_unavailable").await;
    }
    drop(node);
}

#[tokio::test]
async fn nobody_fetches_requests_without_the_key_of_the_nodes() {
    let rig = Rig::start().await;
    for path in ["/internal/v1/questions", "/internal/v1/answers"] {
        let call = rig
            .call(Method::POST, path)
            .header(
                "x-tessera-head-signature",
                &Rig::push_key().sign_head("POST", path),
            )
            .header("x-tessera-signature", "00");
        call.refused(401, "unauthenticated").await;
    }
}

#[tokio::test]
async fn names_that_no_path_can_hold_are_given_in_the_query() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let (sender, mut received) = tokio::sync::mpsc::unbounded_channel();
    let answer = answer_from([".", "..", "a/ +%ü"].map(connected).into());
    let noting = move |request: &NodeRequest| {
        if let NodeRequestKind::Client {
            client_id,
            request: of_client,
        } = &request.kind
            && *of_client != ClientRequest::Describe
        {
            sender.send((client_id.clone(), of_client.clone())).unwrap();
        }
        answer(request)
    };
    let _node = AnsweringNode::start(&rig, 1, noting).await;
    let path = "/v1/tenants/acme/client";
    for (client_id, encoded) in [(".", "."), ("..", ".."), ("a/ +%ü", "a/+%2B%25%C3%BC")] {
        let shown = rig
            .get(&format!("{path}?client_id={encoded}"))
            .expect(200)
            .await;
        assert_eq!(shown.field("/client_id"), client_id);
        let filter = "..".to_owned();
        for (below, request) in [
            (
                "/subscription?filter=..&",
                ClientRequest::Unsubscribe { filter },
            ),
            ("/connection?", ClientRequest::Disconnect),
            ("?", ClientRequest::DeleteSession),
        ] {
            rig.delete(&format!("{path}{below}client_id={encoded}"))
                .expect(204)
                .await;
            assert_eq!(
                received.try_recv().unwrap(),
                (client_id.to_owned(), request)
            );
        }
    }
    for query in ["", "?client_id=", "?client_id=.&client_id=.."] {
        let refused = rig.delete(&format!("{path}{query}"));
        refused.refused(400, "invalid_parameter").await;
    }
    let absent = rig.get(&format!("{path}?client_id=nobody"));
    assert_eq!(
        absent.refused(404, "not_found").await.field("/instance"),
        path
    );
    assert!(received.is_empty());
}
