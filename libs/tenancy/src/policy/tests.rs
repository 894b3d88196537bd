//! Decisions against an oracle that looks at every topic of a small world.

use std::sync::LazyLock;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::*;

/// Filters of up to three levels, and the topics that each matches by the words of MQTT 5, 4.7.
static FILTERS: LazyLock<Vec<(String, Vec<bool>)>> = LazyLock::new(|| {
    // One level that no filter names stands for all such; one more than filters have, for what `#`
    // takes in. The text of one empty level is among them, though no message has it: deciding as if one
    // had is simple, and strict.
    let topics = texts(&["a", "$s", "", "other"], 4);
    let mut filters = texts(&["a", "$s", "", "+", "#"], 3);
    filters.retain(|filter| topics::check(filter).is_ok());
    let matched = |filter: &String| topics.iter().map(|topic| matches(filter, topic)).collect();
    filters
        .iter()
        .map(|filter| (filter.clone(), matched(filter)))
        .collect()
});

pub(super) fn texts(levels: &[&str], count_max: usize) -> Vec<String> {
    let mut all = Vec::new();
    let mut longest: Vec<String> = levels.iter().map(ToString::to_string).collect();
    for _ in 0..count_max {
        all.extend_from_slice(&longest);
        let longer = longest
            .iter()
            .flat_map(|head| levels.iter().map(move |tail| format!("{head}/{tail}")));
        longest = longer.collect();
    }
    all
}

pub(super) fn matches(filter: &str, topic: &str) -> bool {
    fn match_levels(filter: &[&str], topic: &[&str]) -> bool {
        match (filter, topic) {
            (["#"], _) | ([], []) => true,
            (["+", filter @ ..], [_, topic @ ..]) => match_levels(filter, topic),
            ([one, filter @ ..], [other, topic @ ..]) => {
                one == other && match_levels(filter, topic)
            }
            ([], [_, ..]) | ([_, ..], []) => false,
        }
    }
    let levels = |text| str::split(text, '/').collect::<Vec<_>>();
    let is_hidden = topic.starts_with('$') && filter.starts_with(['+', '#']);
    !is_hidden && match_levels(&levels(filter), &levels(topic))
}

pub(super) fn statement(effect: Effect, topics: &[&str]) -> Statement {
    Statement {
        effect,
        actions: vec![Action::Publish, Action::Subscribe],
        topics: topics.iter().map(ToString::to_string).collect(),
    }
}

pub(super) fn policy(statements: Vec<Statement>) -> Policy {
    Policy::Statements(statements.try_into().unwrap())
}

/// What `sensor-7` may do as client `c-1`.
pub(super) fn may(policy: &Policy, action: Action, topics: &str) -> bool {
    policy.allows(
        action,
        &"sensor-7".parse().unwrap(),
        b"c-1",
        topics.as_bytes(),
    )
}

fn is_within(one: &[bool], other: &[bool]) -> bool {
    one.iter().zip(other).all(|(one, other)| !one || *other)
}

fn meet(one: &[bool], other: &[bool]) -> bool {
    one.iter().zip(other).any(|(one, other)| *one && *other)
}

#[test]
fn a_subscription_lies_within_an_allowed_filter_and_meets_no_denied_one() {
    for (filter, matched) in &*FILTERS {
        let allowing = policy(vec![statement(Effect::Allow, &[filter])]);
        let denying = |own| {
            policy(vec![
                statement(Effect::Deny, &[filter]),
                statement(Effect::Allow, &[own]),
            ])
        };
        for (asked, topics) in &*FILTERS {
            let is_allowed = may(&allowing, Action::Subscribe, asked);
            assert_eq!(
                is_allowed,
                is_within(topics, matched),
                "{asked} within {filter}"
            );
            let is_left = may(&denying(asked), Action::Subscribe, asked);
            assert_eq!(is_left, !meet(topics, matched), "{asked} beside {filter}");
        }
    }
}

