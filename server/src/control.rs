//! `tessera control`: reads its options and starts the control plane.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use tessera_api::options::read_integration_key;
use tessera_api::time_limits::DATABASE_LIMIT;
use tessera_api::{
    CertificateFiles, ControlOptions, MailOptions, OutboundProxy, PublicUrl, TENANT_IN_HOST,
    TlsOptions,
};
use tessera_api_types::{Endpoint, Secret};
use tessera_console::{Console, WebSocketAddress};
use tessera_node::IpNet;
use tessera_sdk::mqtt::ServerUrl;

use crate::node_file::network;
use crate::process::{ProcessArgs, notify_ready};

/// A request that reads also waits for nodes within this time, so it cannot be shorter than its default.
const DATABASE_TIMEOUT_MS_MIN: u64 =
    DATABASE_LIMIT.as_secs() * 1_000 + DATABASE_LIMIT.subsec_millis() as u64;
const DATABASE_TIMEOUT_MS_MAX: u64 = 600_000;

/// Runs a control plane.
#[derive(Debug, clap::Args)]
pub struct ControlArgs {
    /// The directory with push.key and server.key, if the options for these files are not given.
    #[arg(long, value_name = "DIR", required_unless_present_all = ["push_key_file", "server_key_file"])]
    data_dir: Option<PathBuf>,
    /// The address of the API and the console. Nodes connect to it too.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7880")]
    listen: SocketAddr,
    /// The address of the API over TLS. --listen stays open for plain HTTP: let it name a loopback address.
    #[arg(long, value_name = "ADDRESS", requires = "tls_certificate_file")]
    tls_listen: Option<SocketAddr>,
    /// The certificate for --tls-listen, followed by its intermediate certificates (PEM). Reloaded when the file changes.
    #[arg(long, value_name = "FILE", requires_all = ["tls_key_file", "tls_listen"])]
    tls_certificate_file: Option<PathBuf>,
    /// The private key of this server's certificate (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_certificate_file")]
    tls_key_file: Option<PathBuf>,
    /// The PostgreSQL database. The user must own it, because the control plane updates its schema. For TLS, add
    /// `?sslmode=verify-full&sslrootcert=FILE`.
    #[arg(long, value_name = "URL", env = "DATABASE_URL", hide_env_values = true)]
    database_url: String,
    /// How long the database may take for one request, which then gets 503. Raise it for a distant database or a busy test
    /// machine. `tessera dev` passes the variable on.
    #[arg(long, value_name = "MILLISECONDS", env = "TESSERA_DATABASE_TIMEOUT_MS", default_value_t = DATABASE_TIMEOUT_MS_MIN,
        value_parser = clap::value_parser!(u64).range(DATABASE_TIMEOUT_MS_MIN..=DATABASE_TIMEOUT_MS_MAX))]
    database_timeout_ms: u64,
    /// The key with which configuration changes are signed: 64 hexadecimal digits.
    #[arg(long, value_name = "FILE")]
    push_key_file: Option<PathBuf>,
    /// The key with which secrets are hashed: 64 hexadecimal digits.
    #[arg(long, value_name = "FILE")]
    server_key_file: Option<PathBuf>,
    /// The key of the workers that run integrations: 64 hexadecimal digits. Default: integration.key in --data-dir, if it
    /// exists. Without a key, no worker is accepted.
    #[arg(long, value_name = "FILE")]
    integration_key_file: Option<PathBuf>,
    /// The file with the API key of a platform administrator. Created if it does not exist.
    #[arg(long, value_name = "FILE")]
    bootstrap_platform_key_file: Option<PathBuf>,
    /// A broker URL to show to tenants, such as `mqtts://{tenant}.mqtt.example.com:8883`, where `{tenant}` stands for the
    /// tenant's slug. Repeatable. It opens no port.
    #[arg(long, value_name = "URL", value_parser = endpoint)]
    device_url: Vec<Endpoint>,
    /// Allow webhooks and JWKS URLs in this private network, such as 10.1.0.0/16, on any port. Every tenant can then have
    /// requests sent there. Repeatable. The nodes need the same list.
    #[arg(long, value_name = "NETWORK", value_parser = network)]
    egress_allow: Vec<IpNet>,
    /// Public URL of the API and the console, such as `https://cloud.example.com`. Without it, nobody can sign in, and only
    /// API keys work.
    #[arg(long, value_name = "URL")]
    public_url: Option<PublicUrl>,
    /// The network of a proxy in front of the API, such as 10.2.0.0/24. Only these proxies are trusted to pass on a
    /// client's IP address, in X-Forwarded-For or by the PROXY protocol. Repeatable.
    #[arg(long, value_name = "NETWORK", value_parser = network)]
    trusted_proxy: Vec<IpNet>,
    /// The outbound HTTP proxy through which identity providers are reached: `http://HOST:PORT`. With `USER:PASSWORD@`
    /// before the host, use the variable, so that the process list does not show the password.
    #[arg(
        long,
        value_name = "URL",
        env = "TESSERA_SIGN_IN_PROXY",
        hide_env_values = true
    )]
    sign_in_proxy: Option<String>,
    /// SMTP server for outgoing email: `smtps://USER:PASSWORD@HOST`, or with STARTTLS
    /// `smtp://USER:PASSWORD@HOST?tls=required`. Use the variable, so that the process list does not show the password.
    #[arg(
        long,
        value_name = "URL",
        env = "TESSERA_SMTP_URL",
        hide_env_values = true
    )]
    smtp_url: Option<String>,
    /// Sender address for email, such as `cloud@example.com`. Default: `tessera@` and the host of --public-url.
    #[arg(long, value_name = "ADDRESS")]
    mail_from: Option<String>,
    #[command(flatten)]
    process: ProcessArgs,
}

