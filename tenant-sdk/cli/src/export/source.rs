//! Reads the public routes of one tenant. It waits while the API asks it to, or cannot respond for a moment.

use std::time::Duration;

use anyhow::{Context as _, bail};
use serde::Deserialize;
use serde_json::Value;
use tessera_api_types::headers::PAGE_LIMIT_MAX;
use tessera_sdk::rest::untyped::UntypedRequest;
use tessera_sdk::rest::{Client, Error};
use tokio::time::{Instant, sleep};

/// How long one request is repeated: longer than an election or a restart takes.
const PATIENCE: Duration = Duration::from_mins(1);
/// The pause before that, unless the server asks for another one.
const PAUSE: Duration = Duration::from_secs(1);

/// The names and values of a query.
pub(super) type Query<'a> = [(&'a str, &'a str)];

#[derive(Debug)]
pub(super) struct Source<'a> {
    client: &'a Client,
    tenant: String,
}

/// A list that is read page by page.
pub(super) struct Items<'a> {
    source: &'a Source<'a>,
    request: UntypedRequest,
    page: std::vec::IntoIter<Value>,
    next: Next,
}

enum Next {
    First,
    Cursor(String),
    End,
}

#[derive(Deserialize)]
struct Page {
    data: Vec<Value>,
    next_cursor: Option<String>,
}

impl<'a> Source<'a> {
    pub(super) const fn new(client: &'a Client, tenant: String) -> Self {
        Self { client, tenant }
    }

    /// `path` is relative to the tenant.
    pub(super) async fn get(&self, path: &[&str], query: &Query<'_>) -> anyhow::Result<Value> {
        self.send(&self.request(path, query)).await
    }

    pub(super) fn list(&'a self, path: &[&str], query: &Query<'_>) -> Items<'a> {
        let mut request = self.request(path, query);
        request.query.push(pair("limit", PAGE_LIMIT_MAX));
        Items {
            source: self,
            request,
            page: Vec::new().into_iter(),
            next: Next::First,
        }
    }

    fn request(&self, path: &[&str], query: &Query<'_>) -> UntypedRequest {
        let start = ["v1", "tenants", &self.tenant];
        UntypedRequest {
            method: "GET".to_owned(),
            segments: start.iter().chain(path).map(|&part| part.into()).collect(),
            query: query.iter().map(|(name, text)| pair(name, text)).collect(),
            is_repeatable: true,
            ..UntypedRequest::default()
        }
    }

    async fn send(&self, request: &UntypedRequest) -> anyhow::Result<Value> {
        let since = Instant::now();
        loop {
            let response = request.call(self.client)?.await;
            let may_wait = since.elapsed() < PATIENCE;
            match response.map(Option::unwrap_or_default) {
                // The missing node may be the one that has the tenant's sessions.
                Ok(body) if body["nodes_missing"].as_u64().unwrap_or(0) == 0 => return Ok(body),
                Ok(_) if may_wait => sleep(PAUSE).await,
                Ok(_) => bail!("a part of the broker does not respond"),
                Err(error) => match pause_after(&error).filter(|_| may_wait) {
                    Some(pause) => sleep(pause).await,
                    None => return Err(error.into()),
                },
            }
        }
    }
}

impl Items<'_> {
    pub(super) async fn next(&mut self) -> anyhow::Result<Option<Value>> {
        // A page may be empty and yet not the last.
        while self.page.as_slice().is_empty() {
            let mut request = self.request.clone();
            match &self.next {
                Next::First => {}
                Next::Cursor(cursor) => request.query.push(pair("cursor", cursor)),
                Next::End => break,
            }
            let page = self.source.send(&request).await?;
            let page: Page = serde_json::from_value(page).context("the response is no page")?;
            self.page = page.data.into_iter();
            self.next = page.next_cursor.map_or(Next::End, Next::Cursor);
        }
        Ok(self.page.next())
    }
}

/// Takes 404 as `None`. Sessions end and messages are delivered while they are exported.
pub(super) fn unless_gone<T>(read: anyhow::Result<T>) -> anyhow::Result<Option<T>> {
    // The 404 of a proxy has no problem document, and says nothing about the tenant.
    let is_gone = |error: &anyhow::Error| {
        let problem = error.downcast_ref().and_then(Error::problem);
        problem.is_some_and(|problem| problem.status == 404)
    };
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

/// `None`: waiting does not help.
fn pause_after(error: &Error) -> Option<Duration> {
    match error {
        Error::Api(refusal) if matches!(refusal.problem.status, 429 | 503) => {
            Some(refusal.retry_after.unwrap_or(PAUSE).min(PATIENCE))
        }
        Error::Transport { .. }
        | Error::UnexpectedAnswer {
            status: 429 | 502..=504,
            ..
        } => Some(PAUSE),
        Error::Api(_) | Error::UnexpectedAnswer { .. } | Error::Options(_) => None,
    }
}

fn pair(name: &str, value: impl std::fmt::Display) -> (String, String) {
    (name.to_owned(), value.to_string())
}
