//! A message on its way to a target.

use tessera_sdk::mqtt::Message;

/// A message, with what the broker knows about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Record {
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
