//! A small MQTT service in memory, which handles each request immediately. Its mutants each have one error.

mod deliveries;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use tessera_mqtt::Qos;

use super::history::*;

/// One step of the load. There are few clients and topics, so that the steps affect each other.
#[derive(Debug, Clone)]
pub(super) enum Op {
    Connect {
        key: (u16, u32),
        clean: bool,
        persistent: bool,
        will: bool,
    },
    /// The client's connection ends, with a DISCONNECT or without.
    End {
        key: (u16, u32),
        is_normal: bool,
    },
    Subscribe {
        key: (u16, u32),
        filter: &'static str,
        qos: Qos,
    },
    Unsubscribe {
        key: (u16, u32),
        filter: &'static str,
    },
    Publish {
        key: (u16, u32),
        topic: &'static str,
        qos: Qos,
        retain: bool,
        is_empty: bool,
        expires: bool,
        /// How many messages are published, one after the other.
        times: u8,
    },
    Read {
        tenant: u16,
        topic: &'static str,
    },
    Wait {
        seconds: u64,
    },
    Crash,
    Quiet,
}

/// The error of a mutant. It happens every third time that it is possible.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mutant {
    LosesAMessage,
    DuplicatesQos2,
    Reorders,
    DeliversToAllTenants,
    IgnoresUnsubscribe,
    LosesARetainedWrite,
    SendsNoRetainedMessage,
    DuplicatesAWill,
    LosesAWill,
    DeliversExpired,
    ServesTheFormerOwner,
    LosesASession,
    DeliversToAllMembers,
}

pub(super) const EXPIRY_SECONDS: u32 = 5;
const WILL_DELAY_SECONDS: u32 = 2;
const WILL_TOPIC: &str = "will";

#[derive(Debug, Clone)]
struct Queued {
    payload: Payload,
    topic: Arc<str>,
    qos: Qos,
    /// A retained message for a new subscription.
    retain: bool,
    expires: Option<Micros>,
    /// The shared filter for which this member got the message.
    by: Option<Arc<str>>,
}

#[derive(Debug, Default)]
struct Session {
    persistent: bool,
    connection: Option<Connection>,
    former: Option<Connection>,
    subs: BTreeMap<Arc<str>, Qos>,
    queue: VecDeque<Queued>,
    will: Option<Will>,
    will_due: Option<Micros>,
}

type Key = (Tenant, Client);
/// A retained message, its QoS and when it expires.
type Retained = (MessageId, Qos, Option<Micros>);

#[derive(Debug)]
pub(super) struct Model {
    pub(super) history: History,
    mutant: Option<Mutant>,
    chances: u32,
    now: Micros,
    sessions: BTreeMap<Key, Session>,
    retained: BTreeMap<(Tenant, Arc<str>), Retained>,
    last_connection: u32,
    last_message: u64,
    last_packet: u16,
    turns: usize,
}

impl Model {
    pub(super) fn new(mutant: Option<Mutant>) -> Self {
        Self {
            history: History::default(),
            mutant,
            chances: 0,
            now: Micros(0),
            sessions: BTreeMap::new(),
            retained: BTreeMap::new(),
            last_connection: 0,
            last_message: 0,
            last_packet: 0,
            turns: 0,
        }
    }

    /// Does all steps. Then all clients with a persistent session reconnect, and everything is delivered.
    pub(super) fn run(mut self, ops: &[Op]) -> History {
        for op in ops {
            self.step(op);
            self.publish_due_wills();
        }
        let keys: Vec<Key> = self.sessions.keys().copied().collect();
        for key in keys {
            let is_away = |session: &Session| session.persistent && session.connection.is_none();
            if self.sessions.get(&key).is_some_and(is_away) {
                self.connect(key, false, true, false);
            }
        }
        self.step(&Op::Wait { seconds: 20 });
        self.publish_due_wills();
        self.step(&Op::Quiet);
        self.history
    }

