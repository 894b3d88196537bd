//! The audit log: who sees which entries, its filters and pages, its CSV, and that nobody can change it.

mod trial;
mod writes;

use reqwest::Method;
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;
use tessera_store::audit_pages::SCANNED_MAX;
use tessera_store::store::STEP_ROWS_MAX;
use tessera_store::{AuditLog, AuditQuery, Tx, View};

use crate::pruning::{committed, store};
use crate::rig::Rig;
use crate::row_security::{restricted, say};

const OF_ACME: &str = "/v1/tenants/acme/audit-log";
const OF_PLATFORM: &str = "/v1/platform/audit-log";

#[tokio::test]
async fn entries_outlive_their_tenant_and_stay_with_their_organization() {
    let rig = Rig::start().await;
    let (corp, rival) = (
        rig.organization("corp").await,
        rig.organization("rival").await,
    );
    let former = rig.tenant_of(&corp, "acme").await;
    create_credential(&rig, &corp.key, "of-the-former").await;
    rig.delete("/v1/tenants/acme").expect(204).await;
    let acme = rig.tenant_of(&corp, "acme").await;
    create_credential(&rig, &corp.key, "of-corp").await;
    let credentials = async |caller: &str, log: &str| {
        let path = format!("{log}?operation=create_credential");
        column(&entries(&rig, caller, &path).await, "/after/username")
    };
    assert_eq!(credentials(&acme.admin, OF_ACME).await, ["of-corp"]);
    let deleted = format!("{OF_PLATFORM}?tenant={}", former.id);
    let deleted = entries(&rig, &rig.admin, &deleted).await;
    assert_eq!(
        column(&deleted, "/operation"),
        [
            "delete_tenant",
            "create_credential",
            "create_api_key",
            "create_api_key",
            "create_tenant"
        ]
    );

    let owner = json!({"organization": "rival"});
    let moving = rig.put("/v1/platform/tenants/acme/organization", &owner);
    moving.expect(200).await;
    create_credential(&rig, &rival.key, "of-rival").await;
    let [of_corp, of_rival] =
        ["corp", "rival"].map(|slug| format!("/v1/organizations/{slug}/audit-log"));
    for (caller, log, expected) in [
        (
            &corp.key,
            of_corp.as_str(),
            &["of-corp", "of-the-former"][..],
        ),
        (&rival.key, &of_rival, &["of-rival"]),
        (&rival.key, OF_ACME, &["of-rival"]),
        (&acme.admin, OF_ACME, &["of-rival"]),
        (&rig.admin, OF_ACME, &["of-rival", "of-corp"]),
    ] {
        assert_eq!(credentials(caller, log).await, expected, "{log}");
    }
    for (reader, log, other) in [
        (&corp, of_corp.as_str(), &rival),
        (&rival, &of_rival, &corp),
        (&rival, OF_ACME, &corp),
    ] {
        for path in [log.to_owned(), format!("{log}.csv")] {
            let seen = rig.call(Method::GET, &path).by(&reader.key);
            let seen = seen.expect(200).await.text;
            assert!(seen.contains("put_tenant_organization"), "{seen}");
            assert!(!seen.contains(&other.id), "{seen}");
        }
    }
}

#[tokio::test]
async fn a_customer_learns_neither_who_of_the_staff_it_was_nor_what_its_scopes_hide() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let staff = rig.platform_user("platform-admin").await;
    create_credential(&rig, &staff.cookie, "by-staff").await;
    create_credential(&rig, &acme.admin, "by-itself").await;
    let newest = |entries: Vec<Value>| entries.first().cloned().unwrap_or_default();
    let by = async |caller: &str, actor: &str| {
        newest(entries(&rig, caller, &format!("{OF_ACME}?actor={actor}")).await)
    };
    let seen = by(&acme.admin, "platform").await;
    assert_eq!(seen["resource"], "credentials/by-staff");
    assert_eq!(
        seen["actor"],
        json!({"type": "platform", "id": null, "name": null})
    );
    assert_eq!(seen["address"], Value::Null);
    assert_eq!(by(&acme.admin, &staff.id).await, Value::Null);
    assert_eq!(
        by(&rig.admin, &staff.id).await["actor"]["name"],
        staff.email
    );
    let file = rig.call(Method::GET, &format!("{OF_ACME}.csv"));
    let file = file.by(&acme.admin).expect(200).await.text;
    assert!(
        file.contains("tenant-admin") && !file.contains(&staff.email) && !file.contains(&staff.id)
    );

    rig.add_member("corp", &staff, "viewer").await;
    create_credential(&rig, &staff.cookie, "as-member").await;
    assert_eq!(
        by(&acme.admin, &staff.id).await["resource"],
        "credentials/as-member"
    );

    let limit = json!({"amount": 7, "action": "notify"});
    rig.put("/v1/tenants/acme/spend-limit", &limit)
        .expect(200)
        .await;
    let path = format!("{OF_ACME}?operation=put_tenant_spend_limit");
    for (caller, amount) in [(&corp.key, json!(7)), (&acme.admin, Value::Null)] {
        let entry = newest(entries(&rig, caller, &path).await);
        assert_eq!(
            (&entry["resource"], &entry["after"]["amount"]),
            (&json!("spend-limit"), &amount)
        );
    }
}

