//! The checker accepts histories of a correct service, and finds the error of each mutant.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::{Config, TestRunner};
use tessera_mqtt::Qos;

use super::model::{Model, Mutant, Op};
use super::{Clause, Micros, Report, Rules, Verdict, check};

const RULES: Rules = Rules {
    clock_slack: Micros(10_000),
    session_expiry_late: Micros::from_seconds(5),
    will_grace: Micros(0),
    will_late: Micros::from_seconds(10),
    takeover_flush: Micros(0),
    held_back: Micros(0),
};
const FILTERS: [&str; 7] = [
    "a/b",
    "a/+",
    "a/#",
    "#",
    "will",
    "$share/g/s/#",
    "$share/h/s/#",
];
const TOPICS: [&str; 5] = ["a/b", "a/c", "b", "s/a", "s/b"];
/// Topics of retained messages.
const RETAINED: [&str; 2] = ["a/r", "r"];
/// Number of steps in one history of a mutant.
const OPS: usize = 200;
/// The error of a mutant must be found in one of this many histories.
const HISTORIES_MAX: u32 = 200;

fn key() -> impl Strategy<Value = (u16, u32)> {
    (1..=2_u16, 1..=4_u32)
}

fn qos() -> impl Strategy<Value = Qos> {
    prop::sample::select(vec![Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce])
}

fn op() -> impl Strategy<Value = Op> {
    let connect = (
        key(),
        prop::bool::weighted(0.2),
        any::<bool>(),
        any::<bool>(),
    );
    let connect = connect.prop_map(|(key, clean, persistent, will)| Op::Connect {
        key,
        clean: clean || !persistent,
        persistent,
        will,
    });
    let end = (key(), any::<bool>()).prop_map(|(key, is_normal)| Op::End { key, is_normal });
    let filter = prop::sample::select(FILTERS.to_vec());
    let subscribe = (key(), filter.clone(), qos()).prop_map(|(key, filter, qos)| Op::Subscribe {
        key,
        filter,
        qos,
    });
    let unsubscribe = (key(), filter).prop_map(|(key, filter)| Op::Unsubscribe { key, filter });
    let publish = (
        key(),
        prop::sample::select(TOPICS.to_vec()),
        qos(),
        prop::bool::weighted(0.2),
        1..=3_u8,
    );
    let publish = publish.prop_map(|(key, topic, qos, expires, times)| Op::Publish {
        key,
        topic,
        qos,
        retain: false,
        is_empty: false,
        expires,
        times,
    });
    let retained = || prop::sample::select(RETAINED.to_vec());
    let retain = (
        key(),
        retained(),
        qos(),
        prop::bool::weighted(0.3),
        prop::bool::weighted(0.2),
    );
    let retain = retain.prop_map(|(key, topic, qos, is_empty, expires)| Op::Publish {
        key,
        topic,
        qos,
        retain: true,
        is_empty,
        expires,
        times: 1,
    });
    let read = (1..=2_u16, retained()).prop_map(|(tenant, topic)| Op::Read { tenant, topic });
    prop_oneof![
        4 => connect,
        2 => end,
        5 => subscribe,
        1 => unsubscribe,
        12 => publish,
        3 => retain,
        3 => read,
        2 => (1..=9_u64).prop_map(|seconds| Op::Wait { seconds }),
        1 => Just(Op::Crash),
        1 => Just(Op::Quiet),
    ]
}

fn judge(mutant: Option<Mutant>, ops: &[Op]) -> Report {
    check(&Model::new(mutant).run(ops), &RULES)
}

proptest! {
    #![proptest_config(Config { cases: 100, failure_persistence: None, ..Config::default() })]

    #[test]
    fn a_correct_service_passes(ops in vec(op(), 1..200)) {
        let report = judge(None, &ops);
        prop_assert_eq!(report.offences().count(), 0, "{}", report);
        let undecided = report.clauses.iter().find(|clause| clause.undecided.is_some());
        prop_assert_eq!(undecided, None);
    }
}

