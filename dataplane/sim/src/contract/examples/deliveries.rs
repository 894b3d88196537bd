//! Examples for C1 to C4.

use super::*;

#[test]
fn c1_an_acknowledged_message_reaches_a_receiver_that_was_offline() {
    keeps(Clause::AcknowledgedIsDelivered, |builder| {
        let (subscriber, publisher) = pair(builder);
        builder.close(subscriber, End::Abrupt);
        let one = message(1, "a/b", AtLeastOnce);
        builder.publish(publisher, one.clone());
        builder.quiet();
        let subscriber = builder.connect((1, 1), persistent(NEVER), true);
        builder.deliver(subscriber, &one);
        builder.quiet();
    });
    breaks(Clause::AcknowledgedIsDelivered, |builder| {
        let (subscriber, publisher) = pair(builder);
        builder.close(subscriber, End::Abrupt);
        builder.publish(publisher, message(1, "a/b", AtLeastOnce));
        builder.connect((1, 1), persistent(NEVER), true);
        builder.quiet();
    });
}

#[test]
fn c1_session_present_must_be_correct() {
    breaks(Clause::AcknowledgedIsDelivered, |builder| {
        let subscriber = builder.open(1, 1);
        builder.close(subscriber, End::Abrupt);
        builder.connect((1, 1), persistent(NEVER), false);
        builder.quiet();
    });
    breaks(Clause::AcknowledgedIsDelivered, |builder| {
        builder.connect((1, 1), persistent(NEVER), true);
        builder.quiet();
    });
    breaks(Clause::AcknowledgedIsDelivered, |builder| {
        builder.open(1, 1);
        let clean = Connect {
            clean_start: true,
            ..persistent(NEVER)
        };
        builder.connect((1, 1), clean, true);
        builder.quiet();
    });
}

#[test]
fn c1_dropped_messages_and_ended_sessions_are_no_offence() {
    for build in [
        // After UNSUBSCRIBE the server may delete waiting messages.
        (|builder, subscriber, _| builder.unsubscribe(subscriber, "a/#"))
            as fn(&mut HistoryBuilder, Who, Who),
        |builder, subscriber, _| builder.act(subscriber, Act::Dropped { count: 1 }),
        |builder, subscriber, _| {
            builder.close(subscriber, End::Abrupt);
            builder.connect((1, 1), transient(), false);
        },
        |builder, subscriber, _| {
            builder.act(subscriber, Act::SessionExpired);
            builder.close(subscriber, End::Abrupt);
            builder.connect((1, 1), persistent(NEVER), false);
        },
    ] {
        let report = judge(|builder| {
            let (subscriber, publisher) = pair(builder);
            builder.publish(publisher, message(1, "a/b", AtLeastOnce));
            build(builder, subscriber, publisher);
            builder.quiet();
        });
        assert_eq!(report.offences().count(), 0, "{report}");
    }
    // A message without an acknowledgement may be delivered or not.
    let report = judge(|builder| {
        let (_, publisher) = pair(builder);
        builder.send(publisher, message(1, "a/b", AtLeastOnce));
        builder.quiet();
    });
    assert_eq!(report.offences().count(), 0, "{report}");
}

#[test]
fn c2_a_delivery_matches_its_publish_and_a_subscription() {
    keeps(Clause::DeliveryHasACause, |builder| {
        let (subscriber, publisher) = pair(builder);
        let one = message(1, "a/b", AtMostOnce);
        builder.send(publisher, one.clone());
        builder.deliver(subscriber, &one);
        let empty = Publish {
            is_empty: true,
            ..message(2, "a/c", AtMostOnce)
        };
        builder.send(publisher, empty.clone());
        builder.deliver_with(subscriber, &empty, |it| it.payload = Payload::Empty);
        builder.quiet();
    });
    let one = message(1, "a/b", AtMostOnce);
    let changes: [fn(&mut Delivery); 6] = [
        |it| it.payload = Payload::Message(MessageId(2)),
        |it| it.topic = "a/c".into(),
        |it| it.qos = AtLeastOnce,
        |it| it.retain = true,
        |it| it.payload = Payload::Empty,
        |it| it.topic = "b".into(),
    ];
    for change in changes {
        breaks(Clause::DeliveryHasACause, |builder| {
            let (subscriber, publisher) = pair(builder);
            builder.send(publisher, one.clone());
            builder.deliver_with(subscriber, &one, change);
            builder.quiet();
        });
    }
}

