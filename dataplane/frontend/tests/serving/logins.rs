//! Who a device is, as it finds out: protocols/devices.md, Who is the device.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use tessera_login_methods::password::hash_password;
use tessera_mqtt::{Password, Qos, ReasonCode};
use tessera_tenancy::object::{TokenAlgorithm, TokenIssuer, TokenKeys};
use tessera_tenancy::{
    Action, ChangeBody, CredentialRecord, Effect, LimitCode, ObjectId, Policy, SessionHandover,
    Statement, TenantId, TenantObject, TenantSettings,
};
use tessera_test_support::push::impatient_settings;

use crate::client::{Hello, message, text};
use crate::harness::{
    ACME, BETA, Harness, credential_id, free, free_but, set_policy, set_tenant_with, tenant_id,
};

const ISSUER_KEY: [u8; 32] = [7; 32];

/// The change that gives a tenant the credential `three`, with this password.
fn set_password(tenant: u8, password: &str) -> (TenantId, ChangeBody) {
    let mut record = CredentialRecord::new("three".parse().unwrap(), Policy::AllowAll);
    record.passwords = vec![hash_password(password.as_bytes(), [7; 16])];
    let id = credential_id(tenant, "three");
    (tenant_id(tenant), ChangeBody::Credential { id, record })
}

#[tokio::test(start_paused = true)]
async fn a_chosen_password_opens_its_tenant_until_it_changes() {
    let harness = Harness::start().await;
    harness.change(set_password(ACME, "chosen"));
    harness.change(set_password(BETA, "other"));
    let hello = Hello::new(ACME, "client").by("three");
    let mut device = harness.device().await;
    let answer = device.hello_with_password(&hello, "chosen").await;
    assert_eq!(answer.reason, ReasonCode::Success);
    device.subscribe("t", Qos::AtMostOnce).await;
    let mut stranger = harness.device().await;
    let stranger_hello = Hello::new(BETA, "client").by("three");
    let answer = stranger
        .hello_with_password(&stranger_hello, "chosen")
        .await;
    assert_eq!(answer.reason, ReasonCode::NotAuthorized);
    harness.change(set_password(ACME, "new"));
    assert_eq!(device.ended_with().await, ReasonCode::NotAuthorized);
    let mut device = harness.device().await;
    let answer = device.hello_with_password(&hello, "chosen").await;
    assert_eq!(answer.reason, ReasonCode::NotAuthorized);
}

#[tokio::test(start_paused = true)]
async fn whatever_is_wrong_the_answer_is_the_same() {
    let harness = Harness::start().await;
    harness.change(set_password(ACME, "chosen"));
    let mut answers = Vec::new();
    for username in [
        "acme.three",
        "acme.one",
        "acme.nobody",
        "nobody.three",
        "three",
        "",
    ] {
        for password in ["wrong", ""] {
            let mut device = harness.device().await;
            let hello = Hello::new(ACME, "client");
            let answer = device.hello_with(&hello, |connect| {
                connect.username = Some(text(username));
                connect.password = Some(Password::new(password));
            });
            answers.push(answer.await);
        }
    }
    assert_eq!(answers[0].reason, ReasonCode::NotAuthorized);
    assert!(
        answers.iter().all(|answer| *answer == answers[0]),
        "{answers:?}"
    );
}

/// A client identifier belongs to the principal that used it first.
#[tokio::test(start_paused = true)]
async fn another_credential_gets_no_session_of_the_tenant() {
    let harness = Harness::start().await;
    harness.change(set_password(ACME, "chosen"));
    let mut owner = harness.connected(&Hello::persistent(ACME, "client")).await;
    let mut other = harness.device().await;
    let hello = Hello::persistent(ACME, "client").by("three");
    let answer = other.hello_with_password(&hello, "chosen").await;
    assert_eq!(answer.reason, ReasonCode::ClientIdentifierNotValid);
    owner.expect_nothing().await;
}

