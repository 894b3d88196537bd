//! What every process of the product answers. The generated methods leave it out.

use super::client::{Client, Request};
use super::error::Error;
use super::path::PathAndQuery;

impl Client {
    /// `GET /readyz`: fails if the process cannot serve now. Any process of the product answers it.
    pub async fn is_ready(&self) -> Result<(), Error> {
        self.probe(Request::get(PathAndQuery::new(&["readyz"])))
            .await
            .map(|_| ())
    }

    /// The server's clock, as in `Tue, 22 Dec 2026 19:46:45 GMT`: the `Date` of its answer to `GET /healthz`.
    /// `None` if the answer has none.
    pub async fn server_date(&self) -> Result<Option<String>, Error> {
        let answer = self.probe(Request::get(PathAndQuery::new(&["healthz"])));
        Ok(answer.await?.date())
    }
}
