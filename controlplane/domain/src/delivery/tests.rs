//! Each test changes one fact of a case in which the message arrives.

use std::collections::BTreeMap;

use serde_json::json;
use tessera_tenancy::diagnosis::{
    BrokenConnection, ClientRights, FirstQueued, InspectedClient, Inspection, LastConnection,
    MatchingSubscription, RecentDrop, Sharing,
};
use tessera_tenancy::object::Ban;
use tessera_tenancy::{
    ClientState, LimitCode, LimitValues, MaximumQos, NodeId, Policy, Presence, QueueOverflow,
    RetainAvailable, TenantSettings,
};

use super::Verdict::{Delivered, NotDelivered, Queued, Shared, Unknown};
use super::*;
use crate::standing::Standing;

const NOW_MS: u64 = 1_000_000_000;
const MINUTE_MS: u64 = 60_000;

#[derive(Clone)]
struct Trial {
    question: Question,
    evidence: Evidence,
}

fn policy(effect: &str, action: &str, topic: &str) -> Policy {
    let topics: Vec<_> = Some(topic)
        .into_iter()
        .filter(|topic| !topic.is_empty())
        .collect();
    let mut statements = vec![json!({"effect": effect, "actions": [action], "topics": topics})];
    if effect == "deny" {
        statements
            .push(json!({"effect": "allow", "actions": ["publish", "subscribe"], "topics": ["#"]}));
    }
    serde_json::from_value(json!({"statements": statements})).unwrap()
}

fn ban(list: &str, value: &str) -> Ban {
    let ends = NOW_MS / 1_000 + 600;
    let ban =
        json!({"name": "floods", list: [value], "reason": "loops", "expires_at_seconds": ends});
    serde_json::from_value(ban).unwrap()
}

fn refused(minutes_ago: u64) -> RefusedLogin {
    RefusedLogin {
        at_ms: NOW_MS - minutes_ago * MINUTE_MS,
        address: "192.0.2.9".to_owned(),
        cause: "wrong_secret".to_owned(),
        explanation: "The password is wrong.".to_owned(),
    }
}

/// `backend` publishes to `plant/7/cmd`, and `pump` is connected with a persistent session and subscribed.
fn healthy() -> Trial {
    let client = InspectedClient {
        state: ClientState {
            client_id: "pump".to_owned(),
            username: Some("pumps".to_owned()),
            presence: Presence::Here {
                since_ms: NOW_MS - 5 * MINUTE_MS,
                protocol: "5".to_owned(),
                address: [192, 0, 2, 7].into(),
            },
            session_expiry_seconds: 3_600,
            subscriptions: 1,
            queued_messages: 0,
        },
        rights: Some(ClientRights {
            username: "pumps".parse().unwrap(),
            policy: Policy::AllowAll,
            token_policy: None,
            labels: BTreeMap::new(),
            claims: BTreeMap::new(),
        }),
        matching: vec![MatchingSubscription {
            filter: "plant/+/cmd".to_owned(),
            qos: 1,
            no_local: false,
            sharing: Sharing::Own,
        }],
        nearest: None,
        is_complete: true,
        queued_bytes: 0,
        is_window_full: false,
        is_outbox_full: false,
    };
    let inspection = Inspection {
        is_serving: true,
        client: Some(client),
        ..Inspection::default()
    };
    Trial {
        question: Question {
            topic: "plant/7/cmd".to_owned(),
            client_id: "pump".to_owned(),
            qos: 2,
            retain: false,
            publisher_client_id: None,
        },
        evidence: Evidence {
            now_ms: NOW_MS,
            tenant: TenantEvidence {
                slug: "acme".parse().unwrap(),
                standing: Standing::Active,
                settings: TenantSettings::default(),
                limits: LimitValues::UNSET,
                usage: BTreeMap::new(),
                full: None,
                bans: Vec::new(),
            },
            publisher: Some(Publisher {
                username: "backend".parse().unwrap(),
                policy: Policy::AllowAll,
                labels: BTreeMap::new(),
            }),
            refused: None,
            inspections: vec![inspection, Inspection::default()],
            nodes_missing: 0,
        },
    }
}

