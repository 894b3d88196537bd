//! A front end with the tenants `acme` and `beta`, its ports, and clients that write their own bytes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use serde_json::Value;
use tempfile::TempDir;
use tessera_events::{EventCollector, Occurrence};
use tessera_frontend::{Events, Frontend};
use tessera_listeners::{Listener, ListenerOptions};
use tessera_mqtt::{
    ClientId, Connect, DecodeLimits, Message, MqttString, Packet, PacketId, Password,
    ProtocolVersion, Publish, Qos, ReasonCode, Subscribe, SubscribeFilter, SubscriptionOptions,
    TopicName,
};
use tessera_shard::Engine;
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{
    Action, ChangeBody, CredentialId, Effect, EventLog, GeneratedSecret, LimitCode, LimitValues,
    Policy, SecretKind, Statement, TenantId, TenantRecord, TenantSettings,
};
use tessera_test_support::client::PacketClient;
use tessera_test_support::frontend::start_without_threads;
use tessera_test_support::push::{Push, credential_record, impatient_settings, tenant_record};
use tokio::io::{
    AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
};
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::document::assert_promised;
use crate::{HttpPort, Publisher};

pub(super) const ACME: TenantId = TenantId::from_bytes([1; 16]);
const BETA: TenantId = TenantId::from_bytes([2; 16]);
/// The credentials. Requests log in as the first one unless they name another, and devices as the second one.
const CREDENTIALS: [(TenantId, &str); 4] = [
    (ACME, "backend"),
    (ACME, "device"),
    (ACME, "a:b"),
    (BETA, "stranger"),
];

pub(super) struct Rig {
    pub(super) frontend: Frontend,
    pub(super) publisher: Arc<Publisher>,
    pub(super) port: HttpPort,
    pub(super) address: SocketAddr,
    pub(super) closed: CancellationToken,
    pub(super) events: Arc<EventTypes>,
    mqtt_address: SocketAddr,
    push: Mutex<Push>,
    _engine: Engine,
    _folder: TempDir,
}

/// The types of all events so far.
#[derive(Debug, Default)]
pub(super) struct EventTypes(pub(super) Mutex<Vec<String>>);

impl EventCollector for EventTypes {
    fn wants(&self, _tenant: TenantId) -> bool {
        true
    }

    fn report(&self, _tenant: TenantId, occurrence: &Occurrence) {
        self.0.lock().push(occurrence.event.type_name().to_owned());
    }
}

impl Rig {
    pub(super) async fn start() -> Self {
        Self::start_with(|_| {}).await
    }

    /// The same with other options for the port.
    pub(super) async fn start_with(adjust: impl FnOnce(&mut ListenerOptions)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let events = Arc::<EventTypes>::default();
        let collectors = Events::new(vec![Arc::<EventTypes>::clone(&events)]);
        let (engine, frontend, mut push) = start_without_threads(folder.path(), collectors).await;
        let tenants = [(ACME, "acme"), (BETA, "beta")]
            .map(|(id, slug)| (id, ChangeBody::Tenant(tenant(slug))));
        let credentials = CREDENTIALS.map(|(id, name)| (id, credential(name, Policy::AllowAll)));
        push.snapshot(tenants.into_iter().chain(credentials));
        let (publisher, closed) = (
            Arc::new(Publisher::new(frontend.clone())),
            CancellationToken::new(),
        );
        let mut options = ListenerOptions::new("ws://127.0.0.1:0".parse().unwrap(), Vec::new());
        adjust(&mut options);
        let port = HttpPort::new(
            Arc::clone(&publisher),
            options.http_messages,
            TaskTracker::new(),
            closed.clone(),
        );
        let open = |options| {
            let listener = Listener::open(options).unwrap();
            let address = listener.on().address;
            tokio::spawn(listener.serve(port.clone(), closed.clone()));
            address
        };
        let (address, mqtt_address) = (
            open(options),
            open(ListenerOptions::new(
                "mqtt://127.0.0.1:0".parse().unwrap(),
                Vec::new(),
            )),
        );
        Self {
            push: Mutex::new(push),
            frontend,
            publisher,
            port,
            address,
            closed,
            events,
            mqtt_address,
            _engine: engine,
            _folder: folder,
        }
    }

    /// Changes something in `acme`. It is in force when this returns, and no task has run meanwhile.
    pub(super) fn change(&self, body: ChangeBody) {
        self.push.lock().change((ACME, body));
    }

    /// From now on, `acme` differs from its beginning only in this.
    pub(super) fn change_tenant(&self, change: impl FnOnce(&mut TenantRecord)) {
        let mut record = tenant("acme");
        change(&mut record);
        self.change(ChangeBody::Tenant(record));
    }

    pub(super) fn set_limit(&self, code: LimitCode, value: u64) {
        self.change_tenant(|record| record.limits = LimitValues::UNSET.with(code, Some(value)));
    }

