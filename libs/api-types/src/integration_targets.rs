//! The systems with which integrations exchange messages.
//!
//! Requests and responses share these types. A response has no secret, and every default filled in but that of
//! `verify_ca_only`: a control plane before 0.5.0 refuses that field, so what was read could not be written back.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::secret::Secret;

/// The system at the other end of an integration. It has exactly one field, which cannot be exchanged for another.
///
/// Secrets are write-only. One that is omitted is kept, unless the server or the way to verify it has changed: then it
/// must be given again. An empty one is removed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IntegrationTarget {
    /// A web service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub http: Option<HttpTarget>,
    /// A table in PostgreSQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub postgresql: Option<PostgresqlTarget>,
    /// A Kafka topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub kafka: Option<KafkaTarget>,
    /// Another MQTT broker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub mqtt: Option<MqttTarget>,
}

/// The one field of an [`IntegrationTarget`].
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub enum TargetSettings<'a> {
    Http(&'a HttpTarget),
    Postgresql(&'a PostgresqlTarget),
    Kafka(&'a KafkaTarget),
    Mqtt(&'a MqttTarget),
}

impl IntegrationTarget {
    /// Its field. `None` if it has none, or several.
    #[doc(hidden)]
    pub fn settings(&self) -> Option<TargetSettings<'_>> {
        match (&self.http, &self.postgresql, &self.kafka, &self.mqtt) {
            (Some(http), None, None, None) => Some(TargetSettings::Http(http)),
            (None, Some(postgresql), None, None) => Some(TargetSettings::Postgresql(postgresql)),
            (None, None, Some(kafka), None) => Some(TargetSettings::Kafka(kafka)),
            (None, None, None, Some(mqtt)) => Some(TargetSettings::Mqtt(mqtt)),
            _ => None,
        }
    }

    /// The name of its field, such as `http`. `unknown` if it has none that this version knows.
    pub fn kind(&self) -> &'static str {
        match self.settings() {
            Some(TargetSettings::Http(_)) => "http",
            Some(TargetSettings::Postgresql(_)) => "postgresql",
            Some(TargetSettings::Kafka(_)) => "kafka",
            Some(TargetSettings::Mqtt(_)) => "mqtt",
            None => "unknown",
        }
    }

    /// Whether messages come from the target into the tenant.
    pub fn is_inward(&self) -> bool {
        self.mqtt.as_ref().and_then(|mqtt| mqtt.direction) == Some(IntegrationDirection::In)
    }
}

/// A web service that gets messages in signed POST requests.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HttpTarget {
    /// Its URL: `https://…`. A caller who may not change the integration gets `[redacted]` in place of the path and the
    /// query. Writing that form back keeps the URL.
    pub url: String,
    /// How many messages a request has; `batch` if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub format: Option<HttpFormat>,
    /// Headers for each request, such as `Authorization`: at most 16, with 8,192 bytes together. Write-only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headers: Option<BTreeMap<String, Secret>>,
}

/// Leaves out the URL, whose path may be a secret.
impl fmt::Debug for HttpTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpTarget")
            .field("format", &self.format)
            .field("headers", &self.headers)
            .finish_non_exhaustive()
    }
}

/// The body of a request to an HTTP target. `batch` has several messages in `messages`. `single` is one message.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HttpFormat {
    /// Several messages.
    #[default]
    Batch,
    /// One message.
    Single,
}

/// A table in PostgreSQL that gets a row for each message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PostgresqlTarget {
    /// The host name or IP address of the server.
    pub host: String,
    /// Its port; 5432 if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 65535)]
    pub port: Option<u16>,
    /// The name of the database.
    pub database: String,
    /// The role that inserts the rows.
    pub username: String,
    /// Its password. Write-only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<Secret>,
    /// `table` or `schema.table`, in their exact letter case and without quotes; `mqtt_messages` if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<String>,
    /// Whether to use TLS and verify the server's certificate; true if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<bool>,
    /// The CA certificates that verify the server, in PEM form: at most 262,144 bytes. Needed only for a private CA. A
    /// server whose own certificate is among them is accepted under any name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_certificate: Option<String>,
    /// Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca` does.
    /// Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it is true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verify_ca_only: Option<bool>,
}