/// The client went offline ten minutes ago.
fn offline() -> Trial {
    healthy().with(|trial| {
        trial.client().state.presence = Presence::Offline {
            since_ms: Some(NOW_MS - 10 * MINUTE_MS),
            expires_ms: Some(NOW_MS + 50 * MINUTE_MS),
        };
    })
}

fn absent() -> Trial {
    healthy().with(|trial| trial.evidence.inspections[0].client = None)
}

impl Trial {
    fn with(&self, change: impl FnOnce(&mut Self)) -> Self {
        let mut changed = self.clone();
        change(&mut changed);
        changed
    }

    fn client(&mut self) -> &mut InspectedClient {
        self.evidence.inspections[0].client.as_mut().unwrap()
    }

    fn limit(&mut self, code: LimitCode, value: u64) {
        let limits = &mut self.evidence.tenant.limits;
        *limits = limits.clone().with(code, Some(value));
    }

    fn explained(&self) -> Explanation {
        explain_delivery(&self.question, &self.evidence)
    }

    fn finding(&self, name: &str) -> Finding {
        let mut checks = self.explained().checks.into_iter();
        checks.find(|check| check.name == name).unwrap().finding
    }

    #[track_caller]
    fn gives(&self, verdict: Verdict, cause: &str, part_of_summary: &str) {
        let explained = self.explained();
        let found = (explained.verdict, explained.cause.unwrap_or_default());
        assert_eq!(found, (verdict, cause), "{explained:#?}");
        assert!(
            explained.summary.contains(part_of_summary),
            "{explained:#?}"
        );
        let is_sentence = |check: &Check| check.finding.detail.ends_with('.');
        assert!(explained.checks.iter().all(is_sentence), "{explained:#?}");
    }
}

#[test]
fn a_healthy_case_passes_every_check() {
    let explained = healthy().explained();
    let expected =
        "Yes. `pump` is connected and subscribed, and would get the message now at QoS 1.";
    assert_eq!(
        (explained.verdict, &*explained.summary),
        (Delivered, expected)
    );
    assert!(
        explained
            .checks
            .iter()
            .all(|of| of.finding.weight == Weight::Passes)
    );
    assert!(
        explained
            .advice
            .contains("`tessera trace acme --client-id pump`")
    );
}

#[test]
fn a_name_that_a_shell_would_interpret_gets_into_no_command() {
    let explained = healthy()
        .with(|t| t.question.client_id = "x;\nrm".to_owned())
        .explained();
    assert!(explained.advice.contains("--client-id ID`"));
    assert!(explained.summary.contains("`x;\\nrm`"));
}

#[test]
fn a_tenant_that_is_not_served_comes_before_all_else() {
    for (standing, text) in [
        (Standing::Suspended, "is suspended"),
        (Standing::SuspendedByOwner, "by its organization"),
        (Standing::Stopped, "spend limit"),
    ] {
        absent()
            .with(|t| t.evidence.tenant.standing = standing)
            .gives(NotDelivered, "tenant", text);
    }
}

fn switch_log_off(trial: &mut Trial) {
    trial.evidence.tenant.settings.event_log = tessera_tenancy::EventLog::Off;
}

#[test]
fn a_message_that_the_tenant_never_accepts_is_named() {
    let to = |topic: &str| healthy().with(|t| t.question.topic = topic.to_owned());
    for (trial, text) in [
        (to("$SYS/x"), "reserved"),
        (to("$delayed/5/a"), "another broker"),
        (
            to("$SYS/events/dropped")
                .with(|t| t.evidence.publisher = None)
                .with(switch_log_off),
            "`event_log` is off",
        ),
        (to("$queue/a"), "only shared subscriptions"),
        (to("a\u{1}"), "control character"),
        (
            healthy().with(|t| t.limit(LimitCode::TopicLevelsMax, 2)),
            "3 levels, and the limit `topic_levels_max` is 2",
        ),
        (
            healthy().with(|t| t.limit(LimitCode::TopicBytesMax, 10)),
            "11 bytes",
        ),
        (
            healthy().with(|t| t.evidence.tenant.settings.maximum_qos = MaximumQos::AtLeastOnce),
            "above QoS 1",
        ),
    ] {
        trial.gives(NotDelivered, "message", text);
    }
    let without_retain =
        healthy().with(|t| t.evidence.tenant.settings.retain_available = RetainAvailable::No);
    without_retain.gives(Delivered, "", "Yes.");
    without_retain.with(|t| t.question.retain = true).gives(
        NotDelivered,
        "message",
        "`retain_available`",
    );
    to("$SYS/x")
        .with(|t| t.evidence.publisher = None)
        .gives(Delivered, "", "Yes.");
}

