//! The configuration file of a node. Its keys are the options of `tessera node`, and there are tables for ports.

use std::fmt::{self, Display};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use anyhow::Context as _;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tessera_node::{
    CertificateFiles, ClientCertificates, IpNet, ListenOn, ListenerOptions, Role, SettingsSource,
    WebhookOptions,
};

use crate::log::LogFormat;

/// What the file may have. What it does not have is `None` or empty.
#[derive(Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct NodeFile {
    pub(crate) data_dir: Option<PathBuf>,
    pub(crate) mqtt_listen: Option<Text<SocketAddr>>,
    pub(crate) listen: Vec<Text<ListenOn>>,
    pub(crate) tls_certificate_file: Option<PathBuf>,
    pub(crate) tls_key_file: Option<PathBuf>,
    pub(crate) tls_certificate_dir: Option<PathBuf>,
    pub(crate) dev_ca_key_file: Option<PathBuf>,
    pub(crate) ask_client_certificates: Option<bool>,
    pub(crate) http_messages: Option<bool>,
    pub(crate) device_domain: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) egress_allow: Vec<Text<IpNet>>,
    pub(crate) egress_ca_file: Option<PathBuf>,
    pub(crate) admin_listen: Option<Text<SocketAddr>>,
    pub(crate) control_url: Option<String>,
    pub(crate) control_ca_file: Option<PathBuf>,
    pub(crate) push_key_file: Option<PathBuf>,
    pub(crate) server_key_file: Option<PathBuf>,
    pub(crate) init_cluster: Option<bool>,
    pub(crate) initial_ranges: Option<usize>,
    pub(crate) usage_interval_seconds: Option<u64>,
    pub(crate) cluster_listen: Option<Text<SocketAddr>>,
    pub(crate) cluster_advertise: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) join: Vec<String>,
    pub(crate) join_token_file: Option<PathBuf>,
    pub(crate) join_secret_file: Option<PathBuf>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) founders: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) roles: Vec<Role>,
    pub(crate) power_loss_protection: Option<bool>,
    pub(crate) cache_mib: Option<usize>,
    pub(crate) ephemeral: Option<bool>,
    pub(crate) zone: Option<tessera_tenancy::Zone>,
    pub(crate) dedicated_to: Option<tessera_tenancy::TenantId>,
    pub(crate) cluster_level_max: Option<u16>,
    pub(crate) exit_with_parent: Option<bool>,
    pub(crate) log: Option<String>,
    pub(crate) log_format: Option<LogFormat>,
    pub(crate) traces_url: Option<String>,
    pub(crate) traces_percent: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) tenant_settings: Option<TenantSettingsTable>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) listener: Vec<ListenerTable>,
}

/// A port for devices.
#[derive(Debug, Clone, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ListenerTable {
    pub(crate) on: Text<ListenOn>,
    /// Without any, an encrypted port has the certificate of the node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) certificates: Vec<CertificateTable>,
    #[serde(default)]
    pub(crate) client_certificates: ClientCertificatesTable,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) proxies: Vec<Text<IpNet>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) server_name: Option<tessera_tenancy::HostName>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) session_tickets: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) http_messages: Option<bool>,
}

#[derive(Debug, Clone, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct CertificateTable {
    pub(crate) certificate_file: PathBuf,
    pub(crate) key_file: PathBuf,
}

/// Whether clients are asked for a certificate: `demand` is `off`, `optional` or `required`.
#[derive(Debug, Clone, Default, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, tag = "demand", rename_all = "kebab-case")]
pub(crate) enum ClientCertificatesTable {
    #[default]
    Off,
    Optional,
    #[serde(rename_all = "kebab-case")]
    Required {
        ca_file: PathBuf,
        #[serde(default)]
        revocation_files: Vec<PathBuf>,
    },
}

/// Who gives tenants limits and settings: `from` is `control-plane`, `file` or `webhook`.
#[derive(Debug, Clone, Default, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, tag = "from", rename_all = "kebab-case")]
pub(crate) enum TenantSettingsTable {
    #[default]
    ControlPlane,
    File {
        file: PathBuf,
    },
    #[serde(rename_all = "kebab-case")]
    Webhook {
        url: String,
        secret_file: PathBuf,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        ca_file: Option<PathBuf>,
        /// How long an answer is used before the service is asked again.
        #[serde(default = "cache_seconds")]
        cache_seconds: u32,
    },
}

const fn cache_seconds() -> u32 {
    60
}

