//! How a change of a template reaches its tenants.

use reqwest::Method;
use serde_json::{Value, json};

use super::{Saas, T, TEMPLATE, all_copies, full, policy, with};
use crate::integrations::body;
use crate::integrations::mock_worker::MockWorker;
use crate::integrations::subscribing::SubscribingNode;

const HOLD_THE_JOB: &str = "update jobs set due_at = 'infinity' where name = 'roll_out_templates'";
const FREE_THE_JOB: &str = "update jobs set due_at = now() where name = 'roll_out_templates'";
const HAS_ENDED: &str = "select not exists (select from template_rollouts)";

fn counts(status: &Value) -> [&Value; 3] {
    ["applied", "pending", "failed"].map(|name| &status[name])
}

/// The tenants that the job has changed, in its order.
async fn applied(saas: &Saas) -> Vec<String> {
    let query =
        "select tenant_slug from audit_entries where operation = 'apply_template' order by at";
    let mut owner = saas.rig.database.owner().await;
    sqlx::query_scalar(query)
        .fetch_all(&mut owner)
        .await
        .unwrap()
}

#[tokio::test]
async fn a_failed_tenant_stays_unchanged_is_named_and_is_tried_again() {
    let (saas, _) = Saas::with_tenant().await;
    for slug in ["blocked", "fine"] {
        saas.create(slug).expect(201).await;
    }
    saas.put("/v1/tenants/blocked/policies/new", &policy("own"))
        .expect(201)
        .await;
    let user = json!({"username": "pump", "policy_name": "device"});
    let credentials = format!("{T}/credentials");
    saas.call(Method::POST, &credentials)
        .json(&user)
        .expect(201)
        .await;

    let mut next = with("/policies", json!({"new": policy("b/#")}));
    next["token_issuers"]["login"]["policy_name"] = "new".into();
    next["caps"]["connections"] = 7.into();
    let revision = saas.put(TEMPLATE, &next).expect(200).await.json()["revision"].clone();
    let status = saas.settled().await;
    assert_eq!(counts(&status), [1, 0, 2]);
    assert_eq!(status["revision"], revision);
    let first = saas.get(&format!("{TEMPLATE}/failures?limit=1")).await;
    let cursor = first.field("/next_cursor");
    let second = saas
        .get(&format!("{TEMPLATE}/failures?cursor={cursor}"))
        .await;
    for (at, page, tenant, reason) in [
        (
            0,
            first,
            "acme",
            "policies.device: credentials that use this policy: 1",
        ),
        (1, second, "blocked", "the tenant has its own policy new"),
    ] {
        assert_eq!(page.field("/data/0/tenant"), tenant);
        assert!(
            page.field("/data/0/reason").starts_with(reason),
            "{}",
            page.text
        );
        assert_eq!(
            status["failures"][at]["reason"],
            page.field("/data/0/reason")
        );
    }
    assert_eq!(saas.belongings().await, all_copies());
    assert_eq!(saas.connections_max().await, 5);

    for obstacle in [
        &format!("{credentials}/pump"),
        "/v1/tenants/blocked/policies/new",
    ] {
        saas.call(Method::DELETE, obstacle).expect(204).await;
    }
    saas.until(HAS_ENDED).await;
    assert_eq!(counts(&saas.settled().await), [3, 0, 0]);
    assert_eq!(saas.connections_max().await, 7);
    let log = saas
        .get(&format!("{T}/audit-log?operation=apply_template"))
        .await
        .json();
    assert_eq!(
        log["data"][0]["after"],
        json!({"name": "standard", "revision": revision})
    );
    assert_eq!(applied(&saas).await.len(), 3);
}

