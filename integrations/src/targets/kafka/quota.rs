//! The pause that Kafka asks of a client above its quota (KIP-219).
//!
//! A broker reads nothing from the connection meanwhile. A request that was sent anyway would time out here, be repeated, and
//! still be stored.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

const PAUSE_MAX: Duration = Duration::from_mins(5);

/// When the pause ends.
#[derive(Debug, Default)]
pub(super) struct Quota(Mutex<Option<Instant>>);

impl Quota {
    pub(super) fn note_throttle_time(&self, milliseconds: i32) {
        if let Ok(milliseconds @ 1..) = u64::try_from(milliseconds) {
            let end = Instant::now() + Duration::from_millis(milliseconds).min(PAUSE_MAX);
            let mut known = self.0.lock();
            *known = known.max(Some(end));
        }
    }

    pub(super) fn pause(&self) -> Option<Duration> {
        let end = (*self.0.lock())?;
        end.checked_duration_since(Instant::now())
    }
}
