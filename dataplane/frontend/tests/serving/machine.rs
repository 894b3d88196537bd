//! What a node of a test runs on. On either machine, its time is that of [`crate::clock`].

use std::path::Path;
use std::sync::Arc;

use tessera_config::Disk;
use tessera_frontend::{DeviceStream, Environment, Events, Frontend, Stores};
use tessera_shard::{EngineOptions, Workers};
use tessera_tenancy::{Incarnation, NodeId};
use tessera_test_support::frontend::{engine_options, start_frontend_in};
use tessera_test_support::push::Push;
use tokio::net::{TcpListener, TcpStream};

use crate::clock::unix_ms;
use crate::pipe::Pipe;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Machine {
    /// The engine has no threads, and devices connect through pipes. So tokio knows when everything waits, and a paused
    /// clock can jump to the next timer.
    Simulated,
    /// The engine has its threads, and devices connect over TCP.
    Real,
}

impl Machine {
    pub(crate) fn engine_options(
        self,
        folder: &Path,
        node: NodeId,
        incarnation: Incarnation,
    ) -> EngineOptions {
        let mut options = engine_options(folder, node, incarnation);
        options.clock = Arc::new(unix_ms);
        options.environment.workers = match self {
            Self::Simulated => Workers::Tasks,
            Self::Real => Workers::Threads,
        };
        options
    }

    /// The device's end of a new connection that this front end serves.
    pub(crate) async fn connect(self, frontend: &Frontend) -> Box<dyn DeviceStream> {
        match self {
            Self::Simulated => Box::new(Pipe::served_by(frontend)),
            Self::Real => Box::new(socket_served_by(frontend).await),
        }
    }
}

/// Starts a front end that has the time of the test.
pub(crate) fn start_frontend(
    stores: Stores,
    config_disk: Arc<dyn Disk>,
    events: Events,
) -> (Frontend, Push) {
    let environment = Environment {
        unix_ms: Some(Arc::new(unix_ms)),
        ..Environment::default()
    };
    start_frontend_in(environment, stores, config_disk, events)
}

/// Connects to the listener. Returns the device's end, and the server's.
pub(crate) async fn socket_pair(listener: &TcpListener) -> (TcpStream, TcpStream) {
    let address = listener.local_addr().unwrap();
    let device = TcpStream::connect(address).await.unwrap();
    let (server, _) = listener.accept().await.unwrap();
    // With Nagle's algorithm, a packet that follows a PUBACK waits 40 ms for a delayed acknowledgement of TCP.
    for end in [&device, &server] {
        end.set_nodelay(true).unwrap();
    }
    (device, server)
}

async fn socket_served_by(frontend: &Frontend) -> TcpStream {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (device, server) = socket_pair(&listener).await;
    frontend.serve(server, device.local_addr().unwrap());
    device
}
