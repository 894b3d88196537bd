//! Messages of shared subscriptions that a member did not acknowledge.

use std::num::NonZeroU16;
use std::sync::Arc;

use tessera_mqtt::{Ack, FilterSpec, Packet, ProtocolVersion, Qos, ReasonCode};
use tessera_session::{Accepted, Delivery, LoanTerms, OutboundBounds, ServerLimits};
use tessera_tenancy::PrincipalId;

use crate::pair::{Pair, connect, grant, id, message, puback, pubcomp, pubrec};

const V5: ProtocolVersion = ProtocolVersion::V5;
const QOS1: Qos = Qos::AtLeastOnce;
const QOS2: Qos = Qos::ExactlyOnce;

/// A member that takes two messages at a time.
fn member() -> Pair {
    Pair::online_with(V5, ServerLimits::default(), |connect| {
        connect.receive_maximum = NonZeroU16::new(2).unwrap();
    })
}

fn terms() -> Arc<LoanTerms> {
    Arc::new(LoanTerms {
        filter: FilterSpec::try_from("$share/g/t").unwrap(),
        writer: PrincipalId::from_bytes([7; 16]),
    })
}

impl Pair {
    fn lend(&mut self, payload: &str, qos: Qos) -> Delivery {
        self.with_outbound(|outbound, now, out| {
            outbound.lend(&message("t", payload), &grant(qos), &terms(), now, out)
        })
    }

    fn returned(&mut self) -> Vec<String> {
        let loans = self.with_outbound(|outbound, _now, _out| outbound.take_loans());
        assert!(loans.iter().all(|loan| *loan.terms == *terms()));
        let payload = |loan: &tessera_session::Loan| loan.message.payload.to_vec();
        let texts = loans.iter().map(payload).map(String::from_utf8);
        texts.map(Result::unwrap).collect()
    }
}

#[test]
fn what_was_sent_or_waits_and_was_not_acknowledged_is_returned_in_order() {
    let mut pair = member();
    for payload in ["a", "b"] {
        assert_eq!(pair.lend(payload, QOS1), Delivery::Written);
    }
    for payload in ["c", "d"] {
        assert_eq!(pair.lend(payload, QOS1), Delivery::Queued);
    }
    pair.receive();
    // The second before the first, then a refusal: either way it is the client's.
    pair.acknowledge(puback(2));
    pair.receive();
    let refusal = Ack::with_reason(id(3), ReasonCode::UnspecifiedError);
    pair.acknowledge(Packet::PubAck(refusal));
    assert_eq!(pair.returned(), ["a", "d"]);
    assert!(pair.returned().is_empty(), "once");
}

#[test]
fn v5_mqtt_4_8_2_5_qos_2_is_not_returned_once_it_was_sent() {
    let mut pair = member();
    for payload in ["a", "b", "c"] {
        pair.lend(payload, QOS2);
    }
    pair.receive();
    pair.acknowledge(pubrec(1));
    assert_eq!(pair.returned(), ["c"]);
}

#[test]
fn a_busy_member_gets_qos_1_messages_until_its_window_is_full_and_none_of_qos_2() {
    let (small, large) = ("x".repeat(10_000), "x".repeat(60_000));
    for (receive_maximum, payload, qos, expected) in [
        (100, &small, QOS1, 10),
        (5, &small, QOS1, 5),
        (100, &large, QOS1, 2),
        (100, &small, QOS2, 2),
    ] {
        let mut pair = Pair::new(V5);
        pair.bounds = OutboundBounds {
            busy_at: 2,
            window_kib_max: 100,
            ..OutboundBounds::DEFAULT
        };
        let mut connect = connect(V5);
        connect.receive_maximum = NonZeroU16::new(receive_maximum).unwrap();
        pair.connect(connect);
        pair.accept(Accepted::default());
        for _ in 0..15 {
            pair.lend(payload, qos);
        }
        assert_eq!(pair.receive().len(), expected, "{receive_maximum}, {qos:?}");
        if qos == QOS1 {
            pair.acknowledge(puback(1));
            assert_eq!(pair.receive().len(), 1, "the window stays as wide");
            assert_eq!(pair.returned().len(), 14);
        }
    }
}

#[test]
fn what_is_not_lent_is_not_returned() {
    let mut pair = member();
    pair.deliver(&message("t", "own"), &grant(QOS1));
    pair.lend("lent", QOS1);
    pair.deliver(&message("t", "waits"), &grant(QOS1));
    pair.lend("qos 0", Qos::AtMostOnce);
    assert_eq!(pair.returned(), ["lent"]);
}

#[test]
fn an_inbox_is_told_how_far_its_messages_are_acknowledged_among_others() {
    let mut pair = member();
    let keep = |pair: &mut Pair, place, qos| {
        pair.with_outbound(|outbound, now, out| {
            outbound.deliver_kept(place, &message("t", "kept"), &grant(qos), now, out)
        })
    };
    let below = |pair: &mut Pair| pair.with_outbound(|outbound, _, _| outbound.kept_below(9));
    assert_eq!(below(&mut pair), 9, "there are none");
    pair.deliver(&message("t", "own"), &grant(QOS1));
    assert_eq!(keep(&mut pair, 5, QOS2), Delivery::Written);
    assert_eq!(keep(&mut pair, 7, QOS1), Delivery::WouldOverflow);
    pair.receive();
    pair.acknowledge(puback(1));
    assert_eq!(keep(&mut pair, 7, QOS1), Delivery::Written);
    pair.receive();
    pair.acknowledge(puback(3));
    assert_eq!(below(&mut pair), 5, "the first is still open");
    pair.acknowledge(pubrec(2));
    pair.receive();
    assert_eq!(below(&mut pair), 5);
    pair.acknowledge(pubcomp(2));
    assert_eq!(below(&mut pair), 9);
    assert!(pair.returned().is_empty(), "the inbox returns them");
}

#[test]
fn an_acknowledged_message_is_not_kept() {
    let (mut pair, terms) = (member(), terms());
    for number in 1..=100 {
        pair.with_outbound(|outbound, now, out| {
            outbound.lend(&message("t", "m"), &grant(QOS1), &terms, now, out)
        });
        pair.receive();
        if number > 1 {
            pair.acknowledge(puback(number));
        }
    }
    assert_eq!(Arc::strong_count(&terms), 2, "only the first one is lent");
    pair.acknowledge(puback(1));
    assert_eq!(Arc::strong_count(&terms), 1);
}
