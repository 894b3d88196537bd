//! Limits and settings, each row of the registry: over REST, in the database, to the nodes, and over upgrades.

use serde_json::{Value, json};
use tessera_tenancy::{ChangeBody, LIMITS, SETTINGS, TenantRecord};

use crate::push::Node;
use crate::rig::Rig;

const TENANT: &str = "/v1/tenants/acme";
const QUOTAS: &str = "/v1/platform/tenants/acme/quotas";

pub(crate) fn record(body: ChangeBody) -> TenantRecord {
    match body {
        ChangeBody::Tenant(record) => record,
        other => panic!("a tenant is told whole, not {other:?}"),
    }
}

async fn stored(rig: &Rig, column: &str) -> Value {
    let mut owner = rig.database.owner().await;
    let query = format!("select {column} from tenants where slug = 'acme'");
    let value = sqlx::query_scalar(sqlx::AssertSqlSafe(query));
    value.fetch_one(&mut owner).await.unwrap()
}

/// Whoever adds a row needs to write no test of this way.
#[tokio::test]
async fn every_limit_and_setting_reaches_rest_the_database_and_the_nodes() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.execute("update tenants set settings = '{}'").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    for (at, row) in LIMITS.iter().enumerate() {
        let body = json!({"quotas": {row.name: {"limit": row.value_max}}});
        let patch = rig.patch(QUOTAS, &body).header("if-match", "*");
        let quotas = patch.expect(200).await.json();
        let quota = &quotas["data"][at];
        assert_eq!(
            (&quota["name"], &quota["limit"]),
            (&json!(row.name), &json!(row.value_max))
        );
        let kept = &stored(&rig, "limits").await[row.name];
        assert_eq!(*kept, json!({"limit": row.value_max}));
        let told = record(node.change().await.body);
        assert_eq!(told.limits.get(row.code), Some(row.value_max));
    }
    for (at, row) in SETTINGS.iter().enumerate() {
        for word in row.values {
            let body = json!({"settings": {row.name: word}});
            let tenant = rig.patch(TENANT, &body).expect(200).await.json();
            let shown = ((row.name, *word) != ("queue_overflow", "wait")).then_some(*word);
            assert_eq!(tenant["settings"][row.name].as_str(), shown);
            assert_eq!(stored(&rig, "settings").await[row.name], *word);
            let told = record(node.change().await.body);
            assert_eq!(told.settings.effective().words()[at], *word);
        }
    }
}

/// As if a newer version had run on the database, which has rows and values that this one does not know.
#[tokio::test]
async fn what_a_newer_version_set_is_kept_and_told_and_does_no_harm() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.execute(
        r#"update tenants set settings = '{"queue_overflow": "spill", "color": "red"}',
            limits = '{"rooms": {"limit": 7}}';
        update plans set limits = '{"connections": 100, "publishes_per_second": 100, "rooms": 100, "doors": 20}'"#,
    )
    .await;
    let tenant = rig.get(TENANT).expect(200).await;
    assert_eq!(tenant.json()["settings"].get("queue_overflow"), None);

    let sticky = json!({"settings": {"shared_subscription_strategy": "sticky"}});
    rig.patch(TENANT, &sticky).expect(200).await;
    let raised = json!({"quotas": {"connections": {"limit": 200}}});
    let raised = rig.patch(QUOTAS, &raised).header("if-match", "*");
    raised.expect(200).await;
    let kept = json!({
        "queue_overflow": "spill", "color": "red", "shared_subscription_strategy": "sticky",
    });
    assert_eq!(stored(&rig, "settings").await, kept);
    let (_, entries) = Node::open(&rig, 7, None, 0).await.snapshot().await;
    let told = serde_json::to_value(record(entries[0].body.clone())).unwrap();
    let mut with_new_defaults = kept;
    with_new_defaults["over_rate"] = "wait".into();
    with_new_defaults["event_log"] = "on".into();
    with_new_defaults["integration_qos0"] = "queue".into();
    assert_eq!(told["settings"], with_new_defaults);
    let limits = json!({
        "connections": 200, "publishes_per_second": 100, "rooms": 7, "doors": 20,
        "overridden": ["connections"],
    });
    assert_eq!(told["limits"], limits);
}

