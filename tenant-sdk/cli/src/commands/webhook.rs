//! `tessera login-webhook` and `tessera event-webhook`: web services that decide who may connect, or that get events.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, ensure};
use tessera_api_types::{
    EventWebhook, EventWebhookPut, LoginWebhook, LoginWebhookPut, ObjectInfo, Secret, WebhookFormat,
};
use time::OffsetDateTime;

use super::WaitArgs;
use super::client::time_text;
use super::objects::{MANAGED_BY, ObjectAction, Printed, SetArgs, managed_by, show_written};
use super::policy_args::{PolicyArgs, policy_text};
use super::webhook_deliveries::DeliveryArgs;
use crate::access::ApiArgs;
use crate::exit::WrongArgument;
use crate::input::read_text;
use crate::output::{Table, note};

#[derive(Debug, clap::Args)]
pub(crate) struct LoginWebhookArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: LoginAction,
}

#[derive(Debug, clap::Subcommand)]
enum LoginAction {
    #[command(flatten)]
    Object(ObjectAction),
    /// Create or update a login webhook. Its signing secret is shown once. Updates keep it, and all options that you omit.
    Set {
        #[command(flatten)]
        set: SetArgs,
        /// HTTPS endpoint URL.
        #[arg(long)]
        url: String,
        /// How long to cache a successful login. Default: 60.
        #[arg(long, value_name = "SECONDS")]
        cache_seconds: Option<u32>,
        #[command(flatten)]
        policy: PolicyArgs,
    },
    /// Generate a new signing secret. During the overlap, requests are signed with both secrets.
    Rotate(RotateArgs),
}

#[derive(Debug, clap::Args)]
pub(crate) struct EventWebhookArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: EventAction,
}

#[derive(Debug, clap::Subcommand)]
enum EventAction {
    #[command(flatten)]
    Object(ObjectAction),
    /// Create or replace an event webhook. Its signing secret is shown once. Updates keep the secret, and the headers
    /// unless you give new ones.
    Set {
        #[command(flatten)]
        set: SetArgs,
        /// HTTPS endpoint URL.
        #[arg(long)]
        url: String,
        /// Event type to send. Repeatable. Default: all.
        #[arg(long = "event", value_name = "TYPE")]
        events: Vec<String>,
        /// Send a batch of events per request, or a single event as `application/json`. Default: batch.
        #[arg(long, value_parser = ["batch", "single"])]
        format: Option<String>,
        #[command(flatten)]
        headers: HeaderArgs,
    },
    /// Generate a new signing secret. During the overlap, requests are signed with both secrets.
    Rotate(RotateArgs),
    /// List the last 20 deliveries. `-o json` adds their requests.
    Deliveries(DeliveryArgs),
    /// Send a test event. Exits with 0 only if the endpoint accepts it.
    Test(DeliveryArgs),
}

#[derive(Debug, clap::Args)]
pub(super) struct HeaderArgs {
    /// Custom header as `NAME: VALUE`, or `@FILE` with one per line. Values cannot be shown again. Repeatable.
    #[arg(
        long = "header",
        value_name = "HEADER",
        env = "TESSERA_WEBHOOK_HEADER",
        hide_env_values = true
    )]
    lines: Vec<String>,
    /// Remove all headers.
    #[arg(long, conflicts_with = "lines")]
    no_headers: bool,
}

#[derive(Debug, clap::Args)]
struct RotateArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Name, as shown in the list.
    name: String,
    /// How long to also sign with the previous secret. Use 0 if it has leaked. Default: one day.
    #[arg(long, value_name = "SECONDS")]
    overlap_seconds: Option<u64>,
    #[command(flatten)]
    wait: WaitArgs,
}

impl LoginWebhookArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            LoginAction::Object(action) => action.run::<LoginWebhook>(&client, format).await,
            LoginAction::Set {
                set,
                url,
                cache_seconds,
                policy,
            } => {
                let mut put = LoginWebhookPut::default();
                (put.policy, put.policy_name, put.everything) = policy.choice();
                put.url = url;
                put.cache_seconds = cache_seconds;
                set.put::<LoginWebhook>(&client, format, &put).await
            }
            LoginAction::Rotate(RotateArgs {
                tenant,
                name,
                overlap_seconds,
                wait,
            }) => {
                let mut call = client.api().rotate_login_webhook(&tenant, &name);
                if let Some(seconds) = overlap_seconds {
                    call = call.overlap_seconds(seconds);
                }
                let rotated = call.wait(wait.wait()).await;
                let rotated = rotated.with_context(|| format!("rotating {name}"))?;
                note_former_secret(rotated.former_secret_expires_at);
                show_written(format, rotated)
            }
        }
    }
}