impl ControlArgs {
    /// Serves until a signal ends the process. `version` is that of the program.
    pub async fn run(self, version: &'static str) -> anyhow::Result<()> {
        let (_traces, shutdown) = self.process.begin("tessera-control", version)?;
        let usual = self
            .data_dir
            .as_ref()
            .map(|folder| folder.join("integration.key"));
        let integration_key_file = self
            .integration_key_file
            .or_else(|| usual.filter(|file| file.exists()));
        // Without the folder, both files are named.
        let data_dir = self.data_dir.unwrap_or_default();
        let key_file =
            |named: Option<PathBuf>, usual| named.unwrap_or_else(|| data_dir.join(usual));
        let certificate = self.tls_certificate_file.zip(self.tls_key_file);
        let tls = self.tls_listen.zip(certificate);
        let mail = self.smtp_url.map(|url| MailOptions {
            smtp_url: Secret::new(url),
            from: self
                .mail_from
                .unwrap_or_else(|| default_sender(self.public_url.as_ref())),
        });
        // clap would repeat a wrong value, with its password.
        let proxy = self
            .sign_in_proxy
            .as_deref()
            .map(str::parse::<OutboundProxy>);
        let websockets: Vec<_> = self.device_url.iter().filter_map(websocket).collect();
        let console = Console::new(&websockets);
        let options = ControlOptions {
            listen: self.listen,
            tls: tls.map(|(listen, (chain, key))| TlsOptions {
                listen,
                certificate: CertificateFiles { chain, key },
            }),
            database_url: self.database_url,
            database_limit: Duration::from_millis(self.database_timeout_ms),
            sign_in_proxy: proxy.transpose().context("--sign-in-proxy")?,
            push_key_file: key_file(self.push_key_file, "push.key"),
            server_key_file: key_file(self.server_key_file, "server.key"),
            integration_key: integration_key_file
                .as_deref()
                .map(read_integration_key)
                .transpose()?,
            bootstrap_platform_key_file: self.bootstrap_platform_key_file,
            endpoints: self.device_url,
            public_url: self.public_url,
            trusted_proxies: self.trusted_proxy,
            mail,
            allowed_networks: self.egress_allow.into_iter().collect(),
        };
        let add_console = Box::new(|api| console.in_front_of(api));
        tessera_api::run(options, add_console, notify_ready, Box::pin(shutdown)).await
    }
}

