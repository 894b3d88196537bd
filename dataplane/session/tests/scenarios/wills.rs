//! Wills: those that are kept, refused, and dropped.

use bytes::Bytes;
use tessera_mqtt::{Connect, Message, Packet, ProtocolVersion, Qos, ReasonCode, Will};
use tessera_session::{Accepted, ServerLimits};

use crate::pair::{ALL, Pair, V3S, connect, topic};

const V5: ProtocolVersion = ProtocolVersion::V5;

fn will(qos: Qos, retain: bool) -> Will {
    let mut message = Message::new(topic("last/words"), Bytes::from_static(b"gone"));
    message.qos = qos;
    message.retain = retain;
    Will {
        message,
        delay_seconds: 0,
    }
}

/// The CONNECT is refused by the protocol itself; what the client got.
fn refused(limits: ServerLimits, connect: Connect) -> Vec<Packet> {
    let mut pair = Pair::with_limits(connect.version, limits);
    pair.send_bad(Packet::Connect(Box::new(connect)));
    assert_eq!(pair.inbound.will(), None, "no will of a refused connection");
    pair.receive()
}

fn refused_with(limits: ServerLimits, connect: Connect) -> ReasonCode {
    match refused(limits, connect).as_slice() {
        [Packet::ConnAck(connack)] => connack.reason,
        other => panic!("expected one CONNACK, got {other:?}"),
    }
}

#[test]
fn v5_mqtt_3_2_2_12_a_will_above_the_maximum_qos_is_refused_0x9b() {
    let limits = ServerLimits {
        maximum_qos: Qos::AtLeastOnce,
        ..ServerLimits::default()
    };
    let mut connect = connect(V5);
    connect.will = Some(will(Qos::ExactlyOnce, false));
    assert_eq!(refused_with(limits, connect), ReasonCode::QosNotSupported);
}

#[test]
fn v5_mqtt_3_2_2_13_a_retained_will_without_retain_is_refused_0x9a() {
    let limits = ServerLimits {
        retain_available: false,
        ..ServerLimits::default()
    };
    let mut connect = connect(V5);
    connect.will = Some(will(Qos::AtMostOnce, true));
    assert_eq!(
        refused_with(limits, connect),
        ReasonCode::RetainNotSupported
    );
}

/// Wills that can never be published, and what is said of them.
fn refused_wills() -> [(Will, ReasonCode); 6] {
    let on = |name: &str| {
        let mut will = will(Qos::AtMostOnce, false);
        will.message.topic = topic(name);
        will
    };
    let invalid = ReasonCode::TopicNameInvalid;
    [
        (on("$SYS/broker"), invalid),
        (on(&"/".repeat(40)), invalid),
        (on(&"x".repeat(2_000)), invalid),
        (on("a\tb"), ReasonCode::MalformedPacket),
        (will(Qos::ExactlyOnce, false), ReasonCode::QosNotSupported),
        (will(Qos::AtMostOnce, true), ReasonCode::RetainNotSupported),
    ]
}

#[test]
fn a_will_that_can_never_be_published_is_refused_unless_a_setting_drops_it_in_version_3() {
    let limits = || ServerLimits {
        retain_available: false,
        maximum_qos: Qos::AtLeastOnce,
        ..ServerLimits::default()
    };
    for (will, reason) in refused_wills() {
        for version in V3S {
            let mut pair = Pair::with_limits(version, limits());
            let mut connect = connect(version);
            connect.will = Some(will.clone());
            if !matches!(
                reason,
                ReasonCode::QosNotSupported | ReasonCode::RetainNotSupported
            ) {
                assert_eq!(refused_with(limits(), connect), ReasonCode::NotAuthorized);
                continue;
            }
            assert_eq!(pair.connect(connect).refused_will, Some(reason));
            assert_eq!(pair.accept(Accepted::default()).reason, ReasonCode::Success);
            assert_eq!(pair.inbound.will(), None);
        }
        let mut connect = connect(V5);
        connect.will = Some(will);
        assert_eq!(refused_with(limits(), connect), reason);
    }
}

#[test]
fn a_bridge_may_say_by_a_will_when_it_is_gone_and_is_accepted_without_it() {
    for version in ALL {
        let mut connect = connect(version);
        let mut will = will(Qos::AtLeastOnce, true);
        will.message.topic = topic("$SYS/broker/connection/site.cloud/state");
        connect.will = Some(will);
        let mut pair = Pair::new(version);
        let request = pair.connect(connect);
        assert_eq!(request.refused_will, Some(ReasonCode::TopicNameInvalid));
        assert_eq!(pair.accept(Accepted::default()).reason, ReasonCode::Success);
        assert_eq!(pair.inbound.will(), None);
    }
}

#[test]
fn a_will_on_the_servers_own_topics_is_refused_0x90() {
    let mut connect = connect(V5);
    let mut will = will(Qos::AtMostOnce, false);
    will.message.topic = topic("$SYS/broker");
    connect.will = Some(will);
    assert_eq!(
        refused_with(ServerLimits::default(), connect),
        ReasonCode::TopicNameInvalid
    );
}

#[test]
fn v5_mqtt_3_1_2_7_the_will_is_kept_from_connect_on() {
    for version in ALL {
        let mut connect = connect(version);
        connect.will = Some(will(Qos::AtLeastOnce, true));
        let mut pair = Pair::new(version);
        pair.connect(connect);
        pair.accept(Accepted::default());
        let kept = pair.inbound.take_will().expect("a will");
        assert_eq!(*kept, will(Qos::AtLeastOnce, true));
        assert_eq!(pair.inbound.will(), None);
    }
}
