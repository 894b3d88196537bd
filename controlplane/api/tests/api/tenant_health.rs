//! The health of an organization's tenants.

mod findings;

use reqwest::Method;
use serde_json::{Value, json};
use sqlx::Executor as _;
use tessera_api_types::worker::ConsumerState;
use tessera_domain::integration::fingerprint_of;
use tessera_tenancy::NodeResponse;

use crate::check_ins::be_checked_in;
use crate::clients::AnsweringNode;
use crate::integrations::body;
use crate::integrations::mock_worker::MockWorker;
use crate::postgres::wait_until;
use crate::rig::Rig;

const LIST: &str = "/v1/organizations/corp/tenant-health";

async fn live_node(rig: &Rig) -> AnsweringNode {
    AnsweringNode::start(rig, 1, |_| NodeResponse::Unavailable).await
}

/// The slug, the state and the kinds of problems.
fn summary(health: &Value) -> String {
    let kinds = health["problems"].as_array().unwrap().iter();
    let words = [&health["slug"], &health["state"]].into_iter();
    let words = words.chain(kinds.map(|problem| &problem["kind"]));
    let words: Vec<_> = words.map(|word| word.as_str().unwrap()).collect();
    words.join(" ")
}

/// The summaries of all pages.
async fn listed(rig: &Rig, query: &str) -> Vec<String> {
    let (mut all, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = rig
            .get(&format!("{LIST}?{query}{cursor}"))
            .expect(200)
            .await
            .json();
        all.extend(page["data"].as_array().unwrap().iter().map(summary));
        let Some(next) = page["next_cursor"].as_str() else {
            return all;
        };
        cursor = format!("&cursor={next}");
    }
}

/// The summary of `acme`, on which all three routes agree.
async fn of_acme(rig: &Rig) -> String {
    let own = rig.get("/v1/tenants/acme/health").expect(200).await.json();
    let tenants = rig.get("/v1/tenants?health=true").expect(200).await.json();
    assert_eq!(tenants["data"][0]["health"], own);
    assert_eq!(rig.get(LIST).expect(200).await.json()["data"][0], own);
    summary(&own)
}

async fn until_checked(rig: &Rig) {
    let fingerprint = fingerprint_of(&[1]).cast_signed();
    let query = format!(
        "select bool_and(check_at > now() and checked_workers = {fingerprint}) from integrations"
    );
    wait_until(&mut rig.database.owner().await, query.leak()).await;
}

#[tokio::test]
async fn problems_come_first_and_no_other_organization_is_shown() {
    let rig = Rig::start().await;
    let _node = live_node(&rig).await;
    let (corp, rival) = (
        rig.organization("corp").await,
        rig.organization("rival").await,
    );
    rig.tenant_of(&rival, "foreign").await;
    let well = rig.tenant_of(&corp, "a-well").await;
    for slug in [
        "b-near",
        "c-owner",
        "d-drops",
        "e-operator",
        "f-template",
        "g-expiry",
        "h-long-ago",
    ] {
        let new = json!({"slug": slug, "plan": "free", "organization": "corp"});
        rig.post("/v1/tenants", &new).expect(201).await;
    }
    rig.execute(
        "insert into quota_usage (tenant_id, name, usage, percent, exceeded, reported_at)
        select tenant_id, name, usage, percent, (name like 'dropped:%')::int, now() - age::interval from tenants join (values
            ('a-well', 'connections', 7, 79, '0 s'), ('b-near', 'connections', 8, 80, '0 s'), ('foreign', 'sessions', 9, 99, '0 s'),
            ('d-drops', 'dropped:queue_full', 0, 0, '0 s'), ('g-expiry', 'dropped:expired', 0, 0, '0 s'),
            ('h-long-ago', 'dropped:queue_full', 0, 0, '61 min')) given (slug, name, usage, percent, age) using (slug);
        update tenants set template_error = 'the name is taken' where slug = 'f-template'",
    )
    .await;
    let by_owner = rig.call(Method::PUT, "/v1/tenants/c-owner/owner-suspension");
    by_owner.by(&corp.key).expect(200).await;
    rig.post("/v1/tenants/e-operator/suspend", &json!({}))
        .expect(200)
        .await;

    let expected = [
        "d-drops failing dropping",
        "e-operator failing suspended",
        "f-template failing template_error",
        "b-near warning near_limit",
        "c-owner warning suspended",
        "a-well healthy",
        "g-expiry healthy",
        "h-long-ago healthy",
    ];
    for limit in [1, 3, 50] {
        assert_eq!(listed(&rig, &format!("limit={limit}")).await, expected);
    }
    assert_eq!(listed(&rig, "problem=true&limit=2").await, expected[..5]);
    assert_eq!(listed(&rig, "problem=false").await, expected[5..]);
    let own = rig
        .call(Method::GET, "/v1/tenants/a-well/health")
        .by(&well.viewer)
        .expect(200)
        .await;
    assert_eq!(own.number("/connections"), 7);
    let of_rival = rig
        .call(Method::GET, "/v1/tenants?health=true")
        .by(&rival.key)
        .expect(200)
        .await
        .json();
    assert_eq!(
        summary(&of_rival["data"][0]["health"]),
        "foreign warning near_limit"
    );

    assert_needs_both_scopes(&rig).await;
    assert_function_checks_the_view(&rig).await;
}

