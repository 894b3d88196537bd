//! Finds the packets in received bytes. This costs less than decoding them, and scenarios need only a few fields.

/// The longest remaining length has four bytes.
const LENGTH_BYTES_MAX: usize = 4;

/// One packet: its first byte and what follows the remaining length.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Frame<'a> {
    first: u8,
    pub(crate) body: &'a [u8],
}

/// The types of packets that a broker sends to these clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    ConnAck,
    Publish,
    PubAck,
    PubRec,
    PubRel,
    PubComp,
    SubAck,
    PingResp,
    /// A type that no scenario expects.
    Other(u8),
}

/// The result of [`Frame::split`].
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Split<'a> {
    /// The first packet, and how many bytes it has.
    Packet(Frame<'a>, usize),
    /// The packet is not complete yet.
    Incomplete,
    /// The remaining length is longer than MQTT allows.
    Malformed,
}

impl<'a> Frame<'a> {
    /// Splits off the first packet.
    pub(crate) fn split(bytes: &'a [u8]) -> Split<'a> {
        let Some((&first, rest)) = bytes.split_first() else {
            return Split::Incomplete;
        };
        let mut length = 0;
        for (at, &byte) in rest.iter().take(LENGTH_BYTES_MAX).enumerate() {
            length |= usize::from(byte & 0x7f) << (7 * at);
            if byte < 0x80 {
                let start = at + 1;
                return match rest.get(start..start + length) {
                    Some(body) => Split::Packet(Self { first, body }, 1 + start + length),
                    None => Split::Incomplete,
                };
            }
        }
        match rest.len() < LENGTH_BYTES_MAX {
            true => Split::Incomplete,
            false => Split::Malformed,
        }
    }

    pub(crate) const fn kind(&self) -> Kind {
        match self.first >> 4 {
            2 => Kind::ConnAck,
            3 => Kind::Publish,
            4 => Kind::PubAck,
            5 => Kind::PubRec,
            6 => Kind::PubRel,
            7 => Kind::PubComp,
            9 => Kind::SubAck,
            13 => Kind::PingResp,
            other => Kind::Other(other),
        }
    }

    /// The packet identifier of an acknowledgement, or of a PUBLISH at QoS 1 or 2.
    pub(crate) fn packet_id(&self) -> Option<u16> {
        let at = match self.kind() {
            Kind::Publish if self.first & 0b0110 == 0 => return None,
            Kind::Publish => 2 + usize::from(u16_at(self.body, 0)?),
            Kind::ConnAck
            | Kind::PubAck
            | Kind::SubAck
            | Kind::PubRec
            | Kind::PubRel
            | Kind::PubComp
            | Kind::PingResp
            | Kind::Other(_) => 0,
        };
        u16_at(self.body, at)
    }

    /// The last `bytes` of the packet. In a PUBLISH this is the payload, if it has this length.
    pub(crate) fn tail(&self, bytes: usize) -> Option<&'a [u8]> {
        self.body
            .len()
            .checked_sub(bytes)
            .map(|at| &self.body[at..])
    }
}

fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    let pair = bytes.get(at..at + 2)?.first_chunk()?;
    Some(u16::from_be_bytes(*pair))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_packet_is_found_when_it_is_complete() {
        let publish = [0x32, 7, 0, 1, b't', 0, 9, b'h', b'i', 0xd0, 0];
        for end in 0..9 {
            assert_eq!(Frame::split(&publish[..end]), Split::Incomplete);
        }
        let Split::Packet(frame, 9) = Frame::split(&publish) else {
            panic!("the packet was not found")
        };
        assert_eq!((frame.kind(), frame.packet_id()), (Kind::Publish, Some(9)));
        assert_eq!(frame.tail(2), Some(b"hi".as_slice()));
        assert_eq!(frame.tail(8), None);
        let Split::Packet(frame, 2) = Frame::split(&publish[9..]) else {
            panic!("the second packet was not found")
        };
        assert_eq!((frame.kind(), frame.packet_id()), (Kind::PingResp, None));
    }

    #[test]
    fn a_message_at_qos_0_has_no_packet_identifier() {
        let Split::Packet(frame, _) = Frame::split(&[0x30, 4, 0, 1, b't', b'x']) else {
            panic!("the packet was not found")
        };
        assert_eq!(frame.packet_id(), None);
    }

    #[test]
    fn a_length_of_two_bytes_is_read_and_one_of_five_is_refused() {
        let mut long = vec![0x30, 0xc8, 0x01];
        long.resize(203, 0);
        assert!(matches!(Frame::split(&long), Split::Packet(_, 203)));
        assert_eq!(
            Frame::split(&[0x30, 0xff, 0xff, 0xff, 0xff, 1]),
            Split::Malformed
        );
    }
}
