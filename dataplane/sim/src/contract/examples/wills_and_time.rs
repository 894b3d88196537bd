//! Examples for C8 to C10, and for histories that are inconclusive.

use super::*;

fn will(delay_seconds: u32) -> Will {
    Will {
        message: MessageId(9),
        topic: "w".into(),
        qos: ExactlyOnce,
        retain: false,
        delay_seconds,
    }
}

/// A subscriber of `w`, and a client with a will on this topic.
fn with_will(
    builder: &mut HistoryBuilder,
    request: Connect,
    delay_seconds: u32,
) -> (Who, Who, Publish) {
    let subscriber = builder.open(1, 1);
    builder.subscribe(subscriber, "w", ExactlyOnce);
    let request = Connect {
        will: Some(will(delay_seconds)),
        ..request
    };
    let client = builder.connect((1, 2), request, false);
    (subscriber, client, message(9, "w", ExactlyOnce))
}

/// The client's connection ends, and after `waits` seconds its will is delivered so many times.
fn will_history(end: End, waits: u64, times: usize) -> impl FnOnce(&mut HistoryBuilder) {
    move |builder| {
        let (subscriber, client, will) = with_will(builder, persistent(NEVER), 3);
        builder.close(client, end);
        builder.wait(waits);
        for _ in 0..times {
            builder.deliver(subscriber, &will);
        }
        builder.wait(10);
        builder.quiet();
    }
}

/// A client waits for its CONNACK while nodes are cut off for `cut` seconds. Its will, which has a delay of one second, is
/// delivered after `waits` seconds. Only then the client gives up.
fn will_before_connack(cut: u64, waits: u64) -> impl FnOnce(&mut HistoryBuilder) {
    move |builder| {
        let subscriber = builder.open(1, 1);
        builder.subscribe(subscriber, "w", ExactlyOnce);
        let client = builder.who(1, 2);
        let request = Connect {
            will: Some(will(1)),
            ..persistent(NEVER)
        };
        builder.act(client, Act::Connect(request));
        let until = builder.now.plus(Micros::from_seconds(cut));
        builder.push(Event::CutOff { until });
        builder.wait(waits);
        builder.deliver(subscriber, &message(9, "w", ExactlyOnce));
        builder.wait(2);
        builder.close(client, End::Abrupt);
        builder.quiet();
    }
}

#[test]
fn c8_a_connection_without_connack_ends_when_its_node_is_assumed_dead() {
    let clause = Clause::WillsFireOnce;
    keeps(clause, will_before_connack(10, 5));
    breaks(clause, will_before_connack(10, 4));
    breaks(clause, will_before_connack(10, 3));
    breaks(clause, will_before_connack(3, 8));
}

#[test]
fn c8_a_will_is_published_once_after_its_delay_unless_there_was_a_disconnect() {
    let clause = Clause::WillsFireOnce;
    keeps(clause, will_history(End::Abrupt, 3, 1));
    keeps(clause, will_history(End::Normal, 3, 0));
    breaks(clause, will_history(End::Abrupt, 3, 0));
    breaks(clause, will_history(End::Abrupt, 3, 2));
    breaks(clause, will_history(End::Abrupt, 2, 1));
    breaks(clause, will_history(End::Normal, 3, 1));
    for times in [0, 1] {
        let report = judge(will_history(End::Unknown, 3, times));
        assert_eq!(report.offences().count(), 0, "{report}");
    }
    breaks(clause, |builder| {
        let (subscriber, _, will) = with_will(builder, persistent(NEVER), 0);
        builder.deliver(subscriber, &will);
        builder.quiet();
    });
}

#[test]
fn c8_a_will_is_not_published_if_the_session_is_resumed_before_the_delay_ends() {
    let build = |request: Connect, delay_seconds: u32, times: usize| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, client, will) = with_will(builder, persistent(NEVER), delay_seconds);
            builder.push(Event::NodeEnded { node: None });
            builder.close(client, End::Abrupt);
            builder.close(subscriber, End::Abrupt);
            let subscriber = builder.connect((1, 1), persistent(NEVER), true);
            let present = !request.clean_start;
            builder.connect((1, 2), request, present);
            for _ in 0..times {
                builder.deliver(subscriber, &will);
            }
            builder.wait(10);
            builder.quiet();
        }
    };
    let clause = Clause::WillsFireOnce;
    keeps(clause, build(persistent(NEVER), 3, 0));
    breaks(clause, build(persistent(NEVER), 3, 1));
    keeps(clause, build(persistent(NEVER), 0, 1));
    breaks(clause, build(persistent(NEVER), 0, 0));
    keeps(clause, build(transient(), 3, 1));
    breaks(clause, build(transient(), 3, 0));
}

