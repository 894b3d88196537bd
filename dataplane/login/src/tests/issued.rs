//! Devices that a token issuer names.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use parking_lot::Mutex;
use rcgen::KeyPair;
use serde_json::{Value, json};
use tessera_login_methods::token::TokenError;
use tessera_tenancy::object::{TokenAlgorithm, TokenIssuer, TokenKeys};
use tessera_tenancy::{Action, ChangeBody, ObjectId, Policy, TenantObject, TenantStatus};

use super::{
    ACME, BETA, NOW, Node, Sent, allow, behind, sent, tenant, with_password, with_secrets,
};
use crate::issued::CANDIDATES_MAX;
use crate::keys::BETWEEN_READS;
use crate::signatures::IN_PLACE_MAX;
use crate::{KeySource, KeysFuture, RefusedCause, is_device_of};

pub(super) const ISSUER: &str = "https://login.example.com";
const OBJECT: ObjectId = ObjectId::from_bytes([5; 16]);

/// A key of an issuer.
pub(super) struct Signer {
    key: EncodingKey,
    id: &'static str,
}

impl Signer {
    pub(super) fn new(id: &'static str) -> Self {
        let pair = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        Self {
            key: EncodingKey::from_ec_der(pair.serialized_der()),
            id,
        }
    }

    /// A set with this key alone.
    pub(super) fn keys(&self) -> String {
        let jwk = Jwk::from_encoding_key(&self.key, Algorithm::ES256).unwrap();
        let mut jwk = serde_json::to_value(jwk).unwrap();
        jwk["kid"] = self.id.into();
        json!({ "keys": [jwk] }).to_string()
    }

    fn token(&self, username: &str) -> String {
        self.sign(&json!({"iss": ISSUER, "sub": username, "exp": NOW + 60}))
    }

    pub(super) fn sign(&self, claims: &Value) -> String {
        let header = Header {
            kid: Some(self.id.to_owned()),
            ..Header::new(Algorithm::ES256)
        };
        encode(&header, claims, &self.key).unwrap()
    }
}

pub(super) fn issuer(keys: TokenKeys) -> TokenIssuer {
    TokenIssuer {
        name: "main".parse().unwrap(),
        issuer: ISSUER.into(),
        audience: None,
        any_audience: None,
        keys,
        algorithms: vec![TokenAlgorithm::ES256],
        username_claim: "sub".into(),
        client_id_claim: None,
        policy_claim: None,
        variable_claims: Vec::new(),
        audience_claim: None,
        tenant_claim: None,
        precedence: None,
        policy: Policy::AllowAll,
    }
}

fn set_issuer(node: &mut Node, slug: &str, issuer: TokenIssuer) {
    let object = TenantObject::TokenIssuer(issuer);
    node.change(slug, ChangeBody::Object { id: OBJECT, object });
}

#[tokio::test(start_paused = true)]
async fn a_token_names_the_tenant_and_the_device() {
    let mut node = Node::new();
    let signer = Signer::new("1");
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(signer.keys())));
    let token = signer.token("a.b");
    let server = "acme.mqtt.example.com";
    let mut principals = Vec::new();
    for sent in [
        sent("", &token),
        sent("a.b", &token),
        sent("acme.a.b", &token),
        // Placeholders.
        sent("unused", &token),
        sent("acme.b", &token),
        sent("hub.example.net/b", &token),
        behind(server, sent("beta.b", &token)),
        behind(server, sent("", &token)),
    ] {
        let device = node.log_in(&sent).await.unwrap();
        let identity = &device.identity;
        assert_eq!(identity.tenant, tenant(ACME), "{sent:?}");
        assert_eq!(identity.username.as_str(), "a.b", "{sent:?}");
        assert!(identity.token.as_ref().unwrap().expires_at_seconds >= NOW + 60);
        assert!(is_device_of(identity.principal, OBJECT));
        principals.push(identity.principal);
    }
    let other = node.log_in(&sent("", &signer.token("b"))).await.unwrap();
    assert!(principals.iter().all(|one| *one == principals[0]));
    assert_ne!(other.identity.principal, principals[0]);
    for sent in [
        sent("beta.b", &token),
        behind("beta.mqtt.example.com", sent("", &token)),
        sent("", &Signer::new("1").token("a.b")),
    ] {
        assert!(node.log_in(&sent).await.is_err(), "{sent:?}");
    }
    assert!(node.login.current_policy(&other.identity).is_ok());
    node.change(ACME, ChangeBody::ObjectRemoved { id: OBJECT });
    assert!(node.login.current_policy(&other.identity).is_err());
}

