//! What workers are assigned, and what follows from their reports.

use std::collections::BTreeSet;

use reqwest::Method;
use serde_json::json;
use tessera_api_types::worker::{
    ConsumerError, ConsumerState, ConsumerStatus, IntegrationKey, POLL_PATH, PollRequest,
};
use tessera_tenancy::integration::Backlog;
use tessera_tenancy::{NodeResponse, ObjectId};

use super::alerts::error_at;
use super::mock_worker::MockWorker;
use super::{ALL, MAIN, T, act, body, http_with, pushed_credentials, start, status};
use crate::clients::AnsweringNode;
use crate::rig::INTEGRATION_KEY;

fn consumers(worker: &MockWorker) -> BTreeSet<(ObjectId, u8)> {
    worker
        .assignments
        .iter()
        .map(|one| (one.integration, one.consumer))
        .collect()
}

#[tokio::test]
async fn only_the_key_of_workers_gets_assignments() {
    let mut rig = start().await;
    let token = |key| IntegrationKey::from_bytes(key).token();
    let mut poll = json!(PollRequest::default());
    let too_old = rig.call(Method::POST, POLL_PATH).json(&poll);
    let too_old = too_old.by(token(INTEGRATION_KEY).expose());
    too_old.refused(409, "upgrade_needed").await;
    poll["accepts_copies"] = true.into();
    for wrong in [rig.admin.as_str(), token([9; 32]).expose(), ""] {
        rig.call(Method::POST, POLL_PATH)
            .by(wrong)
            .json(&poll)
            .expect(401)
            .await;
    }
    let rotated = format!(
        "{}\n{}",
        "09".repeat(32),
        tessera_tenancy::encode_hex(&INTEGRATION_KEY)
    );
    for (key, status) in [(Some(rotated.parse().unwrap()), 200), (None, 401)] {
        rig.restart_with(|options| options.integration_key = key)
            .await;
        rig.call(Method::POST, POLL_PATH)
            .by(token(INTEGRATION_KEY).expose())
            .json(&poll)
            .expect(status)
            .await;
    }
}

#[tokio::test]
async fn two_workers_at_two_control_planes_share_the_consumers_and_take_over() {
    let rig = start().await;
    let other = rig.start_another(&rig.database, rig.database.url()).await;
    for name in 0..4 {
        rig.put(
            &format!("{ALL}/i{name}"),
            &http_with("consumers", json!(16)),
        )
        .expect(201)
        .await;
    }
    let mut one = MockWorker::join(&rig, 1).await;
    let all = consumers(&one);
    let mut two = MockWorker::join(&other, 2).await;
    one.poll(&rig).await;
    let shares = (consumers(&one), consumers(&two));
    assert!(!shares.0.is_empty() && !shares.1.is_empty() && shares.0.is_disjoint(&shares.1));
    assert_eq!((all.len(), &shares.0 | &shares.1), (64, all.clone()));
    let listed = rig
        .get("/v1/platform/integration-workers")
        .expect(200)
        .await;
    assert_eq!(listed.number("/data/1/consumers"), shares.1.len() as u64);
    let metrics = rig.get("/v1/platform/metrics").expect(200).await.text;
    assert!(
        metrics.contains("tessera_integration_workers 2\n")
            && metrics.contains("tessera_integrations 4\n")
    );

    // Neither the change of a device nor an outage of all control planes moves a consumer.
    rig.post(&format!("{T}/credentials"), &json!({"username": "pump"}))
        .expect(201)
        .await;
    one.be_silent_for(&rig, 60).await;
    two.be_silent_for(&rig, 60).await;
    assert_eq!((one.poll(&other).await, two.poll(&rig).await), (0, 0));

    two.be_silent_for(&rig, 6).await;
    one.poll(&rig).await;
    assert_eq!(consumers(&one), all);
    // It has lost its connections meanwhile, and must be told to take the same consumers again.
    assert_eq!((two.poll(&other).await, one.poll(&rig).await), (1, 1));
    assert_eq!((consumers(&one), consumers(&two)), shares);

    one.be_silent_for(&rig, 0).await;
    one.request.leaving = true;
    one.poll(&rig).await;
    two.poll(&other).await;
    assert_eq!(consumers(&two), all);
}

#[tokio::test]
async fn many_or_large_assignments_come_in_pages() {
    let long: Vec<String> = (0..16)
        .map(|at| format!("{at}/{}", "a".repeat(1_000)))
        .collect();
    let mut large = http_with("filters", json!(long));
    large["consumers"] = json!(16);
    for (count, body, expected) in [(201, body("http", json!({})), 201), (10, large, 160)] {
        let rig = start().await;
        let mut worker = MockWorker::join(&rig, 1).await;
        let quotas = json!({"quotas": {"integrations": {"limit": count}}});
        rig.patch("/v1/platform/tenants/acme/quotas", &quotas)
            .header("if-match", "*")
            .expect(200)
            .await;
        for name in 0..count {
            rig.put(&format!("{ALL}/i{name}"), &body).expect(201).await;
        }
        assert_eq!((worker.poll(&rig).await, worker.poll(&rig).await), (2, 0));
        assert_eq!(
            (consumers(&worker).len(), worker.assignments.len()),
            (expected, expected)
        );
    }
}

