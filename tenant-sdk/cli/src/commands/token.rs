//! `tessera token`: short-lived tokens for browsers and apps.

use anyhow::Context as _;
use tessera_api_types::NewToken;

use super::policy_args::RuleArgs;
use crate::access::ApiArgs;
use crate::exit::WrongArgument;
use crate::output::{Format, json_text, note, print_text};
use crate::units::{seconds, time_text};

#[derive(Debug, clap::Args)]
pub(crate) struct TokenArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Create a token to use as an MQTT password, with the permissions given by --allow.
    Create {
        /// Tenant ID or slug.
        tenant: String,
        /// Username for the token. No credential is required.
        username: String,
        #[command(flatten)]
        rules: RuleArgs,
        /// Lifetime, from 1m to 24h. Default: 15m.
        #[arg(long, value_name = "TIME", value_parser = seconds)]
        expires_in: Option<u64>,
    },
}

impl TokenArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let Action::Create {
            tenant,
            username,
            rules,
            expires_in,
        } = self.action;
        let policy = rules.policy().ok_or_else(|| {
            WrongArgument(
                "specify the token's permissions, for example --allow 'subscribe=down/{username}/#'"
                    .to_owned(),
            )
        })?;
        let mut new = NewToken::new(username, policy.statements);
        // The server refuses a time that is too long, and names its bound.
        new.expires_in_seconds = expires_in.map(|seconds| seconds.try_into().unwrap_or(u32::MAX));
        let created = self.api.client()?.api().create_token(&tenant, &new).await;
        let token = created.with_context(|| format!("creating a token for tenant {tenant}"))?;
        let text = match self.api.output {
            Format::Table => token.token.expose().to_owned(),
            Format::Json => json_text(&token)?,
        };
        print_text(&(text + "\n"))?;
        note(&format!(
            "username {}, valid until {} UTC",
            token.mqtt_username,
            time_text(token.expires_at)
        ));
        Ok(())
    }
}
