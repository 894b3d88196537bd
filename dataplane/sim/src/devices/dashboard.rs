//! A dashboard that subscribes to a new topic just while a sensor retains values there, and then stays connected.
//!
//! The topics of the other clients have many writers, and get new values all the time. So they cannot show that a
//! subscriber has missed the last value, or has got an older one after it.

use std::sync::Arc;

use tessera_mqtt::{ClientId, Connect, Packet, ProtocolVersion, Qos};
use tokio::time::{Instant, sleep_until};

use super::client_connection::ClientConnection;
use super::session::Session;
use super::{DeviceError, IdleState, Phase, Rng, Wire, World, names};
use crate::contract::{self, Act, Client, End, Tenant};

const DASHBOARD: u32 = 101;
const SENSOR: u32 = 102;
/// Subscriptions of one connection of the dashboard.
const SUBSCRIPTIONS_MAX: usize = 100;
/// Session expiry interval of the dashboard, if its session is persistent.
const EXPIRY_SECONDS: u32 = 60;

/// One packet for the present topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Subscribe,
    Retain,
}

/// The dashboard and its sensor.
#[derive(Debug)]
pub(super) struct Dashboard<W: World> {
    world: Arc<W>,
    tenant: Tenant,
    rng: Rng,
    dashboard: Option<Connected<W::Wire>>,
    sensor: Option<Connected<W::Wire>>,
    subscriptions: usize,
    /// The number of the present topic, and what is still to be sent for it.
    topic: u64,
    steps: Vec<Step>,
    next: Instant,
    idle_state: Arc<IdleState>,
}

/// A connection with a new session.
#[derive(Debug)]
struct Connected<W> {
    connection: ClientConnection<W>,
    session: Session,
}

impl<W: World> Dashboard<W> {
    pub(super) fn new(world: &Arc<W>, tenant: Tenant) -> Self {
        Self {
            rng: Rng::of_part(world.seed(), 3_000 + u64::from(tenant.0)),
            world: Arc::clone(world),
            tenant,
            dashboard: None,
            sensor: None,
            subscriptions: 0,
            topic: 0,
            steps: Vec::new(),
            next: Instant::now(),
            idle_state: Arc::default(),
        }
    }

    /// Says whether both clients are idle.
    pub(super) fn idle_state(&self) -> Arc<IdleState> {
        Arc::clone(&self.idle_state)
    }

    /// Runs until the last phase.
    pub(super) async fn run(mut self) -> Result<(), DeviceError> {
        let world = Arc::clone(&self.world);
        loop {
            let now = world.phases().now();
            let is_busy = now == Phase::Work || self.waits();
            let busy = || format!("the dashboard of tenant {} is busy", self.tenant.0);
            self.idle_state.set(is_busy.then(busy));
            if now == Phase::Over {
                return Ok(());
            }
            tokio::select! {
                biased;
                packet = next_of(&mut self.dashboard) => handle(&mut self.dashboard, packet?).await?,
                packet = next_of(&mut self.sensor) => handle(&mut self.sensor, packet?).await?,
                () = sleep_until(self.next), if now == Phase::Work => self.act().await?,
                // What the dashboard has got was judged at the last quiet moment.
                () = world.phases().other_than(now) => if now == Phase::Settle {
                    close(&mut self.dashboard);
                },
            }
        }
    }

    /// Whether one of the two waits for an answer.
    fn waits(&self) -> bool {
        let mut both = self.dashboard.iter().chain(&self.sensor);
        both.any(|client| client.session.is_asking() || client.session.inflight() > 0)
    }

    async fn act(&mut self) -> Result<(), DeviceError> {
        match self.steps.pop() {
            Some(Step::Subscribe) => self.subscribe().await?,
            Some(Step::Retain) => self.retain().await?,
            None if self.waits() => {}
            None => self.begin_topic().await?,
        }
        let pause = match self.steps.is_empty() {
            true => self.rng.millis(50, 250),
            false => self.rng.millis(0, 6),
        };
        self.next = Instant::now() + pause;
        Ok(())
    }

