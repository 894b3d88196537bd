//! The payloads of [large](tessera_mqtt::Message::is_large) messages, which the stores keep in parts.
//!
//! One command with 16 mebibytes would keep the log and a state file busy for a long time, and the commands of all other
//! tenants would wait. So each part is a command and a row of its own, and tenants take turns between the parts.
//!
//! ```text
//! part, part, … ─> complete ─> a message refers to it ─> no message does ─> removed, a few parts at a time
//!      └───────────────┴────────── its lease ends ─────────────────────────────┘
//! ```
//! The command that stores the message follows the parts, and has a [`PayloadRef`] in place of the payload. A payload
//! without references is kept until its lease ends. Each part renews the lease, and so does each command that names the
//! payload. So nothing is left behind if a node dies between the parts and the message.
//!
//! - [`Payloads`]: submits the parts, and reads them for a receiver. [`PayloadRows`]: what `apply` does with them.
//! - [`Excerpt`]: a range of a payload, read without the rest.
//! - [`PayloadsCheck`]: whether the rows in a backup fit together. [`PayloadSubset`]: those that some messages need.
//! - `form`: keys, values and commands.

mod apply;
mod check;
mod excerpt;
mod form;
mod service;
mod subset;
#[cfg(test)]
#[cfg(feature = "memory")]
mod tests;

pub use apply::{PayloadRows, first_payload_due};
pub use check::PayloadsCheck;
pub use excerpt::Excerpt;
pub use form::{Part, PayloadRef, is_payload_key};
pub use service::{PayloadReader, Payloads, Upload};
pub use subset::PayloadSubset;
