//! One policy for many sites: the labels of credentials and the claims of tokens fill in its levels.

use tessera_mqtt::{Qos, ReasonCode};
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use tessera_tenancy::object::SharedPolicy;
use tessera_tenancy::{
    Action, ChangeBody, CredentialRecord, Effect, NamedValues, ObjectId, Policy, Statement,
    Statements, TenantId, TenantObject, TenantSettings, WideSubscriptions,
};

use crate::client::{Device, Hello};
use crate::diagnosis::diagnose;
use crate::harness::{ACME, Harness, credential, free, set_tenant_with, tenant_id};
use crate::logins::{set_issuer, token_with};
use crate::reauthorised::denied;

const SHARED: ObjectId = ObjectId::from_bytes([6; 16]);
const QOS: Qos = Qos::AtLeastOnce;

/// A device may use the topics below its value, but for `secret`.
fn own_topics(variable: &str) -> Statements {
    let statement = |effect, last| Statement {
        effect,
        actions: vec![Action::Publish, Action::Subscribe],
        topics: vec![format!("{variable}/{last}")],
    };
    let statements = vec![
        statement(Effect::Allow, "#"),
        statement(Effect::Deny, "secret"),
    ];
    statements.try_into().unwrap()
}

fn at(site: &str) -> NamedValues {
    [("site".to_owned(), site.to_owned())].into()
}

fn set_shared(statements: Statements) -> (TenantId, ChangeBody) {
    let name = "site".parse().unwrap();
    let object = TenantObject::Policy(SharedPolicy { name, statements });
    (tenant_id(ACME), ChangeBody::Object { id: SHARED, object })
}

/// The change that gives the credential `two` the shared policy, and moves it to a site.
fn relabel(site: &str) -> (TenantId, ChangeBody) {
    let (tenant, mut body) = credential(ACME, "two", Policy::Shared(SHARED));
    if let ChangeBody::Credential { record, .. } = &mut body {
        record.labels = at(site);
    }
    (tenant, body)
}

fn set_claims(listed: &[&str], policy: Policy) -> (TenantId, ChangeBody) {
    let (tenant, mut body) = set_issuer();
    if let ChangeBody::Object {
        object: TenantObject::TokenIssuer(issuer),
        ..
    } = &mut body
    {
        issuer.variable_claims = listed.iter().map(ToString::to_string).collect();
        issuer.policy = policy;
    }
    (tenant, body)
}

/// The gateway is in Berlin, and the backend may do everything.
async fn start() -> (Harness, Device) {
    let harness = Harness::start().await;
    harness.change(set_shared(own_topics("{label.site}")));
    harness.change(relabel("berlin"));
    let backend = harness.connected(&Hello::new(ACME, "backend")).await;
    (harness, backend)
}

fn gateway() -> Hello {
    Hello::new(ACME, "gateway").by("two")
}

fn with_will(mut hello: Hello, topic: &'static str) -> Hello {
    hello.will = Some((topic, topic));
    hello
}