#[test]
fn the_publisher_is_judged_only_as_far_as_it_is_named() {
    healthy().with(|t| t.evidence.publisher = None).gives(
        Delivered,
        "",
        "This assumes that the publisher",
    );
    let by = |policy| healthy().with(|t| t.evidence.publisher.as_mut().unwrap().policy = policy);
    by(policy("allow", "publish", "plant/8/#")).gives(
        NotDelivered,
        "publisher",
        "nearest is `allow publish=plant/8/#`",
    );
    by(policy("deny", "publish", "+/7/#")).gives(
        NotDelivered,
        "publisher",
        "`deny publish=+/7/#` denies it",
    );
    by(policy("deny", "connect", "")).gives(NotDelivered, "publisher", "denies `connect`");
    let no_retained = by(policy("deny", "publish_retained", "#"));
    no_retained.gives(Delivered, "", "Yes.");
    no_retained.with(|t| t.question.retain = true).gives(
        NotDelivered,
        "publisher",
        "`deny publish_retained=#`",
    );
    let by_client_id = by(policy("allow", "publish", "plant/{client_id}/#"));
    by_client_id.gives(Unknown, "publisher", "depends on its client ID");
    let named =
        |id: &str| by_client_id.with(|t| t.question.publisher_client_id = Some(id.to_owned()));
    named("7").gives(Delivered, "", "Yes.");
    named("8").gives(NotDelivered, "publisher", "no statement allows it");
    healthy()
        .with(|t| t.evidence.tenant.bans.push(ban("usernames", "backend")))
        .gives(NotDelivered, "publisher", "`floods`");
}

#[test]
fn a_limit_that_is_reached_warns_and_one_of_the_past_is_only_mentioned() {
    let at = |used| {
        healthy().with(|t| {
            t.limit(LimitCode::PublishesPerSecond, 100);
            let usage = Usage { used, exceeded: 3 };
            t.evidence
                .tenant
                .usage
                .insert(LimitCode::PublishesPerSecond, usage);
        })
    };
    at(100).gives(Delivered, "limits", "`publishes_per_second` (100 of 100)");
    at(99).gives(Delivered, "", "Yes.");
    assert!(
        at(99)
            .finding("limits")
            .detail
            .ends_with("`publishes_per_second` (3 times).")
    );
}

#[test]
fn a_ban_is_found_by_identifier_user_name_or_last_address_while_it_lasts() {
    let banned =
        |trial: Trial, list, value| trial.with(|t| t.evidence.tenant.bans.push(ban(list, value)));
    let by_id = banned(absent(), "client_ids", "pump");
    by_id.gives(
        NotDelivered,
        "admission",
        "`floods` applies to it for another 10 minutes, with the reason `loops`",
    );
    by_id.with(|t| t.evidence.now_ms += 10 * MINUTE_MS).gives(
        NotDelivered,
        "connection",
        "not connected",
    );
    banned(offline(), "usernames", "pumps").gives(Queued, "admission", "`floods`");
    let by_address = banned(absent(), "addresses", "192.0.2.0/24");
    by_address.gives(NotDelivered, "connection", "not connected");
    let seen =
        by_address.with(|t| t.evidence.inspections[0].last_connection = Some(last_connection()));
    seen.gives(NotDelivered, "admission", "`floods`");
}

