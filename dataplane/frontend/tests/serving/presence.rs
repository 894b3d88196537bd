//! Presence on one node: the order of a takeover, the event log, and the topics below `$SYS/events/`.

mod conversion;
mod cost;
pub(crate) mod stalled;

use std::collections::BTreeMap;

use tessera_frontend::{EventQuery, LogError};
use tessera_mqtt::{Qos, ReasonCode};
use tessera_tenancy::{
    Action, ChangeBody, Effect, EventCursor, EventLog, LimitCode, LimitValues, TenantId,
    TenantSettings,
};
use tessera_test_support::push::impatient_settings;

use crate::client::{Device, Hello};
use crate::clock::until;
use crate::harness::{ACME, BETA, Harness, set_policy, set_tenant, set_tenant_with, tenant_id};

pub(crate) const CONNECTED: &str = "tessera.client.connected.v1";
pub(crate) const DISCONNECTED: &str = "tessera.client.disconnected.v1";
const QOS1: Qos = Qos::AtLeastOnce;

/// The change that switches a tenant's event log off.
pub(crate) fn log_off(tenant: u8, limits: LimitValues) -> (TenantId, ChangeBody) {
    let settings = TenantSettings {
        event_log: EventLog::Off,
        ..impatient_settings()
    };
    set_tenant_with(tenant, limits, settings)
}

/// The topic of the next event below `$SYS/events/`, and its JSON.
async fn next_event(watcher: &mut Device) -> (String, String) {
    let publish = watcher.receive().await;
    assert_eq!((publish.qos, publish.retain), (QOS1, false));
    let topic = publish.topic.name().unwrap().as_str();
    let topic = topic.strip_prefix("$SYS/events/").unwrap().to_owned();
    (topic, String::from_utf8(publish.payload.to_vec()).unwrap())
}

/// Expects the next event on this topic, with this text in its JSON.
pub(crate) async fn expect_event(watcher: &mut Device, topic: &str, text: &str) {
    let (on, json) = next_event(watcher).await;
    assert!(on == topic && json.contains(text), "{on}: {json}");
}

fn all_from(from: EventCursor) -> EventQuery {
    EventQuery {
        from: Some(from),
        limit: 100,
        ..EventQuery::default()
    }
}

#[tokio::test(start_paused = true)]
async fn without_the_log_a_takeover_reports_the_old_end_before_the_new_start() {
    let harness = Harness::start().await.unlogged();
    let hello = Hello::new(ACME, "c");
    let _old = stalled::connected(&harness.frontend, &hello).await;
    let _new = harness.connected(&hello).await;
    assert_eq!(
        harness.told.types_of("c"),
        [CONNECTED, DISCONNECTED, CONNECTED]
    );
}

