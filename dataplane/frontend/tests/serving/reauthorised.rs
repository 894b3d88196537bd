//! Stored messages whose publishers were deleted or may not publish them any more, or whose receivers may not
//! receive them any more (protocols/devices.md, Rights of stored messages).

use tessera_frontend::DropReason;
use tessera_mqtt::{Packet, Qos, ReasonCode, SubscriptionOptions};
use tessera_tenancy::{Action, ChangeBody, CredentialRecord, Effect};

use crate::client::{Device, Hello, message, subscription};
use crate::harness::{ACME, BETA, Harness, purge, revoke, set_policy, tenant_id};

const ALLOW: Effect = Effect::Allow;
const DENY: Effect = Effect::Deny;
const PUBLISH: Action = Action::Publish;
const SUBSCRIBE: Action = Action::Subscribe;

async fn writer(harness: &Harness, name: &'static str) -> Device {
    let client = if name == "one" { "w1" } else { "w2" };
    harness.connected(&Hello::new(ACME, client).by(name)).await
}

pub(crate) fn denied(harness: &Harness) -> u64 {
    let live = harness.frontend.tenant_live(tenant_id(ACME)).unwrap();
    let reason = live
        .dropped
        .iter()
        .find(|(reason, _)| *reason == DropReason::NotAuthorized);
    reason.unwrap().1
}