#[tokio::test(start_paused = true)]
async fn of_tenants_with_the_same_issuer_the_one_whose_keys_fit_has_the_device() {
    let mut node = Node::new();
    let [own, foreign] = ["1", "1"].map(Signer::new);
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(own.keys())));
    set_issuer(&mut node, BETA, issuer(TokenKeys::Inline(foreign.keys())));
    let token = own.token("x");
    for username in ["", "x", "acme.", "acme.x"] {
        let device = node.log_in(&sent(username, &token)).await.unwrap();
        assert_eq!(device.identity.tenant, tenant(ACME), "{username}");
        assert_eq!(device.identity.username.as_str(), "x");
    }
    let device = node.log_in(&sent("", &foreign.token("x"))).await.unwrap();
    assert_eq!(device.identity.tenant, tenant(BETA));
    for wrong in [
        sent("beta.x", &token),
        behind("beta.mqtt.example.com", sent("", &token)),
        sent("", &Signer::new("1").token("x")),
    ] {
        assert!(node.log_in(&wrong).await.is_err(), "{wrong:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn if_keys_do_not_tell_the_tenant_the_device_must_name_it() {
    let signer = Signer::new("1");
    let token = signer.token("x");
    let own = issuer(TokenKeys::Inline(signer.keys()));
    // The same keys, which are public, and keys that cannot be read.
    for keys in [own.keys.clone(), TokenKeys::Url(ISSUER.into())] {
        let mut node = Node::new();
        set_issuer(&mut node, ACME, own.clone());
        set_issuer(&mut node, BETA, issuer(keys));
        assert!(node.log_in(&sent("", &token)).await.is_err());
        let device = node.log_in(&sent("acme.x", &token)).await.unwrap();
        assert_eq!(device.identity.tenant, tenant(ACME));
    }
    // However many follow, the first ones are tried.
    let mut node = Node::new();
    set_issuer(&mut node, ACME, own);
    for letter in ('c'..).take(CANDIDATES_MAX) {
        let slug = format!("{letter}-tenant");
        node.set_tenant(&slug, TenantStatus::Active);
        let keys = TokenKeys::Inline(Signer::new("1").keys());
        set_issuer(&mut node, &slug, issuer(keys));
    }
    for username in ["", "acme.x"] {
        node.log_in(&sent(username, &token)).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_token_made_for_a_tenant_has_its_device_whoever_else_registers_the_issuer() {
    let mut node = Node::new();
    let signer = Signer::new("1");
    for slug in [ACME, BETA] {
        set_issuer(&mut node, slug, issuer(TokenKeys::Inline(signer.keys())));
    }
    let token = |audience: Value| {
        let claims = json!({"iss": ISSUER, "sub": "x", "exp": NOW + 60, "aud": audience});
        signer.sign(&claims)
    };
    for (audience, owner) in [
        (json!("tessera:acme"), ACME),
        (json!(["api", "tessera:beta"]), BETA),
    ] {
        let device = node.log_in(&sent("", &token(audience))).await.unwrap();
        assert_eq!(device.identity.tenant, tenant(owner));
    }
    for (username, audience) in [("beta.x", "tessera:acme"), ("", "tessera:"), ("", "api")] {
        let refused = node.log_in(&sent(username, &token(json!(audience)))).await;
        assert!(refused.is_err(), "{username} {audience}");
    }
    // Nobody gets a device of a tenant that does not know the issuer.
    node.set_tenant("gamma", TenantStatus::Active);
    let foreign = token(json!("tessera:gamma"));
    assert!(node.log_in(&sent("", &foreign)).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn an_issuer_without_an_audience_knows_the_one_of_its_tenant() {
    let mut node = Node::new();
    let signer = Signer::new("1");
    let issuer = TokenIssuer {
        any_audience: Some(false),
        ..issuer(TokenKeys::Inline(signer.keys()))
    };
    set_issuer(&mut node, ACME, issuer);
    for (audience, expected) in [
        ("tessera:acme", true),
        ("tessera:gone", false),
        ("shop", false),
    ] {
        let token =
            signer.sign(&json!({"iss": ISSUER, "sub": "x", "exp": NOW + 60, "aud": audience}));
        assert_eq!(
            node.log_in(&sent("", &token)).await.is_ok(),
            expected,
            "{audience}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_token_binds_the_client_identifier_and_narrows_the_policy() {
    let mut node = Node::new();
    let signer = Signer::new("1");
    let issuer = TokenIssuer {
        client_id_claim: Some("cid".into()),
        policy_claim: Some("may".into()),
        policy: allow("{username}/#"),
        ..issuer(TokenKeys::Inline(signer.keys()))
    };
    set_issuer(&mut node, ACME, issuer);
    let Policy::Statements(statements) = allow("+/up") else {
        unreachable!("statements were asked for")
    };
    let claims =
        json!({"iss": ISSUER, "sub": "x", "exp": NOW + 60, "cid": "c-1", "may": statements});
    let token = signer.sign(&claims);
    let with_client = |client_id: &'static str| Sent {
        client_id: Some(client_id),
        ..sent("", &token)
    };
    assert_eq!(
        node.refusal(&sent("", &token)).await.0,
        RefusedCause::OtherClientId
    );
    assert_eq!(
        node.refusal(&with_client("c-2")).await.0,
        RefusedCause::OtherClientId
    );
    let device = node.log_in(&with_client("c-1")).await.unwrap();
    for (topic, is_allowed) in [("x/up", true), ("x/down", false), ("y/up", false)] {
        assert_eq!(
            device.may(Action::Publish, b"c-1", topic.as_bytes()),
            is_allowed,
            "{topic}"
        );
    }
    assert!(!device.may_do_all());
}

#[tokio::test(start_paused = true)]
async fn a_token_may_be_long_and_have_any_subject() {
    let mut node = Node::new();
    let signer = Signer::new("1");
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(signer.keys())));
    for subject in ["auth0|5f7c", "q1w2+E3r4/U7i8=", &"s".repeat(255)] {
        let groups = "g".repeat(45_000);
        let claims = json!({"iss": ISSUER, "sub": subject, "exp": NOW + 60, "groups": groups});
        let device = node.log_in(&sent("", &signer.sign(&claims))).await.unwrap();
        assert_eq!(device.identity.username.as_str(), subject);
    }
}

/// Answers with the next text, or with an error if there is none.
#[derive(Debug, Default)]
struct ScriptedKeys {
    texts: Mutex<VecDeque<String>>,
    asked: Mutex<usize>,
}

impl KeySource for Arc<ScriptedKeys> {
    fn read(&self, url: &str) -> KeysFuture {
        assert_eq!(url, ISSUER);
        *self.asked.lock() += 1;
        let text = self.texts.lock().pop_front();
        Box::pin(std::future::ready(
            text.ok_or_else(|| "no answer".to_owned()),
        ))
    }
}

#[tokio::test(start_paused = true)]
async fn keys_at_an_address_are_read_again_for_a_new_key_but_not_for_each_device() {
    let source = Arc::<ScriptedKeys>::default();
    let mut node = Node::with_key_source(Arc::new(Arc::clone(&source)));
    set_issuer(&mut node, ACME, issuer(TokenKeys::Url(ISSUER.into())));
    let (old, new) = (Signer::new("old"), Signer::new("new"));
    assert_eq!(
        node.refusal(&sent("", &old.token("x"))).await.0,
        RefusedCause::NoKeys
    );
    assert_eq!(
        node.refusal(&sent("", &old.token("x"))).await.0,
        RefusedCause::NoKeys
    );
    assert_eq!(*source.asked.lock(), 1);
    tokio::time::advance(BETWEEN_READS).await;
    source.texts.lock().extend([old.keys()]);
    for _ in 0..3 {
        node.log_in(&sent("", &old.token("x"))).await.unwrap();
    }
    assert_eq!(*source.asked.lock(), 2);
    // The issuer changes its keys.
    source.texts.lock().extend([new.keys()]);
    assert!(
        node.log_in(&sent("", &new.token("x"))).await.is_err(),
        "too soon"
    );
    tokio::time::advance(BETWEEN_READS).await;
    node.log_in(&sent("", &new.token("x"))).await.unwrap();
    assert_eq!(*source.asked.lock(), 3);
    // It does not answer any more: the last good keys stay.
    tokio::time::advance(100 * BETWEEN_READS).await;
    for _ in 0..3 {
        node.log_in(&sent("", &new.token("x"))).await.unwrap();
    }
    assert_eq!(*source.asked.lock(), 4);
}

#[tokio::test(start_paused = true)]
async fn after_a_restart_the_last_keys_hold_if_their_address_does_not_answer() {
    let (old, new) = (Signer::new("old"), Signer::new("new"));
    let answering = |texts: Vec<String>| {
        let source = ScriptedKeys {
            texts: Mutex::new(texts.into()),
            ..ScriptedKeys::default()
        };
        Arc::new(Arc::new(source))
    };
    let mut node = Node::with_key_source(answering(vec![old.keys()]));
    set_issuer(&mut node, ACME, issuer(TokenKeys::Url(ISSUER.into())));
    node.log_in(&sent("", &old.token("x"))).await.unwrap();
    node.restart(answering(Vec::new()));
    node.log_in(&sent("", &old.token("x"))).await.unwrap();
    // If it answers, the keys from before do not count any more.
    node.restart(answering(vec![new.keys()]));
    assert!(node.log_in(&sent("", &old.token("x"))).await.is_err());
    node.log_in(&sent("", &new.token("x"))).await.unwrap();
}

/// A login webhook gets such a token in the same way as this stored password.
#[tokio::test(start_paused = true)]
async fn the_issuer_of_a_neighbour_does_not_take_a_password_away() {
    let mut node = Node::new();
    let token = Signer::new("1").token("x");
    node.set_credential(ACME, with_password("x", &token));
    let device = behind("acme.mqtt.example.com", sent("x", &token));
    node.log_in(&device).await.unwrap();
    set_issuer(
        &mut node,
        BETA,
        issuer(TokenKeys::Inline(Signer::new("2").keys())),
    );
    assert_eq!(
        node.log_in(&device).await.unwrap().identity.tenant,
        tenant(ACME)
    );
}

#[tokio::test(start_paused = true)]
async fn a_device_that_names_its_tenant_needs_no_keys_of_a_neighbour() {
    let source = Arc::<ScriptedKeys>::default();
    let mut node = Node::with_key_source(Arc::new(Arc::clone(&source)));
    let signer = Signer::new("1");
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(signer.keys())));
    set_issuer(&mut node, BETA, issuer(TokenKeys::Url(ISSUER.into())));
    let token = signer.token("x");
    for device in [
        sent("acme.x", &token),
        behind("acme.mqtt.example.com", sent("", &token)),
    ] {
        node.log_in(&device).await.unwrap();
    }
    assert_eq!(*source.asked.lock(), 0);
}

#[tokio::test(start_paused = true)]
async fn other_tasks_run_between_the_issuers_of_one_name() {
    let mut node = Node::new();
    let [other, own] = ["1", "1"].map(Signer::new);
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(other.keys())));
    let object = TenantObject::TokenIssuer(issuer(TokenKeys::Inline(own.keys())));
    let id = ObjectId::from_bytes([6; 16]);
    node.change(ACME, ChangeBody::Object { id, object });
    let device = sent("", &own.token("x"));
    let mut login = Box::pin(node.log_in(&device));
    assert!(futures_util::FutureExt::now_or_never(&mut login).is_none());
    login.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn new_keys_end_no_connection_but_deleting_the_issuer_does() {
    let mut node = Node::new();
    let [old, new] = ["1", "2"].map(Signer::new);
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(old.keys())));
    let device = node.log_in(&sent("", &old.token("x"))).await.unwrap();
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(new.keys())));
    assert!(node.login.current_policy(&device.identity).is_ok());
    node.change(ACME, ChangeBody::ObjectRemoved { id: OBJECT });
    assert!(node.login.current_policy(&device.identity).is_err());
}

