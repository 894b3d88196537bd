//! `tessera console`: prints a link that signs in to the console.

use anyhow::Context as _;
use tessera_api_types::context::ADMIN_EMAIL;

use crate::access::AccessArgs;
use crate::output::{note, print_text};

#[derive(Debug, clap::Args)]
pub(crate) struct ConsoleArgs {
    /// Email of the user to create a sign-in link for.
    #[arg(value_name = "ADDRESS")]
    email: Option<String>,
    #[command(flatten)]
    access: AccessArgs,
}

impl ConsoleArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, email) = match &self.email {
            Some(email) => (self.access.client()?, email.as_str()),
            // Whoever follows the banner of `dev` has the session of a user who may not create such a link.
            None => (self.access.client_of_dev()?, ADMIN_EMAIL),
        };
        let link = client.api().create_sign_in_link(email).await;
        let link = link.with_context(|| format!("creating a link for {email}"))?;
        note(&format!(
            "This link signs in as {email}, once and within an hour. Show it to nobody else."
        ));
        print_text(&format!("{}\n", link.url))
    }
}