#[test]
fn c8_a_clean_start_ends_the_will_delay_even_after_failed_connects() {
    let build = |last: Connect| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, client, will) = with_will(builder, persistent(NEVER), 9);
            builder.close(client, End::Abrupt);
            for request in [persistent(NEVER), last] {
                let unanswered = builder.who(1, 2);
                builder.act(unanswered, Act::Connect(request));
                builder.close(unanswered, End::Abrupt);
            }
            builder.deliver(subscriber, &will);
            builder.quiet();
        }
    };
    keeps(Clause::WillsFireOnce, build(transient()));
    breaks(Clause::WillsFireOnce, build(persistent(NEVER)));
}

#[test]
fn c8_after_the_end_of_a_node_its_clients_have_time_to_reconnect() {
    let rules = Rules {
        will_grace: Micros::from_seconds(5),
        ..RULES
    };
    for (is_back, waits, is_broken) in [(true, 4, false), (true, 9, true), (false, 9, true)] {
        let mut builder = HistoryBuilder::default();
        let (subscriber, client, _) = with_will(&mut builder, persistent(NEVER), 0);
        builder.push(Event::NodeEnded { node: None });
        builder.close(client, End::Abrupt);
        builder.close(subscriber, End::Abrupt);
        builder.connect((1, 1), persistent(NEVER), true);
        builder.wait(waits);
        if is_back {
            builder.connect((1, 2), persistent(NEVER), true);
        }
        builder.quiet();
        let report = check(&builder.history, &rules);
        assert_eq!(report.offences().count() > 0, is_broken, "{report}");
    }
}

#[test]
fn c8_a_server_may_notice_the_end_of_a_connection_only_after_its_last_request() {
    let rules = Rules {
        will_grace: Micros::from_seconds(5),
        ..RULES
    };
    let subscribe = Act::Subscribe {
        packet: 7,
        filters: Vec::new(),
    };
    let answer = Act::SubAck {
        packet: 7,
        granted: Vec::new(),
    };
    let publish = |qos| Act::Publish(message(1, "a/b", qos));
    let is_broken = |acts: &[Act], is_back_before: bool| {
        let mut builder = HistoryBuilder::default();
        let (subscriber, client, _) = with_will(&mut builder, persistent(NEVER), 0);
        for act in acts {
            builder.act(client, act.clone());
        }
        builder.close(client, End::Abrupt);
        builder.wait(1);
        // The server stores what other clients do.
        builder.open(1, 3);
        if is_back_before {
            builder.connect((1, 2), persistent(NEVER), true);
        }
        builder.push(Event::NodeEnded { node: None });
        builder.close(subscriber, End::Abrupt);
        builder.connect((1, 1), persistent(NEVER), true);
        builder.connect((1, 2), persistent(NEVER), true);
        builder.wait(20);
        builder.quiet();
        let report = check(&builder.history, &rules);
        report.offences().count() > 0
    };
    assert!(!is_broken(std::slice::from_ref(&subscribe), false));
    assert!(!is_broken(&[publish(ExactlyOnce)], false));
    assert!(is_broken(&[], false));
    assert!(is_broken(&[publish(AtLeastOnce)], false));
    assert!(is_broken(&[subscribe.clone(), answer], false));
    // The server must close the old connection before it accepts the next one.
    assert!(is_broken(&[subscribe], true));
}

