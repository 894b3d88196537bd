//! Deleting: what nodes report of it, each report counted once, and tenants that only nodes know.

use reqwest::Method;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgConnection};
use tessera_store::store::STEP_ROWS_MAX;
use tessera_store::{Tx, View};
use tessera_tenancy::{
    ChangeBody, Incarnation, KeyId, NodeId, NumberedReport, OperationId, Policy, Report,
    ReportBatch, Revision, TenantId, UnknownTenant,
};

use crate::pruning::{committed, store};
use crate::push::Node;
use crate::rig::{Rig, TestResponse};

const NODE: u64 = 7;

async fn send(rig: &Rig, body: String) -> TestResponse {
    rig.post_as_node("/internal/v1/reports", body).send().await
}

/// Has the node say this, in that life and under that number.
pub(crate) async fn report(rig: &Rig, incarnation: u64, number: u64, report: Report) {
    let batch = ReportBatch {
        node: NodeId(NODE),
        incarnation: Incarnation(incarnation),
        reports: vec![NumberedReport { number, report }],
    };
    let answer = send(rig, serde_json::to_string(&batch).unwrap()).await;
    assert_eq!(answer.status, 204, "{}", answer.text);
}

fn removed(tenant: &str, rows_removed: u64, finished: bool) -> Report {
    Report::TenantErasure {
        tenant: tenant.parse().unwrap(),
        rows_removed,
        finished,
    }
}

pub(crate) fn unknown(tenant: TenantId, applied: u64) -> Report {
    let tenant = UnknownTenant {
        tenant,
        sessions: 2,
        queued_messages: 3,
        retained_messages: 4,
    };
    Report::UnknownTenants {
        applied: Revision(applied),
        tenants: vec![tenant],
    }
}

#[tokio::test]
async fn an_operation_tells_when_every_node_has_removed_a_tenant() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let mut node = Node::open(&rig, NODE, None, 0).await;
    node.snapshot().await;
    let gone = rig.delete("/v1/tenants/acme").expect(204).await;
    assert_eq!(gone.text, "");
    assert_eq!(node.change().await.body, ChangeBody::TenantRemoved);

    let operation = gone.header("location").to_owned();
    let now = async || rig.get(&operation).expect(200).await;
    let first = now().await;
    assert_eq!(
        (first.field("/state"), first.field("/tenant")),
        ("running".to_owned(), tenant.id.clone())
    );
    assert_eq!(first.json()["nodes"][0]["updated_at"], Value::Null);
    // One that comes again counts once, and one of an earlier life not at all.
    for _ in 0..2 {
        report(&rig, 5, 1, removed(&tenant.id, 400, false)).await;
    }
    report(&rig, 4, 9, removed(&tenant.id, 1, true)).await;
    let half = now().await;
    assert_eq!(half.number("/nodes/0/rows_removed"), 400);
    assert_eq!(half.field("/state"), "running");
    // A later life counts from 1.
    report(&rig, 6, 1, removed(&tenant.id, 20, true)).await;
    let last = now().await;
    assert_eq!(last.number("/nodes/0/rows_removed"), 420);
    assert_eq!(last.field("/nodes/0/state"), "finished");
    assert_eq!(last.field("/state"), "finished");
    assert_eq!(
        last.field("/finished_at"),
        last.field("/nodes/0/finished_at")
    );

    let stranger = rig.call(Method::GET, &operation);
    stranger.refused(401, "unauthenticated").await;
    let other = rig.tenant("other").await;
    let by_tenant = rig.call(Method::GET, &operation).by(&other.admin);
    by_tenant.refused(403, "forbidden").await;
    rig.get("/v1/operations/op_nothing")
        .refused(404, "not_found")
        .await;
}

#[tokio::test]
async fn without_nodes_a_deletion_is_finished_at_once() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let gone = rig.delete("/v1/tenants/acme").expect(204).await;
    let operation = rig.get(gone.header("location")).expect(200).await;
    assert_eq!(operation.field("/state"), "finished");
}

