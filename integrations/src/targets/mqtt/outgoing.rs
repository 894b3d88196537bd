//! What a message looks like when a bridge passes it on.

use tessera_api_types::MqttTarget;
use tessera_sdk::mqtt::{ForwardedProperties, ForwardedProperty, Message, Qos};
use tessera_tenancy::TenantId;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::failure::{Cause, Failure};
use crate::record::{Record, USER_PROPERTIES_MAX};
use crate::via::{self, Digest, Via};

const ID: &str = "tessera-id";
const TIME: &str = "tessera-time";
const CLIENT_ID: &str = "tessera-client-id";
const USERNAME: &str = "tessera-username";

pub(super) struct Outgoing {
    mark: String,
    is_outward: bool,
    has_properties: bool,
}

impl Outgoing {
    pub(super) fn new(tenant: TenantId, settings: &MqttTarget) -> Self {
        let via = Via::new(tenant, settings);
        Self {
            mark: via.mark(),
            is_outward: !via.is_inward,
            has_properties: via.is_inward || !settings.is_version_3(),
        }
    }

    pub(super) fn message(&self, record: &Record, can_retain: bool) -> Result<Message, Failure> {
        let mut message = record.message.clone();
        // Only an acknowledgement shows that the broker has taken it. QoS 2 would not prevent the duplicates after a failure, and many
        // brokers lack it.
        message.qos = Qos::AtLeastOnce;
        message.retain &= can_retain;
        (message.properties, message.expiry_seconds) = match self.has_properties {
            true => (self.properties(record)?, message.expiry_seconds),
            false => (ForwardedProperties::EMPTY, None),
        };
        Ok(message)
    }

    /// The publisher's properties, the mark, and for the other broker what ours knows about the message.
    fn properties(&self, record: &Record) -> Result<ForwardedProperties, Failure> {
        let digest = Digest::of(&record.message);
        // A new message may have copied the properties of the one that it answers. Ours would be wrong for it.
        let is_outdated = |name: &str| match digest.is_of_new_message {
            true => via::is_mark(name) || [ID, TIME, CLIENT_ID, USERNAME].contains(&name),
            false => name == Digest::PROPERTY,
        };
        let kept = || {
            record.message.properties.iter().filter(
                |property| !matches!(property, ForwardedProperty::User(name, _) if is_outdated(name)),
            )
        };
        let used = kept().filter(|property| matches!(property, ForwardedProperty::User(..)));
        let room = USER_PROPERTIES_MAX.saturating_sub(used.count());
        if room == 0 {
            let summary = format!(
                "a message needs fewer than {USER_PROPERTIES_MAX} user properties to pass between brokers"
            );
            return Err(Failure::new(Cause::Content, summary));
        }
        let time = self.is_outward.then(|| rfc_3339(record.time_ms)).flatten();
        let digest_text = digest.to_string();
        let added = [
            (via::PROPERTY, Some(self.mark.as_str())),
            (Digest::PROPERTY, Some(digest_text.as_str())),
            (ID, self.is_outward.then_some(record.id.as_str())),
            (TIME, time.as_deref()),
            (CLIENT_ID, record.client_id.as_deref()),
            (USERNAME, record.username.as_deref()),
        ];
        let added = added
            .into_iter()
            .filter_map(|(name, value)| Some(ForwardedProperty::User(name, value?)));
        ForwardedProperties::from_properties(kept().chain(added.take(room))).map_err(|error| {
            let summary = format!("a message's properties cannot be sent: {error}");
            Failure::new(Cause::Content, summary)
        })
    }
}

fn rfc_3339(time_ms: u64) -> Option<String> {
    let time = OffsetDateTime::from_unix_timestamp_nanos(i128::from(time_ms) * 1_000_000);
    time.ok()?.format(&Rfc3339).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::record::tests::message_with;
    use crate::record::user_properties;

    /// Passes a message over a bridge of one tenant. `None`: it is taken for a loop.
    fn cross(direction: &str, message: Message) -> Option<Message> {
        let settings = json!({"url": "mqtts://old", "direction": direction});
        let settings: MqttTarget = serde_json::from_value(settings).unwrap();
        let tenant = TenantId::from_bytes([1; 16]);
        let is_loop = Via::new(tenant, &settings).would_return(&message);
        let record = Record::unstamped(&crate::record::tests::origin(), message);
        (!is_loop).then(|| {
            Outgoing::new(tenant, &settings)
                .message(&record, true)
                .unwrap()
        })
    }

    #[test]
    fn an_answer_with_the_properties_of_its_request_is_no_loop() {
        let mut message = message_with(&[("unit", "bar")]);
        for (round, direction) in ["in", "out"].into_iter().cycle().take(300).enumerate() {
            message.payload = round.to_string().into();
            message = cross(direction, message).unwrap();
            assert!(user_properties(&message).count() <= 5, "{message:?}");
            assert_eq!(cross("in", message.clone()), None);
            assert_eq!(cross("out", message.clone()), None);
        }
    }

    #[test]
    fn a_loop_that_changes_the_topic_ends() {
        let mut message = Some(message_with(&[]));
        let directions = ["in", "out"].into_iter().cycle().take(100).enumerate();
        let crossings = directions.take_while(|(round, direction)| {
            message = message.take().and_then(|mut renamed| {
                renamed.topic = round.to_string().as_str().try_into().unwrap();
                cross(direction, renamed)
            });
            message.is_some()
        });
        assert_eq!(crossings.count(), 17);
    }
}
