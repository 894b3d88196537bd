//! A response that is no JSON, and is read in parts.

use std::marker::PhantomData;

use bytes::Bytes;

use super::client::{Client, Request, StreamedBody};
use super::error::Error;
use super::path::PathAndQuery;

/// The text that the operation `O` returns, such as CSV. Only one part of it is held, so it may be of any size.
///
/// The client's deadline holds for each part. The request is repeated only until the response begins.
#[derive(Debug)]
#[must_use = "nothing is sent until it is read"]
pub struct Download<O> {
    client: Client,
    path: PathAndQuery,
    body: Option<StreamedBody>,
    operation: PhantomData<O>,
}

impl<O> Download<O> {
    /// The next part, which may end inside a line or a character. `None` says that the text is complete.
    pub async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        let body = match &mut self.body {
            Some(body) => body,
            none => {
                let request = Request::get(self.path.clone());
                none.insert(self.client.stream(request).await?)
            }
        };
        body.next().await
    }

    /// The whole text. It is an error if that has more than 16 MiB, or takes longer than the client's deadline.
    pub async fn text(self) -> Result<String, Error> {
        Ok(self.client.send(Request::get(self.path)).await?.text())
    }

    pub(super) fn new(client: &Client, path: PathAndQuery) -> Self {
        Self {
            client: client.clone(),
            path,
            body: None,
            operation: PhantomData,
        }
    }

    pub(super) fn with(mut self, name: &str, value: &str) -> Self {
        self.path = self.path.with(name, value);
        self
    }
}
