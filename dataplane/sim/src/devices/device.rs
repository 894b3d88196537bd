//! A client with random actions. It records everything.

mod connect;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{Packet, ProtocolVersion, Qos};
use tokio::time::{Instant, sleep, sleep_until};

use super::client_connection::{ClientConnection, READ_PAUSE_MS_MAX, Reaction};
use super::session::{PayloadSize, Session};
use super::{DeviceError, IdleState, Phase, Rng, Wire, World, names};
use crate::contract::{self, Act, End, Subscription, Tenant};

/// Largest number of messages without an acknowledgement.
const WINDOW: usize = 8;
/// Pause before the next attempt to connect, or to subscribe after a refusal.
const RETRY: Duration = Duration::from_millis(50);
/// Session expiry interval of long sessions.
const LONG_SECONDS: u32 = 3_600;
/// Session expiry interval of short sessions.
const SHORT_SECONDS: u32 = 3;

/// The settings of a client. They never change.
#[derive(Debug, Clone, Copy)]
struct Kind {
    version: ProtocolVersion,
    /// 0: the session ends with its connection.
    expiry_seconds: u32,
}

impl Kind {
    const fn of(number: u32) -> Self {
        let (version, expiry_seconds) = match number {
            0 | 2 => (ProtocolVersion::V5, LONG_SECONDS),
            1 => (ProtocolVersion::V311, u32::MAX),
            3 => (ProtocolVersion::V311, 0),
            4 => (ProtocolVersion::V5, 0),
            5 => (ProtocolVersion::V5, SHORT_SECONDS),
            _ => (ProtocolVersion::V31, u32::MAX),
        };
        Self {
            version,
            expiry_seconds,
        }
    }

    const fn is_v5(self) -> bool {
        self.version.is_v5()
    }
}

/// A client that acts at random, and records all that it sends and receives.
#[derive(Debug)]
pub(super) struct Device<W: World> {
    world: Arc<W>,
    tenant: Tenant,
    number: u32,
    kind: Kind,
    rng: Rng,
    session: Session,
    connection: Option<ClientConnection<W::Wire>>,
    /// The former connection, which the present one took over. Kept until it ends.
    old: Option<ClientConnection<W::Wire>>,
    /// Whether the former connection had the same session as the present one.
    old_has_same_session: bool,
    /// Whether the session continues after the last connection.
    is_persistent: bool,
    /// The client sent a clean start and got no answer. It has discarded its session, so it must not resume one that
    /// the server may still have (MQTT-3.2.2-4).
    must_start_clean: bool,
    /// The earliest time at which the server may have ended the last connection. `None` while nothing can have ended it.
    offline_since: Option<Instant>,
    /// When to do the next action.
    next: Instant,
    /// If the client does not read at the moment: when it reads again.
    reads_again_at: Option<Instant>,
    idle_state: Arc<IdleState>,
}

impl<W: World> Device<W> {
    pub(super) fn new(world: &Arc<W>, tenant: Tenant, number: u32) -> Self {
        let part = 1_000 + u64::from(tenant.0) * 100 + u64::from(number);
        Self {
            tenant,
            number,
            kind: Kind::of(number),
            rng: Rng::of_part(world.seed(), part),
            world: Arc::clone(world),
            session: Session::default(),
            connection: None,
            old: None,
            old_has_same_session: false,
            is_persistent: false,
            must_start_clean: false,
            offline_since: Some(Instant::now()),
            next: Instant::now(),
            reads_again_at: None,
            idle_state: Arc::default(),
        }
    }

    /// Says whether the client is idle.
    pub(super) fn idle_state(&self) -> Arc<IdleState> {
        Arc::clone(&self.idle_state)
    }

    /// Runs until the last phase.
    pub(super) async fn run(mut self) -> Result<(), DeviceError> {
        loop {
            let now = self.world.phases().now();
            self.idle_state.set(self.waits_for(now));
            match now {
                Phase::Over => return Ok(()),
                Phase::Settle if self.connection.is_none() => self.connect_or_wait().await?,
                Phase::Work | Phase::Settle => self.step(now).await?,
            }
        }
    }

    /// What the client still waits for, as text.
    fn waits_for(&self, now: Phase) -> Option<String> {
        let who = format!("client {} of tenant {}", self.number, self.tenant.0);
        if now != Phase::Settle {
            return Some(format!("{who} does random actions"));
        }
        let Some(connection) = &self.connection else {
            return Some(format!("{who} is not connected"));
        };
        let at = connection.log.who.connection.0;
        let is_settled = self.session.is_settled();
        (!is_settled).then(|| {
            format!(
                "{who} waits for answers on connection {at}: {:?}",
                self.session
            )
        })
    }

