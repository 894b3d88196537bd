//! What nodes are told, and `?wait=applied`.

use std::time::{Duration, Instant};

use futures_util::StreamExt as _;
use reqwest::Method;
use serde_json::{Value, json};
use tessera_api::time_limits::WAIT_LIMIT;
use tessera_tenancy::{
    Change, ChangeBody, ClusterLevel, Frame, HistoryPoint, LimitCode, PushEnvelope, Revision,
    SecretKind, ServerKey, TenantStatus, TimelineId,
};

use crate::rig::{Rig, TestResponse};

const NONCE: &str = "00112233445566778899aabbccddeeff";
const SIGNATURE: &str = "x-tessera-signature";
const HEAD_SIGNATURE: &str = "x-tessera-head-signature";

/// A node's side of a stream.
pub(crate) struct Node {
    lines: futures_util::stream::BoxStream<'static, Vec<u8>>,
    buffer: Vec<u8>,
    number: u64,
    pub(crate) timeline: Option<TimelineId>,
    /// The last change that it was told.
    pub(crate) told: HistoryPoint,
}

impl Node {
    /// As a node opens it that has nothing yet (`None`, 0), or that does not know the id of its last change.
    pub(crate) async fn open(
        rig: &Rig,
        node: u64,
        timeline: Option<TimelineId>,
        after: u64,
    ) -> Self {
        Self::opened(request(rig, node, timeline, after, ""), timeline).await
    }

    /// The same node again, where it was.
    pub(crate) async fn open_again(self, rig: &Rig, node: u64) -> Self {
        let Self { timeline, told, .. } = self;
        let change = told.change.map(|id| id.to_string()).unwrap_or_default();
        let request = request(rig, node, timeline, told.revision.0, &change);
        Self::opened(request, timeline).await
    }

    async fn opened(request: reqwest::RequestBuilder, timeline: Option<TimelineId>) -> Self {
        let response = request.send().await.unwrap();
        assert_eq!(response.status().as_u16(), 200);
        let lines = response
            .bytes_stream()
            .map(|part| part.unwrap().to_vec())
            .boxed();
        Self {
            lines,
            buffer: Vec::new(),
            number: 0,
            timeline,
            told: HistoryPoint::START,
        }
    }

    /// Reads until the control plane ends the stream.
    pub(crate) async fn ended(&mut self) {
        while self.read().await {
            self.buffer.clear();
        }
    }

    /// Reads some bytes; false at the end.
    async fn read(&mut self) -> bool {
        let part = tokio::time::timeout(Duration::from_secs(60), self.lines.next()).await;
        let part = part.expect("a stream shows that it lives");
        self.buffer.extend(part.iter().flatten());
        part.is_some()
    }

    /// The next frame, its signature, nonce and number verified.
    pub(crate) async fn frame(&mut self) -> Frame {
        let end = loop {
            if let Some(end) = self.buffer.iter().position(|byte| *byte == b'\n') {
                break end;
            }
            assert!(self.read().await, "it goes on");
        };
        let line: Vec<u8> = self.buffer.drain(..=end).take(end).collect();
        let PushEnvelope {
            nonce,
            number,
            frame,
        } = Rig::push_key()
            .open(std::str::from_utf8(&line).unwrap())
            .unwrap();
        assert_eq!((nonce.as_str(), number), (NONCE, self.number));
        self.number += 1;
        if let Frame::Hello { timeline, .. } = frame {
            self.timeline = Some(timeline);
        }
        frame
    }

    /// The next frame that is not a heartbeat.
    pub(crate) async fn news(&mut self) -> Frame {
        loop {
            match self.frame().await {
                Frame::Heartbeat { .. } => {}
                frame => return frame,
            }
        }
    }

    pub(crate) async fn change(&mut self) -> Change {
        match self.news().await {
            Frame::Changes { mut changes, last } => {
                assert_eq!(changes.len(), 1);
                let change = changes.remove(0);
                self.told = HistoryPoint {
                    revision: change.revision,
                    change: last,
                };
                change
            }
            other => panic!("{other:?}"),
        }
    }

