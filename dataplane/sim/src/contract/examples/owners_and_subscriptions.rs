//! Examples for C5 to C7.

use super::*;

fn retained(number: u64) -> Publish {
    Publish {
        retain: true,
        ..message(number, "r", AtLeastOnce)
    }
}

#[test]
fn c5_a_read_sees_the_last_write() {
    let clear = Publish {
        is_empty: true,
        ..retained(3)
    };
    let build = |saw: [Option<u64>; 2]| {
        let clear = clear.clone();
        move |builder: &mut HistoryBuilder| {
            let writer = builder.transient(1, 1);
            let reader = builder.transient(1, 2);
            builder.publish(writer, retained(1));
            builder.publish(writer, retained(2));
            builder.read(reader, "r", saw[0]);
            builder.publish(writer, clear);
            builder.read(reader, "r", saw[1]);
            builder.quiet();
        }
    };
    keeps(Clause::RetainedIsARegister, build([Some(2), None]));
    for wrong in [
        [Some(1), None],
        [None, None],
        [Some(2), Some(2)],
        [Some(7), None],
    ] {
        breaks(Clause::RetainedIsARegister, build(wrong));
    }
}

#[test]
fn c5_a_write_without_an_answer_may_take_effect_later_and_a_repeated_one_twice() {
    let build = |saw: Vec<u64>| {
        move |builder: &mut HistoryBuilder| {
            let writer = builder.transient(1, 1);
            let reader = builder.transient(1, 2);
            builder.send(writer, retained(1));
            builder.publish(writer, retained(2));
            for saw in saw {
                builder.read(reader, "r", Some(saw));
            }
            builder.quiet();
        }
    };
    keeps(Clause::RetainedIsARegister, build(vec![2, 1, 1]));
    breaks(Clause::RetainedIsARegister, build(vec![1, 2, 1]));
    breaks(Clause::RetainedIsARegister, |builder| {
        let writer = builder.transient(1, 1);
        let reader = builder.transient(1, 2);
        builder.send(writer, retained(1));
        builder.publish(writer, retained(2));
        // After a quiet moment, earlier writes can no longer take effect.
        builder.quiet();
        builder.read(reader, "r", Some(2));
        builder.read(reader, "r", Some(1));
        builder.quiet();
    });
    keeps(Clause::RetainedIsARegister, |builder| {
        let writer = builder.open(1, 1);
        let reader = builder.transient(1, 2);
        builder.send(writer, retained(1));
        builder.publish(reader, retained(2));
        builder.read(reader, "r", Some(2));
        builder.close(writer, End::Abrupt);
        let writer = builder.connect((1, 1), persistent(NEVER), true);
        builder.publish(writer, resent(&retained(1)));
        builder.read(reader, "r", Some(1));
        builder.quiet();
    });
}

#[test]
fn c5_a_write_at_qos_2_takes_effect_once_even_if_it_is_sent_again() {
    let build = |saw: u64| {
        move |builder: &mut HistoryBuilder| {
            let writer = builder.open(1, 1);
            let reader = builder.transient(1, 2);
            let one = Publish {
                qos: ExactlyOnce,
                ..retained(1)
            };
            builder.send(writer, one.clone());
            builder.read(reader, "r", Some(1));
            builder.publish(reader, retained(2));
            builder.read(reader, "r", Some(2));
            builder.close(writer, End::Abrupt);
            let writer = builder.connect((1, 1), persistent(NEVER), true);
            builder.publish(writer, resent(&one));
            builder.read(reader, "r", Some(saw));
            builder.quiet();
        }
    };
    keeps(Clause::RetainedIsARegister, build(2));
    breaks(Clause::RetainedIsARegister, build(1));
}

#[test]
fn c5_thousands_of_writes_without_an_answer_can_be_checked() {
    keeps(Clause::RetainedIsARegister, |builder| {
        let writer = builder.transient(1, 1);
        let reader = builder.transient(1, 2);
        for number in (1..=4_000).step_by(2) {
            let lost = Publish {
                qos: AtMostOnce,
                ..retained(number)
            };
            builder.send(writer, lost);
            builder.publish(writer, retained(number + 1));
            builder.read(reader, "r", Some(number + 1));
        }
        builder.quiet();
    });
}

#[test]
fn c5_a_retained_message_is_deleted_when_it_expires() {
    let build = |seconds: u64| {
        move |builder: &mut HistoryBuilder| {
            let writer = builder.transient(1, 1);
            let one = Publish {
                expiry_seconds: Some(5),
                ..retained(1)
            };
            builder.publish(writer, one);
            builder.wait(seconds);
            builder.read(writer, "r", None);
            builder.quiet();
        }
    };
    keeps(Clause::RetainedIsARegister, build(5));
    breaks(Clause::RetainedIsARegister, build(4));
}

