//! Encodes one PUBLISH for the client, with its topic alias and packet identifier.

use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{
    EncodeError, Message, PublishHeader, TopicAliasUse, encode_publish, encode_publish_head,
    encoded_publish_len,
};

use super::alias::Choice;
use super::{Delivery, Grant, Numbering, Outbound, Sequence};

/// The largest possible packet. A client with this limit accepts every packet.
const PACKET_BYTES_MAX: u32 = 268_435_460;

impl Outbound {
    /// Writes a PUBLISH. Uses the alias and the sequence number only if the packet is not too large
    /// for the client.
    pub(super) fn write_publish(
        &mut self,
        message: &Message,
        grant: &Grant<'_>,
        sequence: Option<Sequence>,
        now: Duration,
        out: &mut BytesMut,
    ) -> Delivery {
        if grant.has_expired(now) && !self.sends_expired() {
            sequence
                .into_iter()
                .for_each(|sequence| self.pass_over(sequence));
            return Delivery::Expired;
        }
        let mut choice = self.aliases.choose(&message.topic, self.alias_limit);
        let mut header = PublishHeader {
            qos: grant.qos,
            retain: grant.retain,
            dup: grant.dup && sequence.is_some(),
            packet_id: sequence.map(Sequence::packet_id),
            topic_alias: alias_use(choice),
            subscription_ids: grant.subscription_ids,
            expiry_seconds: grant.expiry_seconds(now),
        };
        let fits = self.fits(message, &header)
            || self.fits_without_alias(message, &mut header, &mut choice);
        if !fits || self.encode(message, &header, out).is_err() {
            if let Some(sequence) = sequence {
                self.pass_over(sequence);
            }
            return Delivery::DroppedTooLarge;
        }
        if let Choice::Define(alias) = choice {
            self.aliases.define(alias, &message.topic);
        }
        if let Some(sequence) = sequence {
            self.window
                .written(sequence, grant.qos, message.body_bytes());
        }
        Delivery::Written
    }

    /// Takes the alias out of the header. It needs three bytes, and the message may fit without them.
    #[cold]
    fn fits_without_alias(
        &self,
        message: &Message,
        header: &mut PublishHeader<'_>,
        choice: &mut Choice,
    ) -> bool {
        (*choice, header.topic_alias) = (Choice::Plain, None);
        self.fits(message, header)
    }

    #[inline]
    fn encode(
        &mut self,
        message: &Message,
        header: &PublishHeader<'_>,
        out: &mut BytesMut,
    ) -> Result<(), EncodeError> {
        match message.is_large() {
            false => encode_publish(out, self.version, message, header).map(drop),
            true => self.encode_large(message, header),
        }
    }

    #[cold]
    fn encode_large(
        &mut self,
        message: &Message,
        header: &PublishHeader<'_>,
    ) -> Result<(), EncodeError> {
        let mut head = BytesMut::new();
        encode_publish_head(&mut head, self.version, message, header)?;
        self.queue
            .large_mut()
            .push(head.freeze(), message.payload.clone());
        Ok(())
    }

    /// Records that the delivery is skipped. If this machine numbers the deliveries, the next one
    /// gets the same number.
    fn pass_over(&mut self, sequence: Sequence) {
        match self.numbering {
            Numbering::Inbox => self.window.pass_over(sequence),
            Numbering::Own => {}
        }
    }

    /// Whether the client accepts a packet of this size (MQTT-3.1.2-24).
    #[inline]
    fn fits(&self, message: &Message, header: &PublishHeader<'_>) -> bool {
        if self.packet_bytes_max >= PACKET_BYTES_MAX {
            return true;
        }
        let len = encoded_publish_len(self.version, message, header);
        len.is_ok_and(|len| u32::try_from(len).is_ok_and(|len| len <= self.packet_bytes_max))
    }
}

const fn alias_use(choice: Choice) -> Option<TopicAliasUse> {
    match choice {
        Choice::Plain => None,
        Choice::Known(alias) => Some(TopicAliasUse {
            alias,
            with_topic: false,
        }),
        Choice::Define(alias) => Some(TopicAliasUse {
            alias,
            with_topic: true,
        }),
    }
}