    /// Reads hello and snapshot; returns its revision and entries.
    pub(crate) async fn snapshot(&mut self) -> (Revision, Vec<Change>) {
        assert!(matches!(self.frame().await, Frame::Hello { .. }));
        let Frame::SnapshotBegin { revision, .. } = self.frame().await else {
            panic!("a snapshot begins");
        };
        let mut all = Vec::new();
        loop {
            match self.frame().await {
                Frame::Changes { changes, .. } => all.extend(changes),
                Frame::SnapshotEnd {
                    revision: end,
                    last: change,
                } => {
                    assert_eq!(end, revision);
                    self.told = HistoryPoint { revision, change };
                    return (revision, all);
                }
                other => panic!("{other:?}"),
            }
        }
    }
}

fn request(
    rig: &Rig,
    node: u64,
    timeline: Option<TimelineId>,
    after: u64,
    change: &str,
) -> reqwest::RequestBuilder {
    let timeline = timeline
        .map(|timeline| timeline.to_string())
        .unwrap_or_default();
    let target = format!(
        "/internal/v1/push?node={node}&incarnation=1&nonce={NONCE}&timeline={timeline}&after={after}&change={change}"
    );
    let signature = Rig::push_key().sign(format!("GET {target}").as_bytes());
    rig.client
        .get(format!("{}{target}", rig.url))
        .header(HEAD_SIGNATURE, &signature)
        .header(SIGNATURE, signature)
}

/// The report of a node; what `more` says stands in for its own members.
pub(crate) async fn report_with(rig: &Rig, node: &Node, number: u64, more: Value) -> TestResponse {
    let mut body = json!({"node": 7, "incarnation": 1, "number": number, "timeline": node.timeline,
        "revision": node.told.revision, "change": node.told.change, "level_max": ClusterLevel::LATEST});
    body.as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    send_report(rig, &body).await
}

async fn send_report(rig: &Rig, body: &Value) -> TestResponse {
    let call = rig.post_as_node("/internal/v1/push/applied", body.to_string());
    call.send().await
}

#[tokio::test]
async fn a_quota_change_takes_a_revision_and_is_pushed_to_the_node() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    let (revision, entries) = node.snapshot().await;
    assert_eq!((revision, entries.len()), (Revision(1), 1));

    let quotas = "/v1/platform/tenants/acme/quotas";
    let body = json!({"quotas": {"publishes_per_second": {"limit": 5}}});
    let patched = rig
        .patch(quotas, &body)
        .header("if-match", "*")
        .expect(200)
        .await;
    let change = node.change().await;
    assert_eq!(change.revision.0, patched.number("/config_revision"));
    assert_eq!(change.tenant.to_string(), tenant.id);
    let ChangeBody::Tenant(record) = change.body else {
        panic!("a tenant is told whole");
    };
    assert_eq!(record.limits.get(LimitCode::PublishesPerSecond), Some(5));
    assert_eq!(record.limits.get(LimitCode::Connections), Some(100));
}

#[tokio::test]
async fn every_kind_of_change_is_told_in_order() {
    let rig = Rig::start().await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    let (head, entries) = node.snapshot().await;
    assert_eq!((head, entries), (Revision(0), vec![]));
    let mut expected = head;
    let mut next = async |node: &mut Node| {
        expected = expected.next();
        let change = node.change().await;
        assert_eq!(change.revision, expected);
        change.body
    };

    rig.tenant("acme").await;
    assert!(matches!(next(&mut node).await, ChangeBody::Tenant(_)));
    let credentials = "/v1/tenants/acme/credentials";
    let created = rig
        .post(credentials, &json!({"username": "sensor"}))
        .expect(201)
        .await;
    let ChangeBody::Credential { id, record } = next(&mut node).await else {
        panic!("a credential");
    };
    assert_eq!(id.to_string(), created.field("/id"));
    let server = ServerKey::from_bytes([0x22; 32]);
    let digest = server.digest(created.field("/secret").as_bytes());
    assert!(
        record.secrets[0].digest.matches(&digest),
        "a node can verify the secret"
    );
    assert!(
        created
            .field("/secret")
            .starts_with(SecretKind::Device.prefix())
    );

    rig.post(&format!("{credentials}/sensor/rotate"), &json!({}))
        .expect(200)
        .await;
    let ChangeBody::Credential { record, .. } = next(&mut node).await else {
        panic!("a credential");
    };
    assert_eq!(record.secrets.len(), 2);
    assert!(record.secrets[1].digest.matches(&digest));

    rig.post("/v1/tenants/acme/suspend", &json!({}))
        .expect(200)
        .await;
    let ChangeBody::Tenant(record) = next(&mut node).await else {
        panic!("a tenant");
    };
    assert_eq!(record.status, TenantStatus::Suspended);
    rig.delete(&format!("{credentials}/sensor"))
        .expect(204)
        .await;
    assert_eq!(
        next(&mut node).await,
        ChangeBody::CredentialRemoved { id, former: None }
    );
    rig.delete("/v1/tenants/acme").expect(204).await;
    assert_eq!(next(&mut node).await, ChangeBody::TenantRemoved);
}