#[test]
fn c6_a_connection_that_was_taken_over_receives_nothing() {
    let build = |is_late: bool, is_ack: bool| {
        move |builder: &mut HistoryBuilder| {
            let (old, publisher) = pair(builder);
            let one = message(1, "a/b", AtLeastOnce);
            builder.send(if is_ack { old } else { publisher }, one.clone());
            let last = |builder: &mut HistoryBuilder| {
                if is_ack {
                    builder.acked(old, 1);
                } else {
                    builder.deliver(old, &one);
                }
            };
            if !is_late {
                last(builder);
            }
            builder.connect((1, 1), persistent(NEVER), true);
            if is_late {
                last(builder);
            }
        }
    };
    for is_ack in [false, true] {
        let kept = judge(build(false, is_ack));
        assert_eq!(kept.judged(Clause::OneOwner), 1, "{kept}");
        assert_eq!(kept.offences().count(), 0, "{kept}");
        breaks(Clause::OneOwner, build(true, is_ack));
    }
}

#[test]
fn c6_the_rules_may_allow_late_deliveries_of_messages_from_before_the_takeover() {
    for (is_old, waits, is_broken) in [(true, 0, false), (true, 2, true), (false, 0, true)] {
        let mut builder = HistoryBuilder::default();
        let (old, publisher) = pair(&mut builder);
        let one = message(1, "a/b", AtMostOnce);
        if is_old {
            builder.send(publisher, one.clone());
        }
        builder.connect((1, 1), persistent(NEVER), true);
        if !is_old {
            builder.send(publisher, one.clone());
        }
        builder.wait(waits);
        builder.deliver(old, &one);
        builder.quiet();
        let rules = Rules {
            takeover_flush: Micros::from_seconds(1),
            ..RULES
        };
        let report = check(&builder.history, &rules);
        assert_eq!(report.offences().count() > 0, is_broken, "{report}");
    }
}

#[test]
fn c6_the_same_time_is_allowed_for_reading_an_acknowledgement() {
    for (waits, is_broken) in [(0, false), (2, true)] {
        let mut builder = HistoryBuilder::default();
        let old = builder.open(1, 1);
        builder.send(old, message(1, "a/b", AtLeastOnce));
        builder.connect((1, 1), persistent(NEVER), true);
        builder.wait(waits);
        builder.acked(old, 1);
        builder.quiet();
        let rules = Rules {
            takeover_flush: Micros::from_seconds(1),
            ..RULES
        };
        let report = check(&builder.history, &rules);
        assert_eq!(report.offences().count() > 0, is_broken, "{report}");
    }
}

/// The old session has ended by then. C2 still uses its subscriptions for a delivery on the old connection.
#[test]
fn c2_and_c6_a_late_delivery_belongs_to_the_session_that_was_taken_over() {
    for (flush, waits) in [(1, 0), (0, 0), (1, 2)] {
        let mut builder = HistoryBuilder::default();
        let (old, publisher) = pair(&mut builder);
        let one = message(1, "a/b", AtMostOnce);
        builder.send(publisher, one.clone());
        builder.connect((1, 1), transient(), false);
        builder.wait(waits);
        builder.deliver(old, &one);
        builder.quiet();
        let rules = Rules {
            takeover_flush: Micros::from_seconds(flush),
            ..RULES
        };
        let report = check(&builder.history, &rules);
        let clauses: Vec<Clause> = report.offences().map(|offence| offence.clause).collect();
        let expected = [Clause::OneOwner];
        let is_kept = (flush, waits) == (1, 0);
        assert_eq!(
            clauses,
            if is_kept { &[][..] } else { &expected },
            "{report}"
        );
    }
}

#[test]
fn c6_epochs_grow_and_one_of_two_concurrent_connections_is_the_owner() {
    let build = |epochs: [u64; 2]| {
        move |builder: &mut HistoryBuilder| {
            for (epoch, present) in epochs.into_iter().zip([false, true]) {
                let who = builder.who(1, 1);
                builder.act(who, Act::Connect(persistent(NEVER)));
                let connected = Act::Connected {
                    session_present: Some(present),
                    epoch: Some(epoch),
                };
                builder.act(who, connected);
            }
            builder.quiet();
        }
    };
    keeps(Clause::OneOwner, build([1, 2]));
    breaks(Clause::OneOwner, build([2, 2]));
    breaks(Clause::OneOwner, build([2, 1]));
    let race = |receivers: [usize; 2]| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, publisher) = pair(builder);
            builder.close(subscriber, End::Abrupt);
            let both = [builder.who(1, 1), builder.who(1, 1)];
            for who in both {
                builder.act(who, Act::Connect(persistent(NEVER)));
            }
            for who in both {
                let connected = Act::Connected {
                    session_present: Some(true),
                    epoch: None,
                };
                builder.act(who, connected);
            }
            for (number, at) in (1..).zip(receivers) {
                let it = message(number, "a/b", AtLeastOnce);
                builder.publish(publisher, it.clone());
                builder.deliver(both[at], &it);
            }
            builder.quiet();
        }
    };
    keeps(Clause::OneOwner, race([1, 1]));
    keeps(Clause::OneOwner, race([0, 0]));
    breaks(Clause::OneOwner, race([0, 1]));
}

