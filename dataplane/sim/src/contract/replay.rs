//! Reads a history once, from begin to end, and builds its analysis.

mod subscriptions;
mod unanswered;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Rules;
use super::analysis::{
    Analysis, ConnectionRecord, Key, Message, Read, Received, SessionFault, SessionFaultKind,
};
use super::history::{
    Act, Connect, Connection, End, Event, History, MessageId, Micros, Moment, Node, Publish, Who,
};

/// What is known of a client's session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum Session {
    /// The client has never connected.
    #[default]
    None,
    /// The client may have a session.
    Maybe,
    /// The client has a session: its CONNACK came, and nothing after it can have ended the session.
    Sure,
}

#[derive(Debug, Default)]
struct ClientState {
    session: Session,
    /// The last known session ends with its connection.
    is_transient: bool,
    /// Number of CONNECTs that were sent.
    connects: u32,
    /// The number of the present session.
    number: u32,
    connection: Option<Connection>,
    /// The smallest and the largest possible session expiry interval, in seconds.
    expiry: (u32, u32),
    /// The earliest and the latest time when the client may have lost its connection, if it has none.
    disconnected: Option<(Micros, Micros)>,
    /// The latest CONNACK of the session.
    since: Option<Moment>,
    /// Subscriptions that may exist.
    subs: Vec<usize>,
    /// SUBSCRIBEs and UNSUBSCRIBEs without an answer, by connection and packet identifier.
    asked: BTreeMap<(Connection, u16), Vec<usize>>,
    read: BTreeMap<Arc<str>, Moment>,
}

pub(crate) struct Replay<'a> {
    analysis: Analysis<'a>,
    clients: BTreeMap<Key, ClientState>,
    last: Micros,
}

impl<'a> Replay<'a> {
    pub(crate) fn new(history: &'a History, rules: &'a Rules) -> Self {
        Self {
            analysis: Analysis {
                history,
                rules,
                messages: BTreeMap::new(),
                published: Vec::new(),
                wills: BTreeMap::new(),
                connections: BTreeMap::new(),
                subs: Vec::new(),
                subs_of: BTreeMap::new(),
                subscribes: BTreeMap::new(),
                by_topic: BTreeMap::new(),
                received: Vec::new(),
                received_of: BTreeMap::new(),
                connects: Vec::new(),
                connected: BTreeMap::new(),
                quiets: Vec::new(),
                node_ends: Vec::new(),
                cut_offs: Vec::new(),
                health: Vec::new(),
                dropped: BTreeMap::new(),
                fired: BTreeMap::new(),
                session_faults: Vec::new(),
                sessions_judged: 0,
                counted: Vec::new(),
                acks: Vec::new(),
                reads: Vec::new(),
                invalid: None,
            },
            clients: BTreeMap::new(),
            last: Micros(0),
        }
    }

