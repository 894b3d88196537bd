//! Which audiences a token issuer accepts.

use serde_json::{Value, json};

use crate::rig::Rig;

const PATH: &str = "/v1/tenants/acme/token-issuers/main";

fn body(more: &Value) -> Value {
    let mut body = json!({"issuer": "shop", "keys_url": "https://login.example.com/keys"});
    let more = more.as_object().unwrap().clone();
    body.as_object_mut().unwrap().extend(more);
    body
}

#[tokio::test]
async fn an_issuer_with_either_kind_of_keys_refuses_foreign_audiences_unless_it_is_told() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let key = json!({"kty": "oct", "k": "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc"});
    let inline = json!({"issuer": "shop", "keys": {"keys": [key]}, "algorithms": ["HS256"]});
    for (path, new) in [(PATH, body(&json!({}))), (&format!("{PATH}-2"), inline)] {
        let created = rig.put(path, &new).expect(201).await;
        assert_eq!(created.json()["any_audience"], false);
    }
    for (given, expected) in [
        (json!({"any_audience": true}), json!(true)),
        (json!({}), json!(true)),
        (json!({"issuer": "another"}), json!(false)),
        (json!({"audience": "mqtt"}), Value::Null),
        (
            json!({"audience": "mqtt", "any_audience": false}),
            Value::Null,
        ),
    ] {
        let written = rig.put(PATH, &body(&given)).expect(200).await.json();
        assert_eq!(written["any_audience"], expected, "{given}");
        assert_eq!(written["warnings"], Value::Null, "{given}");
    }
    let both = body(&json!({"audience": "mqtt", "any_audience": true}));
    let refused = rig.put(PATH, &both).refused(422, "validation_failed").await;
    assert_eq!(refused.field("/errors/0/pointer"), "/any_audience");
}

#[tokio::test]
async fn an_issuer_of_an_older_version_stays_as_it_is_and_has_a_warning() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let unchanged = body(&json!({}));
    rig.put(PATH, &unchanged).expect(201).await;
    let as_released = sqlx::query("update tenant_objects set body = body - 'any_audience'");
    as_released
        .execute(&mut rig.database.owner().await)
        .await
        .unwrap();
    for call in [rig.get(PATH), rig.put(PATH, &unchanged)] {
        let issuer = call.expect(200).await;
        assert_eq!(issuer.json()["any_audience"], Value::Null);
        assert!(issuer.field("/warnings/0").contains("`audience`"));
    }
    let decided = body(&json!({"any_audience": true}));
    let issuer = rig.put(PATH, &decided).expect(200).await;
    assert_eq!(issuer.json()["warnings"], Value::Null);
}
