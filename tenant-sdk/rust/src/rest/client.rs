//! Sending one request: deadline, retries, and reading what comes back.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use reqwest::header::{
    ACCEPT, CONTENT_TYPE, COOKIE, DATE, ETAG, HeaderMap, HeaderName, HeaderValue, IF_MATCH,
    IF_NONE_MATCH, LOCATION, ORIGIN, RETRY_AFTER, SET_COOKIE,
};
use reqwest::{Method, StatusCode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_api_types::{Problem, Secret, headers};
use tessera_tenancy::OperationId;
use tokio::time::{Instant, timeout};

use super::error::{ApiError, Error};
use super::path::PathAndQuery;
use super::retry::{Repeat, RetryPolicy};
use super::versioned::Versioned;

/// How long a call may take with all its retries, unless the builder says otherwise.
pub(super) const DEADLINE_DEFAULT: Duration = Duration::from_secs(30);
/// How long one connection may take to be made.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Largest response that is read; the largest page of the API is far below.
const RESPONSE_BYTES_MAX: usize = 16 << 20;
/// Random bytes of an idempotency key.
const IDEMPOTENCY_KEY_BYTES: usize = 16;
/// What the client calls itself.
const USER_AGENT: &str = concat!("tessera-sdk-rust/", env!("CARGO_PKG_VERSION"));

/// A client of one installation's API. Cloning is cheap and shares connections.
#[derive(Clone)]
pub struct Client {
    inner: Arc<Inner>,
}

struct Inner {
    http: reqwest::Client,
    address: String,
    /// The scheme, host and port of `address`.
    origin: String,
    caller: Caller,
    deadline: Duration,
    retry: RetryPolicy,
}

/// How requests say who sends them.
#[derive(Debug, Clone)]
enum Caller {
    Anonymous,
    /// An API key, or at a node a device's token.
    Bearer(Secret),
    /// The cookie of a user who has signed in: `NAME=VALUE`.
    Session(Secret),
    /// The user name and the secret of a device's credential. Only nodes take them.
    Device(String, Secret),
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client")
            .field("address", &self.inner.address)
            .finish_non_exhaustive()
    }
}

/// Options of a [`Client`].
#[derive(Debug, Clone)]
pub struct ClientBuilder {
    address: String,
    #[cfg(feature = "tls")]
    authorities: Option<Vec<u8>>,
    caller: Caller,
    deadline: Duration,
    retry: RetryPolicy,
}

impl ClientBuilder {
    /// `tsk_…`, sent as `Authorization: Bearer`. Without one only health is answered.
    #[must_use]
    pub fn api_key(mut self, key: impl Into<String>) -> Self {
        self.caller = Caller::Bearer(Secret::new(key.into()));
        self
    }

    /// Acts as the user who has got this session by signing in, in place of an API key. The client's address must be the
    /// `--public-url` of the control plane. See [`Call::with_session`](super::Call::with_session).
    #[must_use]
    pub fn session(mut self, session: Secret) -> Self {
        self.caller = Caller::Session(session);
        self
    }

    /// Trusts the API only if its certificate comes from one of these authorities (PEM). Default: the
    /// authorities that the system trusts.
    #[cfg(feature = "tls")]
    #[must_use]
    pub fn ca_certificate(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.authorities = Some(pem.into());
        self
    }

    /// How long a call may take with all its retries. Default 30 s.
    #[must_use]
    pub const fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    /// How often a call is repeated.
    #[must_use]
    pub const fn retry(mut self, retry: RetryPolicy) -> Self {
        self.retry = retry;
        self
    }

