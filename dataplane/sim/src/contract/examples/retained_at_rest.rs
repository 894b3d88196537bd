//! Examples for the part of C5 about what a subscriber ends up with.

use super::*;

/// What a subscriber gets: the number of a message, and how.
#[derive(Debug, Clone, Copy)]
enum Gets {
    Retained(u64),
    Live(u64),
}

use Gets::{Live, Retained};

const CLAUSE: Clause = Clause::RetainedIsARegister;

fn value(number: u64) -> Publish {
    Publish {
        retain: true,
        ..message(number, "a/b", AtLeastOnce)
    }
}

/// A writer retains two values. A client subscribes before they are acknowledged, and gets these messages.
fn subscribe_meanwhile(builder: &mut HistoryBuilder, writers: [Who; 2], all: &[Gets]) -> Who {
    let subscriber = builder.transient(1, 1);
    builder.send(writers[0], value(1));
    builder.send(writers[1], value(2));
    builder.subscribe(subscriber, "a/#", AtLeastOnce);
    builder.acked(writers[0], 1);
    builder.acked(writers[1], 2);
    for gets in all {
        let (Retained(number) | Live(number)) = *gets;
        builder.deliver_with(subscriber, &value(number), |it| {
            it.retain = matches!(gets, Retained(_));
        });
    }
    subscriber
}

fn getting(all: &'static [Gets]) -> impl FnOnce(&mut HistoryBuilder) {
    move |builder| {
        let writer = builder.transient(1, 2);
        subscribe_meanwhile(builder, [writer; 2], all);
        builder.quiet();
    }
}

#[test]
fn c5_a_subscriber_ends_up_with_the_retained_message() {
    keeps(CLAUSE, getting(&[Retained(2)]));
    keeps(CLAUSE, getting(&[Retained(1), Live(2)]));
    keeps(CLAUSE, getting(&[Retained(2), Live(1), Live(2)]));
    breaks(CLAUSE, getting(&[]));
    breaks(CLAUSE, getting(&[Retained(1)]));
    breaks(CLAUSE, getting(&[Live(2), Retained(1)]));
    breaks(CLAUSE, getting(&[Retained(2), Live(1)]));
}

#[test]
fn c5_nothing_is_due_with_two_writers_or_after_the_end_of_the_connection() {
    let two_writers = judge(|builder| {
        let writers = [2, 3].map(|client| builder.transient(1, client));
        subscribe_meanwhile(builder, writers, &[Retained(1)]);
        builder.quiet();
    });
    let closed = judge(|builder| {
        let writer = builder.transient(1, 2);
        let subscriber = subscribe_meanwhile(builder, [writer; 2], &[Retained(1)]);
        builder.close(subscriber, End::Abrupt);
        builder.quiet();
    });
    for report in [two_writers, closed] {
        assert_eq!(
            (report.verdict(), report.judged(CLAUSE)),
            (Verdict::Holds, 0),
            "{report}"
        );
    }
}

#[test]
fn c5_a_message_in_transit_for_an_ended_subscription_may_come_last() {
    keeps(CLAUSE, |builder| {
        let (writer, subscriber) = (builder.transient(1, 2), builder.transient(1, 1));
        builder.subscribe(subscriber, "a/b", AtLeastOnce);
        builder.send(writer, value(1));
        builder.unsubscribe(subscriber, "a/b");
        builder.send(writer, value(2));
        builder.subscribe(subscriber, "a/b", AtLeastOnce);
        builder.deliver_with(subscriber, &value(2), |it| it.retain = true);
        builder.deliver(subscriber, &value(1));
        builder.acked(writer, 1);
        builder.acked(writer, 2);
        builder.quiet();
    });
}
