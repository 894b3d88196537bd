//! What another policy would do to this connection. The same checks judge it as judge a real change.

use tessera_mqtt::FilterSpec;
use tessera_tenancy::diagnosis::{PreviewEffect, PreviewExample};
use tessera_tenancy::{Action, Policy, WideSubscriptions};

use super::Session;
use crate::diagnostics::records::shortened;

/// An effect, with the action and the topic that the policy would not allow.
type Conflict = (PreviewEffect, Action, String);

impl Session {
    /// The gravest effect of this policy. `None`: nothing would change, as far as the connection can tell.
    pub(crate) async fn preview(&mut self, policy: Policy) -> Option<PreviewExample> {
        let present = std::mem::replace(&mut self.device.policy, policy);
        let conflict = self.gravest_conflict().await;
        self.device.policy = present;
        let (effect, action, topic) = conflict?;
        Some(PreviewExample {
            client_id: shortened(self.outbox.client().as_str()),
            username: self.device.identity.username.to_string(),
            effect,
            action,
            topic: Some(shortened(&topic)),
        })
    }

    async fn gravest_conflict(&mut self) -> Option<Conflict> {
        let wide = self.wide_subscriptions();
        if let Some(filter) = self.first_denied(wide).await {
            return Some(conflict_of(PreviewEffect::Disconnected, &filter));
        }
        let is_filtered = wide == WideSubscriptions::Filter || self.keeps_denied_subscriptions;
        match self.denied_publish() {
            None if is_filtered => {
                let filter = self.first_not_wholly_allowed().await?;
                Some(conflict_of(PreviewEffect::Filtered, &filter))
            }
            conflict => conflict,
        }
    }

    /// The client's last topic, if it is allowed now and would not be then.
    fn denied_publish(&self) -> Option<Conflict> {
        let last = self.publish_decision.as_deref()?;
        let is_newly_denied = last.is_allowed && !self.may(last.action, &last.topic);
        let topic = String::from_utf8_lossy(&last.topic);
        is_newly_denied.then(|| (PreviewEffect::Refused, last.action, topic.into_owned()))
    }
}

fn conflict_of(effect: PreviewEffect, filter: &FilterSpec) -> Conflict {
    let action = match filter.is_shared() {
        true => Action::SubscribeShared,
        false => Action::Subscribe,
    };
    (effect, action, filter.to_string())
}
