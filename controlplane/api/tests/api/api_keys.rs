//! API keys with scopes, an expiry, a creator and a last use.

use reqwest::Method;
use serde_json::{Value, json};

use crate::rig::{Call, Rig};

const OF_TENANT: &str = "/v1/tenants/acme/api-keys";
const OF_ORGANIZATION: &str = "/v1/organizations/corp/api-keys";
const OF_PLATFORM: &str = "/v1/platform/api-keys";
const LATER: &str = "2999-01-01T00:00:00Z";

/// `terms` are further members of the body.
fn create(rig: &Rig, creator: &str, path: &str, mut terms: Value) -> Call {
    terms["name"] = "key".into();
    if terms["role"].is_null() {
        let role = if path == OF_PLATFORM {
            "platform-admin"
        } else {
            "tenant-admin"
        };
        terms["role"] = role.into();
    }
    rig.call(Method::POST, path).by(creator).json(&terms)
}

async fn run(rig: &Rig, statement: &'static str) {
    let mut owner = rig.database.owner().await;
    sqlx::query(statement).execute(&mut owner).await.unwrap();
}

#[tokio::test]
async fn no_key_gets_more_or_lives_longer_than_its_creator() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    rig.tenant_of(&corp, "acme").await;
    for (own_path, path, scope) in [
        (OF_TENANT, OF_TENANT, "api_keys:write"),
        (OF_ORGANIZATION, OF_TENANT, "api_keys:write"),
        (OF_PLATFORM, OF_TENANT, "api_keys:write"),
        (OF_PLATFORM, OF_ORGANIZATION, "organization_api_keys:write"),
        (OF_PLATFORM, OF_PLATFORM, "platform_api_keys:write"),
    ] {
        let terms = json!({"scopes": [scope, "usage:read"], "expires_at": LATER});
        let creator = create(&rig, &rig.admin, own_path, terms).expect(201).await;
        let by_creator = |terms| create(&rig, &creator.field("/secret"), path, terms);
        for more in [
            json!({"expires_at": LATER}),
            json!({"scopes": ["credentials:read"], "expires_at": LATER}),
            json!({"scopes": ["usage:read"]}),
            json!({"scopes": ["usage:read"], "expires_at": "2999-01-01T00:00:00.000001Z"}),
        ] {
            by_creator(more).refused(403, "forbidden").await;
        }
        let same_time = "2999-01-01T01:00:00+01:00";
        let key = by_creator(json!({"scopes": ["usage:read"], "expires_at": same_time}));
        let key = key.expect(201).await;
        let shown = rig.get(key.header("location")).expect(200).await;
        assert_eq!(shown.json()["scopes"], json!(["usage:read"]));
        assert_eq!(shown.field("/expires_at"), LATER);
        assert_eq!(shown.field("/created_by"), creator.field("/id"));
    }

    let admin = rig.member("corp", "admin").await;
    let with = |scope: &str| {
        create(
            &rig,
            &admin.cookie,
            OF_ORGANIZATION,
            json!({"scopes": [scope]}),
        )
    };
    let refused = with("billing:write").refused(403, "forbidden").await;
    assert_eq!(refused.field("/missing_scope"), "billing:write");
    let key = with("billing:read").expect(201).await;
    assert_eq!(key.field("/created_by"), admin.id);
    let whoami = rig
        .call(Method::GET, "/v1/whoami")
        .by(&key.field("/secret"));
    let whoami = whoami.expect(200).await;
    assert_eq!(whoami.field("/organization/slug"), "corp");
    assert_eq!(whoami.json()["scopes"], json!(["billing:read"]));

    for (path, wrong, pointer) in [
        (
            OF_ORGANIZATION,
            json!({"scopes": ["tenants:manage"]}),
            "/scopes/0",
        ),
        (
            OF_ORGANIZATION,
            json!({"scopes": ["members:write"]}),
            "/scopes/0",
        ),
        (OF_ORGANIZATION, json!({"role": "platform-admin"}), "/role"),
        (
            OF_TENANT,
            json!({"scopes": ["tenants:create"]}),
            "/scopes/0",
        ),
        (
            OF_TENANT,
            json!({"role": "tenant-viewer", "scopes": ["tokens:write"]}),
            "/scopes/0",
        ),
        (
            OF_TENANT,
            json!({"expires_at": "2020-01-01T00:00:00Z"}),
            "/expires_at",
        ),
        (OF_TENANT, json!({"expires_at": "tomorrow"}), "/expires_at"),
    ] {
        let refused = create(&rig, &rig.admin, path, wrong).refused(422, "validation_failed");
        assert_eq!(refused.await.field("/errors/0/pointer"), pointer);
    }
}