#[test]
fn c8_a_connection_that_the_server_ends_during_a_cut_may_finish_its_request_first() {
    let rules = Rules {
        will_grace: Micros::from_seconds(5),
        ..RULES
    };
    let (packet, filters, granted) = (7, Vec::new(), Vec::new());
    let (subscribe, answer) = (
        Act::Subscribe { packet, filters },
        Act::SubAck { packet, granted },
    );
    // The seconds from the answer to the end of the connection, and from there to the client's return.
    for (until_end, until_back, is_broken) in [(0, 1, false), (3, 1, true), (0, 9, true)] {
        let mut builder = HistoryBuilder::default();
        let (_, client, _) = with_will(&mut builder, persistent(NEVER), 0);
        builder.act(client, subscribe.clone());
        let until = builder.now.plus(Micros::from_seconds(1));
        builder.push(Event::CutOff { until });
        builder.wait(7);
        builder.act(client, answer.clone());
        builder.wait(until_end);
        builder.close(client, End::Abrupt);
        builder.wait(until_back);
        builder.connect((1, 2), persistent(NEVER), true);
        builder.wait(20);
        builder.quiet();
        let report = check(&builder.history, &rules);
        assert_eq!(report.offences().count() > 0, is_broken, "{report}");
    }
}

#[test]
fn c8_a_will_comes_before_the_messages_of_the_next_connection() {
    let build = |is_will_first: bool, health: Health| {
        move |builder: &mut HistoryBuilder| {
            builder.push(Event::Health(health));
            let (subscriber, client, will) = with_will(builder, transient(), 0);
            builder.close(client, End::Abrupt);
            let (next, online) = (builder.transient(1, 2), message(1, "w", ExactlyOnce));
            builder.publish(next, online.clone());
            let mut both = [online, will];
            both.rotate_left(usize::from(is_will_first));
            for it in &both {
                builder.deliver(subscriber, it);
            }
            builder.wait(10);
            builder.quiet();
        }
    };
    keeps(Clause::WillsFireOnce, build(true, Health::Healthy));
    breaks(Clause::WillsFireOnce, build(false, Health::Healthy));
    breaks(Clause::WillsFireOnce, build(false, Health::Faulty));
    keeps(Clause::WillsFireOnce, build(false, Health::DiskFull));
}

/// A message with an expiry of 5 s is delivered after `seconds`. The packet says that `left` seconds remain.
fn expiring(seconds: u64, left: Option<u32>) -> impl FnOnce(&mut HistoryBuilder) {
    move |builder| {
        let (subscriber, publisher) = pair(builder);
        let one = Publish {
            expiry_seconds: Some(5),
            ..message(1, "a/b", AtLeastOnce)
        };
        builder.publish(publisher, one.clone());
        builder.wait(seconds);
        builder.deliver_with(subscriber, &one, |it| it.expiry_seconds = left);
        builder.quiet();
    }
}

#[test]
fn c9_a_message_is_delivered_before_its_expiry_with_the_remaining_time() {
    let clause = Clause::ExpiredIsNotDelivered;
    keeps(clause, expiring(3, Some(2)));
    keeps(clause, expiring(3, Some(1)));
    keeps(clause, expiring(3, None));
    breaks(clause, expiring(3, Some(5)));
    breaks(clause, expiring(3, Some(0)));
    breaks(clause, expiring(7, None));
    breaks(clause, |builder| {
        let (subscriber, publisher) = pair(builder);
        let one = message(1, "a/b", AtLeastOnce);
        builder.publish(publisher, one.clone());
        builder.deliver_with(subscriber, &one, |it| it.expiry_seconds = Some(1));
        builder.quiet();
    });
}

#[test]
fn c9_a_packet_may_be_held_back_for_three_seconds_and_only_during_a_fault() {
    let rules = Rules {
        held_back: Micros::from_seconds(3),
        ..RULES
    };
    let (faulty, healthy) = (
        Event::Health(Health::Faulty),
        Event::Health(Health::Healthy),
    );
    let node_ends = Event::NodeEnded {
        node: Some(Node(7)),
    };
    let cut = Event::CutOff {
        until: Micros::from_seconds(61),
    };
    // The faults, how long before the publish they are recorded, and for how long the packet is held back.
    for (faults, before, held_back, is_broken) in [
        (vec![], 0, 3, true),
        (vec![faulty.clone()], 60, 3, false),
        (vec![faulty.clone()], 60, 5, true),
        (vec![faulty, healthy], 60, 3, true),
        (vec![node_ends.clone()], 0, 3, false),
        (vec![node_ends], 60, 3, true),
        (vec![cut.clone()], 60, 3, false),
        (vec![cut], 90, 3, true),
    ] {
        let mut builder = HistoryBuilder::default();
        for fault in faults {
            builder.push(fault);
        }
        builder.wait(before);
        let (subscriber, publisher) = pair(&mut builder);
        let one = Publish {
            expiry_seconds: Some(1),
            ..message(1, "a/b", AtLeastOnce)
        };
        builder.publish(publisher, one.clone());
        builder.wait(held_back);
        builder.deliver_with(subscriber, &one, |it| it.expiry_seconds = Some(1));
        builder.quiet();
        let report = check(&builder.history, &rules);
        assert_eq!(report.offences().count() > 0, is_broken, "{report}");
    }
}

