//! Checks the target that a request names, and fills in its defaults. No refusal repeats a secret.

use serde_json::json;
use sha2::{Digest as _, Sha256};
use tessera_api_types::{
    HttpTarget, IntegrationTarget, KafkaTarget, MqttTarget, PostgresqlTarget, Secret,
    TargetSettings,
};
use tessera_domain::{Violation, secret_url, webhook_headers};
use tessera_egress::AllowedNetworks;
use tessera_tenancy::encode_hex;
use tessera_tenancy::object::WebhookHeaders;
use url::Url;

/// Bytes of `ca_certificate`. The global bundle of Amazon RDS has about 170,000.
pub(crate) const CA_BYTES_MAX: usize = 256 * 1_024;
/// Bytes of all other members together, as JSON.
const OTHER_BYTES_MAX: usize = 64 * 1_024;
/// Bytes of `ca_certificate` up to which the audit log has its text.
const AUDITED_CA_BYTES_MAX: usize = 8_192;
/// Bytes of a URL or of a user name. Some brokers take parameters in the user name.
const TEXT_BYTES_MAX: usize = 2_048;
/// Bytes of a password, which may be a token.
const PASSWORD_BYTES_MAX: usize = 8_192;
/// Bytes of a name in PostgreSQL, which cuts longer ones off.
const IDENTIFIER_BYTES_MAX: usize = 63;
/// Bytes of a client identifier.
const CLIENT_ID_BYTES_MAX: usize = 256;
/// Bootstrap servers of Kafka.
const BROKERS_MAX: usize = 16;
/// Characters of a Kafka topic.
const KAFKA_TOPIC_LEN_MAX: usize = 249;
/// The values of `version`, the default first.
pub(crate) const MQTT_VERSIONS: [&str; 2] = ["5", "3.1.1"];

/// Returns all faults. `former` is the stored target, whose URL a redacted one stands for.
pub(crate) fn check_and_complete(
    target: &mut IntegrationTarget,
    former: Option<&IntegrationTarget>,
    networks: &AllowedNetworks,
) -> Vec<Violation> {
    let ca_bytes = ca_certificate_of(target).map_or(0, |pem| json!(pem).to_string().len());
    let bytes = json!(target).to_string().len() - ca_bytes;
    if bytes > OTHER_BYTES_MAX {
        let detail = format!(
            "must have at most {OTHER_BYTES_MAX} bytes without its `ca_certificate`, has {bytes}"
        );
        return vec![Violation::new("/target", "invalid_length", detail)];
    }
    let mut check = Check {
        kind: target.kind(),
        networks,
        faults: Vec::new(),
    };
    match (
        &mut target.http,
        &mut target.postgresql,
        &mut target.kafka,
        &mut target.mqtt,
    ) {
        (Some(http), None, None, None) => {
            check.http(http, former.and_then(|former| former.http.as_ref()));
        }
        (None, Some(postgresql), None, None) => check.postgresql(postgresql),
        (None, None, Some(kafka), None) => check.kafka(kafka),
        (None, None, None, Some(mqtt)) => check.mqtt(mqtt),
        _ => {
            let detail = "must have exactly one of `http`, `postgresql`, `kafka` and `mqtt`";
            return vec![Violation::new("/target", "one_target", detail)];
        }
    }
    check.faults
}

/// Puts a digest in place of a large bundle. Otherwise an entry of the audit log would have no room for the target at all.
pub(crate) fn abridge_for_audit(target: &mut IntegrationTarget) {
    if let Some(pem) = ca_certificate_of(target).filter(|pem| pem.len() > AUDITED_CA_BYTES_MAX) {
        let digest = encode_hex(&Sha256::digest(pem.as_bytes()));
        *pem = format!("[omitted: {} bytes with the SHA-256 {digest}]", pem.len());
    }
}

fn ca_certificate_of(target: &mut IntegrationTarget) -> Option<&mut String> {
    match (&mut target.postgresql, &mut target.kafka, &mut target.mqtt) {
        (Some(postgresql), _, _) => postgresql.ca_certificate.as_mut(),
        (_, Some(kafka), _) => kafka.ca_certificate.as_mut(),
        (_, _, Some(mqtt)) => mqtt.ca_certificate.as_mut(),
        (None, None, None) => None,
    }
}

/// Whether a secret would reach the same server as before, and be protected as well on its way.
pub(crate) fn is_same_server(one: &IntegrationTarget, other: &IntegrationTarget) -> bool {
    use TargetSettings::{Http, Kafka, Mqtt, Postgresql};
    let origin = |url: &str| Url::parse(url).map(|url| url.origin());
    match (one.settings(), other.settings()) {
        (Some(Http(a)), Some(Http(b))) => origin(&a.url) == origin(&b.url),
        (Some(Postgresql(a)), Some(Postgresql(b))) => {
            (&a.host, a.port, a.tls) == (&b.host, b.port, b.tls)
                && (&a.ca_certificate, a.verify_ca_only) == (&b.ca_certificate, b.verify_ca_only)
        }
        (Some(Kafka(a)), Some(Kafka(b))) => {
            (&a.brokers, a.tls, a.sasl_mechanism) == (&b.brokers, b.tls, b.sasl_mechanism)
                && (&a.ca_certificate, a.verify_ca_only) == (&b.ca_certificate, b.verify_ca_only)
        }
        (Some(Mqtt(a)), Some(Mqtt(b))) => {
            a.url == b.url
                && (&a.ca_certificate, a.verify_ca_only) == (&b.ca_certificate, b.verify_ca_only)
        }
        _ => false,
    }
}

