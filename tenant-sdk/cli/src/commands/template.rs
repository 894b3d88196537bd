//! `tessera template`: what an organization defines once, and each of its tenants gets a copy of.

mod rollout;
mod show;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use serde_json::Value;
use tessera_api_types::Template;
use tessera_sdk::rest::Client;
use tessera_sdk::rest::untyped::UntypedRequest;

use self::rollout::RolloutArgs;
use super::owner::{Identity, with_options};
use super::webhook::note_former_secret;
use crate::access::ApiArgs;
use crate::exit::WrongArgument;
use crate::input::read_text;
use crate::output::{Format, note, print_text};

/// The most templates that are listed.
const TEMPLATES_MAX: usize = 1000;

#[derive(Debug, clap::Args)]
pub(crate) struct TemplateArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Organization ID or slug. Default: your own.
    #[arg(long, global = true)]
    organization: Option<String>,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Create or replace a template from a JSON file. Its tenants follow in the background.
    ///
    /// The file is the body of `tessera api put_template`. Secrets that it leaves out are kept.
    #[command(alias = "set")]
    Put {
        /// Template name: lowercase letters, digits and hyphens.
        name: String,
        /// The JSON file, or - for standard input.
        #[arg(long, value_name = "FILE")]
        file: PathBuf,
        /// Allow removing an integration, with its backlog in every tenant.
        #[arg(long)]
        force: bool,
    },
    /// List the templates of an organization.
    List,
    /// Show what a template contains.
    Get {
        /// Template name.
        name: String,
    },
    /// Show how many tenants have the last change. The exit code is 1 if any has failed.
    Status {
        /// Template name.
        name: String,
        #[command(flatten)]
        rollout: RolloutArgs,
    },
    /// Print the SQL that creates the table of a PostgreSQL integration.
    Sql {
        /// Template name.
        name: String,
        /// Integration name.
        integration: String,
    },
    /// Try the targets of its integrations. The exit code is 0 only if all work.
    Test {
        /// Template name.
        name: String,
        /// Try only this integration.
        integration: Option<String>,
    },
    /// Create a new signing secret for all copies of a webhook or an HTTP integration, and show it.
    Rotate(RotateArgs),
    /// Delete a template that no tenant has.
    Delete {
        /// Template name.
        name: String,
        /// Confirm the deletion.
        #[arg(long, required = true)]
        yes: bool,
    },
}

#[derive(Debug, clap::Args)]
struct RotateArgs {
    /// Template name.
    name: String,
    /// The HTTP integration that gets the secret.
    #[arg(long, value_name = "NAME", required_unless_present = "event_webhook")]
    integration: Option<String>,
    /// The event webhook that gets the secret.
    #[arg(long, value_name = "NAME", conflicts_with = "integration")]
    event_webhook: Option<String>,
    /// For how long requests are also signed with the previous secret; 0 if it has leaked. Default: a day.
    #[arg(long, value_name = "SECONDS")]
    overlap_seconds: Option<u64>,
}

/// The templates of one organization.
struct Templates {
    client: Client,
    organization: String,
    format: Format,
}

impl TemplateArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        let organization = match self.organization {
            Some(named) => named,
            None => Identity::of(&client).await?.organization()?,
        };
        let templates = Templates {
            client,
            organization,
            format,
        };
        match self.action {
            Action::Put { name, file, force } => templates.put(&name, &file, force).await,
            Action::List => templates.list().await,
            Action::Get { name } => show::contents(format, &templates.read(&name).await?),
            Action::Status { name, rollout } => {
                let (client, organization) = (&templates.client, &templates.organization);
                rollout.run(client, format, organization, &name).await
            }
            Action::Sql { name, integration } => templates.sql(&name, &integration).await,
            Action::Test { name, integration } => templates.test(&name, integration).await,
            Action::Rotate(args) => templates.rotate(args).await,
            Action::Delete { name, yes: _ } => templates.delete(&name).await,
        }
    }
}

