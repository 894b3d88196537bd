//! The options of each kind of target.

use std::path::PathBuf;

use anyhow::ensure;
use serde_json::{Value, json};
use tessera_api_types::Secret;

use crate::commands::login_args::secret_in;
use crate::commands::webhook::HeaderArgs;
use crate::exit::WrongArgument;
use crate::input::read_text;
use crate::trust::certificates_in;

/// What the options say about a target. It has secrets, and therefore no `Debug`.
pub(super) struct TargetChange {
    pub(super) kind: &'static str,
    /// All members of the target, as the API names them. Those that were not given are null.
    pub(super) members: Value,
    /// The members that it must have in the end, each with its option.
    pub(super) required: &'static [(&'static str, &'static str)],
}

#[derive(Debug, clap::Args)]
#[command(mut_arg("lines", |header| header.env("TESSERA_TARGET_HEADER")))]
pub(super) struct HttpArgs {
    /// The URL of the service: https://…
    #[arg(long)]
    url: Option<String>,
    /// Whether a request has several messages, or one. Default: batch.
    #[arg(long, value_parser = ["batch", "single"])]
    format: Option<String>,
    #[command(flatten)]
    headers: HeaderArgs,
}

#[derive(Debug, clap::Args)]
pub(super) struct PostgresqlArgs {
    /// The host name or IP address of the server.
    #[arg(long)]
    host: Option<String>,
    /// Its port. Default: 5432.
    #[arg(long)]
    port: Option<u16>,
    /// The name of the database.
    #[arg(long)]
    database: Option<String>,
    /// TABLE or SCHEMA.TABLE. Default: `mqtt_messages`.
    #[arg(long)]
    table: Option<String>,
    #[command(flatten)]
    login: TargetLogin,
    #[command(flatten)]
    encryption: Encryption,
}

#[derive(Debug, clap::Args)]
pub(super) struct KafkaArgs {
    /// A bootstrap server. Repeatable.
    #[arg(long = "broker", value_name = "HOST:PORT", value_delimiter = ',')]
    brokers: Option<Vec<String>>,
    /// The Kafka topic. It must exist.
    #[arg(long)]
    topic: Option<String>,
    /// How to log in. Default with a username: plain.
    #[arg(long, value_name = "NAME", value_parser = ["plain", "scram_sha_256", "scram_sha_512"])]
    sasl_mechanism: Option<String>,
    #[command(flatten)]
    login: TargetLogin,
    #[command(flatten)]
    identity: Identity,
    #[command(flatten)]
    encryption: Encryption,
}

#[derive(Debug, clap::Args)]
pub(super) struct MqttArgs {
    /// The URL of the other broker: `mqtts://HOST:PORT`.
    #[arg(long)]
    url: Option<String>,
    /// Whether messages go out to that broker, or come in from it. Default: out.
    #[arg(long, value_parser = ["out", "in"])]
    direction: Option<String>,
    /// The version of MQTT. Default: 5.
    #[arg(long, value_name = "VERSION", value_parser = ["5", "3.1.1"])]
    mqtt_version: Option<String>,
    /// The client ID at that broker. Default: a generated one.
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    #[command(flatten)]
    login: TargetLogin,
    #[command(flatten)]
    identity: Identity,
}

#[derive(Debug, clap::Args)]
struct Identity {
    /// A client certificate with its chain (PEM).
    #[arg(long, value_name = "FILE")]
    client_certificate: Option<PathBuf>,
    /// Its private key (PEM). `-` reads standard input.
    #[arg(long, value_name = "FILE")]
    client_key: Option<PathBuf>,
}

