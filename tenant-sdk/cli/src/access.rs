//! Finds the API's address for a client command, and who calls it. Options come first, then environment variables. The rest
//! comes from the session of `tessera sign-in`, and from the context file of a `tessera dev` that was started in the working
//! folder or in a folder above it.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use tessera_api_types::Secret;
use tessera_sdk::rest::{Client, RetryPolicy};

use crate::output::Format;
use crate::session_file::{Session, SessionFile};
use crate::trust::{TrustArgs, host_of, warn_of_plain_text};
use tessera_api_types::context::Context;

/// Options of every command that calls the API.
#[derive(Debug, clap::Args)]
pub(crate) struct ApiArgs {
    #[command(flatten)]
    access: AccessArgs,
    /// Output format: table or json.
    #[arg(short, long, global = true, value_enum, default_value_t)]
    pub(crate) output: Format,
}

/// The options that say which API is called, and by whom.
#[derive(Debug, clap::Args)]
pub(crate) struct AccessArgs {
    /// URL of the console or the API.
    #[arg(long, global = true, value_name = "URL", env = "TESSERA_API_URL", value_parser = crate::api_url::parse)]
    pub(crate) api_url: Option<String>,
    /// API key.
    #[arg(
        long,
        global = true,
        value_name = "KEY",
        env = "TESSERA_API_KEY",
        hide_env_values = true
    )]
    api_key: Option<String>,
    #[command(flatten)]
    pub(crate) session_file: SessionFile,
    #[command(flatten)]
    context: ContextArgs,
    #[command(flatten)]
    trust: TrustArgs,
}

/// Who calls the API.
#[derive(Debug, PartialEq, Eq)]
enum Caller {
    Anonymous,
    ApiKey(String),
    /// With the cookie of the user's session.
    User(Secret),
}

/// The option that names the context file.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct ContextArgs {
    /// The `dev.json` or ready file of `tessera dev`. Default: the nearest .tessera/dev/dev.json.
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
        self.access.client()
    }

    /// Takes the API key from a file, unless one is given.
    pub(crate) fn default_to_key_in(&mut self, file: &Path) -> anyhow::Result<()> {
        if !self.access.has_key() {
            let key = std::fs::read_to_string(file);
            let key = key.with_context(|| format!("reading {}", file.display()))?;
            self.access.api_key = Some(key.trim().to_owned());
        }
        Ok(())
    }
}

impl AccessArgs {
    /// For a command that has these options among others.
    pub(crate) fn new(
        api_url: String,
        (api_key, session_file): (Option<String>, SessionFile),
        context: ContextArgs,
        trust: TrustArgs,
    ) -> Self {
        Self {
            api_url: Some(api_url),
            api_key,
            session_file,
            context,
            trust,
        }
    }

    pub(crate) fn client(&self) -> anyhow::Result<Client> {
        let context = match (&self.api_url, &self.api_key) {
            (Some(url), Some(_)) if !self.trust.needs_context(host_of(url)) => None,
            (Some(_) | None, Some(_) | None) => self.context.read()?,
        };
        let session = match &self.api_key {
            Some(_) => None,
            None => self.session_file.read()?,
        };
        let (url, caller) = resolve(
            self.api_url.clone(),
            self.api_key.clone(),
            context.as_ref(),
            session,
        )?;
        if caller == Caller::Anonymous {
            bail!(
                "not signed in: run `tessera sign-in`, or pass an API key with --api-key or TESSERA_API_KEY"
            );
        }
        self.build(&url, caller, context.as_ref())
    }

    /// A client with the platform key of `tessera dev`, unless a key is given. It ignores the user's session.
    /// `None`: the installation is another one.
    pub(crate) fn client_of_dev(&self) -> anyhow::Result<Option<Client>> {
        let context = self.context.read()?;
        let context =
            context.filter(|context| self.api_url.as_ref().is_none_or(|url| is_of(url, context)));
        let Some(context) = context else {
            return Ok(None);
        };
        let (url, caller) = resolve(
            self.api_url.clone(),
            self.api_key.clone(),
            Some(&context),
            None,
        )?;
        self.build(&url, caller, Some(&context)).map(Some)
    }

