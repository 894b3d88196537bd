//! Passes the requests of rskafka to brokers that are not trusted, and one bounded response to each.
//!
//! It also corrects two habits of rskafka:
//! - It asks for the metadata of all topics, lets brokers create missing ones, and remembers every broker that was ever
//!   named. Here only the target's topic is asked for, once for each producer.
//! - It sends a request again if the response has a throttle time, although Kafka has stored the records. That time is
//!   removed, and given to the [`Quota`].

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::BufMut as _;
use parking_lot::Mutex;
use tessera_api_types::KafkaTarget;
use tessera_egress::{Connector, Stream};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::timeout;

use super::quota::Quota;
use crate::egress::tls;
use crate::quote::quote;
use crate::targets::scram::ScramLimit;

pub(super) const PRODUCE: u16 = 0;
pub(super) const METADATA: u16 = 3;
pub(super) const API_VERSIONS: u16 = 18;
pub(super) const SASL_AUTHENTICATE: u16 = 36;

/// The first version that can forbid creating the topic, and the last that rskafka knows.
const METADATA_VERSION: u16 = 4;

/// What brokers see in their logs and quotas.
const CLIENT_ID: &str = "tessera";

const METADATA_BYTES_MAX: usize = 128 * 1_024;
const RESPONSE_BYTES_MAX: usize = 8 * 1_024;

/// The requests of one connection that carry no records: versions, login and metadata.
const SETUP_REQUESTS_MAX: usize = 16;

/// How long each of them may take. The next bootstrap broker is tried after that.
const SETUP_TIME_MAX: Duration = Duration::from_secs(7);

/// Failed connections after which a producer opens no more. A broker can advertise thousands of addresses.
const FAULTS_MAX: usize = 32;

pub(super) struct Request {
    pub(super) api_key: u16,
    pub(super) version: u16,
    pub(super) correlation_id: u32,
    pub(super) body: Vec<u8>,
}

/// A connection to one broker.
pub(super) struct Broker {
    address: String,
    stream: Stream,
    setup_requests: usize,
}

/// What the connections of one producer share.
pub(super) struct Relay {
    pub(super) settings: KafkaTarget,
    connector: Arc<Connector>,
    scram: ScramLimit,
    quota: Arc<Quota>,
    metadata: OnceLock<Vec<u8>>,
    /// Why a connection was closed. rskafka only sees that it was.
    fault: Mutex<Option<String>>,
    faults: AtomicUsize,
}

impl Relay {
    pub(super) fn new(
        settings: KafkaTarget,
        connector: Arc<Connector>,
        scram: ScramLimit,
        quota: Arc<Quota>,
    ) -> Self {
        Self {
            settings,
            connector,
            scram,
            quota,
            metadata: OnceLock::new(),
            fault: Mutex::default(),
            faults: AtomicUsize::new(0),
        }
    }

    pub(super) fn take_fault(&self) -> Option<String> {
        self.fault.lock().take()
    }

    pub(super) async fn connect(&self, host: &str, port: u16) -> io::Result<Broker> {
        if self.faults.load(Ordering::Relaxed) >= FAULTS_MAX {
            return Err(io::ErrorKind::QuotaExceeded.into());
        }
        let address = format!("{host}:{port}");
        let tls = tls::of_kafka(&self.settings);
        match self
            .connector
            .connect(host, port, self.settings.tls().then_some(tls))
            .await
        {
            Ok(stream) => Ok(Broker {
                address,
                stream,
                setup_requests: 0,
            }),
            Err(error) if self.settings.brokers.contains(&address) => {
                Err(self.fail(&error.to_string()))
            }
            Err(error) => Err(self.fail(&format!(
                "the cluster advertises the broker {address} (advertised.listeners): {error}"
            ))),
        }
    }

    /// Returns the response with its length and correlation id.
    pub(super) async fn exchange(
        &self,
        broker: &mut Broker,
        request: Request,
    ) -> io::Result<Vec<u8>> {
        let correlation_id = request.correlation_id.to_be_bytes();
        match self.respond(broker, request).await {
            Ok(body) => frame(&correlation_id, &body),
            Err(fault) => Err(self.fail(&format!("broker {}: {fault}", broker.address))),
        }
    }