fn last_connection() -> LastConnection {
    LastConnection {
        ended_ms: NOW_MS - 3 * MINUTE_MS,
        username: Some("pumps".to_owned()),
        address: Some([192, 0, 2, 7].into()),
        cause: "keep_alive_timeout".to_owned(),
    }
}

#[test]
fn a_refused_login_counts_only_if_it_is_recent_and_the_client_was_not_connected_since() {
    let after = |trial: Trial, minutes| trial.with(|t| t.evidence.refused = Some(refused(minutes)));
    after(absent(), 2).gives(
        NotDelivered,
        "admission",
        "refused 2 minutes ago, with the cause `wrong_secret`",
    );
    assert_eq!(
        after(absent(), 2).explained().advice,
        "The password is wrong."
    );
    after(absent(), 180).gives(NotDelivered, "connection", "not connected");
    after(offline(), 2).gives(Queued, "admission", "`wrong_secret`");
    after(offline(), 11).gives(Queued, "connection", "offline for 10 minutes");
    after(healthy(), 2).gives(Delivered, "", "Yes.");
    let denied = offline()
        .with(|t| t.client().rights.as_mut().unwrap().policy = policy("deny", "connect", ""));
    denied.gives(Queued, "admission", "denies `connect`");
}

#[test]
fn a_client_that_is_away_is_told_from_one_whose_node_is_silent() {
    offline().gives(
        Queued,
        "connection",
        "offline for 10 minutes. Its session expires in 50 minutes.",
    );
    absent().gives(
        NotDelivered,
        "connection",
        "No earlier connection was found",
    );
    let unlogged = absent().with(switch_log_off);
    unlogged.gives(NotDelivered, "connection", "the setting `event_log` is off");
    let seen =
        absent().with(|t| t.evidence.inspections[0].last_connection = Some(last_connection()));
    seen.gives(
        NotDelivered,
        "connection",
        "ended 3 minutes ago, with the cause `keep_alive_timeout`",
    );
    let silent =
        absent().with(|t| (t.evidence.nodes_missing, t.evidence.refused) = (1, Some(refused(2))));
    silent.gives(Unknown, "connection", "may be connected");
    absent()
        .with(|t| t.evidence.inspections[0].is_serving = false)
        .gives(Unknown, "connection", "may be connected");
    let elsewhere =
        healthy().with(|t| t.client().state.presence = Presence::Elsewhere { node: NodeId(2) });
    elsewhere.gives(Unknown, "connection", "has not confirmed");
    let confirmed = elsewhere.with(|t| {
        t.evidence
            .inspections
            .extend(healthy().evidence.inspections);
    });
    confirmed.gives(Delivered, "", "Yes.");
}

#[test]
fn a_missing_subscription_is_claimed_only_if_all_were_examined() {
    let none = healthy().with(|t| t.client().matching.clear());
    none.gives(NotDelivered, "subscription", "has no subscriptions");
    let near = none.with(|t| t.client().nearest = Some("plant/7/Cmd".to_owned()));
    near.gives(
        NotDelivered,
        "subscription",
        "The nearest is `plant/7/Cmd`: level 3",
    );
    near.with(|t| t.client().is_complete = false)
        .gives(Unknown, "subscription", "Only some");
    let no_local = healthy().with(|t| t.client().matching[0].no_local = true);
    no_local.gives(Delivered, "", "Yes.");
    let own = no_local.with(|t| t.question.publisher_client_id = Some("pump".to_owned()));
    own.gives(NotDelivered, "subscription", "No Local");
}

#[test]
fn a_policy_or_token_that_denies_the_topic_is_the_cause_also_of_a_missing_subscription() {
    let narrow = || policy("allow", "subscribe", "plant/{client_id}/#");
    let denied = healthy().with(|t| t.client().rights.as_mut().unwrap().policy = narrow());
    denied.gives(
        NotDelivered,
        "reader",
        "The policy of `pumps` does not allow `pump` to read",
    );
    denied
        .with(|t| t.client().matching.clear())
        .gives(NotDelivered, "reader", "nearest is");
    let by_token =
        healthy().with(|t| t.client().rights.as_mut().unwrap().token_policy = Some(narrow()));
    by_token.gives(NotDelivered, "reader", "The token of");
    let unknown = offline().with(|t| t.client().rights = None);
    assert_eq!(unknown.finding("reader").weight.has_passed(), None);
}