#[tokio::test]
async fn a_rollout_passes_a_locked_tenant_and_goes_on_after_a_restart() {
    let (mut saas, _) = Saas::with_tenant().await;
    saas.create("other").expect(201).await;
    let before = saas.get(&format!("{T}/integrations/hook")).await.json();
    let mut holder = saas.rig.database.owner().await;
    let hold = "begin; select from tenants where slug = 'acme' for update";
    sqlx::raw_sql(hold).execute(&mut holder).await.unwrap();
    let next = with("/policies/device", policy("b/#"));
    saas.put(TEMPLATE, &next).expect(200).await;
    saas.until("select exists (select from audit_entries where operation = 'apply_template')")
        .await;
    let status = saas.get(&format!("{TEMPLATE}/status")).await.json();
    assert_eq!(counts(&status), [1, 1, 0]);

    saas.rig.stop().await;
    sqlx::raw_sql("commit").execute(&mut holder).await.unwrap();
    saas.rig.restart().await;
    saas.until(HAS_ENDED).await;
    assert_eq!(applied(&saas).await, ["other", "acme"]);
    let device = saas.get(&format!("{T}/policies/device")).await;
    assert_eq!(device.field("/statements/0/topics/0"), "b/#");
    // What has not changed is not written.
    assert_eq!(
        saas.get(&format!("{T}/integrations/hook")).await.json(),
        before
    );
}

#[tokio::test]
async fn organizations_take_turns_and_pay_for_their_tenants_entries() {
    let saas = Saas::start().await;
    let rival = saas.rig.organization("rival").await;
    let put = |key: &str, owner: &str, body: Value| {
        let path = format!("/v1/organizations/{owner}/templates/standard");
        saas.rig.call(Method::PUT, &path).by(key).json(&body)
    };
    saas.rig.execute(HOLD_THE_JOB).await;
    for (owner, tenants) in [(&saas.corp, 4), (&rival, 2)] {
        put(&owner.key, &owner.slug, json!({})).expect(201).await;
        for at in 0..tenants {
            let new = json!({"plan": "free", "organization": owner.id, "template": "standard"});
            let path = format!("/v1/tenants/{}-{at}", owner.slug);
            saas.rig.put(&path, &new).expect(201).await;
        }
        put(&owner.key, &owner.slug, json!({"adopt": true}))
            .expect(200)
            .await;
    }
    saas.rig.execute(FREE_THE_JOB).await;
    saas.until(HAS_ENDED).await;
    let order = applied(&saas).await;
    assert_eq!(
        String::from_iter(order.iter().map(|slug| &slug[..1])),
        "crcrcc"
    );

    // The entry of the write itself costs less than this.
    let paid = "select extract(epoch from full_at - now())::float8 / 86400 * bytes_per_day from write_budgets
        join organizations on owner_id = organization_id where slug = 'corp' and kind = 'changes'";
    let one_tenant = "update organizations set tenants_max = 1; delete from write_budgets";
    saas.rig.execute(one_tenant).await;
    put(&saas.corp.key, "corp", json!({})).expect(200).await;
    let mut owner = saas.rig.database.owner().await;
    let paid: f64 = sqlx::query_scalar(paid)
        .fetch_one(&mut owner)
        .await
        .unwrap();
    assert!(paid > 4_000.0, "{paid}");
}

#[tokio::test]
async fn a_tenant_that_is_attached_while_its_template_changes_gets_the_change() {
    let saas = Saas::start().await;
    saas.put(TEMPLATE, &json!({})).expect(201).await;
    saas.rig.tenant_of(&saas.corp, "acme").await;
    let attach = saas.set_template("", json!("standard"));
    let change = "update templates set revision = nextval('resource_revisions')";
    assert_eq!(saas.rig.overtaken(attach, change).await.status, 200);
    let status = saas.get(&format!("{TEMPLATE}/status")).await.json();
    assert_eq!(counts(&status), [1, 0, 0]);
}

