//! Writes retained and queued messages, each with its whole payload.

use std::collections::BTreeSet;

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::{Map, Value};
use tessera_tenancy::stored::ShownBytes;

use super::folder::Folder;
use super::source::{Query, Source, text_in, unless_gone};

const RETAINED: &str = "retained.jsonl";
const QUEUED: &str = "queued.jsonl";
const BACKLOGS: &str = "backlogs.jsonl";
const DEAD_LETTERS: &str = "dead-letters.jsonl";
/// What a queued message is told about its queue.
const OF_QUEUE: [&str; 5] = ["id", "kind", "client_id", "filter", "integration"];
/// Twice the largest packet that a broker takes.
const PAYLOAD_BYTES_MAX: usize = 32 << 20;
/// How often a message is read that is replaced between its parts.
const ATTEMPTS_MAX: usize = 10;

struct Writer<'a> {
    source: &'a Source,
    folder: &'a mut Folder,
    /// The errors of all other integrations are the organization's.
    own_integrations: BTreeSet<String>,
    properties_omitted: u64,
}

/// Fails before the long lists are read, if the key cannot give the messages.
pub(super) async fn check_readable(source: &Source) -> anyhow::Result<()> {
    let page = source.get(&["queues"], &[("limit", "1")]).await;
    page.map(drop).context("listing queues")
}

/// Returns how many messages lack their properties.
pub(super) async fn write(
    source: &Source,
    folder: &mut Folder,
    own_integrations: BTreeSet<String>,
) -> anyhow::Result<u64> {
    for file in [RETAINED, QUEUED, BACKLOGS, DEAD_LETTERS] {
        folder.begin(file)?;
    }
    let mut writer = Writer {
        source,
        folder,
        own_integrations,
        properties_omitted: 0,
    };
    let written = writer.write_retained().await;
    written.context("exporting retained messages")?;
    let mut queues = source.list(&["queues"], &[]);
    while let Some(queue) = queues.next().await.context("listing queues")? {
        let written = writer.write_queue(&queue).await;
        written.context("exporting queued messages")?;
    }
    Ok(writer.properties_omitted)
}

impl Writer<'_> {
    async fn write_retained(&mut self) -> anyhow::Result<()> {
        self.write_matching("#").await?;
        // That filter leaves out the topics that begin with `$`.
        let mut levels = self.source.list(&["retained", "levels"], &[]);
        while let Some(level) = levels.next().await? {
            let name = text_in(&level, "name")?;
            // Two filters, because `$share` is a topic, but `$share/#` is no filter.
            if name.starts_with('$') && level["has_message"] == true {
                self.write_matching(name).await?;
            }
            if name.starts_with('$') && level["has_children"] == true {
                self.write_matching(&format!("{name}/+/#")).await?;
            }
        }
        Ok(())
    }

    async fn write_matching(&mut self, filter: &str) -> anyhow::Result<()> {
        let mut list = self.source.list(&["retained"], &[("filter", filter)]);
        while let Some(listed) = list.next().await? {
            let topic = text_in(&listed, "topic")?.to_owned();
            // A list has little of a payload. Most longer ones come whole with one request.
            let first = Some(listed).filter(|listed| listed["next_offset"].is_null());
            let path = ["retained", "message"];
            if let Some(message) = self.whole(first, &path, ("topic", &topic)).await? {
                self.add(RETAINED, message)?;
            }
        }
        Ok(())
    }

    async fn write_queue(&mut self, queue: &Value) -> anyhow::Result<()> {
        let file = match text_in(queue, "kind")? {
            "backlog" => BACKLOGS,
            "dead_letters" => DEAD_LETTERS,
            _ => QUEUED,
        };
        let of_queue = OF_QUEUE.iter();
        let of_queue = of_queue.filter_map(|name| Some((*name, queue.get(name)?.clone())));
        let (id, of_queue) = (text_in(queue, "id")?, Value::from_iter(of_queue));
        let integration = queue["integration"].as_str();
        let is_own = integration.is_some_and(|name| self.own_integrations.contains(name));
        let last = number_in(queue, "last_sequence")?;
        let mut list = self.source.list(&["queues", id, "messages"], &[]);
        while let Some(listed) = unless_gone(list.next().await)?.flatten() {
            let sequence = number_in(&listed, "sequence")?;
            // Devices may fill a queue faster than it is read.
            if sequence > last {
                break;
            }
            let (path, sequence) = (["queues", id, "message"], sequence.to_string());
            let message = self.whole(Some(listed), &path, ("sequence", &sequence));
            if let Some(mut message) = message.await? {
                if !is_own {
                    message.remove("error");
                }
                message.insert("queue".to_owned(), of_queue.clone());
                self.add(file, message)?;
            }
        }
        Ok(())
    }

    /// The message that `path` and `name` lead to. `first` is its first part, if that was read. `None`: it is gone.
    async fn whole(
        &self,
        mut first: Option<Value>,
        path: &[&str],
        name: (&str, &str),
    ) -> anyhow::Result<Option<Map<String, Value>>> {
        let (mut parts, mut attempts) = (Parts::default(), 1);
        loop {
            let part = match first.take() {
                Some(part) => Some(part),
                None => {
                    let query: &Query<'_> = &[name, ("offset", &parts.payload.len().to_string())];
                    unless_gone(self.source.get(path, query).await)?
                }
            };
            match part.map(|part| parts.add(part)).transpose()? {
                None => return Ok(None),
                Some(Step::Whole(message)) => return Ok(Some(message)),
                Some(Step::More) => {}
                Some(Step::Replaced) if attempts < ATTEMPTS_MAX => attempts += 1,
                Some(Step::Replaced) => {
                    bail!("a message is replaced faster than it can be read: suspend the tenant")
                }
            }
        }
    }

    fn add(&mut self, file: &'static str, message: Map<String, Value>) -> anyhow::Result<()> {
        let message = Value::Object(message);
        self.properties_omitted += u64::from(message["properties_omitted"] == true);
        self.folder.add(file, &message)
    }
}

