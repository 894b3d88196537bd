//! Which deliveries have an order among each other.

use std::sync::Arc;

use tessera_mqtt::Qos;

use crate::contract::analysis::{Key, Message, Received};
use crate::contract::history::{Connection, MessageId, Moment};
use crate::contract::verdict::Ruling;

/// Messages with the same key must be in order: publisher and its session, both connections if delivered at QoS 0,
/// topic, QoS published and delivered, receiver and its session.
pub(super) type Stream<'f> = (
    Key,
    u32,
    Option<(Connection, Connection)>,
    &'f Arc<str>,
    Qos,
    Qos,
    Key,
    u32,
);

/// The message that was published last, of those delivered: when it was published, when it was delivered, its number.
pub(super) type Latest = (Moment, Moment, MessageId);

pub(super) fn stream_of<'f>(message: &'f Message, received: &Received<'_>) -> Stream<'f> {
    let is_qos_0 = received.delivery.qos == Qos::AtMostOnce;
    (
        message.publisher,
        message.session,
        is_qos_0.then_some((message.connection, received.connection)),
        &message.topic,
        message.qos,
        received.delivery.qos,
        received.key,
        received.session,
    )
}

pub(super) fn report_order(
    latest: &Latest,
    this: &Latest,
    received: &Received<'_>,
    ruling: &mut Ruling<'_>,
) {
    let what = format!(
        "message {} was delivered after message {}, which was published later on {}",
        this.2.0, latest.2.0, received.delivery.topic
    );
    ruling.add_offence(what, &[latest.0, latest.1, this.0, this.1]);
}
