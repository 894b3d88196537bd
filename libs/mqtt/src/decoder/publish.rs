//! Takes a checked PUBLISH from the buffer.

use std::ops::Range;

use bytes::{Buf as _, Bytes, BytesMut};

use crate::error::DecodeError;
use crate::forwarded::ForwardedProperties;
use crate::packet::Packet;
use crate::publish::{Checked, Publish, PublishTopic, qos_of};
use crate::scan::Scan;
use crate::topic::TopicName;

/// Takes the packet from the beginning of the buffer, as slices.
#[expect(
    clippy::unnecessary_wraps,
    reason = "built where it is returned: moving it costs as much as cutting it"
)]
#[inline(always)]
pub(super) fn take_publish(
    checked: Checked,
    found: Scan,
    buf: &mut BytesMut,
) -> Result<Option<Packet>, DecodeError> {
    let header = checked.header;
    let topic_start = header.len + 2;
    let mut frame = buf.split_to(header.packet_len).freeze();
    frame.advance(topic_start);
    let name = |frame: &Bytes| TopicName::from_checked(frame.slice(..checked.topic_len));
    let topic = match (found.topic_alias, checked.topic_len) {
        (None, _) => PublishTopic::Name(name(&frame)),
        (Some(alias), 0) => PublishTopic::Alias(alias),
        (Some(alias), _) => PublishTopic::Define {
            name: name(&frame),
            alias,
        },
    };
    let properties = forwarded(&frame, found.forwarded, checked.section.start - topic_start);
    Ok(Some(Packet::Publish(Publish {
        topic,
        payload: skip(frame, checked.section.end - topic_start),
        qos: qos_of(header.flags),
        retain: header.flags & 0b0001 != 0,
        dup: header.flags & 0b1000 != 0,
        packet_id: checked.packet_id,
        expiry_seconds: found.expiry_seconds,
        subscription_ids: found.subscription_ids,
        properties,
    })))
}

/// The forwarded properties in a section that begins at `start`.
#[inline]
fn forwarded(rest: &Bytes, range: Range<usize>, start: usize) -> ForwardedProperties {
    if range.is_empty() {
        return ForwardedProperties::EMPTY;
    }
    ForwardedProperties::from_checked(rest.slice(start + range.start..start + range.end))
}

/// The payload: the rest of the frame. An empty payload does not keep the buffer in memory.
#[inline]
fn skip(mut frame: Bytes, start: usize) -> Bytes {
    if start == frame.len() {
        return Bytes::new();
    }
    frame.advance(start);
    frame
}
