//! `tessera sign-in` and `tessera sign-out`: lets a user work without an API key.

use std::io::{self, IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use tessera_api_types::{ErrorCode, LinkKind, LinkToken, LinkUse, Me, Secret, SignIn};
use tessera_sdk::rest::{Client, Error, Versioned};

use super::browser_sign_in;
use super::login_args::secret_in;
use super::owner::note_unmet_requirements;
use crate::access::AccessArgs;
use crate::api_url;
use crate::exit::WrongArgument;
use crate::output::note;
use crate::session_file::{NewSessionFile, Session};

#[derive(Debug, clap::Args)]
pub(crate) struct SignInArgs {
    /// Your email, to sign in with a password. Or the console's URL, to sign in with a browser, which is the default.
    #[arg(value_name = "ADDRESS", conflicts_with = "link")]
    email: Option<String>,
    /// Print the approval URL instead of opening a browser.
    #[arg(long, conflicts_with_all = ["email", "link"])]
    no_browser: bool,
    /// An invitation, reset or sign-in link, or its token (tsl_…). Invitations and resets set the password that you enter.
    #[arg(
        long,
        value_name = "TOKEN",
        env = "TESSERA_LINK",
        hide_env_values = true
    )]
    link: Option<String>,
    /// Your name, if the link creates your account.
    #[arg(long, requires = "link")]
    name: Option<String>,
    /// Your password. Prompted for if omitted.
    #[arg(long, env = "TESSERA_USER_PASSWORD", hide_env_values = true)]
    password: Option<String>,
    /// Read your password from this file's first line, or `-` for standard input. Overrides --password.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// Two-factor or recovery code. Prompted for if required.
    #[arg(long, env = "TESSERA_SECOND_FACTOR_CODE", hide_env_values = true)]
    code: Option<String>,
    #[command(flatten)]
    access: AccessArgs,
}

/// With what a user signs in.
enum Proof {
    Link(LinkUse),
    Password(SignIn),
}

impl Proof {
    /// Returns the user and the cookie.
    async fn send(
        &mut self,
        client: &Client,
        code: Option<Secret>,
    ) -> Result<(Versioned<Me>, Secret), Error> {
        match self {
            Self::Link(link) => {
                link.second_factor_code = code;
                client.api().use_link(link).with_session().await
            }
            Self::Password(sign_in) => {
                sign_in.second_factor_code = code;
                client.api().sign_in(sign_in).with_session().await
            }
        }
    }
}

impl SignInArgs {
    pub(crate) async fn run(mut self) -> anyhow::Result<()> {
        if let Some(url) = self.email.take_if(|address| api_url::is_url(address)) {
            self.access.api_url = Some(api_url::from_typed(&url));
        }
        let client = self.access.client_without_key()?;
        if self.email.is_none() && self.link.is_none() {
            return self.through_browser(&client).await;
        }
        let mut proof = match &self.link {
            Some(link) => Proof::Link(self.use_of(&client, link).await?),
            None => Proof::Password(SignIn::new(
                self.email.clone().unwrap_or_default(),
                self.password()?,
            )),
        };
        let mut file = self.access.session_file.create()?;
        let mut signed_in = proof
            .send(&client, self.code.clone().map(Secret::new))
            .await;
        if signed_in
            .as_ref()
            .is_err_and(|error| error.code() == Some(ErrorCode::SecondFactorNeeded))
        {
            // Ctrl-C at the question must not leave the file behind.
            drop(file);
            let code = ask_for_code()?;
            file = self.access.session_file.create()?;
            signed_in = proof.send(&client, Some(code)).await;
        }
        let (me, cookie) = signed_in.context("signing in")?;
        self.keep_session(file, &client, &me, cookie)
    }