#[tokio::test]
async fn adopting_keeps_ids_and_so_backlogs() {
    let saas = Saas::start().await;
    saas.rig.tenant_of(&saas.corp, "acme").await;
    let mut own = Vec::new();
    for (path, body) in [
        ("policies/device", policy("own")),
        ("integrations/hook", body("http", json!({}))),
    ] {
        let path = format!("{T}/{path}");
        let id = saas.put(&path, &body).expect(201).await.field("/id");
        own.push((path, id));
    }
    saas.put(TEMPLATE, &full()).expect(201).await;
    let attach = || saas.set_template("", json!("standard"));
    attach().refused(409, "template_conflict").await;
    let mut adopting = with("/adopt", json!(true));
    saas.put(TEMPLATE, &adopting).expect(200).await;
    attach().expect(200).await;
    assert_eq!(saas.belongings().await, all_copies());
    for (path, id) in own {
        assert_eq!(saas.get(&path).await.field("/id"), id);
    }

    // Taking over another type of target would strand the backlog.
    saas.call(Method::PATCH, T)
        .json(&json!({"plan": "pro"}))
        .expect(200)
        .await;
    let third = format!("{T}/integrations/third");
    saas.put(&third, &body("http", json!({}))).expect(201).await;
    adopting["integrations"]["third"] = body("kafka", json!({}));
    saas.put(TEMPLATE, &adopting).expect(200).await;
    let reason = saas.settled().await["failures"][0]["reason"].to_string();
    assert!(reason.contains("integrations.third") && reason.contains("type of target"));
    // An unchanged write does not wait for the next try.
    saas.rig.execute("update tenants set template_failed_at = now() - interval '1 day', template_retry_at = 'infinity'").await;
    saas.call(Method::DELETE, &third).expect(204).await;
    saas.put(TEMPLATE, &adopting).expect(200).await;
    assert_eq!(counts(&saas.settled().await), [1, 0, 0]);
}

#[tokio::test]
async fn an_integration_leaves_a_template_with_tenants_only_by_force() {
    let (saas, _) = Saas::with_tenant().await;
    let fewer = with("/integrations/table", Value::Null);
    let refused = saas
        .put(TEMPLATE, &fewer)
        .refused(409, "template_conflict")
        .await;
    assert!(refused.field("/detail").contains("table"));
    // The tenant still has the former table when the name comes back with another type of target.
    saas.rig.execute(HOLD_THE_JOB).await;
    saas.put(&format!("{TEMPLATE}?force=true"), &fewer)
        .expect(200)
        .await;
    let other = with("/integrations/table", body("kafka", json!({})));
    saas.put(TEMPLATE, &other).expect(200).await;
    saas.rig.execute(FREE_THE_JOB).await;
    assert_eq!(counts(&saas.settled().await), [1, 0, 0]);
    let table = saas.get(&format!("{T}/integrations/table")).await;
    assert_eq!(table.field("/target/kafka/topic"), "iot");
}

#[tokio::test]
async fn a_rotation_and_a_pause_reach_every_copy() {
    let (saas, _) = Saas::with_tenant().await;
    let rotate = |entry: &str| saas.call(Method::POST, &format!("{TEMPLATE}/{entry}/rotate"));
    rotate("integrations/table")
        .refused(409, "integration_conflict")
        .await;
    let of_hook = rotate("integrations/hook").expect(200).await;
    let of_events = rotate("event-webhooks/events").expect(200).await;
    assert_eq!(
        [&of_hook, &of_events].map(|shown| shown.text.matches("whsec_").count()),
        [1, 1]
    );
    // The pause lasts although the next write does not name it.
    for template in [with("/integrations/hook/paused", json!(true)), full()] {
        saas.put(TEMPLATE, &template).expect(200).await;
    }
    saas.settled().await;

    let assigned = MockWorker::join(&saas.rig, 1).await.assignments;
    let hook = assigned
        .iter()
        .find(|one| one.name.as_str() == "hook")
        .unwrap();
    let keys = Vec::from_iter(hook.signing_secret.as_ref().unwrap().signing_keys(0));
    assert_eq!(
        (keys[0], keys.len()),
        (&*of_hook.field("/integrations/hook/signing_secret"), 2)
    );
    assert!(hook.paused);
    let (_, pushed) = crate::push::Node::open(&saas.rig, 7, None, 0)
        .await
        .snapshot()
        .await;
    let pushed = json!(Vec::from_iter(pushed.iter().map(|change| &change.body)));
    assert!(
        pushed
            .to_string()
            .contains(&of_events.field("/event_webhooks/events/secret"))
    );
}