#[derive(Debug, clap::Args)]
struct TargetLogin {
    /// The username at the target.
    #[arg(long)]
    username: Option<String>,
    /// A file with the password in its first line. `-` reads standard input. It wins over --password.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// The password. Prefer the variable or a file: other users of this machine can read arguments.
    #[arg(long, env = "TESSERA_TARGET_PASSWORD", hide_env_values = true)]
    password: Option<String>,
    /// The CA certificates that verify the target (PEM), or its own certificate. Needed only for a private CA.
    #[arg(long, value_name = "FILE")]
    ca_certificate: Option<PathBuf>,
    /// Accept any certificate that this CA has signed, without checking its name, like sslmode=verify-ca.
    #[arg(long)]
    verify_ca_only: bool,
}

#[derive(Debug, clap::Args)]
struct Encryption {
    /// Connect without TLS. This works only in networks that the operator has allowed.
    #[arg(long)]
    no_tls: bool,
    /// Connect with TLS, as a new integration does by default.
    #[arg(long, conflicts_with = "no_tls")]
    tls: bool,
}

impl HttpArgs {
    pub(super) fn change(&self) -> anyhow::Result<TargetChange> {
        Ok(TargetChange {
            kind: "http",
            members: json!({"url": self.url, "format": self.format, "headers": self.headers.read()?}),
            required: &[("url", "--url")],
        })
    }
}

impl PostgresqlArgs {
    pub(super) fn change(&self) -> anyhow::Result<TargetChange> {
        Ok(TargetChange {
            kind: "postgresql",
            members: self.login.added_to(json!({
                "host": self.host,
                "port": self.port,
                "database": self.database,
                "table": self.table,
                "tls": self.encryption.choice(),
            }))?,
            required: &[
                ("host", "--host"),
                ("database", "--database"),
                ("username", "--username"),
            ],
        })
    }
}

impl KafkaArgs {
    pub(super) fn change(&self) -> anyhow::Result<TargetChange> {
        Ok(TargetChange {
            kind: "kafka",
            members: self.login.added_to(self.identity.added_to(json!({
                "brokers": self.brokers,
                "topic": self.topic,
                "sasl_mechanism": self.sasl_mechanism,
                "tls": self.encryption.choice(),
            }))?)?,
            required: &[("brokers", "--broker"), ("topic", "--topic")],
        })
    }
}

impl MqttArgs {
    pub(super) fn change(&self) -> anyhow::Result<TargetChange> {
        Ok(TargetChange {
            kind: "mqtt",
            members: self.login.added_to(self.identity.added_to(json!({
                "url": self.url,
                "direction": self.direction,
                "version": self.mqtt_version,
                "client_id": self.client_id,
            }))?)?,
            required: &[("url", "--url")],
        })
    }
}

impl Identity {
    fn added_to(&self, mut members: Value) -> anyhow::Result<Value> {
        let certificate = self.client_certificate.as_deref().map(certificates_in);
        let key = self.client_key.as_deref().map(read_text).transpose()?;
        refuse_empty("client-key", key.as_deref())?;
        members["client_certificate"] = json!(certificate.transpose()?);
        members["client_key"] = json!(key);
        Ok(members)
    }
}

impl TargetLogin {
    fn added_to(&self, mut members: Value) -> anyhow::Result<Value> {
        let of_file = self.password_file.as_deref().map(secret_in).transpose()?;
        let password = of_file
            .as_ref()
            .map(Secret::expose)
            .or(self.password.as_deref());
        refuse_empty("password", password)?;
        let authorities = self.ca_certificate.as_deref().map(certificates_in);
        members["username"] = json!(self.username);
        members["password"] = json!(password);
        members["ca_certificate"] = json!(authorities.transpose()?);
        members["verify_ca_only"] = json!(self.verify_ca_only.then_some(true));
        Ok(members)
    }
}

impl Encryption {
    fn choice(&self) -> Option<bool> {
        (self.tls || self.no_tls).then_some(self.tls)
    }
}

/// A pipe whose first command has failed gives an empty secret, which would remove the stored one.
fn refuse_empty(setting: &str, secret: Option<&str>) -> anyhow::Result<()> {
    ensure!(
        secret != Some(""),
        WrongArgument(format!(
            "the {setting} is empty: to remove it, use --unset {setting}"
        ))
    );
    Ok(())
}