    fn does_wrong(&mut self, mutant: Mutant) -> bool {
        if self.mutant != Some(mutant) {
            return false;
        }
        self.chances += 1;
        self.chances.is_multiple_of(3)
    }

    fn push(&mut self, event: Event) {
        self.now = self.now.plus(Micros(100));
        self.history.push(self.now, event);
    }

    fn act(&mut self, key: Key, connection: Connection, act: Act) {
        let who = Who {
            tenant: key.0,
            client: key.1,
            connection,
            node: None,
        };
        self.push(Event::Act { who, act });
    }

    fn step(&mut self, op: &Op) {
        let of = |key: &(u16, u32)| (Tenant(key.0), Client(key.1));
        match op {
            Op::Connect {
                key,
                clean,
                persistent,
                will,
            } => self.connect(of(key), *clean, *persistent, *will),
            Op::End { key, is_normal } => self.end(of(key), *is_normal),
            Op::Subscribe { key, filter, qos } => self.subscribe(of(key), filter, *qos),
            Op::Unsubscribe { key, filter } => self.unsubscribe(of(key), filter),
            Op::Publish { times, .. } => {
                for _ in 0..*times {
                    self.publish_new(op);
                }
            }
            Op::Read { tenant, topic } => self.read(Tenant(*tenant), topic),
            Op::Wait { seconds } => self.now = self.now.plus(Micros::from_seconds(*seconds)),
            Op::Crash => self.crash(),
            Op::Quiet => self.push(Event::Quiet),
        }
    }

    fn connect(&mut self, key: Key, clean: bool, persistent: bool, has_will: bool) {
        self.last_connection += 1;
        let connection = Connection(self.last_connection);
        let will = has_will.then(|| {
            self.last_message += 1;
            Will {
                message: MessageId(self.last_message),
                topic: WILL_TOPIC.into(),
                qos: Qos::ExactlyOnce,
                retain: false,
                delay_seconds: if persistent { WILL_DELAY_SECONDS } else { 0 },
            }
        });
        let request = Connect {
            clean_start: clean,
            expiry_seconds: if persistent { u32::MAX } else { 0 },
            will: will.clone(),
        };
        self.act(key, connection, Act::Connect(request));
        let former = self
            .sessions
            .get(&key)
            .and_then(|session| session.connection);
        if former.is_some() {
            self.disconnect(key, false);
        }
        // If the old session ended with its connection, the new connection finds no session.
        let is_lost =
            self.sessions.contains_key(&key) && !clean && self.does_wrong(Mutant::LosesASession);
        if clean || is_lost {
            self.end_session(key);
        }
        let present = self.sessions.contains_key(&key);
        let session = self.sessions.entry(key).or_default();
        if session.will_due.is_some_and(|due| due > self.now) {
            session.will = None;
            session.will_due = None;
        }
        session.persistent = persistent;
        session.connection = Some(connection);
        session.former = former;
        session.will = session.will.take().or(will);
        let connected = Act::Connected {
            session_present: Some(present),
            epoch: None,
        };
        self.act(key, connection, connected);
        self.drain(key);
    }

    fn end(&mut self, key: Key, is_normal: bool) {
        let connection = self
            .sessions
            .get(&key)
            .and_then(|session| session.connection);
        let Some(connection) = connection else {
            return;
        };
        if is_normal {
            let disconnect = Act::Disconnect {
                with_will: false,
                expiry_seconds: None,
            };
            self.act(key, connection, disconnect);
        }
        let end = if is_normal { End::Normal } else { End::Abrupt };
        self.act(key, connection, Act::Closed { end });
        self.disconnect(key, is_normal);
    }

    /// The session loses its connection.
    fn disconnect(&mut self, key: Key, is_normal: bool) {
        let Some(session) = self.sessions.get_mut(&key) else {
            return;
        };
        session.connection = None;
        if is_normal {
            session.will = None;
        }
        let delay = session.will.as_ref().map_or(0, |will| will.delay_seconds);
        session.will_due = Some(self.now.plus(Micros::from_seconds(delay.into())));
        if session.persistent {
            self.publish_due_wills();
        } else {
            self.end_session(key);
        }
    }

