//! Clients that do everything that the MQTT standard allows. They record all that they see, so that the contract can be
//! checked. The [`World`] opens their connections, to simulated nodes or to real processes.
//!
//! ```text
//!            ┌─ device ─┬─ session
//! start ─────┤          ├─ client_connection ──Wire──> a node
//!            └─ reader ─┘    └─ connection log ──> recorder ──> history
//! ```
//!
//! # Contents
//! - [`World`], [`Wire`]: what a run gives its clients. [`start`]: all clients of a tenant.
//! - `device`: a client with random actions. `reader`: a client that reads retained messages. `dashboard`: subscribes
//!   while a sensor retains values. `keeper`: publishes the messages that the run itself needs ([`set_sentinel`]).
//! - `full_queue`: an MQTT 3 sensor that publishes more than the queue of an offline consumer holds.
//! - `presence`: a client that collects events, and clients that never come back.
//! - `session`: creates and handles packets, without a connection. `client_connection`: sends and receives them.
//!   `names`: topics and filters.
//! - [`Phases`]: what clients should do now. [`settle`]: waits until all of them are idle. `take_turns`: lets them
//!   make one request at a time.
//! - [`Recorder`]: records the history. `answers`: checks the time and the reason code of each answer, in a simulation.
//!
//! # Decisions
//! - *Names are the same in all tenants and all runs*, so that a message of another tenant is always detected. For runs
//!   against one service, make new tenants for each run.

mod answers;
mod client_connection;
mod dashboard;
mod device;
mod full_queue;
mod idle;
mod keeper;
mod names;
mod phases;
pub(crate) mod presence;
mod reader;
mod recorder;
mod session;

use std::fmt;
use std::io;
use std::pin::Pin;
use std::sync::Arc;

use bytes::BytesMut;
use tessera_mqtt::{ClientIdError, DecodeError, EncodeError, Packet, StringError, TopicError};

use crate::contract::{Node, Tenant};

pub use crate::rng::Rng;
pub use idle::{IdleState, NotIdle, settle};
pub use keeper::set_sentinel;
pub use phases::{Phase, Phases};
pub use recorder::Recorder;

pub(crate) use answers::{Condition, DEGRADED_ANSWER_WITHIN};
pub(crate) use full_queue::{QUEUE_MESSAGES, overfill_queue};
pub(crate) use idle::take_turns;
pub(crate) use keeper::publish_many;

use dashboard::Dashboard;
use device::Device;
use reader::Reader;

/// What a run provides for its clients.
pub trait World: fmt::Debug + Send + Sync + 'static {
    /// The type of its connections.
    type Wire: Wire;

    /// The seed of all random decisions of the clients.
    fn seed(&self) -> u64;

    /// Mean pause of a client between two actions.
    fn pause_ms(&self) -> u64;

    /// Records what clients see.
    fn recorder(&self) -> &Recorder;

    /// Says what clients should do now.
    fn phases(&self) -> &Phases;

    /// Opens a connection for a client of the tenant. `None` if the node does not accept it.
    fn dial(
        &self,
        rng: &mut Rng,
        tenant: Tenant,
    ) -> impl Future<Output = Option<Dialed<Self::Wire>>> + Send;

    /// What is still changing in the service, as text. `None` if nothing is.
    fn still_changing(&self) -> Option<String> {
        None
    }
}

/// A connection that carries bytes.
pub trait Wire: fmt::Debug + Send + 'static {
    /// Sends all bytes. Fails if the other side has closed the connection.
    fn send(&mut self, bytes: &mut BytesMut) -> impl Future<Output = io::Result<()>> + Send;

    /// Waits for bytes. `false` at the end of the connection. Cancel safe.
    fn receive(&mut self, into: &mut BytesMut) -> impl Future<Output = bool> + Send;

    /// Reads the bytes that have arrived already, without waiting.
    fn receive_arrived(&mut self, into: &mut BytesMut);

    /// Resets the connection: the server loses the bytes that it has not read.
    fn reset(&mut self);
}

/// A connection that was opened.
#[derive(Debug)]
pub struct Dialed<W> {
    /// The connection itself.
    pub wire: W,
    /// The node that it leads to, if known.
    pub node: Option<Node>,
    /// The user name of the tenant's credential.
    pub username: String,
    /// The password of the credential.
    pub password: String,
}

/// An error that no client should have: an invalid name, or a server that does not follow MQTT.
#[derive(Debug, thiserror::Error)]
pub enum DeviceError {
    /// A filter or a user name is invalid.
    #[error(transparent)]
    Text(#[from] StringError),
    /// A client identifier is invalid.
    #[error(transparent)]
    ClientId(#[from] ClientIdError),
    /// A topic name is invalid.
    #[error(transparent)]
    Topic(#[from] TopicError),
    /// The client made a packet that cannot be encoded.
    #[error(transparent)]
    Encode(#[from] EncodeError),
    /// The server sent bytes that are not a valid packet.
    #[error(transparent)]
    Decode(#[from] DecodeError),
    /// The server sent a packet that is not allowed here.
    #[error("the server sent an unexpected packet: {0:?}")]
    Unexpected(Box<Packet>),
    /// The server sent a topic alias, though the client allows none.
    #[error("the server sent a topic alias, but the client allows none")]
    Alias,
}

/// The task of a client. It ends in the last phase.
pub type ClientTask = Pin<Box<dyn Future<Output = Result<(), DeviceError>> + Send>>;

/// Starts all clients of a tenant: this number of devices, a reader, and a dashboard with its sensor. Returns the
/// handles that say whether each is idle.
pub fn start<W: World>(
    world: &Arc<W>,
    tenant: Tenant,
    devices: u32,
    mut spawn: impl FnMut(ClientTask),
) -> Vec<Arc<IdleState>> {
    let mut idle_states = Vec::new();
    for number in 0..devices {
        let device = Device::new(world, tenant, number);
        idle_states.push(device.idle_state());
        spawn(Box::pin(device.run()));
    }
    spawn(Box::pin(Reader::new(world, tenant).run()));
    let dashboard = Dashboard::new(world, tenant);
    idle_states.push(dashboard.idle_state());
    spawn(Box::pin(dashboard.run()));
    idle_states
}
