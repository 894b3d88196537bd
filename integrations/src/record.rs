//! A message on its way to a target.

use std::sync::Arc;

use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{ForwardedProperties, ForwardedProperty, Message, Qos};
use tessera_tenancy::integration::Stamp;

use crate::system::{now_ms, random};

/// User properties that a node accepts in one message.
pub(crate) const USER_PROPERTIES_MAX: usize = 128;

/// What all records of one consumer have in common.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    pub(crate) tenant_slug: String,
    pub(crate) tenant_id: String,
    /// Whether the integration is a copy of a template's, so that other tenants write to the same place.
    pub(crate) is_copy: bool,
    /// Makes the ids of two integrations differ.
    id_prefix: String,
}

impl Origin {
    pub(crate) fn of(assignment: &Assignment) -> Arc<Self> {
        Arc::new(Self {
            tenant_slug: assignment.tenant_slug.clone(),
            tenant_id: assignment.tenant.to_string(),
            is_copy: assignment.is_copy(),
            id_prefix: format!("{}-", assignment.integration),
        })
    }
}

/// A message, with what the broker knows about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) origin: Arc<Origin>,
    /// The same each time that the message is delivered.
    pub(crate) id: String,
    /// When the broker received it, in milliseconds since 1970.
    pub(crate) time_ms: u64,
    /// The publisher's client identifier.
    pub(crate) client_id: Option<String>,
    /// The publisher's user name.
    pub(crate) username: Option<String>,
    pub(crate) message: Message,
}

impl Record {
    /// Takes the broker's stamp off a message.
    pub(crate) fn stamped(origin: &Arc<Origin>, mut message: Message) -> Self {
        let Some(stamp) = take_stamp(&mut message) else {
            return Self::unstamped(origin, message);
        };
        if stamp.was_qos_0() {
            message.qos = Qos::AtMostOnce;
        }
        Self {
            origin: Arc::clone(origin),
            id: [origin.id_prefix.as_str(), &stamp.id].concat(),
            time_ms: stamp.time_ms,
            client_id: stamp.client_id,
            username: stamp.username,
            message,
        }
    }

    /// For a message of another broker, which gets a new id at each delivery.
    pub(crate) fn unstamped(origin: &Arc<Origin>, message: Message) -> Self {
        let time_ms = now_ms();
        Self {
            origin: Arc::clone(origin),
            id: format!("{}{time_ms:x}-{:x}", origin.id_prefix, random()),
            time_ms,
            client_id: None,
            username: None,
            message,
        }
    }
}

pub(crate) fn take_stamp(message: &mut Message) -> Option<Stamp> {
    take_last_property(message, Stamp::PROPERTY, |text| text.parse().ok())
}

/// Removes and reads the last property, if it has this name. An earlier one of that name is the publisher's, and stays.
pub(crate) fn take_last_property<T>(
    message: &mut Message,
    name: &str,
    parse: impl FnOnce(&str) -> Option<T>,
) -> Option<T> {
    let (others, ForwardedProperty::User(found, text)) =
        message.properties.iter().enumerate().last()?
    else {
        return None;
    };
    let value = (found == name).then(|| parse(text))??;
    message.properties = match others {
        0 => ForwardedProperties::EMPTY,
        _ => ForwardedProperties::from_properties(message.properties.iter().take(others)).ok()?,
    };
    Some(value)
}

/// The names and values of a message's user properties.
pub(crate) fn user_properties(message: &Message) -> impl Iterator<Item = (&str, &str)> {
    message.properties.iter().filter_map(|property| {
        let ForwardedProperty::User(name, value) = property else {
            return None;
        };
        Some((name, value))
    })
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn origin() -> Arc<Origin> {
        Arc::new(Origin {
            tenant_slug: "acme".to_owned(),
            tenant_id: "ten_1".to_owned(),
            is_copy: false,
            id_prefix: "x-".to_owned(),
        })
    }

    pub(crate) fn message_with(properties: &[(&str, &str)]) -> Message {
        let mut message = Message::new("a/b".try_into().unwrap(), "21.5");
        let properties = properties
            .iter()
            .map(|(name, value)| ForwardedProperty::User(name, value));
        message.properties = ForwardedProperties::from_properties(properties).unwrap();
        message
    }

    #[test]
    fn only_the_last_stamp_is_the_brokers() {
        let forged = (Stamp::PROPERTY, "9 9 3 evephone");
        let message = message_with(&[forged, (Stamp::PROPERTY, "1f-2 7 3 annpump")]);
        let expected = Record {
            origin: origin(),
            id: "x-1f-2".to_owned(),
            time_ms: 7,
            client_id: Some("pump".to_owned()),
            username: Some("ann".to_owned()),
            message: message_with(&[forged]),
        };
        assert_eq!(Record::stamped(&origin(), message), expected);
    }
}