#[tokio::test]
async fn reports_of_a_later_version_are_passed_over_and_bad_ones_refused() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let gone = rig.delete("/v1/tenants/acme").expect(204).await;
    let erasure = serde_json::to_value(removed(&tenant.id, 1, true)).unwrap();
    let batch = json!({"node": NODE, "incarnation": 1, "later": true, "reports": [
        {"number": 1, "report": {"kind": "weather", "degrees": 21}},
        {"number": 2, "report": erasure},
    ]});
    assert_eq!(send(&rig, batch.to_string()).await.status, 204);
    let operation = rig.get(gone.header("location")).expect(200).await;
    assert_eq!(operation.number("/nodes/0/rows_removed"), 1);

    let unsigned = rig.call(Method::POST, "/internal/v1/reports");
    let unsigned = unsigned.raw("application/json", batch.to_string());
    unsigned.refused(401, "unauthenticated").await;
    let one = json!({"number": 1, "report": {"kind": "weather"}});
    let many = vec![one; ReportBatch::REPORTS_MAX + 1];
    let many = json!({"node": NODE, "incarnation": 1, "reports": many});
    assert_eq!(send(&rig, many.to_string()).await.status, 400);
}

#[tokio::test]
async fn a_node_with_data_of_a_deleted_tenant_is_told_again() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let id = tenant.id.parse().unwrap();
    let gone = rig.delete("/v1/tenants/acme").expect(204).await;
    let mut node = Node::open(&rig, NODE, None, 0).await;
    let (head, entries) = node.snapshot().await;
    assert_eq!(entries, [], "a snapshot does not name it");
    // It looked before it had applied the deletion: it will be told anyway.
    report(&rig, 1, 1, unknown(id, head.0 - 1)).await;
    report(&rig, 1, 2, unknown(id, head.0)).await;
    let change = node.change().await;
    assert_eq!((change.revision, change.tenant), (head.next(), id));
    assert_eq!(change.body, ChangeBody::TenantRemoved);
    let operation = rig.get(gone.header("location")).expect(200).await;
    assert_eq!(operation.field("/state"), "running");
    let unknown = rig.get("/v1/platform/unknown-tenants").expect(200).await;
    assert_eq!(unknown.json()["data"], json!([]));
}

#[tokio::test]
async fn an_unknown_tenant_is_listed_until_it_is_deleted_or_adopted() {
    const PATH: &str = "/v1/platform/unknown-tenants";
    let rig = Rig::start().await;
    let [first, second] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
    report(&rig, 1, 1, unknown(first, 0)).await;
    report(&rig, 1, 2, unknown(second, 0)).await;
    let page = rig.get(&format!("{PATH}?limit=1")).expect(200).await;
    assert_eq!(page.field("/data/0/id"), first.to_string());
    assert_eq!(page.number("/data/0/nodes/0/retained_messages"), 4);
    let next = format!("{PATH}?cursor={}", page.field("/next_cursor"));
    let next = rig.get(&next).expect(200).await;
    assert_eq!(next.field("/data/0/id"), second.to_string());

    let mut node = Node::open(&rig, NODE, None, 0).await;
    node.snapshot().await;
    let adopt = json!({"slug": "acme", "plan": "free"});
    let adopted = rig.post(&format!("{PATH}/{first}/adopt"), &adopt);
    assert_eq!(adopted.expect(201).await.field("/id"), first.to_string());
    let change = node.change().await;
    assert_eq!(change.tenant, first);
    assert!(matches!(change.body, ChangeBody::Tenant(_)));

    let gone = rig.delete(&format!("{PATH}/{second}")).expect(204).await;
    let change = node.change().await;
    assert_eq!(
        (change.tenant, change.body),
        (second, ChangeBody::TenantRemoved)
    );
    let operation = rig.get(gone.header("location")).expect(200).await;
    assert_eq!(operation.field("/state"), "running");

    let left = rig.get(PATH).expect(200).await;
    assert_eq!(left.json()["data"], json!([]));
    for id in [first, second] {
        let again = rig.delete(&format!("{PATH}/{id}"));
        again.refused(404, "not_found").await;
    }
}

