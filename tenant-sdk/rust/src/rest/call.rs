//! A request that is sent when it is awaited.

use std::fmt;
use std::marker::PhantomData;

use futures_util::future::BoxFuture;
use reqwest::Method;
use serde::Serialize;
use tessera_api_types::Secret;

use super::client::{Client, Request, Response};
use super::error::Error;
use super::path::{PathAndQuery, Wait};

/// A request of the operation `O`. Awaiting it sends it, with retries, and gives a `T`.
#[must_use = "nothing is sent until it is awaited"]
pub struct Call<T, O> {
    client: Client,
    /// An argument that cannot be sent is reported when the call is awaited.
    request: Result<Request, Error>,
    read: fn(Response) -> Result<T, Error>,
    operation: PhantomData<O>,
}

/// An operation that can wait until the nodes have applied its change.
pub trait TakesWait {}

/// An operation that can depend on the `ETag` of its resource.
pub trait TakesIfMatch {}

/// An operation that can be told to create its resource, and never to replace it.
pub trait TakesIfNoneMatch {}

/// An operation that takes an `Idempotency-Key`.
pub trait TakesIdempotencyKey {}

impl<T, O: TakesWait> Call<T, O> {
    /// When the call returns. Default: when the change is committed.
    pub fn wait(self, wait: Wait) -> Self {
        self.change(|request| Ok(request.map_path(|path| path.waiting(wait))))
    }
}

impl<T, O: TakesIfMatch> Call<T, O> {
    /// Writes only if the resource still has this `ETag`.
    pub fn if_match(self, etag: &str) -> Self {
        self.change(|request| request.if_match(Some(etag)))
    }
}

impl<T, O: TakesIfNoneMatch> Call<T, O> {
    /// With `*`, writes only if the resource does not exist.
    pub fn if_none_match(self, etag: &str) -> Self {
        self.change(|request| request.if_none_match(Some(etag)))
    }
}

impl<T, O: TakesIdempotencyKey> Call<T, O> {
    /// Uses this key in place of a random one, so that your program can repeat the call after it has crashed.
    pub fn idempotency_key(self, key: &str) -> Self {
        self.change(|request| request.idempotency_key(key))
    }
}

impl<T, O> Call<T, O> {
    /// Sends a request that signs a user in. Returns the response, and the session for
    /// [`ClientBuilder::session`](super::ClientBuilder::session).
    pub async fn with_session(self) -> Result<(T, Secret), Error> {
        let response = self.client.send(self.request?).await?;
        let session = response.session()?;
        Ok(((self.read)(response)?, session))
    }

    pub(super) fn new(
        client: &Client,
        method: Method,
        path: PathAndQuery,
        read: fn(Response) -> Result<T, Error>,
    ) -> Self {
        Self {
            client: client.clone(),
            request: Request::of(method, path),
            read,
            operation: PhantomData,
        }
    }

    pub(super) async fn response(self) -> Result<Response, Error> {
        self.client.send(self.request?).await
    }

    pub(super) fn body(self, body: &impl Serialize) -> Self {
        self.change(|request| request.json(body))
    }

    pub(super) fn at_most_once(self) -> Self {
        self.change(|request| Ok(request.at_most_once()))
    }

    pub(super) fn with(self, name: &str, value: &str) -> Self {
        self.change(|request| Ok(request.map_path(|path| path.with(name, value))))
    }

    pub(super) fn change(self, change: impl FnOnce(Request) -> Result<Request, Error>) -> Self {
        Self {
            request: self.request.and_then(change),
            ..self
        }
    }
}

impl<T: 'static, O> IntoFuture for Call<T, O> {
    type Output = Result<T, Error>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        let (client, request, read) = (self.client, self.request, self.read);
        Box::pin(async move { read(client.send(request?).await?) })
    }
}

/// Leaves out the request, whose body may hold a secret.
impl<T, O> fmt::Debug for Call<T, O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Call")
            .field("operation", &self.operation)
            .finish_non_exhaustive()
    }
}