#[test]
fn a_typo_comes_before_the_policy_that_denies_its_topic() {
    let typo = healthy().with(|t| {
        t.question.topic = "plant/7/Cmd".to_owned();
        t.client().matching.clear();
        t.client().nearest = Some("plant/7/cmd".to_owned());
        t.client().rights.as_mut().unwrap().policy = policy("allow", "subscribe", "plant/7/cmd");
    });
    typo.gives(NotDelivered, "subscription", "and case matters");
    assert!(typo.explained().advice.starts_with("Correct"));
    let refused = typo.with(|t| {
        t.evidence.publisher.as_mut().unwrap().policy = policy("allow", "publish", "plant/+/cmd");
    });
    refused.gives(NotDelivered, "publisher", "No. The topic nearly matches");
    assert!(refused.explained().advice.starts_with("Correct"));
    typo.with(|t| t.question.topic = "plant/7/firmware".to_owned())
        .gives(NotDelivered, "reader", "does not allow");
}

#[test]
fn the_values_of_variables_are_shown_and_a_missing_one_is_the_advice() {
    let line = |value: &str| BTreeMap::from([("line".to_owned(), value.to_owned())]);
    let reader = healthy().with(|t| {
        t.client().rights.as_mut().unwrap().policy =
            policy("allow", "subscribe", "plant/{claim.line}/#");
    });
    reader.gives(NotDelivered, "reader", "`{claim.line}` has no valid value");
    assert!(reader.explained().advice.starts_with("Give `{claim.line}`"));
    let on = |value| reader.with(|t| t.client().rights.as_mut().unwrap().claims = line(value));
    on("8").gives(NotDelivered, "reader", "`{claim.line}` is `8`");
    on("7").gives(Delivered, "", "Yes.");
    assert!(on("7").finding("reader").detail.contains("is `7`"));
    let publisher = |value| {
        healthy().with(|t| {
            let publisher = t.evidence.publisher.as_mut().unwrap();
            (publisher.policy, publisher.labels) = (
                policy("deny", "publish", "plant/{label.line}/cmd"),
                line(value),
            );
        })
    };
    publisher("8").gives(Delivered, "", "Yes.");
    publisher("7").gives(NotDelivered, "publisher", "`{label.line}` is `7`");
    publisher("+").gives(NotDelivered, "publisher", "has no valid value");
}

#[test]
fn a_group_promises_nothing_unless_the_client_is_its_only_member() {
    let shared = |trial: Trial, sharing| trial.with(|t| t.client().matching[0].sharing = sharing);
    shared(healthy(), Sharing::Members(1)).gives(Delivered, "", "Yes.");
    shared(healthy(), Sharing::Members(3)).gives(
        Shared,
        "group",
        "one of its 3 members. They take turns.",
    );
    shared(offline(), Sharing::Uncounted).gives(Shared, "group", "Connected members come first");
    let ordered = healthy().with(|t| t.client().matching[0].filter = "$oshare/g/#".to_owned());
    shared(ordered, Sharing::Members(2)).gives(Shared, "group", "of one publisher");
}

#[test]
fn qos_0_reaches_only_a_client_that_is_connected_and_reads() {
    offline()
        .with(|t| t.question.qos = 0)
        .gives(NotDelivered, "qos", "published at QoS 0");
    offline().with(|t| t.client().matching[0].qos = 0).gives(
        NotDelivered,
        "qos",
        "subscription has QoS 0",
    );
    let connected = healthy().with(|t| t.question.qos = 0);
    connected
        .with(|t| t.client().is_window_full = true)
        .gives(Delivered, "", "at QoS 0");
    connected.with(|t| t.client().is_outbox_full = true).gives(
        NotDelivered,
        "queue",
        "is not reading fast enough",
    );
}

