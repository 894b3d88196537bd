//! A customer's program, written for the SDK of the first release. Customers have programs like it, so this
//! file never changes: if it no longer compiles or works, mend the SDK.

use std::collections::BTreeMap;
use std::error::Error;
use std::num::NonZeroU16;
use std::time::Duration;

use serde_json::Value;
use tessera_sdk::mqtt::{
    self, Closed, ConnectError, ConnectOptions, Connected, Message, ProtocolVersion, Qos,
    ReasonCode, RequestError, RetainHandling, SubscribeFilter, SubscriptionOptions, TopicFilter,
    TopicName, Will,
};
use tessera_sdk::rest::{self, Client, RetryPolicy, TenantClient, Versioned, Wait};
use tessera_sdk::types::{
    ApiKeyCreate, CredentialCreate, CredentialPatch, CredentialWithSecret, ErrorCode,
    OrganizationCreate, Policy, PolicyAction, PolicyEffect, PolicyStatement, QueueOverflow,
    QuotaOverride, QuotaSource, QuotasPatch, QuotasPut, Role, SharedSubscriptionStrategy, Tenant,
    TenantCreate, TenantEnsure, TenantPatch, TenantStatus,
};

type Outcome = Result<(), Box<dyn Error>>;

const ITEMS_MAX: usize = 100;

/// Sets up a tenant, uses it, and removes it again. `ready` is what `tessera dev` wrote into its ready file.
pub(super) async fn run(ready: &Value) -> Outcome {
    let text = |name: &str| ready[name].as_str().unwrap_or_default().to_owned();
    let client = Client::builder(text("api_url"))
        .api_key(text("platform_api_key"))
        .deadline(Duration::from_secs(60))
        .retry(RetryPolicy {
            attempts_max: 3,
            ..RetryPolicy::default()
        })
        .build()?;
    client.is_ready().await?;
    let who = client.whoami().await?;
    assert_eq!((who.role, who.tenant), (Role::PlatformAdmin, None));

    let tenant = provision(&client).await?;
    let acme = client.tenant(tenant.slug.to_string());
    refusals(&client, &acme).await?;
    quotas(&client).await?;
    let device = credential(&acme).await?;

    let port = u16::try_from(ready["mqtt_port"].as_u64().unwrap_or_default())?;
    let options = ConnectOptions::new(text("mqtt_host"), port);
    let login = options.login(&device.credential.mqtt_username, device.secret.expose());
    exchange(login.clone()).await?;
    resume(login.clone()).await?;

    remove(&client, &acme, login).await
}

async fn provision(client: &Client) -> Result<Versioned<Tenant>, Box<dyn Error>> {
    let organization = client
        .create_organization(&OrganizationCreate {
            slug: "acme-corp".to_owned(),
            name: Some("Acme Corporation".to_owned()),
        })
        .await?;
    let read = client.organization("acme-corp").await?;
    assert_eq!(read.id, organization.id);

    let create = TenantCreate {
        slug: "acme".to_owned(),
        plan: "pro".to_owned(),
        organization: Some("acme-corp".to_owned()),
        labels: BTreeMap::from([("stage".to_owned(), "live".to_owned())]),
    };
    let tenant = client.create_tenant(&create, Wait::Applied).await?;
    let applied = tenant.applied.ok_or("it was asked for")?;
    assert_eq!((applied.nodes, applied.of), (1, 1));
    assert_eq!(tenant.status, TenantStatus::Active);
    assert_eq!(tenant.organization, Some(organization.id));

    let ensure = TenantEnsure {
        plan: "pro".to_owned(),
        organization: None,
        labels: BTreeMap::new(),
    };
    let same = client
        .ensure_tenant("acme", &ensure, Wait::Committed)
        .await?;
    assert_eq!((same.id, &same.etag), (tenant.id, &tenant.etag));
    Ok(tenant)
}