#[tokio::test]
async fn deletions_of_before_are_found_in_the_changes_that_are_kept() {
    let rig = Rig::start().await;
    rig.tenant("stays").await;
    for _ in 0..2 {
        rig.tenant("acme").await;
        rig.delete("/v1/tenants/acme").expect(204).await;
    }
    let mut owner = rig.database.owner().await;
    let deleted = "select tenant_id, config_revision from deleted_tenants order by tenant_id";
    let before: Vec<(Vec<u8>, i64)> = sqlx::query_as(deleted).fetch_all(&mut owner).await.unwrap();
    assert_eq!(before.len(), 2);
    sqlx::query("delete from deleted_tenants")
        .execute(&mut owner)
        .await
        .unwrap();
    let migration = include_str!("../../../../migrations/0011_deleted_tenants.sql");
    let (_, fill) = migration
        .split_once("-- Deletions from before this table")
        .unwrap();
    let (_, fill) = fill.split_once('\n').unwrap();
    sqlx::query(fill).execute(&mut owner).await.unwrap();
    let after: Vec<(Vec<u8>, i64)> = sqlx::query_as(deleted).fetch_all(&mut owner).await.unwrap();
    assert_eq!(after, before);
}

#[tokio::test]
async fn nodes_are_told_what_becomes_of_the_messages_of_a_deleted_credential() {
    const PATH: &str = "/v1/tenants/acme/credentials";
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let policy = json!({"statements": [
        {"effect": "allow", "actions": ["publish"], "topics": ["up/#"]}]});
    for name in ["free", "bound", "changed", "purged"] {
        let created = json!({"username": name, "policy": null});
        rig.post(PATH, &created).expect(201).await;
    }
    let bound = json!({"policy": policy});
    rig.patch(&format!("{PATH}/changed"), &bound)
        .expect(200)
        .await;
    let mut node = Node::open(&rig, NODE, None, 0).await;
    node.snapshot().await;
    let mut formers = Vec::new();
    for (name, purge) in [("free", ""), ("changed", ""), ("purged", "?purge=messages")] {
        rig.delete(&format!("{PATH}/{name}{purge}"))
            .expect(204)
            .await;
        let ChangeBody::CredentialRemoved { former, .. } = node.change().await.body else {
            panic!("a credential is removed");
        };
        formers.push(former);
    }
    let statements = |at: usize| match &formers[at].as_ref().unwrap().policy {
        Policy::Statements(statements) => statements.as_slice().len(),
        Policy::AllowAll | Policy::Shared(_) => panic!("it would not be told"),
    };
    assert_eq!(formers[0], None, "all of its messages stay");
    assert_eq!((statements(1), statements(2)), (1, 0));
    // A node that comes later is told the same.
    let (_, entries) = Node::open(&rig, 8, None, 0).await.snapshot().await;
    let told = entries.into_iter().filter_map(|change| match change.body {
        ChangeBody::CredentialRemoved { former, .. } => former,
        _ => None,
    });
    let told: Vec<_> = told.map(|former| former.username.to_string()).collect();
    assert_eq!(told.len(), 2);
    assert!(told.contains(&"changed".to_owned()) && told.contains(&"purged".to_owned()));
    rig.delete(&format!("{PATH}/bound?purge=everything"))
        .refused(400, "invalid_parameter")
        .await;
}

/// The tables in which a tenant may have very many rows.
const LARGE_TABLES: [&str; 5] = [
    "credentials",
    "credential_secrets",
    "former_credentials",
    "idempotent_answers",
    "repeated_changes",
];

