use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::policy::tests::{matches, may, policy, statement, texts};
use crate::policy::{Action, PolicyError, TopicFault};

const VARIABLES: [&str; 2] = ["{label.x}", "{claim.x}"];

fn named(value: Option<&str>) -> NamedValues {
    let value = value.map(|value| ("x".to_owned(), value.to_owned()));
    value.into_iter().collect()
}

/// Both variables have this value.
fn bound(policy: &Policy, value: Option<&str>) -> Policy {
    let (labels, claims) = (&named(value), &named(value));
    policy.clone().bound(VariableValues { labels, claims })
}

/// What the manual says of one topic, without the code that is tested.
fn is_meant_to_pass(filters: &[(bool, String)], value: Option<&str>, topic: &str) -> bool {
    let is_plain = |c: char| !"+#/{}".contains(c) && !c.is_control();
    let value = value.filter(|text| {
        !text.is_empty()
            && text.len() <= 128
            && !text.starts_with('$')
            && text.chars().all(is_plain)
    });
    let fits = |allows: bool, filter: &str| match (value, filter.find('{')) {
        (_, None) => matches(filter, topic),
        (Some(value), Some(_)) => {
            let literal = filter
                .replace(VARIABLES[0], value)
                .replace(VARIABLES[1], value);
            matches(&literal, topic)
        }
        (None, Some(at)) => !allows && matches(&format!("{}#", &filter[..at]), topic),
    };
    let any = |effect| {
        filters
            .iter()
            .any(|(allows, filter)| *allows == effect && fits(effect, filter))
    };
    any(true) && !any(false)
}

fn filters() -> impl Strategy<Value = Vec<(bool, String)>> {
    let level = select(&["a", "$s", "+", VARIABLES[0], VARIABLES[1]][..]);
    let filter = (vec(level, 1..3), select(&["", "/#"][..]));
    let filter = filter.prop_map(|(levels, end)| levels.join("/") + end);
    vec((prop::bool::weighted(0.7), filter), 1..4)
}

fn values() -> impl Strategy<Value = Option<String>> {
    let parts = [
        "a",
        "b",
        "+",
        "#",
        "/",
        "$s",
        "\0",
        "{username}",
        "{client_id}",
        "{label.x}",
    ];
    let composed = vec(select(parts.to_vec()), 0..3).prop_map(|parts| parts.concat());
    prop::option::weighted(
        0.9,
        prop_oneof![4 => composed, 1 => ".{1,4}", 1 => "b{127,130}"],
    )
}

proptest! {
    #[test]
    fn no_value_widens_a_policy(filters in filters(), value in values(), wanted in vec(0..7_usize, 1..4)) {
        let effect = |allows| if allows { Effect::Allow } else { Effect::Deny };
        let written = policy(filters.iter().map(|(allows, filter)| statement(effect(*allows), &[filter])).collect());
        let (value, username) = (value.as_deref(), "sensor-7".parse().unwrap());
        let policy = bound(&written, value);
        let own = value.filter(|text| !text.contains(['+', '#', '/'])).unwrap_or("b");
        let topics = texts(&["a", "$s", "sensor-7", VARIABLES[0], own], 3);
        for topic in &topics {
            let expected = is_meant_to_pass(&filters, value, topic);
            for action in [Action::Publish, Action::PublishRetained, Action::Will, Action::Subscribe] {
                prop_assert_eq!(may(&policy, action, topic), expected, "{:?} {}", action, topic);
            }
            let is_kept = policy.allows_publisher(Action::Publish, Some(&username), topic.as_bytes());
            prop_assert_eq!(is_kept, expected, "stored {}", topic);
            // A stored message whose token is forgotten is not lost.
            let forgotten = bound(&written.clone().for_any_claims(&["x"]), value);
            prop_assert!(!expected || forgotten.allows_publisher(Action::Publish, None, topic.as_bytes()), "{}", topic);
        }
        let levels = ["a", "$s", own, own, "+", "+", "#"];
        let end = wanted.iter().position(|at| levels[*at] == "#").map_or(wanted.len(), |at| at + 1);
        let filter = Vec::from_iter(wanted[..end].iter().map(|at| levels[*at])).join("/");
        let matched = topics.iter().filter(|topic| matches(&filter, topic));
        let passing = Vec::from_iter(matched.map(|topic| is_meant_to_pass(&filters, value, topic)));
        for action in [Action::Subscribe, Action::SubscribeShared] {
            prop_assert!(!may(&policy, action, &filter) || !passing.contains(&false), "{}", filter);
        }
        if policy.judge_filtered(&username, b"c-1", filter.as_bytes()).is_allowed() {
            // Its messages are checked one by one, so denials may leave it none.
            let allowing = Vec::from_iter(filters.iter().filter(|(allows, _)| *allows).cloned());
            let is_in_both = |topic: &String| matches(&filter, topic) && is_meant_to_pass(&allowing, value, topic);
            prop_assert!(topics.iter().any(is_in_both), "filtered {}", filter);
        }
    }
}