impl PostgresqlTarget {
    /// The port, or its default.
    pub fn port(&self) -> u16 {
        self.port.unwrap_or(5432)
    }

    /// The table, or its default.
    pub fn table(&self) -> &str {
        self.table.as_deref().unwrap_or("mqtt_messages")
    }

    /// Whether TLS is used.
    pub fn tls(&self) -> bool {
        self.tls.unwrap_or(true)
    }

    /// The table as an SQL identifier.
    pub fn quoted_table(&self) -> String {
        let quoted = |part: &str| format!("\"{}\"", part.replace('"', "\"\""));
        let parts: Vec<String> = self.table().splitn(2, '.').map(quoted).collect();
        parts.join(".")
    }

    /// The statement that creates the table.
    pub fn create_table_sql(&self) -> String {
        let columns = [
            "id text primary key",
            "time timestamptz not null",
            "topic text not null",
            "qos smallint not null",
            "retain boolean not null",
            "client_id text",
            "username text",
            "payload bytea not null",
            "payload_json jsonb",
            "properties jsonb",
            "tenant text",
            "tenant_id text",
        ];
        format!(
            "create table {} (\n  {}\n);",
            self.quoted_table(),
            columns.join(",\n  ")
        )
    }
}

/// A Kafka topic that gets a record for each message, with the MQTT topic as its key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct KafkaTarget {
    /// 1 to 16 bootstrap servers, each as `host:port`.
    #[schema(min_items = 1, max_items = 16)]
    pub brokers: Vec<String>,
    /// The Kafka topic. It must exist.
    pub topic: String,
    /// Whether to use TLS and verify the brokers' certificates; true if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<bool>,
    /// The CA certificates that verify the brokers, in PEM form: at most 262,144 bytes. Needed only for a private CA. A
    /// server whose own certificate is among them is accepted under any name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_certificate: Option<String>,
    /// Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca` does.
    /// Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it is true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verify_ca_only: Option<bool>,
    /// How to log in; `plain` if it is absent and there is a username.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sasl_mechanism: Option<SaslMechanism>,
    /// The SASL username.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The SASL password. Write-only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<Secret>,
    /// A client certificate with its chain, in PEM form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_certificate: Option<String>,
    /// Its private key, in PEM form. Write-only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_key: Option<Secret>,
}

impl KafkaTarget {
    /// Whether TLS is used.
    pub fn tls(&self) -> bool {
        self.tls.unwrap_or(true)
    }
}

/// How an integration logs in to Kafka.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SaslMechanism {
    /// `PLAIN`
    #[default]
    Plain,
    /// `SCRAM-SHA-256`
    #[serde(rename = "scram_sha_256")]
    ScramSha256,
    /// `SCRAM-SHA-512`
    #[serde(rename = "scram_sha_512")]
    ScramSha512,
}

/// Another MQTT broker, which gets the tenant's messages or supplies them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MqttTarget {
    /// Its URL: `mqtts://host:port`.
    pub url: String,
    /// Which way messages go; `out` if it is absent. It cannot be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub direction: Option<IntegrationDirection>,
    /// The version of MQTT: `5` or `3.1.1`; `5` if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The client ID at that broker; a generated one if it is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// The username at that broker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// Its password. Write-only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<Secret>,
    /// The CA certificates that verify the broker, in PEM form: at most 262,144 bytes. Needed only for a private CA. A
    /// server whose own certificate is among them is accepted under any name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_certificate: Option<String>,
    /// Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca` does.
    /// Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it is true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verify_ca_only: Option<bool>,
    /// A client certificate with its chain, in PEM form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_certificate: Option<String>,
    /// Its private key, in PEM form. Write-only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_key: Option<Secret>,
}

impl MqttTarget {
    /// Whether the broker is spoken to in MQTT 3.1.1.
    pub fn is_version_3(&self) -> bool {
        self.version.as_deref() == Some("3.1.1")
    }
}

/// Which way an integration moves messages: `out` to its target, or `in` from it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum IntegrationDirection {
    /// From the tenant to the target.
    #[default]
    Out,
    /// From the target into the tenant.
    In,
}
