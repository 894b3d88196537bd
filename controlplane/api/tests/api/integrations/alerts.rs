//! How customers hear that an integration is in trouble. No test waits for minutes: it moves the times of the last checks back.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::{Value, json};
use tessera_api_types::worker::{ConsumerError, ConsumerState};
use tessera_domain::integration::fingerprint_of;
use tessera_tenancy::event_request::{EventRequest, EventResponse};
use tessera_tenancy::integration::Backlog;
use tessera_tenancy::{NodeRequest, NodeRequestKind, NodeResponse};

use super::mock_worker::MockWorker;
use super::{ALL, MAIN, T, act, body, http_with, start};
use crate::clients::AnsweringNode;
use crate::deletions::report;
use crate::events::event_node;
use crate::mail::start_with_mailbox;
use crate::postgres::wait_until;
use crate::rig::Rig;

const SUMMARY: &str = "the endpoint responded with status 503";
const QUOTE: &str = "a value of a payload";

pub(super) fn error_at(at_ms: u64) -> ConsumerError {
    ConsumerError {
        at_ms,
        message: format!("{SUMMARY}: {QUOTE}"),
        summary: Some(SUMMARY.to_owned()),
    }
}

async fn fail(rig: &Rig, worker: &mut MockWorker) {
    worker
        .report(rig, |status| {
            (status.state, status.last_error) = (ConsumerState::Failing, Some(error_at(1)));
        })
        .await;
}

/// Waits until all integrations have been checked while these workers were alive.
async fn until_checked(rig: &Rig, workers: &[u64]) {
    let fingerprint = fingerprint_of(workers).cast_signed();
    let query = format!(
        "select bool_and(check_at > now() and checked_workers = {fingerprint}) from integrations"
    );
    wait_until(&mut rig.database.owner().await, query.leak()).await;
}

/// Lets so many seconds pass after what has happened so far.
async fn pass(rig: &Rig, workers: &[u64], seconds: u32) {
    until_checked(rig, workers).await;
    let by = format!("interval '{seconds} s'");
    rig.execute(&format!(
        "update integrations set checked_at = checked_at - {by}, check_at = check_at - {by}"
    ))
    .await;
    until_checked(rig, workers).await;
}

/// The name, the kind and the cause of each event that waits for a node.
async fn queued(rig: &Rig) -> Vec<String> {
    let query = "select concat_ws(' ', alert #>> '{details,integration}', alert ->> 'kind', alert #>> '{details,cause}',
            alert #>> '{details,count}')
        from alert_events order by alert #>> '{details,integration}', position";
    let mut owner = rig.database.owner().await;
    let found = sqlx::query_scalar(query).fetch_all(&mut owner).await;
    found.unwrap()
}

/// A node that has dropped so many messages of each integration. It takes no events.
async fn node_that_drops(rig: &Rig, dropped: Arc<AtomicU64>) -> AnsweringNode {
    let respond = move |request: &NodeRequest| {
        let NodeRequestKind::Backlogs { integrations } = &request.kind else {
            return NodeResponse::Unavailable;
        };
        let backlog = Backlog {
            messages: 5,
            bytes: 50,
            oldest_ms: None,
            dropped: dropped.load(Ordering::SeqCst),
            dead_letters: 1,
            ..Backlog::default()
        };
        let backlogs = vec![backlog; integrations.len()];
        NodeResponse::Backlogs { backlogs }
    };
    AnsweringNode::start(rig, 1, respond).await
}