proptest! {
    #[test]
    fn one_deny_outweighs_every_allow_in_any_order(
        given in vec((any::<bool>(), select(&**FILTERS)), 0..6),
        (asked, topics) in select(&**FILTERS),
    ) {
        let of = |allow: bool| given.iter().filter(move |(is_allow, _)| *is_allow == allow);
        let expected = of(true).any(|(_, (_, matched))| is_within(&topics, matched))
            && !of(false).any(|(_, (_, matched))| meet(&topics, matched));
        let mut statements: Vec<Statement> = given.iter().map(|(is_allow, (filter, _))| {
            let effect = if *is_allow { Effect::Allow } else { Effect::Deny };
            statement(effect, &[filter])
        }).collect();
        prop_assert_eq!(may(&policy(statements.clone()), Action::Subscribe, &asked), expected);
        statements.reverse();
        prop_assert_eq!(may(&policy(statements), Action::Subscribe, &asked), expected);
    }
}

/// Identifiers that no device should choose, and that one may.
const HOSTILE: [&[u8]; 7] = [b"#", b"+", b"a/b", b"/", b"a#", b"+/secret", b"a\0"];

#[test]
fn a_variable_is_one_level_or_lets_nothing_pass() {
    let allowed = ["v1/{username}/{client_id}/#"];
    let own = policy(vec![statement(Effect::Allow, &allowed)]);
    for (topics, expected) in [
        ("v1/sensor-7/c-1/up", true),
        ("v1/sensor-7/c-1/#", true),
        ("v1/sensor-7/c-2/up", false),
        ("v1/sensor-7/+/up", false),
        ("v1/{username}/{client_id}/up", false),
    ] {
        assert_eq!(may(&own, Action::Publish, topics), expected, "{topics}");
    }
    let denied = ["v1/{client_id}/secret"];
    let not_own = [
        statement(Effect::Allow, &["#"]),
        statement(Effect::Deny, &denied),
    ];
    let not_own = policy(not_own.to_vec());
    for client_id in HOSTILE {
        let may = |policy: &Policy, topics: &[u8]| {
            policy.allows(
                Action::Subscribe,
                &"sensor-7".parse().unwrap(),
                client_id,
                topics,
            )
        };
        let joined = [b"v1/sensor-7/", client_id, b"/up"].concat();
        for topics in [&b"v1/sensor-7/c-1/up"[..], b"v1/sensor-7/#", &joined] {
            assert!(!may(&own, topics), "{client_id:?}");
        }
        for topics in [&b"v1"[..], b"v1/c-1/secret", b"v1/a/b/secret", b"#"] {
            assert!(!may(&not_own, topics), "{client_id:?}");
        }
        assert!(may(&not_own, b"v2/c-1"));
    }
}

#[test]
fn a_user_name_that_is_no_level_lets_nothing_pass() {
    let own = policy(vec![statement(
        Effect::Allow,
        &["v1/{username}/#", "{username}/#"],
    )]);
    let not_own = policy(vec![
        statement(Effect::Allow, &["#"]),
        statement(Effect::Deny, &["v1/{username}/secret"]),
    ]);
    let may = |policy: &Policy, name: &str, topic: &str| {
        let (name, topic) = (name.parse().unwrap(), topic.as_bytes());
        let is_allowed = policy.allows(Action::Publish, &name, b"c-1", topic);
        let is_delivered = policy.allows_publisher(Action::Publish, Some(&name), topic);
        assert_eq!(is_allowed, is_delivered, "{name}");
        is_allowed
    };
    for name in [
        "auth0|5f7c",
        "Pump Station 4",
        "küche",
        "{client_id}",
        "$SYS",
    ] {
        assert!(may(&own, name, &format!("v1/{name}/up")), "{name}");
        assert!(!may(&own, name, "v1/c-1/up"), "{name}");
        assert!(may(&not_own, name, "v1/other/secret"), "{name}");
    }
    for name in ["#", "+", "site/1", "jane+iot@example.com"] {
        for topic in [&format!("v1/{name}/up"), "v1/other/up"] {
            assert!(
                !may(&own, name, topic) && !may(&not_own, name, topic),
                "{name}"
            );
        }
        assert!(may(&not_own, name, "v2/other"), "{name}");
    }
    assert!(may(&own, "SYS", "SYS/load") && !may(&own, "$SYS", "$SYS/load"));
}

