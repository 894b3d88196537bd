use super::*;
use tessera_mqtt::{DecodeLimits, Decoder, SubAck, SubscriptionOptions, TopicName};

const LIMITS: ServerLimits = ServerLimits {
    version: ProtocolVersion::V5,
    receive_maximum: 2,
    packet_bytes_max: 100,
};

fn message(qos: Qos) -> Message {
    let mut message = Message::new(TopicName::try_from("a/b").unwrap(), "x");
    message.qos = qos;
    message
}

fn id(number: u16) -> PacketId {
    PacketId::new(number).unwrap()
}

fn refusal(number: u16, reason: ReasonCode) -> Ack {
    Ack {
        reason,
        ..Ack::new(id(number))
    }
}

/// What the machine wrote, as a server reads it.
fn written(out: &mut BytesMut) -> Vec<Packet> {
    let mut connect = BytesMut::new();
    let connect_packet = tessera_mqtt::Connect::new(ProtocolVersion::V5, None);
    encode(
        &Packet::Connect(Box::new(connect_packet)),
        ProtocolVersion::V5,
        &mut connect,
    )
    .unwrap();
    connect.extend_from_slice(&std::mem::take(out));
    let mut decoder = Decoder::server(DecodeLimits::default());
    std::iter::from_fn(|| decoder.decode(&mut connect).unwrap())
        .skip(1)
        .collect()
}

fn success(codes: Vec<ReasonCode>) -> Response {
    Response { codes, text: None }
}

#[test]
fn a_qos_0_publish_is_done_at_once_and_a_qos_1_publish_after_puback() {
    let (mut machine, mut out) = (Machine::new(LIMITS), BytesMut::new());
    assert_eq!(
        machine
            .publish(message(Qos::AtMostOnce), 1, &mut out)
            .unwrap(),
        Some(1)
    );
    assert_eq!(
        machine
            .publish(message(Qos::AtLeastOnce), 2, &mut out)
            .unwrap(),
        None
    );
    assert_eq!(written(&mut out).len(), 2);
    let ack = refusal(1, ReasonCode::NoMatchingSubscribers);
    let effect = machine
        .handle_packet(Packet::PubAck(ack), &mut out)
        .unwrap();
    assert_eq!(
        effect,
        Effect::Responded(2, success(vec![ReasonCode::NoMatchingSubscribers]))
    );
}

#[test]
fn a_qos_2_publish_returns_the_reason_code_of_pubrec() {
    let (mut machine, mut out) = (Machine::new(LIMITS), BytesMut::new());
    machine
        .publish(message(Qos::ExactlyOnce), 1, &mut out)
        .unwrap();
    out.clear();
    let received = refusal(1, ReasonCode::NoMatchingSubscribers);
    for _repeated in 0..2 {
        let effect = machine
            .handle_packet(Packet::PubRec(received.clone()), &mut out)
            .unwrap();
        assert_eq!(effect, Effect::Nothing);
        assert_eq!(written(&mut out), [Packet::PubRel(Ack::new(id(1)))]);
    }
    let effect = machine
        .handle_packet(Packet::PubComp(Ack::new(id(1))), &mut out)
        .unwrap();
    assert_eq!(
        effect,
        Effect::Responded(1, success(vec![ReasonCode::NoMatchingSubscribers]))
    );
}

#[test]
fn no_pubrel_is_sent_for_a_refused_qos_2_message() {
    let (mut machine, mut out) = (Machine::new(LIMITS), BytesMut::new());
    machine
        .publish(message(Qos::ExactlyOnce), 1, &mut out)
        .unwrap();
    out.clear();
    let mut refused = refusal(1, ReasonCode::QuotaExceeded);
    refused.reason_string = Some(MqttString::try_from("why").unwrap());
    let effect = machine
        .handle_packet(Packet::PubRec(refused), &mut out)
        .unwrap();
    let response = Response {
        codes: vec![ReasonCode::QuotaExceeded],
        text: Some("why".into()),
    };
    assert_eq!(effect, Effect::Responded(1, response));
    assert!(out.is_empty());
    assert!(machine.has_room());
}

#[test]
fn no_more_messages_than_receive_maximum_are_unacknowledged() {
    let (mut machine, mut out) = (Machine::new(LIMITS), BytesMut::new());
    machine
        .publish(message(Qos::AtLeastOnce), 1, &mut out)
        .unwrap();
    assert!(machine.has_room());
    machine
        .publish(message(Qos::ExactlyOnce), 2, &mut out)
        .unwrap();
    assert!(!machine.has_room());
    machine
        .handle_packet(Packet::PubAck(Ack::new(id(1))), &mut out)
        .unwrap();
    assert!(machine.has_room());
}

