//! `tessera policy`: policies that credentials share, and what a policy decides.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use tessera_api_types::{
    DeviceAction, ErrorCode, ObjectInfo, PolicyPreview, PolicyPut, PolicyRename, PolicyTest,
    PolicyVariable, SharedPolicy,
};
use tessera_sdk::rest::Client;

use super::WaitArgs;
use super::objects::{MANAGED_BY, ObjectAction, Printed, SetArgs, managed_by, show_written};
use super::plan_preview::agrees;
use super::policy_args::{RuleArgs, statements_text};
use super::tenant::key_value;
use crate::access::ApiArgs;
use crate::output::{Format, Table, json_text, note, print, print_text, yes_or_no};

/// How long a change waits for its preview. It may be urgent, so then it goes on without one.
const PREVIEW_TIME_MAX: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub(crate) struct PolicyCommandArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    #[command(flatten)]
    Object(ObjectAction),
    /// Create or replace a shared policy. Without rules, it only allows connecting.
    Set {
        #[command(flatten)]
        set: SetArgs,
        #[command(flatten)]
        rules: RuleArgs,
        /// Do not check first whether the rules deny queued messages.
        #[arg(long)]
        yes: bool,
    },
    /// Preview how new rules would affect connected devices and queued messages. Changes nothing.
    Preview(PreviewArgs),
    /// Rename a shared policy. It stays attached wherever it is used.
    Rename {
        /// Tenant ID or slug.
        tenant: String,
        /// Name, as shown in the list.
        name: String,
        /// New name: lowercase letters, digits and hyphens.
        new_name: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Check whether an action is allowed, and by which statement. Changes nothing.
    Test(Box<TestArgs>),
}

#[derive(Debug, clap::Args)]
struct PreviewArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Policy name.
    name: String,
    #[command(flatten)]
    rules: RuleArgs,
}

#[derive(Debug, clap::Args)]
struct TestArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Credential ID or username.
    #[arg(long, required_unless_present_any = ["policy", "login"])]
    credential: Option<String>,
    /// Test a device of this certificate authority, token issuer or login webhook.
    #[arg(
        long,
        value_name = "NAME",
        requires = "username",
        conflicts_with = "policy"
    )]
    login: Option<String>,
    /// Username of a device that has no credential.
    #[arg(long, value_name = "NAME", conflicts_with = "credential")]
    username: Option<String>,
    /// Test this shared policy instead of the credential's.
    #[arg(long, value_name = "NAME")]
    policy: Option<String>,
    /// Client ID. Default: the username.
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    /// Value of `{label.NAME}`. Default: the credential's label. Repeatable.
    #[arg(long = "label", value_name = "NAME=VALUE", value_parser = key_value)]
    labels: Vec<(String, String)>,
    /// Value of `{claim.NAME}`. Repeatable.
    #[arg(long = "claim", value_name = "NAME=VALUE", value_parser = key_value)]
    claims: Vec<(String, String)>,
    #[command(flatten)]
    action: ActionArgs,
}

/// What the device wants to do.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = false)]
struct ActionArgs {
    /// Test publishing to this topic.
    #[arg(long, value_name = "TOPIC")]
    publish: Option<String>,
    /// Test publishing a retained message to this topic.
    #[arg(long, value_name = "TOPIC")]
    publish_retained: Option<String>,
    /// Test setting a will on this topic.
    #[arg(long, value_name = "TOPIC")]
    will: Option<String>,
    /// Test subscribing to this topic filter.
    #[arg(long, value_name = "FILTER")]
    subscribe: Option<String>,
    /// Test a shared subscription to this topic filter.
    #[arg(long, value_name = "FILTER")]
    subscribe_shared: Option<String>,
    /// Test connecting.
    #[arg(long)]
    connect: bool,
}

impl PolicyCommandArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::Object(action) => action.run::<SharedPolicy>(&client, format).await,
            Action::Set { set, rules, yes } => {
                let put = put_of(&rules);
                if !yes {
                    confirm(&client, &set, &put).await?;
                }
                set.put::<SharedPolicy>(&client, format, &put).await
            }
            Action::Preview(preview) => preview.run(&client, format).await,
            Action::Rename {
                tenant,
                name,
                new_name,
                wait,
            } => {
                let rename = PolicyRename::new(new_name);
                let call = client.api().rename_policy(&tenant, &name, &rename);
                let renamed = call.wait(wait.wait()).await;
                show_written(
                    format,
                    renamed.with_context(|| format!("renaming policy {name}"))?,
                )
            }
            Action::Test(test) => test.run(&client, format).await,
        }
    }
}

fn put_of(rules: &RuleArgs) -> PolicyPut {
    let mut put = PolicyPut::default();
    put.statements = rules.policy().unwrap_or_default().statements;
    put
}

/// Tells how many queued messages a change would deny. If there are any, a person at a terminal must agree.
async fn confirm(client: &Client, set: &SetArgs, put: &PolicyPut) -> anyhow::Result<()> {
    let preview = client.api().preview_policy(&set.tenant, &set.name, put);
    let preview = match tokio::time::timeout(PREVIEW_TIME_MAX, preview).await {
        Ok(Ok(preview)) => Some(preview),
        // Nobody uses a new policy yet. The change itself says what is wrong with its rules.
        Ok(Err(error))
            if matches!(
                error.code(),
                Some(ErrorCode::NotFound | ErrorCode::ValidationFailed)
            ) =>
        {
            return Ok(());
        }
        Ok(Err(_)) | Err(_) => None,
    };
    match preview.as_ref().map(queued_text) {
        None => note("warning: could not check whether these rules deny queued messages"),
        Some(None) => {}
        Some(Some(text)) => note(&format!("warning: {text}")),
    }
    if preview.is_some_and(|preview| preview.queued_denied > 0) {
        ensure!(agrees("Change the policy?")?, "the policy was not changed");
    }
    Ok(())
}