#[tokio::test]
async fn a_failure_and_its_end_are_one_event_each_through_restarts_and_two_control_planes() {
    let mut rig = start().await;
    let mut other = rig.start_another(&rig.database, rig.database.url()).await;
    let id = rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    fail(&rig, &mut worker).await;
    pass(&rig, &[1], 170).await;

    // The next worker is active until its first write fails.
    worker.be_silent_for(&rig, 6).await;
    let mut worker = MockWorker::join(&other, 2).await;
    worker.report(&other, |_| ()).await;
    pass(&rig, &[2], 20).await;
    assert_eq!(queued(&rig).await, [""; 0]);
    fail(&other, &mut worker).await;
    pass(&rig, &[2], 170).await;
    assert_eq!(queued(&rig).await, ["main failing delivery_failed"]);
    pass(&rig, &[2], 3_600).await;
    worker.report(&rig, |_| ()).await;
    pass(&rig, &[2], 300).await;

    other.stop().await;
    rig.restart().await;
    let (sender, mut received) = tokio::sync::mpsc::unbounded_channel();
    let _node = event_node(&rig, 1, move |_, request| {
        if let EventRequest::ReportIntegration { alert } = request {
            sender.send(json!(alert)).unwrap();
        }
        EventResponse::Done
    })
    .await;
    rig.execute("update alert_events set due_at = now() where due_at > now() and position = 1")
        .await;
    let are_sent = "select not exists (select from alert_events)";
    wait_until(&mut rig.database.owner().await, are_sent).await;
    let found: Vec<Value> = std::iter::from_fn(|| received.try_recv().ok()).collect();
    let id = id.field("/id");
    let expected = json!([
        {"kind": "failing", "details": {"integration": "main", "integration_id": id, "alert_number": 1,
            "cause": "delivery_failed", "explanation": SUMMARY}},
        {"kind": "recovered", "details": {"integration": "main", "integration_id": id, "alert_number": 2,
            "explanation": "It works again."}},
    ]);
    assert_eq!(json!(found), expected);
}

#[tokio::test]
async fn all_that_stops_delivery_is_a_failure_unless_it_was_asked_for() {
    let rig = start().await;
    rig.tenant("suspended").await;
    let http = body("http", json!({}));
    rig.put("/v1/tenants/suspended/integrations/main", &http)
        .expect(201)
        .await;
    rig.post("/v1/tenants/suspended/suspend", &json!({}))
        .expect(200)
        .await;
    for name in ["idle", "lost", "refused"] {
        rig.put(&format!("{ALL}/{name}"), &http).expect(201).await;
    }
    rig.put(MAIN, &http_with("paused", json!(true)))
        .expect(201)
        .await;
    let mut worker = MockWorker::join(&rig, 1).await;
    worker.report(&rig, |_| ()).await;
    pass(&rig, &[1], 3_600).await;
    assert_eq!(queued(&rig).await, [""; 0]);

    rig.execute(
        r#"update integrations set sealed_secrets = '' where name = 'lost';
        update integrations set definition = replace(definition, '"pause":null', '"pause":"refused"') where name = 'refused'"#,
    )
    .await;
    worker.be_silent_for(&rig, 6).await;
    pass(&rig, &[], 300).await;
    let expected = [
        "idle failing no_worker",
        "lost failing secrets_missing",
        "refused failing paused",
    ];
    assert_eq!(queued(&rig).await, expected);
    let resumed = rig.post(&format!("{ALL}/refused/resume"), &json!({}));
    assert_eq!(resumed.expect(200).await.field("/paused"), "false");
}

#[tokio::test]
async fn what_workers_drop_or_may_have_missed_is_one_event() {
    let rig = start().await;
    let inward = body("mqtt", json!({"direction": "in"}));
    let bridge = rig.put(&format!("{ALL}/bridge"), &inward).expect(201).await;
    rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    let bridge = bridge.field("/id");
    for round in [3, 4] {
        worker
            .report(&rig, |status| {
                match status.integration.to_string() == bridge {
                    true => status.possible_loss = Some(error_at(round)),
                    false => status.dropped = round,
                }
            })
            .await;
        pass(&rig, &[1], 200).await;
    }
    let dropping = ["bridge dropping possible_loss", "main dropping dropped 3"];
    assert_eq!(queued(&rig).await, dropping);
    pass(&rig, &[1], 100).await;
    let expected = [
        dropping[0],
        "bridge recovered",
        dropping[1],
        "main recovered",
    ];
    assert_eq!(queued(&rig).await, expected);
}