proptest! {
    /// What is kept is judged as if the likeliest of the credential's devices had published it.
    #[test]
    fn a_kept_message_passes_if_any_device_could_have_published_it(
        given in vec((any::<bool>(), vec(select(&["a", "b", "{client_id}", "+"][..]), 1..4)), 0..5),
        topic in vec(select(&["a", "b", "c"][..]), 1..4),
    ) {
        let statements = given.iter().map(|(is_allow, levels)| {
            let effect = if *is_allow { Effect::Allow } else { Effect::Deny };
            statement(effect, &[&levels.join("/")])
        });
        let policy = policy(statements.collect());
        let (username, topic) = ("sensor-7".parse().unwrap(), topic.join("/").into_bytes());
        let may = |client_id: &[u8]| policy.allows(Action::Publish, &username, client_id, &topic);
        let kept = policy.allows_publisher(Action::Publish, Some(&username), &topic);
        let clients: [&[u8]; 4] = [b"a", b"b", b"c", b"another"];
        prop_assert_eq!(kept, clients.into_iter().any(may));
        prop_assert!(kept || !HOSTILE.into_iter().any(may));
    }

    #[test]
    fn without_a_credential_it_passes_if_a_device_of_any_name_could_have_published_it(
        given in vec((any::<bool>(), vec(select(&["a", "b", "{username}", "+"][..]), 1..4)), 0..5),
        topic in vec(select(&["a", "b", "c"][..]), 1..4),
    ) {
        let statements = given.iter().map(|(is_allow, levels)| {
            let effect = if *is_allow { Effect::Allow } else { Effect::Deny };
            statement(effect, &[&levels.join("/")])
        });
        let (policy, topic) = (policy(statements.collect()), topic.join("/").into_bytes());
        let may = |name: &str| policy.allows(Action::Publish, &name.parse().unwrap(), b"x", &topic);
        let kept = policy.allows_publisher(Action::Publish, None, &topic);
        prop_assert_eq!(kept, ["a", "b", "c", "another"].into_iter().any(may));
    }
}

#[test]
fn actions_stand_for_themselves() {
    let mut publishing = statement(Effect::Allow, &["a"]);
    publishing.actions = vec![Action::Publish];
    let publishing = policy(vec![publishing]);
    assert!(may(&publishing, Action::Publish, "a"));
    assert!(!may(&publishing, Action::Subscribe, "a"));
    for action in [Action::Publish, Action::Subscribe] {
        assert!(!may(&policy(Vec::new()), action, "a"), "nothing is allowed");
        assert!(may(&Policy::AllowAll, action, "$SYS/x"));
    }
}

#[test]
fn a_wide_action_includes_the_narrow_ones() {
    let narrow = [
        (Action::Publish, [Action::PublishRetained, Action::Will]),
        (
            Action::Subscribe,
            [Action::SubscribeShared, Action::SubscribeShared],
        ),
    ];
    let about = |effect, action| Statement {
        actions: vec![action],
        ..statement(effect, &["a"])
    };
    for (wide, narrow) in narrow {
        let all = policy(vec![about(Effect::Allow, wide)]);
        for narrow in narrow {
            assert!(may(&all, narrow, "a"));
            let only = policy(vec![about(Effect::Allow, narrow)]);
            assert!(may(&only, narrow, "a") && !may(&only, wide, "a"));
            let but = policy(vec![
                about(Effect::Allow, wide),
                about(Effect::Deny, narrow),
            ]);
            assert!(may(&but, wide, "a") && !may(&but, narrow, "a"));
        }
    }
}

