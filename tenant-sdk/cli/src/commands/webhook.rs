//! `tessera login-webhook` and `tessera event-webhook`: web services that decide who may connect, or that get events.

use std::time::Duration;

use anyhow::Context as _;
use tessera_api_types::{
    EventWebhook, EventWebhookPut, LoginWebhook, LoginWebhookPut, ObjectInfo, Secret,
};
use time::OffsetDateTime;

use super::WaitArgs;
use super::client::time_text;
use super::objects::{ObjectAction, Printed, SetArgs, show_written};
use super::policy_args::{PolicyArgs, policy_text};
use crate::access::ApiArgs;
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
    /// Creates a login webhook and shows its secret, or replaces one whole. Its secret stays.
    Set {
        #[command(flatten)]
        set: SetArgs,
        /// Its address: https://…
        #[arg(long)]
        url: String,
        /// How long an answer holds that allows a login. Default: 60.
        #[arg(long, value_name = "SECONDS")]
        cache_seconds: Option<u32>,
        #[command(flatten)]
        policy: PolicyArgs,
    },
    /// Creates a new secret and shows it. For a while, requests are signed with both the new and the former one.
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
    /// Creates an event webhook and shows its secret, or replaces one whole. Its secret stays.
    Set {
        #[command(flatten)]
        set: SetArgs,
        /// Its address: https://…
        #[arg(long)]
        url: String,
        /// A type of event that it gets. May be given several times. Default: all.
        #[arg(long = "event", value_name = "TYPE")]
        events: Vec<String>,
    },
    /// Creates a new secret and shows it. For a while, requests are signed with both the new and the former one.
    Rotate(RotateArgs),
}

#[derive(Debug, clap::Args)]
struct RotateArgs {
    /// The tenant's id or slug.
    tenant: String,
    /// Its name.
    name: String,
    /// For how long requests are also signed with the former secret; 0 if it has leaked. Default: a day.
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
                (put.policy, put.policy_name) = policy.choice();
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
                let webhooks = client.tenant(tenant).login_webhooks();
                let rotated = match overlap_seconds.map(Duration::from_secs) {
                    Some(overlap) => {
                        webhooks
                            .rotate_with_overlap(&name, overlap, wait.wait())
                            .await
                    }
                    None => webhooks.rotate(&name, wait.wait()).await,
                };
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
            EventAction::Set { set, url, events } => {
                let mut put = EventWebhookPut::default();
                put.url = url;
                put.events = events;
                set.put::<EventWebhook>(&client, format, &put).await
            }
            EventAction::Rotate(RotateArgs {
                tenant,
                name,
                overlap_seconds,
                wait,
            }) => {
                let webhooks = client.tenant(tenant).event_webhooks();
                let rotated = match overlap_seconds.map(Duration::from_secs) {
                    Some(overlap) => {
                        webhooks
                            .rotate_with_overlap(&name, overlap, wait.wait())
                            .await
                    }
                    None => webhooks.rotate(&name, wait.wait()).await,
                };
                let rotated = rotated.with_context(|| format!("rotating {name}"))?;
                note_former_secret(rotated.former_secret_expires_at);
                show_written(format, rotated)
            }
        }
    }
}

fn note_former_secret(expires_at: Option<OffsetDateTime>) {
    match expires_at.map(time_text) {
        Some(time) => note(&format!(
            "Requests are also signed with the former secret until {time}."
        )),
        None => note("Requests are no longer signed with the former secret."),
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
        let mut table = Table::new(&["name", "url", "events"]);
        for webhook in objects {
            let events = match webhook.events.as_slice() {
                [] => "all".to_owned(),
                events => events.join(", "),
            };
            table.row([webhook.info.name.to_string(), webhook.url.clone(), events]);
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