impl EventWebhookArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            EventAction::Object(action) => action.run::<EventWebhook>(&client, format).await,
            EventAction::Deliveries(webhook) => webhook.list(&client, format).await,
            EventAction::Test(webhook) => webhook.test(&client, format).await,
            EventAction::Set {
                set,
                url,
                events,
                format: body_format,
                headers,
            } => {
                let mut put = EventWebhookPut::default();
                put.url = url;
                put.events = events;
                put.format =
                    (body_format.as_deref() == Some("single")).then_some(WebhookFormat::Single);
                put.headers = headers.read()?;
                set.put::<EventWebhook>(&client, format, &put).await
            }
            EventAction::Rotate(RotateArgs {
                tenant,
                name,
                overlap_seconds,
                wait,
            }) => {
                let mut call = client.api().rotate_event_webhook(&tenant, &name);
                if let Some(seconds) = overlap_seconds {
                    call = call.overlap_seconds(seconds);
                }
                let rotated = call.wait(wait.wait()).await;
                let rotated = rotated.with_context(|| format!("rotating {name}"))?;
                note_former_secret(rotated.former_secret_expires_at);
                show_written(format, rotated)
            }
        }
    }
}

impl HeaderArgs {
    /// `None`: the webhook keeps its headers. No error repeats a line, which has a secret.
    pub(super) fn read(&self) -> anyhow::Result<Option<BTreeMap<String, Secret>>> {
        let wrong = |why: &str| WrongArgument(format!("--header {why}"));
        let mut headers = BTreeMap::new();
        for given in &self.lines {
            let text = match given.strip_prefix('@') {
                Some(file) => read_text(Path::new(file))?,
                None => given.clone(),
            };
            ensure!(!text.trim().is_empty(), wrong("is empty"));
            for line in text.lines().filter(|line| !line.trim().is_empty()) {
                let (name, value) = line
                    .split_once(':')
                    .ok_or_else(|| wrong("must have the form `NAME: VALUE`"))?;
                let former =
                    headers.insert(name.trim().to_owned(), Secret::new(value.trim().to_owned()));
                ensure!(former.is_none(), wrong("has the same name twice"));
            }
        }
        Ok((self.no_headers || !headers.is_empty()).then_some(headers))
    }
}

pub(super) fn note_former_secret(expires_at: Option<OffsetDateTime>) {
    match expires_at.map(time_text) {
        Some(time) => note(&format!(
            "Requests are also signed with the previous secret until {time}."
        )),
        None => note("Requests are no longer signed with the previous secret."),
    }
}

impl Printed for LoginWebhook {
    const WORD: &'static str = "login webhook";

    fn table(objects: &[Self]) -> Table {
        let mut table = Table::new(&["name", "url", "cache seconds", "policy"]);
        for webhook in objects {
            let seconds = webhook.cache_seconds.unwrap_or_default().to_string();
            let policy = policy_text(webhook.policy.as_ref(), webhook.policy_name.as_deref());
            table.row([
                webhook.info.name.to_string(),
                webhook.url.clone(),
                seconds,
                policy,
            ]);
        }
        table
    }

    fn info(&self) -> &ObjectInfo {
        &self.info
    }

    fn new_secret(&self) -> Option<&str> {
        self.secret.as_ref().map(Secret::expose)
    }
}

impl Printed for EventWebhook {
    const WORD: &'static str = "event webhook";

    fn advice(&self) -> Option<&'static str> {
        Some(if self.event_log {
            "The event log is on: events of clients and sessions come in order, and wait while the webhook fails."
        } else {
            "The event log is off, so events can be lost. Switch it on with `tessera tenant set TENANT event_log=on`."
        })
    }

    fn table(objects: &[Self]) -> Table {
        let mut table = Table::new(&["name", "url", "events", "format", "headers", MANAGED_BY])
            .with_terminal_only(&[MANAGED_BY])
            .with_optional(&["format", "headers"]);
        for webhook in objects {
            let events = match webhook.events.as_slice() {
                [] => "all".to_owned(),
                events => events.join(", "),
            };
            let is_single = webhook.format == Some(WebhookFormat::Single);
            table.row([
                webhook.info.name.to_string(),
                webhook.url.clone(),
                events,
                if is_single { "single" } else { "batch" }.to_owned(),
                webhook.header_names.join(", "),
                managed_by(&webhook.info),
            ]);
        }
        table
    }

    fn info(&self) -> &ObjectInfo {
        &self.info
    }

    fn new_secret(&self) -> Option<&str> {
        self.secret.as_ref().map(Secret::expose)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn headers_are_given_kept_or_removed() {
        let read = |lines: &[&str], no_headers| {
            let lines = lines.iter().map(|line| (*line).to_owned()).collect();
            HeaderArgs { lines, no_headers }
                .read()
                .map(|headers| json!(headers))
        };
        assert_eq!(read(&[], false).unwrap(), json!(null));
        assert_eq!(read(&[], true).unwrap(), json!({}));
        assert_eq!(
            read(&["A: b:c d", "E:f\r\n"], false).unwrap(),
            json!({"A": "b:c d", "E": "f"})
        );
        for wrong in ["", "A=secret", "A: secret\nA: secret"] {
            assert!(
                !read(&[wrong], false)
                    .unwrap_err()
                    .to_string()
                    .contains("secret")
            );
        }
    }
}
