//! `tessera sub`: subscribes and prints the messages.

use std::io::{self, IsTerminal as _, Write as _};

use anyhow::{Context as _, bail};
use serde::Serialize;
use tessera_sdk::mqtt::{Closed, Message};
use tessera_tenancy::encode_hex;

use super::mqtt_target::MqttArgs;
use crate::output::{Format, escape, escape_bytes, note};

#[derive(Debug, clap::Args)]
pub(crate) struct SubscribeArgs {
    #[command(flatten)]
    mqtt: MqttArgs,
    /// Exit after this many messages.
    #[arg(long, value_name = "MESSAGES")]
    count: Option<u64>,
    /// Use a persistent session that expires this many seconds after the command exits. Requires --client-id.
    #[arg(long, value_name = "SECONDS", requires = "client_id")]
    session: Option<u32>,
    /// Output format, one line per message. Invisible characters are escaped in topics, and in a terminal also in payloads.
    #[arg(short, long, value_enum, default_value_t)]
    output: Format,
    /// Topic filters, for example sensors/+/temp or '#'.
    #[arg(required = true)]
    filters: Vec<String>,
}

/// A message as a line of JSON.
#[derive(Debug, Serialize)]
struct Line<'a> {
    topic: &'a str,
    /// The payload, if it is valid UTF-8.
    #[serde(skip_serializing_if = "Option::is_none")]
    payload: Option<&'a str>,
    /// The payload in hexadecimal, if it is not valid UTF-8.
    #[serde(skip_serializing_if = "Option::is_none")]
    payload_hex: Option<String>,
    qos: u8,
    retain: bool,
}

impl SubscribeArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let session = self.session;
        let mut connected = self
            .mqtt
            .connect(|options| match session {
                Some(seconds) => options.persistent_session(seconds),
                None => options,
            })
            .await?;
        for filter in &self.filters {
            let subscribed = connected.client.subscribe(filter, self.mqtt.qos()).await;
            let granted = subscribed
                .with_context(|| format!("subscribing to {filter}"))?
                .as_u8();
            note(&format!("subscribed to {filter} with QoS {granted}"));
        }
        let mut remaining = self.count;
        while remaining != Some(0) {
            let received = tokio::select! {
                received = connected.messages.next_unacknowledged() => received,
                interrupted = tokio::signal::ctrl_c() => {
                    interrupted.context("listening for Ctrl-C")?;
                    break;
                }
            };
            let Some(received) = received else {
                bail!(
                    connected
                        .messages
                        .closed()
                        .cloned()
                        .unwrap_or(Closed::WithoutWord)
                );
            };
            self.print(&received.message)?;
            connected.messages.acknowledge();
            remaining = remaining.map(|count| count - 1);
        }
        connected.client.disconnect().await;
        Ok(())
    }

    fn print(&self, message: &Message) -> io::Result<()> {
        let mut out = io::stdout().lock();
        let mut line = match self.output {
            Format::Json => serde_json::to_vec(&Line::of(message))?,
            Format::Table => plain_line(message, out.is_terminal()),
        };
        line.push(b'\n');
        // Without a flush, a program that reads this through a pipe would get the messages late.
        out.write_all(&line).and_then(|()| out.flush())
    }
}

/// Topic and payload. A program behind a pipe gets the payload as it was published.
fn plain_line(message: &Message, is_for_terminal: bool) -> Vec<u8> {
    let topic = escape(message.topic.as_str());
    if is_for_terminal {
        format!("{topic} {}", escape_bytes(&message.payload)).into_bytes()
    } else {
        [topic.as_bytes(), b" ", &message.payload].concat()
    }
}

impl<'a> Line<'a> {
    fn of(message: &'a Message) -> Self {
        let payload = std::str::from_utf8(&message.payload).ok();
        Line {
            topic: message.topic.as_str(),
            payload,
            payload_hex: payload.is_none().then(|| encode_hex(&message.payload)),
            qos: message.qos.as_u8(),
            retain: message.retain,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_sdk::mqtt::TopicName;

    #[test]
    fn only_a_payload_in_a_pipe_keeps_its_bytes() {
        let payload: &[u8] = b"\x1b[2J\n\xff";
        let message = Message::new(TopicName::try_from("a\u{202e}b").unwrap(), payload);
        assert_eq!(plain_line(&message, true), br"a\u{202e}b \u{1b}[2J\n\xff");
        assert_eq!(plain_line(&message, false), b"a\\u{202e}b \x1b[2J\n\xff");
    }

    #[test]
    fn a_payload_is_printed_as_text_if_it_is_utf_8() {
        let line = |payload: &'static [u8]| {
            let message = Message::new(TopicName::try_from("a/b").unwrap(), payload);
            serde_json::to_string(&Line::of(&message)).unwrap()
        };
        let text = r#"{"topic":"a/b","payload":"21.5","qos":0,"retain":false}"#;
        assert_eq!(line(b"21.5"), text);
        let bytes = r#"{"topic":"a/b","payload_hex":"ff00","qos":0,"retain":false}"#;
        assert_eq!(line(&[0xff, 0]), bytes);
    }
}
