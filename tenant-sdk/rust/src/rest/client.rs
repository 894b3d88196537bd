//! The client, and how it sends a request.

mod builder;
mod request;
mod response;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use reqwest::header::{COOKIE, ORIGIN};
use tessera_api_types::Secret;
use tokio::time::timeout;

pub use self::builder::ClientBuilder;
pub(crate) use self::builder::DEADLINE_DEFAULT;
pub(crate) use self::request::Request;
use self::response::begin;
pub(crate) use self::response::{Response, StreamedBody};
use super::error::Error;
use super::retry::{Repeat, RetryPolicy, jitter, with_retries};

/// A client of one installation's API. Cloning is cheap and shares connections.
#[derive(Clone)]
pub struct Client {
    inner: Arc<Inner>,
}

#[derive(Clone)]
struct Inner {
    http: reqwest::Client,
    address: String,
    /// The scheme, host and port of `address`.
    origin: String,
    caller: Caller,
    deadline: Duration,
    retry: Option<RetryPolicy>,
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

impl Client {
    /// The address it was built for, without `/v1` and without a slash at its end.
    pub fn address(&self) -> &str {
        &self.inner.address
    }

    /// The same client with the default retries and this deadline. Only for the command line.
    #[doc(hidden)]
    #[must_use]
    pub fn with_patience(&self, deadline: Duration) -> Self {
        let inner = Inner {
            deadline,
            retry: None,
            ..Inner::clone(&self.inner)
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    pub(crate) async fn send(&self, request: Request) -> Result<Response, Error> {
        self.send_and_read(request, Ok).await
    }

    /// An error of `read` is one of the attempt, so it may lead to another one.
    pub(super) async fn send_and_read<T>(
        &self,
        request: Request,
        read: impl Fn(Response) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let (request, read) = (&request, &read);
        let send = |left| async move { read(self.send_once(request, left).await?) };
        with_retries(
            self.inner.retry.unwrap_or_default(),
            self.inner.deadline,
            request.repeat(),
            send,
        )
        .await
    }

    /// Asks how the server is now. So it does not wait for a restart, unless the client has a policy of its own.
    pub(super) async fn probe(&self, request: Request) -> Result<Response, Error> {
        let retry = self.inner.retry.unwrap_or(RetryPolicy::QUICK);
        let send = |left| self.send_once(&request, left);
        with_retries(retry, self.inner.deadline, request.repeat(), send).await
    }

    /// Returns when a successful response begins.
    pub(crate) async fn stream(&self, request: Request) -> Result<StreamedBody, Error> {
        let send = |left| self.stream_once(&request, left);
        with_retries(
            self.inner.retry.unwrap_or_default(),
            self.inner.deadline,
            request.repeat(),
            send,
        )
        .await
    }

    /// The same without retries.
    pub(super) async fn stream_again(&self, request: &Request) -> Result<StreamedBody, Error> {
        self.stream_once(request, self.inner.deadline).await
    }

    /// The pause before a stream is opened again. `None` says that this would not help.
    pub(super) fn pause_of_stream(&self, failures: u32, error: &Error) -> Option<Duration> {
        self.inner
            .retry
            .unwrap_or_default()
            .backoff((failures, Repeat::Always), error, jitter())
    }

    pub(super) async fn send_once(
        &self,
        request: &Request,
        left: Duration,
    ) -> Result<Response, Error> {
        let url = format!("{}{}", self.inner.address, request.path.text()?);
        let response = begin(self.prepare(request, &url).timeout(left), &url).await?;
        Response::read(response, url).await
    }

    async fn stream_once(&self, request: &Request, left: Duration) -> Result<StreamedBody, Error> {
        let url = format!("{}{}", self.inner.address, request.path.text()?);
        let begun = timeout(left, begin(self.prepare(request, &url), &url)).await;
        let response = begun.map_err(|_| Error::timed_out(&url))??;
        Ok(StreamedBody::new(response, url, self.inner.deadline))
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

#[cfg(test)]
mod tests;
