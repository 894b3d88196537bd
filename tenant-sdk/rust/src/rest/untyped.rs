//! Requests without types, as `tessera api` builds them from the API document. Only for Tessera's own programs: this may change
//! with each version.

use reqwest::Method;
use serde_json::Value;

use super::call::Call;
use super::client::{Client, Request, Response};
use super::download::Download;
use super::error::Error;
use super::event_stream::EventStream;
use super::listing::Listing;
use super::path::PathAndQuery;

/// A request of any operation.
#[derive(Clone, Default)]
#[expect(missing_debug_implementations, reason = "its body may hold a secret")]
pub struct UntypedRequest {
    /// In capital letters.
    pub method: String,
    /// The parts of the path, not encoded.
    pub segments: Vec<String>,
    /// Names and values, not encoded.
    pub query: Vec<(String, String)>,
    /// The header `If-Match`.
    pub if_match: Option<String>,
    /// The header `If-None-Match`.
    pub if_none_match: Option<String>,
    /// The header `Idempotency-Key`. A POST that is repeatable gets a random one otherwise.
    pub idempotency_key: Option<String>,
    /// The body.
    pub body: Option<Value>,
    /// Whether it may be sent again after its response was lost.
    pub is_repeatable: bool,
}

impl UntypedRequest {
    /// The call that sends it, and gives the body of a successful response.
    pub fn call(&self, client: &Client) -> Result<Call<Option<Value>, ()>, Error> {
        let method = Method::from_bytes(self.method.as_bytes())
            .map_err(|error| Error::Options(error.to_string()))?;
        let call = Call::new(client, method, self.path(), Response::optional_json);
        Ok(call.change(|request| self.complete(request)))
    }

    /// Reads the list of a GET. A page that a live node has not answered counts as a failed attempt.
    pub fn complete_list(&self, client: &Client) -> Listing<Value> {
        Listing::new(client, self.path()).only_complete_pages()
    }

    /// Reads the response to a GET in parts.
    pub fn download(&self, client: &Client) -> Download<()> {
        Download::new(client, self.path())
    }

    /// Follows the server-sent events of a GET that cannot be resumed.
    pub fn stream(&self, client: &Client) -> EventStream<Value, ()> {
        EventStream::new(client, self.path())
    }

    /// The same for a stream that resumes. It begins after `last_event_id`, if there is one.
    pub fn resumable_stream(
        &self,
        client: &Client,
        last_event_id: Option<String>,
    ) -> EventStream<Value, ()> {
        self.stream(client).resuming_after(last_event_id)
    }

    fn complete(&self, request: Request) -> Result<Request, Error> {
        let mut request = request
            .if_match(self.if_match.as_deref())?
            .if_none_match(self.if_none_match.as_deref())?;
        if !self.is_repeatable {
            request = request.at_most_once();
        }
        if let Some(key) = &self.idempotency_key {
            request = request.idempotency_key(key)?;
        }
        if let Some(body) = &self.body {
            request = request.json(body)?;
        }
        Ok(request)
    }

    fn path(&self) -> PathAndQuery {
        let segments: Vec<&str> = self.segments.iter().map(String::as_str).collect();
        let parameters = self.query.iter();
        parameters.fold(PathAndQuery::new(&segments), |path, (name, value)| {
            path.with(name, value)
        })
    }
}

impl Client {
    /// `POST /internal/v1/backups`: one step of a backup or a restore. Only for the command line: the steps may change with
    /// each version.
    #[doc(hidden)]
    pub async fn backup_call<T: serde::de::DeserializeOwned>(
        &self,
        call: &impl serde::Serialize,
    ) -> Result<T, Error> {
        let request = Request::post(PathAndQuery::new(&["internal", "v1", "backups"]))?;
        self.send(request.json(call)?).await?.json()
    }
}