#[tokio::test]
async fn nodes_are_asked_only_about_tenants_with_drops_and_also_during_a_pause() {
    let rig = start().await;
    rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    act(&rig, "pause").expect(200).await;
    let (quiet, plain) = (rig.tenant("quiet").await, rig.tenant("plain").await);
    rig.put(
        "/v1/tenants/quiet/integrations/idle",
        &body("http", json!({})),
    )
    .expect(201)
    .await;
    let dropped = Arc::new(AtomicU64::new(7));
    let _node = node_that_drops(&rig, Arc::clone(&dropped)).await;
    let acme = rig.get(T).expect(200).await.field("/id");
    let usages = [(acme, 9), (quiet.id, 0), (plain.id, 9)].map(|(tenant, count)| {
        let dropped = if count > 0 {
            json!({"queue_full": count})
        } else {
            json!({})
        };
        json!({"tenant": tenant, "used": null, "exceeded": {}, "dropped": dropped})
    });
    let usage = serde_json::from_value(json!({"kind": "usage", "tenants": usages}));
    report(&rig, 1, 1, usage.unwrap()).await;
    let mut owner = rig.database.owner().await;
    wait_until(&mut owner, "select exists (select from alert_events)").await;
    wait_until(&mut owner, "select count(*) = 1 from drop_counts").await;

    // The last count comes a minute after the last report.
    dropped.store(9, Ordering::SeqCst);
    rig.execute("update drop_counts set due_at = now(), reported_at = now() - interval '1 minute'")
        .await;
    wait_until(&mut owner, "select not exists (select from drop_counts)").await;
    wait_until(
        &mut owner,
        "select sum(dropped_by_nodes) = 9 from integrations",
    )
    .await;
    until_checked(&rig, &[]).await;
    assert_eq!(queued(&rig).await, ["main dropping dropped 7"]);
}

#[tokio::test]
async fn owners_get_one_mail_an_hour_that_names_some_integrations_and_quotes_no_target() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    let corp = rig.organization("corp").await;
    let owner = rig.member("corp", "owner").await;
    for slug in ["acme", "sibling"] {
        let tenant = json!({"slug": slug, "plan": "pro", "organization": corp.id});
        rig.post("/v1/tenants", &tenant).expect(201).await;
        for name in 0..11 {
            let path = format!("/v1/tenants/{slug}/integrations/i{name}");
            rig.put(&path, &body("http", json!({}))).expect(201).await;
        }
    }
    let mut worker = MockWorker::join(&rig, 1).await;
    fail(&rig, &mut worker).await;
    pass(&rig, &[1], 300).await;
    let hurry = "update alert_mails set due_at = now()";
    rig.execute(hurry).await;
    let mail = mailbox.next_to(&owner.email).await;
    assert_eq!(
        mail.subject,
        "Integrations of the organization corp need attention"
    );
    let text = mail
        .text
        .split_whitespace()
        .collect::<Vec<&str>>()
        .join(" ");
    assert_eq!(
        text.matches(&format!(" is failing: {SUMMARY}.")).count(),
        20
    );
    for part in [
        "tenant acme",
        "tenant sibling",
        "does not list: 2.",
        "/console/tenants/",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains(QUOTE) && !mail.html.contains(QUOTE));

    worker.assignments.truncate(1);
    worker.report(&rig, |status| status.dropped = 1).await;
    pass(&rig, &[1], 300).await;
    let mut database = rig.database.owner().await;
    let waits =
        "select alerts is not null and due_at > now() + interval '50 minutes' from alert_mails";
    wait_until(&mut database, waits).await;
    rig.execute(hurry).await;
    let mail = mailbox.next_to(&owner.email).await;
    assert!(
        mail.subject.ends_with(" has dropped messages"),
        "{}",
        mail.subject
    );
    assert!(mail.text.contains("recovered"), "{}", mail.text);
    rig.execute(hurry).await;
    wait_until(&mut database, "select not exists (select from alert_mails)").await;
}

