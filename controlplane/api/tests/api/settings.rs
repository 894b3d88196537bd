//! Settings: how a tenant behaves, set by its owner and told to the nodes.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::{
    ChangeBody, QueueOverflow, SettingValues, SharedSubscriptionStrategy, TenantRecord,
    TenantSettings,
};

use crate::push::Node;
use crate::rig::{Rig, TestResponse};

const PATH: &str = "/v1/tenants/acme";

fn settings(answer: &TestResponse) -> Value {
    answer.json()["settings"].clone()
}

fn record(body: ChangeBody) -> TenantRecord {
    match body {
        ChangeBody::Tenant(record) => record,
        other => panic!("a tenant is told whole, not {other:?}"),
    }
}

#[tokio::test]
async fn an_owner_sets_how_its_tenant_behaves_and_nodes_are_told() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    // Without `queue_overflow`, whose default the Rust SDK of 0.5.0 could not read.
    let defaults = json!({
        "shared_subscription_strategy": "round_robin",
        "protocol_versions": "all", "maximum_qos": "2", "retain_available": "yes",
        "wildcard_subscriptions_available": "yes", "shared_subscriptions_available": "yes",
        "subscription_ids_available": "yes", "over_rate": "wait",
        "session_handover": "credentials_and_authorities", "wide_subscriptions": "refuse",
        "event_log": "on", "max_inflight": "auto", "integration_qos0": "queue",
    });
    let read = rig.get(PATH).expect(200).await;
    assert_eq!(settings(&read), defaults);
    let mut node = Node::open(&rig, 7, None, 0).await;
    let (_, entries) = node.snapshot().await;
    assert_eq!(
        record(entries[0].body.clone()).settings,
        SettingValues::default().for_nodes()
    );

    let owners = |body: &Value| {
        let call = rig.call(Method::PATCH, PATH).by(&tenant.admin);
        call.json(body)
    };
    let body = json!({"settings": {"queue_overflow": "refuse_publisher"}});
    let patched = owners(&body)
        .header("if-match", read.header("etag"))
        .expect(200)
        .await;
    assert_eq!(
        patched.field("/settings/queue_overflow"),
        "refuse_publisher"
    );
    assert_eq!(
        patched.field("/settings/shared_subscription_strategy"),
        "round_robin",
        "what is not named stays"
    );
    assert_ne!(patched.header("etag"), read.header("etag"));
    let change = node.change().await;
    assert_eq!(change.revision.0, patched.number("/config_revision"));
    let told = record(change.body).settings.effective();
    assert_eq!(told.queue_overflow, QueueOverflow::RefusePublisher);

    let stale = owners(&body).header("if-match", read.header("etag"));
    stale.refused(412, "stale_revision").await;

    let sticky = json!({"settings": {"shared_subscription_strategy": "sticky"}});
    owners(&sticky).expect(200).await;
    let both = TenantSettings {
        shared_subscription_strategy: SharedSubscriptionStrategy::Sticky,
        queue_overflow: QueueOverflow::RefusePublisher,
        ..TenantSettings::default()
    };
    assert_eq!(record(node.change().await.body).settings.effective(), both);
    let mut late = Node::open(&rig, 8, None, 0).await;
    let (_, entries) = late.snapshot().await;
    assert_eq!(
        record(entries[0].body.clone()).settings.effective(),
        both,
        "a snapshot too"
    );

    let same = owners(&sticky).expect(200).await;
    rig.post("/v1/tenants/acme/suspend", &json!({}))
        .expect(200)
        .await;
    let suspended = node.change().await;
    assert_eq!(
        suspended.revision.0,
        same.number("/config_revision") + 1,
        "what changes nothing is not told"
    );
    assert_eq!(
        record(suspended.body).settings.effective(),
        both,
        "and stays as it is"
    );

    let back = json!({"settings": {"queue_overflow": null, "shared_subscription_strategy": null}});
    assert_eq!(settings(&owners(&back).expect(200).await), defaults);
    assert_eq!(
        record(node.change().await.body).settings,
        SettingValues::default().for_nodes()
    );
}