impl Templates {
    /// The file is sent as it is, because the API names each wrong entry, and a parser here would name only the first.
    async fn put(&self, name: &str, file: &Path, force: bool) -> anyhow::Result<()> {
        let body: Value = serde_json::from_str(&read_text(file)?)
            .map_err(|error| WrongArgument(format!("{} is not JSON: {error}", file.display())))?;
        let segments = ["v1", "organizations", &self.organization, "templates", name];
        let request = UntypedRequest {
            method: "PUT".to_owned(),
            segments: segments.map(str::to_owned).into(),
            query: Vec::from_iter(force.then(|| ("force".to_owned(), "true".to_owned()))),
            body: Some(body),
            ..UntypedRequest::default()
        };
        let written = request.call(&self.client)?.await;
        let written = written.with_context(|| format!("writing template {name}"))?;
        let written = serde_json::from_value(written.unwrap_or_default())?;
        show::written(self.format, &written)
    }

    async fn list(&self) -> anyhow::Result<()> {
        let listing = self.client.api().list_templates(&self.organization);
        let found = listing.collect(TEMPLATES_MAX).await;
        show::list(self.format, &found.context("listing templates")?)
    }

    async fn read(&self, name: &str) -> anyhow::Result<Template> {
        let call = self.client.api().get_template(&self.organization, name);
        let found = call.await;
        Ok(found
            .with_context(|| format!("reading template {name}"))?
            .value)
    }

    async fn sql(&self, name: &str, integration: &str) -> anyhow::Result<()> {
        let found = self.read(name).await?.integrations.remove(integration);
        let sql = found.and_then(|found| found.create_table_sql);
        let missing = || format!("template {name} has no PostgreSQL integration {integration}");
        print_text(&(repeatable(&sql.with_context(missing)?) + "\n"))
    }

    async fn test(&self, name: &str, only: Option<String>) -> anyhow::Result<()> {
        let integrations: Vec<String> = match only {
            Some(one) => vec![one],
            None => self.read(name).await?.integrations.into_keys().collect(),
        };
        ensure!(
            !integrations.is_empty(),
            "template {name} has no integration to test"
        );
        let (api, mut tests) = (self.client.api(), show::Tests::new());
        for integration in integrations {
            let call = api.test_template_integration(&self.organization, name, &integration);
            let test = call.await;
            let test = test.with_context(|| format!("testing {integration}"))?;
            tests.insert(integration, test);
        }
        show::tests(self.format, &tests)?;
        tests.retain(|_, test| !test.ok);
        let failed: Vec<String> = tests.into_keys().collect();
        ensure!(failed.is_empty(), "test failed: {}", failed.join(", "));
        Ok(())
    }

    async fn rotate(&self, args: RotateArgs) -> anyhow::Result<()> {
        let (api, organization, name) = (self.client.api(), &self.organization, &args.name);
        let (rotated, overlap_end) = if let Some(entry) = &args.integration {
            let call = api.rotate_template_integration(organization, name, entry);
            let rotated = with_options!(call, overlap_seconds: args.overlap_seconds).await;
            let rotated = rotated.with_context(|| format!("rotating {entry}"))?.value;
            let found = rotated.integrations.get(entry);
            let end = found.and_then(|found| found.former_secret_expires_at);
            (rotated, end)
        } else {
            let entry = &args.event_webhook.unwrap_or_default();
            let call = api.rotate_template_event_webhook(organization, name, entry);
            let rotated = with_options!(call, overlap_seconds: args.overlap_seconds).await;
            let rotated = rotated.with_context(|| format!("rotating {entry}"))?.value;
            let found = rotated.event_webhooks.get(entry);
            let end = found.and_then(|found| found.former_secret_expires_at);
            (rotated, end)
        };
        note_former_secret(overlap_end);
        show::written(self.format, &rotated)
    }

    async fn delete(&self, name: &str) -> anyhow::Result<()> {
        let call = self.client.api().delete_template(&self.organization, name);
        let done = call.await;
        done.with_context(|| format!("deleting template {name}"))?;
        note("deleted");
        Ok(())
    }
}

/// The statement, made harmless where the table exists: templates usually share one, and their set-up is run again.
fn repeatable(create_table: &str) -> String {
    create_table.replacen("create table ", "create table if not exists ", 1)
}

#[cfg(test)]
mod tests {
    use tessera_api_types::PostgresqlTarget;

    #[test]
    fn the_sql_of_a_template_leaves_an_existing_table_alone() {
        let target = r#"{"host": "h", "database": "d", "username": "u", "table": "t"}"#;
        let target: PostgresqlTarget = serde_json::from_str(target).unwrap();
        let sql = super::repeatable(&target.create_table_sql());
        assert!(sql.starts_with(r#"create table if not exists "t" ("#));
    }
}