#[test]
fn a_received_qos_2_message_is_delivered_once() {
    let (mut machine, mut out) = (Machine::<u32>::new(LIMITS), BytesMut::new());
    let mut publish = Publish::new(message(Qos::ExactlyOnce), Some(id(7)));
    let mut delivered = 0;
    for dup in [false, true] {
        publish.dup = dup;
        let packet = Packet::Publish(publish.clone());
        match machine.handle_packet(packet, &mut out).unwrap() {
            Effect::Deliver(delivery) => {
                assert_eq!(delivery.received.message, message(Qos::ExactlyOnce));
                assert_eq!(written(&mut out), [], "the application may not have it yet");
                let taken = delivery.unacknowledged.unwrap();
                machine.acknowledge(taken, &mut out).unwrap();
                delivered += 1;
            }
            Effect::Nothing => {}
            effect @ (Effect::Responded(..) | Effect::PingResponse | Effect::Ended(_)) => {
                panic!("{effect:?}")
            }
        }
    }
    assert_eq!(delivered, 1);
    machine
        .handle_packet(Packet::PubRel(Ack::new(id(7))), &mut out)
        .unwrap();
    let answers = written(&mut out);
    let expected = [
        Packet::PubRec(Ack::new(id(7))),
        Packet::PubRec(Ack::new(id(7))),
        Packet::PubComp(Ack::new(id(7))),
    ];
    assert_eq!(answers, expected);
    // After PUBREL the same identifier belongs to a new message.
    let again = machine
        .handle_packet(Packet::Publish(publish), &mut out)
        .unwrap();
    assert!(matches!(again, Effect::Deliver(_)));
}

#[test]
fn a_pubrel_from_an_earlier_connection_is_answered() {
    let (mut machine, mut out) = (Machine::<u32>::new(LIMITS), BytesMut::new());
    machine
        .handle_packet(Packet::PubRel(Ack::new(id(9))), &mut out)
        .unwrap();
    let completed = refusal(9, ReasonCode::PacketIdentifierNotFound);
    assert_eq!(written(&mut out), [Packet::PubComp(completed)]);
}

#[test]
fn a_subscribe_returns_the_reason_codes_of_suback() {
    let (mut machine, mut out) = (Machine::new(LIMITS), BytesMut::new());
    let filter = SubscribeFilter::new("a/#".try_into().unwrap(), SubscriptionOptions::default());
    machine.subscribe(vec![filter], 1, &mut out).unwrap();
    let codes = vec![ReasonCode::GrantedQos1];
    let suback = SubAck {
        packet_id: id(1),
        codes: codes.clone(),
        reason_string: None,
        user_properties: tessera_mqtt::UserProperties::EMPTY,
    };
    let effect = machine
        .handle_packet(Packet::SubAck(suback), &mut out)
        .unwrap();
    assert_eq!(effect, Effect::Responded(1, success(codes)));
}

#[test]
fn unexpected_packets_are_protocol_errors() {
    for packet in [
        Packet::PubAck(Ack::new(id(1))),
        Packet::PubRec(Ack::new(id(1))),
        Packet::PubComp(Ack::new(id(1))),
        Packet::PingReq,
    ] {
        let mut machine = Machine::<u32>::new(LIMITS);
        let broken = machine.handle_packet(packet, &mut BytesMut::new());
        assert!(matches!(broken, Err(Closed::Protocol(_))), "{broken:?}");
    }
    // PUBACK does not answer a QoS 2 message.
    let (mut machine, mut out) = (Machine::new(LIMITS), BytesMut::new());
    machine
        .publish(message(Qos::ExactlyOnce), 1, &mut out)
        .unwrap();
    assert!(
        machine
            .handle_packet(Packet::PubAck(Ack::new(id(1))), &mut out)
            .is_err()
    );
}

#[test]
fn a_packet_larger_than_the_server_accepts_is_not_sent() {
    let (mut machine, mut out) = (Machine::new(LIMITS), BytesMut::new());
    let mut large = message(Qos::AtLeastOnce);
    large.payload = vec![0; 200].into();
    assert!(machine.publish(large, 1, &mut out).is_err());
    assert!(out.is_empty());
    assert!(machine.has_room());
}

#[test]
fn packet_identifiers_in_use_are_skipped_after_the_numbers_wrap_around() {
    let limits = ServerLimits {
        receive_maximum: u16::MAX,
        ..LIMITS
    };
    let (mut machine, mut out) = (Machine::new(limits), BytesMut::new());
    machine
        .publish(message(Qos::AtLeastOnce), 0, &mut out)
        .unwrap();
    for round in 1..=u32::from(u16::MAX) {
        assert!(
            machine
                .publish(message(Qos::AtLeastOnce), round, &mut out)
                .is_ok()
        );
        out.clear();
        let used = machine.last_id;
        assert_ne!(used, if round > 1 { 1 } else { 0 }, "still waiting");
        machine
            .handle_packet(Packet::PubAck(Ack::new(id(used))), &mut out)
            .unwrap();
    }
}
