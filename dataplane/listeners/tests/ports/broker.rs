//! A front end with one tenant, behind a port of each kind.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use tempfile::TempDir;
use tessera_config::{Config, MemoryDisk, PushStream};
use tessera_frontend::{Environment, Events, Frontend, LoginOptions, Services, Stores};
use tessera_listeners::{Carrier, Listener, ListenerOptions, TlsFailures};
use tessera_mqtt::{ClientId, Connect, MqttString, Password, ProtocolVersion};
use tessera_shard::{Engine, EngineOptions, Workers};
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{
    Change, ChangeBody, ClusterId, CredentialId, CredentialRecord, CredentialSecret, Frame,
    FrameKey, GeneratedSecret, Incarnation, LimitCode, LimitValues, NodeId, Policy, PushEnvelope,
    Revision, SecretKind, ServerKey, TenantId, TenantRecord, TenantSettings, TenantStatus,
    TimelineId,
};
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

const NONCE: &str = "0123456789abcdef0123456789abcdef";
const TENANT: TenantId = TenantId::from_bytes([1; 16]);
fn server_key() -> ServerKey {
    ServerKey::from_bytes([1; 32])
}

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

    /// The same for a tenant that may send the largest packets.
    pub(crate) async fn start_for_large_messages() -> Self {
        let limits = LimitValues::UNSET.with(LimitCode::PacketBytesMax, Some(16 << 20));
        Self::open(limits, |_| {}).await
    }

    async fn open(limits: LimitValues, adjust: impl Fn(&mut ListenerOptions)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut options = EngineOptions::new(
            folder.path(),
            NodeId(7),
            ClusterId::from_bytes([3; 16]),
            Incarnation(1),
            Arc::new(unix_ms),
        );
        // Without threads of its own, it goes on correctly when a test stops the clock.
        options.environment.workers = Workers::Tasks;
        let engine = Engine::open(options).unwrap();
        let config = Config::open(Arc::new(MemoryDisk::new())).unwrap();
        let services = Services {
            config: config.clone(),
            stores: Stores::open(&engine, 1).await.unwrap(),
            server_key: server_key(),
            login: LoginOptions::default(),
            events: Events::new(Vec::new()),
        };
        let frontend = Frontend::start(services, Environment::default());
        configure(&config, limits);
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

/// Pushes one tenant, which has one credential that may do everything.
fn configure(config: &Config, limits: LimitValues) {
    let tenant = TenantRecord {
        slug: "acme".parse().unwrap(),
        status: TenantStatus::Active,
        plan: "dev".parse().unwrap(),
        limits,
        settings: TenantSettings::default().into(),
    };
    let secret = secret();
    let mut record = CredentialRecord::new("sensor".parse().unwrap(), Policy::AllowAll);
    record.secrets.push(CredentialSecret {
        key_id: secret.key_id(),
        digest: server_key().digest(secret.expose().as_bytes()),
        scram: None,
    });
    let id = CredentialId::from_bytes([2; 16]);
    let bodies = [
        ChangeBody::Tenant(tenant),
        ChangeBody::Credential { id, record },
    ];
    let revision = Revision(1);
    let changes = bodies.map(|body| Change {
        revision,
        tenant: TENANT,
        body,
    });
    push(
        config,
        [
            Frame::Hello {
                timeline: TimelineId::from_bytes([9; 16]),
                head: revision,
            },
            Frame::SnapshotBegin {
                revision,
                other_history: false,
                empty_allowed: false,
            },
            Frame::Changes {
                changes: changes.into(),
                last: None,
            },
            Frame::SnapshotEnd {
                revision,
                last: None,
            },
        ],
    );
}

fn push(config: &Config, frames: [Frame; 4]) {
    let key = FrameKey::from_bytes([2; 32]);
    let mut stream = PushStream::new(config, key.clone(), NONCE);
    for (number, frame) in (0..).zip(frames) {
        let envelope = PushEnvelope {
            nonce: NONCE.to_owned(),
            number,
            frame,
        };
        stream.handle_line(key.seal(&envelope).as_line()).unwrap();
    }
}

fn secret() -> GeneratedSecret {
    GeneratedSecret::from_random(SecretKind::Device, [5; RANDOM_LEN])
}

fn unix_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    u64::try_from(since.as_millis()).unwrap()
}
