//! Connects to one of the installation's own nodes.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_api_types::worker::MqttLogin;
use tessera_outage::Outage;
use tessera_sdk::mqtt::{self, ConnectError, ConnectOptions, Connected};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::Configure;
use crate::failure::Failure;

/// Connections to nodes that are being opened at once. A worker starts thousands of consumers together.
const CONNECTS_MAX: usize = 64;
/// A new credential reaches the nodes within this time, and a killed node is replaced.
const FAILURES_TOLERATED: Duration = Duration::from_secs(3);
/// How long a node may take to respond while another one is left to try. A frozen node still accepts connections.
const FIRST_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a node that has not responded is tried last.
const AVOID_FOR: Duration = Duration::from_secs(15);

/// The installation's ports for devices.
#[derive(Debug)]
pub(crate) struct Nodes {
    ports: Vec<Port>,
    next: AtomicUsize,
    connects: Semaphore,
    outage: Outage,
}

#[derive(Debug)]
struct Port {
    options: ConnectOptions,
    timed_out_at: Mutex<Option<Instant>>,
}

impl Port {
    fn is_avoided(&self) -> bool {
        let timed_out_at = *self.timed_out_at.lock();
        timed_out_at.is_some_and(|at| at.elapsed() < AVOID_FOR)
    }
}

impl Nodes {
    pub(crate) fn new(ports: Vec<ConnectOptions>) -> Self {
        let port = |options| Port {
            options,
            timed_out_at: Mutex::default(),
        };
        Self {
            ports: ports.into_iter().map(port).collect(),
            next: AtomicUsize::new(0),
            connects: Semaphore::new(CONNECTS_MAX),
            outage: Outage::after(FAILURES_TOLERATED),
        }
    }

    /// Tries each node once. Their addresses are for the log, not for tenants.
    pub(super) async fn connect(
        &self,
        login: &MqttLogin,
        configure: Configure<'_>,
    ) -> Result<Connected, Failure> {
        let _turn = self.connects.acquire().await;
        let ports = self.in_turn();
        for (index, port) in ports.iter().enumerate() {
            let mut options = configure(port.options.clone());
            if index + 1 < ports.len() && !port.is_avoided() {
                options = options.timeout(FIRST_TIMEOUT);
            }
            match mqtt::connect(options.login(&login.username, login.password.expose())).await {
                Ok(connected) => {
                    if let Some(lasted) = self.outage.note_success() {
                        tracing::warn!(?lasted, "consumers can connect to a node again");
                    }
                    return Ok(connected);
                }
                Err(error) => self.note_failure(port, &error),
            }
        }
        Err(Failure::unreached(
            "the worker cannot connect to Tessera's broker, and keeps trying; the target is not at fault",
        ))
    }

    fn in_turn(&self) -> Vec<&Port> {
        let first = self.next.fetch_add(1, Ordering::Relaxed) % self.ports.len().max(1);
        let rotated = self.ports.iter().cycle().skip(first);
        let mut ports: Vec<&Port> = rotated.take(self.ports.len()).collect();
        ports.sort_by_cached_key(|port| port.is_avoided());
        ports
    }

    fn note_failure(&self, port: &Port, error: &ConnectError) {
        if matches!(error, ConnectError::Timeout { .. }) {
            *port.timed_out_at.lock() = Some(Instant::now());
        }
        if self.outage.note_failure() {
            tracing::warn!(%error, "consumers cannot connect to a node");
        } else {
            tracing::debug!(%error, "a consumer cannot connect to a node");
        }
    }
}