    async fn step(&mut self, now: Phase) -> Result<(), DeviceError> {
        if let Some(connection) = &mut self.connection
            && let Some(reaction) = connection.deferred.pop_front()
        {
            return self.react(reaction).await;
        }
        if now == Phase::Settle {
            self.reads_again_at = None;
        }
        let (world, idle_state) = (Arc::clone(&self.world), self.idle_state());
        if let Some(until) = self.reads_again_at {
            tokio::select! {
                biased;
                () = sleep_until(until) => self.reads_again_at = None,
                () = world.phases().other_than(now) => {}
            }
            return Ok(());
        }
        tokio::select! {
            biased;
            packet = next_of(&mut self.connection) => self.handle(packet?).await,
            packet = next_of(&mut self.old) => self.handle_old(packet?),
            () = sleep_until(self.next), if now == Phase::Work => self.act().await,
            () = idle_state.turn.notified(), if now == Phase::Settle => self.take_turn().await,
            () = world.phases().other_than(now) => Ok(()),
        }
    }

    async fn act(&mut self) -> Result<(), DeviceError> {
        if self.connection.is_none() {
            return self.connect_or_wait().await;
        }
        self.next = Instant::now() + self.rng.millis(1, self.world.pause_ms() * 2);
        match self.rng.below(1_000) {
            0..=799 if self.session.inflight() < WINDOW => self.publish().await,
            800..=889 if !self.session.is_asking() => self.subscribe().await,
            890..=929 if !self.session.is_asking() => self.unsubscribe().await,
            930..=942 => {
                self.drop_connection();
                Ok(())
            }
            943..=952 => self.leave(false).await,
            953..=959 if self.kind.is_v5() => self.leave(true).await,
            960..=972 => self.connect_or_wait().await,
            973..=977 => {
                self.stop_waiting();
                self.reads_again_at = Some(Instant::now() + self.rng.millis(50, READ_PAUSE_MS_MAX));
                Ok(())
            }
            978 => self.publish_burst().await,
            _ => Ok(()),
        }
    }

    /// One action, while all other clients are idle.
    async fn take_turn(&mut self) -> Result<(), DeviceError> {
        self.idle_state
            .set(Some(format!("client {} takes its turn", self.number)));
        match self.rng.below(100) {
            0..=39 => self.publish().await,
            40..=54 => self.subscribe().await,
            55..=64 => self.unsubscribe().await,
            65..=71 => self.publish_burst().await,
            72..=83 => self.connect_or_wait().await,
            84..=91 => self.leave(false).await,
            _ => {
                self.drop_connection();
                Ok(())
            }
        }
    }

    /// The client does not read from its connection for a while, or takes it over.
    fn stop_waiting(&self) {
        if let Some(connection) = &self.connection {
            connection.log.stop_waiting();
        }
    }

    async fn handle(&mut self, packet: Option<Packet>) -> Result<(), DeviceError> {
        let Some(connection) = &mut self.connection else {
            return Ok(());
        };
        let Some(packet) = packet else {
            self.end(End::Abrupt);
            return Ok(());
        };
        let reaction = connection.record(&mut self.session, packet)?;
        self.react(reaction).await
    }

    async fn react(&mut self, Reaction { answer, is_suback }: Reaction) -> Result<(), DeviceError> {
        if let Some(answer) = answer {
            self.send(&answer).await?;
        }
        if is_suback && !self.session.has_permanent {
            // The server refused, for example because its disk is full.
            sleep(RETRY).await;
        }
        self.subscribe_permanent().await
    }

    /// Creates the permanent subscriptions of the client, if it has none yet.
    async fn subscribe_permanent(&mut self) -> Result<(), DeviceError> {
        if self.session.has_permanent || self.session.is_asking() {
            return Ok(());
        }
        let permanent = names::permanent(self.number);
        if permanent.is_empty() {
            self.session.has_permanent = true;
            return Ok(());
        }
        self.ask(permanent, true).await
    }

    /// Records what comes on a connection that was taken over. The checker decides whether it is allowed.
    fn handle_old(&mut self, packet: Option<Packet>) -> Result<(), DeviceError> {
        let Some(old) = &mut self.old else {
            return Ok(());
        };
        match packet {
            Some(packet) => {
                let is_same = self.old_has_same_session;
                self.session.handle_late(&old.log, packet, is_same)?;
            }
            None => self.end_old(),
        }
        Ok(())
    }

    fn end_old(&mut self) {
        if let Some(old) = self.old.take() {
            let end = End::Abrupt;
            old.log.act(Act::Closed { end });
        }
    }

    /// Closes the connection without DISCONNECT. The server may lose the last packets.
    fn drop_connection(&mut self) {
        if let Some(connection) = &mut self.connection
            && self.rng.chance(500)
        {
            connection.reset();
        }
        self.end(End::Abrupt);
    }

