//! Publishing over HTTP, directly to the nodes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use reqwest::Method;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_api_types::{
    BatchResults, ErrorCode, MessageBatch, NewMessage, NewRequest, PublishResult, ReceivedMessage,
    RetainedPatch,
};

use super::client::{Client, ClientBuilder, DEADLINE_DEFAULT, Request, Response};
use super::error::Error;
use super::path::PathAndQuery;
use super::retry::{Repeat, RetryPolicy, with_retries};

/// The longest time for which a node waits for a device's response.
const RESPONSE_WAIT_MAX: Duration = Duration::from_secs(30);

/// Publishes with the login of a device, also while the control plane is down. Cloning is cheap and shares connections.
///
/// It stays with one node, and goes on to the next when that one fails. A message with `QoS` 2 is sent again after any such
/// failure, and is delivered once. All else is sent again only if it surely was not published.
///
/// ```no_run
/// # async fn example() -> Result<(), tessera_sdk::rest::Error> {
/// use tessera_sdk::{rest::NodeClient, types::NewMessage};
///
/// let nodes = NodeClient::builder(["https://acme.mqtt.example.com:8084"]).login("acme.backend", "tsd_…").build()?;
/// nodes.publish(&NewMessage::new("commands/pump-1", "open")).await?;
/// # Ok(()) }
/// ```
#[derive(Debug, Clone)]
pub struct NodeClient {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    /// There is at least one.
    nodes: Vec<Client>,
    /// The index of the node that gets the next attempt.
    current: AtomicUsize,
    deadline: Duration,
    retry: RetryPolicy,
}

/// Options of a [`NodeClient`].
#[derive(Debug, Clone)]
#[must_use]
pub struct NodeClientBuilder {
    urls: Vec<String>,
    /// What the clients of all nodes share.
    each: ClientBuilder,
    deadline: Duration,
    retry: RetryPolicy,
}

impl NodeClientBuilder {
    /// The `mqtt_username` and the secret of a credential.
    pub fn login(mut self, username: impl Into<String>, secret: impl Into<String>) -> Self {
        self.each = self.each.device_login(username.into(), secret.into());
        self
    }

    /// A device's token, in place of a credential. Nodes take no API keys.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.each = self.each.api_key(token);
        self
    }

    /// Trusts a node only if its certificate comes from one of these authorities (PEM). Default: those of the system.
    #[cfg(feature = "tls")]
    pub fn ca_certificate(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.each = self.each.ca_certificate(pem);
        self
    }

    /// How long a publish may take with all its retries. Default 30 s. A request to a device may take 30 s longer.
    pub const fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    /// How often a call is repeated. Each URL after the first adds one attempt.
    pub const fn retry(mut self, retry: RetryPolicy) -> Self {
        self.retry = retry;
        self
    }

    /// The client. It fails without a URL, or with one that is not HTTP or WebSocket.
    pub fn build(mut self) -> Result<NodeClient, Error> {
        let further = self.urls.len().checked_sub(1);
        let further = further
            .ok_or_else(|| Error::Options("the URL of at least one node is needed".to_owned()))?;
        self.retry.attempts_max = self
            .retry
            .attempts_max
            .saturating_add(further.try_into().unwrap_or(u32::MAX));
        let nodes = self
            .urls
            .iter()
            .map(|url| self.each.clone().address(http_url(url)).build());
        Ok(NodeClient {
            inner: Arc::new(Inner {
                nodes: nodes.collect::<Result<_, _>>()?,
                current: AtomicUsize::new(0),
                deadline: self.deadline,
                retry: self.retry,
            }),
        })
    }
}

impl NodeClient {
    /// Options for these nodes, or for the one load balancer in front of them. A URL is the `http_url` or the WebSocket `url`
    /// of an [`Endpoint`](tessera_api_types::Endpoint).
    pub fn builder(urls: impl IntoIterator<Item = impl Into<String>>) -> NodeClientBuilder {
        NodeClientBuilder {
            urls: urls.into_iter().map(Into::into).collect(),
            each: Client::builder(""),
            deadline: DEADLINE_DEFAULT,
            retry: RetryPolicy::default(),
        }
    }

    /// Publishes a message. With `QoS` 1 and 2, it is stored when this returns.
    pub async fn publish(&self, message: &NewMessage) -> Result<PublishResult, Error> {
        let request = post(&["v1", "messages"], message, is_exactly_once(message))?;
        self.send(request, self.inner.deadline).await
    }

    /// Publishes a message with `QoS` 2 under this idempotency key, so that your program can repeat the call within a minute.
    pub async fn publish_with_key(
        &self,
        message: &NewMessage,
        key: &str,
    ) -> Result<PublishResult, Error> {
        let request = post(&["v1", "messages"], message, is_exactly_once(message))?;
        self.send(request.idempotency_key(key)?, self.inner.deadline)
            .await
    }

