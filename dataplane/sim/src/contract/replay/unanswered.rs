//! Requests that a server may finish before it reads on.

use tessera_mqtt::Qos;

use super::Replay;
use crate::contract::history::{Act, Connection, MessageId, Moment};

impl Replay<'_> {
    /// Counts a request or an answer. Publishes of QoS 0 and 1 do not count: a server reads on while it stores them.
    pub(super) fn count_unanswered(&mut self, moment: Moment, connection: Connection, act: &Act) {
        let messages = &self.analysis.messages;
        let is_exact = |id: &MessageId| {
            let message = messages.get(id);
            message.is_some_and(|message| message.qos == Qos::ExactlyOnce)
        };
        let Some(record) = self.analysis.connections.get_mut(&connection) else {
            return;
        };
        let (asked, answered) = match act {
            Act::Subscribe { .. } | Act::Unsubscribe { .. } => (1, 0),
            Act::Publish(publish) => (u32::from(publish.qos == Qos::ExactlyOnce), 0),
            Act::SubAck { .. } | Act::UnsubAck { .. } => (0, 1),
            Act::Published { message } | Act::Refused { message } => {
                (0, u32::from(is_exact(message)))
            }
            Act::Connect(_)
            | Act::Connected { .. }
            | Act::Disconnect { .. }
            | Act::Closed { .. }
            | Act::Deliver(_)
            | Act::Dropped { .. }
            | Act::WillFired { .. }
            | Act::SessionExpired
            | Act::ReadRetained { .. }
            | Act::Retained { .. } => (0, 0),
        };
        let before = record.unanswered;
        record.unanswered = (before + asked).saturating_sub(answered);
        match (before, record.unanswered, &mut record.last_wait) {
            (0, 1.., wait) => *wait = Some((moment, None)),
            (1.., 0, Some((_, until))) => *until = Some(moment),
            _ => {}
        }
    }
}