/// `None`: no queued message would be denied.
fn queued_text(preview: &PolicyPreview) -> Option<String> {
    let at_least = match (preview.queued_denied, preview.queued_incomplete) {
        (0, false) => return None,
        (0, true) => return Some("not all queued messages could be checked".to_owned()),
        (_, true) => "at least ",
        (_, false) => "",
    };
    let denied = preview.queued_denied;
    Some(format!(
        "queued messages that these rules deny: {at_least}{denied}. Each is dropped when it is due"
    ))
}

impl PreviewArgs {
    async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let (name, put) = (&self.name, put_of(&self.rules));
        let preview = client.api().preview_policy(&self.tenant, name, &put).await;
        let preview = preview.with_context(|| format!("previewing policy {name}"))?;
        print_text(&match format {
            Format::Table => preview_text(&preview),
            Format::Json => json_text(&preview)? + "\n",
        })
    }
}

/// The counts, what they leave out, and the examples.
fn preview_text(preview: &PolicyPreview) -> String {
    let mut text = format!(
        "examined: {}, disconnected: {}, refused: {}, filtered: {}\n",
        preview.examined, preview.disconnected, preview.refused, preview.filtered
    );
    if preview.not_examined > 0 || preview.nodes_missing > 0 {
        text += &format!(
            "incomplete: connections not examined: {}, nodes without an answer: {}\n",
            preview.not_examined, preview.nodes_missing
        );
    }
    if let Some(queued) = queued_text(preview) {
        text += &(queued + "\n");
    }
    if preview.examples.is_empty() {
        return text;
    }
    let mut table = Table::new(&["client", "username", "effect", "not allowed"]);
    for example in preview.examples.iter().cloned() {
        let action = example.action.as_str();
        let denied = example
            .topic
            .map_or_else(|| action.to_owned(), |topic| format!("{action}={topic}"));
        table.row([example.client_id, example.username, example.effect, denied]);
    }
    format!("{text}\n{}", table.text())
}

impl TestArgs {
    async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let (action, topic) = self.action.action_and_topic();
        let mut test = PolicyTest::new(action, topic);
        test.credential = self.credential;
        (test.login, test.username) = (self.login, self.username);
        test.policy_name = self.policy;
        test.client_id = self.client_id;
        test.labels.extend(self.labels);
        test.claims.extend(self.claims);
        let decision = client.api().test_policy(&self.tenant, &test).await;
        let decision = decision.context("asking what the policy says")?;
        print(format, &decision, || {
            let mut table = Table::new(&["allowed", "reason", "statement"]);
            let statement = match (&decision.statement, &decision.nearest) {
                (Some(statement), _) => statements_text(std::slice::from_ref(statement)),
                (None, Some(near)) => {
                    format!("nearest: {}", statements_text(std::slice::from_ref(near)))
                }
                (None, None) => "-".to_owned(),
            };
            table.row([
                yes_or_no(decision.allowed),
                decision.reason.clone(),
                statement,
            ]);
            table.details(&Vec::from_iter(
                decision.variables.iter().map(variable_text),
            ));
            table
        })
    }
}

fn variable_text(PolicyVariable { name, value, .. }: &PolicyVariable) -> String {
    match value {
        Some(value) => format!("{name} = {value}"),
        None => format!("{name} has no valid value"),
    }
}

impl ActionArgs {
    fn action_and_topic(self) -> (DeviceAction, Option<String>) {
        let topics = [
            (DeviceAction::Publish, self.publish),
            (DeviceAction::PublishRetained, self.publish_retained),
            (DeviceAction::Will, self.will),
            (DeviceAction::Subscribe, self.subscribe),
            (DeviceAction::SubscribeShared, self.subscribe_shared),
        ];
        let mut given = topics.into_iter().filter(|(_, topic)| topic.is_some());
        // One of the options is required.
        given.next().unwrap_or((DeviceAction::Connect, None))
    }
}

impl Printed for SharedPolicy {
    const WORD: &'static str = "policy";

    fn table(objects: &[Self]) -> Table {
        let mut table = Table::new(&["name", "policy", "id", MANAGED_BY])
            .with_terminal_only(&[MANAGED_BY])
            .with_optional(&["id"]);
        for policy in objects {
            let rules = statements_text(&policy.statements);
            table.row([
                policy.info.name.to_string(),
                rules,
                policy.info.id.to_string(),
                managed_by(&policy.info),
            ]);
        }
        table
    }

    fn info(&self) -> &ObjectInfo {
        &self.info
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queued_messages_go_unmentioned_only_if_all_were_checked_and_none_is_denied() {
        let text = |denied, is_incomplete| {
            let mut preview = PolicyPreview::default();
            (preview.queued_denied, preview.queued_incomplete) = (denied, is_incomplete);
            queued_text(&preview).unwrap_or_default()
        };
        assert_eq!(text(0, false), "");
        assert!(text(0, true).contains("not all"));
        assert!(text(20, false).contains("deny: 20."));
        assert!(text(20, true).contains("deny: at least 20."));
    }
}
