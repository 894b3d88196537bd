//! The server and the login that `pub`, `sub` and `doctor` use.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use clap::ArgGroup;
use tessera_sdk::mqtt::{ConnectOptions, Connected, ProtocolVersion, Qos, ServerUrl, connect};

use crate::access::ContextArgs;
use crate::input::read_text;
use crate::trust::{TrustArgs, warn_of_plain_text};
use tessera_api_types::context::Context;

/// The standard port of MQTT.
const PORT: u16 = 1883;

/// Options that these commands share.
#[derive(Debug, clap::Args)]
#[command(group = ArgGroup::new("secret").args(["password", "password_file"]).multiple(true))]
pub(crate) struct MqttArgs {
    #[command(flatten)]
    context: ContextArgs,
    #[command(flatten)]
    trust: TrustArgs,
    /// A tenant in the context file. Default: the first one.
    #[arg(long, value_name = "SLUG")]
    tenant: Option<String>,
    /// A credential of this tenant in the context file. Default: the first one.
    #[arg(long = "as", value_name = "USER")]
    login: Option<String>,
    /// Broker URL, instead of --host and --port: mqtts://HOST:PORT for TLS, ws:// or wss:// for WebSocket, mqtt:// for
    /// plain TCP.
    #[arg(long)]
    url: Option<ServerUrl>,
    /// Broker host, for plain TCP. Default: from the context file.
    #[arg(long, env = "TESSERA_MQTT_HOST")]
    host: Option<String>,
    /// Broker port. Default with --host: 1883.
    #[arg(long, env = "TESSERA_MQTT_PORT", requires = "host")]
    port: Option<u16>,
    /// Username: TENANT.USER.
    #[arg(short = 'u', long, env = "TESSERA_MQTT_USERNAME", requires = "secret")]
    username: Option<String>,
    /// Password, such as the credential's secret (tsd_…).
    #[arg(
        short = 'P',
        long,
        env = "TESSERA_MQTT_PASSWORD",
        hide_env_values = true
    )]
    password: Option<String>,
    /// Read the password from a file. Overrides --password.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// Client certificate, followed by its intermediates (PEM).
    #[arg(long, value_name = "FILE", requires = "key_file")]
    certificate_file: Option<PathBuf>,
    /// Private key of the client certificate (PEM).
    #[arg(long, value_name = "FILE", requires = "certificate_file")]
    key_file: Option<PathBuf>,
    /// Client ID. Default: assigned by the broker.
    #[arg(short = 'i', long, value_name = "ID")]
    client_id: Option<String>,
    /// MQTT version.
    #[arg(short = 'V', long = "mqtt", value_enum, default_value_t)]
    version: Version,
    /// Quality of service (QoS).
    #[arg(short = 'q', long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(0..=2))]
    qos: u8,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
enum Version {
    #[value(name = "3.1")]
    V31,
    #[value(name = "3.1.1")]
    V311,
    #[default]
    #[value(name = "5")]
    V5,
}

/// The server and the login for a connection.
#[derive(PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) server: ServerUrl,
    /// User name and password. `None`: only the certificate says who the client is.
    pub(crate) login: Option<(String, String)>,
    /// The only authorities to trust (PEM). `None`: those of the system.
    pub(crate) authorities: Option<Vec<u8>>,
}

impl MqttArgs {
    pub(crate) fn qos(&self) -> Qos {
        // The parser accepts only 0 to 2, so the fallback is never used.
        Qos::try_from(self.qos).unwrap_or(Qos::ExactlyOnce)
    }

    /// Connects. `adjust` can change the options before that.
    pub(crate) async fn connect(
        &self,
        adjust: impl FnOnce(ConnectOptions) -> ConnectOptions,
    ) -> anyhow::Result<Connected> {
        let target = self.target(self.context.read()?.as_ref())?;
        if !target.server.carrier().is_encrypted() {
            warn_of_plain_text(target.server.host(), "the password", "mqtts:// or wss://");
        }
        let connected = connect(adjust(self.options(&target)?)).await;
        connected.with_context(|| match &target.login {
            Some((username, _)) => format!("connecting as {username}"),
            None => "connecting with a certificate".to_owned(),
        })
    }

    /// The options for a connection to `target`.
    pub(crate) fn options(&self, target: &Target) -> anyhow::Result<ConnectOptions> {
        let version = match self.version {
            Version::V31 => ProtocolVersion::V31,
            Version::V311 => ProtocolVersion::V311,
            Version::V5 => ProtocolVersion::V5,
        };
        let mut options = ConnectOptions::to(target.server.clone()).version(version);
        if let Some((username, password)) = &target.login {
            options = options.login(username, password);
        }
        if let Some(authorities) = &target.authorities {
            options = options.ca_certificate(authorities);
        }
        if let (Some(chain), Some(key)) = (&self.certificate_file, &self.key_file) {
            options = options.client_certificate(read(chain)?, read(key)?);
        }
        if let Some(client_id) = self.client_id.clone().or_else(|| self.required_client_id()) {
            options = options.client_id(client_id);
        }
        Ok(options)
    }

    /// The context file that these options name, or the one of this folder.
    pub(crate) fn context(&self) -> anyhow::Result<Option<Context>> {
        self.context.read()
    }

    /// The options that the API needs too.
    pub(crate) fn context_and_trust(&self) -> (ContextArgs, TrustArgs) {
        (self.context.clone(), self.trust.clone())
    }

    /// The tenant that an option names.
    pub(crate) fn tenant(&self) -> Option<&str> {
        self.tenant.as_deref()
    }

    /// Removes the client identifier from these options.
    pub(crate) const fn take_client_id(&mut self) -> Option<String> {
        self.client_id.take()
    }

