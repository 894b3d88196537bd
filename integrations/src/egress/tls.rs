//! The TLS options in the settings of each kind of target.

use tessera_api_types::{KafkaTarget, MqttTarget, PostgresqlTarget, Secret};
use tessera_egress::TlsOptions;

pub(crate) fn of_postgresql(settings: &PostgresqlTarget) -> TlsOptions<'_> {
    TlsOptions {
        ca_certificate: settings.ca_certificate.as_deref(),
        verify_ca_only: settings.verify_ca_only == Some(true),
        identity: None,
    }
}

pub(crate) fn of_kafka(settings: &KafkaTarget) -> TlsOptions<'_> {
    let key = settings.client_key.as_ref().map(Secret::expose);
    TlsOptions {
        ca_certificate: settings.ca_certificate.as_deref(),
        verify_ca_only: settings.verify_ca_only == Some(true),
        identity: settings.client_certificate.as_deref().zip(key),
    }
}

pub(crate) fn of_mqtt(settings: &MqttTarget) -> TlsOptions<'_> {
    let key = settings.client_key.as_ref().map(Secret::expose);
    TlsOptions {
        ca_certificate: settings.ca_certificate.as_deref(),
        verify_ca_only: settings.verify_ca_only == Some(true),
        identity: settings.client_certificate.as_deref().zip(key),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn each_kind_of_target_passes_its_choices_on() {
        let all = json!({"host": "h", "database": "d", "username": "u", "brokers": [], "topic": "t", "url": "u",
            "ca_certificate": "ca", "verify_ca_only": true, "client_certificate": "own", "client_key": "key"});
        let postgresql = from_value(all.clone()).unwrap();
        let (kafka, mqtt) = (from_value(all.clone()).unwrap(), from_value(all).unwrap());
        for (options, identity) in [
            (of_postgresql(&postgresql), None),
            (of_kafka(&kafka), Some(("own", "key"))),
            (of_mqtt(&mqtt), Some(("own", "key"))),
        ] {
            assert!(options.verify_ca_only);
            assert_eq!(options.ca_certificate, Some("ca"));
            assert_eq!(options.identity, identity);
        }
    }
}
