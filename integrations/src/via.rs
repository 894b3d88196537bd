//! Keeps messages from going round between a tenant and other brokers.
//!
//! An MQTT integration marks each message with a user property. Its value is the tenant's id, and for an inward message also
//! where it came from. A message leaves a tenant once, never comes back in, and is not sent to where it came from.
//!
//! Programs such as Node-RED copy the properties of a message into their answer. So a second property has a digest of the topic
//! and the payload, and marks count only for the message that they were given to.
//!
//! MQTT 3.1.1 cannot carry the mark, so a message that has left does come back once. It must then stay, and one broker can
//! have many names. So no message is passed from one broker on to another if either speaks 3.1.1.

use std::fmt;

use sha2::{Digest as _, Sha256};
use tessera_api_types::{IntegrationDirection, MqttTarget};
use tessera_sdk::mqtt::{Message, ServerUrl};
use tessera_tenancy::{GeneratedSecret, SecretKind, TenantId, encode_hex};

use crate::record::user_properties;

/// The name of the mark.
pub(crate) const PROPERTY: &str = "tessera-via";
/// Stands for any broker that speaks MQTT 3.1.1.
const ANY_BROKER: &str = "*";
/// How many user properties the mark and the digest are.
pub(crate) const PROPERTIES: usize = 2;
/// A payload that has crossed bridges under so many further topics is in a loop of rules that rewrite topics.
const RENAMES_MAX: u32 = 16;

/// The way that one MQTT integration takes.
#[derive(Debug)]
pub(crate) struct Via {
    tenant: String,
    broker: String,
    pub(crate) is_inward: bool,
}

impl Via {
    pub(crate) fn new(tenant: TenantId, settings: &MqttTarget) -> Self {
        Self {
            tenant: tenant.to_string(),
            broker: match settings.is_version_3() {
                true => ANY_BROKER.to_owned(),
                false => fingerprint(settings),
            },
            is_inward: settings.direction == Some(IntegrationDirection::In),
        }
    }

    pub(crate) fn mark(&self) -> String {
        match self.is_inward {
            true => format!("{} {}", self.tenant, self.broker),
            false => self.tenant.clone(),
        }
    }

    /// Whether this integration would take the message to where it has been.
    pub(crate) fn would_return(&self, message: &Message) -> bool {
        let marks = user_properties(message).filter(|(name, _)| *name == PROPERTY);
        let mut sources = marks.filter_map(|(_, mark)| mark.strip_prefix(self.tenant.as_str()));
        let has_been_there = sources.any(|source| {
            self.is_inward
                || self.broker == ANY_BROKER
                || ["", ANY_BROKER, self.broker.as_str()].contains(&source.trim_start())
        });
        has_been_there && !Digest::of(message).is_of_new_message
    }
}

/// Whether a user property is the mark or the digest.
pub(crate) fn is_mark(name: &str) -> bool {
    name == PROPERTY || name == Digest::PROPERTY
}

/// Identifies a message. Its text is `PAYLOAD TOPIC RENAMES`.
#[derive(Debug)]
pub(crate) struct Digest {
    payload: String,
    topic: String,
    renames: u32,
    /// Whether the message carries the digest of another one.
    pub(crate) is_of_new_message: bool,
}

impl Digest {
    pub(crate) const PROPERTY: &'static str = "tessera-digest";

    pub(crate) fn of(message: &Message) -> Self {
        let payload = short_hash(&message.payload);
        let topic = short_hash(message.topic.as_bytes());
        let carried = user_properties(message).filter(|(name, _)| *name == Self::PROPERTY);
        let (renames, is_of_new_message) = match carried.last().and_then(|(_, text)| parse(text)) {
            Some((former, ..)) if former != payload => (0, true),
            Some((_, former, renames)) if former != topic && renames < RENAMES_MAX => {
                (renames + 1, true)
            }
            Some((.., renames)) => (renames, false),
            // Version 0.4.0 has marked it, or nobody.
            None => (0, false),
        };
        Self {
            payload,
            topic,
            renames,
            is_of_new_message,
        }
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.payload, self.topic, self.renames)
    }
}

fn parse(digest: &str) -> Option<(&str, &str, u32)> {
    let mut parts = digest.split(' ');
    Some((parts.next()?, parts.next()?, parts.next()?.parse().ok()?))
}

fn short_hash(bytes: &[u8]) -> String {
    encode_hex(&Sha256::digest(bytes)[..8])
}

/// Names a broker without showing its address to subscribers.
fn fingerprint(settings: &MqttTarget) -> String {
    let url = settings.url.parse::<ServerUrl>();
    let address = url.map(|url| format!("{}:{}", url.host(), url.port()));
    let name = format!(
        "{} {}",
        address.unwrap_or_default(),
        tenant_there(settings).unwrap_or_default()
    );
    short_hash(name.to_lowercase().as_bytes())
}

/// The tenants of a Tessera installation are separate brokers with one address.
fn tenant_there(settings: &MqttTarget) -> Option<&str> {
    GeneratedSecret::parse(SecretKind::Device, settings.password.as_ref()?.expose()).ok()?;
    Some(settings.username.as_ref()?.split_once('.')?.0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::record::tests::message_with;

    fn via(way: &str) -> Via {
        let words: Vec<&str> = way.split(' ').collect();
        let settings = json!({"direction": words[1], "url": format!("mqtts://{}", words[2]), "version": words[3]});
        let tenant = TenantId::from_bytes([words[0].parse().unwrap(); 16]);
        Via::new(tenant, &serde_json::from_value(settings).unwrap())
    }

    #[test]
    fn a_message_goes_on_but_never_back() {
        for (first, second, is_stopped) in [
            ("1 out a 5", "1 in a 5", true),
            ("1 out a 5", "1 in b 5", true),
            ("1 out a 5", "1 out a 5", true),
            ("1 in a 5", "1 out A:8883 5", true),
            ("1 in a 5", "1 in a 5", true),
            ("1 in a 3.1.1", "1 out b 5", true),
            ("1 in a 5", "1 out b 3.1.1", true),
            ("1 in a 5", "1 out b 5", false),
            ("1 in a 5", "1 out a:8884 5", false),
            ("1 out a 5", "2 in a 5", false),
            ("1 out a 5", "2 out a 3.1.1", false),
        ] {
            assert!(!via(first).would_return(&message_with(&[])));
            let marked = message_with(&[(PROPERTY, &via(first).mark())]);
            assert_eq!(
                via(second).would_return(&marked),
                is_stopped,
                "{first}, then {second}"
            );
        }
    }
}