#[test]
fn c7_a_subscription_takes_effect_with_its_suback() {
    let build = |is_delivered: bool| {
        move |builder: &mut HistoryBuilder| {
            let subscriber = builder.transient(1, 1);
            builder.subscribe(subscriber, "a/+", AtLeastOnce);
            let publisher = builder.transient(1, 2);
            let one = message(1, "a/b", AtLeastOnce);
            builder.publish(publisher, one.clone());
            if is_delivered {
                builder.deliver(subscriber, &one);
            }
            builder.quiet();
        }
    };
    keeps(Clause::SubscriptionsTakeEffect, build(true));
    breaks(Clause::SubscriptionsTakeEffect, build(false));
}

#[test]
fn c7_after_an_unsuback_only_earlier_messages_are_delivered() {
    let build = |is_new: bool| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, publisher) = pair(builder);
            let one = message(1, "a/b", AtLeastOnce);
            if !is_new {
                builder.publish(publisher, one.clone());
            }
            builder.unsubscribe(subscriber, "a/#");
            if is_new {
                builder.publish(publisher, one.clone());
            }
            builder.deliver(subscriber, &one);
            builder.quiet();
        }
    };
    keeps(Clause::SubscriptionsTakeEffect, build(false));
    breaks(Clause::SubscriptionsTakeEffect, build(true));
}

#[test]
fn a_refusal_does_not_undo_an_earlier_subscribe_without_an_answer() {
    for was_sent_before in [true, false] {
        let report = judge(|builder| {
            let mut subscriber = builder.open(1, 1);
            if was_sent_before {
                builder.send_subscribe(subscriber, "a", AtLeastOnce);
                builder.close(subscriber, End::Abrupt);
                subscriber = builder.connect((1, 1), persistent(NEVER), true);
            }
            let packet = builder.send_subscribe(subscriber, "a", AtLeastOnce);
            let granted = vec![None];
            builder.act(subscriber, Act::SubAck { packet, granted });
            let (publisher, one) = (builder.transient(1, 2), message(1, "a", AtLeastOnce));
            builder.publish(publisher, one.clone());
            builder.deliver(subscriber, &one);
            builder.quiet();
        });
        assert_eq!(report.offences().count() == 0, was_sent_before, "{report}");
    }
}

/// A message for a group with two members. `receivers` are the members that receive it.
fn group(qos: Qos, receivers: &'static [usize]) -> impl FnOnce(&mut HistoryBuilder) {
    move |builder| {
        let members = [builder.open(1, 1), builder.open(1, 2)];
        for member in members {
            builder.subscribe(member, "$share/g/a/#", ExactlyOnce);
        }
        let publisher = builder.transient(1, 3);
        let one = message(1, "a/b", qos);
        builder.publish(publisher, one.clone());
        for at in receivers {
            builder.deliver(members[*at], &one);
        }
        builder.quiet();
    }
}

#[test]
fn c7_one_member_of_a_group_gets_each_message() {
    for qos in [AtLeastOnce, ExactlyOnce] {
        keeps(Clause::SubscriptionsTakeEffect, group(qos, &[1]));
        breaks(Clause::SubscriptionsTakeEffect, group(qos, &[]));
        breaks(Clause::SubscriptionsTakeEffect, group(qos, &[0, 1]));
    }
    // If the connection of a member ends, another member gets the messages that it had not acknowledged.
    let report = judge(|builder| {
        let members = [builder.transient(1, 1), builder.transient(1, 2)];
        for member in members {
            builder.subscribe(member, "$share/g/a", AtLeastOnce);
        }
        let publisher = builder.transient(1, 3);
        let one = message(1, "a", AtLeastOnce);
        builder.publish(publisher, one.clone());
        builder.deliver(members[0], &one);
        builder.close(members[0], End::Abrupt);
        builder.deliver(members[1], &one);
        builder.quiet();
    });
    assert_eq!(report.verdict(), Verdict::Holds, "{report}");
}