    /// The client; fails if the address is not `https://host[:port]` or `http://host[:port]`.
    pub fn build(self) -> Result<Client, Error> {
        let address = without_version(&self.address).to_owned();
        let parsed = reqwest::Url::parse(&address)
            .map_err(|error| Error::Options(format!("{address:?} is no address: {error}")))?;
        let is_http = ["https", "http"].contains(&parsed.scheme());
        if !is_http || parsed.query().is_some() || parsed.fragment().is_some() {
            let text =
                format!("{address:?} is not of the form https://host:port or http://host:port");
            return Err(Error::Options(text));
        }
        let http = self
            .http(parsed.scheme())?
            .user_agent(USER_AGENT)
            .connect_timeout(CONNECT_TIMEOUT)
            // A redirect would carry the key to wherever it points.
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .http1_only()
            .build()
            .map_err(|error| Error::Options(error.to_string()))?;
        let Self {
            caller,
            deadline,
            retry,
            ..
        } = self;
        Ok(Client {
            inner: Arc::new(Inner {
                http,
                address,
                origin: parsed.origin().ascii_serialization(),
                caller,
                deadline,
                retry,
            }),
        })
    }
}

impl ClientBuilder {
    pub(super) fn address(mut self, address: String) -> Self {
        self.address = address;
        self
    }

    pub(super) fn device_login(mut self, username: String, secret: String) -> Self {
        self.caller = Caller::Device(username, Secret::new(secret));
        self
    }

    #[cfg(feature = "tls")]
    fn http(&self, scheme: &str) -> Result<reqwest::ClientBuilder, Error> {
        let builder = reqwest::Client::builder();
        if scheme == "http" {
            // Nothing is verified, so the system's authorities need not be read.
            return Ok(builder.tls_certs_only([]));
        }
        let Some(pem) = &self.authorities else {
            return Ok(builder);
        };
        let authorities = crate::authorities::read(pem).map_err(Error::Options)?;
        // With rustls, this only copies the bytes.
        let authorities = authorities
            .iter()
            .flat_map(|der| reqwest::Certificate::from_der(der));
        Ok(builder.tls_certs_only(authorities))
    }

    #[cfg(not(feature = "tls"))]
    fn http(&self, scheme: &str) -> Result<reqwest::ClientBuilder, Error> {
        if scheme == "http" {
            return Ok(reqwest::Client::builder());
        }
        let text = format!("{:?} needs the feature `tls`, which is off", self.address);
        Err(Error::Options(text))
    }
}

/// One request, ready to be sent any number of times.
pub(crate) struct Request {
    method: Method,
    path: PathAndQuery,
    headers: HeaderMap,
    body: Option<Bytes>,
    repeat: Repeat,
}

impl Request {
    /// A request with the rules of its method.
    pub(crate) fn of(method: Method, path: PathAndQuery) -> Result<Self, Error> {
        match method {
            Method::POST => Self::post(path),
            Method::DELETE => Ok(Self::delete(path)),
            _ => Ok(Self::new(method, path)),
        }
    }

    pub(crate) fn get(path: PathAndQuery) -> Self {
        Self::new(Method::GET, path)
    }

    /// A second DELETE would report that nothing was found, or end what has taken the name since, such as the new
    /// session of a device.
    pub(crate) fn delete(path: PathAndQuery) -> Self {
        Self::new(Method::DELETE, path).at_most_once()
    }

    /// A POST is made safe to repeat by a new idempotency key, the same for each sending.
    pub(crate) fn post(path: PathAndQuery) -> Result<Self, Error> {
        let mut random = [0; IDEMPOTENCY_KEY_BYTES];
        getrandom::fill(&mut random)
            .map_err(|error| Error::Options(format!("no random bytes: {error}")))?;
        Self::new(Method::POST, path).idempotency_key(&tessera_tenancy::encode_hex(&random))
    }

    /// Asks for server-sent events, after this position if there is one.
    pub(crate) fn events(path: PathAndQuery, last_event_id: Option<&str>) -> Result<Self, Error> {
        let mut request = Self::get(path);
        request.set(ACCEPT, "text/event-stream")?;
        if let Some(id) = last_event_id {
            request.set(HeaderName::from_static("last-event-id"), id)?;
        }
        Ok(request)
    }

    pub(crate) fn put(path: PathAndQuery) -> Self {
        Self::new(Method::PUT, path)
    }

    pub(crate) fn patch(path: PathAndQuery) -> Self {
        // Without `If-Match` a merge patch may be repeated: it sets, it does not add.
        Self::new(Method::PATCH, path)
    }