#[test]
fn a_member_gets_the_messages_of_one_that_left_at_its_own_qos() {
    let (leaving, staying) = ((1, 1), (1, 2));
    let connect = |key, persistent: bool| Op::Connect {
        key,
        clean: !persistent,
        persistent,
        will: false,
    };
    let join = |key, qos| Op::Subscribe {
        key,
        filter: "$share/g/s/#",
        qos,
    };
    let ops = [
        connect(leaving, true),
        join(leaving, Qos::AtLeastOnce),
        Op::Crash,
        connect(staying, false),
        Op::Publish {
            key: staying,
            topic: "s/a",
            qos: Qos::AtLeastOnce,
            retain: false,
            is_empty: false,
            expires: false,
            times: 1,
        },
        join(staying, Qos::AtMostOnce),
        connect(leaving, false),
    ];
    let report = judge(None, &ops);
    assert_eq!(report.judged(Clause::DeliveryHasACause), 1, "{report}");
    assert_eq!(report.offences().count(), 0, "{report}");
}

/// The clauses that a mutant may break.
const MUTANTS: [(Mutant, &[Clause]); 13] = [
    (
        Mutant::LosesAMessage,
        &[
            Clause::AcknowledgedIsDelivered,
            Clause::SubscriptionsTakeEffect,
            Clause::WillsFireOnce,
        ],
    ),
    (
        Mutant::DuplicatesQos2,
        &[Clause::ExactlyOnce, Clause::WillsFireOnce],
    ),
    (Mutant::Reorders, &[Clause::InOrder]),
    (Mutant::DeliversToAllTenants, &[Clause::DeliveryHasACause]),
    (
        Mutant::IgnoresUnsubscribe,
        &[Clause::SubscriptionsTakeEffect],
    ),
    (Mutant::LosesARetainedWrite, &[Clause::RetainedIsARegister]),
    (
        Mutant::SendsNoRetainedMessage,
        &[Clause::RetainedIsARegister],
    ),
    (Mutant::DuplicatesAWill, &[Clause::WillsFireOnce]),
    (Mutant::LosesAWill, &[Clause::WillsFireOnce]),
    (Mutant::DeliversExpired, &[Clause::ExpiredIsNotDelivered]),
    (Mutant::ServesTheFormerOwner, &[Clause::OneOwner]),
    (
        Mutant::LosesASession,
        &[
            Clause::AcknowledgedIsDelivered,
            Clause::WillsFireOnce,
            Clause::SubscriptionsTakeEffect,
        ],
    ),
    (
        Mutant::DeliversToAllMembers,
        &[Clause::SubscriptionsTakeEffect, Clause::ExactlyOnce],
    ),
];

#[test]
fn the_error_of_every_mutant_is_found_by_the_right_clause() {
    for (mutant, clauses) in MUTANTS {
        let mut runner = TestRunner::deterministic();
        let mut reports = (0..HISTORIES_MAX).map(|_| {
            let ops = vec(op(), OPS).new_tree(&mut runner).unwrap().current();
            judge(Some(mutant), &ops)
        });
        let report = reports.find(|report| report.verdict() == Verdict::Broken);
        let report = report.unwrap_or_else(|| panic!("the checker did not find {mutant:?}"));
        let found = report.offences().map(|offence| offence.clause);
        let others: Vec<Clause> = found.filter(|clause| !clauses.contains(clause)).collect();
        assert_eq!(others, [], "{mutant:?}: {report}");
    }
}

#[test]
fn the_random_steps_give_every_clause_something_to_check() {
    let mut runner = TestRunner::deterministic();
    let mut judged = [0_u64; 9];
    for _ in 0..20 {
        let ops = vec(op(), OPS).new_tree(&mut runner).unwrap().current();
        let report = judge(None, &ops);
        // The model has no counters, so C10 is left out.
        for (sum, clause) in judged.iter_mut().zip(Clause::ALL) {
            *sum += report.judged(clause);
        }
    }
    assert!(judged.iter().all(|judged| *judged > 0), "{judged:?}");
}
