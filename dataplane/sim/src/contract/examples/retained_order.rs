//! Examples for the part of C3 about retained messages.

use super::*;

/// What a subscriber gets: which of the two messages, and with which QoS.
#[derive(Debug, Clone, Copy)]
enum Gets {
    Retained(Qos),
    Live(Qos),
}

fn old() -> Publish {
    Publish {
        retain: true,
        ..message(1, "a/b", AtLeastOnce)
    }
}

fn new() -> Publish {
    message(2, "a/b", AtLeastOnce)
}

fn deliver(builder: &mut HistoryBuilder, subscriber: Who, gets: Gets) {
    let (publish, qos, retain) = match gets {
        Gets::Retained(qos) => (old(), qos, true),
        Gets::Live(qos) => (new(), qos, false),
    };
    builder.deliver_with(subscriber, &publish, |delivery| {
        (delivery.qos, delivery.retain) = (qos, retain);
    });
}

/// A message is retained, a client subscribes, and another message is published.
fn subscribe_between(builder: &mut HistoryBuilder) -> Who {
    let publisher = builder.transient(1, 2);
    builder.publish(publisher, old());
    let subscriber = builder.open(1, 1);
    builder.subscribe(subscriber, "a/#", AtLeastOnce);
    builder.publish(publisher, new());
    subscriber
}

#[track_caller]
fn is_allowed(build: impl FnOnce(&mut HistoryBuilder)) {
    let report = judge(build);
    assert_eq!(report.verdict(), Verdict::Holds, "{report}");
}

#[test]
fn c3_a_retained_message_comes_before_a_newer_live_one_or_not_at_all() {
    use Gets::{Live, Retained};
    let getting = |all: &'static [Gets]| {
        move |builder: &mut HistoryBuilder| {
            let subscriber = subscribe_between(builder);
            for gets in all {
                deliver(builder, subscriber, *gets);
            }
            builder.quiet();
        }
    };
    is_allowed(getting(&[Retained(AtLeastOnce), Live(AtLeastOnce)]));
    is_allowed(getting(&[Live(AtLeastOnce)]));
    is_allowed(getting(&[Live(AtMostOnce), Retained(AtLeastOnce)]));
    for wrong in [
        &[Live(AtLeastOnce), Retained(AtLeastOnce)],
        &[Live(AtLeastOnce), Retained(AtMostOnce)],
        &[Live(AtMostOnce), Retained(AtMostOnce)],
    ] {
        breaks(Clause::InOrder, getting(wrong));
    }
}

#[test]
fn c3_a_retained_message_may_follow_a_newer_one_if_the_client_subscribes_again() {
    is_allowed(|builder| {
        let subscriber = subscribe_between(builder);
        deliver(builder, subscriber, Gets::Live(AtLeastOnce));
        builder.subscribe(subscriber, "+/b", AtLeastOnce);
        deliver(builder, subscriber, Gets::Retained(AtLeastOnce));
        builder.quiet();
    });
    breaks(Clause::InOrder, |builder| {
        let subscriber = subscribe_between(builder);
        deliver(builder, subscriber, Gets::Live(AtLeastOnce));
        builder.subscribe(subscriber, "other", AtLeastOnce);
        deliver(builder, subscriber, Gets::Retained(AtLeastOnce));
        builder.quiet();
    });
}

#[test]
fn c3_a_retained_message_that_an_earlier_connection_has_queued_may_come_late() {
    is_allowed(|builder| {
        let first = subscribe_between(builder);
        builder.close(first, End::Abrupt);
        let second = builder.connect((1, 1), persistent(NEVER), true);
        deliver(builder, second, Gets::Live(AtLeastOnce));
        deliver(builder, second, Gets::Retained(AtLeastOnce));
        builder.quiet();
    });
}