#[tokio::test]
async fn a_change_and_its_entry_are_committed_together_and_once() {
    let rig = Rig::start().await;
    let create = |slug: &str, key: &str| {
        let body = json!({"slug": slug, "plan": "free"});
        rig.post("/v1/tenants", &body)
            .header("idempotency-key", key)
    };
    for _ in 0..2 {
        create("acme", "first").expect(201).await;
        create("acme", "second").refused(409, "slug_taken").await;
    }
    let all = entries(&rig, &rig.admin, &format!("{OF_PLATFORM}?limit=1")).await;
    assert_eq!(
        column(&all, "/operation"),
        ["create_tenant", "bootstrap_platform_key"]
    );
    assert_eq!(column(&all, "/actor/type"), ["api_key", "system"]);

    rig.execute("revoke insert on audit_entries from tessera_app")
        .await;
    create("other", "third").refused(500, "internal").await;
    rig.get("/v1/tenants/other").refused(404, "not_found").await;
}

#[tokio::test]
async fn the_control_plane_changes_no_entry_and_deletes_only_expired_ones() {
    let mut rig = Rig::start().await;
    rig.tenant("acme").await;
    // Its job would prune too.
    rig.stop().await;
    let mut app = restricted(&rig).await;
    say(&mut app, "tessera.platform", "on").await;
    let columns = "actor, is_staff, operation, resource";
    for attempt in [
        "update audit_entries set actor = 'system'".to_owned(),
        "truncate audit_entries".to_owned(),
        format!(
            "insert into audit_entries (at, {columns}) values ('2020-01-01', 'system', false, 'a', 'b')"
        ),
    ] {
        let refused = sqlx::query(AssertSqlSafe(attempt)).execute(&mut app).await;
        assert!(
            refused
                .unwrap_err()
                .to_string()
                .contains("permission denied")
        );
    }
    let entry = "'system', false, 'a', 'b'";
    insert(&rig, "now() - interval '399 days'", entry, 1).await;
    let deleted = sqlx::query("delete from audit_entries")
        .execute(&mut app)
        .await;
    assert_eq!(deleted.unwrap().rows_affected(), 0);

    insert(
        &rig,
        "now() - interval '401 days'",
        entry,
        STEP_ROWS_MAX + 2,
    )
    .await;
    let store = store(&rig).await;
    assert!(committed(&store, Tx::prune).await);
    assert_eq!(committed(&store, Tx::prune_audit_entries).await, 2);
    assert_eq!(committed(&store, Tx::prune_audit_entries).await, 0);

    say(&mut app, "tessera.platform", "").await;
    say(&mut app, "tessera.tenant", &"01".repeat(16)).await;
    let foreign = format!("insert into audit_entries ({columns}) values ({entry})");
    let refused = sqlx::query(AssertSqlSafe(foreign)).execute(&mut app).await;
    assert!(
        refused
            .unwrap_err()
            .to_string()
            .contains("row-level security")
    );
}

#[tokio::test]
async fn filters_combine_and_a_page_looks_at_a_bounded_number_of_entries() {
    let rig = Rig::start().await;
    // The entries of one statement have the same time, so only their ids order them.
    let (old, new) = ("now() - interval '2 days'", "now() - interval '1 day'");
    insert(&rig, old, "'system', false, 'rare', 'r/' || n % 2", 4).await;
    insert(
        &rig,
        new,
        "'system', false, 'common', 'r/1'",
        SCANNED_MAX + 10,
    )
    .await;
    let page = async |query: &str| rig.get(&format!("{OF_PLATFORM}?{query}")).expect(200).await;
    let count = async |query: &str| {
        let found = entries(&rig, &rig.admin, &format!("{OF_PLATFORM}?{query}")).await;
        let ids = column(&found, "/id");
        assert!(ids.is_sorted_by(|newer, older| newer > older), "{ids:?}");
        ids.len()
    };
    let first = page("resource=r/1&operation=rare").await.json();
    assert!(first["data"] == json!([]) && first["next_cursor"].is_string());
    let time = page("operation=common&limit=1").await.field("/data/0/time");
    for (query, expected) in [
        ("resource=r/1&operation=rare".to_owned(), 2),
        ("actor=system&operation=rare&limit=3".to_owned(), 4),
        ("operation=rare&limit=1".to_owned(), 4),
        ("resource=r/0".to_owned(), 2),
        ("resource=r/%00".to_owned(), 0),
        (format!("to={time}"), 4),
        (format!("from={time}&operation=rare"), 0),
        (
            "operation=rare&from=0000-01-01T00:00:00%2B23:59&to=9999-12-31T23:59:59-23:59"
                .to_owned(),
            4,
        ),
    ] {
        assert_eq!(count(&query).await, expected, "{query}");
    }
    let from_then_on = page(&format!("from={time}&operation=common")).await;
    assert_eq!(from_then_on.field("/data/49/time"), time);
    for query in [
        "actor=ada",
        "operation=Rare",
        "operation=",
        "from=2027-01-01",
        "limit=0",
    ] {
        let refused = rig.get(&format!("{OF_PLATFORM}?{query}"));
        refused.refused(400, "invalid_parameter").await;
    }
    let cursor = first["next_cursor"].as_str().unwrap();
    let other_filters = rig.get(&format!("{OF_PLATFORM}?cursor={cursor}"));
    other_filters.refused(400, "invalid_cursor").await;

    insert(&rig, "now()", "'system', false, 'large', 'r'", 100).await;
    let fill = "update audit_entries set after = '{\"a\":\"' || repeat('x', 16376) || '\"}' where operation = 'large'";
    rig.execute(fill).await;
    let large = page("operation=large&limit=500").await.json();
    assert_eq!(large["data"].as_array().unwrap().len(), 64);
    assert_eq!(count("operation=large&limit=500").await, 100);
}