    /// Whether the session may have expired. Then a CONNECT without an answer may have created a new one.
    fn has_expired(&self) -> bool {
        let expiry = Duration::from_secs(self.kind.expiry_seconds.into());
        let is_over = |since: Instant| since.elapsed() >= expiry;
        self.kind.is_v5() && self.offline_since.is_some_and(is_over)
    }

    /// The client requested a new session and got no answer, so it discards the old one.
    fn discard_session(&mut self) {
        self.end(End::Abrupt);
        self.session = Session::default();
        self.is_persistent = false;
        self.must_start_clean = true;
    }

    /// The connection has ended.
    fn end(&mut self, end: End) {
        if let Some(connection) = self.connection.take() {
            connection.log.act(Act::Closed { end });
            self.offline_since.get_or_insert_with(Instant::now);
        }
        self.session.disconnected();
        let away = if self.rng.chance(200) {
            self.rng.millis(200, 1_500)
        } else {
            self.rng.millis(0, 60)
        };
        self.next = Instant::now() + away;
    }

    async fn send(&mut self, packet: &Packet) -> Result<(), DeviceError> {
        let Some(connection) = &mut self.connection else {
            return Ok(());
        };
        if !connection.send_and_read(&mut self.session, packet).await? {
            self.end(End::Abrupt);
        }
        Ok(())
    }

    async fn publish(&mut self) -> Result<(), DeviceError> {
        let Some(connection) = &self.connection else {
            return Ok(());
        };
        let rng = &mut self.rng;
        let place = rng.below(100);
        let topic = match place {
            0..=54 => names::message(rng),
            55..=79 => names::shared(rng),
            _ => names::retained(rng),
        };
        let retain = place >= 80;
        let publish = contract::Publish {
            message: self.world.recorder().message(),
            topic,
            qos: rng.pick(&[
                Qos::AtMostOnce,
                Qos::AtLeastOnce,
                Qos::AtLeastOnce,
                Qos::ExactlyOnce,
                Qos::ExactlyOnce,
            ]),
            retain,
            is_empty: retain && rng.chance(150),
            expiry_seconds: (self.kind.is_v5() && rng.chance(100)).then(|| rng.pick(&[1, 2, 3])),
            packet: None,
            dup: false,
        };
        let packet = self.session.publish(&connection.log, publish)?;
        self.send(&packet).await
    }

    /// Fills the client's window with large messages. Together they are more than a proposer sends at once. They
    /// have QoS 1, because a node stores the number of a QoS 2 message before it reads on.
    async fn publish_burst(&mut self) -> Result<(), DeviceError> {
        let retain = self.rng.chance(500);
        let topic = if retain {
            names::UNSUBSCRIBED.into()
        } else {
            names::message(&mut self.rng)
        };
        while let Some(connection) = &self.connection
            && self.session.inflight() < WINDOW
        {
            let publish = contract::Publish {
                message: self.world.recorder().message(),
                topic: Arc::clone(&topic),
                qos: Qos::AtLeastOnce,
                retain,
                is_empty: false,
                expiry_seconds: None,
                packet: None,
                dup: false,
            };
            let packet =
                self.session
                    .publish_sized(&connection.log, publish, PayloadSize::Large)?;
            self.send(&packet).await?;
        }
        Ok(())
    }

    async fn subscribe(&mut self) -> Result<(), DeviceError> {
        let filter = names::temporary(self.kind.is_v5(), &mut self.rng);
        // The permanent subscriptions must not change.
        let permanent = names::permanent(self.number);
        if permanent.iter().any(|one| one.filter == filter.filter) {
            return Ok(());
        }
        self.ask(vec![filter], false).await
    }

    async fn ask(
        &mut self,
        filters: Vec<Subscription>,
        is_permanent: bool,
    ) -> Result<(), DeviceError> {
        let Some(connection) = &self.connection else {
            return Ok(());
        };
        let packet = self
            .session
            .subscribe(&connection.log, filters, is_permanent)?;
        self.send(&packet).await
    }

    async fn unsubscribe(&mut self) -> Result<(), DeviceError> {
        let Some(connection) = &self.connection else {
            return Ok(());
        };
        match self.session.unsubscribe(&connection.log)? {
            Some(packet) => self.send(&packet).await,
            None => Ok(()),
        }
    }

    /// Sends DISCONNECT.
    async fn leave(&mut self, with_will: bool) -> Result<(), DeviceError> {
        if let Some(connection) = &mut self.connection {
            let end = connection.leave(&mut self.session, with_will).await?;
            self.end(end);
        }
        Ok(())
    }
}

/// The next packet of a connection. Waits forever if there is no connection.
async fn next_of<W: Wire>(
    connection: &mut Option<ClientConnection<W>>,
) -> Result<Option<Packet>, DeviceError> {
    match connection {
        Some(connection) => connection.next().await,
        None => std::future::pending().await,
    }
}
