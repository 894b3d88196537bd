//! Sends the request of `tessera api`, and prints what comes back.

use std::io::{self, IsTerminal as _, Write as _};

use anyhow::bail;
use serde_json::{Map, Value};
use tessera_sdk::rest::untyped::UntypedRequest;
use tessera_sdk::rest::{Client, Download, EventStream};

use super::document::Operation;
use crate::output::{escape_bytes, json_line, json_text};

/// The member of a page that counts the nodes that did not respond.
const NODES_MISSING: &str = "nodes_missing";

pub(super) async fn print(
    client: &Client,
    operation: Operation,
    request: UntypedRequest,
) -> anyhow::Result<()> {
    let has = |name| request.query.iter().any(|(given, _)| given == name);
    if operation.text_type().is_some() {
        return print_download(request.download(client)).await;
    }
    if operation.is_list() && !has("limit") && !has("cursor") {
        return print_all_pages(client, operation, request).await;
    }
    if let Some(body) = request.call(client)?.await? {
        writeln!(io::stdout(), "{}", json_text(&body)?)?;
    }
    Ok(())
}

/// Prints each item as one line of JSON when it arrives.
pub(super) async fn print_stream(mut stream: EventStream<Value, ()>) -> anyhow::Result<()> {
    while let Some(item) = stream.next().await? {
        writeln!(io::stdout(), "{}", json_line(&item)?)?;
    }
    Ok(())
}

/// Prints a text as it arrives. A file or a pipe gets its exact bytes, and a terminal gets its lines escaped.
pub(crate) async fn print_download<O>(mut download: Download<O>) -> anyhow::Result<()> {
    let is_terminal = io::stdout().is_terminal();
    let mut pending = Vec::new();
    while let Some(part) = download.next().await? {
        if is_terminal {
            pending.extend_from_slice(&part);
            io::stdout().write_all(take_lines(&mut pending).as_bytes())?;
        } else {
            io::stdout().write_all(&part)?;
        }
    }
    io::stdout().write_all(escape_bytes(&pending).as_bytes())?;
    Ok(io::stdout().flush()?)
}

/// Removes the whole lines from `pending`, and returns them escaped.
pub(super) fn take_lines(pending: &mut Vec<u8>) -> String {
    let end = pending.iter().rposition(|byte| *byte == b'\n');
    let whole: Vec<u8> = pending.drain(..end.map_or(0, |end| end + 1)).collect();
    let lines = whole.split_inclusive(|byte| *byte == b'\n').map(|line| {
        let line = line.strip_suffix(b"\n").unwrap_or(line);
        escape_bytes(line.strip_suffix(b"\r").unwrap_or(line)) + "\n"
    });
    lines.collect()
}

/// Prints each page when it arrives, so a list of any length fits into memory. After an error the JSON has no end, and no
/// program takes it for the whole list.
async fn print_all_pages(
    client: &Client,
    operation: Operation,
    mut first: UntypedRequest,
) -> anyhow::Result<()> {
    let limit = operation.parameter("limit");
    if let Some(most) = limit.and_then(|limit| limit.schema.first("maximum").as_u64()) {
        first.query.push(("limit".to_owned(), most.to_string()));
    }
    let mut joined = JoinedPages::default();
    let mut request = first.clone();
    loop {
        let Some(Value::Object(page)) = request.call(client)?.await? else {
            bail!("unexpected response: not a list");
        };
        let cursor = page
            .get("next_cursor")
            .and_then(Value::as_str)
            .map(str::to_owned);
        io::stdout().write_all(joined.add(page)?.as_bytes())?;
        let Some(cursor) = cursor else {
            return Ok(io::stdout().write_all(joined.end()?.as_bytes())?);
        };
        request.clone_from(&first);
        request.query.push(("cursor".to_owned(), cursor));
    }
}

/// Writes the pages of a list as one page that has all items.
#[derive(Debug, Default)]
pub(super) struct JoinedPages {
    has_items: bool,
    /// The members of the last page, but for its items.
    others: Map<String, Value>,
}

impl JoinedPages {
    /// The text of the page's items.
    pub(super) fn add(&mut self, mut page: Map<String, Value>) -> serde_json::Result<String> {
        let items = page.remove("data").unwrap_or_default();
        let mut text = String::new();
        for item in items.as_array().into_iter().flatten() {
            text += if self.has_items {
                ","
            } else {
                "{\n  \"data\": ["
            };
            text += &format!("\n{}", json_text(item)?).replace('\n', "\n    ");
            self.has_items = true;
        }
        // The list may be incomplete if a node was missing for any page.
        let missing = |page: &Map<String, Value>| page.get(NODES_MISSING).and_then(Value::as_u64);
        if let Some(most) = missing(&page).max(missing(&self.others)) {
            page.insert(NODES_MISSING.to_owned(), most.into());
        }
        self.others = page;
        Ok(text)
    }

    /// The text after the last item.
    pub(super) fn end(mut self) -> serde_json::Result<String> {
        self.others.insert("next_cursor".to_owned(), Value::Null);
        let end_of_items = if self.has_items {
            "\n  ],"
        } else {
            "{\n  \"data\": [],"
        };
        Ok(json_text(&self.others)?.replacen('{', end_of_items, 1) + "\n")
    }
}