impl TenantSettingsTable {
    pub(crate) fn source(self) -> SettingsSource {
        match self {
            Self::ControlPlane => SettingsSource::ControlPlane,
            Self::File { file } => SettingsSource::File(file),
            Self::Webhook {
                url,
                secret_file,
                ca_file,
                cache_seconds,
            } => SettingsSource::Webhook(WebhookOptions {
                url,
                secret_file,
                ca_file,
                remembered_for: Duration::from_secs(cache_seconds.into()),
            }),
        }
    }
}

impl NodeFile {
    pub(crate) fn read(path: &Path) -> anyhow::Result<Self> {
        let name = path.display();
        let text = std::fs::read_to_string(path).with_context(|| format!("reading {name}"))?;
        // The error shows the line, and what is wrong with it.
        toml::from_str(&text).with_context(|| name.to_string())
    }
}

impl ListenerTable {
    pub(crate) fn options(self, of_node: &[CertificateFiles]) -> ListenerOptions {
        let own = self.certificates.into_iter().map(|files| CertificateFiles {
            chain: files.certificate_file,
            key: files.key_file,
        });
        let mut certificates: Vec<_> = own.collect();
        if certificates.is_empty() {
            certificates = of_node.to_vec();
        }
        let mut options = ListenerOptions::new(self.on.0, certificates);
        options.client_certificates = match self.client_certificates {
            ClientCertificatesTable::Off => ClientCertificates::Off,
            ClientCertificatesTable::Optional => ClientCertificates::Optional,
            ClientCertificatesTable::Required {
                ca_file: authorities,
                revocation_files: revocation_lists,
            } => ClientCertificates::Required {
                authorities,
                revocation_lists,
            },
        };
        options.http_messages = self.http_messages.unwrap_or(options.http_messages);
        options.session_tickets = self.session_tickets.unwrap_or(options.session_tickets);
        options.server_name = self.server_name.map(|name| name.to_string());
        options.proxies = self.proxies.into_iter().map(|proxy| proxy.0).collect();
        options
    }
}

/// A value that is written as a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Text<T>(pub(crate) T);

/// What may be written for a value.
pub(crate) trait Allowed: FromStr + Display {
    const ALLOWED: &'static str;
}

impl Allowed for SocketAddr {
    const ALLOWED: &'static str = "an IP address and a port, for example 127.0.0.1:1883";
}

impl Allowed for ListenOn {
    const ALLOWED: &'static str = "mqtt://, mqtts://, ws:// or wss://, then an IP address and a port, for example \
                                   mqtts://0.0.0.0:8883";
}

impl Allowed for IpNet {
    const ALLOWED: &'static str = "a range of IP addresses, for example 10.0.0.0/8";
}

/// Reads a network on the command line.
pub(crate) fn network(text: &str) -> Result<IpNet, String> {
    text.parse()
        .map_err(|_invalid| format!("expected {}", IpNet::ALLOWED))
}

impl<'de, T: Allowed> Deserialize<'de> for Text<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let value = text.parse().map(Self);
        value.map_err(|_invalid| {
            D::Error::custom(format_args!(
                "`{text}` is not allowed here: expected {}",
                T::ALLOWED
            ))
        })
    }
}

impl<T: Display> Serialize for Text<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<T: Display> Display for Text<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(text: &str) -> String {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node.toml");
        std::fs::write(&path, text).unwrap();
        format!("{:#}", NodeFile::read(&path).unwrap_err())
    }

    #[test]
    fn a_wrong_file_is_refused_with_the_line_and_what_is_allowed() {
        for (text, line, allowed) in [
            ("data-dir = \"a\"\nport = 1883", 2, "`mqtt-listen`"),
            ("admin-listen = \"localhost\"", 1, "127.0.0.1:1883"),
            ("initial-ranges = \"two\"", 1, "expected usize"),
            ("[[listener]]\non = \"mqtt:1\"", 2, "mqtts://0.0.0.0:8883"),
            (
                "[[listener]]\non = \"ws://[::]:1\"\nproxies = [\"x\"]",
                3,
                "10.0.0.0/8",
            ),
            (
                "[[listener]]\non = \"ws://[::]:1\"\ncertificate = 1",
                3,
                "`certificates`",
            ),
            ("\n[[listener]]\nproxies = []", 2, "`on`"),
            (
                "[[listener]]\non = \"ws://[::]:1\"\nclient-certificates = { demand = \"maybe\" }",
                3,
                "`optional`",
            ),
            ("tenant-settings = { from = \"database\" }", 1, "`webhook`"),
        ] {
            let error = error(text);
            assert!(error.contains("node.toml"), "{error}");
            assert!(error.contains(&format!("line {line}")), "{error}");
            assert!(error.contains(allowed), "{error}");
        }
    }
}
