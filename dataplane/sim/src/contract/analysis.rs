//! What follows from a history: messages, connections, subscriptions, and how long each existed.
//!
//! Clients do not know when a server acts. So a subscription has two ends: from `maybe_ended` on it may have ended,
//! from `surely_ended` on it has ended. A delivery is required only before the first, and allowed until the second.

use std::collections::BTreeMap;
use std::sync::Arc;

use tessera_mqtt::Qos;

use super::history::{
    Client, Connect, Connection, Counted, Delivery, End, Health, History, MessageId, Micros,
    Moment, Node, Payload, Subscription, Tenant, Will,
};
use super::matching::{Group, takes};
use super::{Moments, Rules};

/// A client of a tenant.
pub(crate) type Key = (Tenant, Client);

/// A message of a client.
#[derive(Debug)]
pub(crate) struct Message {
    pub(crate) id: MessageId,
    pub(crate) publisher: Key,
    /// The number of the publisher's session.
    pub(crate) session: u32,
    /// The connection on which it was sent first.
    pub(crate) connection: Connection,
    pub(crate) topic: Arc<str>,
    pub(crate) qos: Qos,
    pub(crate) retain: bool,
    pub(crate) is_empty: bool,
    pub(crate) expiry_seconds: Option<u32>,
    /// When it was sent, the first time and again. Never empty.
    pub(crate) sends: Vec<Moment>,
    pub(crate) acked: Option<Moment>,
}

impl Message {
    pub(crate) fn begun(&self) -> Moment {
        self.sends.first().copied().unwrap_or(Moment(0))
    }

    /// When it was last sent before `moment`.
    pub(crate) fn last_sent_before(&self, moment: Moment) -> Moment {
        let last = self.sends.iter().copied().rfind(|sent| *sent < moment);
        last.unwrap_or_else(|| self.begun())
    }
}

/// What the history says about one connection.
#[derive(Debug)]
pub(crate) struct ConnectionRecord {
    pub(crate) key: Key,
    pub(crate) connection: Connection,
    pub(crate) node: Option<Node>,
    pub(crate) request: Connect,
    pub(crate) connect: Moment,
    pub(crate) connected: Option<Moment>,
    /// The number of the client's session. Known from the CONNACK on.
    pub(crate) session: u32,
    pub(crate) epoch: Option<u64>,
    pub(crate) disconnect: Option<Moment>,
    /// When the process of its node ended.
    pub(crate) node_ended: Option<Moment>,
    pub(crate) closed: Option<(Moment, End)>,
    /// The client's next connection that succeeded: when its CONNECT was sent and when its CONNACK came.
    pub(crate) taken_over_by: Option<(Moment, Moment)>,
    /// Number of its requests without an answer, of those that a server may finish before it reads on.
    pub(crate) unanswered: u32,
    /// Its last period with such requests: when the first one was sent, and when the last one was answered.
    pub(crate) last_wait: Option<(Moment, Option<Moment>)>,
}

impl ConnectionRecord {
    /// Whether nothing can have ended the connection by then.
    pub(crate) fn lasts_until(&self, moment: Moment) -> bool {
        let closed = self.closed.map(|(closed, _)| closed);
        let taken_over = self.taken_over_by.map(|(connect, _)| connect);
        let ends = [self.disconnect, self.node_ended, closed, taken_over];
        ends.into_iter().flatten().all(|end| end > moment)
    }
}

/// One filter of one session.
#[derive(Debug)]
pub(crate) struct Sub {
    pub(crate) key: Key,
    /// The number of the client's session.
    pub(crate) session: u32,
    pub(crate) filter: Arc<str>,
    pub(crate) group: Option<Group>,
    pub(crate) no_local: bool,
    pub(crate) retain_as_published: bool,
    pub(crate) invoked: Moment,
    pub(crate) acked: Option<Moment>,
    pub(crate) granted: Qos,
    /// Whether its session continues after a connection ends.
    pub(crate) is_persistent: bool,
    pub(crate) maybe_ended: Option<Moment>,
    pub(crate) surely_ended: Option<Moment>,
    /// When UNSUBSCRIBE was sent.
    pub(crate) leaving: Option<Moment>,
    /// When UNSUBACK came.
    pub(crate) unsubscribed: Option<Moment>,
}

impl Sub {
    /// Whether its SUBACK came before `from`, and it surely still exists at `still`.
    pub(crate) fn surely_exists(&self, from: Moment, still: Moment) -> bool {
        let begun = self.acked.is_some_and(|acked| acked < from);
        begun && self.maybe_ended.is_none_or(|ended| ended > still)
    }

    /// Whether it may exist at some time between `from` and `to`.
    pub(crate) fn may_exist(&self, from: Moment, to: Moment) -> bool {
        self.invoked < to && self.surely_ended.is_none_or(|ended| ended > from)
    }
}

/// A SUBSCRIBE packet. Each one asks for retained messages, also if the subscriptions exist already.
#[derive(Debug)]
pub(crate) struct Subscribe {
    /// Its connection and its packet identifier.
    pub(crate) packet: (Connection, u16),
    pub(crate) filters: Vec<Subscription>,
    pub(crate) sent: Moment,
    pub(crate) acked: Option<Moment>,
}