#[tokio::test]
async fn a_worker_reads_only_the_tenants_that_have_changed_unless_a_change_is_unknown() {
    let (rig, other) = (start().await, "/v1/tenants/other");
    rig.post("/v1/tenants", &json!({"slug": "other", "plan": "dev"}))
        .expect(201)
        .await;
    let put = body("http", json!({}));
    rig.put(MAIN, &put).expect(201).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    worker.request.accepts_changes = true;
    let slugs = |worker: &MockWorker| -> Vec<String> {
        let all = worker.assignments.iter();
        all.map(|one| one.tenant_slug.clone()).collect()
    };

    for name in ["a", "b"] {
        let path = format!("{other}/integrations/{name}");
        rig.put(&path, &put).expect(201).await;
    }
    let changed = Some(vec![worker.first(&rig).await.tenant]);
    assert_eq!(worker.changed, changed);
    assert_eq!(slugs(&worker), ["other", "other"]);

    rig.delete(other).expect(204).await;
    worker.request.consumers = Some(3);
    worker.poll(&rig).await;
    assert_eq!((&worker.changed, slugs(&worker)), (&changed, vec![]));
    let listed = rig.get("/v1/platform/integration-workers").expect(200);
    assert_eq!(listed.await.number("/data/0/consumers"), 3);

    // A control plane of the last release renews the version like this, here between two known changes.
    act(&rig, "pause").expect(200).await;
    rig.execute("update assignment_version set version = gen_random_uuid()")
        .await;
    act(&rig, "resume").expect(200).await;
    worker.poll(&rig).await;
    assert_eq!(worker.changed, None);
    assert_eq!(slugs(&worker), ["acme"]);

    worker.request.version = Some("no version".to_owned());
    assert_eq!((worker.poll(&rig).await, worker.changed), (1, None));
}

#[tokio::test]
async fn assignments_follow_their_tenant() {
    let rig = start().await;
    rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    for (action, count, state) in [("suspend", 0, "paused"), ("resume", 1, "starting")] {
        rig.post(&format!("{T}/{action}"), &json!({}))
            .expect(200)
            .await;
        worker.poll(&rig).await;
        assert_eq!(worker.assignments.len(), count);
        assert_eq!(status(&rig).await["state"], state);
    }
    rig.delete(T).expect(204).await;
    worker.report(&rig, |_| ()).await;
    assert!(worker.assignments.is_empty() && pushed_credentials(&rig).await.is_empty());
    assert!(
        rig.get("/v1/platform/metrics")
            .expect(200)
            .await
            .text
            .contains("tessera_integrations 0\n")
    );
}

#[tokio::test]
async fn a_report_counts_once_and_only_for_the_settings_that_it_is_about() {
    let rig = start().await;
    rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    assert_eq!(
        status(&rig).await,
        json!({"state": "no_worker", "delivered": 0, "messages_per_second": 0.0})
    );
    let mut worker = MockWorker::join(&rig, 1).await;
    for (run, delivered, total) in [
        (1, 10, 10),
        (1, 10, 10),
        (1, 4, 10),
        (2, 5, 15),
        (1, 11, 16),
    ] {
        worker
            .report(&rig, |status| {
                (status.run, status.delivered) = (run, delivered);
            })
            .await;
        assert_eq!(status(&rig).await["delivered"], total);
    }
    assert_eq!(status(&rig).await["state"], "active");
    let error = ConsumerError {
        at_ms: 1_000,
        message: format!("\0{}", "é".repeat(2_000)),
        summary: None,
    };
    worker
        .report(&rig, |status| {
            (status.state, status.last_error) = (ConsumerState::Failing, Some(error.clone()));
        })
        .await;
    let failing = status(&rig).await;
    assert_eq!(failing["state"], "failing");
    assert_eq!(
        failing["last_error"]["message"],
        format!(" {}", "é".repeat(511))
    );

    worker.be_silent_for(&rig, 6).await;
    assert_eq!(status(&rig).await["state"], "no_worker");
}

#[tokio::test]
async fn the_figures_of_a_bridge_outlast_its_runs() {
    let rig = start().await;
    rig.put(MAIN, &body("mqtt", json!({"direction": "in"})))
        .expect(201)
        .await;
    let mut worker = MockWorker::join(&rig, 1).await;
    for (run, count, loss_ms) in [(1, 5, Some(2_000)), (1, 3, Some(1_000)), (2, 2, None)] {
        worker
            .report(&rig, |status| {
                (status.run, status.looped, status.retained_copied) = (run, count, 10 * count);
                status.possible_loss = loss_ms.map(error_at);
            })
            .await;
    }
    let shown = status(&rig).await;
    assert_eq!([&shown["looped"], &shown["retained_copied"]], [7, 70]);
    assert_eq!(shown["possible_loss"]["at"], "1970-01-01T00:00:02Z");
}