#[tokio::test(start_paused = true)]
async fn queued_messages_of_a_purged_writer_are_not_delivered_and_the_others_are() {
    for hello in Hello::of_every_kept_kind(ACME, "reader") {
        let harness = Harness::start().await;
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("a/#", Qos::ExactlyOnce).await;
        reader.farewell().await;
        let mut purged = writer(&harness, "two").await;
        let mut kept = writer(&harness, "one").await;
        for qos in [Qos::AtLeastOnce, Qos::ExactlyOnce] {
            purged.publish_message(message("a/x", "no", qos)).await;
            kept.publish_message(message("a/x", "yes", qos)).await;
        }
        harness.change(purge(ACME, "two"));
        assert_eq!(purged.ended_with().await, ReasonCode::NotAuthorized);
        let mut reader = harness.connected(&hello).await;
        for publish in reader.receive_all(2).await {
            assert_eq!(publish.payload, "yes");
        }
        reader.expect_nothing().await;
        assert_eq!(denied(&harness), 2);
        // They have left the queue: nothing comes again.
        reader.farewell().await;
        let mut reader = harness.connected(&hello).await;
        reader.expect_nothing().await;
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_deleted_credential_keeps_its_queued_messages_and_the_retained_ones_that_its_policy_allowed()
 {
    for hello in Hello::of_every_kept_kind(ACME, "reader") {
        let harness = Harness::start().await;
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("a/#", Qos::ExactlyOnce).await;
        reader.farewell().await;
        let mut writer = writer(&harness, "two").await;
        for topic in ["a/open", "a/denied"] {
            writer.retain(topic, topic).await;
            let queued = message(topic, topic, Qos::ExactlyOnce);
            writer.publish_message(queued).await;
        }
        let (tenant, removed) = revoke(ACME, "two");
        harness.change((tenant, removed.clone()));
        assert_eq!(writer.ended_with().await, ReasonCode::NotAuthorized);
        let mut other = harness.connected(&Hello::new(ACME, "other")).await;
        other.subscribe("a/+", Qos::AtLeastOnce).await;
        other.receive_all(2).await;
        // What its last policy denied stays denied.
        let ChangeBody::CredentialRemoved { id, .. } = removed else {
            panic!("a credential was removed")
        };
        let statements = [(ALLOW, PUBLISH, "#"), (DENY, PUBLISH, "a/denied")];
        let (_, last) = set_policy(ACME, "two", &statements);
        let ChangeBody::Credential { record, .. } = last else {
            panic!("a credential was set")
        };
        let former = Some(CredentialRecord {
            secrets: Vec::new(),
            ..record
        });
        harness.change((tenant, ChangeBody::CredentialRemoved { id, former }));
        let mut late = harness.connected(&Hello::new(ACME, "late")).await;
        late.subscribe("a/+", Qos::AtLeastOnce).await;
        assert_eq!(late.receive_payload().await, "a/open");
        late.expect_nothing().await;
        let mut reader = harness.connected(&hello).await;
        reader.receive_all(4).await;
        reader.expect_nothing().await;
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn retained_messages_of_a_purged_writer_are_not_sent() {
    let harness = Harness::start().await;
    let mut purged = writer(&harness, "two").await;
    let mut kept = writer(&harness, "one").await;
    purged.retain("a/purged", "no").await;
    kept.retain("a/kept", "yes").await;
    harness.change(purge(ACME, "two"));
    for hello in Hello::of_every_kind(ACME, "reader") {
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("a/+", Qos::AtLeastOnce).await;
        assert_eq!(reader.receive_payload().await, "yes");
        reader.expect_nothing().await;
    }
    harness.stop().await;
}

/// A QoS 2 message that the client may have got already is finished. Otherwise the client would take the next
/// message with the same packet identifier for a repetition.
#[tokio::test(start_paused = true)]
async fn a_qos_2_message_that_was_sent_before_goes_on_to_its_end() {
    let harness = Harness::start().await;
    let hello = Hello::persistent(ACME, "reader");
    let mut reader = harness.connected(&hello).await;
    reader.subscribe("a/x", Qos::ExactlyOnce).await;
    let mut purged = writer(&harness, "two").await;
    let sent = message("a/x", "begun", Qos::ExactlyOnce);
    purged.publish_message(sent).await;
    assert_eq!(reader.receive().await.payload, "begun");
    reader.hang_up().await;
    harness.change(purge(ACME, "two"));
    let mut reader = harness.connected(&hello).await;
    let again = reader.receive_all(1).await;
    assert!(again[0].dup);
    assert_eq!(again[0].payload, "begun");
    harness.stop().await;
}

/// A message behind an unacknowledged one was not sent, though later ones were.
#[tokio::test(start_paused = true)]
async fn a_qos_2_message_that_was_passed_over_is_not_taken_for_one_that_was_sent() {
    for hello in Hello::of_every_kept_kind(ACME, "reader") {
        let harness = Harness::start().await;
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("a/x", Qos::ExactlyOnce).await;
        reader.farewell().await;
        let mut kept = writer(&harness, "one").await;
        let mut purged = writer(&harness, "two").await;
        let first = message("a/x", "first", Qos::AtLeastOnce);
        kept.publish_message(first).await;
        let no = message("a/x", "no", Qos::ExactlyOnce);
        purged.publish_message(no).await;
        let last = message("a/x", "last", Qos::AtLeastOnce);
        kept.publish_message(last).await;
        harness.change(purge(ACME, "two"));
        for dup in [false, true] {
            let mut reader = harness.connected(&hello).await;
            for payload in ["first", "last"] {
                let Packet::Publish(publish) = reader.next().await else {
                    panic!("PUBLISH comes next")
                };
                assert_eq!((&*publish.payload, publish.dup), (payload.as_bytes(), dup));
            }
            reader.expect_nothing().await;
            reader.hang_up().await;
        }
        harness.stop().await;
    }
}

/// Connects with a will to this topic.
async fn with_will(harness: &Harness, client: &'static str, topic: &'static str) -> Device {
    let hello = Hello {
        will: Some((topic, client)),
        ..Hello::new(ACME, client).by("two")
    };
    harness.connected(&hello).await
}

#[tokio::test(start_paused = true)]
async fn a_will_that_its_client_may_not_publish_any_more_is_not() {
    let harness = Harness::start().await;
    let mut watcher = harness.connected(&Hello::new(ACME, "watcher")).await;
    watcher.subscribe("#", Qos::AtMostOnce).await;
    let denied = with_will(&harness, "w1", "a/w1").await;
    let allowed = with_will(&harness, "w2", "a/w2").await;
    let statements = [(ALLOW, PUBLISH, "#"), (DENY, PUBLISH, "a/w1")];
    harness.change(set_policy(ACME, "two", &statements));
    denied.hang_up().await;
    allowed.hang_up().await;
    assert_eq!(watcher.receive_payload().await, "w2");
    watcher.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn retained_messages_that_their_writer_may_not_publish_any_more_are_not_sent() {
    let harness = Harness::start().await;
    let mut writer = writer(&harness, "two").await;
    for topic in ["a/own/w2", "a/own/w9", "a/open", "a/denied", "a/secret"] {
        writer.retain(topic, topic).await;
    }
    // With a retained message stands its credential, not its client: any of the credential's will do.
    let statements = [
        (ALLOW, PUBLISH, "a/own/{client_id}"),
        (ALLOW, PUBLISH, "a/open"),
        (ALLOW, PUBLISH, "a/denied"),
        (DENY, PUBLISH, "+/denied"),
    ];
    harness.change(set_policy(ACME, "two", &statements));
    for hello in Hello::of_every_kind(ACME, "reader") {
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("a/#", Qos::AtLeastOnce).await;
        let mut received = Vec::new();
        for _ in 0..3 {
            received.push(reader.receive_payload().await);
        }
        received.sort_unstable();
        assert_eq!(received, ["a/open", "a/own/w2", "a/own/w9"]);
        reader.expect_nothing().await;
    }
}

/// Queued and retained messages are delivered if the reader may subscribe to their topics at that time.
#[tokio::test(start_paused = true)]
async fn after_a_deny_rule_a_reader_gets_nothing_of_its_topics() {
    for hello in Hello::of_every_kept_kind(ACME, "reader") {
        let harness = Harness::start().await;
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("a/#", Qos::ExactlyOnce).await;
        reader.farewell().await;
        let mut writer = writer(&harness, "two").await;
        for topic in ["a/open", "a/secret"] {
            writer.retain(topic, topic).await;
            let queued = message(topic, topic, Qos::ExactlyOnce);
            writer.publish_message(queued).await;
        }
        let statements = [(ALLOW, SUBSCRIBE, "#"), (DENY, SUBSCRIBE, "a/secret")];
        harness.change(set_policy(ACME, "one", &statements));
        let mut reader = harness.connected(&hello).await;
        for publish in reader.receive_all(2).await {
            assert_eq!(publish.payload, "a/open");
        }
        reader.expect_nothing().await;
        assert_eq!(denied(&harness), 2);
        for qos in [Qos::AtMostOnce, Qos::AtLeastOnce] {
            for topic in ["a/secret", "a/open"] {
                writer.publish_message(message(topic, topic, qos)).await;
            }
            assert_eq!(reader.receive_payload().await, "a/open");
        }
        for filter in ["a/#", "a/+", "+/secret"] {
            let answer = reader.subscribe(filter, Qos::AtLeastOnce).await;
            assert!(answer[0].is_failure(), "{filter}");
        }
        reader.subscribe("a/open", Qos::AtLeastOnce).await;
        assert_eq!(reader.receive_payload().await, "a/open", "the retained one");
        reader.expect_nothing().await;
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_subscription_outlasts_a_policy_that_is_wrong_for_a_moment() {
    for hello in Hello::of_every_kept_kind(ACME, "valve") {
        let harness = Harness::start().await;
        let mut valve = harness.connected(&hello).await;
        valve.subscribe("down/#", Qos::AtLeastOnce).await;
        valve.farewell().await;
        let mut writer = writer(&harness, "two").await;
        harness.change(set_policy(ACME, "one", &[(ALLOW, PUBLISH, "alarms")]));
        let mut valve = harness.connected(&hello).await;
        // A further wrong policy does not end the connection either.
        for topic in ["up", "alarms"] {
            valve.expect_nothing().await;
            for qos in [Qos::AtMostOnce, Qos::AtLeastOnce] {
                writer.publish_message(message("down/x", "no", qos)).await;
            }
            valve.expect_nothing().await;
            harness.change(set_policy(ACME, "one", &[(ALLOW, PUBLISH, topic)]));
        }
        harness.change(set_policy(ACME, "one", &[(ALLOW, SUBSCRIBE, "down/#")]));
        writer.publish_acknowledged("down/x", "online").await;
        assert_eq!(valve.receive_payload().await, "online");
        valve.farewell().await;
        writer.publish_acknowledged("down/x", "queued").await;
        let mut valve = harness.connected(&hello).await;
        assert_eq!(valve.receive_payload().await, "queued");
        harness.stop().await;
    }
}

const JOBS: &str = "$share/g/jobs";

/// A member of a group whose session has resumed under a policy that denies its subscription.
async fn denied_member(harness: &Harness, hello: &Hello) -> Device {
    let mut member = harness.connected(hello).await;
    member.subscribe(JOBS, Qos::AtLeastOnce).await;
    harness.change(set_policy(ACME, "one", &[(ALLOW, PUBLISH, "alarms")]));
    while member.next_or_end().await.is_some() {}
    let mut member = harness.connected(hello).await;
    member.expect_nothing().await;
    member
}

#[tokio::test(start_paused = true)]
async fn a_denied_member_takes_nothing_from_the_others_and_shares_again_when_it_is_allowed() {
    for hello in Hello::of_every_kept_kind(ACME, "denied") {
        let harness = Harness::start().await;
        let mut other = harness
            .connected(&Hello::persistent(ACME, "other").by("two"))
            .await;
        other.subscribe(JOBS, Qos::AtLeastOnce).await;
        let mut writer = writer(&harness, "two").await;
        let mut member = denied_member(&harness, &hello).await;
        for qos in [Qos::AtMostOnce, Qos::AtLeastOnce] {
            for job in ["1", "2", "3", "4"] {
                writer.publish_message(message("jobs", job, qos)).await;
                assert_eq!(other.receive_payload().await, job);
            }
            // A further wrong policy changes nothing.
            harness.change(set_policy(ACME, "one", &[(ALLOW, PUBLISH, "up")]));
            member.expect_nothing().await;
        }
        harness.change(set_policy(ACME, "one", &[(ALLOW, SUBSCRIBE, "jobs")]));
        member.expect_nothing().await;
        for _ in 0..2 {
            writer.publish_acknowledged("jobs", "shared").await;
        }
        for receiver in [&mut member, &mut other] {
            assert_eq!(receiver.receive_payload().await, "shared");
        }
        assert_eq!(denied(&harness), 0);
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn messages_wait_for_the_only_member_until_it_is_allowed_again() {
    for is_online_then in [true, false] {
        let (harness, hello) = (Harness::start().await, Hello::persistent(ACME, "denied"));
        let mut writer = writer(&harness, "two").await;
        denied_member(&harness, &hello).await.farewell().await;
        let mut member = harness.connected(&hello).await;
        writer.publish_acknowledged("jobs", "waiting").await;
        member.expect_nothing().await;
        let allow = || harness.change(set_policy(ACME, "one", &[(ALLOW, SUBSCRIBE, "jobs")]));
        if is_online_then {
            allow();
        } else {
            member.farewell().await;
            allow();
            member = harness.connected(&hello).await;
        }
        assert_eq!(member.receive_payload().await, "waiting");
        // Only a member whose route is not paused gets QoS 0.
        writer
            .publish_message(message("jobs", "live", Qos::AtMostOnce))
            .await;
        assert_eq!(member.receive_payload().await, "live");
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_paused_subscription_can_be_given_up() {
    let harness = Harness::start().await;
    let mut member = denied_member(&harness, &Hello::persistent(ACME, "denied")).await;
    assert_eq!(member.unsubscribe(JOBS).await, [ReasonCode::Success]);
    harness.change(set_policy(ACME, "one", &[(ALLOW, SUBSCRIBE, "jobs")]));
    member.expect_nothing().await;
    assert_eq!(harness.routes(ACME).await, 0);
}

#[tokio::test(start_paused = true)]
async fn what_a_denied_member_is_given_while_it_connects_goes_to_the_others() {
    const COUNT: u16 = 60;
    let harness = Harness::start().await.unhurried();
    let hello = Hello::persistent(ACME, "denied");
    let mut member = harness.connected(&hello).await;
    member.subscribe(JOBS, Qos::AtLeastOnce).await;
    member.farewell().await;
    let mut other = harness
        .connected(&Hello::persistent(ACME, "other").by("two"))
        .await;
    other.subscribe(JOBS, Qos::AtLeastOnce).await;
    let mut writer = writer(&harness, "two").await;
    harness.change(set_policy(ACME, "one", &[(ALLOW, PUBLISH, "alarms")]));
    // Its CONNACK comes before the pause is stored.
    let mut member = harness.connected(&hello).await;
    for number in 1..=COUNT {
        writer
            .publish("jobs", "job", Qos::AtLeastOnce, number)
            .await;
    }
    other.receive_all(COUNT.into()).await;
    assert_eq!(member.ended_with().await, ReasonCode::NotAuthorized);
    harness.connected(&hello).await.expect_nothing().await;
    assert_eq!(denied(&harness), 0);
}

#[tokio::test(start_paused = true)]
async fn a_deny_rule_for_the_writer_takes_no_acknowledged_message_back() {
    for hello in Hello::of_every_kept_kind(ACME, "reader") {
        let harness = Harness::start().await;
        let mut reader = harness.connected(&hello).await;
        reader.subscribe("a/#", Qos::ExactlyOnce).await;
        reader.farewell().await;
        let mut writer = writer(&harness, "two").await;
        for topic in ["a/x", "a/y"] {
            for qos in [Qos::AtLeastOnce, Qos::ExactlyOnce] {
                writer.publish_message(message(topic, topic, qos)).await;
            }
        }
        let statements = [(ALLOW, PUBLISH, "#"), (DENY, PUBLISH, "a/x")];
        harness.change(set_policy(ACME, "two", &statements));
        let mut reader = harness.connected(&hello).await;
        let received = reader.receive_all(4).await;
        let payloads = Vec::from_iter(received.into_iter().map(|publish| publish.payload));
        assert_eq!(payloads, ["a/x", "a/x", "a/y", "a/y"]);
        reader.expect_nothing().await;
        assert_eq!(denied(&harness), 0);
        writer.farewell().await;
        harness.stop().await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_change_of_another_tenant_makes_no_delivery_read_the_disk() {
    let harness = Harness::start().await;
    let disk = harness.held().upgrade().unwrap();
    let mut reader = harness.connected(&Hello::persistent(ACME, "reader")).await;
    reader.subscribe("a", Qos::AtLeastOnce).await;
    let mut writer = writer(&harness, "two").await;
    let mut reads_of_a_delivery = async || {
        let before = disk.reads();
        let queued = message("a", "x", Qos::AtLeastOnce);
        writer.publish_message(queued).await;
        reader.receive_all(1).await;
        disk.reads() - before
    };
    assert_ne!(reads_of_a_delivery().await, 0);
    harness.change(revoke(BETA, "two"));
    assert_eq!(reads_of_a_delivery().await, 0);
    harness.stop().await;
}

#[tokio::test(start_paused = true)]
async fn stored_messages_stay_while_the_rights_of_their_publisher_cannot_be_read() {
    for is_retained in [false, true] {
        let harness = Harness::start().await;
        let disk = harness.held().upgrade().unwrap();
        let hello = Hello::persistent(ACME, "reader");
        let mut reader = harness.connected(&hello).await;
        let mut writer = writer(&harness, "two").await;
        if is_retained {
            writer.retain("a", "kept").await;
            disk.fail_reads(true);
            let options = SubscriptionOptions::default();
            reader.send(&subscription("a", options, None)).await;
            while let Some(packet) = reader.next_or_end().await {
                assert!(!matches!(packet, Packet::Publish(_)), "{packet:?}");
            }
        } else {
            reader.subscribe("a", Qos::AtLeastOnce).await;
            disk.fail_reads(true);
            let queued = message("a", "kept", Qos::AtLeastOnce);
            writer.publish_message(queued).await;
            assert_eq!(reader.ended_with().await, ReasonCode::ServerBusy);
        }
        assert_eq!(denied(&harness), 0);
        disk.fail_reads(false);
        let mut reader = harness.connected(&hello).await;
        if is_retained {
            reader.subscribe("a", Qos::AtMostOnce).await;
        }
        assert_eq!(reader.receive_payload().await, "kept");
        harness.stop().await;
    }
}