    /// The backend may do only this.
    pub(super) fn allow_only(&self, allowed: &[(Action, &str)]) {
        let statements = allowed.iter().map(|(action, topic)| Statement {
            effect: Effect::Allow,
            actions: vec![*action],
            topics: vec![(*topic).to_owned()],
        });
        let statements = statements.collect::<Vec<_>>().try_into().unwrap();
        self.change(credential("backend", Policy::Statements(statements)));
    }

    pub(super) fn revoke_backend(&self) {
        self.change(ChangeBody::CredentialRemoved {
            id: credential_id("backend"),
            former: None,
        });
    }

    pub(super) fn connections(&self) -> u64 {
        self.frontend.tenant_live(ACME).unwrap().connections
    }

    pub(super) async fn http(&self) -> Http {
        Http(BufReader::new(
            TcpStream::connect(self.address).await.unwrap(),
        ))
    }

    /// Sends a request on a connection of its own.
    pub(super) async fn send(&self, call: &Call) -> Answer {
        self.http().await.call(call).await
    }

    pub(super) async fn post(&self, path: &str, body: &Value) -> Answer {
        self.send(&Call::json(path, body)).await
    }

    /// A device of `acme` that has subscribed to a filter with QoS 1.
    pub(super) async fn subscriber(&self, filter: &str) -> Device {
        let (mut device, reason) = self.device(Connect::new(ProtocolVersion::V5, None)).await;
        assert_eq!(reason, ReasonCode::Success);
        device.subscribe(filter).await;
        device
    }

    /// Connects a device of `acme`. Returns also the reason code of its CONNACK.
    pub(super) async fn device(&self, mut connect: Connect) -> (Device, ReasonCode) {
        connect.keep_alive_seconds = 0;
        connect.username = MqttString::try_from("acme.device").ok();
        connect.password = Some(Password::new(secret("device").expose().to_owned()));
        let mut packets = PacketClient::open(self.mqtt_address, connect.version)
            .await
            .unwrap();
        packets.speak(connect.version, DecodeLimits::UNLIMITED);
        let connack = packets.connect(connect).await.unwrap();
        (Device { packets }, connack.reason)
    }
}

/// A request with the method that its path takes.
#[derive(Debug, Clone)]
pub(super) struct Call {
    target: String,
    headers: BTreeMap<&'static str, String>,
    body: Vec<u8>,
}

impl Call {
    pub(super) fn new(target: &str, body: impl Into<Vec<u8>>) -> Self {
        let body = body.into();
        let length = body.len().to_string();
        let call = Self {
            target: target.to_owned(),
            headers: BTreeMap::new(),
            body,
        };
        call.with("Content-Type", "application/json")
            .with("Content-Length", &length)
            .by("acme.backend")
    }

    pub(super) fn json(path: &str, body: &Value) -> Self {
        Self::new(path, body.to_string())
    }

    /// An empty value removes the header.
    pub(super) fn with(mut self, name: &'static str, value: &str) -> Self {
        self.headers.insert(name, value.to_owned());
        self
    }

    /// With the right secret of this user name.
    pub(super) fn by(self, username: &str) -> Self {
        let secret = secret(username.split_once('.').unwrap().1);
        self.with("Authorization", &basic(username, secret.expose()))
    }

    pub(super) fn head(&self) -> String {
        let headers = self.headers.iter().filter(|(_, value)| !value.is_empty());
        let headers: Vec<_> = headers
            .map(|(name, value)| format!("{name}: {value}\r\n"))
            .collect();
        let is_merge = self.target.starts_with("/v1/retained");
        let method = if is_merge { "PATCH" } else { "POST" };
        format!(
            "{method} {} HTTP/1.1\r\nHost: localhost\r\n{}\r\n",
            self.target,
            headers.concat()
        )
    }
}

/// An HTTP connection.
pub(super) struct Http<S = TcpStream>(pub(super) BufReader<S>);