async fn assert_needs_both_scopes(rig: &Rig) {
    let narrow = json!({"name": "narrow", "role": "tenant-viewer", "scopes": ["tenants:read"]});
    let narrow = rig
        .post("/v1/organizations/corp/api-keys", &narrow)
        .expect(201)
        .await
        .field("/secret");
    for path in [LIST, "/v1/tenants/a-well/health"] {
        rig.call(Method::GET, path)
            .by(&narrow)
            .refused(403, "forbidden")
            .await;
    }
    let tenants = rig
        .call(Method::GET, "/v1/tenants?health=true")
        .by(&narrow)
        .expect(200)
        .await;
    assert!(!tenants.text.contains("\"health\""));
}

/// It runs as the owner of the tables, whom row security does not bind.
async fn assert_function_checks_the_view(rig: &Rig) {
    let mut database = rig.database.owner().await;
    let as_rival = "begin; create temporary table asked as select array_agg(tenant_id) as ids from tenants;
        grant select on asked to tessera_app;
        select set_config('tessera.organizations', encode(organization_id, 'hex'), true) from organizations where slug = 'rival';
        set local role tessera_app";
    database.execute(as_rival).await.unwrap();
    let seen =
        sqlx::query_scalar("select found_slug from asked, tessera_tenant_reports(ids, 80, 60)");
    let seen: Vec<String> = seen.fetch_all(&mut database).await.unwrap();
    assert_eq!(seen, ["foreign"]);
}

#[tokio::test]
async fn a_tenant_is_healthy_only_while_nodes_report_and_its_integrations_are_known_to_deliver() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    assert_eq!(of_acme(&rig).await, "acme failing no_reports");
    let _node = live_node(&rig).await;
    assert_eq!(of_acme(&rig).await, "acme healthy");

    let main = "/v1/tenants/acme/integrations/main";
    rig.put(main, &body("http", json!({}))).expect(201).await;
    assert_eq!(of_acme(&rig).await, "acme failing no_worker");
    let mut worker = MockWorker::join(&rig, 1).await;
    assert_eq!(of_acme(&rig).await, "acme warning integration_unconfirmed");
    for (state, expected) in [
        (ConsumerState::Failing, "acme failing integration_failing"),
        (ConsumerState::Active, "acme healthy"),
    ] {
        worker.report(&rig, |status| status.state = state).await;
        until_checked(&rig).await;
        assert_eq!(of_acme(&rig).await, expected);
    }

    // In a transaction, because the job would make the check at once.
    let mut database = rig.database.owner().await;
    let overdue = "begin; update integrations set check_at = now() - interval '1 min'";
    database.execute(overdue).await.unwrap();
    let checks =
        "select checks -> 0 from integrations, tessera_tenant_reports(array[tenant_id], 80, 60)";
    database
        .execute("set local tessera.platform = 'on'")
        .await
        .unwrap();
    let check: Value = sqlx::query_scalar(checks)
        .fetch_one(&mut database)
        .await
        .unwrap();
    let overdue_ms = check["overdue_ms"].as_f64().unwrap();
    assert_eq!(
        overdue_ms.round(),
        60_000.0,
        "the domain takes it for `starting`"
    );
    database.execute("rollback").await.unwrap();

    worker.be_silent_for(&rig, 6).await;
    assert_eq!(of_acme(&rig).await, "acme failing no_worker");
    rig.post(&format!("{main}/pause"), &json!({}))
        .expect(200)
        .await;
    wait_until(
        &mut database,
        "select checked_state = 'paused' from integrations",
    )
    .await;
    assert_eq!(of_acme(&rig).await, "acme warning integration_paused");
}