/// The change that gives `acme` an issuer whose devices may do everything.
pub(crate) fn set_issuer() -> (TenantId, ChangeBody) {
    let key = BASE64_URL_SAFE_NO_PAD.encode(ISSUER_KEY);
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
    let id = ObjectId::from_bytes([5; 16]);
    (tenant_id(ACME), ChangeBody::Object { id, object })
}

/// A token of that issuer.
pub(crate) fn token(username: &str) -> String {
    token_with(username, "")
}

/// The same with further claims, each behind a comma.
pub(crate) fn token_with(username: &str, more: &str) -> String {
    let claims = format!(r#"{{"iss":"login","sub":"{username}","exp":4000000000{more}}}"#);
    let parts = [r#"{"alg":"HS256"}"#, &claims].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part));
    let signed = parts.join(".");
    let mac = Hmac::<Sha256>::new_from_slice(&ISSUER_KEY).unwrap();
    let signature = mac.chain_update(&signed).finalize().into_bytes();
    format!("{signed}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature))
}

pub(crate) fn between_all_logins() -> TenantSettings {
    TenantSettings {
        session_handover: SessionHandover::AllLogins,
        ..impatient_settings()
    }
}

#[tokio::test(start_paused = true)]
async fn a_session_passes_to_a_token_of_its_user_name_only_if_the_tenant_says_so() {
    let harness = Harness::start().await;
    harness.change(set_issuer());
    let hello = Hello::persistent(ACME, "client");
    let mut first = harness.connected(&hello).await;
    first.subscribe("t", Qos::AtLeastOnce).await;
    let answer_to = async |username| {
        let mut device = harness.device().await;
        let answer = device.hello_with_password(&hello, &token(username)).await;
        (answer, device)
    };
    let taken = ReasonCode::ClientIdentifierNotValid;
    assert_eq!(answer_to("one").await.0.reason, taken);
    harness.change(set_tenant_with(ACME, free(), between_all_logins()));
    assert_eq!(answer_to("two").await.0.reason, taken);
    // A device replaces its own connection also at the limit.
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    let full = free_but(LimitCode::Connections, 2);
    harness.change(set_tenant_with(ACME, full, between_all_logins()));
    let (answer, mut second) = answer_to("one").await;
    assert!(answer.session_present, "{answer:?}");
    assert_eq!(first.ended_with().await, ReasonCode::SessionTakenOver);
    publisher
        .publish_message(message("t", "kept", Qos::AtLeastOnce))
        .await;
    assert_eq!(second.receive_payload().await, "kept");
}

#[tokio::test(start_paused = true)]
async fn a_session_that_has_passed_on_is_not_filtered_by_the_policy_of_its_first_login() {
    let harness = Harness::start().await;
    let reading = |topic: &str| {
        let (effect, actions) = (Effect::Allow, vec![Action::Subscribe]);
        let topics = vec![topic.to_owned()];
        Policy::Statements(
            vec![Statement {
                effect,
                actions,
                topics,
            }]
            .try_into()
            .unwrap(),
        )
    };
    let mut issuer = set_issuer();
    if let ChangeBody::Object {
        object: TenantObject::TokenIssuer(issuer),
        ..
    } = &mut issuer.1
    {
        issuer.policy = reading("a");
    }
    harness.change(issuer);
    let filtering = TenantSettings {
        wide_subscriptions: tessera_tenancy::WideSubscriptions::Filter,
        ..impatient_settings()
    };
    harness.change(set_tenant_with(ACME, free(), filtering));
    let connect = async || {
        let mut device = harness.device().await;
        device
            .hello_with_password(&Hello::persistent(ACME, "app"), &token("user"))
            .await;
        device
    };
    let mut app = connect().await;
    app.subscribe("#", Qos::AtLeastOnce).await;
    app.farewell().await;
    let record = CredentialRecord::new("user".parse().unwrap(), reading("b"));
    let id = credential_id(ACME, "user");
    harness.change((tenant_id(ACME), ChangeBody::Credential { id, record }));
    let mut publisher = harness.connected(&Hello::new(ACME, "publisher")).await;
    publisher
        .publish_message(message("b", "kept", Qos::AtLeastOnce))
        .await;
    assert_eq!(connect().await.receive_payload().await, "kept");
}

#[tokio::test(start_paused = true)]
async fn after_a_handover_a_will_has_the_rights_of_the_new_login() {
    let harness = Harness::start().await;
    harness.change(set_issuer());
    harness.change(set_tenant_with(ACME, free(), between_all_logins()));
    let mut watcher = harness
        .connected(&Hello::new(ACME, "watcher").by("two"))
        .await;
    watcher.subscribe("left", Qos::AtMostOnce).await;
    harness.change(set_policy(ACME, "one", &[]));
    let hello = Hello::persistent(ACME, "client");
    drop(harness.connected(&hello).await);
    let mut device = harness.device().await;
    let answer = device
        .hello_with_password(&hello.watched(), &token("one"))
        .await;
    assert!(answer.session_present, "{answer:?}");
    drop(device);
    assert_eq!(watcher.receive_payload().await, "left");
}

#[tokio::test(start_paused = true)]
async fn a_credential_that_denies_connect_ends_and_refuses_the_tokens_of_its_user_name() {
    let harness = Harness::start().await;
    harness.change(set_issuer());
    let connect = async |client, username| {
        let mut device = harness.device().await;
        let hello = Hello::new(ACME, client);
        let answer = device.hello_with_password(&hello, &token(username)).await;
        (answer.reason, device)
    };
    let (reason, mut lost) = connect("a", "auth0|lost").await;
    assert_eq!(reason, ReasonCode::Success);
    let (_, mut other) = connect("b", "auth0|other").await;
    let statement = Statement {
        effect: Effect::Deny,
        actions: vec![Action::Connect],
        topics: Vec::new(),
    };
    let policy = Policy::Statements(vec![statement].try_into().unwrap());
    let record = CredentialRecord::new("auth0|lost".parse().unwrap(), policy);
    let id = credential_id(ACME, "lost");
    harness.change((tenant_id(ACME), ChangeBody::Credential { id, record }));
    assert_eq!(lost.ended_with().await, ReasonCode::NotAuthorized);
    assert_eq!(
        connect("a", "auth0|lost").await.0,
        ReasonCode::NotAuthorized
    );
    other.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_policy_that_binds_the_client_identifier_ends_and_refuses_others() {
    let harness = Harness::start().await;
    let (own, other) = (Hello::new(ACME, "one"), Hello::new(ACME, "other"));
    let mut staying = harness.connected(&own).await;
    let mut leaving = harness.connected(&other).await;
    harness.change(set_policy(
        ACME,
        "one",
        &[(Effect::Allow, Action::Connect, "{username}")],
    ));
    assert_eq!(leaving.ended_with().await, ReasonCode::NotAuthorized);
    let answer = harness.device().await.hello(&other).await;
    assert_eq!(answer.reason, ReasonCode::NotAuthorized);
    staying.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_token_user_gets_the_policy_of_a_new_credential_and_keeps_its_session() {
    let harness = Harness::start().await;
    harness.change(set_issuer());
    let connect = async || {
        let mut device = harness.device().await;
        let hello = Hello::persistent(ACME, "phone");
        let answer = device.hello_with_password(&hello, &token("ada")).await;
        (answer.session_present, device)
    };
    let (_, mut first) = connect().await;
    let set = |topic| {
        let mut change = set_policy(ACME, "ada", &[(Effect::Allow, Action::Subscribe, topic)]);
        if let ChangeBody::Credential { record, .. } = &mut change.1 {
            record.secrets.clear();
        }
        harness.change(change);
    };
    set("a");
    assert_eq!(first.ended_with().await, ReasonCode::MaximumConnectTime);
    let (is_present, mut second) = connect().await;
    assert!(is_present);
    assert_eq!(
        second.subscribe("b", Qos::AtMostOnce).await,
        [ReasonCode::NotAuthorized]
    );
    set("b");
    assert_eq!(
        second.subscribe("b", Qos::AtMostOnce).await,
        [ReasonCode::Success]
    );
}
