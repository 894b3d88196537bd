//! Logins and policies, also when they change while a connection is shared.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::json;
use sha2::Sha256;
use tessera_tenancy::object::{TokenAlgorithm, TokenIssuer, TokenKeys};
use tessera_tenancy::{
    Action, ChangeBody, Effect, ObjectId, Policy, Statement, TenantObject, TenantStatus,
};

use super::rig::{Call, Rig, basic, credential, secret};

fn to(topic: &str, qos: u8) -> Call {
    Call::json(
        "/v1/messages",
        &json!({"topic": topic, "payload": topic, "qos": qos}),
    )
}

#[tokio::test]
async fn every_wrong_login_gets_the_same_answer_also_beside_a_right_one() {
    let rig = Rig::start().await;
    let mut device = rig.subscriber("#").await;
    assert_eq!(rig.send(&to("first", 1)).await.summary(), "200 accepted");
    let answer_to = async |authorization: &str| {
        let answer = rig
            .send(&to("no", 1).with("Authorization", authorization))
            .await;
        assert!(answer.headers["www-authenticate"].starts_with("Basic "));
        (answer.summary(), answer.body["detail"].clone())
    };
    let wrong = [
        basic("acme.backend", secret("device").expose()),
        basic("acme.backend", ""),
        basic("acme.nobody", secret("nobody").expose()),
        basic("nowhere.backend", secret("nobody").expose()),
    ];
    let answers = tokio::join!(
        answer_to(&wrong[0]),
        answer_to(&wrong[1]),
        answer_to(&wrong[2]),
        answer_to(&wrong[3]),
        answer_to("Basic ?"),
        answer_to("Digest a"),
        answer_to(""),
    );
    let answers = <[_; 7]>::from(answers);
    assert_eq!(answers[0].0, "401 unauthenticated");
    assert!(
        answers.iter().all(|answer| *answer == answers[0]),
        "{answers:?}"
    );
    assert_eq!(
        rig.send(&to("no", 1).by("beta.stranger")).await.summary(),
        "200 no_receivers"
    );
    assert_eq!(
        rig.send(&to("last", 1).by("acme.a:b")).await.summary(),
        "200 accepted"
    );
    assert_eq!(device.payloads(2).await, ["first", "last"]);
}

#[tokio::test]
async fn a_shared_connection_does_not_outlive_its_rights() {
    let rig = Rig::start().await;
    let (mut device, mut http) = (rig.subscriber("#").await, rig.http().await);
    assert_eq!(http.call(&to("a", 1)).await.summary(), "200 accepted");

    rig.allow_only(&[(Action::Publish, "b")]);
    for call in [
        to("a", 0),
        to("a", 1),
        to("a", 2).with("Idempotency-Key", "k"),
    ] {
        assert_eq!(
            http.call(&call).await.summary(),
            "403 forbidden",
            "{call:?}"
        );
    }
    let messages = ["a", "b"].map(|topic| json!({"topic": topic, "payload": topic}));
    let batch = http
        .call(&Call::json(
            "/v1/messages/batch",
            &json!({"messages": messages}),
        ))
        .await;
    assert_eq!(batch.results(), ["forbidden", "accepted"]);

    rig.revoke_backend();
    assert_eq!(
        http.call(&to("b", 1)).await.summary(),
        "401 unauthenticated"
    );
    let deny = Statement {
        effect: Effect::Deny,
        actions: vec![Action::Connect],
        topics: Vec::new(),
    };
    rig.change(credential(
        "backend",
        Policy::Statements(vec![deny].try_into().unwrap()),
    ));
    assert_eq!(rig.send(&to("b", 1)).await.summary(), "403 forbidden");

    rig.change(credential("backend", Policy::AllowAll));
    assert_eq!(rig.send(&to("c", 1)).await.summary(), "200 accepted");
    assert_eq!(device.payloads(3).await, ["a", "b", "c"]);
    rig.change_tenant(|record| record.status = TenantStatus::Suspended);
    assert_eq!(rig.send(&to("d", 1)).await.summary(), "403 forbidden");
}

#[tokio::test]
async fn a_shared_connection_follows_the_label_of_its_credential() {
    let rig = Rig::start().await;
    let mut http = rig.http().await;
    let statements =
        json!([{"effect": "allow", "actions": ["publish"], "topics": ["{label.site}/up"]}]);
    let policy = Policy::Statements(serde_json::from_value(statements).unwrap());
    for site in ["berlin", "paris", "+"] {
        let mut change = credential("backend", policy.clone());
        if let ChangeBody::Credential { record, .. } = &mut change {
            record.labels.insert("site".to_owned(), site.to_owned());
        }
        rig.change(change);
        for wanted in ["berlin", "paris"] {
            let answer = http.call(&to(&format!("{wanted}/up"), 1)).await;
            let expected = if wanted == site {
                "200 no_receivers"
            } else {
                "403 forbidden"
            };
            assert_eq!(answer.summary(), expected, "{wanted} from {site}");
        }
    }
}

#[tokio::test]
async fn a_login_that_is_revoked_while_its_body_arrives_publishes_nothing() {
    let rig = Rig::start().await;
    let mut http = rig.http().await;
    http.begin(&Call::new("/v1/messages?topic=t", "x")).await;
    rig.revoke_backend();
    http.write("x").await;
    assert_eq!(http.answer().await.summary(), "401 unauthenticated");
}

#[tokio::test]
async fn a_token_logs_in_until_its_issuer_has_another_key() {
    let rig = Rig::start().await;
    let set_key = |key: [u8; 32]| {
        let key = URL_SAFE_NO_PAD.encode(key);
        let object = TenantObject::TokenIssuer(TokenIssuer {
            name: "main".parse().unwrap(),
            issuer: "login".into(),
            audience: None,
            any_audience: None,
            keys: TokenKeys::Inline(format!(r#"{{"keys":[{{"kty":"oct","k":"{key}"}}]}}"#)),
            algorithms: vec![TokenAlgorithm::HS256],
            username_claim: "sub".into(),
            client_id_claim: None,
            policy_claim: None,
            variable_claims: Vec::new(),
            audience_claim: None,
            tenant_claim: None,
            precedence: None,
            policy: Policy::AllowAll,
        });
        rig.change(ChangeBody::Object {
            id: ObjectId::from_bytes([5; 16]),
            object,
        });
    };
    let parts = [
        r#"{"alg":"HS256"}"#,
        r#"{"iss":"login","sub":"app","exp":4000000000}"#,
    ];
    let signed = parts.map(|part| URL_SAFE_NO_PAD.encode(part)).join(".");
    let mac = Hmac::<Sha256>::new_from_slice(&[7; 32])
        .unwrap()
        .chain_update(&signed);
    let bearer = format!(
        "Bearer {signed}.{}",
        URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes())
    );
    let call = to("t", 1).with("Authorization", &bearer);
    set_key([7; 32]);
    assert_eq!(rig.send(&call).await.summary(), "200 no_receivers");
    set_key([8; 32]);
    assert_eq!(rig.send(&call).await.summary(), "401 unauthenticated");
}