/// A delivery.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Received<'a> {
    pub(crate) moment: Moment,
    pub(crate) key: Key,
    pub(crate) connection: Connection,
    pub(crate) session: u32,
    pub(crate) delivery: &'a Delivery,
}

impl Received<'_> {
    /// Whether it may be a retained message for a new subscription. Other deliveries have RETAIN only with Retain As
    /// Published.
    pub(crate) const fn may_be_replay(&self) -> bool {
        self.delivery.retain
    }

    pub(crate) const fn message(&self) -> Option<MessageId> {
        match self.delivery.payload {
            Payload::Message(id) => Some(id),
            Payload::Empty => None,
        }
    }
}

/// A CONNACK whose Session Present flag must be wrong.
#[derive(Debug)]
pub(crate) struct SessionFault {
    pub(crate) kind: SessionFaultKind,
    /// The CONNECT and its CONNACK, and the CONNACK before.
    pub(crate) moments: Vec<Moment>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SessionFaultKind {
    /// The session should be present, but is not.
    Lost,
    /// The session is present, though there was none before, or the client requested a clean start.
    Impossible,
    /// The session is present, though it should have expired long ago.
    Expired,
}

/// The messages, connections, sessions and subscriptions that follow from a history. The rules are checked against it.
#[derive(Debug)]
pub(crate) struct Analysis<'a> {
    pub(crate) history: &'a History,
    pub(crate) rules: &'a Rules,
    pub(crate) messages: BTreeMap<MessageId, Message>,
    /// In the order of their first PUBLISH.
    pub(crate) published: Vec<MessageId>,
    /// All wills by their message, with the connection that they belong to.
    pub(crate) wills: BTreeMap<MessageId, (Connection, Will)>,
    pub(crate) connections: BTreeMap<Connection, ConnectionRecord>,
    pub(crate) subs: Vec<Sub>,
    pub(crate) subs_of: BTreeMap<Key, Vec<usize>>,
    /// For each client, in the order in which they were sent.
    pub(crate) subscribes: BTreeMap<Key, Vec<Subscribe>>,
    /// For each client and each topic on which it received something: its subscriptions that match the topic.
    pub(crate) by_topic: BTreeMap<Key, BTreeMap<Arc<str>, Vec<usize>>>,
    pub(crate) received: Vec<Received<'a>>,
    pub(crate) received_of: BTreeMap<MessageId, Vec<usize>>,
    /// All CONNACKs.
    pub(crate) connects: Moments,
    /// When each client was connected: begin and end.
    pub(crate) connected: BTreeMap<Key, Vec<(Moment, Option<Moment>)>>,
    pub(crate) quiets: Moments,
    /// When processes of nodes ended, and which node it was. `None`: all nodes.
    pub(crate) node_ends: Vec<(Moment, Option<Node>)>,
    /// When nodes were cut off from each other: begin and end.
    pub(crate) cut_offs: Vec<(Micros, Micros)>,
    /// Each change of the service's health.
    pub(crate) health: Vec<(Micros, Health)>,
    pub(crate) dropped: BTreeMap<Key, u64>,
    pub(crate) fired: BTreeMap<MessageId, Moments>,
    pub(crate) session_faults: Vec<SessionFault>,
    /// Number of CONNACKs to clients that surely have a session.
    pub(crate) sessions_judged: u64,
    pub(crate) counted: Vec<(Moment, Counted)>,
    /// PUBACKs and PUBRECs.
    pub(crate) acks: Vec<(Moment, Connection, MessageId)>,
    /// Reads of retained messages.
    pub(crate) reads: Vec<Read>,
    /// Why the history is not valid, if it is not.
    pub(crate) invalid: Option<String>,
}

/// How a message was published, by a client or as a will.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Origin<'a> {
    pub(crate) publisher: Key,
    pub(crate) topic: &'a Arc<str>,
    pub(crate) qos: Qos,
    pub(crate) retain: bool,
    /// The message cannot be delivered before this moment. For a will it is the CONNECT that contains it.
    pub(crate) begun: Moment,
}

/// A read of a retained message.
#[derive(Debug, Clone)]
pub(crate) struct Read {
    pub(crate) tenant: Tenant,
    pub(crate) topic: Arc<str>,
    pub(crate) begun: Moment,
    pub(crate) ended: Moment,
    pub(crate) saw: Option<MessageId>,
}

impl<'a> Analysis<'a> {
    /// Finds the subscriptions that match the topics of the received messages.
    pub(crate) fn match_received(&mut self) {
        for received in &self.received {
            let topics = self.by_topic.entry(received.key).or_default();
            let topic = &received.delivery.topic;
            if !topics.contains_key(topic) {
                let subs = self.subs_of.get(&received.key).cloned();
                let mut subs = subs.unwrap_or_default();
                let takes_it = |sub: &Sub| takes(&sub.filter, topic);
                subs.retain(|at| self.subs.get(*at).is_some_and(takes_it));
                topics.insert(Arc::clone(topic), subs);
            }
        }
    }

    pub(crate) fn at(&self, moment: Moment) -> Micros {
        self.history.at(moment)
    }