#[tokio::test]
async fn many_keys_that_fit_a_token_are_not_tried_on_a_thread_that_serves_sockets() {
    let mut node = Node::new();
    let signers = ["1", "2", "3", "4", "5", "6", "7"].map(Signer::new);
    assert!(signers.len() > IN_PLACE_MAX);
    let key_of =
        |signer: &Signer| serde_json::from_str::<Value>(&signer.keys()).unwrap()["keys"][0].take();
    let keys = json!({ "keys": Vec::from_iter(signers.iter().map(key_of)) });
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(keys.to_string())));
    let claims = json!({"iss": ISSUER, "sub": "x", "exp": NOW + 60});
    let without_key_id = encode(&Header::new(Algorithm::ES256), &claims, &signers[6].key).unwrap();
    assert!(
        !node
            .is_queued_for(Some(ACME), &sent("", &signers[6].token("x")))
            .await
    );
    assert!(
        node.is_queued_for(Some(ACME), &sent("", &without_key_id))
            .await
    );
}

#[tokio::test(start_paused = true)]
async fn a_token_is_a_reason_to_copy_other_tenants_only_if_it_names_none() {
    let mut node = Node::new();
    let [own, foreign] = ["1", "1"].map(Signer::new);
    set_issuer(&mut node, ACME, issuer(TokenKeys::Inline(own.keys())));
    set_issuer(&mut node, BETA, issuer(TokenKeys::Inline(foreign.keys())));
    let naming =
        own.sign(&json!({"iss": ISSUER, "sub": "x", "exp": NOW + 60, "aud": "tessera:acme"}));
    for (token, copies) in [(naming, 1), (own.token("x"), 2)] {
        let partial = node.use_partial_node();
        node.log_in(&sent("", &token)).await.unwrap();
        assert_eq!(partial.tenant_count(), Ok(copies));
    }
}