#[test]
fn publishers_that_wait_are_told_whoever_has_the_full_queue() {
    let full = |trial: Trial, client: &str| {
        let fill = json!({"limit": "session_bytes", "value": 9, "usage": 9, "queue": {"session": client}, "when_full": "waits"});
        trial.with(|t| t.evidence.tenant.full = serde_json::from_value(fill).unwrap())
    };
    let own = full(offline(), "pump");
    own.gives(Queued, "limits", "Publishers are waiting");
    assert!(
        own.explained()
            .advice
            .contains("`tessera client delete acme pump`")
    );
    full(healthy(), "other").gives(Delivered, "limits", "that of the client `other`");
    full(offline(), "other").gives(Queued, "connection", "Publishers are waiting");
}

#[test]
fn a_full_queue_follows_the_setting() {
    healthy().with(|t| t.client().is_window_full = true).gives(
        Queued,
        "queue",
        "acknowledge earlier messages",
    );
    let full = offline().with(|t| {
        t.limit(LimitCode::QueueMessages, 5);
        t.client().state.queued_messages = 5;
    });
    full.gives(Queued, "queue", "publishers wait");
    let by = |overflow| full.with(|t| t.evidence.tenant.settings.queue_overflow = overflow);
    by(QueueOverflow::DropOldest).gives(Queued, "queue", "oldest messages are dropped");
    by(QueueOverflow::RefusePublisher).gives(NotDelivered, "queue", "publishers are refused");
    let newest = by(QueueOverflow::DropNewest);
    newest.gives(NotDelivered, "queue", "`queue_messages` is 5");
    let has_room = newest.with(|t| t.client().state.queued_messages = 4);
    has_room.gives(Queued, "connection", "offline");
    let nearly_full = has_room.with(|t| {
        t.limit(LimitCode::QueueBytes, 1_000);
        t.client().queued_bytes = 950;
    });
    nearly_full.gives(Unknown, "queue", "only 50 bytes left");
}

#[test]
fn a_late_subscriber_is_told_whether_a_message_is_retained() {
    let finding = absent().finding("retained");
    assert!(finding.detail.contains("no retained message") && finding.advice.is_some());
    let kept = absent().with(|t| t.evidence.inspections[0].is_retained = true);
    assert!(
        kept.finding("retained")
            .detail
            .contains("has a retained message")
    );
    let retaining = absent().with(|t| t.question.retain = true);
    assert!(
        retaining
            .finding("retained")
            .detail
            .contains("would be retained")
    );
}

#[test]
fn only_recent_drops_of_this_client_or_topic_warn() {
    let dropped = |is_refusal, client_id: Option<&str>, topic: Option<&str>, minutes: u64| {
        let drop = RecentDrop {
            at_ms: NOW_MS - minutes * MINUTE_MS,
            is_refusal,
            client_id: client_id.map(str::to_owned),
            topic: topic.map(str::to_owned),
            reason: "too_large".to_owned(),
            detail: "it is too large".to_owned(),
        };
        healthy().with(|t| t.evidence.inspections[1].drops.push(drop))
    };
    let (pump, other, topic) = (Some("pump"), Some("other"), Some("plant/7/cmd"));
    dropped(false, pump, None, 2).gives(
        Delivered,
        "drops",
        "for `pump` was dropped 2 minutes ago: it is too large.",
    );
    dropped(true, other, topic, 2).gives(
        Delivered,
        "drops",
        "on `plant/7/cmd` from `other` was refused",
    );
    for unrelated in [
        dropped(false, pump, topic, 61),
        dropped(false, pump, other, 2),
        dropped(false, other, topic, 2),
        dropped(false, None, None, 2),
        dropped(true, pump, None, 2),
    ] {
        unrelated.gives(Delivered, "", "Yes.");
    }
}

