//! Versions of plans.

use serde_json::json;
use tessera_tenancy::LimitCode;

use crate::push::Node;
use crate::registry::record;
use crate::released::announced;
use crate::rig::Rig;

const MOVE: &str = "/v1/platform/tenants/acme/plan-version";

/// Returns the newest version.
async fn change(rig: &Rig, plan: &str, connections: u64) -> u64 {
    let body = json!({"quotas": {"connections": {"limit": connections}}});
    let path = format!("/v1/platform/plans/{plan}/versions");
    rig.post(&path, &body).expect(200).await.number("/version")
}

/// The tenant's version, its connections and its publishes per second.
async fn has(rig: &Rig, tenant: &str) -> [u64; 3] {
    let quotas = rig
        .get(&format!("/v1/tenants/{tenant}/quotas"))
        .expect(200)
        .await;
    ["/plan_version", "/data/0/limit", "/data/1/limit"].map(|at| quotas.number(at))
}

#[tokio::test]
async fn a_tenant_keeps_its_version_until_it_is_moved() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    assert_eq!(change(&rig, "free", 7).await, 2);
    assert_eq!(change(&rig, "free", 7).await, 2, "nothing differs");
    rig.patch("/v1/tenants/acme", &json!({"labels": {"a": "b"}}))
        .expect(200)
        .await;
    assert_eq!(has(&rig, "acme").await, [1, 100, 100]);
    let connections = |body| record(body).limits.get(LimitCode::Connections);
    let mut node = Node::open(&rig, 7, None, 0).await;
    assert_eq!(
        connections(node.snapshot().await.1.remove(0).body),
        Some(100)
    );

    for (to, limit) in [(json!({}), 7), (json!({"version": 1}), 100)] {
        rig.put(MOVE, &to).expect(200).await;
        assert_eq!(connections(node.change().await.body), Some(limit));
    }
    rig.put(MOVE, &json!({"version": 3}))
        .refused(404, "not_found")
        .await;
    rig.tenant("later").await;
    assert_eq!(has(&rig, "later").await, [2, 7, 100]);
    rig.patch("/v1/tenants/later", &json!({"plan": "pro"}))
        .expect(200)
        .await;
    assert_eq!(has(&rig, "later").await, [1, 10_000, 5_000]);
}

#[tokio::test]
async fn a_new_plan_begins_with_version_one_and_lists_all() {
    let rig = Rig::start().await;
    let path = "/v1/platform/plans/gold/versions?limit=2";
    rig.get(path).refused(404, "not_found").await;
    for version in 1..=3 {
        assert_eq!(change(&rig, "gold", 10 * version).await, version);
    }
    let first = rig.get(path).expect(200).await;
    assert_eq!(first.number("/data/1/limits/0/limit"), 20);
    let next = rig
        .get(&format!("{path}&cursor={}", first.field("/next_cursor")))
        .expect(200)
        .await;
    assert_eq!(
        next.json()["data"],
        json!([rig.get("/v1/plans/gold").expect(200).await.json()])
    );
}

#[tokio::test]
async fn a_built_in_plan_follows_the_registry_until_the_operator_changes_it() {
    let stored = r#"insert into plans (slug, version, limits) values
            ('free', 1, '{"connections": 7, "publishes_per_second": 200}'), ('pro', 2, '{"connections": 9}');
        insert into tenants (tenant_id, slug, plan) values (decode(repeat('0a', 16), 'hex'), 'acme', 'free')"#;
    let mut rig = Rig::start_upgraded_from(35, stored).await;
    rig.restart().await;
    rig.tenant("later").await;
    assert_eq!(has(&rig, "acme").await, [1, 100, 200]);
    assert_eq!(has(&rig, "later").await, [2, 100, 100]);
    let free = async |rig: &Rig| rig.get("/v1/plans/free").expect(200).await.json();
    assert_eq!(
        free(&rig).await["limits"],
        free(&Rig::start().await).await["limits"]
    );
    let pro = rig.get("/v1/plans/pro").expect(200).await;
    assert_eq!(
        ["/version", "/limits/0/limit"].map(|at| pro.number(at)),
        [2, 9]
    );

    // As if a further release had other values again.
    rig.execute("update plans set limits = limits - 'connections'")
        .await;
    rig.restart().await;
    assert_eq!(free(&rig).await["version"], 3);
    assert_eq!(change(&rig, "free", 5).await, 4);
    rig.restart().await;
    rig.tenant("last").await;
    assert_eq!(has(&rig, "last").await, [4, 5, 100]);
}

/// Version 2 of `free` has only other prices, and version 3 has another limit.
#[tokio::test]
async fn an_upgrade_raises_the_versions_whose_limits_nobody_has_changed_and_ends_no_period() {
    let stored = r#"insert into plans (slug, version, built_in_version, limits) values
            ('free', 3, 1, '{"queue_bytes": 5, "connections": 7}'), ('own', 1, null, '{"queue_bytes": 5}');
        insert into former_plan_versions values ('free', 1, '{"queue_bytes": 5}'), ('free', 2, '{"queue_bytes": 5}');
        insert into tenants (tenant_id, slug, plan, plan_version, limits, settings)
        select decode(md5(slug), 'hex'), slug, plan, version, limits::jsonb,
            '{"over_rate": "refuse", "integration_qos0": "live", "event_log": "on"}'
        from (values ('first', 'free', 1, '{}'), ('priced', 'free', 2, '{}'), ('changed', 'free', 3, '{}'),
            ('own', 'own', 1, '{}'), ('overridden', 'free', 1, '{"queue_bytes": {"limit": 6}}')
        ) as tenant (slug, plan, version, limits)"#;
    let rig = Rig::start_upgraded_from(62, stored).await;
    for (slug, version, expected) in [
        ("first", 1, None),
        ("priced", 2, None),
        ("changed", 3, Some(5)),
        ("own", 1, Some(5)),
        ("overridden", 1, Some(6)),
    ] {
        let quotas = rig.get(&format!("/v1/tenants/{slug}/quotas"));
        let quotas = quotas.expect(200).await.json();
        let limit = &quotas["data"][LimitCode::QueueBytes.index()]["limit"];
        assert_eq!(limit.as_u64(), expected, "{slug}");
        assert_eq!(quotas["plan_version"], version, "{slug}");
        if slug != "own" {
            let told = announced(&rig, slug).await.limits;
            assert_eq!(told.get(LimitCode::QueueBytes), expected, "{slug}");
        }
    }
    let periods = sqlx::query_scalar::<_, i64>("select count(*) from plan_periods");
    let mut owner = rig.database.owner().await;
    assert_eq!(periods.fetch_one(&mut owner).await.unwrap(), 5);
}
