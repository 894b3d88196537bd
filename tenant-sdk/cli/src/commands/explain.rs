//! `tessera explain`: why a client does not get the messages of a topic.

use anyhow::Context as _;
use tessera_api_types::{DeliveryExplanation, DeliveryQuestion};

use crate::access::ApiArgs;
use crate::output::{Format, Table, escape, json_text, print_prose, print_text, word};
use crate::units::time_text;

#[derive(Debug, clap::Args)]
pub(crate) struct ExplainArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Tenant ID or slug.
    tenant: String,
    /// Client ID of the subscriber.
    #[arg(long, value_name = "ID")]
    client_id: String,
    /// Topic of the message.
    #[arg(long)]
    topic: String,
    /// QoS of the message. Default: 1.
    #[arg(long, value_parser = clap::value_parser!(u8).range(0..=2))]
    qos: Option<u8>,
    /// Treat it as a retained message.
    #[arg(long)]
    retain: bool,
    /// Credential ID or username of the publisher, to check its permissions too.
    #[arg(long, value_name = "CREDENTIAL")]
    publisher: Option<String>,
    /// Client ID of the publisher.
    #[arg(long, value_name = "ID")]
    publisher_client_id: Option<String>,
}

impl ExplainArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let mut question = DeliveryQuestion::new(self.topic, self.client_id);
        question.qos = self.qos;
        question.retain = self.retain.then_some(true);
        question.publisher = self.publisher;
        question.publisher_client_id = self.publisher_client_id;
        let (client, tenant) = (self.api.client()?, self.tenant);
        let explained = client.api().explain_delivery(&tenant, &question).await;
        let explained = explained.with_context(|| format!("explaining a message of {tenant}"))?;
        match self.api.output {
            Format::Table => print_prose(&text(&explained)),
            Format::Json => print_text(&(json_text(&explained)? + "\n")),
        }
    }
}

/// The verdict first, then the checks.
fn text(explained: &DeliveryExplanation) -> String {
    let mut checks = Table::new(&["check", "result", "detail"]);
    for check in &explained.checks {
        checks.row([check.name.clone(), word(check.result), check.detail.clone()]);
        let advice = check.advice.iter().filter(|own| **own != explained.advice);
        checks.details(&advice.cloned().collect::<Vec<_>>());
    }
    format!(
        "{}\nWhat to do: {}\n\n{}\nThis is the state of {} UTC. Nothing was published.\n",
        escape(&explained.summary),
        escape(&explained.advice),
        checks.text(),
        time_text(explained.as_of)
    )
}