/// The client has lost a connection every second, on two nodes in turn. `pump` has just connected.
fn looping(client: &str, count: usize, change: impl Fn(&mut BrokenConnection)) -> Trial {
    healthy().with(|trial| {
        if let Presence::Here { since_ms, .. } = &mut trial.client().state.presence {
            *since_ms = NOW_MS;
        }
        for number in 0..count {
            let mut broken = BrokenConnection {
                client_id: client.to_owned(),
                username: "backend".to_owned(),
                ended_ms: NOW_MS - 1_000 * number as u64,
                lasted_seconds: 0,
                cause: "connection_lost".to_owned(),
                detail: "it ended".to_owned(),
                is_publish_refused: false,
                topic: None,
                unacknowledged: None,
            };
            change(&mut broken);
            trial.evidence.inspections[number % 2]
                .broken_connections
                .push(broken);
        }
    })
}

#[test]
fn a_publisher_that_loops_over_a_refused_message_is_named_until_it_stops() {
    let oversized = |of: &mut BrokenConnection| {
        (of.is_publish_refused, of.topic) = (true, Some("plant/7/cmd".to_owned()));
        of.detail = "it is too large".to_owned();
    };
    let camera = looping("camera", 3, oversized);
    camera.gives(NotDelivered, "publisher", "`camera` reconnects in a loop");
    let other_topic = camera.with(|t| t.question.topic = "plant/8/cmd".to_owned());
    other_topic.gives(
        Unknown,
        "publisher",
        "on `plant/7/cmd` is refused: it is too large.",
    );
    for unrelated in [
        looping("camera", 2, oversized),
        camera.with(|t| t.evidence.now_ms += MINUTE_MS),
        camera.with(|t| t.question.publisher_client_id = Some("other".to_owned())),
    ] {
        unrelated.gives(Delivered, "", "Yes.");
    }
    other_topic.with(|t| t.evidence.publisher = None).gives(
        Delivered,
        "publisher",
        "`camera` reconnects in a loop",
    );
    let itself =
        looping("pump", 3, oversized).with(|t| t.question.topic = "plant/8/cmd".to_owned());
    itself.gives(NotDelivered, "connection", "it is too large");
}

#[test]
fn a_receiver_that_disconnects_on_one_message_is_told_while_that_message_is_first() {
    let with_first = |sequence| {
        looping("pump", 3, |of| of.unacknowledged = Some(7)).with(|t| {
            t.evidence.inspections[0].first_queued = Some(FirstQueued {
                sequence,
                topic: "firmware".to_owned(),
                payload_bytes: 9_000,
            });
        })
    };
    with_first(7).gives(NotDelivered, "connection", "on `firmware` with 9000 bytes");
    with_first(8).gives(Delivered, "", "Yes.");
}

#[test]
fn other_loops_leave_no_plain_yes_until_a_connection_lasts() {
    let twins = looping("pump", 3, |of| of.cause = "taken_over".to_owned());
    twins.gives(Unknown, "connection", "`taken_over`");
    looping("pump", 5, |_| {}).gives(Unknown, "connection", "`connection_lost`");
    twins
        .with(|t| t.evidence.now_ms += 10_000)
        .gives(Delivered, "", "Yes.");
    looping("pump", 5, |of| of.lasted_seconds = 600).gives(Delivered, "", "Yes.");
}

#[test]
fn a_loss_is_in_the_summary_whatever_the_verdict_is() {
    let after = |trial: Trial, reason: &str| {
        trial.with(|t| {
            t.evidence.inspections[1].drops.push(RecentDrop {
                at_ms: NOW_MS,
                is_refusal: reason == "packet_too_large",
                client_id: Some("pump".to_owned()),
                topic: None,
                reason: reason.to_owned(),
                detail: reason.to_owned(),
            });
        })
    };
    after(absent(), "session_ended").gives(NotDelivered, "connection", "session_ended");
    after(offline(), "queue_full").gives(Queued, "queue", "`session_bytes`");
    after(healthy(), "packet_too_large").gives(Delivered, "drops", "packet_too_large");
    let filling = healthy().with(|t| {
        t.limit(LimitCode::QueueMessages, 10);
        t.client().state.queued_messages = 8;
    });
    filling.gives(Delivered, "queue", "nearly full");
}
