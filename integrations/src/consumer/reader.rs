//! Makes records of the messages that the target must get.

use std::sync::Arc;

use tessera_sdk::mqtt::{ForwardedProperties, ForwardedProperty, Message};

use super::Job;
use super::recent::Recent;
use crate::metrics::Outcome;
use crate::record::{Origin, Record, USER_PROPERTIES_MAX};
use crate::via::{self, Via};

pub(super) struct Reader {
    pub(super) origin: Arc<Origin>,
    is_inward: bool,
    via: Option<Via>,
    /// An outward integration that leads back to its own tenant is known by this, also in MQTT 3.1.1.
    outward_client_id: Option<String>,
}

impl Reader {
    pub(super) fn new(job: &Job<'_>) -> Self {
        let assignment = job.assignment;
        let mqtt = assignment.target.mqtt.as_ref();
        let other = job.other_broker().filter(|broker| broker.is_version_3());
        Self {
            origin: Origin::of(assignment),
            is_inward: assignment.target.is_inward(),
            via: mqtt.map(|settings| Via::new(assignment.tenant, settings)),
            // A device may have the same client identifier as one that the tenant has entered.
            outward_client_id: other
                .filter(|_| mqtt.is_some_and(|settings| settings.client_id.is_none()))
                .map(|broker| broker.client_id),
        }
    }

    pub(super) fn record(&self, message: Message, recent: &Recent) -> Result<Record, Outcome> {
        let mut record = match self.is_inward {
            true => Record::unstamped(&self.origin, message),
            false => Record::stamped(&self.origin, message),
        };
        if recent.is_repeated(&record.id) {
            return Err(Outcome::Repeated);
        }
        let is_own = record.client_id.is_some() && record.client_id == self.outward_client_id;
        let returns = |via: &Via| via.would_return(&record.message);
        if is_own || self.via.as_ref().is_some_and(returns) {
            return Err(Outcome::Looped);
        }
        if self.is_inward {
            remove_unacceptable_properties(&mut record.message);
        }
        Ok(record)
    }
}

/// Other brokers pass on properties that ours refuses, even in a dead letter. The message is worth more than they are.
fn remove_unacceptable_properties(message: &mut Message) {
    let fits_format = message.payload_fits_format();
    let mut user_properties = 0;
    let kept = message.properties.iter().filter(|property| match property {
        ForwardedProperty::PayloadFormat(_) => fits_format,
        ForwardedProperty::CorrelationData(_) => true,
        ForwardedProperty::ContentType(text) | ForwardedProperty::ResponseTopic(text) => {
            is_acceptable(text)
        }
        ForwardedProperty::User(name, value) => {
            user_properties += usize::from(!via::is_mark(name));
            let has_room = user_properties + via::PROPERTIES <= USER_PROPERTIES_MAX;
            (has_room || via::is_mark(name)) && is_acceptable(name) && is_acceptable(value)
        }
    });
    message.properties = ForwardedProperties::from_properties(kept).unwrap_or_default();
}

/// MQTT 5, 1.5.4, disallows control characters and non-characters.
fn is_acceptable(text: &str) -> bool {
    let is_non_character = |code: u32| matches!(code, 0xFDD0..=0xFDEF) || code & 0xFFFE == 0xFFFE;
    !text.contains(|character: char| character.is_control() || is_non_character(character.into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::tests::message_with;

    #[test]
    fn only_the_properties_that_our_broker_refuses_are_removed() {
        let mut odd = message_with(&[("a", "\n"), ("unit", "°C"), ("\u{1ffff}", "b")]);
        remove_unacceptable_properties(&mut odd);
        assert_eq!(odd, message_with(&[("unit", "°C")]));

        let mut many = message_with(&[("a", "b"); 200]);
        remove_unacceptable_properties(&mut many);
        assert_eq!(many, message_with(&[("a", "b"); 126]));
    }
}