#[tokio::test]
async fn the_metrics_of_a_tenant_have_the_state_and_the_backlog_of_its_integrations() {
    let rig = start().await;
    rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    worker
        .report(&rig, |status| {
            (status.state, status.delivered, status.dropped) = (ConsumerState::Failing, 8, 4);
        })
        .await;
    let series = async |scopes: Value| {
        let key = json!({"name": "prometheus", "role": "tenant-viewer", "scopes": scopes});
        let key = rig.post(&format!("{T}/api-keys"), &key).expect(201).await;
        let page = rig.call(reqwest::Method::GET, &format!("{T}/metrics"));
        let page = page.by(&key.field("/secret")).expect(200).await.text;
        let own = page
            .lines()
            .filter_map(|line| line.strip_prefix("tessera_tenant_integration_"));
        own.map(|line| {
            line.replace(r#"integration="main","#, "")
                .replace(r#"tenant="acme""#, "")
        })
        .filter(|line| !(line.starts_with("state") && line.ends_with(" 0")))
        .collect::<Vec<String>>()
    };
    let without_nodes = ["delivered_total{} 8", r#"state{state="failing",} 1"#];
    assert_eq!(series(Value::Null).await, without_nodes);
    let _node = node_that_drops(&rig, Arc::new(AtomicU64::new(3))).await;
    let expected = [
        "backlog_age_seconds{} 0",
        "backlog_bytes{} 50",
        "backlog_messages{} 5",
        "dead_letters{} 1",
        without_nodes[0],
        "dropped_messages{} 7",
        without_nodes[1],
    ];
    assert_eq!(series(Value::Null).await, expected);
    assert_eq!(series(json!(["quotas:read"])).await, [""; 0]);
}

#[tokio::test]
async fn only_who_may_read_payloads_sees_the_words_of_a_target() {
    let rig = start().await;
    rig.put(MAIN, &body("mqtt", json!({"direction": "in"})))
        .expect(201)
        .await;
    let key = json!({"name": "narrow", "role": "tenant-admin", "scopes": ["tenants:read", "tenants:write"]});
    let key = rig.post(&format!("{T}/api-keys"), &key).expect(201).await;
    let narrow = key.field("/secret");
    let mut worker = MockWorker::join(&rig, 1).await;
    let read = async |key: &str| {
        let status = rig.call(reqwest::Method::GET, &format!("{MAIN}/status"));
        let status = status.by(key).expect(200).await;
        ["/last_error/message", "/possible_loss/message"].map(|pointer| status.field(pointer))
    };
    // A worker of 0.4.0 sends no summary.
    let mut error = error_at(1);
    for expected in [SUMMARY, "`messages:read`"] {
        worker
            .report(&rig, |status| {
                (status.last_error, status.possible_loss) =
                    (Some(error.clone()), Some(error.clone()));
            })
            .await;
        assert_eq!(read(&rig.admin).await, [error.message.as_str(); 2]);
        for text in read(&narrow).await {
            assert!(text.contains(expected) && !text.contains(QUOTE), "{text}");
        }
        (error.at_ms, error.summary) = (2, None);
    }

    let test = rig.call(reqwest::Method::POST, &format!("{MAIN}/test"));
    let testing = async {
        while !worker.pass_tests(QUOTE) {
            worker.poll(&rig).await;
        }
        let test = &mut worker.request.test_results[0];
        (test.result.ok, test.summary) = (false, Some("no table".to_owned()));
        worker.poll(&rig).await
    };
    let (tested, _) = tokio::join!(test.by(&narrow).expect(200), testing);
    assert_eq!(tested.field("/message"), "no table");
    assert_eq!(read(&narrow).await[0], "no table");
    assert_eq!(read(&rig.admin).await[0], QUOTE);
    for path in [ALL, MAIN, "/v1/platform/audit-log"] {
        assert!(
            !rig.get(path).expect(200).await.text.contains(QUOTE),
            "{path}"
        );
    }
}