/// As if this version were the first to know the limit of connections.
#[tokio::test]
async fn an_upgrade_restricts_nobody() {
    let mut rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.execute("update plans set limits = limits - 'connections'")
        .await;
    let head = || rig.get("/v1/platform/config-revisions").expect(200);
    let before = head().await.json();
    rig.restart().await;
    let quotas = rig.get("/v1/tenants/acme/quotas").expect(200).await.json();
    assert_eq!(quotas["data"][0]["name"], "connections");
    assert_eq!(quotas["data"][0]["limit"], Value::Null);
    let after = rig.get("/v1/platform/config-revisions").expect(200).await;
    assert_eq!(after.json(), before, "and nodes are told nothing");
}

/// What the database had before limits and settings were stored by name.
const BEFORE: &str = r"
    set tessera.platform = 'on';
    insert into plans (slug) values ('free'), ('dev'), ('own');
    insert into plan_limits (plan, name, value) values
        ('free', 'connections', 100), ('free', 'publishes_per_second', 700),
        ('own', 'connections', null), ('own', 'publishes_per_second', 9);
    insert into tenants (tenant_id, slug, plan, shared_subscription_strategy, queue_overflow) values
        (decode(repeat('0a', 16), 'hex'), 'acme', 'free', 'sticky', 'drop_oldest'),
        (decode(repeat('0b', 16), 'hex'), 'beta', 'own', 'round_robin', 'drop_oldest'),
        (decode(repeat('0c', 16), 'hex'), 'demo', 'dev', 'round_robin', 'refuse_publisher');
    insert into quota_overrides (tenant_id, name, value, reason) values
        (decode(repeat('0a', 16), 'hex'), 'connections', 5, 'launch'),
        (decode(repeat('0b', 16), 'hex'), 'publishes_per_second', null, null);
";

#[tokio::test]
async fn a_database_of_before_comes_over_with_all_its_quotas_and_settings() {
    let rig = Rig::start_upgraded_from(14, BEFORE).await;

    for (tenant, connections, publishes, source, settings) in [
        ("acme", json!(5), json!(700), "override", ["sticky", "wait"]),
        (
            "beta",
            Value::Null,
            Value::Null,
            "plan",
            ["round_robin", "wait"],
        ),
        (
            "demo",
            Value::Null,
            Value::Null,
            "plan",
            ["round_robin", "refuse_publisher"],
        ),
    ] {
        let path = format!("/v1/tenants/{tenant}");
        let quotas = rig.get(&format!("{path}/quotas")).expect(200).await.json();
        let quotas = &quotas["data"];
        assert_eq!(quotas[0]["limit"], connections, "{tenant}");
        assert_eq!(quotas[0]["source"], source, "{tenant}");
        assert_eq!(quotas[1]["limit"], publishes, "{tenant}");
        let reason = (tenant == "acme").then_some("launch");
        assert_eq!(quotas[0]["reason"].as_str(), reason);
        let read = rig.get(&path).expect(200).await.json();
        let [strategy, overflow] = settings;
        let mut expected = json!(tessera_tenancy::TenantSettings::default());
        expected["shared_subscription_strategy"] = strategy.into();
        expected["queue_overflow"] = overflow.into();
        expected
            .as_object_mut()
            .unwrap()
            .retain(|name, _| name != "queue_overflow" || overflow != "wait");
        assert_eq!(read["settings"], expected, "{tenant}");
    }
    let own = rig.get("/v1/plans/own").expect(200).await.json();
    assert_eq!(own["limits"][0]["limit"], Value::Null);
    assert_eq!(own["limits"][1]["limit"], 9);
}