    async fn through_browser(&self, client: &Client) -> anyhow::Result<()> {
        // A script that has lost its address must fail, and not wait for a browser.
        ensure!(
            self.password.is_none() && self.password_file.is_none(),
            WrongArgument(
                "a password (also from TESSERA_USER_PASSWORD) requires an email ADDRESS or --link"
                    .to_owned()
            )
        );
        // Only tries the path: a file that stayed open while this waits would be left behind by Ctrl-C.
        drop(self.access.session_file.create()?);
        let (me, cookie) = browser_sign_in::sign_in(client, !self.no_browser).await?;
        self.keep_session(self.access.session_file.create()?, client, &me, cookie)
    }

    fn keep_session(
        &self,
        file: NewSessionFile,
        client: &Client,
        me: &Me,
        cookie: Secret,
    ) -> anyhow::Result<()> {
        let api_url = client.address().to_owned();
        file.write(&Session { api_url, cookie })?;
        note(&format!("signed in as {}", me.user.email));
        note_unmet_requirements(me);
        if self.access.has_key() {
            note("an API key is set, and takes precedence over this session");
        }
        Ok(())
    }

    async fn use_of(&self, client: &Client, link: &str) -> anyhow::Result<LinkUse> {
        let token = link
            .split_once("#token=")
            .map_or(link, |(_page, token)| token);
        let mut link = LinkUse::new(Secret::new(token.to_owned()));
        let described = client
            .api()
            .describe_link(&LinkToken::new(link.token.clone()))
            .await;
        if described.context("signing in")?.kind != LinkKind::SignIn {
            (link.password, link.name) = (Some(self.password()?), self.name.clone());
        }
        Ok(link)
    }

    fn password(&self) -> anyhow::Result<Secret> {
        match (&self.password_file, &self.password) {
            (Some(file), _) => secret_in(file),
            (None, Some(password)) => Ok(Secret::new(password.clone())),
            (None, None) => ask_for_password(),
        }
    }
}

/// It is not hidden, because it works only once.
fn ask_for_code() -> anyhow::Result<Secret> {
    ensure!(
        io::stdin().is_terminal(),
        WrongArgument("this account uses two-factor authentication: pass --code".to_owned())
    );
    let mut line = String::new();
    write!(io::stderr(), "Authentication or recovery code: ")
        .and_then(|()| io::stdin().read_line(&mut line))
        .context("reading the code")?;
    Ok(Secret::new(line.trim().to_owned()))
}

fn ask_for_password() -> anyhow::Result<Secret> {
    let instead = "give --password-file or set TESSERA_USER_PASSWORD";
    ensure!(
        io::stdin().is_terminal(),
        WrongArgument(format!("a password is needed: {instead}"))
    );
    let stty = |setting| {
        let status = Command::new("stty")
            .arg(setting)
            .stdin(Stdio::inherit())
            .status();
        status.is_ok_and(|status| status.success())
    };
    ensure!(
        stty("-echo"),
        "the terminal cannot hide a password: {instead}"
    );
    let mut line = String::new();
    let read = write!(io::stderr(), "Password: ").and_then(|()| io::stdin().read_line(&mut line));
    stty("echo");
    note("");
    read.context("reading the password")?;
    Ok(Secret::new(line.trim_end_matches(['\r', '\n']).to_owned()))
}

#[derive(Debug, clap::Args)]
pub(crate) struct SignOutArgs {
    #[command(flatten)]
    access: AccessArgs,
}

impl SignOutArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let Some(session) = self.access.session_file.read()? else {
            note("not signed in");
            return Ok(());
        };
        let client = self.access.client_of_session(session)?;
        let ended = client.api().sign_out().await;
        // Also if the installation is gone, later commands must not try the session.
        self.access.session_file.remove()?;
        match ended {
            Err(error) if error.code() != Some(ErrorCode::Unauthenticated) => {
                Err(error).context("the session was removed here, but may still be valid")
            }
            Ok(()) | Err(_) => {
                note("signed out");
                Ok(())
            }
        }
    }
}