/// The parts of one message so far.
#[derive(Debug, Default)]
struct Parts {
    /// The `version` and the `size` of the first one.
    identity: Option<(String, u64)>,
    payload: Vec<u8>,
}

#[derive(Debug, PartialEq)]
enum Step {
    More,
    /// The part belongs to another message, so the reading begins again.
    Replaced,
    Whole(Map<String, Value>),
}

impl Parts {
    /// Takes the part that begins at the end of the payload so far.
    fn add(&mut self, part: Value) -> anyhow::Result<Step> {
        let size = number_in(&part, "size")?;
        let identity = (text_in(&part, "version")?.to_owned(), size);
        if *self.identity.get_or_insert_with(|| identity.clone()) != identity {
            *self = Self::default();
            return Ok(Step::Replaced);
        }
        let before = self.payload.len();
        match part["payload_base64"].as_str() {
            Some(text) => BASE64.decode_vec(text, &mut self.payload)?,
            None => self.payload.extend(text_in(&part, "payload")?.as_bytes()),
        }
        let (len, next) = (self.payload.len(), part["next_offset"].as_u64());
        ensure!(
            next.unwrap_or(size) == len as u64
                && (next.is_none() || before < len)
                && len <= PAYLOAD_BYTES_MAX,
            "the parts of a payload do not fit together"
        );
        let (None, Value::Object(mut message)) = (next, part) else {
            return Ok(Step::More);
        };
        for of_part in ["payload", "payload_base64", "next_offset", "version"] {
            message.remove(of_part);
        }
        let (name, payload) = match ShownBytes::of(&self.payload) {
            ShownBytes::Text(text) => ("payload", text),
            ShownBytes::Base64(text) => ("payload_base64", text),
        };
        message.insert(name.to_owned(), payload.into());
        Ok(Step::Whole(message))
    }
}

fn number_in(record: &Value, member: &str) -> anyhow::Result<u64> {
    let number = record[member].as_u64();
    number.with_context(|| format!("the response lacks `{member}`"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn part(version: &str, text: &str, next_offset: Option<u64>) -> Value {
        json!({"size": 3, "version": version, "payload": text, "next_offset": next_offset})
    }

    #[test]
    fn parts_of_text_and_of_bytes_make_one_payload_and_those_of_two_messages_never_do() {
        let mut parts = Parts::default();
        assert_eq!(parts.add(part("1", "ab", Some(2))).unwrap(), Step::More);
        assert_eq!(parts.add(part("2", "z", None)).unwrap(), Step::Replaced);
        assert_eq!(parts.add(part("2", "xy", Some(2))).unwrap(), Step::More);
        let last = json!({"size": 3, "version": "2", "payload_base64": "/w=="});
        let Step::Whole(message) = parts.add(last).unwrap() else {
            panic!("the payload ends")
        };
        assert_eq!(json!(message), json!({"size": 3, "payload_base64": "eHn/"}));
    }

    #[test]
    fn a_part_that_is_short_skips_bytes_or_makes_no_progress_is_an_error() {
        for (text, next_offset) in [("ab", None), ("a", Some(2)), ("", Some(0))] {
            assert!(Parts::default().add(part("1", text, next_offset)).is_err());
        }
    }
}