    /// Publishes up to 100 messages in order. Look at each result: some may be refused while others are accepted.
    pub async fn publish_batch(&self, batch: &MessageBatch) -> Result<BatchResults, Error> {
        let request = post(
            &["v1", "messages", "batch"],
            batch,
            batch.messages.iter().all(is_exactly_once),
        )?;
        self.send(request, self.inner.deadline).await
    }

    /// Publishes a batch whose messages have `QoS` 2 under this idempotency key.
    pub async fn publish_batch_with_key(
        &self,
        batch: &MessageBatch,
        key: &str,
    ) -> Result<BatchResults, Error> {
        let request = post(
            &["v1", "messages", "batch"],
            batch,
            batch.messages.iter().all(is_exactly_once),
        )?;
        self.send(request.idempotency_key(key)?, self.inner.deadline)
            .await
    }

    /// Publishes a request, and returns a device's response to it.
    pub async fn request(&self, request: &NewRequest) -> Result<ReceivedMessage, Error> {
        let request = post(&["v1", "requests"], request, false)?;
        self.send(
            request,
            self.inner.deadline.saturating_add(RESPONSE_WAIT_MAX),
        )
        .await
    }

    /// Merges a JSON object into the retained message of a topic. Writers of different members lose no update.
    pub async fn merge_retained(
        &self,
        topic: &str,
        patch: &RetainedPatch,
    ) -> Result<PublishResult, Error> {
        let path = PathAndQuery::new(&["v1", "retained"]).with("topic", topic);
        let request = Request::of(Method::PATCH, path)?.json(patch)?;
        self.send(request, self.inner.deadline).await
    }

    async fn send<T: DeserializeOwned>(
        &self,
        request: Request,
        deadline: Duration,
    ) -> Result<T, Error> {
        let repeat = match request.repeat() {
            Repeat::Always | Repeat::WhileRemembered => Repeat::WhileRemembered,
            Repeat::IfNotDone | Repeat::IfNotPublished => Repeat::IfNotPublished,
        };
        let send = |left| self.inner.send_once(&request, left);
        with_retries(self.inner.retry, deadline, repeat, send)
            .await?
            .json()
    }
}

impl Inner {
    async fn send_once(&self, request: &Request, left: Duration) -> Result<Response, Error> {
        let index = self.current.load(Ordering::Relaxed);
        let result = self.nodes[index].send_once(request, left).await;
        if result.as_ref().is_err_and(is_failure_of_node) {
            // Calls that fail together all choose the same next node.
            self.current
                .store((index + 1) % self.nodes.len(), Ordering::Relaxed);
        }
        result
    }
}

/// Only a request that may be repeated has an idempotency key.
fn post(path: &[&str], body: &impl Serialize, is_repeatable: bool) -> Result<Request, Error> {
    let request = Request::post(PathAndQuery::new(path))?.json(body)?;
    Ok(if is_repeatable {
        request
    } else {
        request.at_most_once()
    })
}

fn is_exactly_once(message: &NewMessage) -> bool {
    message.qos == Some(2)
}

/// Whether another node may do better.
fn is_failure_of_node(error: &Error) -> bool {
    match error {
        Error::Transport { .. } | Error::UnexpectedAnswer { .. } => true,
        Error::Api(refusal) => {
            refusal.problem.status >= 500 && refusal.problem.code != ErrorCode::NoResponse
        }
        Error::Options(_) => false,
    }
}

/// A port for WebSocket also takes plain requests.
fn http_url(url: &str) -> String {
    let url = url.trim_end_matches('/');
    let url = url
        .strip_suffix("/mqtt")
        .filter(|rest| !rest.ends_with('/'))
        .unwrap_or(url);
    url.strip_prefix("ws")
        .map_or_else(|| url.to_owned(), |rest| format!("http{rest}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_url_of_a_websocket_endpoint_names_the_same_port() {
        assert_eq!(
            http_url("wss://example.com:8084/mqtt"),
            "https://example.com:8084"
        );
        assert_eq!(http_url("ws://mqtt"), "http://mqtt");
        assert_eq!(http_url("http://127.0.0.1:8083/"), "http://127.0.0.1:8083");
    }

    #[test]
    fn a_client_needs_a_node_and_does_not_show_its_secret() {
        assert!(NodeClient::builder([""; 0]).build().is_err());
        assert!(
            NodeClient::builder(["mqtt://127.0.0.1:1883"])
                .build()
                .is_err()
        );
        let builder =
            NodeClient::builder(["http://127.0.0.1:8083"]).login("acme.backend", "hunter2");
        assert!(!format!("{builder:?} {:?}", builder.clone().build().unwrap()).contains("hunter2"));
    }
}