#[test]
fn connecting_is_allowed_unless_it_is_denied() {
    let connect = |effect, topics: &[&str]| Statement {
        actions: vec![Action::Connect],
        ..statement(effect, topics)
    };
    assert!(Policy::AllowAll.allows_connect());
    assert!(policy(Vec::new()).allows_connect());
    assert!(policy(vec![connect(Effect::Allow, &[])]).allows_connect());
    assert!(!policy(vec![connect(Effect::Deny, &[])]).allows_connect());
    let mixed = Statement {
        actions: vec![Action::Connect, Action::Publish],
        ..connect(Effect::Deny, &[])
    };
    let refused = Statements::try_from(vec![mixed]);
    assert_eq!(refused, Err(PolicyError::ConnectAlone { statement: 0 }));
}

#[test]
fn no_client_identifier_opens_the_topics_of_the_server() {
    let (own, username) = (
        policy(vec![statement(Effect::Allow, &["{client_id}/#"])]),
        "x".parse().unwrap(),
    );
    for (client_id, expected) in [("pump", true), ("$SYS", false)] {
        let topic = format!("{client_id}/events");
        let is_allowed = own.allows(
            Action::Publish,
            &username,
            client_id.as_bytes(),
            topic.as_bytes(),
        );
        assert_eq!(is_allowed, expected, "{client_id}");
    }
}

#[test]
fn a_policy_binds_the_client_identifier() {
    let connect = |effect, topics: &[&str]| Statement {
        actions: vec![Action::Connect],
        ..statement(effect, topics)
    };
    let bound = policy(vec![
        connect(
            Effect::Allow,
            &["{username}", "{username}/+", "{label.serial}"],
        ),
        connect(Effect::Deny, &["{username}/admin"]),
    ]);
    assert!(bound.allows_connect());
    let only_denying = policy(vec![connect(Effect::Deny, &["other"])]);
    let username = "pump".parse().unwrap();
    for (client_id, if_bound, if_denying) in [
        ("pump", true, true),
        ("pump/left", true, true),
        ("pump/admin", false, true),
        ("other", false, false),
        ("{label.serial}", false, true),
        ("", false, true),
        ("#", false, false),
    ] {
        let may = |of: &Policy| of.allows(Action::Connect, &username, client_id.as_bytes(), b"");
        assert_eq!(
            (may(&bound), may(&only_denying)),
            (if_bound, if_denying),
            "{client_id}"
        );
    }
}