struct Check<'a> {
    kind: &'static str,
    networks: &'a AllowedNetworks,
    faults: Vec<Violation>,
}

impl Check<'_> {
    fn http(&mut self, http: &mut HttpTarget, former: Option<&HttpTarget>) {
        http.format.get_or_insert_default();
        let stored = former.map(|former| former.url.as_str());
        match secret_url::given_or_kept(&self.pointer("url"), http.url.clone(), stored) {
            Ok(url) => http.url = url,
            Err(fault) => self.faults.push(fault),
        }
        match self.networks.check_url(&http.url) {
            Ok(_) => self.text("url", &http.url, TEXT_BYTES_MAX),
            Err(refused) => self.refuse("url", "url_forbidden", refused.to_string()),
        }
        let headers = http.headers.iter().flatten();
        let headers = WebhookHeaders::new(
            headers
                .map(|(name, value)| (name.clone(), value.expose().to_owned()))
                .collect(),
        );
        let checked = webhook_headers::check(&self.pointer("headers"), &headers);
        self.faults.extend(checked.err());
    }

    fn postgresql(&mut self, target: &mut PostgresqlTarget) {
        (target.port, target.tls) = (Some(target.port()), Some(target.tls()));
        target.table = Some(target.table().to_owned());
        if target.port() == 0 {
            self.refuse("port", "out_of_range", "must be from 1 to 65535, is 0");
        } else if let Err(refused) =
            self.networks
                .check_endpoint(&target.host, target.port(), target.tls())
        {
            self.refuse("host", "host_forbidden", refused.to_string());
        }
        self.text("database", &target.database, TEXT_BYTES_MAX);
        self.text("username", &target.username, TEXT_BYTES_MAX);
        self.password(target.password.as_ref());
        let (ca, tls) = (target.ca_certificate.as_deref(), target.tls());
        self.authorities(ca, &mut target.verify_ca_only, tls);
        let is_name = |part: &str| {
            (1..=IDENTIFIER_BYTES_MAX).contains(&part.len())
                && !part.contains(|c: char| c.is_control() || "\".".contains(c))
        };
        if !target.table().splitn(2, '.').all(is_name) {
            let detail = format!(
                "must be `table` or `schema.table`, each of 1 to {IDENTIFIER_BYTES_MAX} bytes and without quotes"
            );
            self.refuse("table", "invalid_name", detail);
        }
    }

    fn kafka(&mut self, kafka: &mut KafkaTarget) {
        kafka.tls = Some(kafka.tls());
        if !(1..=BROKERS_MAX).contains(&kafka.brokers.len()) {
            let detail = format!(
                "must have 1 to {BROKERS_MAX} brokers, has {}",
                kafka.brokers.len()
            );
            self.refuse("brokers", "out_of_range", detail);
        }
        for (at, broker) in kafka.brokers.iter().enumerate().take(BROKERS_MAX) {
            if let Err(refused) = self.networks.check_host_and_port(broker, kafka.tls()) {
                self.refuse(
                    &format!("brokers/{at}"),
                    "host_forbidden",
                    refused.to_string(),
                );
            }
        }
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if !(1..=KAFKA_TOPIC_LEN_MAX).contains(&kafka.topic.len())
            || !kafka.topic.bytes().all(is_allowed)
        {
            let detail =
                format!("must have 1 to {KAFKA_TOPIC_LEN_MAX} characters of A-Z a-z 0-9 . _ -");
            self.refuse("topic", "invalid_name", detail);
        }
        let (ca, tls) = (kafka.ca_certificate.as_deref(), kafka.tls());
        self.authorities(ca, &mut kafka.verify_ca_only, tls);
        let own = kafka.client_certificate.as_deref();
        self.identity(own, &mut kafka.client_key, tls);
        self.password(kafka.password.as_ref());
        if let Some(username) = &kafka.username {
            self.text("username", username, TEXT_BYTES_MAX);
            kafka.sasl_mechanism.get_or_insert_default();
        } else if kafka.sasl_mechanism.is_some() || given(kafka.password.as_ref()).is_some() {
            self.refuse(
                "username",
                "missing",
                "is required with `sasl_mechanism` or `password`",
            );
        } else {
            // The stored password goes with its user name.
            kafka.password = Some(Secret::default());
        }
    }

    fn mqtt(&mut self, mqtt: &mut MqttTarget) {
        mqtt.direction.get_or_insert_default();
        mqtt.version
            .get_or_insert_with(|| MQTT_VERSIONS[0].to_owned());
        match self.mqtt_url(&mqtt.url) {
            Ok(tls) => {
                self.text("url", &mqtt.url, TEXT_BYTES_MAX);
                let ca = mqtt.ca_certificate.as_deref();
                self.authorities(ca, &mut mqtt.verify_ca_only, tls);
                let own = mqtt.client_certificate.as_deref();
                self.identity(own, &mut mqtt.client_key, tls);
            }
            Err(detail) => self.refuse("url", "url_forbidden", detail),
        }
        if let Some(client_id) = &mqtt.client_id {
            self.text("client_id", client_id, CLIENT_ID_BYTES_MAX);
        }
        self.password(mqtt.password.as_ref());
        if let Some(username) = &mqtt.username {
            self.text("username", username, TEXT_BYTES_MAX);
        } else if given(mqtt.password.as_ref()).is_some() {
            self.refuse("username", "missing", "is required with `password`");
        } else {
            mqtt.password = Some(Secret::default());
        }
    }

    /// Returns whether the URL means TLS.
    fn mqtt_url(&self, text: &str) -> Result<bool, String> {
        let wrong_form =
            || "must have the form `mqtts://host:port` or `wss://host:port/path`".to_owned();
        let url = Url::parse(text).map_err(|_| wrong_form())?;
        if !url.username().is_empty() || url.password().is_some() {
            return Err("must not contain a login; use `username` and `password`".to_owned());
        }
        let (port, tls) = match (url.scheme(), url.path(), url.query(), url.fragment()) {
            ("mqtt", "" | "/", None, None) => (1883, false),
            ("mqtts", "" | "/", None, None) => (8883, true),
            ("ws", _, None, None) => (80, false),
            ("wss", _, None, None) => (443, true),
            _ => return Err(wrong_form()),
        };
        let host = url.host_str().ok_or_else(wrong_form)?;
        let checked = self
            .networks
            .check_endpoint(host, url.port().unwrap_or(port), tls);
        checked.map(|_| tls).map_err(|refused| refused.to_string())
    }

    fn identity(&mut self, certificate: Option<&str>, client_key: &mut Option<Secret>, tls: bool) {
        let key = given(client_key.as_ref());
        if let Some(Err(error)) = key.map(|key| tessera_pem::private_key(key.as_bytes())) {
            self.refuse("client_key", "invalid_key", error.to_string());
        }
        match (certificate, key) {
            (Some(certificate), _) => self.certificates("client_certificate", certificate, tls),
            (None, Some(_)) => self.refuse(
                "client_certificate",
                "missing",
                "is required with `client_key`",
            ),
            // The stored key goes with its certificate.
            (None, None) => *client_key = Some(Secret::default()),
        }
    }

    fn authorities(&mut self, pem: Option<&str>, verify_ca_only: &mut Option<bool>, tls: bool) {
        // False and absent are one setting, so neither counts as a change of the other.
        *verify_ca_only = verify_ca_only.filter(|only| *only);
        match pem {
            Some(pem) if pem.len() > CA_BYTES_MAX => {
                let detail = format!(
                    "must have at most {CA_BYTES_MAX} bytes, has {}; keep only the CAs that the server needs",
                    pem.len()
                );
                self.refuse("ca_certificate", "invalid_length", detail);
            }
            Some(pem) => self.certificates("ca_certificate", pem, tls),
            // Anybody can get a certificate from a public authority.
            None if verify_ca_only.is_some() => {
                let detail = "is required with `verify_ca_only`";
                self.refuse("ca_certificate", "missing", detail);
            }
            None => {}
        }
    }

    fn certificates(&mut self, member: &str, pem: &str, tls: bool) {
        let detail = if !tls {
            "can be used only with TLS".to_owned()
        } else if pem.contains("PRIVATE KEY") {
            "must not contain a private key, because this field can be read back".to_owned()
        } else if pem.contains('\0') {
            "must not contain a zero byte".to_owned()
        } else if let Err(error) = tessera_pem::certificates(pem.as_bytes()) {
            error.to_string()
        } else {
            return;
        };
        self.refuse(member, "invalid_certificate", detail);
    }

    fn password(&mut self, password: Option<&Secret>) {
        if let Some(password) = given(password) {
            self.text("password", password, PASSWORD_BYTES_MAX);
        }
    }

    fn text(&mut self, member: &str, text: &str, bytes_max: usize) {
        if !(1..=bytes_max).contains(&text.len()) {
            self.refuse(
                member,
                "invalid_length",
                format!("must have 1 to {bytes_max} bytes, has {}", text.len()),
            );
        } else if text.contains(char::is_control) {
            self.refuse(
                member,
                "invalid_character",
                "must not contain line breaks or other control characters",
            );
        }
    }

    fn refuse(&mut self, member: &str, code: &'static str, detail: impl Into<String>) {
        self.faults
            .push(Violation::new(self.pointer(member), code, detail));
    }

    fn pointer(&self, member: &str) -> String {
        format!("/target/{}/{member}", self.kind)
    }
}

/// An empty secret only removes the stored one.
fn given(secret: Option<&Secret>) -> Option<&str> {
    secret.map(Secret::expose).filter(|text| !text.is_empty())
}