#[tokio::test(start_paused = true)]
async fn a_subscriber_follows_a_client_and_nobody_else_gets_or_forges_its_events() {
    let harness = Harness::start().await;
    for tenant in [ACME, BETA] {
        harness.change(set_tenant(tenant, LimitValues::UNSET));
    }
    harness.change(set_policy(
        ACME,
        "two",
        &[(Effect::Allow, Action::Subscribe, "#")],
    ));
    let (filter, level) = ("$SYS/events/+/+/a%2Fb%23", "a%2Fb%23");
    let mut watcher = harness.connected(&Hello::new(ACME, "watcher")).await;
    let mut neighbour = harness.connected(&Hello::new(BETA, "watcher")).await;
    for subscriber in [&mut watcher, &mut neighbour] {
        assert_eq!(
            subscriber.subscribe(filter, QOS1).await,
            [ReasonCode::GrantedQos1]
        );
    }
    let mut stranger = harness
        .connected(&Hello::new(ACME, "stranger").by("two"))
        .await;
    assert_eq!(
        stranger.subscribe(filter, QOS1).await,
        [ReasonCode::NotAuthorized]
    );
    let forged = watcher
        .publish_acknowledged("$SYS/events/client/connected/a%2Fb%23", "{}")
        .await;
    assert_eq!(forged.reason, ReasonCode::TopicNameInvalid);

    let hello = Hello::persistent(ACME, "a/b#");
    let _old = harness.connected(&hello).await;
    harness.connected(&hello).await.farewell().await;
    harness
        .connected(&Hello::new(ACME, "a/b#"))
        .await
        .hang_up()
        .await;
    for (topic, text) in [
        ("client/connected", r#""subject":"a/b#""#),
        ("session/begun", r#""username":"one""#),
        ("client/disconnected", r#""cause":"taken_over""#),
        ("client/connected", r#""session_present":true"#),
        ("client/disconnected", r#""cause":"disconnected""#),
        ("session/ended", r#""reason":"clean_start""#),
        ("client/connected", r#""session_present":false"#),
        ("client/disconnected", r#""ended_by":"network""#),
    ] {
        expect_event(&mut watcher, &format!("{topic}/{level}"), text).await;
    }
    neighbour.expect_nothing().await;
    assert_eq!(harness.told.types_of("a/b#"), [""; 0], "the log has them");
    let seen = harness
        .frontend
        .last_seen(tenant_id(ACME), "a/b#")
        .await
        .unwrap()
        .unwrap();
    assert_eq!(
        (seen.online, &*seen.last_end.unwrap().cause),
        (false, "connection_lost")
    );
}

#[tokio::test(start_paused = true)]
async fn an_ordered_group_gives_all_events_of_a_client_to_one_member() {
    let harness = Harness::start().await;
    let mut members = Vec::new();
    for name in ["first", "second"] {
        members.push(harness.connected(&Hello::persistent(ACME, name)).await);
    }
    harness.change(set_tenant(ACME, LimitValues::UNSET));
    for member in &mut members {
        member
            .subscribe("$oshare/g/$SYS/events/client/+/+", QOS1)
            .await;
    }
    let clients = ["a", "b", "c", "d", "e", "f"];
    for client in clients.repeat(2) {
        harness
            .connected(&Hello::new(ACME, client))
            .await
            .farewell()
            .await;
    }
    let [first, second] = &mut members[..] else {
        unreachable!("there are two")
    };
    let mut got = BTreeMap::<_, Vec<_>>::new();
    for _ in 0..clients.len() * 4 {
        let (member, publish) = tokio::select! {
            packet = first.next() => (1, packet),
            packet = second.next() => (2, packet),
        };
        let tessera_mqtt::Packet::Publish(publish) = publish else {
            panic!("{publish:?}")
        };
        let (kind, client) = publish
            .topic
            .name()
            .unwrap()
            .as_str()
            .rsplit_once('/')
            .unwrap();
        got.entry((client.to_owned(), member))
            .or_default()
            .push(kind.ends_with("/connected"));
    }
    assert!(
        got.values()
            .all(|events| *events == [true, false, true, false]),
        "{got:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn the_log_follows_its_setting_and_its_limits() {
    let harness = Harness::start().await.unlogged();
    let (frontend, acme) = (&harness.frontend, tenant_id(ACME));
    assert_eq!(
        frontend.events(acme, EventQuery::default()).await,
        Err(LogError::Off)
    );
    let earlier = harness.connected(&Hello::new(ACME, "earlier")).await;
    let mut watcher = harness.connected(&Hello::new(ACME, "watcher")).await;
    let limits = [
        (LimitCode::EventsKept, 3),
        (LimitCode::ClientsRemembered, 2),
        (LimitCode::RetainedMessages, 1),
    ];
    let limits = limits
        .into_iter()
        .fold(LimitValues::UNSET, |all, (code, value)| {
            all.with(code, Some(value))
        });
    harness.change(set_tenant(ACME, limits.clone()));
    watcher.subscribe("$SYS/events/limit/usage", QOS1).await;
    earlier.farewell().await;
    assert_eq!(harness.told.types_of("earlier"), [CONNECTED, DISCONNECTED]);
    for client in ["a", "b", "c"] {
        harness
            .connected(&Hello::new(ACME, client))
            .await
            .farewell()
            .await;
    }
    let page = frontend
        .events(acme, all_from(EventCursor::START))
        .await
        .unwrap();
    let dropped = page.dropped.unwrap().json();
    assert!(dropped.contains(r#""data":{"count":3}"#));
    let types: Vec<_> = page.events.iter().map(|event| event.type_name).collect();
    assert_eq!(types, [DISCONNECTED, CONNECTED, DISCONNECTED]);
    let only = EventQuery {
        types: vec![DISCONNECTED.into()],
        client_id: Some("c".into()),
        ..all_from(EventCursor::START)
    };
    assert_eq!(
        frontend.events(acme, only).await.unwrap().events,
        page.events[2..]
    );
    let seen = frontend
        .last_seen_page(acme, None, Some(false), 9)
        .await
        .unwrap();
    assert!(
        seen.clients
            .iter()
            .map(|seen| &*seen.client_id)
            .eq(["b", "c"])
    );

    watcher.retain("t", "x").await;
    frontend.usage_meter().measure().await;
    expect_event(
        &mut watcher,
        "limit/usage",
        r#""limit":"retained_messages""#,
    )
    .await;

    let logged = harness.connected(&Hello::new(ACME, "logged")).await;
    harness.change(log_off(ACME, limits.clone()));
    logged.farewell().await;
    assert_eq!(harness.told.types_of("logged"), [DISCONNECTED]);
    until(|| harness.inbox.event_log().state(acme).unwrap().is_none()).await;
    harness.change(set_tenant(ACME, limits));
    assert_eq!(
        frontend
            .events(acme, all_from(EventCursor::START))
            .await
            .unwrap()
            .events,
        []
    );
}