async fn refusals(client: &Client, acme: &TenantClient) -> Outcome {
    let create = TenantCreate {
        slug: "acme".to_owned(),
        plan: "pro".to_owned(),
        organization: None,
        labels: BTreeMap::new(),
    };
    let taken = client.create_tenant(&create, Wait::Committed).await;
    let taken = taken.err().ok_or("the slug is taken")?;
    assert_eq!(
        (taken.code(), taken.status()),
        (Some(ErrorCode::SlugTaken), Some(409))
    );
    match client.tenant("nobody").get().await {
        Err(rest::Error::Api(refusal)) => match refusal.problem.code {
            ErrorCode::NotFound => {}
            _ => return Err(refusal.into()),
        },
        Err(error) => return Err(error.into()),
        Ok(_) => return Err("it does not exist".into()),
    }

    let former = acme.get().await?;
    let patch = TenantPatch {
        labels: Some(BTreeMap::from([("stage".to_owned(), None)])),
        settings: Some(BTreeMap::from([
            ("queue_overflow".to_owned(), Some("drop_newest".to_owned())),
            (
                "shared_subscription_strategy".to_owned(),
                Some("sticky".to_owned()),
            ),
        ])),
        ..TenantPatch::default()
    };
    let changed = acme
        .update(&patch, Some(&former.etag), Wait::Committed)
        .await?;
    assert!(changed.labels.is_empty());
    let settings = changed.settings;
    assert_eq!(settings.queue_overflow, QueueOverflow::DropNewest);
    assert_eq!(
        settings.shared_subscription_strategy,
        SharedSubscriptionStrategy::Sticky
    );
    let patch = TenantPatch {
        plan: Some("free".to_owned()),
        ..TenantPatch::default()
    };
    let stale = acme.update(&patch, Some(&former.etag), Wait::Committed);
    let stale = stale.await.err().ok_or("it changed since")?;
    assert_eq!(stale.code(), Some(ErrorCode::StaleRevision));
    assert_eq!(stale.current_etag(), Some(changed.etag.as_str()));
    Ok(())
}

async fn quotas(client: &Client) -> Outcome {
    let former = client.tenant("acme").quotas().await?;
    let patch = QuotasPatch {
        quotas: BTreeMap::from([(
            "connections".to_owned(),
            Some(QuotaOverride { limit: Some(9) }),
        )]),
        reason: Some("trial".to_owned()),
    };
    let patched = client.patch_quotas("acme", &patch, &former.etag, Wait::Applied);
    let patched = patched.await?;
    let mut connections = patched
        .data
        .iter()
        .filter(|quota| quota.name == "connections");
    let connections = connections.next().ok_or("a quota of that name")?;
    assert_eq!(
        (connections.limit, connections.source),
        (Some(9), QuotaSource::Override)
    );
    let put = QuotasPut {
        quotas: BTreeMap::new(),
        reason: None,
    };
    let put = client.put_quotas("acme", &put, &patched.etag, Wait::Applied);
    let of_plan = |source| source == QuotaSource::Plan;
    assert!(put.await?.data.iter().all(|quota| of_plan(quota.source)));
    Ok(())
}

async fn credential(acme: &TenantClient) -> Result<CredentialWithSecret, Box<dyn Error>> {
    let policy = Policy {
        statements: vec![PolicyStatement {
            effect: PolicyEffect::Allow,
            actions: vec![PolicyAction::Publish, PolicyAction::Subscribe],
            topics: vec!["{username}/#".to_owned()],
        }],
    };
    let create = CredentialCreate {
        username: "sensor".to_owned(),
        policy: Some(policy.clone()),
    };
    let made = acme.create_credential(&create, Wait::Applied).await?;
    assert_eq!(made.credential.mqtt_username, "acme.sensor");
    let read = acme.credential("sensor").await?;
    assert_eq!(read.policy.as_ref(), Some(&policy));
    let patch = CredentialPatch {
        policy: Some(Some(policy)),
    };
    acme.update_credential("sensor", &patch, Some(&read.etag), Wait::Applied)
        .await?;
    // The former secret goes on to work beside the new one.
    acme.rotate_credential("sensor", Wait::Applied).await?;
    let all = acme.credentials().page_limit(1).collect(ITEMS_MAX).await?;
    assert_eq!(all.len(), 1);

    let create = ApiKeyCreate {
        name: "ci".to_owned(),
        role: Role::TenantViewer,
    };
    let key = acme.create_api_key(&create).await?.key;
    let keys = acme.api_keys().collect(ITEMS_MAX).await?;
    assert_eq!(keys.first().map(|key| key.id), Some(key.id));
    acme.delete_api_key(&key.id.to_string()).await?;
    Ok(made)
}