/// [`full`], in which devices may publish to `b/#` and an integration takes that.
fn with_topic_b() -> Value {
    let mut next = with("/policies/device", policy("b/#"));
    next["integrations"]["hook"]["filters"] = json!(["b/#"]);
    next
}

async fn topic_of_devices(saas: &Saas) -> String {
    let policy = saas.get(&format!("{T}/policies/device")).await;
    policy.field("/statements/0/topics/0")
}

#[tokio::test]
async fn devices_may_publish_to_a_new_topic_only_when_nodes_have_its_filter() {
    let (saas, _) = Saas::with_tenant().await;
    let mut node = SubscribingNode::start(&saas.rig).await;
    node.fail(true);
    saas.put(TEMPLATE, &with_topic_b()).expect(200).await;
    node.until_it_has_failed("b/#").await;
    saas.until(HAS_ENDED).await;
    let status = saas.get(&format!("{TEMPLATE}/status")).await.json();
    assert_eq!(counts(&status), [0, 1, 0]);
    assert_eq!(topic_of_devices(&saas).await, "a/#");

    node.fail(false);
    saas.until("select exists (select from audit_entries where operation = 'apply_template')")
        .await;
    assert!(node.has("b/#"));
    assert_eq!(topic_of_devices(&saas).await, "b/#");
    assert_eq!(counts(&saas.settled().await), [1, 0, 0]);
    assert_eq!(saas.belongings().await, all_copies());
}

#[tokio::test]
async fn a_tenant_that_changes_its_template_keeps_its_logins_until_nodes_have_the_filters() {
    let (saas, _) = Saas::with_tenant().await;
    let mut next = with_topic_b();
    next["token_issuers"] = json!({});
    saas.put("/v1/organizations/corp/templates/next", &next)
        .expect(201)
        .await;
    let mut node = SubscribingNode::start(&saas.rig).await;
    node.fail(true);
    let checking = async {
        node.until_it_has_failed("b/#").await;
        assert_eq!(topic_of_devices(&saas).await, "a/#");
        assert_eq!(saas.belongings().await["login"], "next");
        node.fail(false);
    };
    tokio::join!(saas.set_template("", json!("next")).expect(200), checking);
    saas.until("select exists (select from audit_entries where operation = 'apply_template')")
        .await;
    assert_eq!(topic_of_devices(&saas).await, "b/#");
    assert_eq!(saas.belongings().await.get("login"), None);
}

#[tokio::test]
async fn a_new_tenant_accepts_tokens_only_when_nodes_have_the_filters() {
    let saas = Saas::start().await;
    saas.put(TEMPLATE, &full()).expect(201).await;
    // The call must not have to wait for the job.
    saas.rig.execute(HOLD_THE_JOB).await;
    let mut node = SubscribingNode::start(&saas.rig).await;
    node.fail(true);
    let checking = async {
        node.until_it_has_failed("a/#").await;
        assert_eq!(saas.belongings().await.get("login"), None);
        node.fail(false);
    };
    tokio::join!(saas.create("acme").expect(201), checking);
    saas.until("select exists (select from audit_entries where operation = 'apply_template')")
        .await;
    assert_eq!(saas.belongings().await, all_copies());
}

#[tokio::test]
async fn a_tenant_that_cannot_take_the_policies_does_not_get_the_filters_either() {
    let (saas, _) = Saas::with_tenant().await;
    let _node = SubscribingNode::start(&saas.rig).await;
    let user = json!({"username": "pump", "policy_name": "device"});
    saas.call(Method::POST, &format!("{T}/credentials"))
        .json(&user)
        .expect(201)
        .await;
    let mut next = with_topic_b();
    (next["policies"], next["token_issuers"]) = (json!({}), json!({}));
    saas.put(TEMPLATE, &next).expect(200).await;
    assert_eq!(counts(&saas.settled().await), [0, 0, 1]);
    let hook = saas.get(&format!("{T}/integrations/hook")).await;
    assert_eq!(hook.field("/filters/0"), "a/#");
}
