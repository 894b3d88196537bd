//! Examples for copies that a node has held back, and for those that MQTT requires.

use super::*;

/// Messages 1 and 2 get no acknowledgement, and are sent again on the publisher's next connection. Message 3 follows them.
fn publish_again(builder: &mut HistoryBuilder, retain: bool) -> [Publish; 3] {
    let all = [1, 2, 3].map(|number| Publish {
        retain,
        ..message(number, "a/b", AtLeastOnce)
    });
    let first = builder.open(1, 2);
    for it in &all[..2] {
        builder.send(first, it.clone());
    }
    builder.close(first, End::Abrupt);
    let second = builder.connect((1, 2), persistent(NEVER), true);
    for it in &all[..2] {
        builder.publish(second, resent(it));
    }
    builder.publish(second, all[2].clone());
    all
}

fn subscriber(builder: &mut HistoryBuilder) -> Who {
    let subscriber = builder.open(1, 1);
    builder.subscribe(subscriber, "a/#", AtLeastOnce);
    subscriber
}

#[test]
fn c3_a_copy_follows_only_messages_from_before_its_last_publish() {
    let getting = |numbers: &'static [usize]| {
        move |builder: &mut HistoryBuilder| {
            let subscriber = subscriber(builder);
            let all = publish_again(builder, false);
            for number in numbers {
                builder.deliver(subscriber, &all[number - 1]);
            }
            builder.quiet();
        }
    };
    keeps(Clause::InOrder, getting(&[1, 2, 3]));
    keeps(Clause::InOrder, getting(&[1, 2, 1, 2, 3]));
    breaks(Clause::InOrder, getting(&[1, 2, 3, 1]));
    breaks(Clause::InOrder, getting(&[1, 2, 3, 2]));
}

#[test]
fn c3_the_next_connection_gets_unacknowledged_messages_again_with_dup_and_in_order() {
    let getting_again = |numbers: &'static [usize], dup: bool| {
        move |builder: &mut HistoryBuilder| {
            let first = subscriber(builder);
            let all = publish_again(builder, false);
            for it in &all {
                builder.deliver(first, it);
            }
            builder.close(first, End::Abrupt);
            let second = builder.connect((1, 1), persistent(NEVER), true);
            for number in numbers {
                builder.deliver_with(second, &all[number - 1], |it| it.dup = dup);
            }
            builder.quiet();
        }
    };
    keeps(Clause::InOrder, getting_again(&[1, 2, 3], true));
    breaks(Clause::InOrder, getting_again(&[2, 3, 1], true));
    breaks(Clause::InOrder, getting_again(&[1], false));
}

#[test]
fn c3_a_message_that_was_routed_between_two_subscriptions_may_come_later_if_it_was_sent_again() {
    let build = |unsubscribes: bool, is_sent_again: bool| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, publisher) = (builder.open(1, 1), builder.open(1, 2));
            let [one, two] = [1, 2].map(|number| message(number, "a/b", AtLeastOnce));
            builder.subscribe(subscriber, "a/b", AtLeastOnce);
            builder.send(publisher, one.clone());
            builder.send(publisher, two.clone());
            if unsubscribes {
                builder.unsubscribe(subscriber, "a/b");
                builder.subscribe(subscriber, "a/b", AtLeastOnce);
            }
            builder.deliver(subscriber, &two);
            if is_sent_again {
                builder.close(publisher, End::Abrupt);
                let publisher = builder.connect((1, 2), persistent(NEVER), true);
                builder.publish(publisher, resent(&one));
            }
            builder.deliver(subscriber, &one);
            builder.quiet();
        }
    };
    keeps(Clause::InOrder, build(true, true));
    breaks(Clause::InOrder, build(false, true));
    breaks(Clause::InOrder, build(true, false));
}

/// The client subscribes to `a/#` between messages 1 and 2, and gets 2 before the second PUBLISH of 1. That is allowed only
/// if its earlier subscription did not owe it the first copy of 1.
#[test]
fn c3_an_own_message_that_no_local_kept_back_may_come_later_if_it_was_sent_again() {
    let build = |no_local: bool, is_own: bool, is_sent_again: bool| {
        move |builder: &mut HistoryBuilder| {
            let mut receiver = builder.open(1, 1);
            let filters = vec![Subscription {
                filter: "a/b".into(),
                qos: AtLeastOnce,
                no_local,
                retain_as_published: false,
            }];
            builder.act(receiver, Act::Subscribe { packet: 9, filters });
            let granted = vec![Some(AtLeastOnce)];
            builder.act(receiver, Act::SubAck { packet: 9, granted });
            let publisher = if is_own { receiver } else { builder.open(1, 2) };
            let [one, two] = [1, 2].map(|number| message(number, "a/b", AtLeastOnce));
            builder.send(publisher, one.clone());
            builder.subscribe(receiver, "a/#", AtLeastOnce);
            builder.send(publisher, two.clone());
            builder.deliver(receiver, &two);
            if is_sent_again {
                builder.close(publisher, End::Abrupt);
                let next = builder.connect((1, publisher.client.0), persistent(NEVER), true);
                builder.publish(next, resent(&one));
                builder.publish(next, resent(&two));
                if is_own {
                    receiver = next;
                }
            }
            builder.deliver(receiver, &one);
            builder.deliver(receiver, &two);
            builder.quiet();
        }
    };
    keeps(Clause::InOrder, build(true, true, true));
    breaks(Clause::InOrder, build(false, true, true));
    breaks(Clause::InOrder, build(true, false, true));
    breaks(Clause::InOrder, build(true, true, false));
}

#[test]
fn c5_a_held_copy_does_not_replace_a_newer_retained_message() {
    let reading = |saw: u64| {
        move |builder: &mut HistoryBuilder| {
            publish_again(builder, true);
            let reader = builder.transient(1, 3);
            builder.read(reader, "a/b", Some(saw));
            builder.quiet();
        }
    };
    keeps(Clause::RetainedIsARegister, reading(3));
    breaks(Clause::RetainedIsARegister, reading(1));
}

#[test]
fn c7_a_subscribe_of_a_former_connection_takes_no_effect_after_an_unsuback() {
    breaks(Clause::SubscriptionsTakeEffect, |builder| {
        let first = builder.open(1, 1);
        let filters = vec![Subscription {
            filter: "a/b".into(),
            qos: AtLeastOnce,
            no_local: false,
            retain_as_published: false,
        }];
        builder.act(first, Act::Subscribe { packet: 9, filters });
        let second = builder.connect((1, 1), persistent(NEVER), true);
        builder.unsubscribe(second, "a/b");
        let (publisher, one) = (builder.transient(1, 2), message(1, "a/b", AtLeastOnce));
        builder.publish(publisher, one.clone());
        builder.deliver(second, &one);
        builder.quiet();
    });
}
