//! Short-lived tokens, verified as a node does it: with the issuer that was pushed to it.

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use tessera_login_methods::token::{LEEWAY_SECONDS, TokenError, TokenVerifier, VerifiedToken};
use tessera_tenancy::object::{TokenIssuer, TokenKeys};
use tessera_tenancy::{Change, ChangeBody, Policy, TenantObject};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::push::{Node, report_with};
use crate::rig::{Rig, TestResponse};

const TOKENS: &str = "/v1/tenants/acme/tokens";
const ISSUER: &str = "/v1/tenants/acme/token-issuers/tessera";

fn statements() -> Value {
    json!([{"effect": "allow", "actions": ["publish"], "topics": ["up/{username}"]}])
}

fn wanted() -> Value {
    json!({"username": "phone", "statements": statements()})
}

fn issuer_in(change: Change) -> Option<TokenIssuer> {
    match change.body {
        ChangeBody::Object {
            object: TenantObject::TokenIssuer(issuer),
            ..
        } => Some(issuer),
        _ => None,
    }
}

/// The issuers of all tenants, by name. Later calls for a token would wait for the node that reads them here.
async fn pushed_issuers(rig: &Rig) -> Vec<TokenIssuer> {
    let (_, entries) = Node::open(rig, 7, None, 0).await.snapshot().await;
    let mut issuers: Vec<_> = entries.into_iter().filter_map(issuer_in).collect();
    issuers.sort_by_key(|issuer| (issuer.name.clone(), issuer.audience.clone()));
    issuers
}

fn verifier_of(issuer: &TokenIssuer) -> TokenVerifier {
    let TokenKeys::Inline(keys) = &issuer.keys else {
        panic!("{issuer:?} has no keys")
    };
    TokenVerifier::new(issuer, keys).unwrap()
}

fn verify(issuer: &TokenIssuer, token: &TestResponse) -> Result<VerifiedToken, TokenError> {
    verifier_of(issuer).verify(&token.field("/token"), "acme", 0)
}

fn expiry_of(token: &TestResponse) -> u64 {
    let at = OffsetDateTime::parse(&token.field("/expires_at"), &Rfc3339).unwrap();
    at.unix_timestamp().try_into().unwrap()
}

fn unix_now() -> u64 {
    OffsetDateTime::now_utc()
        .unix_timestamp()
        .try_into()
        .unwrap()
}

#[tokio::test]
async fn first_calls_at_once_share_one_issuer_whose_tokens_open_no_other_tenant() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    rig.tenant("other").await;
    let before = unix_now();
    let call = || {
        rig.call(Method::POST, TOKENS)
            .by(&acme.admin)
            .json(&wanted())
    };
    let tokens = join_all((0..4).map(|_| call().expect(200))).await;
    let after = unix_now();
    rig.post("/v1/tenants/other/tokens", &wanted())
        .expect(200)
        .await;
    for username in ["a", "b"] {
        let body = json!({"username": username, "statements": []});
        let call = rig.post(TOKENS, &body).header("idempotency-key", "same");
        assert_eq!(call.expect(200).await.field("/username"), username);
    }
    let log = rig.get("/v1/tenants/acme/audit-log?operation=create_token");
    let log = log.expect(200).await;
    assert_eq!(log.json()["data"].as_array().unwrap().len(), 1);
    assert_eq!(log.field("/data/0/resource"), "token-issuers/tessera");
    assert_eq!(
        log.json()["data"][0]["after"]["keys"],
        json!({"keys": [{"kid": "tessera", "kty": "oct"}]})
    );

    let [own, foreign] = pushed_issuers(&rig).await.try_into().unwrap();
    for token in &tokens {
        assert_eq!(token.field("/mqtt_username"), "acme.phone");
        assert!((before + 900..=after + 900).contains(&expiry_of(token)));
        let expected = VerifiedToken {
            claims: tessera_tenancy::NamedValues::new(),
            username: "phone".parse().unwrap(),
            client_id: None,
            policy: Some(serde_json::from_value(statements()).unwrap()),
            expires_at_seconds: expiry_of(token) + LEEWAY_SECONDS,
        };
        assert_eq!(verify(&own, token), Ok(expected));
        assert_eq!(verify(&foreign, token), Err(TokenError::Signature));
    }
}

#[tokio::test]
async fn a_call_waits_until_the_nodes_have_the_issuer_that_another_call_has_created() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.post(TOKENS, &wanted()).expect(200).await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let asking = rig.post(TOKENS, &wanted()).send();
    let reporting = report_with(&rig, &node, 1, json!({}));
    let (token, _) = tokio::join!(asking, reporting);
    assert_eq!(
        (token.status, &token.json()["applied"]),
        (200, &json!({"nodes": 1, "of": 1}))
    );
}