#[tokio::test]
async fn the_csv_file_has_every_entry_and_customers_text_stays_text() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let names = [
        "=1+1",
        "+1",
        "-1",
        "@SUM(A1)",
        "007",
        "mar-1",
        "TRUE",
        "a\",=1;=2",
    ];
    for (n, name) in names.iter().enumerate() {
        let key = json!({"name": name, "role": "tenant-admin"});
        let key = rig
            .post("/v1/tenants/acme/api-keys", &key)
            .expect(201)
            .await;
        create_credential(&rig, &key.field("/secret"), &format!("pump-{n}")).await;
    }
    let rows = file(&rig, &format!("{OF_ACME}.csv?operation=create_credential")).await;
    let listed = entries(
        &rig,
        &rig.admin,
        &format!("{OF_ACME}?operation=create_credential"),
    )
    .await;
    assert_eq!(column(&rows, "/id"), column(&listed, "/id"));
    assert_eq!(
        column(&rows, "/actor_name"),
        [
            "a\",=1;=2",
            "'TRUE",
            "'mar-1",
            "'007",
            "'@SUM(A1)",
            "'-1",
            "'+1",
            "'=1+1"
        ]
    );
    let after: Value = serde_json::from_str(rows[0]["after"].as_str().unwrap()).unwrap();
    assert_eq!(after, listed[0]["after"]);

    insert(
        &rig,
        "now()",
        "'system', false, 'many', e'=1\\r\\n' || n",
        2_500,
    )
    .await;
    let rows = file(&rig, &format!("{OF_PLATFORM}.csv?operation=many")).await;
    let mut resources = column(&rows, "/resource");
    resources.sort();
    resources.dedup();
    assert_eq!(
        (resources.len(), resources[0].as_str()),
        (2_500, "'=1\r\n1")
    );

    // An export first counts its entries, but no further than its bound.
    let query = AuditQuery {
        log: AuditLog::Platform,
        actor: None,
        operation: Some("many".to_owned()),
        resource: None,
        from: None,
        to: None,
    };
    let mut tx = store(&rig).await.begin(View::Platform).await.unwrap();
    for (max, count) in [(10, 10), (3_000, 2_500)] {
        assert_eq!(tx.count_audit_entries(&query, max).await.unwrap(), count);
    }
}

async fn create_credential(rig: &Rig, caller: &str, username: &str) {
    let call = rig.call(Method::POST, "/v1/tenants/acme/credentials");
    let body = json!({"username": username});
    call.by(caller).json(&body).expect(201).await;
}

/// The entries of all pages. The path has a query.
async fn entries(rig: &Rig, caller: &str, path: &str) -> Vec<Value> {
    let (mut entries, mut cursor) = (Vec::new(), String::new());
    loop {
        let call = rig.call(Method::GET, &format!("{path}{cursor}"));
        let page = call.by(caller).expect(200).await.json();
        entries.extend_from_slice(page["data"].as_array().unwrap());
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return entries,
        }
    }
}

/// The rows of a CSV file, each as an object.
async fn file(rig: &Rig, path: &str) -> Vec<Value> {
    let response = rig.get(path).expect(200).await;
    assert_eq!(response.header("content-type"), "text/csv; charset=utf-8");
    let mut reader = csv::Reader::from_reader(response.text.as_bytes());
    let columns = reader.headers().unwrap().clone();
    let rows = reader
        .records()
        .map(|row| columns.iter().zip(&row.unwrap()).collect());
    rows.collect()
}

fn column(entries: &[Value], pointer: &str) -> Vec<String> {
    let text = |entry: &Value| entry.pointer(pointer).unwrap().as_str().unwrap().to_owned();
    entries.iter().map(text).collect()
}

/// Adds entries to the log of the platform. `values` are their actor, `is_staff`, operation and resource; `n` counts from 1.
async fn insert(rig: &Rig, at: &str, values: &str, count: u32) {
    let statement = format!(
        "insert into audit_entries (at, actor, is_staff, operation, resource)
        select {at}, {values} from generate_series(1, {count}) as n"
    );
    rig.execute(&statement).await;
}
