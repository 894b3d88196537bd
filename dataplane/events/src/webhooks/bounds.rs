//! How much waits for webhooks, and for how long.

use std::time::Duration;

/// Bytes of events that wait for the webhooks of one tenant.
pub const BYTES_MAX: usize = 256 * 1_024;

/// Bytes of events that wait for all webhooks of a node. Above this, no webhook gets more than
/// [`CROWDED_BYTES_MAX`]: then those that answer go on, and those that do not hold no more.
pub const ALL_BYTES_MAX: usize = 64 * 1_024 * 1_024;

/// See [`ALL_BYTES_MAX`].
pub const CROWDED_BYTES_MAX: usize = 16 * 1_024;

/// Events in one request.
pub const BATCH_EVENTS_MAX: usize = 100;

/// How long the first event waits for others that go with it.
pub const BATCH_WAIT: Duration = Duration::from_millis(100);

/// How often a batch from the queue in memory is sent. Then it is dropped: one that the service cannot read must not hold up all others.
pub const ATTEMPTS_MAX: u32 = 12;

/// Pause after a failed attempt, before the service is given longer rests.
pub const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// A batch from the event log is never given up. Its pauses begin with [`RETRY_PAUSE`], and double up to this.
pub const LOG_PAUSE_MAX: Duration = Duration::from_secs(5 * 60);

/// The attempts of a webhook that has had no request for so long may be forgotten. It may have been deleted.
pub const HISTORY_KEPT: Duration = Duration::from_secs(24 * 60 * 60);

/// A webhook without events for so long needs no task.
pub const IDLE_MAX: Duration = Duration::from_secs(60);

/// The longest pause that a receiver can ask for with `Retry-After`. It is also the pause after the status 410.
pub const REQUESTED_PAUSE_MAX: Duration = Duration::from_secs(60 * 60);

/// How often a sender checks whether such a pause has ended early.
pub const PAUSE_CHECK: Duration = Duration::from_secs(1);

/// How long a test event may take. The control plane waits only ten seconds for the node.
pub const TEST_TIME_MAX: Duration = Duration::from_secs(8);

/// Bytes of a request's body that are remembered.
pub const REQUEST_BYTES_KEPT: usize = 4 * 1_024;

/// Bytes of a response's body that are remembered.
pub const RESPONSE_BYTES_KEPT: usize = 1_024;

/// Attempts whose bodies are remembered. The webhooks of a node share them equally, but each keeps its newest.
pub const EXCHANGES_KEPT: usize = 4_096;
