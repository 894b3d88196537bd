//! What both planes know of webhooks: their secrets, headers and formats, and the types of events.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// The types of events that nodes send, and that a webhook can choose from.
pub const EVENT_TYPES: [&str; 20] = [
    "tessera.client.connected.v1",
    "tessera.client.disconnected.v1",
    "tessera.connection.refused.v1",
    "tessera.session.begun.v1",
    "tessera.session.ended.v1",
    "tessera.session.expiring.v1",
    "tessera.session.expired.v1",
    "tessera.subscription.refused.v1",
    "tessera.publish.refused.v1",
    "tessera.limit.reached.v1",
    "tessera.limit.usage.v1",
    "tessera.spend.reached.v1",
    "tessera.integration.failing.v1",
    "tessera.integration.dropping.v1",
    "tessera.integration.recovered.v1",
    "tessera.messages.received.v1",
    "tessera.messages.retained.v1",
    "tessera.messages.delivered.v1",
    "tessera.messages.dropped.v1",
    DROPPED_EVENT_TYPE,
];

/// Those of them that the event log has.
pub const LOG_EVENT_TYPES: [&str; 11] = [
    "tessera.client.connected.v1",
    "tessera.client.disconnected.v1",
    "tessera.session.begun.v1",
    "tessera.session.ended.v1",
    "tessera.session.expiring.v1",
    "tessera.session.expired.v1",
    "tessera.limit.usage.v1",
    "tessera.spend.reached.v1",
    "tessera.integration.failing.v1",
    "tessera.integration.dropping.v1",
    "tessera.integration.recovered.v1",
];

/// The type of the event that says that others are gone.
pub const DROPPED_EVENT_TYPE: &str = "tessera.events.dropped.v1";

/// How many events a request to an event webhook has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookFormat {
    /// A list of events.
    #[default]
    Batch,
    /// One event.
    Single,
}

impl WebhookFormat {
    /// Whether it is the default, which is not stored.
    pub const fn is_batch(&self) -> bool {
        matches!(self, Self::Batch)
    }
}

/// The headers that a tenant adds to the requests to its webhook. Their values are secrets, which `Debug` does not show.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct WebhookHeaders(BTreeMap<String, String>);

impl WebhookHeaders {
    /// Takes values by name.
    pub const fn new(values: BTreeMap<String, String>) -> Self {
        Self(values)
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Their names, which may be shown.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Their names and values, only for a request to the webhook.
    pub fn expose(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()))
    }
}

impl fmt::Debug for WebhookHeaders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

/// The key that requests to a webhook are signed with: `whsec_` and Base64 (standardwebhooks.com). After a rotation it
/// also holds the former key, so that the receiver has time to change. Nodes need both in plain text. `Debug` shows
/// neither.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct WebhookSecret(Keys);

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, deny_unknown_fields)]
enum Keys {
    One(String),
    /// Only upgraded nodes can read this form.
    Overlapping {
        current: String,
        former: String,
        /// In Unix seconds.
        former_expires_at: u64,
    },
}

impl WebhookSecret {
    /// The secret that this text is.
    pub const fn new(text: String) -> Self {
        Self(Keys::One(text))
    }

    /// The same secret, with the current key of `former` signing beside it until `expires_at`, in Unix seconds.
    #[must_use]
    pub fn overlapping(&self, former: &Self, expires_at: u64) -> Self {
        Self(Keys::Overlapping {
            current: self.expose().to_owned(),
            former: former.expose().to_owned(),
            former_expires_at: expires_at,
        })
    }

    /// The same secret without its former key.
    #[must_use]
    pub fn without_former(&self) -> Self {
        Self::new(self.expose().to_owned())
    }

    /// The whole text of the current key. Shown to its owner once, never logged.
    pub fn expose(&self) -> &str {
        let (Keys::One(current) | Keys::Overlapping { current, .. }) = &self.0;
        current
    }

    /// The keys that sign a request at `now`, in Unix seconds. The current one comes first.
    pub fn signing_keys(&self, now: u64) -> impl Iterator<Item = &str> {
        let former = self.former(now).map(|(key, _)| key);
        std::iter::once(self.expose()).chain(former)
    }

    /// When the former key expires, if it still signs at `now`. Both are in Unix seconds.
    pub fn former_expires_at(&self, now: u64) -> Option<u64> {
        self.former(now).map(|(_, expires_at)| expires_at)
    }

    fn former(&self, now: u64) -> Option<(&str, u64)> {
        match &self.0 {
            Keys::One(_) => None,
            Keys::Overlapping {
                former,
                former_expires_at,
                ..
            } => (now < *former_expires_at).then_some((former.as_str(), *former_expires_at)),
        }
    }
}

impl fmt::Debug for WebhookSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WebhookSecret(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn rotated() -> WebhookSecret {
        let former = WebhookSecret::new("whsec_AA".into());
        WebhookSecret::new("whsec_BB".into()).overlapping(&former, 100)
    }

    #[test]
    fn the_former_key_signs_until_it_expires() {
        let secret = rotated();
        let keys = |now| secret.signing_keys(now).collect::<Vec<_>>();
        assert_eq!(keys(99), ["whsec_BB", "whsec_AA"]);
        assert_eq!(keys(100), ["whsec_BB"]);
    }

    #[test]
    fn the_stored_and_pushed_forms_are_golden() {
        let both = json!({"current": "whsec_BB", "former": "whsec_AA", "former_expires_at": 100});
        for (secret, form) in [
            (rotated(), both),
            (rotated().without_former(), json!("whsec_BB")),
        ] {
            assert_eq!(serde_json::to_value(&secret).unwrap(), form);
            assert_eq!(
                serde_json::from_value::<WebhookSecret>(form).unwrap(),
                secret
            );
        }
    }

    #[test]
    fn a_webhook_secret_is_not_shown() {
        assert_eq!(format!("{:?}", rotated()), "WebhookSecret(…)");
    }
}