    /// Whether the client is connected at `moment`.
    pub(crate) fn is_connected(&self, key: Key, moment: Moment) -> bool {
        let Some(spans) = self.connected.get(&key) else {
            return false;
        };
        let after = spans.partition_point(|(from, _)| *from < moment);
        let last = after.checked_sub(1).and_then(|at| spans.get(at));
        last.is_some_and(|(_, to)| to.is_none_or(|to| to > moment))
    }

    /// The first quiet moment after `from`. By then the server has handled everything that clients sent before.
    pub(crate) fn rest_after(&self, from: Moment) -> Option<Moment> {
        let first = self.quiets.partition_point(|quiet| *quiet <= from);
        self.quiets.get(first).copied()
    }

    /// The first quiet moment after `from` at which all of these clients are connected.
    pub(crate) fn quiet_after(&self, from: Moment, keys: &[Key]) -> Option<Moment> {
        let first = self.quiets.partition_point(|quiet| *quiet <= from);
        let quiets = self.quiets.get(first..).unwrap_or_default();
        let is_due = |quiet: &&Moment| keys.iter().all(|key| self.is_connected(*key, **quiet));
        quiets.iter().find(is_due).copied()
    }

    /// How a message was published, by a client or as a will.
    pub(crate) fn origin(&self, id: MessageId) -> Option<Origin<'_>> {
        if let Some(message) = self.messages.get(&id) {
            return Some(Origin {
                publisher: message.publisher,
                topic: &message.topic,
                qos: message.qos,
                retain: message.retain,
                begun: message.begun(),
            });
        }
        let (connection, will) = self.wills.get(&id)?;
        let record = self.connections.get(connection)?;
        Some(Origin {
            publisher: record.key,
            topic: &will.topic,
            qos: will.qos,
            retain: will.retain,
            begun: record.connect,
        })
    }

    /// All deliveries of a message, in order.
    pub(crate) fn deliveries(&self, id: MessageId) -> impl Iterator<Item = &Received<'a>> {
        let found = self.received_of.get(&id).map_or(&[][..], Vec::as_slice);
        found.iter().filter_map(|at| self.received.get(*at))
    }

    /// Subscriptions of a client that match this topic. It must be a topic on which the client received something.
    pub(crate) fn subs_for(&self, key: Key, topic: &str) -> impl Iterator<Item = &Sub> {
        let topics = self.by_topic.get(&key);
        let found = topics.and_then(|topics| topics.get(topic));
        let found = found.map_or(&[][..], Vec::as_slice);
        found.iter().filter_map(|at| self.subs.get(*at))
    }

    /// Whether the message may have expired by then: it has, if the server received it right after the PUBLISH.
    pub(crate) fn may_have_expired(&self, message: &Message, by: Moment) -> bool {
        message.expiry_seconds.is_some_and(|seconds| {
            let expiry = Micros::from_seconds(seconds.into());
            let earliest = self.at(message.begun()).plus(expiry);
            self.at(by).plus(self.rules.clock_slack) >= earliest
        })
    }

    /// Each health that the service had at some time between `from` and `to`.
    pub(crate) fn health_between(&self, from: Micros, to: Micros) -> impl Iterator<Item = Health> {
        let first = self.health.partition_point(|(since, _)| *since <= from);
        let changes = self.health.iter().skip(first.saturating_sub(1));
        let changes = changes.take_while(move |(since, _)| *since <= to);
        changes.map(|(_, health)| *health)
    }

    /// Whether the history has a fault of any kind between `from` and `to`.
    pub(crate) fn has_fault_between(&self, from: Micros, to: Micros) -> bool {
        let mut ends = self.node_ends.iter().map(|(ended, _)| self.at(*ended));
        let mut cuts = self.cut_offs.iter();
        ends.any(|ended| (from..=to).contains(&ended))
            || cuts.any(|(begin, end)| *begin <= to && from <= *end)
            || self
                .health_between(from, to)
                .any(|health| health != Health::Healthy)
    }

    /// Whether the receiver may have got the message through a shared subscription.
    pub(crate) fn may_be_shared(&self, received: &Received<'_>) -> bool {
        let mut subs = self.subs_for(received.key, &received.delivery.topic);
        subs.any(|sub| sub.group.is_some() && sub.invoked < received.moment)
    }

    /// Whether an earlier connection may have put this retained message into the session's queue.
    pub(crate) fn may_be_left_over(&self, message: &Message, received: &Received<'_>) -> bool {
        let record = self.connections.get(&received.connection);
        let Some(connected) = record.and_then(|record| record.connected) else {
            return true;
        };
        let is_earlier = |sub: &Sub| sub.is_persistent && sub.invoked < connected;
        received.delivery.qos > Qos::AtMostOnce
            && message.begun() < connected
            && self.subs_for(received.key, &message.topic).any(is_earlier)
    }

    /// When a node first accepted a connection after `ended`.
    pub(crate) fn served_again(&self, ended: Moment) -> Option<Moment> {
        let after = self
            .connects
            .partition_point(|connected| *connected < ended);
        self.connects.get(after).copied()
    }
}