#[tokio::test]
async fn a_node_goes_on_where_it_was() {
    let mut rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let timeline = node.timeline.unwrap();
    rig.restart().await;
    rig.tenant("beta").await;
    let mut node = node.open_again(&rig, 7).await;
    let head = Frame::Hello {
        timeline,
        head: Revision(2),
    };
    assert_eq!(node.frame().await, head);
    assert_eq!(node.change().await.revision, Revision(2));
    assert!(matches!(
        node.frame().await,
        Frame::Heartbeat { head: Revision(2) }
    ));

    let mut ahead = Node::open(&rig, 10, Some(timeline), 3).await;
    assert_eq!(
        ahead.snapshot().await.1.len(),
        2,
        "the database was restored"
    );
    let mut without_id = Node::open(&rig, 9, Some(timeline), 2).await;
    assert_eq!(
        without_id.snapshot().await.1.len(),
        2,
        "it cannot show that it has the same history: all of it"
    );
    let mut elsewhere = Node::open(&rig, 8, Some(TimelineId::from_bytes([5; 16])), 99).await;
    assert_eq!(
        elsewhere.snapshot().await.1.len(),
        2,
        "another history: all of this one"
    );
}

#[tokio::test]
async fn a_snapshot_holds_all_in_pages() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut owner = rig.database.owner().await;
    // More than two pages of credentials, as REST would have left them.
    sqlx::query(
        "insert into credentials (tenant_id, credential_id, username)
        select tenant_id, decode(lpad(to_hex(n), 32, '0'), 'hex'), 'c' || n
        from tenants, generate_series(1, 700) n",
    )
    .execute(&mut owner)
    .await
    .unwrap();
    sqlx::query(
        "insert into credential_secrets (key_id, tenant_id, credential_id, digest, generation)
        select lpad(to_hex(row_number() over ()), 8, '0'), tenant_id, credential_id,
            decode(repeat('ab', 32), 'hex'), 1 from credentials",
    )
    .execute(&mut owner)
    .await
    .unwrap();
    let mut node = Node::open(&rig, 7, None, 0).await;
    let (revision, entries) = node.snapshot().await;
    assert_eq!(entries.len(), 701);
    assert!(entries.iter().all(|entry| entry.revision == revision));
    let mut ids: Vec<_> = entries
        .iter()
        .filter_map(|entry| match &entry.body {
            ChangeBody::Credential { id, record } => {
                assert_eq!(record.secrets.len(), 1);
                Some(id)
            }
            ChangeBody::Tenant(_)
            | ChangeBody::TenantRemoved
            | ChangeBody::CredentialRemoved { .. }
            | ChangeBody::Object { .. }
            | ChangeBody::ObjectRemoved { .. } => None,
        })
        .collect();
    ids.sort();
    ids.dedup();
    assert_eq!(ids.len(), 700);
}

#[tokio::test]
async fn waiting_ends_when_the_live_nodes_have_applied() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let nobody = rig.patch("/v1/tenants/acme?wait=applied", &json!({"plan": "pro"}));
    let nobody = nobody.expect(200).await;
    assert_eq!(
        nobody.json()["applied"],
        json!({"nodes": 0, "of": 0}),
        "there is no node"
    );

    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    assert_eq!(report_with(&rig, &node, 1, json!({})).await.status, 204);
    let applying = async {
        node.change().await;
        assert_eq!(report_with(&rig, &node, 2, json!({})).await.status, 204);
    };
    let waiting = rig.post(
        &format!("/v1/tenants/{}/suspend?wait=applied", tenant.id),
        &json!({}),
    );
    let (answer, ()) = tokio::join!(waiting.expect(200), applying);
    assert_eq!(answer.json()["applied"], json!({"nodes": 1, "of": 1}));

    let nodes = rig.get("/v1/platform/nodes").expect(200).await;
    assert_eq!(nodes.field("/data/0/id"), "7");
    assert_eq!(nodes.field("/data/0/live"), "true");
    assert_eq!(
        nodes.number("/data/0/applied_revision"),
        answer.number("/config_revision")
    );
}