#[tokio::test]
async fn settings_are_refused_to_those_who_may_not_and_by_their_place() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let other = rig.tenant("beta").await;
    let body = json!({"settings": {"queue_overflow": "drop_newest"}});
    let by = |key: &str| rig.call(Method::PATCH, PATH).by(key).json(&body);
    by(&tenant.viewer).refused(403, "forbidden").await;
    by(&other.admin).refused(404, "not_found").await;

    let wrong = json!({"settings": {
        "queue_overflow": "drop_all", "queue_underflow": "x", "shared_subscription_strategy": "sticky",
    }});
    let refused = rig
        .patch(PATH, &wrong)
        .refused(422, "validation_failed")
        .await;
    assert_eq!(
        refused.field("/errors/0/pointer"),
        "/settings/queue_overflow"
    );
    assert_eq!(refused.field("/errors/0/code"), "unknown_value");
    assert_eq!(
        refused.field("/errors/1/pointer"),
        "/settings/queue_underflow"
    );
    assert_eq!(refused.field("/errors/1/code"), "unknown_setting");
    for malformed in [
        json!({"settings": null}),
        json!({"settings": {"queue_overflow": 1}}),
    ] {
        rig.patch(PATH, &malformed)
            .refused(422, "validation_failed")
            .await;
    }
    for tenant in ["acme", "beta"] {
        let read = rig.get(&format!("/v1/tenants/{tenant}")).expect(200).await;
        assert_eq!(read.json()["settings"].get("queue_overflow"), None);
        assert_eq!(
            read.field("/settings/shared_subscription_strategy"),
            "round_robin",
            "nothing was changed"
        );
    }
}

/// What the database has of a tenant's settings.
async fn chosen(rig: &Rig, slug: &str) -> Value {
    let query = sqlx::query_scalar("select settings from tenants where slug = $1").bind(slug);
    let mut owner = rig.database.owner().await;
    query.fetch_one(&mut owner).await.unwrap()
}

#[tokio::test]
async fn only_a_choice_is_stored_and_the_default_can_be_chosen() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    assert_eq!(chosen(&rig, "acme").await, json!({}));
    let choices = json!({"over_rate": "wait", "queue_overflow": "drop_oldest"});
    let choosing = rig.patch(PATH, &json!({"settings": choices}));
    choosing.expect(200).await;
    assert_eq!(chosen(&rig, "acme").await, choices);
    let following = rig.patch(PATH, &json!({"settings": {"over_rate": null}}));
    following.expect(200).await;
    let left = json!({"queue_overflow": "drop_oldest"});
    assert_eq!(chosen(&rig, "acme").await, left);
}

#[tokio::test]
async fn an_upgrade_keeps_the_choices_that_are_proven_and_lets_all_others_follow() {
    let rig = Rig::start_upgraded_from(62, include_str!("settings/before_choices.sql")).await;
    for (slug, expected) in [
        ("old", json!({})),
        ("new", json!({})),
        ("sticky", json!({"shared_subscription_strategy": "sticky"})),
        (
            "patched",
            json!({"over_rate": "refuse", "event_log": "off"}),
        ),
        ("adopting", json!({"over_rate": "wait"})),
        ("created", json!({"integration_qos0": "live"})),
        (
            "managed",
            json!({"over_rate": "refuse", "maximum_qos": "2"}),
        ),
    ] {
        assert_eq!(chosen(&rig, slug).await, expected, "{slug}");
    }
}

#[tokio::test]
async fn a_tenant_that_the_former_control_plane_has_announced_is_announced_again_with_the_defaults()
{
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    rig.execute("update tenants set config_revision = config_revision + 100")
        .await;
    let told = json!(record(node.change().await.body).settings);
    assert_eq!(
        told,
        json!({"over_rate": "wait", "event_log": "on", "integration_qos0": "queue"})
    );
}