    fn new(method: Method, path: PathAndQuery) -> Self {
        Self {
            method,
            path,
            headers: HeaderMap::from_iter([(ACCEPT, HeaderValue::from_static("application/json"))]),
            body: None,
            repeat: Repeat::Always,
        }
    }

    /// It is repeated only if it is certain that nothing was done. So it needs no idempotency key, and a publish below `QoS` 2
    /// must not have one.
    pub(crate) fn at_most_once(mut self) -> Self {
        self.headers.remove(headers::IDEMPOTENCY_KEY);
        self.repeat = Repeat::IfNotDone;
        self
    }

    pub(crate) fn json(mut self, body: &impl Serialize) -> Result<Self, Error> {
        let json = serde_json::to_vec(body).map_err(|error| Error::Options(error.to_string()))?;
        self.body = Some(json.into());
        let media_type = if self.method == Method::PATCH {
            headers::MERGE_PATCH_JSON
        } else {
            "application/json"
        };
        self.headers
            .insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        Ok(self)
    }

    /// Write only if the resource still has this `ETag`.
    pub(crate) fn if_match(self, etag: Option<&str>) -> Result<Self, Error> {
        self.with_condition(IF_MATCH, etag)
    }

    /// With `*`, write only if the resource does not exist.
    pub(crate) fn if_none_match(self, etag: Option<&str>) -> Result<Self, Error> {
        self.with_condition(IF_NONE_MATCH, etag)
    }

    fn with_condition(mut self, name: HeaderName, etag: Option<&str>) -> Result<Self, Error> {
        if let Some(etag) = etag {
            self.set(name, etag)?;
            self.repeat = Repeat::IfNotDone;
        }
        Ok(self)
    }

    pub(crate) fn idempotency_key(mut self, key: &str) -> Result<Self, Error> {
        self.set(HeaderName::from_static(headers::IDEMPOTENCY_KEY), key)?;
        Ok(self)
    }

    pub(crate) const fn repeat(&self) -> Repeat {
        self.repeat
    }

    pub(crate) fn map_path(mut self, change: impl FnOnce(PathAndQuery) -> PathAndQuery) -> Self {
        self.path = change(self.path);
        self
    }

    fn set(&mut self, name: HeaderName, value: &str) -> Result<(), Error> {
        let value = HeaderValue::from_str(value)
            .map_err(|_| Error::Options(format!("{name}: {value:?} cannot stand in a header")))?;
        self.headers.insert(name, value);
        Ok(())
    }
}

/// A successful response.
pub(crate) struct Response {
    url: String,
    status: StatusCode,
    etag: Option<String>,
    location: Option<String>,
    date: Option<String>,
    /// `NAME=VALUE` of the cookie that it sets.
    cookie: Option<Secret>,
    body: Bytes,
}

impl Response {
    /// The user session that it begins.
    pub(crate) fn session(&self) -> Result<Secret, Error> {
        self.cookie.clone().ok_or_else(|| Error::UnexpectedAnswer {
            url: self.url.clone(),
            status: self.status.as_u16(),
            detail: "it begins no session".to_owned(),
        })
    }

    pub(crate) fn json<T: DeserializeOwned>(self) -> Result<T, Error> {
        serde_json::from_slice(&self.body).map_err(|error| Error::UnexpectedAnswer {
            status: self.status.as_u16(),
            detail: error.to_string(),
            url: self.url,
        })
    }