    /// The session ends: its will is published, and other members get its messages of shared subscriptions.
    fn end_session(&mut self, key: Key) {
        let Some(session) = self.sessions.remove(&key) else {
            return;
        };
        if let Some(will) = session.will {
            self.publish_will(key.0, &will);
        }
        for queued in session.queue {
            self.give_to_group(key.0, queued);
        }
    }

    fn subscribe(&mut self, key: Key, filter: &str, qos: Qos) {
        let Some(connection) = self.connection(key) else {
            return;
        };
        self.last_packet += 1;
        let packet = self.last_packet;
        let filters = vec![Subscription {
            filter: filter.into(),
            qos,
            no_local: false,
            retain_as_published: false,
        }];
        self.act(key, connection, Act::Subscribe { packet, filters });
        if let Some(session) = self.sessions.get_mut(&key) {
            session.subs.insert(filter.into(), qos);
        }
        let granted = vec![Some(qos)];
        self.act(key, connection, Act::SubAck { packet, granted });
        self.send_retained(key, filter, qos);
    }

    fn unsubscribe(&mut self, key: Key, filter: &str) {
        let Some(connection) = self.connection(key) else {
            return;
        };
        self.last_packet += 1;
        let packet = self.last_packet;
        let filters = vec![Arc::from(filter)];
        self.act(key, connection, Act::Unsubscribe { packet, filters });
        let is_kept = self.does_wrong(Mutant::IgnoresUnsubscribe);
        if let Some(session) = self.sessions.get_mut(&key)
            && !is_kept
        {
            session.subs.remove(filter);
        }
        self.act(key, connection, Act::UnsubAck { packet });
    }

    fn read(&mut self, tenant: Tenant, topic: &str) {
        self.last_connection += 1;
        let connection = Connection(self.last_connection);
        let key = (tenant, Client(1_000 + self.last_connection));
        let topic: Arc<str> = topic.into();
        let read = Act::ReadRetained {
            topic: Arc::clone(&topic),
        };
        self.act(key, connection, read);
        let found = self.retained.get(&(tenant, Arc::clone(&topic))).copied();
        let is_live = |expires: Option<Micros>| expires.is_none_or(|expires| self.now < expires);
        let saw = found
            .filter(|(_, _, expires)| is_live(*expires))
            .map(|(message, ..)| message);
        self.act(key, connection, Act::Retained { topic, saw });
    }

    fn crash(&mut self) {
        self.push(Event::NodeEnded { node: None });
        let keys: Vec<Key> = self.sessions.keys().copied().collect();
        for key in keys {
            if let Some(connection) = self.connection(key) {
                let end = End::Abrupt;
                self.act(key, connection, Act::Closed { end });
                self.disconnect(key, false);
            }
        }
    }

    fn publish_due_wills(&mut self) {
        let now = self.now;
        let mut due = Vec::new();
        for (key, session) in &mut self.sessions {
            let is_due =
                session.connection.is_none() && session.will_due.is_some_and(|due| due <= now);
            if is_due && let Some(will) = session.will.take() {
                due.push((key.0, will));
            }
        }
        for (tenant, will) in due {
            self.publish_will(tenant, &will);
        }
    }

    fn publish_will(&mut self, tenant: Tenant, will: &Will) {
        let times = if self.does_wrong(Mutant::LosesAWill) {
            0
        } else if self.does_wrong(Mutant::DuplicatesAWill) {
            2
        } else {
            1
        };
        let payload = Payload::Message(will.message);
        for _ in 0..times {
            self.route(tenant, payload, &will.topic, will.qos, None);
        }
    }

    fn connection(&self, key: Key) -> Option<Connection> {
        self.sessions.get(&key)?.connection
    }
}
