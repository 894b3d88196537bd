//! A retained message of an inner connection that depends on the former one (protocols/messages.md, Conditional writes).
//!
//! Other messages go to the store and to their receivers at once. This one is stored first, so that a write which loses reaches nobody.

use tessera_mqtt::{ForwardedProperties, ForwardedProperty, Message, Qos};
use tessera_retain::Version;

use super::ReceivedPublish;
use crate::connection::session::completions::PendingPublish;
use crate::connection::{End, Serving, Step};
use crate::publish::route::{Publication, retain_if};
use crate::stream::http_login::IF_VERSION_PROPERTY;
use crate::tenant::retained_in_flight::RetainedPublish;

/// Takes [`IF_VERSION_PROPERTY`] out of a message, and gives the message the `QoS` in it. `None`: it has none.
pub(super) fn take_expected_version(message: &mut Message) -> Option<Version> {
    let version_in = |property: &ForwardedProperty<'_>| {
        let ForwardedProperty::User(IF_VERSION_PROPERTY, value) = property else {
            return None;
        };
        let (version, qos) = value.split_once(' ')?;
        let qos = Qos::try_from(qos.parse::<u8>().ok()?).ok()?;
        Some((Version(version.parse().ok()?), qos))
    };
    let (version, qos) = message.properties.iter().find_map(|one| version_in(&one))?;
    let others = message
        .properties
        .iter()
        .filter(|one| version_in(one).is_none());
    message.properties = ForwardedProperties::from_properties(others).unwrap_or_default();
    message.qos = qos;
    Some(version)
}

impl Serving {
    /// Stores the message if its topic has this version, and then hands it to its receivers. Returns the step that follows.
    pub(crate) async fn publish_if(
        &mut self,
        received: ReceivedPublish,
        version: Version,
    ) -> Result<Option<Box<Step>>, End> {
        let (state, tenant) = (self.state.clone(), self.session.tenant.clone());
        let (message, since) = (&received.publish.message, self.now);
        let in_flight = RetainedPublish::begin(&tenant.retained_in_flight, message);
        let (Some(ticket), Some(in_flight)) = (received.publish.ticket, in_flight) else {
            return Ok(None);
        };
        let publication = Publication {
            message: message.clone(),
            expires_at: received.expires_at,
            writer: self.session.device.identity.principal,
            origin: None,
            refusable: true,
        };
        let storing = retain_if(&state, &tenant, (&publication, in_flight), version);
        let stored = self.write_during(storing).await;
        self.now = state.clock.now();
        if stored.is_err() {
            let pending = PendingPublish {
                ticket,
                waiting_bytes: 0,
                since,
            };
            return self.complete_stored(pending, stored).map(|()| None);
        }
        self.session.charges.add_copies(message.body_bytes(), 0, 1);
        let large = self.fan_out_with(received, None, None)?;
        Ok(large.map(|large| Box::new(Step::FanOut(large))))
    }
}