#[test]
fn a_shared_policy_allows_nothing_until_it_is_resolved() {
    let id = ObjectId::from_bytes([3; 16]);
    let shared = Policy::Shared(id);
    assert!(!may(&shared, Action::Publish, "a") && !shared.allows_connect());
    let all = policy(vec![statement(Effect::Allow, &["#"])]);
    let Policy::Statements(statements) = &all else {
        panic!("it has statements");
    };
    let found = |asked| (asked == id).then(|| statements.clone());
    assert_eq!(shared.resolved(found), all);
    assert_eq!(shared.resolved(|_| None), policy(Vec::new()));
    let wire = format!(r#"{{"shared":"{id}"}}"#);
    assert_eq!(serde_json::to_string(&shared).unwrap(), wire);
    assert_eq!(serde_json::from_str::<Policy>(&wire).unwrap(), shared);
}

#[test]
fn the_wire_form_is_golden() {
    let golden = concat!(
        r#"{"statements":[{"effect":"allow","actions":["publish","subscribe"],"#,
        r#""topics":["v1/{username}/#"]},{"effect":"deny","actions":["subscribe"],"topics":["x"]}]}"#
    );
    let read: Policy = serde_json::from_str(golden).unwrap();
    assert_eq!(serde_json::to_string(&read).unwrap(), golden);
    assert_eq!(
        serde_json::to_string(&Policy::AllowAll).unwrap(),
        r#""allow_all""#
    );
    for unknown in [
        r#""deny_all""#,
        r#"{"statements":null}"#,
        r#"{"statements":[{"effect":"allow","actions":["connect","will"],"topics":["x"]}]}"#,
        r#"{"statements":[{"effect":"allow","actions":["publish"],"topics":["x"],"max_qos":1}]}"#,
        r#"{"statements":[{"effect":"allow","actions":["publish"],"topics":["x#"]}]}"#,
    ] {
        assert!(
            serde_json::from_str::<Policy>(unknown).is_err(),
            "{unknown}"
        );
    }
}

#[test]
fn statements_have_their_form_and_bounds() {
    let allow = |topics: &[&str]| statement(Effect::Allow, topics);
    let refused = |statements: Vec<Statement>| Statements::try_from(statements).unwrap_err();
    for (topic, fault) in [
        ("", TopicFault::Empty),
        ("a\0", TopicFault::Nul),
        ("#/a", TopicFault::Wildcard),
        ("a#", TopicFault::Wildcard),
        ("a/b+", TopicFault::Wildcard),
        ("{user}", TopicFault::Variable),
        ("a/x-{username}", TopicFault::Variable),
        ("$share/g/a", TopicFault::Shared),
        ("$oshare/g/a", TopicFault::Shared),
    ] {
        let refused = refused(vec![allow(&["a"]), allow(&["b", topic])]);
        let (statement, at) = (1, 1);
        let expected = PolicyError::Topic {
            statement,
            topic: at,
            fault,
        };
        assert_eq!(refused, expected, "{topic}");
    }
    let silent = Statement {
        actions: Vec::new(),
        ..allow(&["a"])
    };
    assert_eq!(
        refused(vec![silent]),
        PolicyError::NoAction { statement: 0 }
    );
    for count in [0, Statements::TOPICS_MAX + 1] {
        let statement = 0;
        assert_eq!(
            refused(vec![allow(&vec!["a"; count])]),
            PolicyError::TopicCount { statement, count }
        );
    }
    let count = Statements::COUNT_MAX + 1;
    assert_eq!(
        refused(vec![allow(&["a"]); count]),
        PolicyError::Count { count }
    );
    let around = serde_json::to_string(&[allow(&["a"])]).unwrap().len() - 1;
    let longest = "a".repeat(Statements::JSON_BYTES_MAX - around);
    assert!(Statements::try_from(vec![allow(&[&longest])]).is_ok());
    let bytes = Statements::JSON_BYTES_MAX + 1;
    assert_eq!(
        refused(vec![allow(&[&format!("{longest}a")])]),
        PolicyError::Size { bytes }
    );
}

/// Whether `sensor-7` may have a subscription whose messages are filtered.
fn may_filtered(policy: &Policy, client_id: &str, filter: &str) -> bool {
    let username = "sensor-7".parse().unwrap();
    let verdict = policy.judge_filtered(&username, client_id.as_bytes(), filter.as_bytes());
    verdict.is_allowed()
}

#[test]
fn a_filtered_subscription_needs_one_topic_that_is_allowed_and_not_denied() {
    // Every seventh filter, because there are three to combine.
    let some = |first| FILTERS.iter().skip(first).step_by(7);
    for (at, (allowed, of_allowed)) in FILTERS.iter().enumerate() {
        for (denied, of_denied) in some(at % 7) {
            let policy = policy(vec![
                statement(Effect::Allow, &[allowed]),
                statement(Effect::Deny, &[denied]),
            ]);
            for (asked, topics) in some(at / 7 % 7) {
                let mut each = topics.iter().zip(of_allowed).zip(of_denied);
                let gets_one = each.any(|((asked, allowed), denied)| *asked && *allowed && !denied);
                let is_granted = may_filtered(&policy, "c-1", asked);
                assert_eq!(
                    is_granted, gets_one,
                    "{asked} in {allowed} but not {denied}"
                );
            }
        }
    }
}

#[test]
fn a_filtered_subscription_gets_nothing_through_a_variable_that_is_no_level() {
    let own = policy(vec![statement(Effect::Allow, &["a/{client_id}/#"])]);
    for filter in ["#", "a/+/b", "+/+"] {
        assert!(may_filtered(&own, "c-1", filter), "{filter}");
        assert!(!may_filtered(&own, "c/1", filter), "{filter}");
    }
    assert!(!may_filtered(&own, "c-1", "a/c-2/#"));
}