    /// Whether an option names the server.
    pub(crate) const fn names_server(&self) -> bool {
        self.url.is_some() || self.host.is_some()
    }

    /// MQTT 3.1 requires a client identifier: there the server cannot assign one.
    fn required_client_id(&self) -> Option<String> {
        (self.version == Version::V31).then(|| format!("tessera-{}", std::process::id()))
    }

    pub(crate) fn target(&self, context: Option<&Context>) -> anyhow::Result<Target> {
        let server = match (&self.url, &self.host, context) {
            (Some(url), _, _) => url.clone(),
            (None, Some(host), _) => ServerUrl::tcp(host.clone(), self.port.unwrap_or(PORT)),
            (None, None, Some(context)) => {
                ServerUrl::tcp(context.mqtt_host.clone(), context.mqtt_port)
            }
            (None, None, None) => bail!(
                "no broker is configured: start one with `tessera dev`, or give --url, --username and \
                 --password-file"
            ),
        };
        let password = match &self.password_file {
            Some(path) => Some(read_password(path)?),
            None => self.password.clone(),
        };
        let login = match (&self.username, password, context) {
            (Some(username), Some(password), _) => Some((username.clone(), password)),
            _ if self.certificate_file.is_some() => None,
            (_, _, Some(context)) => Some(self.login_of(context)?),
            (_, _, None) => bail!("give --username and --password-file"),
        };
        Ok(Target {
            authorities: match server.carrier().is_encrypted() {
                true => self.trust.authorities(server.host(), context)?,
                false => None,
            },
            server,
            login,
        })
    }

    /// Like [`target`](Self::target), but over TLS if only the context file names the server.
    pub(crate) fn target_over_tls(&self, context: Option<&Context>) -> anyhow::Result<Target> {
        let mut target = self.target(context)?;
        let ports = context.and_then(|context| context.other_ports.as_ref());
        if let (false, Some(ports)) = (self.names_server(), ports) {
            let url = format!("mqtts://{}:{}", target.server.host(), ports.mqtts_port);
            target.server = url.parse()?;
            target.authorities = self.trust.authorities(target.server.host(), context)?;
        }
        Ok(target)
    }

    fn login_of(&self, context: &Context) -> anyhow::Result<(String, String)> {
        // A full user name begins with the slug of its tenant.
        let named = self.login.as_deref().and_then(|name| name.split_once('.'));
        let slug = self
            .tenant
            .as_deref()
            .or_else(|| named.map(|(tenant, _)| tenant));
        let known = slug.and_then(|slug| context.tenant(Some(slug)));
        let tenant = match (known, self.tenant.as_deref()) {
            (Some(tenant), _) => tenant,
            (None, Some(slug)) => bail!(
                "the context file has no tenant {slug}: give --username and --password (create them with \
                 `tessera credential create {slug} NAME`)"
            ),
            (None, None) => context
                .tenant(None)
                .context("the context file has no tenant")?,
        };
        let login = tenant.login(self.login.as_deref()).with_context(|| {
            let name = self.login.as_deref().unwrap_or("any");
            format!(
                "the context file has no credential {name} of tenant {}",
                tenant.slug
            )
        })?;
        Ok((login.username.clone(), login.password.expose().to_owned()))
    }
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("reading {}", path.display()))
}

/// The password in a file. The end of its line does not belong to it.
fn read_password(path: &Path) -> anyhow::Result<String> {
    let text = read_text(path)?;
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser as _;

    #[derive(clap::Parser)]
    struct Line {
        #[command(flatten)]
        mqtt: MqttArgs,
    }

    fn target(line: &str) -> anyhow::Result<Target> {
        let words = std::iter::once("x").chain(line.split_whitespace());
        Line::try_parse_from(words)?
            .mqtt
            .target(Some(&tessera_api_types::context::example()))
    }

    #[test]
    fn the_first_login_of_the_context_is_the_default() {
        for (line, username) in [
            ("", "demo.device-1"),
            ("--as device-2", "demo.device-2"),
            ("--as demo.device-2", "demo.device-2"),
            ("--tenant tiny", "tiny.device-1"),
            ("--as tiny.device-1", "tiny.device-1"),
        ] {
            let target = target(line).unwrap();
            assert_eq!(target.login.unwrap().0, username, "{line}");
            assert_eq!(target.server.to_string(), "mqtt://127.0.0.1:1883");
        }
        for unknown in [
            "--tenant none",
            "--as nobody",
            "--tenant tiny --as device-2",
        ] {
            assert!(target(unknown).is_err(), "{unknown}");
        }
    }

    #[test]
    fn options_can_name_any_server() {
        let named = target("--host broker --port 2000 -u acme.x -P tsd_x").unwrap();
        assert_eq!(named.server.to_string(), "mqtt://broker:2000");
        let login = Some(("acme.x".to_owned(), "tsd_x".to_owned()));
        assert_eq!(named.login, login);
        assert!(target("-u acme.x").is_err(), "without a password");
    }

    #[test]
    fn a_password_can_come_from_a_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("password");
        std::fs::write(&path, "tsd_x \n").unwrap();
        let line = format!(
            "--url mqtts://broker -u acme.x --password-file {}",
            path.display()
        );
        let named = target(&line).unwrap();
        assert_eq!(named.server.to_string(), "mqtts://broker:8883");
        let login = Some(("acme.x".to_owned(), "tsd_x ".to_owned()));
        assert_eq!(named.login, login);
        let error = target("-u acme.x --password-file none/x").err().unwrap();
        assert!(format!("{error:#}").contains("reading none/x"));
    }
}
