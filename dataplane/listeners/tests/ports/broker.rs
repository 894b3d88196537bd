//! A front end with one tenant, behind a port of each kind.

use std::net::SocketAddr;
use std::sync::Arc;

use tempfile::TempDir;
use tessera_frontend::{Events, Frontend};
use tessera_listeners::{Carrier, Listener, ListenerOptions, TlsFailures};
use tessera_mqtt::{ClientId, Connect, MqttString, Password, ProtocolVersion};
use tessera_shard::Engine;
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{
    ChangeBody, CredentialId, GeneratedSecret, LimitCode, LimitValues, Policy, SecretKind, TenantId,
};
use tessera_test_support::frontend::start_without_threads;
use tessera_test_support::push::{credential_record, tenant_record};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::authority::Authority;
use crate::client::Client;
use crate::names::on;

/// Every kind of port.
pub(crate) const CARRIERS: [Carrier; 4] = [
    Carrier::Tcp,
    Carrier::Tls,
    Carrier::WebSocket,
    Carrier::SecureWebSocket,
];

const TENANT: TenantId = TenantId::from_bytes([1; 16]);

pub(crate) struct Broker {
    frontend: Frontend,
    engine: Engine,
    ports: Vec<Port>,
    stop: CancellationToken,
    /// A client that trusts the server.
    pub(crate) client: Client,
    /// Has issued the server's certificate.
    pub(crate) authority: Authority,
    tls_failures: Arc<TlsFailures>,
    _folder: TempDir,
}

struct Port {
    carrier: Carrier,
    address: SocketAddr,
    serving: JoinHandle<()>,
}

impl Broker {
    pub(crate) async fn start() -> Self {
        Self::start_with(|_| {}).await
    }

    /// The same with other options for each port.
    pub(crate) async fn start_with(adjust: impl Fn(&mut ListenerOptions)) -> Self {
        Self::open(LimitValues::UNSET, adjust).await
    }

    /// The same for a tenant that may send packets of so many bytes.
    pub(crate) async fn start_for_packets_of(bytes_max: u64) -> Self {
        let limits = LimitValues::UNSET.with(LimitCode::PacketBytesMax, Some(bytes_max));
        Self::open(limits, |_| {}).await
    }

    async fn open(limits: LimitValues, adjust: impl Fn(&mut ListenerOptions)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let (engine, frontend, mut push) =
            start_without_threads(folder.path(), Events::new(Vec::new())).await;
        push.snapshot(configuration(limits));
        let (authority, stop) = (Authority::new("servers"), CancellationToken::new());
        // The long name makes the certificate larger than the smallest record of TLS.
        let long = "a-long-name.".repeat(20) + "test";
        let (files, _) = authority.write("server.pem", &["localhost", &long]);
        let tls_failures = Arc::<TlsFailures>::default();
        let open = |carrier| {
            let mut options = ListenerOptions::new(on(carrier), vec![files.clone()]);
            adjust(&mut options);
            let listener = Listener::open(options).unwrap();
            let listener = listener.count_in(Arc::clone(&tls_failures));
            let address = listener.on().address;
            let serving = tokio::spawn(listener.serve(frontend.clone(), stop.clone()));
            Port {
                carrier,
                address,
                serving,
            }
        };
        Self {
            ports: CARRIERS.map(open).into(),
            frontend,
            engine,
            stop,
            client: Client::new(&authority, None),
            authority,
            tls_failures,
            _folder: folder,
        }
    }

    pub(crate) fn address(&self, carrier: Carrier) -> SocketAddr {
        let mut ports = self.ports.iter();
        let port = ports.find(|port| port.carrier == carrier);
        port.unwrap().address
    }

    pub(crate) fn tls_failures(&self) -> &TlsFailures {
        &self.tls_failures
    }

    pub(crate) async fn stop(self) {
        self.stop.cancel();
        for port in self.ports {
            port.serving.await.unwrap();
        }
        self.frontend.shutdown().await;
        self.engine.shutdown().await;
    }
}

/// A CONNECT that is accepted. The session ends with the connection.
pub(crate) fn connect(version: ProtocolVersion, client: &str) -> Connect {
    let client = ClientId::try_from(client).unwrap();
    let mut connect = Connect::new(version, Some(client));
    connect.keep_alive_seconds = 600;
    connect.username = MqttString::try_from("acme.sensor").ok();
    connect.password = Some(Password::new(secret().expose().to_owned()));
    connect
}

/// One tenant, which has one credential that may do everything.
fn configuration(limits: LimitValues) -> [(TenantId, ChangeBody); 2] {
    let tenant = ChangeBody::Tenant(tenant_record("acme", "dev", limits));
    let credential = ChangeBody::Credential {
        id: CredentialId::from_bytes([2; 16]),
        record: credential_record("sensor", &secret(), Policy::AllowAll),
    };
    [(TENANT, tenant), (TENANT, credential)]
}

fn secret() -> GeneratedSecret {
    GeneratedSecret::from_random(SecretKind::Device, [5; RANDOM_LEN])
}