/// `site` is JSON.
async fn with_token(harness: &Harness, hello: &Hello, site: &str) -> Device {
    let (mut device, token) = (
        harness.device().await,
        token_with("app", &format!(r#","site":{site}"#)),
    );
    let answer = device.hello_with_password(hello, &token).await;
    assert_eq!(answer.reason, ReasonCode::Success, "{answer:?}");
    device
}

async fn may_publish(device: &mut Device, topic: &str) -> bool {
    !device
        .publish_acknowledged(topic, topic)
        .await
        .reason
        .is_failure()
}

async fn may_subscribe(device: &mut Device, filter: &str) -> bool {
    device.subscribe(filter, QOS).await == [ReasonCode::GrantedQos1]
}

#[tokio::test(start_paused = true)]
async fn a_connected_gateway_follows_its_label() {
    let (harness, _backend) = start().await;
    let mut gateway = harness.connected(&gateway()).await;
    for (site, expected) in [
        ("berlin", [true, false]),
        ("paris", [false, true]),
        ("+", [false, false]),
        ("berlin", [true, false]),
    ] {
        harness.change(relabel(site));
        let berlin = may_publish(&mut gateway, "berlin/up").await;
        assert_eq!(
            [berlin, may_publish(&mut gateway, "paris/up").await],
            expected,
            "{site}"
        );
        assert!(!may_publish(&mut gateway, "berlin/secret").await);
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscription_of_the_former_site_gets_nothing_also_if_it_is_shared() {
    for group in ["", "$share/g/"] {
        let (harness, mut backend) = start().await;
        let hello = Hello::persistent(ACME, "gateway").by("two");
        let mut gateway = harness.connected(&hello).await;
        for (filter, expected) in [
            ("paris/down", false),
            ("+/down", false),
            ("berlin/#", false),
            ("berlin/down", true),
        ] {
            assert_eq!(
                may_subscribe(&mut gateway, &format!("{group}{filter}")).await,
                expected,
                "{filter}"
            );
        }
        assert!(may_publish(&mut backend, "berlin/down").await);
        assert_eq!(gateway.receive_payload().await, "berlin/down");
        harness.change(relabel("paris"));
        assert_eq!(gateway.ended_with().await, ReasonCode::NotAuthorized);
        assert!(may_publish(&mut backend, "berlin/down").await);
        let mut gateway = harness.connected(&hello).await;
        assert!(may_subscribe(&mut gateway, &format!("{group}paris/down")).await);
        assert!(may_publish(&mut backend, "paris/down").await);
        assert_eq!(gateway.receive_payload().await, "paris/down");
        gateway.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_filtered_subscription_gets_the_live_and_retained_messages_of_the_present_site() {
    let (harness, mut backend) = start().await;
    let settings = TenantSettings {
        wide_subscriptions: WideSubscriptions::Filter,
        ..TenantSettings::default()
    };
    harness.change(set_tenant_with(ACME, free(), settings));
    for topic in ["paris/state", "berlin/state", "berlin/secret"] {
        backend.retain(topic, topic).await;
    }
    let mut gateway = harness.connected(&gateway()).await;
    assert!(may_subscribe(&mut gateway, "#").await);
    assert_eq!(gateway.receive_payload().await, "berlin/state");
    harness.change(relabel("paris"));
    for topic in ["berlin/down", "paris/down"] {
        assert!(may_publish(&mut backend, topic).await);
    }
    assert_eq!(gateway.receive_payload().await, "paris/down");
    gateway.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_new_label_withholds_retained_messages_but_drops_no_queued_one() {
    for is_deleted in [false, true] {
        let (harness, mut backend) = start().await;
        let hello = Hello::persistent(ACME, "reader");
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("+/up", QOS).await;
        reader.farewell().await;
        let mut gateway = harness.connected(&gateway()).await;
        for site in ["berlin", "paris"] {
            harness.change(relabel(site));
            assert!(may_publish(&mut gateway, &format!("{site}/up")).await);
            gateway.retain(&format!("{site}/state"), site).await;
        }
        if let (true, (tenant, ChangeBody::Credential { id, record })) =
            (is_deleted, relabel("paris"))
        {
            let policy = Policy::Statements(own_topics("{label.site}"));
            let former = Some(CredentialRecord {
                secrets: Vec::new(),
                policy,
                ..record
            });
            harness.change((tenant, ChangeBody::CredentialRemoved { id, former }));
        }
        let mut reader = harness.connected(&hello).await;
        assert_eq!(reader.receive_payload().await, "berlin/up");
        assert_eq!(reader.receive_payload().await, "paris/up");
        assert_eq!(denied(&harness), 0);
        backend.subscribe("+/state", QOS).await;
        assert_eq!(backend.receive_payload().await, "paris");
        backend.expect_nothing().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_will_is_published_only_for_the_present_site() {
    let (harness, mut backend) = start().await;
    backend.subscribe("+/gone", QOS).await;
    let refused = harness
        .device()
        .await
        .hello(&with_will(gateway(), "paris/gone"))
        .await;
    assert_eq!(refused.reason, ReasonCode::NotAuthorized);
    let hello = with_will(gateway(), "berlin/gone");
    drop(harness.connected(&hello).await);
    assert_eq!(backend.receive_payload().await, "berlin/gone");
    let gateway = harness.connected(&hello).await;
    harness.change(relabel("paris"));
    drop(gateway);
    backend.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn a_claim_is_one_level_or_allows_nothing() {
    let (harness, _backend) = start().await;
    harness.change(set_claims(
        &["site"],
        Policy::Statements(own_topics("{claim.site}")),
    ));
    for (site, topic, expected) in [
        (r#""berlin""#, "berlin/up", true),
        (r#""berlin""#, "paris/up", false),
        (r#""berlin""#, "berlin/secret", false),
        ("42", "42/up", true),
        (r#""+""#, "berlin/up", false),
        (r##""#""##, "berlin/up", false),
        (r#""berlin/up""#, "berlin/up", false),
        (r#""{username}""#, "app/up", false),
        (r#"["berlin"]"#, "berlin/up", true),
        (r#"["berlin", "paris"]"#, "berlin/up", false),
        ("null", "null/up", false),
        (r#""""#, "/up", false),
    ] {
        let mut app = with_token(&harness, &Hello::new(ACME, "app"), site).await;
        assert_eq!(may_publish(&mut app, topic).await, expected, "{site}");
        assert_eq!(may_subscribe(&mut app, topic).await, expected, "{site}");
    }
}

#[tokio::test(start_paused = true)]
async fn what_a_token_has_left_is_delivered_although_its_claims_are_forgotten() {
    let (harness, mut backend) = start().await;
    harness.change(set_claims(
        &["site"],
        Policy::Statements(own_topics("{claim.site}")),
    ));
    let hello = Hello::persistent(ACME, "reader");
    let mut reader = harness.connected(&hello).await;
    reader.subscribe("+/up", QOS).await;
    reader.farewell().await;
    backend.subscribe("+/gone", QOS).await;
    let of_app = with_will(Hello::persistent(ACME, "app"), "berlin/gone");
    let mut app = with_token(&harness, &of_app, r#""berlin""#).await;
    assert!(may_publish(&mut app, "berlin/up").await);
    assert!(may_subscribe(&mut app, "berlin/down").await);
    app.retain("berlin/state", "retained").await;
    drop(app);
    assert_eq!(backend.receive_payload().await, "berlin/gone");
    assert_eq!(
        harness.connected(&hello).await.receive_payload().await,
        "berlin/up"
    );
    backend.subscribe("+/state", QOS).await;
    assert_eq!(backend.receive_payload().await, "retained");

    // Its queue is kept for it, but not for a token of another site.
    let of_app = Hello::persistent(ACME, "app");
    assert!(may_publish(&mut backend, "berlin/down").await);
    let mut app = with_token(&harness, &of_app, r#""berlin""#).await;
    assert_eq!(app.receive_payload().await, "berlin/down");
    app.farewell().await;
    assert!(may_publish(&mut backend, "berlin/down").await);
    with_token(&harness, &of_app, r#""paris""#)
        .await
        .expect_nothing()
        .await;
}

#[tokio::test(start_paused = true)]
async fn a_device_logs_in_again_if_its_policy_needs_a_claim_that_was_not_kept() {
    let (harness, _backend) = start().await;
    harness.change(set_claims(&[], Policy::AllowAll));
    let hello = Hello::new(ACME, "app");
    let mut early = with_token(&harness, &hello, r#""berlin""#).await;
    harness.change(set_claims(&["site"], Policy::AllowAll));
    assert!(may_publish(&mut early, "paris/up").await);
    let mut late = with_token(&harness, &hello.named("late"), r#""berlin""#).await;
    harness.change(set_claims(
        &["site"],
        Policy::Statements(own_topics("{claim.site}")),
    ));
    assert_eq!(early.ended_with().await, ReasonCode::MaximumConnectTime);
    assert!(!may_publish(&mut late, "paris/up").await);
    assert!(may_publish(&mut late, "berlin/up").await);
}

#[tokio::test(start_paused = true)]
async fn a_preview_uses_the_values_and_an_inspection_tells_them_apart_from_the_policy() {
    let (harness, _backend) = start().await;
    let mut gateway = harness.connected(&gateway()).await;
    assert!(may_subscribe(&mut gateway, "berlin/down").await);
    for (variable, expected) in [("{label.site}", 0), ("{label.line}", 1)] {
        let request = DiagnosisRequest::Preview {
            policy: SHARED,
            statements: own_topics(variable),
        };
        let DiagnosisResponse::Preview(preview) = diagnose(&harness, ACME, request).await else {
            panic!("the response is a preview")
        };
        assert_eq!((preview.examined, preview.disconnected), (1, expected));
    }
    let request = DiagnosisRequest::Inspect {
        client_id: "gateway".to_owned(),
        topic: "t".to_owned(),
    };
    let DiagnosisResponse::Inspection(inspection) = diagnose(&harness, ACME, request).await else {
        panic!("the response is an inspection")
    };
    let rights = inspection.client.unwrap().rights.unwrap();
    assert_eq!(
        rights.policy,
        Policy::Statements(own_topics("{label.site}"))
    );
    assert_eq!(rights.labels, at("berlin"));
}