/// One device publishes, another one subscribes; both may use only their own topics.
async fn exchange(login: ConnectOptions) -> Outcome {
    let mut farewell = Message::new(TopicName::try_from("sensor/will")?, "gone");
    farewell.retain = true;
    let publisher = login
        .clone()
        .client_id("publisher")
        .keep_alive_seconds(30)
        .timeout(Duration::from_secs(60))
        .will(Will {
            message: farewell,
            delay_seconds: 0,
        });
    let publisher = mqtt::connect(publisher).await?;
    let subscriber = login
        .version(ProtocolVersion::V311)
        .client_id("subscriber")
        .receive_maximum(NonZeroU16::MAX)
        .messages_max(10)
        .packet_bytes_max(1 << 20);
    let Connected {
        client: subscriber,
        mut messages,
        acknowledgement,
    } = mqtt::connect(subscriber).await?;
    assert!(!acknowledgement.session_present);

    let granted = subscriber.subscribe("sensor/+/temperature", Qos::ExactlyOnce);
    assert_eq!(granted.await?, Qos::ExactlyOnce);
    let options = SubscriptionOptions {
        qos: Qos::AtLeastOnce,
        no_local: false,
        retain_as_published: true,
        retain_handling: RetainHandling::Send,
    };
    let filters = ["sensor/other", "others/#"].map(TryFrom::try_from);
    let [own, foreign] = filters;
    let filters = vec![
        SubscribeFilter::new(own?, options),
        SubscribeFilter::new(foreign?, options),
    ];
    let codes = subscriber.subscribe_all(filters).await?;
    assert_eq!(codes.first(), Some(&ReasonCode::GrantedQos1));
    assert!(codes.get(1).is_some_and(|code| code.is_failure()));

    for qos in [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce] {
        let sent = publisher
            .client
            .publish_to("sensor/1/temperature", "21.5", qos);
        assert_eq!(sent.await?, ReasonCode::Success);
        let received = messages.next().await.ok_or("the connection ended")?;
        assert_eq!((received.message.qos, received.dup), (qos, false));
        assert_eq!(received.message.payload, "21.5");
        let filter = TopicFilter::try_from("sensor/#")?;
        assert!(filter.matches(&received.message.topic));
    }
    match publisher
        .client
        .publish_to("others/1", "x", Qos::AtLeastOnce)
        .await
    {
        Err(RequestError::Refused { reason, .. }) => assert_eq!(reason, ReasonCode::NotAuthorized),
        Err(error) => return Err(error.into()),
        Ok(code) => return Err(format!("its policy denies this: {code:?}").into()),
    }
    subscriber.unsubscribe("sensor/+/temperature").await?;
    subscriber.disconnect().await;
    assert!(messages.next().await.is_none());
    assert_eq!(messages.closed(), Some(&Closed::ByClient));
    publisher.client.disconnect().await;
    Ok(())
}

/// What comes while a device is away waits for it.
async fn resume(login: ConnectOptions) -> Outcome {
    let persistent = login.client_id("persistent").persistent_session(600);
    let first = mqtt::connect(persistent.clone()).await?;
    first.client.subscribe("sensor/#", Qos::AtLeastOnce).await?;
    first.client.disconnect().await;
    let other = mqtt::connect(persistent.clone().client_id("other")).await?;
    let mut message = Message::new(TopicName::try_from("sensor/while-away")?, "hello");
    message.qos = Qos::AtLeastOnce;
    message.expiry_seconds = Some(600);
    other.client.publish(message).await?;
    let mut again = mqtt::connect(persistent).await?;
    assert!(again.acknowledgement.session_present);
    let received = again.messages.next().await.ok_or("it waited")?;
    assert_eq!(received.message.topic.as_str(), "sensor/while-away");
    Ok(())
}

async fn remove(client: &Client, acme: &TenantClient, login: ConnectOptions) -> Outcome {
    assert_eq!(
        acme.suspend(Wait::Applied).await?.status,
        TenantStatus::Suspended
    );
    assert_eq!(
        acme.resume(Wait::Applied).await?.status,
        TenantStatus::Active
    );
    let mut device = mqtt::connect(login.clone()).await?;
    acme.delete_credential("sensor", Wait::Applied).await?;
    assert!(device.messages.next().await.is_none());
    match device.client.closed() {
        Some(Closed::ByServer { reason, .. }) => assert!(reason.is_failure()),
        other => return Err(format!("the server ends it: {other:?}").into()),
    }
    match mqtt::connect(login).await {
        Err(ConnectError::Refused { reason, .. }) => assert!(reason.is_failure()),
        Err(error) => return Err(error.into()),
        Ok(_) => return Err("its credential is gone".into()),
    }

    let deleted = acme.delete(Wait::Applied).await?;
    assert!(deleted.is_none_or(|accepted| accepted.config_revision > 0));
    let mut slugs = Vec::new();
    let mut tenants = client.tenants();
    while let Some(tenant) = tenants.next().await? {
        slugs.push(tenant.slug.to_string());
    }
    assert!(!slugs.contains(&"acme".to_owned()));
    assert!(!client.organizations().collect(ITEMS_MAX).await?.is_empty());
    assert!(!client.plans().collect(ITEMS_MAX).await?.is_empty());
    assert!(
        client
            .nodes()
            .collect(ITEMS_MAX)
            .await?
            .iter()
            .all(|node| node.live)
    );
    Ok(())
}