#[tokio::test]
async fn an_issuer_that_is_written_back_with_a_policy_keeps_its_key_until_it_is_deleted() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let ended = rig.post(TOKENS, &wanted()).expect(200).await;
    rig.delete(ISSUER).expect(204).await;
    let earlier = rig.post(TOKENS, &wanted()).expect(200).await;
    let shown = rig.get(ISSUER).expect(200).await.json();
    let mut put = json!({"policy": {"statements": statements()}});
    for member in ["issuer", "audience", "keys", "algorithms", "policy_claim"] {
        put[member] = shown[member].clone();
    }
    let copy = rig.put("/v1/tenants/acme/token-issuers/copy", &put);
    assert_eq!(
        copy.expect(422).await.field("/errors/0/code"),
        "invalid_keys"
    );
    rig.put(ISSUER, &put).expect(200).await;
    let later = rig.post(TOKENS, &wanted()).expect(200).await;

    let [issuer] = pushed_issuers(&rig).await.try_into().unwrap();
    assert_eq!(
        issuer.policy,
        Policy::Statements(serde_json::from_value(statements()).unwrap())
    );
    assert!(verify(&issuer, &earlier).is_ok() && verify(&issuer, &later).is_ok());
    assert_eq!(verify(&issuer, &ended), Err(TokenError::Signature));
}

#[tokio::test]
async fn revoking_all_tokens_keeps_the_policy_of_their_issuer() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let revoked = rig.post(TOKENS, &wanted()).expect(200).await;
    let name = rig.get(ISSUER).expect(200).await.field("/issuer");
    let policy = json!({"statements": statements()});
    let narrowing = json!({"issuer": name, "policy": policy});
    let narrowed = rig.put(ISSUER, &narrowing).expect(200).await;
    rig.delete(ISSUER).expect(204).await;
    let later = rig.post(TOKENS, &wanted()).expect(200).await;
    let successor = rig.get(ISSUER).expect(200).await;
    assert_eq!(successor.json()["policy"], policy);
    // Nodes end the connections of an issuer whose id is gone.
    assert_ne!(successor.field("/id"), narrowed.field("/id"));

    let [issuer] = pushed_issuers(&rig).await.try_into().unwrap();
    assert!(verify(&issuer, &later).is_ok());
    assert_eq!(verify(&issuer, &revoked), Err(TokenError::Signature));
}

#[tokio::test]
async fn an_issuer_of_the_tenant_with_the_same_name_stays_as_it_is() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let keys =
        json!({"keys": [{"kty": "oct", "k": "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc"}]});
    let own = json!({"issuer": "shop", "keys": keys, "algorithms": ["HS256"]});
    let own = rig.put(ISSUER, &own).expect(201).await;
    let first = rig.post(TOKENS, &wanted()).expect(200).await;
    let second = rig.post(TOKENS, &wanted()).expect(200).await;
    assert_eq!(rig.get(ISSUER).expect(200).await.json(), own.json());
    let [_, new] = pushed_issuers(&rig).await.try_into().unwrap();
    for token in [first, second] {
        assert_eq!(token.field("/token_issuer"), "tessera-2");
        assert!(verify(&new, &token).unwrap().policy.is_some());
    }
}

#[tokio::test]
async fn a_wrong_request_names_its_member_and_creates_no_issuer() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let long = json!([{"effect": "allow", "actions": ["publish"], "topics": ["a".repeat(1_024)]}]);
    for (member, value, code) in [
        ("username", json!(""), "invalid_length"),
        ("statements", Value::Null, "invalid_type"),
        ("statements", long, "too_long"),
        ("expires_in_seconds", json!(59), "too_small"),
        ("expires_in_seconds", json!(86_401), "too_large"),
    ] {
        let mut body = wanted();
        body[member] = value;
        let refused = rig
            .post(TOKENS, &body)
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), format!("/{member}"));
        assert_eq!(refused.field("/errors/0/code"), code);
    }
    rig.get(ISSUER).refused(404, "not_found").await;
}

#[tokio::test]
async fn a_mistake_in_a_further_issuer_does_not_widen_tokens() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let keys =
        json!({"keys": [{"kty": "oct", "k": "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc"}]});
    let own = json!({"issuer": "shop", "keys": keys, "algorithms": ["HS256"]});
    rig.put(ISSUER, &own).expect(201).await;
    rig.post(TOKENS, &wanted()).expect(200).await;
    let second = format!("{ISSUER}-2");
    let shown = rig.get(&second).expect(200).await.json();
    let mut narrowing = json!({"policy": {"statements": statements()}, "policy_claim": ""});
    for member in ["issuer", "audience", "keys", "algorithms"] {
        narrowing[member] = shown[member].clone();
    }
    rig.put(&second, &narrowing).expect(200).await;
    rig.post(TOKENS, &wanted()).expect(200).await;
    let [_, narrowed, third] = pushed_issuers(&rig).await.try_into().unwrap();
    assert_eq!(third.policy, narrowed.policy);
}