    /// A client for operations that are open to everybody. It has the user's session, if there is one.
    pub(crate) fn client_without_key(&self) -> anyhow::Result<Client> {
        let (context, session) = (self.context.read()?, self.session_file.read()?);
        let (url, caller) = resolve(self.api_url.clone(), None, context.as_ref(), session)?;
        let caller = match caller {
            Caller::ApiKey(_) | Caller::Anonymous => Caller::Anonymous,
            user @ Caller::User(_) => user,
        };
        self.build(&url, caller, context.as_ref())
    }

    pub(crate) fn client_of_session(&self, session: Session) -> anyhow::Result<Client> {
        let context = self.context.read()?;
        self.build(
            &session.api_url,
            Caller::User(session.cookie),
            context.as_ref(),
        )
    }

    pub(crate) const fn has_key(&self) -> bool {
        self.api_key.is_some()
    }

    fn build(
        &self,
        url: &str,
        caller: Caller,
        context: Option<&Context>,
    ) -> anyhow::Result<Client> {
        let client = Client::builder(url).retry(RetryPolicy::QUICK);
        let (client, secret) = match caller {
            Caller::Anonymous => (client, "the request"),
            Caller::ApiKey(key) => (client.api_key(key), "the API key"),
            Caller::User(cookie) => (client.session(cookie), "the session"),
        };
        if url.starts_with("http://") {
            warn_of_plain_text(host_of(url), secret, "https://");
            return Ok(client.build()?);
        }
        Ok(match self.trust.authorities(host_of(url), context)? {
            Some(authorities) => client.ca_certificate(authorities),
            None => client,
        }
        .build()?)
    }
}

fn resolve(
    url: Option<String>,
    key: Option<String>,
    context: Option<&Context>,
    session: Option<Session>,
) -> anyhow::Result<(String, Caller)> {
    let of_context = || Some(context?.api_url.clone());
    let of_session = || Some(session.as_ref()?.api_url.clone());
    let url = url.or_else(of_context).or_else(of_session).context(
        "no server is configured: run `tessera sign-in URL` with the URL of your console, or pass --api-url. To run a local server, use `tessera dev`",
    )?;
    // A session, and the key in the context, are sent only to the installation that they belong to.
    let session = session.filter(|session| is_address(&url, &session.api_url));
    let context = context.filter(|context| is_of(&url, context));
    let caller = match (key, session, context) {
        // A variable that is filled from a file, as Kubernetes does it, ends with a line break.
        (Some(key), _, _) => Caller::ApiKey(key.trim().to_owned()),
        (None, Some(session), _) => Caller::User(session.cookie),
        (None, None, Some(context)) => Caller::ApiKey(context.platform_api_key.expose().to_owned()),
        (None, None, None) => Caller::Anonymous,
    };
    Ok((url, caller))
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
        let resolved = |url, key| match resolve(url, key, Some(&context), None).unwrap() {
            (url, Caller::ApiKey(key)) => Some((url, key)),
            (_, Caller::Anonymous | Caller::User(_)) => None,
        };
        assert_eq!(
            resolved(None, None),
            Some((own_url.into(), "tsk_platform".into()))
        );
        assert_eq!(
            resolved(None, some("tsk_x\n")),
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
        assert!(resolve(None, some("tsk_x"), None, None).is_err());
    }

    #[test]
    fn a_session_stands_between_a_given_key_and_that_of_the_context_and_stays_with_its_address() {
        let context = tessera_api_types::context::example();
        let cookie = Secret::new("tessera=tss_x".to_owned());
        let resolved = |url: Option<&str>, key: Option<&str>, context, of_session: &str| {
            let session = Session {
                api_url: of_session.to_owned(),
                cookie: cookie.clone(),
            };
            resolve(
                url.map(Into::into),
                key.map(Into::into),
                context,
                Some(session),
            )
            .unwrap()
        };
        let (dev, cloud) = ("http://127.0.0.1:7880", "https://cloud.example.com");
        let user = || Caller::User(cookie.clone());
        let key = |key: &str| Caller::ApiKey(key.to_owned());
        assert_eq!(resolved(None, None, None, cloud), (cloud.into(), user()));
        assert_eq!(
            resolved(None, None, Some(&context), dev),
            (dev.into(), user())
        );
        assert_eq!(
            resolved(None, Some("k"), Some(&context), dev),
            (dev.into(), key("k"))
        );
        assert_eq!(
            resolved(None, None, Some(&context), cloud),
            (dev.into(), key("tsk_platform"))
        );
        let alike = "https://cloud.example.com.example.org";
        assert_eq!(
            resolved(Some(alike), None, None, cloud).1,
            Caller::Anonymous
        );
    }
}
