//! A PUBLISH that a server does not accept, although the connection may continue.

use bytes::Bytes;

use super::PublishTopic;
use super::read::{qos_of, section_of, split_packet_id};
use crate::cursor::Context;
use crate::error::Fault;
use crate::header::Header;
use crate::property;
use crate::reason::ReasonCode;
use crate::scan::{PropertyContext, cut_short, scan};
use crate::topic::TopicName;
use crate::values::{PacketId, Qos, TopicAlias};

/// A client's PUBLISH that can never be accepted: the reason, and what its acknowledgement needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefusedPublish {
    /// Its QoS.
    pub qos: Qos,
    /// The packet identifier. Set only with QoS 1 and 2, and always then.
    pub packet_id: Option<PacketId>,
    /// Its topic alias, which must be handled although the message is refused.
    pub topic_alias: Option<RefusedAlias>,
    /// The reason code.
    pub reason: ReasonCode,
    /// The reason as text. It can be used as a Reason String.
    pub text: &'static str,
    /// The limit that was exceeded, if any.
    pub bound: Option<u64>,
}

/// The topic alias of a refused PUBLISH. Later packets may use it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RefusedAlias {
    /// The alias is used or defined as in any other PUBLISH.
    Topic(PublishTopic),
    /// The alias stands for a topic that is refused.
    Refused(TopicAlias),
}

impl RefusedPublish {
    fn new(header: Header, packet_id: Option<PacketId>, fault: Fault) -> Self {
        Self {
            qos: qos_of(header.flags),
            packet_id,
            topic_alias: None,
            reason: fault.reason,
            text: fault.text,
            bound: fault.bound,
        }
    }
}

/// Reads the rest of a complete packet whose topic or properties have this fault.
#[cold]
pub(crate) fn refuse(
    header: Header,
    frame: &[u8],
    context: Context<'_>,
    fault: Fault,
) -> Result<RefusedPublish, Fault> {
    let (topic, rest) = property::split_field(&frame[header.len..]).ok_or_else(cut_short)?;
    let (packet_id, rest) = split_packet_id(qos_of(header.flags), rest)?;
    let mut refused = RefusedPublish::new(header, packet_id, fault);
    if context.version.is_v5() {
        let section = section_of(frame, frame.len() - rest.len())?;
        let found = scan(&frame[section], PropertyContext::ToServer, context.limits)?;
        refused.topic_alias = found.topic_alias.map(|alias| alias_of(alias, topic, fault));
    }
    Ok(refused)
}

fn alias_of(alias: TopicAlias, topic: &[u8], fault: Fault) -> RefusedAlias {
    if topic.is_empty() {
        return RefusedAlias::Topic(PublishTopic::Alias(alias));
    }
    if fault.reason == ReasonCode::TopicNameInvalid {
        return RefusedAlias::Refused(alias);
    }
    let name = TopicName::from_checked(Bytes::copy_from_slice(topic));
    RefusedAlias::Topic(PublishTopic::Define { name, alias })
}