#[tokio::test]
async fn the_last_use_is_stored_once_a_minute_and_not_after_the_expiry() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let key = create(&rig, &rig.admin, OF_TENANT, json!({"expires_at": LATER}));
    let key = key.expect(201).await;
    let shown = || rig.get(key.header("location")).expect(200);
    let call = || {
        rig.call(Method::GET, "/v1/whoami")
            .by(&key.field("/secret"))
    };
    assert_eq!(shown().await.field("/last_used_at"), "null");
    call().expect(200).await;
    let used = shown().await;
    assert_ne!(used.field("/last_used_at"), "null");
    assert_eq!(used.header("etag"), key.header("etag"));

    // However slow this test is, such a time is less than a minute ago.
    run(&rig, "update api_keys set last_used_at = expires_at").await;
    call().expect(200).await;
    assert_eq!(shown().await.field("/last_used_at"), LATER);
    let long_ago = "2020-01-01T00:00:00Z";
    let age = "update api_keys set last_used_at = '2020-01-01T00:00:00Z'";
    run(&rig, age).await;
    call().expect(200).await;
    assert_ne!(shown().await.field("/last_used_at"), long_ago);

    run(&rig, age).await;
    run(
        &rig,
        "update api_keys set expires_at = created_at where name = 'key'",
    )
    .await;
    let refused = call().refused(401, "unauthenticated").await;
    assert_eq!(refused.field("/detail"), "this API key has expired");
    assert_eq!(shown().await.field("/last_used_at"), long_ago);
}

#[tokio::test]
async fn a_key_with_scopes_or_an_expiry_does_not_replace_the_last_one_of_the_platform() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let own = rig.get("/v1/whoami").expect(200).await.field("/api_key");
    for terms in [
        json!({"scopes": ["platform_api_keys:write"]}),
        json!({"expires_at": LATER}),
    ] {
        let other = create(&rig, &rig.admin, OF_PLATFORM, terms)
            .expect(201)
            .await;
        let delete = rig.delete(&format!("{OF_PLATFORM}/{own}"));
        delete.refused(409, "last_platform_key").await;
        rig.delete(other.header("location")).expect(204).await;
    }
    let listed = rig.get(OF_PLATFORM).expect(200).await.json();
    assert_eq!(listed["data"].as_array().unwrap().len(), 1, "{listed}");
}

#[tokio::test]
async fn a_restored_key_is_as_narrow_and_expires_as_soon_as_before() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    let terms = json!({"scopes": ["usage:read"], "expires_at": LATER});
    let key = create(&rig, &tenant.admin, OF_TENANT, terms)
        .expect(201)
        .await;
    let before = rig.get(key.header("location")).expect(200).await.json();
    let step = async |call: Value| {
        rig.post("/internal/v1/backups", &call)
            .expect(200)
            .await
            .json()
    };
    let saved = step(json!({"read_tenant": tenant.id})).await;

    let backup = tessera_tenancy::BackupId::from_bytes([1; 16]);
    let restore = json!({"backup": backup, "scope": "tenant", "tenant": saved});
    let attempt = step(json!({"begin": [restore, 1]})).await;
    while step(json!({"clear": attempt})).await == true {}
    rig.get(key.header("location"))
        .refused(404, "not_found")
        .await;
    step(json!({"set_tenant": [attempt, saved]})).await;

    let mut after = rig.get(key.header("location")).expect(200).await.json();
    after["revision"] = before["revision"].clone();
    assert_eq!(after, before);
    let list = rig.call(Method::GET, "/v1/tenants/acme/credentials");
    list.by(&key.field("/secret"))
        .refused(403, "forbidden")
        .await;
}

#[tokio::test]
async fn an_expired_key_makes_room_for_a_new_one() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.execute(
        "insert into api_keys (api_key_id, tenant_id, name, role, key_id, digest)
            select decode(md5(n::text), 'hex'), tenant_id, 'copy', 'tenant-viewer', n, sha256('')
            from tenants, generate_series(1, 997) n;
        update api_keys set expires_at = created_at where name = 'tenant-viewer'",
    )
    .await;
    let create = || {
        rig.post(
            "/v1/tenants/acme/api-keys",
            &json!({"name": "new", "role": "tenant-viewer"}),
        )
    };
    create().expect(201).await;
    create().expect(201).await;
    let log = rig.get("/v1/tenants/acme/audit-log").expect(200).await;
    assert_eq!(log.field("/data/0/before/name"), "tenant-viewer");
    create().refused(403, "quota_exceeded").await;
}
