//! Banned clients are refused, and lose their connections.

use tessera_mqtt::{ProtocolVersion, Qos, ReasonCode};
use tessera_tenancy::object::Ban;
use tessera_tenancy::{ChangeBody, ObjectId, TenantId, TenantObject};

use crate::client::Hello;
use crate::harness::{ACME, BETA, Harness, tenant_id};

const ID: ObjectId = ObjectId::from_bytes([5; 16]);

/// The change that gives the tenant `acme` this ban in place of the one before.
pub(crate) fn set_ban(change: impl FnOnce(&mut Ban)) -> (TenantId, ChangeBody) {
    let mut ban = Ban {
        name: "floods".parse().unwrap(),
        client_ids: Vec::new(),
        usernames: Vec::new(),
        addresses: Vec::new(),
        reason: "only for people".to_owned(),
        expires_at_seconds: None,
    };
    change(&mut ban);
    let object = TenantObject::Ban(ban);
    (tenant_id(ACME), ChangeBody::Object { id: ID, object })
}

async fn answer(harness: &Harness, hello: &Hello) -> ReasonCode {
    harness.device().await.hello(hello).await.reason
}

#[tokio::test(start_paused = true)]
async fn a_ban_ends_a_connection_with_its_will_and_keeps_its_session() {
    let harness = Harness::start().await;
    let mut watcher = harness.watcher().await;
    let hello = Hello::persistent(ACME, "a/#\u{1b}");
    let mut banned = harness.connected(&hello.watched()).await;
    banned.subscribe("t", Qos::AtLeastOnce).await;
    let mut neighbour = harness.connected(&Hello::new(BETA, hello.client)).await;

    harness.change(set_ban(|ban| ban.client_ids.push(hello.client.to_owned())));
    assert_eq!(banned.ended_with().await, ReasonCode::AdministrativeAction);
    assert_eq!(watcher.receive_payload().await, "left");
    neighbour.expect_nothing().await;
    watcher.publish_acknowledged("t", "kept").await;

    // A refused CONNECT with Clean Start must not end the session.
    let refused = harness
        .device()
        .await
        .hello(&Hello::new(ACME, hello.client))
        .await;
    assert_eq!(refused.reason, ReasonCode::Banned);
    assert_eq!(
        refused.reason_string.unwrap().as_str(),
        "the ban `floods` applies to this client"
    );
    for version in [ProtocolVersion::V31, ProtocolVersion::V311] {
        let old = Hello {
            version,
            ..Hello::new(ACME, hello.client)
        };
        assert_eq!(
            answer(&harness, &old).await,
            ReasonCode::NotAuthorized,
            "return code 5"
        );
    }
    let mut stranger = harness.device().await;
    let refused = stranger.hello_with_password(&hello, "wrong").await;
    assert_eq!(
        refused.reason,
        ReasonCode::NotAuthorized,
        "only a right login learns of the ban"
    );

    harness.change((tenant_id(ACME), ChangeBody::ObjectRemoved { id: ID }));
    assert_eq!(
        harness.connected(&hello).await.receive_payload().await,
        "kept"
    );
}

#[tokio::test(start_paused = true)]
async fn a_ban_applies_by_user_name_or_address_until_it_ends() {
    let harness = Harness::start().await;
    let mut one = harness.connected(&Hello::new(ACME, "a")).await;
    let mut two = harness.connected(&Hello::new(ACME, "b").by("two")).await;

    harness.change(set_ban(|ban| {
        ban.usernames.push("two".to_owned());
        ban.addresses.push("192.0.2.0/24".parse().unwrap());
    }));
    assert_eq!(two.ended_with().await, ReasonCode::AdministrativeAction);
    assert_eq!(
        answer(&harness, &Hello::new(ACME, "c").by("two")).await,
        ReasonCode::Banned
    );
    one.expect_nothing().await;

    let of_loopback = |end| {
        set_ban(|ban| {
            ban.addresses.push("127.0.0.0/8".parse().unwrap());
            ban.expires_at_seconds = Some(end);
        })
    };
    harness.change(of_loopback(1));
    assert_eq!(
        answer(&harness, &Hello::new(ACME, "d")).await,
        ReasonCode::Success
    );
    one.expect_nothing().await;
    harness.change(of_loopback(u64::MAX / 2));
    assert_eq!(one.ended_with().await, ReasonCode::AdministrativeAction);
    assert_eq!(
        answer(&harness, &Hello::new(ACME, "e")).await,
        ReasonCode::Banned
    );
    assert_eq!(
        answer(&harness, &Hello::new(BETA, "e")).await,
        ReasonCode::Success
    );
}