#[test]
fn a_variable_that_nobody_has_bound_allows_nothing_and_denies_all_from_its_level_on() {
    let unbound = policy(vec![
        statement(Effect::Allow, &["own/{label.x}", "all/#"]),
        statement(Effect::Deny, &["all/in/{claim.x}/secret"]),
    ]);
    for (topic, expected) in [
        ("own/{label.x}", false),
        ("own/", false),
        ("all/in/any/thing", false),
        ("all/out", true),
    ] {
        assert_eq!(may(&unbound, Action::Publish, topic), expected, "{topic}");
    }
}

#[test]
fn a_label_is_no_claim() {
    let written = policy(vec![statement(
        Effect::Allow,
        &["l/{label.x}", "c/{claim.x}"],
    )]);
    let values = named(Some("v"));
    let allowed = |policy: Policy| ["l/v", "c/v"].map(|topic| may(&policy, Action::Publish, topic));
    let of = |values| allowed(written.clone().bound(values));
    assert_eq!(of(VariableValues::of_labels(&values)), [true, false]);
    assert_eq!(of(VariableValues::of_claims(&values)), [false, true]);
    let for_any = |name: &str| allowed(written.clone().for_any_claims(&[name]));
    assert_eq!(for_any("x"), [false, true]);
    assert_eq!(for_any("y"), [false, false]);
}

#[test]
fn devices_share_the_statements_of_a_policy_without_variables() {
    let address = |policy: &Policy| match policy {
        Policy::Statements(statements) => statements.as_slice().as_ptr(),
        Policy::AllowAll | Policy::Shared(_) => panic!("it has statements"),
    };
    let shared = policy(vec![statement(Effect::Allow, &["v1.0/{username}/label.x"])]);
    assert_eq!(address(&bound(&shared, Some("v"))), address(&shared));
}

#[test]
fn a_variable_is_a_whole_level_with_a_possible_name() {
    let check = |filter: &str| Statements::try_from(vec![statement(Effect::Allow, &[filter])]);
    let longest = format!("{{label.{}}}", "a".repeat(Variable::NAME_LEN_MAX));
    for filter in ["{label.a.b_c-1}", "a/{claim.custom:Site}/#", &longest] {
        assert!(check(filter).unwrap().has_variables(), "{filter}");
    }
    let too_long = longest.replace('}', "a}");
    let wrong = [
        ("{label.}", TopicFault::LabelName),
        ("{label.Site}", TopicFault::LabelName),
        (too_long.as_str(), TopicFault::LabelName),
        ("{claim.a b}", TopicFault::ClaimName),
        ("{label}", TopicFault::Variable),
        ("{tag.a}", TopicFault::Variable),
        ("a{label.a}", TopicFault::Variable),
        ("{claim.a/b}", TopicFault::Variable),
        ("{label.a}{label.b}", TopicFault::Variable),
    ];
    for (filter, fault) in wrong {
        assert_eq!(
            check(filter),
            Err(PolicyError::Topic {
                statement: 0,
                topic: 0,
                fault
            }),
            "{filter}"
        );
    }
}
