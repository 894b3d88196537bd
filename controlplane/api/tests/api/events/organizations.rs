//! The stream of an organization, and each customer's share of all streams.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use tessera_tenancy::event_request::EventResponse;

use super::{Log, LogNode, cursor, event_node};
use crate::clients::AnsweringNode;
use crate::rig::{Organization, Rig};
use crate::streams::TestStream;

const STREAM: &str = "/v1/organizations/corp/events/stream";

/// A node with a log for each tenant, by its id.
struct Logs {
    logs: Arc<Mutex<HashMap<String, Log>>>,
    _node: AnsweringNode,
}

impl Logs {
    async fn start(rig: &Rig) -> Self {
        let logs = Arc::<Mutex<HashMap<String, Log>>>::default();
        let shared = Arc::clone(&logs);
        let _node = event_node(rig, 1, move |tenant, request| {
            shared
                .lock()
                .unwrap()
                .entry(tenant.to_string())
                .or_default()
                .respond(request)
        })
        .await;
        Self { logs, _node }
    }

    /// Creates a tenant whose log has the one event after `gone`. Returns its id.
    async fn add(&self, rig: &Rig, organization: &Organization, gone: u64) -> String {
        let id = rig
            .tenant_of(organization, &format!("from-{gone}"))
            .await
            .id;
        self.change(&id, |log| (log.gone, log.end) = (gone, gone + 1));
        id
    }

    fn change(&self, tenant: &str, change: impl FnOnce(&mut Log)) {
        change(
            self.logs
                .lock()
                .unwrap()
                .entry(tenant.to_owned())
                .or_default(),
        );
    }
}

/// The sorted ids of the next events, and the cursor after them.
async fn take(stream: &mut TestStream, count: usize) -> (Vec<String>, String) {
    let mut ids = Vec::new();
    loop {
        let frame = stream.next_frame().await.unwrap();
        if let Some(id) = frame.data["id"].as_str() {
            assert_eq!(frame.data["cursor"].as_str(), frame.id.as_deref());
            ids.push(id.to_owned());
        }
        if ids.len() == count {
            ids.sort();
            return (ids, frame.id.unwrap());
        }
    }
}

#[tokio::test]
async fn a_stream_has_all_tenants_and_resumes_after_any_event() {
    let rig = Rig::start().await;
    let (corp, logs) = (rig.organization("corp").await, Logs::start(&rig).await);
    let (one, two) = (
        logs.add(&rig, &corp, 10).await,
        logs.add(&rig, &corp, 20).await,
    );
    let mut stream = rig.stream(&corp.key, STREAM, None).await;
    let (_, first) = take(&mut stream, 0).await;
    logs.change(&one, |log| log.end = 13);
    logs.change(&two, |log| log.end = 23);
    logs.add(&rig, &rig.organization("other").await, 90).await;
    logs.add(&rig, &corp, 30).await;
    let (all, _) = take(&mut stream, 5).await;
    assert_eq!(all, ["12", "13", "22", "23", "31"]);

    let (mut last, mut resumed) = (first.clone(), Vec::new());
    for _ in &all {
        let (ids, next) = take(&mut rig.stream(&corp.key, STREAM, Some(&last)).await, 1).await;
        resumed.extend(ids);
        last = next;
    }
    resumed.sort();
    assert_eq!(resumed, all);

    logs.change(&one, |log| log.gone = 13);
    let path = format!("{STREAM}?client_id=b&after={first}");
    let mut filtered = rig.stream(&corp.key, &path, None).await;
    assert_eq!(take(&mut filtered, 2).await.0, ["22", "dropped"]);
    for wrong in [
        format!("{STREAM}?after={}", cursor(11)),
        format!("{STREAM}?after={}", &first[..20]),
        format!("/v1/organizations/other/events/stream?after={first}"),
    ] {
        rig.get(&wrong).refused(400, "invalid_cursor").await;
    }
}

#[tokio::test]
async fn a_stream_outlasts_tenants_that_fail_or_leave_and_ends_with_its_key() {
    let rig = Rig::start().await;
    let (corp, logs) = (rig.organization("corp").await, Logs::start(&rig).await);
    let (failing, leaving) = (
        logs.add(&rig, &corp, 10).await,
        logs.add(&rig, &corp, 20).await,
    );
    logs.change(&failing, |log| log.refusal = Some(EventResponse::Unknown));
    let mut stream = rig.stream(&corp.key, STREAM, Some(&cursor(0))).await;
    assert_eq!(take(&mut stream, 1).await.0, ["21"]);

    rig.execute("update tenants set organization_id = null where slug = 'from-20'")
        .await;
    // The stream learns of both changes from the same list.
    logs.add(&rig, &corp, 30).await;
    assert_eq!(take(&mut stream, 1).await.0, ["31"]);
    logs.change(&leaving, |log| log.end = 22);
    logs.change(&failing, |log| log.refusal = None);
    assert_eq!(take(&mut stream, 1).await.0, ["11"]);

    let keys = "/v1/organizations/corp/api-keys";
    let id = rig.get(keys).expect(200).await.field("/data/0/id");
    rig.delete(&format!("{keys}/{id}")).expect(204).await;
    assert_eq!(
        stream.next_frame().await.unwrap().data["code"],
        "unauthenticated"
    );
    assert_eq!(stream.next_frame().await, None);
}

#[tokio::test]
async fn a_customer_gets_half_of_the_streams_and_gives_way_to_one_with_fewer() {
    let rig = Rig::start().await;
    let _node = LogNode::start(&rig, 0, 0).await;
    let mut streams = Vec::new();
    for slug in ["large", "huge"] {
        let organization = rig.organization(slug).await;
        for number in 0..10 {
            let tenant = rig
                .tenant_of(&organization, &format!("{slug}-{number}"))
                .await;
            let path = format!("/v1/tenants/{}/events/stream", tenant.id);
            for _ in 0..10 {
                streams.push(rig.stream(&rig.admin, &path, None).await);
            }
        }
        let tenant = rig.tenant_of(&organization, slug).await;
        let further = rig.get(&format!("/v1/tenants/{}/events/stream", tenant.id));
        let refusal = further.refused(429, "rate_limited").await;
        assert!(
            refusal
                .text
                .contains("this organization has reached its share")
        );
    }
    let mut newest = streams.pop().unwrap();
    take(&mut newest, 0).await;
    let corp = rig.organization("corp").await;
    let _first_of_another = rig.stream(&corp.key, STREAM, None).await;
    assert_eq!(newest.next_frame().await, None);
}