#[test]
fn c2_no_delivery_from_another_tenant_or_without_a_subscription() {
    breaks(Clause::DeliveryHasACause, |builder| {
        let (_, publisher) = pair(builder);
        let other = builder.open(2, 1);
        builder.subscribe(other, "a/#", AtLeastOnce);
        let one = message(1, "a/b", AtMostOnce);
        builder.send(publisher, one.clone());
        builder.deliver(other, &one);
        builder.quiet();
    });
    // Delivered before it was published, then to a client without a subscription, then above the granted QoS.
    breaks(Clause::DeliveryHasACause, |builder| {
        let (subscriber, publisher) = pair(builder);
        let one = message(1, "a/b", AtMostOnce);
        builder.deliver(subscriber, &one);
        builder.send(publisher, one);
        builder.quiet();
    });
    breaks(Clause::DeliveryHasACause, |builder| {
        let publisher = builder.transient(1, 2);
        let one = message(1, "a/b", AtMostOnce);
        builder.send(publisher, one.clone());
        builder.deliver(publisher, &one);
        builder.quiet();
    });
    breaks(Clause::DeliveryHasACause, |builder| {
        let publisher = builder.transient(1, 2);
        builder.subscribe(publisher, "+/b", AtMostOnce);
        let one = message(1, "a/b", AtLeastOnce);
        builder.publish(publisher, one.clone());
        builder.deliver(publisher, &one);
        builder.quiet();
    });
}

#[test]
fn c2_a_subscription_with_no_local_gets_no_messages_of_its_own_client() {
    let build = |is_own: bool| {
        move |builder: &mut HistoryBuilder| {
            let client = builder.transient(1, 1);
            let filters = vec![Subscription {
                filter: "a".into(),
                qos: AtLeastOnce,
                no_local: true,
                retain_as_published: false,
            }];
            builder.act(client, Act::Subscribe { packet: 9, filters });
            let granted = vec![Some(AtLeastOnce)];
            builder.act(client, Act::SubAck { packet: 9, granted });
            let other = builder.transient(1, 2);
            let one = message(1, "a", AtLeastOnce);
            builder.publish(if is_own { client } else { other }, one.clone());
            builder.deliver(client, &one);
            builder.quiet();
        }
    };
    keeps(Clause::DeliveryHasACause, build(false));
    breaks(Clause::DeliveryHasACause, build(true));
}

#[test]
fn c3_messages_come_in_the_order_in_which_they_were_published() {
    let [one, two] = [1, 2].map(|number| message(number, "a/b", AtLeastOnce));
    let build = |order: [usize; 3]| {
        let both = [one.clone(), two.clone()];
        move |builder: &mut HistoryBuilder| {
            let (subscriber, publisher) = pair(builder);
            for it in &both {
                builder.publish(publisher, it.clone());
            }
            for at in order {
                builder.deliver(subscriber, &both[at]);
            }
            builder.quiet();
        }
    };
    keeps(Clause::InOrder, build([0, 0, 1]));
    breaks(Clause::InOrder, build([0, 1, 0]));
    breaks(Clause::InOrder, build([1, 0, 1]));
}

#[test]
fn c3_a_message_from_before_the_subscription_may_come_later_if_it_was_sent_again() {
    let build = |is_before: bool| {
        move |builder: &mut HistoryBuilder| {
            let publisher = builder.open(1, 2);
            let [one, two, three] = [1, 2, 3].map(|number| message(number, "a/b", AtLeastOnce));
            let subscriber = builder.open(1, 1);
            if is_before {
                builder.send(publisher, one.clone());
            }
            builder.subscribe(subscriber, "a/#", ExactlyOnce);
            if !is_before {
                builder.send(publisher, one.clone());
            }
            for it in [two, three] {
                builder.publish(publisher, it.clone());
                builder.deliver(subscriber, &it);
            }
            builder.close(publisher, End::Abrupt);
            let publisher = builder.connect((1, 2), persistent(NEVER), true);
            builder.publish(publisher, resent(&one));
            builder.deliver(subscriber, &one);
            builder.quiet();
        }
    };
    keeps(Clause::InOrder, build(true));
    breaks(Clause::InOrder, build(false));
}