#[tokio::test]
async fn an_integration_that_delivers_late_is_a_warning_until_it_has_caught_up() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let _node = live_node(&rig).await;
    let main = "/v1/tenants/acme/integrations/main";
    rig.put(main, &body("http", json!({}))).expect(201).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    let now_ms = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() * 1_000;
    let (late, behind) = (Some(now_ms - 61_000), "acme warning integration_behind");
    for (run, oldest_ms, expected) in [
        // It stays young however slow the test is.
        (1, Some(now_ms + 3_600_000), "acme healthy"),
        (1, late, behind),
        (1, None, "acme healthy"),
        (1, late, behind),
        // The former run has ended without a last report.
        (2, None, "acme healthy"),
    ] {
        worker
            .report(&rig, |status| {
                status.state = ConsumerState::Active;
                (status.run, status.oldest_waiting_ms) = (run, oldest_ms);
            })
            .await;
        until_checked(&rig).await;
        assert_eq!(of_acme(&rig).await, expected, "{run} {oldest_ms:?}");
    }
}

#[tokio::test]
async fn a_live_node_counts_only_while_its_check_ins_say_that_it_serves() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    be_checked_in(&rig).await;
    let _node = live_node(&rig).await;
    for (change, expected) in [
        (
            "checked_in_at = now() - interval '11 s'",
            "acme failing no_reports",
        ),
        ("checked_in_at = now() + interval '1 h'", "acme healthy"),
        (
            r#"profile = profile || '{"problem": "lacks a key"}'"#,
            "acme healthy",
        ),
        (
            r#"profile = profile || '{"lacks_quorum": true}'"#,
            "acme failing no_quorum",
        ),
        ("profile = profile - 'lacks_quorum'", "acme healthy"),
        (
            r#"profile = profile || '{"server_keys": []}'"#,
            "acme failing no_reports",
        ),
    ] {
        let statement = format!("update node_check_ins set {change}");
        rig.execute(&statement).await;
        assert_eq!(of_acme(&rig).await, expected, "{change}");
    }
}

#[tokio::test]
async fn exceeded_limits_and_refused_messages_are_warnings_for_an_hour() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let _node = live_node(&rig).await;
    for (name, count, age, expected) in [
        ("sessions", 1, "61 min", "acme healthy"),
        ("sessions", 0, "0 s", "acme healthy"),
        ("dropped:refused", 1, "0 s", "acme warning messages_refused"),
        (
            "dropped:not_authorized",
            1,
            "0 s",
            "acme warning messages_refused",
        ),
        (
            "sessions",
            1,
            "0 s",
            "acme warning limit_exceeded messages_refused",
        ),
        (
            "dropped:queue_full",
            1,
            "0 s",
            "acme failing dropping limit_exceeded messages_refused",
        ),
    ] {
        let report = format!(
            "insert into quota_usage as old (tenant_id, name, exceeded, reported_at)
            select tenant_id, '{name}', {count}, now() - interval '{age}' from tenants
            on conflict (tenant_id, name) do update set exceeded = old.exceeded + {count}, reported_at = excluded.reported_at"
        );
        rig.execute(&report).await;
        assert_eq!(of_acme(&rig).await, expected, "{name}");
    }
}

#[tokio::test]
async fn the_search_goes_on_beyond_the_tenants_of_one_statement() {
    let rig = Rig::start().await;
    let _node = live_node(&rig).await;
    rig.organization("corp").await;
    rig.execute(
        "set local session_replication_role = replica;
        insert into tenants (tenant_id, slug, organization_id, plan, template_error)
        select decode('00' || substr(md5(n::text), 3), 'hex'), 't' || lpad(n::text, 4, '0'), organization_id, 'free',
            case when n in (1000, 1001, 2000) then 'the name is taken' end
        from organizations, generate_series(1, 2000) n",
    )
    .await;
    let failing = ["t1000", "t1001", "t2000"].map(|slug| format!("{slug} failing template_error"));
    assert_eq!(listed(&rig, "problem=true&limit=1").await, failing);
    let all = listed(&rig, "limit=500").await;
    assert_eq!((all.len(), &all[..3]), (2_000, &failing[..]));
    assert!(all[3..].is_sorted_by(|one, next| one < next));
}