#[test]
fn c9_a_session_is_not_resumed_after_its_expiry() {
    let build = |waits: u64, present: bool| {
        move |builder: &mut HistoryBuilder| {
            let client = builder.connect((1, 1), persistent(5), false);
            builder.close(client, End::Abrupt);
            builder.wait(waits);
            builder.connect((1, 1), persistent(5), present);
            builder.quiet();
        }
    };
    breaks(Clause::ExpiredIsNotDelivered, build(20, true));
    breaks(Clause::AcknowledgedIsDelivered, build(3, false));
    for (waits, present) in [(20, false), (3, true), (6, true), (6, false)] {
        let report = judge(build(waits, present));
        assert_eq!(report.offences().count(), 0, "{report}");
    }
}

#[test]
fn c1_a_session_may_expire_from_an_unanswered_takeover_on_and_no_earlier() {
    for (waits, is_lost) in [(4, true), (6, false)] {
        let report = judge(|builder| {
            let former = builder.connect((1, 1), persistent(5), false);
            builder.wait(60);
            let unanswered = builder.who(1, 1);
            builder.act(unanswered, Act::Connect(persistent(5)));
            builder.wait(waits);
            builder.close(unanswered, End::Abrupt);
            builder.close(former, End::Abrupt);
            builder.connect((1, 1), persistent(5), false);
            builder.quiet();
        });
        let clauses = report.offences().map(|offence| offence.clause);
        let expected = is_lost.then_some(Clause::AcknowledgedIsDelivered);
        assert!(clauses.eq(expected), "{waits} s: {report}");
    }
}

#[test]
fn c10_the_counters_match_what_clients_see() {
    let build = |count: u64| {
        move |builder: &mut HistoryBuilder| {
            let (subscriber, publisher) = pair(builder);
            let one = message(1, "a/b", AtLeastOnce);
            builder.publish(publisher, one.clone());
            builder.deliver(subscriber, &one);
            builder.quiet();
            for what in [Figure::Publishes, Figure::Deliveries] {
                builder.push(Event::Counted(Counted {
                    tenant: Tenant(1),
                    what,
                    since: Moment(0),
                    count,
                    tolerance: 1,
                }));
            }
        }
    };
    keeps(Clause::CountersAgree, build(1));
    keeps(Clause::CountersAgree, build(2));
    breaks(Clause::CountersAgree, build(3));
}

#[test]
fn a_history_with_nothing_to_check_is_inconclusive() {
    let empty = judge(|_| {});
    assert_eq!(empty.verdict(), Verdict::Inconclusive);
    let only_quiet = judge(HistoryBuilder::quiet);
    assert_eq!(only_quiet.verdict(), Verdict::Inconclusive);
    assert!(
        Clause::ALL
            .iter()
            .all(|clause| only_quiet.judged(*clause) == 0)
    );
    // Without a quiet moment no loss can be proven.
    let never_quiet = judge(|builder| {
        let (_, publisher) = pair(builder);
        builder.publish(publisher, message(1, "a/b", AtLeastOnce));
    });
    assert_eq!(
        never_quiet.verdict(),
        Verdict::Inconclusive,
        "{never_quiet}"
    );
}

#[test]
fn an_invalid_history_is_inconclusive() {
    for build in [
        (|builder, publisher| builder.acked(publisher, 7)) as fn(&mut HistoryBuilder, Who),
        |builder, publisher| builder.send(publisher, message(1, "a/b", AtLeastOnce)),
        |builder, _| {
            builder.now = Micros(0);
        },
    ] {
        let report = judge(|builder| {
            let (subscriber, publisher) = pair(builder);
            let one = message(1, "a/b", AtLeastOnce);
            builder.publish(publisher, one.clone());
            builder.deliver(subscriber, &one);
            build(builder, publisher);
            builder.quiet();
        });
        assert_eq!(report.verdict(), Verdict::Inconclusive, "{report}");
    }
}