    async fn respond(&self, broker: &mut Broker, request: Request) -> Result<Vec<u8>, String> {
        if request.api_key == PRODUCE {
            let mut body = broker
                .ask(request)
                .await
                .map_err(|error| explain(PRODUCE, &error))?;
            self.quota
                .note_throttle_time(take_throttle_time(body.last_chunk_mut()));
            return Ok(body);
        }
        broker.setup_requests += 1;
        if broker.setup_requests > SETUP_REQUESTS_MAX {
            return Err(format!(
                "the handshake takes more than {SETUP_REQUESTS_MAX} requests"
            ));
        }
        match request.api_key {
            METADATA => self.metadata(broker, request).await,
            SASL_AUTHENTICATE => {
                let body = broker.ask_in_time(request).await?;
                self.scram.admit(&body).await?;
                Ok(body)
            }
            _ => broker.ask_in_time(request).await,
        }
    }

    async fn metadata(&self, broker: &mut Broker, request: Request) -> Result<Vec<u8>, String> {
        if request.version != METADATA_VERSION {
            return Err("Kafka 1.0 or later is required".into());
        }
        if let Some(known) = self.metadata.get() {
            return Ok(known.clone());
        }
        let (topics, may_create) = (1, false);
        let mut body = Vec::new();
        body.put_u32(topics);
        put_string(&mut body, &self.settings.topic).map_err(|error| error.to_string())?;
        body.put_u8(u8::from(may_create));
        let mut response = broker.ask_in_time(Request { body, ..request }).await?;
        take_throttle_time(response.first_chunk_mut());
        Ok(self.metadata.get_or_init(|| response).clone())
    }

    fn fail(&self, fault: &str) -> io::Error {
        self.faults.fetch_add(1, Ordering::Relaxed);
        *self.fault.lock() = Some(quote(fault, None));
        io::ErrorKind::ConnectionAborted.into()
    }
}

impl Broker {
    async fn ask_in_time(&mut self, request: Request) -> Result<Vec<u8>, String> {
        let api_key = request.api_key;
        let response = timeout(SETUP_TIME_MAX, self.ask(request)).await;
        let response = response
            .map_err(|_elapsed| "it did not answer in time; check the host and the port")?;
        response.map_err(|error| explain(api_key, &error))
    }

    async fn ask(&mut self, request: Request) -> io::Result<Vec<u8>> {
        let mut header = Vec::new();
        header.put_u16(request.api_key);
        header.put_u16(request.version);
        header.put_u32(request.correlation_id);
        put_string(&mut header, CLIENT_ID)?;
        let framed = frame(&header, &request.body)?;
        // The records may be large, and the broker decides how long the wait is.
        drop(request.body);
        self.stream.write_all(&framed).await?;
        drop(framed);
        self.stream.flush().await?;
        let bytes_max = match request.api_key {
            METADATA => METADATA_BYTES_MAX,
            _ => RESPONSE_BYTES_MAX,
        };
        let length = self.stream.read_u32().await? as usize;
        if !(4..=bytes_max).contains(&length)
            || self.stream.read_u32().await? != request.correlation_id
        {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let mut body = vec![0; length - 4];
        self.stream.read_exact(&mut body).await?;
        Ok(body)
    }
}

/// A broker closes the connection without a word if the client does not speak as its listener expects.
fn explain(api_key: u16, error: &io::Error) -> String {
    match api_key {
        // In TLS 1.3, a server refuses a client's certificate only after the handshake.
        API_VERSIONS if error.to_string().contains("alert") => {
            return format!("it refused the TLS connection ({error}); check the client certificate");
        }
        API_VERSIONS => {
            "it does not answer like Kafka; check the port, whether it uses TLS, and whether it requires a client certificate"
        }
        _ if error.kind() == io::ErrorKind::InvalidData => "its response is malformed or too long",
        METADATA => "it closed the connection; check whether it requires a SASL login",
        SASL_AUTHENTICATE => "it closed the connection; check the username and the password",
        _ => "the connection was lost",
    }
    .into()
}

fn take_throttle_time(milliseconds: Option<&mut [u8; 4]>) -> i32 {
    i32::from_be_bytes(milliseconds.map(std::mem::take).unwrap_or_default())
}

pub(super) fn frame(header: &[u8], body: &[u8]) -> io::Result<Vec<u8>> {
    let length = u32::try_from(header.len() + body.len()).map_err(io::Error::other)?;
    Ok([&length.to_be_bytes()[..], header, body].concat())
}

pub(super) fn put_string(out: &mut Vec<u8>, text: &str) -> io::Result<()> {
    out.put_i16(i16::try_from(text.len()).map_err(io::Error::other)?);
    out.put_slice(text.as_bytes());
    Ok(())
}
