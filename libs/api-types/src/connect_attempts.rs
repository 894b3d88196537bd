//! Connections of devices that were refused.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// A device could not connect. Equal attempts within a minute are one, with a count.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[schema(examples(json!({
    "first_at": "2027-01-01T00:00:00Z", "last_at": "2027-01-01T00:00:40Z", "count": 5,
    "client_id": "sensor-7", "username": "sensor-7", "address": "192.0.2.7", "cause": "wrong_password",
    "explanation": "Wrong password for `sensor-7`. Update it on the device.",
})))]
pub struct ConnectAttempt {
    /// When the first of them was refused.
    #[serde(with = "time::serde::rfc3339")]
    pub first_at: OffsetDateTime,
    /// When the last was refused.
    #[serde(with = "time::serde::rfc3339")]
    pub last_at: OffsetDateTime,
    /// How many.
    pub count: u64,
    /// The client identifier that the device sent; empty if it sent none.
    pub client_id: String,
    /// The user name that it sent; empty if it sent none.
    pub username: String,
    /// Its IP address.
    pub address: String,
    /// A name for the cause, for programs. More may be added.
    pub cause: String,
    /// What was wrong, what was expected, and what to do.
    pub explanation: String,
}

impl ConnectAttempt {
    /// One refused attempt of a device.
    #[must_use]
    pub fn new(at: OffsetDateTime, cause: String, explanation: String) -> Self {
        Self {
            first_at: at,
            last_at: at,
            count: 1,
            client_id: String::new(),
            username: String::new(),
            address: String::new(),
            cause,
            explanation,
        }
    }
}