    pub(crate) fn run(mut self) -> Analysis<'a> {
        let history = self.analysis.history;
        for (at, entry) in history.entries().iter().enumerate() {
            let moment = Moment(at);
            if entry.at < self.last {
                self.mark_invalid(moment, "its time is before that of the previous entry");
            }
            self.last = entry.at;
            match &entry.event {
                Event::Act { who, act } => self.act(moment, who, act),
                Event::NodeEnded { node } => self.node_ended(moment, *node),
                Event::CutOff { until } => self.analysis.cut_offs.push((entry.at, *until)),
                Event::Health(health) => self.analysis.health.push((entry.at, *health)),
                Event::Quiet => self.analysis.quiets.push(moment),
                Event::Counted(counted) => self.analysis.counted.push((moment, *counted)),
            }
        }
        self.analysis.match_received();
        self.analysis
    }

    fn act(&mut self, moment: Moment, who: &Who, act: &'a Act) {
        let key = (who.tenant, who.client);
        self.count_unanswered(moment, who.connection, act);
        match act {
            Act::Connect(request) => self.connect(moment, who, request),
            Act::Connected {
                session_present,
                epoch,
            } => self.connected(moment, key, who.connection, *session_present, *epoch),
            Act::Disconnect {
                with_will: _,
                expiry_seconds,
            } => self.disconnect(moment, key, who.connection, *expiry_seconds),
            Act::Closed { end } => self.closed(moment, key, who.connection, *end),
            Act::Subscribe { packet, filters } => {
                self.subscribe(moment, key, (who.connection, *packet), filters);
            }
            Act::SubAck { packet, granted } => {
                self.suback(moment, key, (who.connection, *packet), granted);
            }
            Act::Unsubscribe { packet, filters } => {
                self.unsubscribe(moment, key, (who.connection, *packet), filters);
            }
            Act::UnsubAck { packet } => self.unsuback(moment, key, (who.connection, *packet)),
            Act::Publish(publish) => self.publish(moment, key, who.connection, publish),
            Act::Published { message } => self.acknowledged(moment, who.connection, *message),
            Act::Refused { message: _ } => {}
            Act::Deliver(delivery) => {
                let connections = &self.analysis.connections;
                let old = connections
                    .get(&who.connection)
                    .filter(|record| record.taken_over_by.is_some());
                let session = old.map(|record| record.session);
                let session = session.unwrap_or_else(|| self.client(key).number);
                self.received(Received {
                    moment,
                    key,
                    connection: who.connection,
                    session,
                    delivery,
                });
            }
            Act::Dropped { count } => *self.analysis.dropped.entry(key).or_default() += count,
            Act::WillFired { message } => {
                self.analysis
                    .fired
                    .entry(*message)
                    .or_default()
                    .push(moment);
            }
            Act::SessionExpired => {
                self.end_session(moment, key);
                self.client(key).session = Session::Maybe;
            }
            Act::ReadRetained { topic } => {
                self.client(key).read.insert(Arc::clone(topic), moment);
            }
            Act::Retained { topic, saw } => {
                let Some(begun) = self.client(key).read.remove(topic) else {
                    return self.mark_invalid(moment, "an answer to a read that did not begin");
                };
                self.analysis.reads.push(Read {
                    tenant: key.0,
                    topic: Arc::clone(topic),
                    begun,
                    ended: moment,
                    saw: *saw,
                });
            }
        }
    }

    fn acknowledged(&mut self, moment: Moment, connection: Connection, message: MessageId) {
        self.analysis.acks.push((moment, connection, message));
        match self.analysis.messages.get_mut(&message) {
            Some(message) => {
                message.acked.get_or_insert(moment);
            }
            None => self.mark_invalid(
                moment,
                "an acknowledgement of a message that was not published",
            ),
        }
    }

    fn client(&mut self, key: Key) -> &mut ClientState {
        self.clients.entry(key).or_default()
    }

    fn mark_invalid(&mut self, moment: Moment, what: &str) {
        let invalid = &mut self.analysis.invalid;
        invalid.get_or_insert_with(|| format!("entry {}: {what}", moment.0));
    }

    fn connect(&mut self, moment: Moment, who: &Who, request: &Connect) {
        let (key, connection) = ((who.tenant, who.client), who.connection);
        if let Some(will) = &request.will {
            let will = (connection, will.clone());
            self.analysis.wills.insert(will.1.message, will);
        }
        let record = ConnectionRecord {
            key,
            connection,
            node: who.node,
            request: request.clone(),
            connect: moment,
            connected: None,
            session: 0,
            epoch: None,
            disconnect: None,
            node_ended: None,
            closed: None,
            taken_over_by: None,
            unanswered: 0,
            last_wait: None,
        };
        if self
            .analysis
            .connections
            .insert(connection, record)
            .is_some()
        {
            self.mark_invalid(moment, "a second CONNECT on one connection");
        }
        self.check_expiry(moment, key, moment);
        let is_ended_by_takeover = self.client(key).expiry.0 == 0;
        if request.clean_start || is_ended_by_takeover {
            self.may_end_session(moment, key);
        }
        let state = self.client(key);
        state.connects += 1;
        let (least, most) = state.expiry;
        if state.session == Session::None {
            state.expiry = (request.expiry_seconds, request.expiry_seconds);
            state.session = Session::Maybe;
        } else {
            state.expiry = (
                least.min(request.expiry_seconds),
                most.max(request.expiry_seconds),
            );
        }
    }

    /// Notes it if the session may have expired by now. Its connection ended at `connect` at the latest: that is when
    /// the client sent the next CONNECT.
    fn check_expiry(&mut self, moment: Moment, key: Key, connect: Moment) {
        let at = self
            .analysis
            .at(moment)
            .plus(self.analysis.rules.clock_slack);
        let asked = self.analysis.at(connect);
        let state = self.client(key);
        let ended = state
            .disconnected
            .map_or(asked, |(first, _)| first.min(asked));
        let expiry = Micros::from_seconds(state.expiry.0.into());
        if state.expiry.0 != u32::MAX && at >= ended.plus(expiry) {
            self.may_end_session(moment, key);
        }
    }

    fn connected(
        &mut self,
        moment: Moment,
        key: Key,
        connection: Connection,
        present: Option<bool>,
        epoch: Option<u64>,
    ) {
        let Some(record) = self.analysis.connections.get_mut(&connection) else {
            return self.mark_invalid(moment, "a CONNACK without a CONNECT");
        };
        record.connected = Some(moment);
        record.epoch = epoch;
        let (connect, request) = (record.connect, record.request.clone());
        self.analysis.connects.push(moment);
        // The session may expire while the CONNECT waits for its answer.
        self.check_expiry(moment, key, connect);
        if let Some(present) = present {
            self.judge_session(moment, key, connect, &request, present);
        }
        // MQTT 3.1 has no Session Present flag. But a session that ends with its connection has surely ended.
        let has_ended = present.is_none() && self.client(key).is_transient;
        self.client(key).is_transient = request.expiry_seconds == 0;
        if request.clean_start || present == Some(false) || has_ended {
            self.end_session(moment, key);
            self.client(key).number += 1;
        }
        let state = self.client(key);
        let number = state.number;
        state.session = Session::Sure;
        state.since = Some(moment);
        state.expiry = (request.expiry_seconds, request.expiry_seconds);
        state.disconnected = None;
        let former = state.connection.replace(connection);
        if let Some(record) = self.analysis.connections.get_mut(&connection) {
            record.session = number;
        }
        if let Some(former) = former
            && let Some(record) = self.analysis.connections.get_mut(&former)
        {
            record.taken_over_by = Some((connect, moment));
        }
        let spans = self.analysis.connected.entry(key).or_default();
        if let Some((_, to)) = spans.last_mut() {
            to.get_or_insert(moment);
        }
        spans.push((moment, None));
    }

    /// Checks whether the Session Present flag of a CONNACK can be correct.
    fn judge_session(
        &mut self,
        moment: Moment,
        key: Key,
        connect: Moment,
        request: &Connect,
        present: bool,
    ) {
        let late = self.analysis.rules.session_expiry_late;
        let at = self.analysis.at(connect);
        let state = self.client(key);
        let is_sure = state.session == Session::Sure;
        let has_expired = state.disconnected.is_some_and(|(_, last)| {
            let expiry = Micros::from_seconds(state.expiry.1.into()).plus(late);
            state.expiry.1 != u32::MAX && at > last.plus(expiry)
        });
        let is_first = state.connects == 1;
        let since = state.since;
        let kind = match (request.clean_start, present) {
            (true, true) => Some(SessionFaultKind::Impossible),
            (false, false) if is_sure => Some(SessionFaultKind::Lost),
            (false, true) if has_expired => Some(SessionFaultKind::Expired),
            (false, true) if is_first => Some(SessionFaultKind::Impossible),
            (true | false, false) | (false, true) => None,
        };
        if is_sure && !request.clean_start {
            self.analysis.sessions_judged += 1;
        }
        if let Some(kind) = kind {
            let moments = since.into_iter().chain([connect, moment]).collect();
            self.analysis
                .session_faults
                .push(SessionFault { kind, moments });
        }
    }

    fn disconnect(
        &mut self,
        moment: Moment,
        key: Key,
        connection: Connection,
        expiry_seconds: Option<u32>,
    ) {
        if let Some(record) = self.analysis.connections.get_mut(&connection) {
            record.disconnect = Some(moment);
        }
        let at = self.analysis.at(moment);
        let state = self.client(key);
        if state.connection != Some(connection) {
            return;
        }
        if let Some(seconds) = expiry_seconds {
            state.expiry = (state.expiry.0.min(seconds), state.expiry.1.max(seconds));
        }
        self.may_lose_connection(moment, at, key);
    }

    fn closed(&mut self, moment: Moment, key: Key, connection: Connection, end: End) {
        let Some(record) = self.analysis.connections.get_mut(&connection) else {
            return self.mark_invalid(moment, "the end of a connection without a CONNECT");
        };
        record.closed = Some((moment, end));
        let (connect, was_connected) = (record.connect, record.connected.is_some());
        let at = self.analysis.at(moment);
        let state = self.client(key);
        if state.connection == Some(connection) {
            state.connection = None;
            if let Some((_, to)) = self.analysis.connected.entry(key).or_default().last_mut() {
                to.get_or_insert(moment);
            }
            self.may_lose_connection(moment, at, key);
        } else if !was_connected {
            // The server may have accepted the CONNECT at once, and so have ended the client's connection.
            let earliest = state.since.map_or(connect, |since| since.max(connect));
            self.may_lose_connection(moment, self.analysis.at(earliest), key);
            self.may_lose_connection(moment, at, key);
        }
    }

    fn node_ended(&mut self, moment: Moment, node: Option<Node>) {
        self.analysis.node_ends.push((moment, node));
        let at = self.analysis.at(moment);
        let mut affected = Vec::new();
        for record in self.analysis.connections.values_mut() {
            let is_affected = node.is_none() || record.node.is_none() || record.node == node;
            if record.closed.is_none() && record.node_ended.is_none() && is_affected {
                record.node_ended = Some(moment);
                affected.push(record.key);
            }
        }
        for key in affected {
            self.may_lose_connection(moment, at, key);
        }
    }

    /// The client may have no connection from now on.
    fn may_lose_connection(&mut self, moment: Moment, at: Micros, key: Key) {
        let state = self.client(key);
        let first = state.disconnected.map_or(at, |(first, _)| first);
        state.disconnected = Some((first, at));
        if state.expiry.0 == 0 {
            self.may_end_session(moment, key);
        }
    }

    /// The session may end from now on.
    fn may_end_session(&mut self, moment: Moment, key: Key) {
        let state = self.clients.entry(key).or_default();
        if state.session == Session::Sure {
            state.session = Session::Maybe;
        }
        for at in &state.subs {
            if let Some(sub) = self.analysis.subs.get_mut(*at) {
                sub.maybe_ended.get_or_insert(moment);
            }
        }
    }

    /// The session has ended.
    fn end_session(&mut self, moment: Moment, key: Key) {
        self.may_end_session(moment, key);
        let state = self.clients.entry(key).or_default();
        for at in std::mem::take(&mut state.subs) {
            if let Some(sub) = self.analysis.subs.get_mut(at) {
                sub.surely_ended.get_or_insert(moment);
            }
        }
    }

    fn publish(&mut self, moment: Moment, key: Key, connection: Connection, publish: &Publish) {
        let session = self.client(key).number;
        if let Some(known) = self.analysis.messages.get_mut(&publish.message) {
            known.sends.push(moment);
            let is_same = known.publisher == key && known.topic == publish.topic;
            if !is_same || !publish.dup {
                self.mark_invalid(moment, "two messages with the same number");
            }
            return;
        }
        self.analysis.published.push(publish.message);
        let message = Message {
            id: publish.message,
            publisher: key,
            session,
            connection,
            topic: Arc::clone(&publish.topic),
            qos: publish.qos,
            retain: publish.retain,
            is_empty: publish.is_empty,
            expiry_seconds: publish.expiry_seconds,
            sends: vec![moment],
            acked: None,
        };
        self.analysis.messages.insert(publish.message, message);
    }

    fn received(&mut self, received: Received<'a>) {
        let at = self.analysis.received.len();
        if let Some(message) = received.message() {
            self.analysis
                .received_of
                .entry(message)
                .or_default()
                .push(at);
        }
        self.analysis.received.push(received);
    }
}