#[tokio::test]
async fn waiting_for_a_node_that_does_not_apply_is_accepted_after_five_seconds() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let started = Instant::now();
    let suspend = rig.post("/v1/tenants/acme/suspend?wait=applied", &json!({}));
    let delete = rig.delete("/v1/tenants/acme?wait=applied");
    let accepted = suspend.expect(202).await;
    assert_eq!(WAIT_LIMIT, Duration::from_secs(5));
    assert!(started.elapsed() >= WAIT_LIMIT);
    assert_eq!(accepted.json()["applied"], json!({"nodes": 0, "of": 1}));
    assert_eq!(
        accepted.field("/status"),
        "suspended",
        "it is committed all the same"
    );
    let gone = delete.expect(202).await;
    assert_eq!(gone.json()["applied"], json!({"nodes": 0, "of": 1}));
    rig.get("/v1/tenants/acme").refused(404, "not_found").await;
}

#[tokio::test]
async fn what_nodes_reported_outlives_the_control_plane() {
    let mut rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, u64::MAX, None, 0).await;
    node.snapshot().await;
    report_with(&rig, &node, 1, json!({"node": u64::MAX})).await;
    let mut owner = rig.database.owner().await;
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let saved: Option<i64> = sqlx::query_scalar("select max(applied_revision) from nodes")
            .fetch_one(&mut owner)
            .await
            .unwrap();
        if saved == Some(1) {
            break;
        }
        assert!(Instant::now() < deadline, "reports are saved");
        assert!(matches!(node.frame().await, Frame::Heartbeat { .. }));
    }
    drop(node);
    rig.restart().await;
    let nodes = rig.get("/v1/platform/nodes").expect(200).await;
    assert_eq!(nodes.field("/data/0/id"), u64::MAX.to_string());
    assert_eq!(nodes.number("/data/0/applied_revision"), 1);
}

#[tokio::test]
async fn unsigned_and_malformed_requests_of_nodes_are_refused() {
    let rig = Rig::start().await;
    let good =
        format!("/internal/v1/push?node=7&incarnation=1&nonce={NONCE}&timeline=&after=0&change=");
    rig.call(Method::GET, &good)
        .refused(401, "unauthenticated")
        .await;
    rig.get(&good).refused(401, "unauthenticated").await;
    let signature = Rig::push_key().sign(format!("GET {good}").as_bytes());
    let other = good.replace("node=7", "node=8");
    rig.call(Method::GET, &other)
        .header(HEAD_SIGNATURE, &signature)
        .header(SIGNATURE, &signature)
        .refused(401, "unauthenticated")
        .await;
    let too_old = rig.call(Method::GET, &good).header(SIGNATURE, &signature);
    let too_old = too_old.refused(401, "unauthenticated").await;
    assert!(too_old.field("/detail").contains("too old"));
    for bad in [
        good.replace("after=0", "after=-1"),
        good.replace(NONCE, "short"),
        good.replace("timeline=", "timeline=xyz"),
        good.replace("&after=0", ""),
        format!("{good}&more=1"),
        format!("{good}xyz"),
        good.replace("&change=", ""),
    ] {
        let signature = Rig::push_key().sign(format!("GET {bad}").as_bytes());
        let call = rig.call(Method::GET, &bad).header(SIGNATURE, &signature);
        let call = call.header(HEAD_SIGNATURE, &signature);
        call.refused(400, "invalid_parameter").await;
    }
    let path = "/internal/v1/push/applied";
    rig.call(Method::POST, path)
        .raw("application/json", "{}")
        .refused(401, "unauthenticated")
        .await;
    rig.post_as_node(path, "{}".to_owned())
        .refused(422, "validation_failed")
        .await;
}

#[tokio::test]
async fn another_control_plane_tells_its_nodes_as_well() {
    let mut rig = Rig::start().await;
    let (first_url, database_url) = (rig.url.clone(), rig.database.url());
    let database = std::mem::replace(&mut rig.database, crate::postgres::Database::create().await);
    let second = Rig::start_at(database, database_url).await;
    let mut node = Node::open(&second, 7, None, 0).await;
    node.snapshot().await;
    assert_eq!(rig.url, first_url);
    rig.post("/v1/tenants", &json!({"slug": "acme", "plan": "free"}))
        .expect(201)
        .await;
    assert_eq!(node.change().await.revision, Revision(1));
}