    pub(crate) fn text(self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    pub(crate) fn versioned<T: DeserializeOwned>(mut self) -> Result<Versioned<T>, Error> {
        let etag = self.etag.take().ok_or_else(|| Error::UnexpectedAnswer {
            url: self.url.clone(),
            status: self.status.as_u16(),
            detail: "no ETag".to_owned(),
        })?;
        Ok(Versioned {
            value: self.json()?,
            etag,
        })
    }

    /// The server's clock when it answered.
    pub(crate) fn date(self) -> Option<String> {
        self.date
    }

    /// The operation that goes on after this response: the last part of its `Location`.
    pub(crate) fn operation(&self) -> Option<OperationId> {
        self.location.as_deref()?.rsplit('/').next()?.parse().ok()
    }

    /// The body of a response that may have none, as with 204.
    pub(crate) fn optional_json<T: DeserializeOwned>(self) -> Result<Option<T>, Error> {
        if self.body.is_empty() {
            Ok(None)
        } else {
            self.json().map(Some)
        }
    }
}

impl Client {
    /// Options for the API at `address`, for example `http://127.0.0.1:7880`; with or without `/v1`.
    pub fn builder(address: impl Into<String>) -> ClientBuilder {
        ClientBuilder {
            address: address.into(),
            #[cfg(feature = "tls")]
            authorities: None,
            caller: Caller::Anonymous,
            deadline: DEADLINE_DEFAULT,
            retry: RetryPolicy::default(),
        }
    }

    /// The address it was built for, without `/v1` and without a slash at its end.
    pub fn address(&self) -> &str {
        &self.inner.address
    }

    pub(crate) async fn send(&self, request: Request) -> Result<Response, Error> {
        let send = |left| self.send_once(&request, left);
        with_retries(self.inner.retry, self.inner.deadline, request.repeat, send).await
    }

    /// Returns when a successful response begins.
    pub(crate) async fn stream(&self, request: Request) -> Result<StreamedBody, Error> {
        let send = |left| self.stream_once(&request, left);
        with_retries(self.inner.retry, self.inner.deadline, request.repeat, send).await
    }

    /// The same without retries.
    pub(super) async fn stream_again(&self, request: &Request) -> Result<StreamedBody, Error> {
        self.stream_once(request, self.inner.deadline).await
    }

    /// The pause before a stream is opened again. `None` says that this would not help.
    pub(super) fn pause_of_stream(&self, failures: u32, error: &Error) -> Option<Duration> {
        self.inner
            .retry
            .backoff((failures, Repeat::Always), error, jitter())
    }

    pub(super) async fn send_once(
        &self,
        request: &Request,
        left: Duration,
    ) -> Result<Response, Error> {
        let url = format!("{}{}", self.inner.address, request.path.text()?);
        let response = begin(self.prepare(request, &url).timeout(left), &url).await?;
        let (status, headers) = (response.status(), response.headers().clone());
        let body = read_body(response, &url).await?;
        let header = |name| text_of(&headers, name).map(str::to_owned);
        Ok(Response {
            url,
            status,
            etag: header(&ETAG),
            location: header(&LOCATION),
            date: header(&DATE),
            cookie: cookie_of(&headers),
            body,
        })
    }

    async fn stream_once(&self, request: &Request, left: Duration) -> Result<StreamedBody, Error> {
        let url = format!("{}{}", self.inner.address, request.path.text()?);
        let begun = timeout(left, begin(self.prepare(request, &url), &url)).await;
        Ok(StreamedBody {
            response: begun.map_err(|_| Error::timed_out(&url))??,
            url,
            deadline: self.inner.deadline,
            is_broken: false,
        })
    }

