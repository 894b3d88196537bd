//! Messages that a server refuses while the connection goes on.

use bytes::{Bytes, BytesMut};
use tessera_mqtt::{
    DecodeLimits, Decoder, ForwardedProperties, ForwardedProperty, Message, Packet, PacketId,
    ProtocolVersion, Publish, PublishTopic, Qos, ReasonCode, RefusedAlias, RefusedPublish,
    TopicAlias, TopicName, encode,
};

use crate::harness::{connect_bytes, feed, hex, open_server};

use ProtocolVersion::{V5, V31, V311};

const PINGREQ: [u8; 2] = [0xC0, 0];

fn refused(decoder: &Decoder, bytes: &[u8]) -> RefusedPublish {
    let (mut packets, error) = feed(decoder, &[bytes, &PINGREQ].concat());
    assert_eq!((packets.pop(), error), (Some(Packet::PingReq), None));
    match packets.pop() {
        Some(Packet::RefusedPublish(refused)) => refused,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_packet_that_is_too_large_ends_the_connection() {
    for (version, bytes) in [
        (V5, "30 10 0001 74 00 78*12"),
        (V31, "30 10 0001 74 78*13"),
        (V311, "32 10 0001 74 0007 78*11"),
        (V311, "82 10 0001 000b 78*11 00"),
    ] {
        let mut decoder = open_server(version);
        decoder.limits_mut().packet_bytes_max = 10;
        let (_, error) = feed(&decoder, &hex(bytes));
        assert_eq!(
            error.map(|error| error.reason),
            Some(ReasonCode::PacketTooLarge)
        );
    }
}

#[test]
fn what_a_refused_publish_says_of_its_alias_is_kept() {
    let alias = TopicAlias::new(3).unwrap();
    let decoder = open_server(V5);
    // Topic `a` and a tab.
    let bad_topic = refused(&decoder, &hex("32 0b 0002 6109 0007 03 230003 78"));
    assert_eq!(bad_topic.topic_alias, Some(RefusedAlias::Refused(alias)));
    assert_eq!(bad_topic.qos, Qos::AtLeastOnce);
    assert_eq!(bad_topic.packet_id, PacketId::new(7));
    // A content type that is a tab.
    let bad_type = refused(&decoder, &hex("30 0b 0001 61 07 230003 03000109"));
    let name = TopicName::try_from("a").unwrap();
    let topic = PublishTopic::Define { name, alias };
    assert_eq!(bad_type.topic_alias, Some(RefusedAlias::Topic(topic)));
    let by_alias = refused(&decoder, &hex("30 0a 0000 07 230003 03000109"));
    let topic = PublishTopic::Alias(alias);
    assert_eq!(by_alias.topic_alias, Some(RefusedAlias::Topic(topic)));
}

#[test]
fn a_refused_publish_is_malformed_if_what_follows_its_topic_is() {
    for bytes in [
        "32 06 0002 6109 0000",
        "30 06 0002 6109 02 7f",
        "30 07 0002 6109 02 0102",
    ] {
        let (packets, error) = feed(&open_server(V5), &hex(bytes));
        assert!(packets.is_empty() && error.is_some(), "{bytes}");
    }
}

#[test]
fn older_messages_with_disallowed_characters_can_still_be_read_and_are_told_apart() {
    let message = |topic: &str, property| {
        let mut message = Message::new(TopicName::try_from(topic).unwrap(), Bytes::new());
        message.properties = ForwardedProperties::from_properties(property).unwrap();
        message
    };
    let none = None::<ForwardedProperty<'static>>;
    for usual in ["t", "a b~", "ü/\u{FEFF}", "\u{A0}", "\u{FFFD}", "😀"] {
        assert!(
            !message(usual, none).has_disallowed_characters(),
            "{usual:?}"
        );
        let text = Some(ForwardedProperty::User(usual, usual));
        assert!(!message("t", text).has_disallowed_characters(), "{usual:?}");
    }
    for unusual in [
        "\t",
        "a\u{1}",
        "a\u{1F}",
        "\u{7F}",
        "\u{80}",
        "\u{9F}",
        "\u{FDD0}",
        "\u{FDEF}",
        "\u{FFFE}",
        "\u{FFFF}",
        "\u{2FFFE}",
        "\u{10FFFF}",
        "long enough for more than one step\n",
    ] {
        let old = message(unusual, none);
        assert!(old.has_disallowed_characters(), "{unusual:?}");
        for text in [
            ForwardedProperty::ContentType(unusual),
            ForwardedProperty::ResponseTopic(unusual),
            ForwardedProperty::User(unusual, ""),
            ForwardedProperty::User("", unusual),
        ] {
            assert!(
                message("t", Some(text)).has_disallowed_characters(),
                "{text:?}"
            );
        }
        let packet = Packet::Publish(Publish::new(old, None));
        let mut bytes = BytesMut::new();
        encode(&packet, V5, &mut bytes).unwrap();
        let client = Decoder::client(V5, DecodeLimits::DEFAULT);
        assert_eq!(feed(&client, &bytes), (vec![packet], None), "{unusual:?}");
        refused(&open_server(V5), &bytes);
    }
}

#[test]
fn an_older_retained_message_with_disallowed_characters_may_be_removed() {
    for (version, bytes) in [
        (V311, "33 06 0002 6109 0007"),
        (V5, "33 07 0002 6109 0007 00"),
    ] {
        let (packets, error) = feed(&open_server(version), &hex(bytes));
        assert!(matches!(&packets[..], [Packet::Publish(_)]), "{error:?}");
    }
    for (version, bytes) in [
        (V311, "32 06 0002 6109 0007"),
        (V5, "33 08 0002 6109 0007 00 78"),
    ] {
        refused(&open_server(version), &hex(bytes));
    }
}

#[test]
fn a_refused_publish_is_not_sent_on() {
    let bytes = [&connect_bytes(V5)[..], &hex("30 05 0001 09 00 78")].concat();
    let (packets, _) = feed(&Decoder::server(DecodeLimits::DEFAULT), &bytes);
    let mut out = BytesMut::new();
    encode(&packets[1], V5, &mut out).unwrap_err();
    assert!(out.is_empty());
}