fn websocket(endpoint: &Endpoint) -> Option<WebSocketAddress> {
    endpoint.url.starts_with("ws").then(|| WebSocketAddress {
        has_tls: endpoint.url.starts_with("wss"),
        host: endpoint.host.clone(),
        port: endpoint.port,
    })
}

fn default_sender(public_url: Option<&PublicUrl>) -> String {
    let domain = public_url.and_then(PublicUrl::domain);
    format!("tessera@{}", domain.as_deref().unwrap_or("localhost"))
}

fn endpoint(text: &str) -> anyhow::Result<Endpoint> {
    let url: ServerUrl = text.parse()?;
    let variables = url.host().matches(TENANT_IN_HOST).count();
    ensure!(
        text.matches(['{', '}']).count() == 2 * variables,
        "only the host may have a variable, and only {TENANT_IN_HOST}"
    );
    let (scheme, host) = (url.carrier().scheme().to_owned(), url.host().to_owned());
    let http_url = scheme
        .strip_prefix("ws")
        .map(|tls| match host.contains(':') {
            true => format!("http{tls}://[{host}]:{}", url.port()),
            false => format!("http{tls}://{host}:{}", url.port()),
        });
    let mut endpoint = Endpoint::new(url.to_string(), scheme, host, url.port());
    endpoint.http_url = http_url;
    Ok(endpoint)
}

#[cfg(test)]
mod tests {
    use clap::Args as _;

    use super::*;

    #[test]
    fn the_folder_is_needed_only_for_a_key_file_that_is_not_named() {
        for (options, is_accepted) in [
            ("--push-key-file p --server-key-file s", true),
            ("--data-dir d --push-key-file p", true),
            ("--push-key-file p", false),
            ("--server-key-file s", false),
        ] {
            let command = ControlArgs::augment_args(clap::Command::new("control"));
            let line = format!("control --database-url u {options}");
            let parsed = command.try_get_matches_from(line.split(' '));
            assert_eq!(parsed.is_ok(), is_accepted, "{options}");
        }
    }

    #[test]
    fn the_default_sender_has_the_domain_of_the_public_url() {
        for (url, sender) in [
            (
                "https://cloud.example.com:8443",
                "tessera@cloud.example.com",
            ),
            ("http://127.0.0.1:7880", "tessera@localhost"),
        ] {
            assert_eq!(default_sender(Some(&url.parse().unwrap())), sender);
        }
    }

    #[test]
    fn the_host_of_a_device_url_may_name_the_tenant() {
        for (text, url) in [
            (
                "mqtts://{tenant}.example.com",
                "mqtts://{tenant}.example.com:8883",
            ),
            (
                "wss://{tenant}.example.com",
                "wss://{tenant}.example.com:443/mqtt",
            ),
            ("mqtt://[::1]:1", "mqtt://[::1]:1"),
        ] {
            assert_eq!(endpoint(text).unwrap().url, url);
        }
        for (text, http_url) in [
            (
                "wss://{tenant}.example.com:443/mqtt",
                Some("https://{tenant}.example.com:443"),
            ),
            ("ws://[::1]:8083", Some("http://[::1]:8083")),
            ("mqtts://example.com", None),
        ] {
            assert_eq!(endpoint(text).unwrap().http_url.as_deref(), http_url);
        }
        for text in [
            "mqtts://{slug}.example.com",
            "wss://example.com/{tenant}",
            "https://example.com",
        ] {
            assert!(endpoint(text).is_err(), "{text}");
        }
    }
}