    fn prepare(&self, request: &Request, url: &str) -> reqwest::RequestBuilder {
        let inner = &*self.inner;
        let sending = inner
            .http
            .request(request.method.clone(), url)
            .headers(request.headers.clone());
        // Without `Origin`, the API takes a sign-in or a user's write for one that another site has forged.
        let sending = match &inner.caller {
            Caller::Bearer(key) => sending.bearer_auth(key.expose()),
            Caller::Device(username, secret) => sending.basic_auth(username, Some(secret.expose())),
            Caller::Anonymous => sending.header(ORIGIN, &inner.origin),
            Caller::Session(cookie) => sending
                .header(ORIGIN, &inner.origin)
                .header(COOKIE, cookie.expose()),
        };
        match &request.body {
            Some(body) => sending.body(body.clone()),
            None => sending,
        }
    }
}

/// `attempt` is given the time that is left of the deadline.
pub(super) async fn with_retries<T, F: Future<Output = Result<T, Error>>>(
    retry: RetryPolicy,
    deadline: Duration,
    repeat: Repeat,
    attempt: impl Fn(Duration) -> F,
) -> Result<T, Error> {
    let start = Instant::now();
    let left = || deadline.saturating_sub(start.elapsed());
    let mut attempts = 1;
    loop {
        let error = match attempt(left()).await {
            Ok(response) => return Ok(response),
            Err(error) => error,
        };
        let Some(pause) = retry.pause((attempts, repeat), &error, jitter(), left()) else {
            return Err(error);
        };
        tokio::time::sleep(pause).await;
        attempts += 1;
    }
}

fn jitter() -> u32 {
    // Without random bytes all clients pause equally long, which is still correct.
    getrandom::u32().unwrap_or(u32::MAX)
}

/// The body of a successful response, which is read in parts.
#[derive(Debug)]
pub(crate) struct StreamedBody {
    response: reqwest::Response,
    url: String,
    /// How long each part may take.
    deadline: Duration,
    /// A body that has failed looks as if it had ended.
    is_broken: bool,
}

impl StreamedBody {
    pub(super) const fn with_deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    pub(super) fn url(&self) -> &str {
        &self.url
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        if self.is_broken {
            return Err(Error::Options("the download has failed before".to_owned()));
        }
        let part = timeout(self.deadline, self.response.chunk()).await;
        let part = part.map_err(|_| Error::timed_out(&self.url))?;
        self.is_broken = part.is_err();
        part.map_err(|error| Error::transport(&self.url, &error))
    }
}

/// Sends a request. Returns the response if it is a success, with its body not yet read.
async fn begin(sending: reqwest::RequestBuilder, url: &str) -> Result<reqwest::Response, Error> {
    let response = sending.send().await;
    let response = response.map_err(|error| Error::transport(url, &error))?;
    if response.status().is_success() {
        return Ok(response);
    }
    let (status, headers) = (response.status(), response.headers().clone());
    let body = read_body(response, url).await?;
    Err(refusal(url.to_owned(), status, &headers, &body))
}

/// The first cookie that a response sets. One without a value only removes a cookie.
fn cookie_of(headers: &HeaderMap) -> Option<Secret> {
    let lines = headers.get_all(SET_COOKIE).iter();
    let mut cookies = lines.filter_map(|line| line.to_str().ok()?.split(';').next());
    let cookie = cookies.find(|cookie| {
        cookie
            .split_once('=')
            .is_some_and(|(_, value)| !value.is_empty())
    })?;
    Some(Secret::new(cookie.to_owned()))
}

/// The API's address is often copied with the `/v1` that every path begins with.
fn without_version(address: &str) -> &str {
    let address = address.trim_end_matches('/');
    address
        .strip_suffix("/v1")
        .map_or(address, |address| address.trim_end_matches('/'))
}

async fn read_body(mut response: reqwest::Response, url: &str) -> Result<Bytes, Error> {
    let mut body = BytesMut::new();
    let status = response.status().as_u16();
    while let Some(chunk) = response
        .chunk()
        .await
        .map_err(|error| Error::transport(url, &error))?
    {
        if body.len() + chunk.len() > RESPONSE_BYTES_MAX {
            let detail = format!("more than {RESPONSE_BYTES_MAX} bytes");
            return Err(Error::UnexpectedAnswer {
                url: url.to_owned(),
                status,
                detail,
            });
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body.freeze())
}

fn refusal(url: String, status: StatusCode, headers: &HeaderMap, body: &Bytes) -> Error {
    match serde_json::from_slice::<Problem>(body) {
        Ok(problem) => {
            let retry_after = text_of(headers, &RETRY_AFTER)
                .and_then(|seconds| seconds.parse().ok())
                .map(Duration::from_secs);
            Error::Api(Box::new(ApiError {
                problem,
                retry_after,
            }))
        }
        Err(error) => Error::UnexpectedAnswer {
            url,
            status: status.as_u16(),
            detail: error.to_string(),
        },
    }
}

fn text_of<'h>(headers: &'h HeaderMap, name: &HeaderName) -> Option<&'h str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

#[cfg(test)]
mod tests;