/// Gives the tenant `large` more rows in each of [`LARGE_TABLES`] than two steps delete. Its credentials share a policy.
async fn fill(rig: &Rig) -> PgConnection {
    let policy = json!({"statements": []});
    rig.put("/v1/tenants/large/policies/shared", &policy)
        .expect(201)
        .await;
    let (mut owner, rows) = (rig.database.owner().await, 2 * STEP_ROWS_MAX + 100);
    let statements = format!(
        "insert into credentials (tenant_id, credential_id, username, shared_policy_id)
            select tenant_id, decode(md5(n::text), 'hex'), 'c' || n, object_id
            from tenant_objects, generate_series(1, {rows}) n;
        insert into credential_secrets (key_id, tenant_id, credential_id, digest, generation)
            select lpad(substr(username, 2), 8, '0'), tenant_id, credential_id, sha256(''), 1
            from credentials where shared_policy_id is not null;
        insert into former_credentials select tenant_id, decode(md5(username), 'hex'), username, '[]'
            from credentials where shared_policy_id is not null;
        insert into repeated_changes select tenant_id, credential_id from credentials where shared_policy_id is not null;
        insert into idempotent_answers (api_key_id, lookup, tenant_id, fingerprint, salt, sealed)
            select api_key_id, sha256(credential_id), tenant_id, sha256(''), api_key_id, ''
            from credentials join api_keys using (tenant_id)
            where shared_policy_id is not null and role = 'tenant-admin'"
    );
    let statements = sqlx::raw_sql(AssertSqlSafe(statements));
    statements.execute(&mut owner).await.unwrap();
    owner
}

async fn rows_of(owner: &mut PgConnection, tenant: TenantId, table: &str) -> i64 {
    let query = format!("select count(*) from {table} where tenant_id = $1");
    let query = sqlx::query_scalar(AssertSqlSafe(query)).bind(tenant.as_bytes().as_slice());
    query.fetch_one(owner).await.unwrap()
}

#[tokio::test]
async fn a_large_tenant_is_gone_at_once_and_purged_by_a_job() {
    let rig = Rig::start().await;
    let large = rig.tenant("large").await;
    let mut owner = fill(&rig).await;
    let used = rig.delete("/v1/tenants/large/policies/shared");
    let used = used.refused(409, "policy_in_use").await;
    assert!(
        used.field("/detail").contains("1000 or more"),
        "{}",
        used.text
    );

    let gone = rig.delete("/v1/tenants/large").expect(204).await;
    let path = format!("/v1/tenants/{}/credentials", large.id);
    rig.get(&path).refused(404, "not_found").await;
    let by_its_key = rig.call(Method::GET, "/v1/whoami").by(&large.admin);
    by_its_key.refused(401, "unauthenticated").await;
    rig.tenant("large").await;
    let page = rig.get("/v1/tenants/large/credentials").expect(200).await;
    assert_eq!(page.json()["data"], json!([]));

    while rig
        .get(gone.header("location"))
        .expect(200)
        .await
        .field("/state")
        == "running"
    {}
    for table in LARGE_TABLES
        .into_iter()
        .chain(["tenant_objects", "policies"])
    {
        let left = rows_of(&mut owner, large.id.parse().unwrap(), table).await;
        assert_eq!(left, 0, "{table}");
    }
}

#[tokio::test]
async fn a_purge_takes_bounded_steps_and_what_is_left_reaches_no_node() {
    let mut rig = Rig::start().await;
    let large: TenantId = rig.tenant("large").await.id.parse().unwrap();
    let kept: TenantId = rig.tenant("kept").await.id.parse().unwrap();
    let mut owner = fill(&rig).await;
    let sensor = json!({"username": "sensor"});
    let sensor = rig
        .post("/v1/tenants/kept/credentials", &sensor)
        .expect(201)
        .await;
    // Without its job, the steps can be watched one by one.
    rig.stop().await;
    let store = store(&rig).await;
    let mut tx = store.begin(View::Tenant(large)).await.unwrap();
    let operation = OperationId::from_bytes([1; 16]);
    tx.delete_tenant(large, operation, &[]).await.unwrap();
    tx.commit().await.unwrap();
    assert_eq!(
        rows_of(&mut owner, large, "credentials").await,
        i64::from(STEP_ROWS_MAX) + 100
    );

    let mut snapshot = store.snapshot().await.unwrap();
    let mut tenants = Vec::new();
    while let page @ [_, ..] = snapshot.next_page(10).await.unwrap().as_slice() {
        tenants.extend(page.iter().map(|change| change.tenant));
    }
    assert_eq!(tenants, [kept; 2], "the other tenant and its credential");
    drop(snapshot);

    // A restore of the deleted tenant needs its key ids, and must not take those of a tenant that exists.
    let all = sqlx::query_scalar::<_, String>("select key_id from credential_secrets");
    let all = all.fetch_all(&mut owner).await.unwrap();
    assert!(all.contains(&sensor.field("/secrets/0/key_id")));
    let all: Vec<KeyId> = all.iter().map(|key_id| key_id.parse().unwrap()).collect();
    store.purge_secrets(&all).await.unwrap();
    assert_eq!(rows_of(&mut owner, large, "credential_secrets").await, 0);
    assert_eq!(rows_of(&mut owner, kept, "credential_secrets").await, 1);

    let mut before = None;
    loop {
        let mut now = Vec::new();
        for table in LARGE_TABLES {
            now.push(rows_of(&mut owner, large, table).await);
        }
        for (before, now) in before.replace(now.clone()).iter().flatten().zip(&now) {
            assert!(
                before - now <= i64::from(STEP_ROWS_MAX),
                "from {before} to {now}"
            );
        }
        if !committed(&store, Tx::purge_deleted_tenant).await {
            assert_eq!(now, [0; 5]);
            break;
        }
    }
    assert_eq!(rows_of(&mut owner, kept, "credentials").await, 1);
}