#[tokio::test]
async fn removed_filters_and_consumers_are_assigned_until_they_have_ended() {
    let rig = start().await;
    let put = |consumers: u8, round: u8| {
        let mut body = http_with("consumers", json!(consumers));
        body["filters"] = (0..16).map(|at| format!("{round}/{at}")).collect();
        rig.put(MAIN, &body)
    };
    put(4, 0).expect(201).await;
    for (consumers, round) in [(2, 1), (2, 2), (3, 3)] {
        put(consumers, round).expect(200).await;
    }
    put(3, 4).refused(409, "integration_conflict").await;
    let mut worker = MockWorker::join(&rig, 1).await;
    assert_eq!(
        (
            worker.assignments.len(),
            worker.assignments[0].former_filters.len()
        ),
        (4, 48)
    );
    worker
        .report(&rig, |status| status.state = ConsumerState::Ended)
        .await;
    assert_eq!(worker.assignments.len(), 3);
    put(3, 4).expect(200).await;
    assert_eq!(worker.first(&rig).await.former_filters[0], "3/0");
    assert!(
        json!(pushed_credentials(&rig).await)
            .to_string()
            .contains("4/15")
    );
}

#[tokio::test]
async fn waiting_and_a_successful_test_mean_that_it_has_subscribed() {
    let rig = start().await;
    let other = rig.start_another(&rig.database, rig.database.url()).await;
    let put = |filter: &str| {
        rig.put(
            &format!("{MAIN}?wait=applied"),
            &http_with("filters", json!([filter])),
        )
    };
    put("a").expect(201).await;
    act(&rig, "test").refused(503, "no_worker").await;

    let mut worker = MockWorker::join(&other, 1).await;
    worker.serve_during(&other, "", put("b").expect(200)).await;
    assert_eq!(status(&rig).await["state"], "active");
    let tested = worker
        .serve_during(&other, "It works.", act(&rig, "test").expect(200))
        .await;
    assert_eq!(
        tested.json(),
        json!({"ok": true, "message": "It works.", "duration_ms": 7})
    );

    rig.put(MAIN, &http_with("filters", json!(["c"])))
        .expect(200)
        .await;
    let only_testing = async {
        while !worker.pass_tests("It works.") {
            worker.poll(&other).await;
        }
        worker.poll(&other).await
    };
    let (tested, ..) = tokio::join!(
        act(&rig, "test").expect(200),
        put("c").expect(202),
        only_testing
    );
    assert_eq!(tested.json()["ok"], false);
}

#[tokio::test]
async fn a_failed_test_shows_in_the_status_until_a_test_or_a_delivery_succeeds() {
    let rig = start().await;
    rig.put(MAIN, &http_with("filters", json!(["a"])))
        .expect(201)
        .await;
    let mut worker = MockWorker::join(&rig, 1).await;
    worker.report(&rig, |_| ()).await;
    for (ok, message, state) in [
        (false, "no table", "failing"),
        (true, "fine", "active"),
        (false, "no table", "failing"),
    ] {
        let testing = async {
            while !worker.pass_tests(message) {
                worker.poll(&rig).await;
            }
            worker.request.test_results[0].result.ok = ok;
            worker.poll(&rig).await
        };
        tokio::join!(act(&rig, "test").expect(200), testing);
        let shown = status(&rig).await;
        assert_eq!(
            [&shown["state"], &shown["last_error"]["message"]],
            [state, "no table"]
        );
    }
    let year_2100_ms = 4_102_444_800_000;
    worker
        .report(&rig, |status| status.last_delivered_ms = Some(year_2100_ms))
        .await;
    assert_eq!(status(&rig).await["state"], "active");
}

#[tokio::test]
async fn nodes_know_what_a_killed_worker_has_delivered_and_not_reported() {
    let rig = start().await;
    rig.put(MAIN, &body("http", json!({}))).expect(201).await;
    let backlog = Backlog {
        acknowledged: 100,
        set_aside: 7,
        ..Backlog::default()
    };
    let _node = AnsweringNode::start(&rig, 1, move |_| NodeResponse::Backlog(backlog)).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    for (reported, delivered) in [
        // The reports lack delivered messages and dead letters.
        ([60, 2, 0, 0], 93),
        // Five dead letters were sent again, and delivered.
        ([60, 7, 5, 0], 98),
        // Their full queue has dropped three further ones.
        ([60, 10, 5, 0], 95),
        // The worker has dropped a message.
        ([60, 10, 5, 1], 94),
        // Messages of QoS 0 have passed no backlog.
        ([200, 10, 5, 1], 200),
    ] {
        let report = |one: &mut ConsumerStatus| {
            [one.delivered, one.set_aside, one.taken_back, one.dropped] = reported;
        };
        worker.report(&rig, report).await;
        assert_eq!(status(&rig).await["delivered"], delivered, "{reported:?}");
    }
}
