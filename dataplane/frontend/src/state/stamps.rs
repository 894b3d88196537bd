//! Makes the stamps of messages for integrations (protocols/messages.md, Integrations).

use std::sync::atomic::{AtomicU32, Ordering};

use tessera_mqtt::{ClientId, Message};
use tessera_tenancy::integration::Stamp;
use tessera_tenancy::{DeviceUsername, is_http_client};

/// Gives out the ids of one process. They depend on nothing that is stored, so a restore repeats none.
#[derive(Debug)]
pub(crate) struct Stamper {
    /// Tells this process from all others.
    random: u64,
    count: AtomicU32,
}

/// What stamps say about a publisher. The default stands for the server.
#[derive(Debug, Default)]
pub(crate) struct PublisherNames {
    username: Option<String>,
    client_id: Option<String>,
}

impl Stamper {
    pub(crate) const fn new(random: u64) -> Self {
        Self {
            random,
            count: AtomicU32::new(0),
        }
    }

    /// The text of a new stamp. Its id begins with the time, so that an index of a target grows at its end.
    /// `is_queued_qos0`: the message has QoS 0, and is delivered at QoS 1.
    pub(crate) fn stamp(
        &self,
        time_ms: u64,
        names: &PublisherNames,
        is_queued_qos0: bool,
    ) -> String {
        let suffix = if is_queued_qos0 {
            Stamp::QOS_0_SUFFIX
        } else {
            ""
        };
        let count = self.count.fetch_add(1, Ordering::Relaxed);
        let stamp = Stamp {
            id: format!("{time_ms:011x}-{:016x}-{count:08x}{suffix}", self.random),
            time_ms,
            username: names.username.clone(),
            client_id: names.client_id.clone(),
        };
        stamp.to_string()
    }
}

impl PublisherNames {
    /// The identifier of an inner connection is left out: the device has not chosen it.
    pub(crate) fn new(username: Option<&DeviceUsername>, client: &ClientId) -> Self {
        let is_inner = is_http_client(client.as_bytes());
        Self {
            username: username.map(|name| sendable(name.as_str())),
            client_id: (!is_inner).then(|| sendable(client.as_str())),
        }
    }
}

/// A receiver may close its connection at a control character or a non-character (MQTT 5, 1.5.4).
fn sendable(name: &str) -> String {
    let is_disallowed = |c: char| {
        c.is_control() || matches!(c, '\u{fdd0}'..='\u{fdef}') || u32::from(c) & 0xFFFE == 0xFFFE
    };
    name.replace(is_disallowed, "\u{fffd}")
}

/// Adds a stamp after the message's own properties, so that nothing which a publisher sends can be taken for it.
pub(crate) fn add_stamp(message: &mut Message, stamp: &str) {
    // A stamp is always a valid string of MQTT: its names are short, and have no NUL.
    if let Ok(properties) = message
        .properties
        .with_user_property(Stamp::PROPERTY, stamp)
    {
        message.properties = properties;
    }
}