/// A cascade is one statement, however many rows it finds. So each leads to a table with few rows for each parent.
#[tokio::test]
async fn no_cascade_leads_to_an_unbounded_number_of_rows() {
    let rig = Rig::start().await;
    let cascades = sqlx::query_scalar::<_, String>(
        r#"select (confrelid::regclass || ' > ' || conrelid::regclass) collate "C"
        from pg_constraint where confdeltype = 'c' order by 1"#,
    );
    let mut owner = rig.database.owner().await;
    assert_eq!(
        cascades.fetch_all(&mut owner).await.unwrap(),
        [
            // Only keys and users of the platform are sponsors, so no customer decides how many rows these are.
            "api_keys > links",
            "api_keys > user_sessions",
            "credentials > credential_certificates",
            "credentials > credential_secrets",
            "deleted_tenants > tenant_erasures",
            "organizations > api_keys",
            "organizations > credit_limits",
            "organizations > identity_providers",
            "organizations > links",
            "organizations > members",
            "organizations > spend_limits",
            // An organization has one rollout, and at most 32 templates.
            "organizations > template_rollouts",
            "organizations > templates",
            "tenants > api_keys",
            "tenants > quota_usage",
            "tenants > refused_connections",
            "tenants > spend_limits",
            "tenants > storage_warnings",
            "tenants > tenant_conversions",
            "tenants > tenant_findings",
            "tenants > tenant_restores",
            "users > links",
            "users > links",
            "users > links",
            "users > members",
            "users > second_factors",
            "users > user_identities",
            "users > user_sessions",
            "users > user_sessions",
        ]
    );
}

#[tokio::test]
async fn a_protected_tenant_is_not_deleted_and_only_who_may_delete_it_lifts_the_protection() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("patched").await;
    let path = "/v1/tenants/patched";
    let shown = rig.get(path).expect(200).await;
    assert_eq!(shown.json()["deletion_protection"], false);
    let protect = |on: bool| json!({"deletion_protection": on});
    rig.patch(path, &protect(true)).expect(200).await;
    let by_tenant = rig.call(Method::PATCH, path).by(&tenant.admin);
    by_tenant
        .json(&protect(false))
        .refused(403, "forbidden")
        .await;
    let posted = json!({"slug": "posted", "plan": "free", "deletion_protection": true});
    rig.post("/v1/tenants", &posted).expect(201).await;
    let put = json!({"plan": "free", "deletion_protection": true});
    rig.put("/v1/tenants/put", &put).expect(201).await;
    for slug in ["patched", "posted", "put"] {
        let path = format!("/v1/tenants/{slug}");
        let labelled = rig
            .patch(&path, &json!({"labels": {"a": "b"}}))
            .expect(200)
            .await;
        assert_eq!(labelled.json()["deletion_protection"], true);
        rig.delete(&path).refused(409, "deletion_protected").await;
        rig.patch(&path, &protect(false)).expect(200).await;
        rig.delete(&path).expect(204).await;
    }
}
