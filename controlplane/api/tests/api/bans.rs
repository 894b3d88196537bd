//! Bans.

use serde_json::{Value, json};

use crate::clients::be_live;
use crate::rig::Rig;

const BANS: &str = "/v1/tenants/acme/bans";
const PATH: &str = "/v1/tenants/acme/bans/floods";

#[tokio::test]
async fn a_ban_is_kept_as_it_was_written_and_waits_for_upgraded_nodes() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut body = json!({"client_ids": ["z", "a/#\u{1b}水"], "usernames": ["eve"], "reason": "floods",
        "addresses": ["192.0.2.7", "2001:DB8::1/32"], "expires_at": "2027-01-01T02:00:00.5+02:00"});
    let created = rig.put(PATH, &body).expect(201).await;
    body["expires_at"] = "2027-01-01T00:00:00Z".into();
    let listed = rig.get(BANS).expect(200).await.json();
    for (name, value) in body.as_object().unwrap() {
        assert_eq!(&listed["data"][0][name], value);
    }
    let replacing = || {
        rig.put(PATH, &json!({"usernames": ["eve"]}))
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

    be_live(&rig, 7, None).await;
    rig.put(PATH, &body).refused(409, "upgrade_needed").await;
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
