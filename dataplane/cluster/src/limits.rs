//! What a lane allows, and how long its ends wait.

use std::time::Duration;

use tessera_shard::{Lane, MESSAGE_BYTES_MAX};

const KIB: usize = 1024;
const MIB: usize = 1024 * KIB;

/// How long opening a connection may take. It needs three round trips.
pub(crate) const CONNECT_MAX: Duration = Duration::from_secs(2);
/// How long a failed connection is not tried again. Calls fail at once meanwhile.
pub(crate) const RECONNECT_PAUSE: Duration = Duration::from_millis(100);
/// How often the deadlines of all connections are checked.
pub(crate) const CHECK_EVERY: Duration = Duration::from_millis(250);
/// A caller that hears nothing for this time, and waits for an answer, sends a ping.
pub(crate) const PING_AFTER: Duration = Duration::from_secs(1);
/// A caller that hears nothing for this time, and waits for an answer, closes the connection. A
/// machine that has lost its power closes none, and TCP alone would wait for 15 minutes.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(3);
/// A caller closes a connection that was not used for this time.
pub(crate) const IDLE_MAX: Duration = Duration::from_mins(1);
/// Whoever is called closes a connection on which nothing has arrived for this time. Longer than
/// [`IDLE_MAX`], so that only connections of dead machines end this way.
pub(crate) const ABANDONED_AFTER: Duration = Duration::from_mins(2);

/// Bytes of the one-way requests that may wait to be written. They take no room in the window.
pub(crate) const ONE_WAY_BYTES_MAX: usize = 256 * KIB;

/// The limits of a lane. They hold for both ends: a caller waits, and is cut off if it does not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LaneLimits {
    /// Calls without an answer.
    pub(crate) calls_max: usize,
    /// Bytes of their requests. One request alone may have more.
    pub(crate) bytes_max: usize,
    /// Bytes of one request or answer.
    pub(crate) body_bytes_max: usize,
    /// Calls that may wait at the caller until others are answered.
    pub(crate) waiting_max: usize,
    /// How long a call waits for its answer, if its caller does not give up earlier.
    pub(crate) deadline: Duration,
}

impl LaneLimits {
    pub(crate) const fn of(lane: Lane) -> Self {
        match lane {
            Lane::Urgent => Self {
                calls_max: 4_096,
                bytes_max: 4 * MIB,
                // A client identifier has up to 64 KiB.
                body_bytes_max: 128 * KIB,
                waiting_max: 4_096,
                deadline: Duration::from_secs(3),
            },
            Lane::Log => Self {
                calls_max: 1_024,
                bytes_max: 64 * MIB,
                body_bytes_max: MESSAGE_BYTES_MAX,
                waiting_max: 4_096,
                deadline: Duration::from_secs(5),
            },
            Lane::Messages => Self {
                calls_max: 16_384,
                bytes_max: 64 * MIB,
                body_bytes_max: MESSAGE_BYTES_MAX,
                waiting_max: 16_384,
                deadline: Duration::from_secs(3),
            },
            Lane::Bulk => Self {
                calls_max: 8,
                bytes_max: 8 * MIB,
                body_bytes_max: 8 * MIB,
                waiting_max: 1_024,
                deadline: Duration::from_secs(3),
            },
        }
    }
}
