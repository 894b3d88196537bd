//! A client that reads retained messages, each time with a new session.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{Packet, ProtocolVersion, Publish, Qos};
use tokio::time::{sleep, timeout};

use super::client_connection::ClientConnection;
use super::names::{self, SENTINEL};
use super::session::{Session, payload_of};
use super::{DeviceError, Phase, Rng, Wire, World};
use crate::contract::{Act, Client, End, MessageId, Payload, Tenant};

/// Readers have client numbers above this one.
const FIRST: u32 = 1_000;
/// Longest time for one read.
const READ_MAX: Duration = Duration::from_secs(10);

/// A client that reads retained messages again and again, each time with a new session.
#[derive(Debug)]
pub(super) struct Reader<W> {
    world: Arc<W>,
    tenant: Tenant,
    rng: Rng,
    next: u32,
}

impl<W: World> Reader<W> {
    pub(super) fn new(world: &Arc<W>, tenant: Tenant) -> Self {
        let part = 2_000 + u64::from(tenant.0);
        Self {
            rng: Rng::of_part(world.seed(), part),
            world: Arc::clone(world),
            tenant,
            next: FIRST,
        }
    }

    /// Reads until the last phase.
    pub(super) async fn run(mut self) -> Result<(), DeviceError> {
        loop {
            let now = self.world.phases().now();
            match now {
                Phase::Over => return Ok(()),
                Phase::Settle => self.world.phases().other_than(now).await,
                Phase::Work => {
                    let pause_ms = self.world.pause_ms();
                    sleep(self.rng.millis(pause_ms * 2, pause_ms * 8)).await;
                    self.read().await?;
                }
            }
        }
    }

    async fn read(&mut self) -> Result<(), DeviceError> {
        self.next += 1;
        let client = (self.tenant, Client(self.next));
        let version = self.rng.pick(&[ProtocolVersion::V311, ProtocolVersion::V5]);
        let opened = ClientConnection::open(&*self.world, &mut self.rng, client, version).await;
        let Some(connection) = opened else {
            return Ok(());
        };
        let mut reading = Reading {
            connection,
            session: Session::default(),
            topic: names::retained(&mut self.rng),
            saw: None,
            has_live_message: false,
        };
        let end = match timeout(READ_MAX, reading.run(self.next)).await {
            Ok(end) => end?,
            // No answer came in time: the node may be down.
            Err(_elapsed) => End::Abrupt,
        };
        reading.connection.log.act(Act::Closed { end });
        Ok(())
    }
}

struct Reading<W> {
    connection: ClientConnection<W>,
    session: Session,
    topic: Arc<str>,
    saw: Option<MessageId>,
    /// A live message of the topic has come, so the server may leave the retained one out.
    has_live_message: bool,
}

impl<W: Wire> Reading<W> {
    async fn run(&mut self, number: u32) -> Result<End, DeviceError> {
        if !self
            .connection
            .connect_clean(&names::client(number))
            .await?
        {
            return Ok(End::Abrupt);
        }
        let topic = Arc::clone(&self.topic);
        self.connection.log.act(Act::ReadRetained { topic });
        if !self.subscribe().await? || !self.wait_for_sentinel().await? {
            return Ok(End::Abrupt);
        }
        if self.saw.is_some() || !self.has_live_message {
            let retained = Act::Retained {
                topic: Arc::clone(&self.topic),
                saw: self.saw,
            };
            self.connection.log.act(retained);
        }
        self.connection.leave(&mut self.session, false).await
    }

    async fn subscribe(&mut self) -> Result<bool, DeviceError> {
        let filters = [&*self.topic, SENTINEL];
        let filters = filters.map(|filter| names::subscription(filter, Qos::AtLeastOnce));
        let log = &self.connection.log;
        let packet = self.session.subscribe(log, filters.into(), true)?;
        self.connection.send(&packet).await
    }

    /// Waits for the message of [`SENTINEL`]. Retained messages come in the order of the filters, so it is the last
    /// one. `false` if the connection ends before, or the subscription is refused.
    async fn wait_for_sentinel(&mut self) -> Result<bool, DeviceError> {
        while let Some(packet) = self.connection.next().await? {
            let is_last = match &packet {
                Packet::Publish(publish) => self.note_retained(publish)?,
                Packet::SubAck(_) => false,
                Packet::Disconnect(_) => return Ok(false),
                Packet::Connect(_)
                | Packet::ConnAck(_)
                | Packet::RefusedPublish(_)
                | Packet::PubAck(_)
                | Packet::PubRec(_)
                | Packet::PubRel(_)
                | Packet::PubComp(_)
                | Packet::Subscribe(_)
                | Packet::Unsubscribe(_)
                | Packet::UnsubAck(_)
                | Packet::PingReq
                | Packet::PingResp
                | Packet::Auth(_) => return Err(DeviceError::Unexpected(Box::new(packet))),
            };
            let answer = self.session.handle_packet(&self.connection.log, packet)?;
            if let Some(answer) = answer
                && !self.connection.send(&answer).await?
            {
                return Ok(false);
            }
            let is_refused = !self.session.is_asking() && !self.session.has_permanent;
            if is_last || is_refused {
                return Ok(is_last);
            }
        }
        Ok(false)
    }

    /// Notes the retained message of the topic. Returns whether this is the message of [`SENTINEL`].
    fn note_retained(&mut self, publish: &Publish) -> Result<bool, DeviceError> {
        let topic = publish.topic.name().ok_or(DeviceError::Alias)?;
        if topic.as_str() == &*self.topic {
            match payload_of(&publish.payload) {
                Payload::Message(message) if publish.retain => self.saw = Some(message),
                Payload::Message(_) | Payload::Empty => self.has_live_message = true,
            }
        }
        Ok(topic.as_str() == SENTINEL)
    }
}
