//! `tessera console`: prints the address of the console, or a link that signs in to it.

use anyhow::Context as _;
use tessera_api_types::context::ADMIN_EMAIL;
use tessera_sdk::rest::Client;

use crate::access::AccessArgs;
use crate::exit::{Code, code_of};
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
        if let Some(email) = &self.email {
            return print_link(&self.access.client()?, email).await;
        }
        // Whoever follows the banner of `dev` has the session of a user who may not create such a link.
        if let Some(client) = self.access.client_of_dev()? {
            match print_link(&client, ADMIN_EMAIL).await {
                // A customer's key was given.
                Err(error) if code_of(&error) == Code::NotAuthorised => {}
                outcome => return outcome,
            }
        }
        print_text(&format!(
            "{}/console/\n",
            self.access.client_without_key()?.address()
        ))
    }
}

async fn print_link(client: &Client, email: &str) -> anyhow::Result<()> {
    let link = client.api().create_sign_in_link(email).await;
    let link = link.with_context(|| format!("creating a link for {email}"))?;
    note(&format!(
        "This one-time link signs in as {email} and expires in an hour. Do not share it."
    ));
    print_text(&format!("{}\n", link.url))
}