    /// Connects both clients if necessary, and draws the steps for the next topic.
    async fn begin_topic(&mut self) -> Result<(), DeviceError> {
        if self.dashboard.is_none() {
            let expiry_seconds = self.rng.pick(&[0, EXPIRY_SECONDS]);
            self.dashboard = self.connect(DASHBOARD, expiry_seconds).await?;
            self.subscriptions = 0;
        }
        if self.sensor.is_none() {
            self.sensor = self.connect(SENSOR, 0).await?;
        }
        if self.dashboard.is_some() && self.subscriptions < SUBSCRIPTIONS_MAX {
            self.topic += 1;
            self.steps = vec![Step::Retain; self.rng.pick(&[1, 2, 3])];
            let at = self.rng.index(self.steps.len() + 1);
            self.steps.insert(at, Step::Subscribe);
        }
        Ok(())
    }

    async fn connect(
        &mut self,
        number: u32,
        expiry_seconds: u32,
    ) -> Result<Option<Connected<W::Wire>>, DeviceError> {
        let (client, version) = ((self.tenant, Client(number)), ProtocolVersion::V5);
        let opened = ClientConnection::open(&*self.world, &mut self.rng, client, version).await;
        let Some(mut connection) = opened else {
            return Ok(None);
        };
        let id = ClientId::try_from(names::client(number).as_str())?;
        let mut connect = Connect::new(version, Some(id));
        (connect.clean_start, connect.session_expiry_seconds) = (true, expiry_seconds);
        let request = contract::Connect {
            clean_start: true,
            expiry_seconds,
            will: None,
        };
        let Some(connack) = connection.connect(connect, request).await? else {
            connection.log.act(Act::Closed { end: End::Abrupt });
            return Ok(None);
        };
        connection.log.act(Act::Connected {
            session_present: Some(connack.session_present),
            epoch: None,
        });
        let session = Session::default();
        Ok(Some(Connected {
            connection,
            session,
        }))
    }

    async fn subscribe(&mut self) -> Result<(), DeviceError> {
        let Some(Connected {
            connection,
            session,
        }) = &mut self.dashboard
        else {
            return Ok(());
        };
        self.subscriptions += 1;
        let filter = names::subscription(&names::measured(self.topic), Qos::AtLeastOnce);
        let packet = session.subscribe(&connection.log, vec![filter], true)?;
        send(&mut self.dashboard, &packet).await
    }

    async fn retain(&mut self) -> Result<(), DeviceError> {
        let Some(Connected {
            connection,
            session,
        }) = &mut self.sensor
        else {
            return Ok(());
        };
        let publish = contract::Publish {
            message: self.world.recorder().message(),
            topic: names::measured(self.topic),
            qos: Qos::AtLeastOnce,
            retain: true,
            is_empty: false,
            expiry_seconds: None,
            packet: None,
            dup: false,
        };
        let packet = session.publish(&connection.log, publish)?;
        send(&mut self.sensor, &packet).await
    }
}

/// The next packet of a client. Waits forever if it is not connected.
async fn next_of<W: Wire>(
    client: &mut Option<Connected<W>>,
) -> Result<Option<Packet>, DeviceError> {
    match client {
        Some(client) => client.connection.next().await,
        None => std::future::pending().await,
    }
}

/// Records and answers a packet. `None`: the connection has ended.
async fn handle<W: Wire>(
    client: &mut Option<Connected<W>>,
    packet: Option<Packet>,
) -> Result<(), DeviceError> {
    let (
        Some(Connected {
            connection,
            session,
        }),
        Some(packet),
    ) = (client.as_mut(), packet)
    else {
        close(client);
        return Ok(());
    };
    match session.handle_packet(&connection.log, packet)? {
        Some(answer) => send(client, &answer).await,
        None => Ok(()),
    }
}

async fn send<W: Wire>(
    client: &mut Option<Connected<W>>,
    packet: &Packet,
) -> Result<(), DeviceError> {
    if let Some(connected) = client
        && !connected.connection.send(packet).await?
    {
        close(client);
    }
    Ok(())
}

fn close<W>(client: &mut Option<Connected<W>>) {
    if let Some(client) = client.take() {
        client.connection.log.act(Act::Closed { end: End::Abrupt });
    }
}