/// A response. The names of its headers are in lower case.
#[derive(Debug)]
pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) headers: BTreeMap<String, String>,
    pub(super) body: Value,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Http<S> {
    pub(super) async fn write(&mut self, bytes: impl AsRef<[u8]>) {
        self.0.write_all(bytes.as_ref()).await.unwrap();
        self.0.flush().await.unwrap();
    }

    /// Each response must be one that the document promises.
    pub(super) async fn call(&mut self, call: &Call) -> Answer {
        self.write([call.head().as_bytes(), &call.body].concat())
            .await;
        let answer = self.answer().await;
        let path = call.target.split('?').next().unwrap();
        assert_promised(
            path,
            answer.status,
            &answer.headers["content-type"],
            &answer.body,
        );
        assert_eq!(answer.headers["access-control-allow-origin"], "*");
        answer
    }

    pub(super) async fn answer(&mut self) -> Answer {
        let status = self
            .line()
            .await
            .split(' ')
            .nth(1)
            .unwrap()
            .parse()
            .unwrap();
        let mut headers = BTreeMap::new();
        while let Some((name, value)) = self.line().await.split_once(": ") {
            headers.insert(name.to_ascii_lowercase(), value.to_owned());
        }
        let mut body = vec![
            0;
            headers
                .get("content-length")
                .map_or(0, |len| len.parse().unwrap())
        ];
        self.0.read_exact(&mut body).await.unwrap();
        let body = serde_json::from_slice(&body).unwrap_or_default();
        Answer {
            status,
            headers,
            body,
        }
    }

    /// Sends the head of a request, and returns when the server waits for its body.
    pub(super) async fn begin(&mut self, call: &Call) {
        self.write(call.clone().with("Expect", "100-continue").head())
            .await;
        assert_eq!(self.answer().await.status, 100);
    }

    pub(super) async fn until_closed(mut self) {
        let read = self.0.read_u8().await;
        assert!(read.is_err(), "{read:?}");
    }

    async fn line(&mut self) -> String {
        let mut line = String::new();
        self.0.read_line(&mut line).await.unwrap();
        line.trim_end().to_owned()
    }
}

impl Answer {
    /// The status, and the outcome or the code. Then the limit and the wrong member, if it names them.
    pub(super) fn summary(&self) -> String {
        let parts = ["/outcome", "/code", "/limit", "/errors/0/pointer"]
            .map(|at| self.body.pointer(at)?.as_str());
        let parts: Vec<_> = parts.into_iter().flatten().collect();
        format!("{} {}", self.status, parts.join(" "))
            .trim_end()
            .to_owned()
    }

    /// The outcome of each message of a batch, or its code.
    pub(super) fn results(&self) -> Vec<&str> {
        let results = self.body["results"]
            .as_array()
            .unwrap_or_else(|| panic!("{self:?}"));
        let words = results.iter().map(|one| {
            one.pointer("/error/code")
                .unwrap_or_else(|| &one["outcome"])
        });
        words.map(|word| word.as_str().unwrap()).collect()
    }
}

/// An MQTT client. It acknowledges nothing.
pub(super) struct Device {
    packets: PacketClient,
}

impl Device {
    pub(super) async fn send(&mut self, packet: &Packet) {
        self.packets.send(packet).await.unwrap();
    }

    pub(super) async fn next(&mut self) -> Packet {
        self.packets.next().await.unwrap()
    }

    pub(super) async fn subscribe(&mut self, filter: &str) {
        let filter = SubscribeFilter::new(
            filter.try_into().unwrap(),
            SubscriptionOptions::new(Qos::AtLeastOnce),
        );
        self.send(&Packet::Subscribe(Subscribe::new(
            PacketId::MIN,
            vec![filter],
        )))
        .await;
        assert!(matches!(self.next().await, Packet::SubAck(_)));
    }

    pub(super) async fn publish(&mut self, message: Message) {
        self.send(&Packet::Publish(Publish::new(message, None)))
            .await;
    }

    pub(super) async fn receive(&mut self) -> Message {
        let Packet::Publish(publish) = self.next().await else {
            panic!("a message comes next")
        };
        publish
            .into_message(|topic| topic.name().cloned().ok_or(()))
            .unwrap()
    }

    /// The payloads of its next messages.
    pub(super) async fn payloads(&mut self, count: usize) -> Vec<String> {
        let mut payloads = Vec::new();
        for _ in 0..count {
            payloads.push(String::from_utf8(self.receive().await.payload.into()).unwrap());
        }
        payloads
    }
}

pub(super) fn message(topic: &str, payload: &'static [u8]) -> Message {
    Message::new(TopicName::try_from(topic).unwrap(), payload)
}

pub(super) fn connect(version: ProtocolVersion, client: &str) -> Connect {
    Connect::new(version, Some(ClientId::try_from(client).unwrap()))
}

pub(super) fn basic(username: &str, password: &str) -> String {
    format!(
        "Basic {}",
        STANDARD.encode(format!("{username}:{password}"))
    )
}

pub(super) fn credential(name: &str, policy: Policy) -> ChangeBody {
    ChangeBody::Credential {
        id: credential_id(name),
        record: credential_record(name, &secret(name), policy),
    }
}

fn tenant(slug: &str) -> TenantRecord {
    TenantRecord {
        // Without the log, events reach the rig's collector.
        settings: TenantSettings {
            event_log: EventLog::Off,
            ..impatient_settings()
        }
        .into(),
        ..tenant_record(slug, "dev", LimitValues::UNSET)
    }
}

pub(super) fn credential_id(name: &str) -> CredentialId {
    CredentialId::from_bytes([name.as_bytes()[0]; 16])
}

pub(super) fn secret(name: &str) -> GeneratedSecret {
    GeneratedSecret::from_random(SecretKind::Device, [name.as_bytes()[0]; RANDOM_LEN])
}
