//! What a tenant is told of its devices.

use parking_lot::Mutex;
use tessera_events::{EndedBy, Event, EventCollector, Occurrence};
use tessera_mqtt::{Disconnect, Packet, Qos, ReasonCode};
use tessera_tenancy::{Action, Effect, LimitCode, TenantId};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::client::Hello;
use crate::clock::TIMEOUT;
use crate::harness::{
    ACME, Harness, credential, free_but, set_policy, set_tenant, suspend, tenant_id,
};

/// Everything that was told.
#[derive(Debug, Default)]
pub(crate) struct Told {
    events: Mutex<Vec<(TenantId, Event)>>,
    added: Notify,
}

impl EventCollector for Told {
    fn wants(&self, _tenant: TenantId) -> bool {
        true
    }

    fn report(&self, tenant: TenantId, occurrence: &Occurrence) {
        self.events.lock().push((tenant, occurrence.event.clone()));
        self.added.notify_one();
    }
}

impl Told {
    /// The types of the events about one client that were not taken yet, in their order.
    pub(crate) fn types_of(&self, client: &str) -> Vec<&'static str> {
        let events = self.events.lock();
        let own = events
            .iter()
            .filter(|(_, event)| event.client_id() == Some(client));
        own.map(|(_, event)| event.type_name()).collect()
    }

    /// The next event of this type, which must be tenant `acme`'s.
    pub(crate) async fn next(&self, type_name: &str) -> Event {
        loop {
            let found = {
                let mut events = self.events.lock();
                let at = events
                    .iter()
                    .position(|(_, event)| event.type_name() == type_name);
                at.map(|at| events.remove(at))
            };
            if let Some((tenant, event)) = found {
                assert_eq!(tenant, tenant_id(ACME));
                return event;
            }
            let added = tokio::time::timeout(TIMEOUT, self.added.notified());
            added.await.unwrap();
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_connection_is_told_from_its_begin_to_its_end() {
    let harness = Harness::start().await.unlogged();
    let device = harness.connected(&Hello::persistent(ACME, "c-1")).await;
    let connected = harness.told.next("tessera.client.connected.v1").await;
    assert_eq!(connected.client_id(), Some("c-1"));
    let begun = harness.told.next("tessera.session.begun.v1").await;
    assert_eq!(begun.client_id(), Some("c-1"));
    device.farewell().await;
    let ended = harness.told.next("tessera.client.disconnected.v1").await;
    let Event::ClientDisconnected {
        device, ended_by, ..
    } = ended
    else {
        panic!("{ended:?}")
    };
    assert_eq!((&*device.username, ended_by), ("one", EndedBy::Client));
}

#[tokio::test(start_paused = true)]
async fn a_refused_device_learns_little_and_its_tenant_learns_why() {
    let harness = Harness::start().await;
    let mut causes = Vec::new();
    for (name, password) in [("one", "wrong"), ("nobody", "wrong"), ("one", "")] {
        let mut device = harness.device().await;
        let hello = Hello::new(ACME, "c-1").by(name);
        let answer = device.hello_with_password(&hello, password).await;
        assert_eq!(answer.reason, ReasonCode::NotAuthorized);
        let told = harness.told.next("tessera.connection.refused.v1").await;
        let Event::ConnectionRefused(refused) = told else {
            panic!("{told:?}")
        };
        assert_eq!((&*refused.username, &*refused.client_id), (name, "c-1"));
        assert!(
            refused.explanation.contains(name),
            "{}",
            refused.explanation
        );
        causes.push(refused.cause);
    }
    assert_eq!(causes, ["wrong_password", "unknown_user", "nothing_shown"]);
}

#[tokio::test(start_paused = true)]
async fn a_suspension_lists_devices_as_refused_but_no_worker() {
    let harness = Harness::start().await;
    let worker = "$integration-history";
    harness.change(credential(ACME, worker, tessera_tenancy::Policy::AllowAll));
    harness.change(suspend(ACME));
    for name in [worker, "one"] {
        let hello = Hello::new(ACME, "c-1").by(name);
        let answer = harness.device().await.hello(&hello).await;
        assert_eq!(answer.reason, ReasonCode::Banned);
    }
    let told = harness.told.next("tessera.connection.refused.v1").await;
    let Event::ConnectionRefused(refused) = told else {
        panic!("{told:?}")
    };
    assert_eq!(
        (&*refused.username, refused.cause),
        ("one", "tenant_suspended")
    );
}

#[tokio::test(start_paused = true)]
async fn a_refusal_after_the_login_says_which_limit_was_reached() {
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, free_but(LimitCode::Connections, 1)));
    let _first = harness.connected(&Hello::new(ACME, "c-1")).await;
    let mut second = harness.device().await;
    let answer = second.hello(&Hello::new(ACME, "c-2")).await;
    assert_eq!(answer.reason, ReasonCode::QuotaExceeded);
    let told = harness.told.next("tessera.connection.refused.v1").await;
    let Event::ConnectionRefused(refused) = told else {
        panic!("{told:?}")
    };
    assert_eq!(refused.cause, "limit_reached");
    assert!(
        refused.explanation.contains("connections 1 reached"),
        "{}",
        refused.explanation
    );
}

#[tokio::test(start_paused = true)]
async fn refused_publishes_and_subscriptions_are_told() {
    let harness = Harness::start().await;
    let own = [(Effect::Allow, Action::Publish, "own/#")];
    harness.change(set_policy(ACME, "one", &own));
    let mut device = harness.connected(&Hello::new(ACME, "c-1")).await;
    device.publish("other", "no", Qos::AtMostOnce, 0).await;
    let told = harness.told.next("tessera.publish.refused.v1").await;
    assert!(
        matches!(told, Event::PublishRefused { count: 1, .. }),
        "{told:?}"
    );
    device.subscribe("other/+", Qos::AtMostOnce).await;
    let told = harness.told.next("tessera.subscription.refused.v1").await;
    let Event::SubscriptionRefused { filter, .. } = told else {
        panic!("{told:?}")
    };
    assert_eq!(filter, "other/+");
}

#[tokio::test(start_paused = true)]
async fn the_end_of_a_stored_session_is_told_with_its_reason() {
    let harness = Harness::start().await.unlogged();
    let expired = Hello {
        expiry: 1,
        ..Hello::persistent(ACME, "expired")
    };
    harness.connected(&expired).await.farewell().await;

    let begun_anew = Hello::persistent(ACME, "begun-anew");
    harness.connected(&begun_anew).await.farewell().await;
    let clean = Hello {
        clean: true,
        ..begun_anew
    };
    let _again = harness.connected(&clean).await;
    expect_end(&harness, "begun-anew", "clean_start").await;

    let mut left = harness.connected(&Hello::persistent(ACME, "left")).await;
    let mut goodbye = Disconnect::new(ReasonCode::Success);
    goodbye.session_expiry_seconds = Some(0);
    left.send(&Packet::Disconnect(goodbye)).await;
    expect_end(&harness, "left", "disconnected").await;

    let background = harness.frontend.background();
    let shutdown = CancellationToken::new();
    tokio::select! {
        () = background.run(shutdown) => unreachable!("it works until shutdown"),
        () = expect_end(&harness, "expired", "expired") => {}
    }
}

async fn expect_end(harness: &Harness, client: &str, why: &str) {
    let told = harness.told.next("tessera.session.ended.v1").await;
    let Event::SessionEnded { client_id, reason } = told else {
        panic!("{told:?}")
    };
    assert_eq!((&*client_id, reason), (client, why));
}