#[test]
fn c3_a_message_that_expired_in_the_queue_may_come_later_if_it_was_sent_again() {
    let build = |is_sent_again: bool, expiry_seconds: u32| {
        move |builder: &mut HistoryBuilder| {
            let subscriber = builder.open(1, 1);
            builder.subscribe(subscriber, "a/#", ExactlyOnce);
            let publisher = builder.open(1, 2);
            let one = Publish {
                expiry_seconds: Some(expiry_seconds),
                ..message(1, "a/b", AtLeastOnce)
            };
            let two = message(2, "a/b", AtLeastOnce);
            builder.send(publisher, one.clone());
            builder.publish(publisher, two.clone());
            builder.wait(2);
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
    keeps(Clause::InOrder, build(true, 1));
    breaks(Clause::InOrder, build(true, 100));
    breaks(Clause::InOrder, build(false, 100));
}

#[test]
fn c3_a_message_that_was_lost_at_qos_0_may_come_later_if_it_was_sent_again() {
    let build = |granted: Qos, is_sent_again: bool| {
        move |builder: &mut HistoryBuilder| {
            let subscriber = builder.open(1, 1);
            builder.subscribe(subscriber, "a/#", granted);
            let publisher = builder.open(1, 2);
            let one = message(1, "a/b", AtLeastOnce);
            let two = message(2, "a/b", AtLeastOnce);
            builder.send(publisher, one.clone());
            builder.publish(publisher, two.clone());
            let at = |qos: Qos, publish: &Publish| Publish {
                qos,
                ..publish.clone()
            };
            builder.deliver(subscriber, &at(granted, &two));
            if is_sent_again {
                builder.close(publisher, End::Abrupt);
                let publisher = builder.connect((1, 2), persistent(NEVER), true);
                builder.publish(publisher, resent(&one));
            }
            builder.deliver(subscriber, &at(granted, &one));
            builder.quiet();
        }
    };
    let report = judge(build(AtMostOnce, true));
    assert_eq!(report.offences().count(), 0, "{report}");
    breaks(Clause::InOrder, build(AtMostOnce, false));
    breaks(Clause::InOrder, build(AtLeastOnce, true));
}

#[test]
fn c3_a_message_that_was_lost_at_qos_0_may_come_later_at_a_raised_qos() {
    let build = |first_granted: Qos| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, publisher) = (builder.open(1, 1), builder.open(1, 2));
            let [one, two, three] = [1, 2, 3].map(|number| message(number, "a/b", AtLeastOnce));
            builder.subscribe(subscriber, "a/#", first_granted);
            builder.send(publisher, one.clone());
            builder.subscribe(subscriber, "a/+", AtLeastOnce);
            for it in [two, three] {
                builder.publish(publisher, it.clone());
                builder.deliver(subscriber, &it);
            }
            builder.close(publisher, End::Abrupt);
            let publisher = builder.connect((1, 2), persistent(NEVER), true);
            builder.publish(publisher, resent(&one));
            builder.deliver(subscriber, &one);
            builder.quiet();
        }
    };
    keeps(Clause::InOrder, build(AtMostOnce));
    breaks(Clause::InOrder, build(AtLeastOnce));
}

#[test]
fn c3_at_qos_0_the_order_holds_only_between_two_connections() {
    let build = |granted: Qos, moves: bool| {
        move |builder: &mut HistoryBuilder| {
            let subscriber = builder.open(1, 1);
            builder.subscribe(subscriber, "a/#", granted);
            let mut publisher = builder.open(1, 2);
            let [one, two] = [1, 2].map(|number| message(number, "a/b", AtLeastOnce));
            builder.publish(publisher, one.clone());
            if moves {
                builder.close(publisher, End::Abrupt);
                publisher = builder.connect((1, 2), persistent(NEVER), true);
            }
            builder.publish(publisher, two.clone());
            for it in [two, one] {
                let it = Publish { qos: granted, ..it };
                builder.deliver(subscriber, &it);
            }
            builder.quiet();
        }
    };
    let report = judge(build(AtMostOnce, true));
    assert_eq!(report.offences().count(), 0, "{report}");
    breaks(Clause::InOrder, build(AtMostOnce, false));
    breaks(Clause::InOrder, build(AtLeastOnce, true));
}

#[test]
fn c4_qos_2_is_delivered_once_and_qos_1_may_be_delivered_again() {
    let build = |qos: Qos, times: usize| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, publisher) = pair(builder);
            let two = message(2, "a/b", ExactlyOnce);
            builder.publish(publisher, two.clone());
            builder.deliver(subscriber, &two);
            let one = message(1, "a/c", qos);
            builder.publish(publisher, one.clone());
            for _ in 0..times {
                builder.deliver(subscriber, &one);
            }
            builder.quiet();
        }
    };
    keeps(Clause::ExactlyOnce, build(AtLeastOnce, 2));
    keeps(Clause::ExactlyOnce, build(ExactlyOnce, 1));
    breaks(Clause::ExactlyOnce, build(ExactlyOnce, 2));
}

