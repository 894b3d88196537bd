//! A list that is fetched page by page while it is read.

use std::collections::VecDeque;
use std::marker::PhantomData;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use tessera_api_types::headers;

use super::client::{Client, Request, Response};
use super::error::Error;
use super::path::PathAndQuery;

/// The items of a list. At most one page is held. The methods of [`Api`](super::Api) name their operation in `O`,
/// which adds its filters as methods.
#[derive(Debug)]
pub struct Listing<T, O = ()> {
    client: Client,
    path: PathAndQuery,
    page_limit: u32,
    fetched: VecDeque<T>,
    next: Next,
    nodes_missing: u32,
    needs_all_nodes: bool,
    operation: PhantomData<O>,
}

/// A page of any list.
#[derive(Deserialize)]
struct Fetched<T> {
    data: Vec<T>,
    next_cursor: Option<String>,
    /// Only lists that nodes answer have it.
    #[serde(default)]
    nodes_missing: u32,
}

impl<T: DeserializeOwned> Fetched<T> {
    fn read(response: Response, needs_all_nodes: bool) -> Result<Self, Error> {
        let url = response.url().to_owned();
        let page: Self = response.json()?;
        if needs_all_nodes && page.nodes_missing > 0 {
            return Err(Error::Transport {
                url,
                reason: "a part of the broker does not respond".to_owned(),
                never_sent: false,
            });
        }
        Ok(page)
    }
}

#[derive(Debug)]
enum Next {
    First,
    Cursor(String),
    End,
}

impl<T: DeserializeOwned, O> Listing<T, O> {
    pub(crate) fn new(client: &Client, path: PathAndQuery) -> Self {
        Self {
            client: client.clone(),
            path,
            page_limit: headers::PAGE_LIMIT_MAX,
            fetched: VecDeque::new(),
            next: Next::First,
            nodes_missing: 0,
            needs_all_nodes: false,
            operation: PhantomData,
        }
    }

    pub(super) const fn only_complete_pages(mut self) -> Self {
        self.needs_all_nodes = true;
        self
    }

    pub(super) fn with(mut self, name: &str, value: &str) -> Self {
        self.path = self.path.with(name, value);
        self
    }

    /// How many items a request asks for: 1 to 500. Default 500.
    #[must_use]
    pub const fn page_limit(mut self, items: u32) -> Self {
        self.page_limit = items;
        self
    }

    /// How many live nodes did not answer for one of the pages so far. If it is not 0, items may be missing. Only lists
    /// that nodes answer can be incomplete.
    pub const fn nodes_missing(&self) -> u32 {
        self.nodes_missing
    }

    /// The next item; `None` at the end. After an error the same page may be asked for again.
    pub async fn next(&mut self) -> Result<Option<T>, Error> {
        // A page may be empty and yet not the last.
        while self.fetched.is_empty() {
            let cursor = match &self.next {
                Next::End => return Ok(None),
                Next::First => None,
                Next::Cursor(cursor) => Some(cursor.as_str()),
            };
            let mut path = self
                .path
                .clone()
                .with("limit", &self.page_limit.to_string());
            if let Some(cursor) = cursor {
                path = path.with("cursor", cursor);
            }
            let needs_all_nodes = self.needs_all_nodes;
            let read = |response| Fetched::<T>::read(response, needs_all_nodes);
            let page = self.client.send_and_read(Request::get(path), read).await?;
            self.fetched = page.data.into();
            self.nodes_missing = self.nodes_missing.max(page.nodes_missing);
            self.next = page.next_cursor.map_or(Next::End, Next::Cursor);
        }
        Ok(self.fetched.pop_front())
    }

    /// All items, up to `items_max` of them.
    pub async fn collect(mut self, items_max: usize) -> Result<Vec<T>, Error> {
        let mut items = Vec::new();
        while items.len() < items_max
            && let Some(item) = self.next().await?
        {
            items.push(item);
        }
        Ok(items)
    }
}
