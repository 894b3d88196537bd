//! The client of the control plane. A node always dials; the control plane never does.
//!
//! There are four protocols, because they promise different things:
//! - `check_in`: each one stands alone, and its response says whether the node may serve.
//! - `push`: changes of the configuration arrive in order, and are made durable. `lost_changes`: a restored database gets them back.
//! - `reports`: a report is repeated until it is accepted, and counts once. `meter_reports`: the same across restarts of the node.
//! - `requests`: a request is never repeated, and its response only for a moment.
//!
//! They share [`ControlPlane`], which encrypts what they send and receive. `endpoint` says where the control plane is.

mod check_in;
mod endpoint;
mod lost_changes;
mod meter_reports;
mod push;
mod reports;
mod requests;

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use reqwest::{Client, Method, RequestBuilder, StatusCode};
use serde::Serialize;
use tessera_channel::{Channel, ChannelError, Decryptor};
use tessera_outage::{Outage, Pauses, with_causes};
use tessera_tenancy::FrameKey;

pub(crate) use self::check_in::CheckInClient;
pub use self::endpoint::ControlPlaneError;
pub(crate) use self::endpoint::Endpoint;
pub(crate) use self::meter_reports::MeterReportSender;
pub(crate) use self::push::{PushClient, PushProblem};
#[cfg(test)]
pub(crate) use self::reports::channel as report_channel;
pub(crate) use self::reports::{ReportError, ReportSender, Reporter};
pub(crate) use self::requests::{RequestHandler, RequestPoller};

/// A control plane that is away for longer is logged.
const OUTAGE_TOLERATED: Duration = Duration::from_secs(1);
/// One kind of request that fails for longer is logged. An outage of the whole control plane is noticed sooner.
const FAILURES_TOLERATED: Duration = Duration::from_secs(10);
/// The pause before a failed request is first sent again.
const FIRST_PAUSE: Duration = Duration::from_millis(100);

const fn pauses_up_to(longest: Duration) -> Pauses {
    Pauses::new(FIRST_PAUSE, longest)
}

/// Why a request has no response that can be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RequestError {
    #[error(transparent)]
    Http(#[from] reqwest::Error),
    #[error(transparent)]
    Channel(#[from] ChannelError),
    #[error("the response has more than {0} bytes")]
    TooLong(usize),
}

/// A response whose body is still to be read. Only with the status 200 does it have one.
#[derive(Debug)]
struct Response {
    http: reqwest::Response,
    decryptor: Decryptor,
}

impl Response {
    fn status(&self) -> StatusCode {
        self.http.status()
    }

    /// The next bytes of the body, which may be none yet. `None`: it has ended.
    async fn chunk(&mut self) -> Result<Option<Vec<u8>>, RequestError> {
        let chunk = self.http.chunk().await?;
        Ok(chunk
            .map(|bytes| self.decryptor.decrypt(&bytes))
            .transpose()?)
    }

    async fn body(mut self, bytes_max: usize) -> Result<Vec<u8>, RequestError> {
        let mut body = Vec::new();
        while let Some(chunk) = self.chunk().await? {
            body.extend(chunk);
            if body.len() > bytes_max {
                return Err(RequestError::TooLong(bytes_max));
            }
        }
        Ok(body)
    }
}

/// Sends encrypted HTTP requests to the control plane. Clones share their connections.
#[derive(Debug, Clone)]
pub(crate) struct ControlPlane {
    endpoint: Endpoint,
    http: Client,
    key: FrameKey,
    /// Of the check-ins, and so of the control plane as a whole.
    outage: Arc<Outage>,
}

impl ControlPlane {
    /// Whether the check-ins have been failing.
    pub(crate) fn is_down(&self) -> bool {
        self.outage.is_failing()
    }

    pub(crate) fn new(endpoint: Endpoint, key: FrameKey) -> Result<Self, reqwest::Error> {
        let http = endpoint.http().build()?;
        Ok(Self {
            endpoint,
            http,
            key,
            outage: Arc::new(Outage::after(OUTAGE_TOLERATED)),
        })
    }

    /// A client with connections of its own, which gives up on a connection that is not open after `timeout`.
    fn with_connect_timeout(&self, timeout: Duration) -> Result<Self, reqwest::Error> {
        let http = self.endpoint.http().connect_timeout(timeout).build()?;
        Ok(Self {
            http,
            ..self.clone()
        })
    }

    /// Follows the attempts at one kind of request. `work` names it in the log.
    fn attempts(&self, work: &'static str) -> Attempts {
        Attempts {
            work,
            own: Outage::after(FAILURES_TOLERATED),
            control_plane: Arc::clone(&self.outage),
        }
    }

    /// Posts `body` as JSON. `timeout` lasts until the end of the response's body.
    async fn post(
        &self,
        path: &str,
        body: &(impl Serialize + Sync),
        timeout: Duration,
    ) -> Result<Response, RequestError> {
        let (request, mut channel) = self.request(Method::POST, path)?;
        // Serialising what a node sends cannot fail: no map has keys that are not text.
        let body = serde_json::to_vec(body).unwrap_or_default();
        let body = channel.encryptor.encrypt(&body)?;
        Ok(Response {
            http: request.timeout(timeout).body(body).send().await?,
            decryptor: channel.decryptor,
        })
    }

    async fn get(&self, path: &str) -> Result<Response, RequestError> {
        let (request, channel) = self.request(Method::GET, path)?;
        Ok(Response {
            http: request.send().await?,
            decryptor: channel.decryptor,
        })
    }

    fn request(
        &self,
        method: Method,
        path: &str,
    ) -> Result<(RequestBuilder, Channel), ChannelError> {
        let (channel, header) = Channel::open(&self.key, method.as_str(), path)?;
        let request = self.http.request(method, self.endpoint.at(path));
        Ok((request.header(tessera_channel::HEADER, header), channel))
    }
}

/// Logs when one kind of request keeps failing although the control plane can be reached, and when that ends.
#[derive(Debug)]
struct Attempts {
    work: &'static str,
    own: Outage,
    control_plane: Arc<Outage>,
}

impl Attempts {
    fn note_failure(&self, error: &(dyn Error + 'static)) {
        let error = with_causes(error);
        if !self.control_plane.is_failing() && self.own.note_failure() {
            tracing::warn!(error, "{} keeps failing", self.work);
        } else {
            tracing::debug!(error, "{} has failed", self.work);
        }
    }

    fn note_success(&self) {
        if let Some(lasted) = self.own.note_success() {
            tracing::warn!(?lasted, "{} succeeds again", self.work);
        }
    }
}

/// A random text that the control plane must repeat, so that nobody can replay what it has signed.
fn nonce() -> Result<String, getrandom::Error> {
    let mut random = [0; 16];
    getrandom::fill(&mut random)?;
    Ok(tessera_tenancy::encode_hex(&random))
}

/// What a node with the key `[7; 32]` has posted to `path`.
#[cfg(test)]
fn posted<T: serde::de::DeserializeOwned>(
    path: &str,
    headers: &axum::http::HeaderMap,
    body: &[u8],
) -> T {
    let header = headers[tessera_channel::HEADER].to_str().unwrap();
    let channel = Channel::accept(&FrameKey::from_bytes([7; 32]), "POST", path, header);
    serde_json::from_slice(&channel.unwrap().decryptor.decrypt(body).unwrap()).unwrap()
}