#[test]
fn c2_a_refused_subscription_takes_no_effect_also_if_a_takeover_came_first() {
    for is_overtaken in [true, false] {
        let mut builder = HistoryBuilder::default();
        let old = builder.open(1, 1);
        let filters = vec![Subscription {
            filter: "a".into(),
            qos: AtLeastOnce,
            no_local: false,
            retain_as_published: false,
        }];
        builder.act(old, Act::Subscribe { packet: 9, filters });
        let new = builder.who(1, 1);
        if is_overtaken {
            builder.act(new, Act::Connect(persistent(NEVER)));
        }
        let granted = vec![None];
        builder.act(old, Act::SubAck { packet: 9, granted });
        if !is_overtaken {
            builder.act(new, Act::Connect(persistent(NEVER)));
        }
        let connected = Act::Connected {
            session_present: Some(true),
            epoch: None,
        };
        builder.act(new, connected);
        let publisher = builder.transient(1, 2);
        let one = message(1, "a", AtLeastOnce);
        builder.publish(publisher, one.clone());
        builder.deliver(new, &one);
        builder.quiet();
        let report = check(&builder.history, &RULES);
        let clauses: Vec<Clause> = report.offences().map(|offence| offence.clause).collect();
        assert_eq!(clauses, [Clause::DeliveryHasACause], "{report}");
    }
}

#[test]
fn c2_a_late_suback_on_the_old_connection_ends_no_subscription() {
    keeps(Clause::DeliveryHasACause, |builder| {
        let old = builder.transient(1, 1);
        let filters = || {
            vec![Subscription {
                filter: "a".into(),
                qos: AtLeastOnce,
                no_local: false,
                retain_as_published: false,
            }]
        };
        let granted = || vec![Some(AtLeastOnce)];
        let subscribe = |packet| Act::Subscribe {
            packet,
            filters: filters(),
        };
        builder.act(old, subscribe(8));
        let new = builder.transient(1, 1);
        builder.act(new, subscribe(9));
        for (who, packet) in [(old, 8), (new, 9)] {
            let granted = granted();
            builder.act(who, Act::SubAck { packet, granted });
        }
        let publisher = builder.transient(1, 2);
        let one = message(1, "a", AtLeastOnce);
        builder.publish(publisher, one.clone());
        builder.deliver(new, &one);
        builder.quiet();
    });
}

#[test]
fn c4_ignores_deliveries_on_a_connection_that_was_taken_over() {
    breaks(Clause::OneOwner, |builder| {
        let (old, publisher) = pair(builder);
        let two = message(2, "a/b", ExactlyOnce);
        builder.publish(publisher, two.clone());
        let new = builder.connect((1, 1), persistent(NEVER), true);
        builder.deliver(new, &two);
        builder.deliver(old, &two);
        builder.quiet();
    });
}

#[test]
fn c4_holds_even_if_the_publisher_sends_the_message_again() {
    for is_transient in [true, false] {
        breaks(Clause::ExactlyOnce, |builder| {
            let subscriber = if is_transient {
                builder.transient(1, 1)
            } else {
                builder.open(1, 1)
            };
            builder.subscribe(subscriber, "a", ExactlyOnce);
            let publisher = builder.open(1, 2);
            let one = message(1, "a", ExactlyOnce);
            builder.send(publisher, one.clone());
            builder.deliver(subscriber, &one);
            builder.close(publisher, End::Abrupt);
            let publisher = builder.connect((1, 2), persistent(NEVER), true);
            builder.publish(publisher, resent(&one));
            builder.deliver(subscriber, &one);
            builder.quiet();
        });
    }
}

#[test]
fn c4_a_new_session_may_receive_the_message_again() {
    keeps(Clause::ExactlyOnce, |builder| {
        let subscriber = builder.transient(1, 1);
        builder.subscribe(subscriber, "a", ExactlyOnce);
        let publisher = builder.open(1, 2);
        let one = message(1, "a", ExactlyOnce);
        builder.send(publisher, one.clone());
        builder.deliver(subscriber, &one);
        for who in [subscriber, publisher] {
            builder.close(who, End::Abrupt);
        }
        let subscriber = builder.transient(1, 1);
        builder.subscribe(subscriber, "a", ExactlyOnce);
        let publisher = builder.connect((1, 2), persistent(NEVER), true);
        builder.publish(publisher, resent(&one));
        builder.deliver(subscriber, &one);
        builder.quiet();
    });
}