#[tokio::test(start_paused = true)]
async fn all_tenants_share_each_read_of_an_address_and_a_failed_one_is_soon_repeated() {
    let (source, signer) = (Arc::<ScriptedKeys>::default(), Signer::new("1"));
    let mut node = Node::with_key_source(Arc::new(Arc::clone(&source)));
    let slugs = Vec::from_iter(('c'..='z').map(|letter| format!("{letter}-tenant")));
    for slug in &slugs {
        node.set_tenant(slug, TenantStatus::Active);
        set_issuer(&mut node, slug, issuer(TokenKeys::Url(ISSUER.into())));
    }
    let device = |slug: &String| sent(&format!("{slug}.x"), &signer.token("x"));
    assert_eq!(
        node.refusal(&device(&slugs[0])).await.0,
        RefusedCause::NoKeys
    );
    source.texts.lock().extend([signer.keys()]);
    tokio::time::advance(Duration::from_secs(1)).await;
    for slug in &slugs {
        node.log_in(&device(slug)).await.unwrap();
    }
    assert_eq!(*source.asked.lock(), 2);
    // Each tenant has kept them.
    node.restart(Arc::new(Arc::<ScriptedKeys>::default()));
    node.log_in(&device(&slugs[9])).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_token_without_iss_gets_in_where_its_tenant_is_named() {
    let (mut node, signer) = (Node::new(), Signer::new("1"));
    let mut own = issuer(TokenKeys::Inline(signer.keys()));
    set_issuer(&mut node, ACME, own.clone());
    let token = signer.sign(&json!({"sub": "x", "exp": NOW + 60}));
    let named = [
        sent("acme.x", &token),
        behind("acme.mqtt.example.com", sent("x", &token)),
    ];
    for device in &named {
        assert_eq!(node.refusal(device).await.0, TokenError::NoIssuer.into());
    }
    own.issuer.clear();
    set_issuer(&mut node, ACME, own);
    for device in &named {
        node.log_in(device).await.unwrap();
    }
    for device in [sent("x", &token), sent("acme.x", &signer.token("x"))] {
        assert!(node.log_in(&device).await.is_err(), "{device:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn only_a_credential_without_a_secret_gives_a_token_its_policy() {
    let (mut node, signer) = (Node::new(), Signer::new("1"));
    let own = TokenIssuer {
        policy: allow("users/#"),
        ..issuer(TokenKeys::Inline(signer.keys()))
    };
    set_issuer(&mut node, ACME, own);
    for (mut record, policy, expected) in [
        (with_secrets("x", &[]), allow("staff/#"), allow("staff/#")),
        (with_secrets("x", &[]), Policy::AllowAll, allow("users/#")),
        (with_password("x", "secret"), allow("#"), allow("users/#")),
    ] {
        record.policy = policy;
        node.set_credential(ACME, record);
        let device = node.log_in(&sent("", &signer.token("x"))).await.unwrap();
        assert_eq!(device.policy, expected);
        assert_eq!(node.login.current_policy(&device.identity), Ok(expected));
    }
}
