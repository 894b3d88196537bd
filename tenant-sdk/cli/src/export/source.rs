//! Reads the public routes of one tenant. It waits while the API asks it to, or cannot respond for a moment.

use std::time::Duration;

use anyhow::Context as _;
use serde_json::Value;
use tessera_api_types::TenantDetails;
use tessera_sdk::rest::untyped::UntypedRequest;
use tessera_sdk::rest::{Client, Error, Listing};

/// How long one request is repeated: longer than an election or a restart takes.
const PATIENCE: Duration = Duration::from_mins(1);

/// The names and values of a query.
pub(super) type Query<'a> = [(&'a str, &'a str)];

#[derive(Debug)]
pub(super) struct Source {
    client: Client,
    tenant: String,
}

impl Source {
    pub(super) fn new(client: &Client, tenant: String) -> Self {
        let client = client.with_patience(PATIENCE);
        Self { client, tenant }
    }

    pub(super) async fn tenant(&self) -> Result<TenantDetails, Error> {
        Ok(self.client.api().get_tenant(&self.tenant).await?.value)
    }

    /// `path` is relative to the tenant.
    pub(super) async fn get(&self, path: &[&str], query: &Query<'_>) -> Result<Value, Error> {
        let body = self.request(path, query).call(&self.client)?.await?;
        Ok(body.unwrap_or_default())
    }

    /// It waits for all nodes: a missing one may be the one that has the tenant's sessions.
    pub(super) fn list(&self, path: &[&str], query: &Query<'_>) -> Listing<Value> {
        self.request(path, query).complete_list(&self.client)
    }

    fn request(&self, path: &[&str], query: &Query<'_>) -> UntypedRequest {
        let start = ["v1", "tenants", &self.tenant];
        UntypedRequest {
            method: "GET".to_owned(),
            segments: start.iter().chain(path).map(|&part| part.into()).collect(),
            query: query
                .iter()
                .map(|&(name, text)| (name.into(), text.into()))
                .collect(),
            is_repeatable: true,
            ..UntypedRequest::default()
        }
    }
}

/// Takes 404 as `None`. Sessions end and messages are delivered while they are exported.
pub(super) fn unless_gone<T>(read: Result<T, Error>) -> Result<Option<T>, Error> {
    // The 404 of a proxy has no problem document, and says nothing about the tenant.
    let is_gone = |error: &Error| error.problem().is_some_and(|problem| problem.status == 404);
    match read {
        Err(error) if is_gone(&error) => Ok(None),
        read => read.map(Some),
    }
}

/// A member that the API always sends.
pub(super) fn text_in<'a>(record: &'a Value, member: &str) -> anyhow::Result<&'a str> {
    let text = record[member].as_str();
    text.with_context(|| format!("the response lacks `{member}`"))
}
