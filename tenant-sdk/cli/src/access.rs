//! Finds the API's address and key for a client command. Options come first, then environment variables, then
//! the context file of a `tessera dev` that was started in the working folder or in a folder above it.

use std::path::PathBuf;

use anyhow::{Context as _, bail};
use tessera_sdk::rest::Client;

use crate::output::Format;
use crate::trust::{TrustArgs, host_of, warn_of_plain_text};
use tessera_api_types::context::Context;

/// Options of every command that calls the API.
#[derive(Debug, clap::Args)]
pub(crate) struct ApiArgs {
    /// The address of the API, with or without /v1.
    #[arg(long, global = true, value_name = "URL", env = "TESSERA_API_URL")]
    api_url: Option<String>,
    /// The API key.
    #[arg(
        long,
        global = true,
        value_name = "KEY",
        env = "TESSERA_API_KEY",
        hide_env_values = true
    )]
    api_key: Option<String>,
    #[command(flatten)]
    context: ContextArgs,
    #[command(flatten)]
    trust: TrustArgs,
    /// How results are printed.
    #[arg(short, long, global = true, value_enum, default_value_t)]
    pub(crate) output: Format,
}

/// The option that names the context file.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct ContextArgs {
    /// The `dev.json` or ready file of an installation. Default: .tessera/dev/dev.json in
    /// this folder or the nearest folder above it.
    #[arg(long, global = true, value_name = "FILE", env = "TESSERA_CONTEXT")]
    context: Option<PathBuf>,
}

impl ContextArgs {
    /// Reads the context, if there is one. It is an error if a file was named and does not exist.
    pub(crate) fn read(&self) -> anyhow::Result<Option<Context>> {
        if let Some(path) = &self.context {
            let context = Context::read(path)?;
            return context
                .with_context(|| format!("{} does not exist", path.display()))
                .map(Some);
        }
        let here = std::env::current_dir().context("finding the working folder")?;
        Ok(Context::find(&here)?.map(|(_, context)| context))
    }
}

impl ApiArgs {
    pub(crate) fn client(&self) -> anyhow::Result<Client> {
        let context = match (&self.api_url, &self.api_key) {
            (Some(url), Some(_)) if !self.trust.needs_context(host_of(url)) => None,
            (Some(_) | None, Some(_) | None) => self.context.read()?,
        };
        let (url, key) = resolve(self.api_url.clone(), self.api_key.clone(), context.as_ref())?;
        let client = Client::builder(&url).api_key(key);
        if url.starts_with("http://") {
            warn_of_plain_text(host_of(&url), "the API key", "https://");
            return Ok(client.build()?);
        }
        Ok(
            match self.trust.authorities(host_of(&url), context.as_ref())? {
                Some(authorities) => client.ca_certificate(authorities),
                None => client,
            }
            .build()?,
        )
    }
}

fn resolve(
    url: Option<String>,
    key: Option<String>,
    context: Option<&Context>,
) -> anyhow::Result<(String, String)> {
    match (url, key, context) {
        (Some(url), Some(key), _) => Ok((url, key)),
        // The key in the context is sent only to the installation that it belongs to.
        (Some(url), None, Some(context)) if is_of(&url, context) => {
            Ok((url, context.platform_api_key.expose().to_owned()))
        }
        (Some(_), None, _) => {
            bail!("this address needs an API key: give --api-key or set TESSERA_API_KEY")
        }
        (None, key, Some(context)) => {
            let own = || context.platform_api_key.expose().to_owned();
            Ok((context.api_url.clone(), key.unwrap_or_else(own)))
        }
        (None, _, None) => bail!(
            "no address of an API is known: start an installation with `tessera dev`, or give --api-url and --api-key"
        ),
    }
}

fn is_of(url: &str, context: &Context) -> bool {
    let mut addresses = [&context.api_url].into_iter().chain(&context.api_tls_url);
    addresses.any(|address| is_address(url, address))
}

/// Whether `url` is this address. `/v1` or a slash may follow it.
fn is_address(url: &str, address: &str) -> bool {
    let rest = url.strip_prefix(address);
    rest.is_some_and(|rest| ["", "/", "/v1", "/v1/"].contains(&rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_win_over_the_context_and_its_key_is_sent_to_its_own_installation_only() {
        let context = tessera_api_types::context::example();
        let some = |text: &str| Some(text.to_owned());
        let own_url = "http://127.0.0.1:7880";
        let resolved = |url, key| resolve(url, key, Some(&context)).ok();
        assert_eq!(
            resolved(None, None),
            Some((own_url.into(), "tsk_platform".into()))
        );
        assert_eq!(
            resolved(None, some("tsk_x")),
            Some((own_url.into(), "tsk_x".into()))
        );
        assert_eq!(
            resolved(some("http://x"), some("k")),
            Some(("http://x".into(), "k".into()))
        );
        assert_eq!(
            resolved(some(own_url), None),
            Some((own_url.into(), "tsk_platform".into()))
        );
        let tls_url = "https://127.0.0.1:7443";
        assert_eq!(
            resolved(some(tls_url), None),
            Some((tls_url.into(), "tsk_platform".into()))
        );
        let versioned = format!("{own_url}/v1");
        assert_eq!(
            resolved(some(&versioned), None),
            Some((versioned, "tsk_platform".into()))
        );
        assert_eq!(resolved(some("http://127.0.0.1:78801"), None), None);
        assert_eq!(resolved(some("http://elsewhere"), None), None);
        assert!(resolve(None, some("tsk_x"), None).is_err());
    }
}
