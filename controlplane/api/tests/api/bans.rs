//! Bans.

use serde_json::{Value, json};

use crate::rig::{Call, Rig};

const BANS: &str = "/v1/tenants/acme/bans";
const PATH: &str = "/v1/tenants/acme/bans/floods";

#[tokio::test]
async fn a_ban_is_kept_as_it_was_written() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut body = json!({"client_ids": ["z", "a/#\u{1b}水"], "usernames": ["eve"], "reason": "floods",
        "addresses": ["192.0.2.7", "2001:DB8::1/32"], "expires_at": "2999-01-01T02:00:00.5+02:00"});
    let created = rig.put(PATH, &body).expect(201).await;
    body["expires_at"] = "2999-01-01T00:00:00Z".into();
    let listed = rig.get(BANS).expect(200).await.json();
    for (name, value) in body.as_object().unwrap() {
        assert_eq!(&listed["data"][0][name], value);
    }
    let replacing = || {
        rig.put(PATH, &json!({"usernames": ["eve"], "addresses": []}))
            .header("if-match", created.header("etag"))
    };
    let replaced = replacing().expect(200).await.json();
    assert_eq!(
        [
            &replaced["addresses"],
            &replaced["reason"],
            &replaced["expires_at"]
        ],
        [&json!([]), &json!(""), &Value::Null]
    );
    replacing().expect(412).await;
    assert_eq!(rig.get(PATH).expect(200).await.json(), replaced);

    rig.delete(PATH).expect(204).await;
    rig.get(PATH).refused(404, "not_found").await;
}

#[tokio::test]
async fn a_wrong_ban_is_refused_with_the_place_of_its_fault() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let long = "\u{1}".repeat(256);
    for (body, pointer) in [
        (json!({"reason": "nobody"}), ""),
        (json!({"client_ids": vec!["a"; 51]}), "/client_ids"),
        (json!({"client_ids": vec![long; 11]}), ""),
        (json!({"client_ids": ["a", ""]}), "/client_ids/1"),
        (json!({"client_ids": ["a\0"]}), "/client_ids/0"),
        (json!({"client_ids": ["é".repeat(129)]}), "/client_ids/0"),
        (json!({"usernames": ["a\0"]}), "/usernames/0"),
        (
            json!({"addresses": ["::1", "192.0.2.0/33"]}),
            "/addresses/1",
        ),
        (
            json!({"usernames": ["a"], "reason": "r".repeat(257)}),
            "/reason",
        ),
        (json!({"usernames": ["a"], "reason": "\0"}), "/reason"),
        (
            json!({"usernames": ["a"], "expires_at": "0000-01-01T00:00:00Z"}),
            "/expires_at",
        ),
        (
            json!({"usernames": ["a"], "expires_at": "9999-12-31T23:59:59-01:00"}),
            "/expires_at",
        ),
    ] {
        let refused = rig.put(PATH, &body).refused(422, "validation_failed").await;
        assert_eq!(refused.field("/errors/0/pointer"), pointer, "{body}");
    }
    let most = json!({"client_ids": vec!["a"; 50], "usernames": vec!["a"; 50], "addresses": vec!["::/0"; 50]});
    rig.put(PATH, &most).expect(201).await;
}

/// A tenant with 256 bans, of which `b1` up to this number have expired.
async fn full_of_bans(expired: u32) -> Rig {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    ban(&rig, "floods").expect(201).await;
    rig.execute(&format!(
        "insert into tenant_objects (tenant_id, object_id, type, name, body)
        select tenant_id, decode(md5(n::text), 'hex'), type, 'b' || n, body || jsonb_build_object('name', 'b' || n,
            'expires_at_seconds', case when n <= {expired} then n else 99999999999 end)
        from tenant_objects, generate_series(1, 255) n"
    ))
    .await;
    rig
}

fn ban(rig: &Rig, name: &str) -> Call {
    rig.put(&format!("{BANS}/{name}"), &json!({"usernames": ["eve"]}))
}

fn token(rig: &Rig) -> Call {
    let statements = json!([{"effect": "allow", "actions": ["publish"], "topics": ["a"]}]);
    rig.post(
        "/v1/tenants/acme/tokens",
        &json!({"username": "app", "statements": statements}),
    )
}

#[tokio::test]
async fn expired_bans_make_room_and_others_stay() {
    let rig = full_of_bans(2).await;
    ban(&rig, "first").expect(201).await;
    rig.get(&format!("{BANS}/b1")).expect(404).await;
    rig.get(&format!("{BANS}/b2")).expect(200).await;
    let log = rig.get("/v1/tenants/acme/audit-log?operation=delete_expired_ban");
    assert_eq!(log.expect(200).await.field("/data/0/resource"), "bans/b1");
    ban(&rig, "second").expect(201).await;
    ban(&rig, "third").refused(403, "quota_exceeded").await;
}

#[tokio::test]
async fn bans_leave_room_for_other_types() {
    let rig = full_of_bans(0).await;
    token(&rig).expect(200).await;
    let webhook = |n: u32| {
        rig.put(
            &format!("/v1/tenants/acme/event-webhooks/w{n}"),
            &json!({"url": "https://example.com"}),
        )
    };
    ban(&rig, "floods").expect(200).await;
    for n in 0..32 {
        webhook(n).expect(201).await;
    }
    webhook(32).refused(403, "quota_exceeded").await;
}

#[tokio::test]
async fn an_end_in_the_past_is_refused_unless_the_ban_has_it_already() {
    let rig = full_of_bans(1).await;
    let body = json!({"usernames": ["eve"], "expires_at": "1970-01-01T00:00:01Z"});
    for name in ["new", "floods", "b2"] {
        let refused = rig
            .put(&format!("{BANS}/{name}"), &body)
            .refused(422, "validation_failed")
            .await;
        assert!(
            refused
                .field("/detail")
                .starts_with("expires_at: is in the past")
        );
    }
    rig.put(&format!("{BANS}/b1"), &body).expect(200).await;
}
