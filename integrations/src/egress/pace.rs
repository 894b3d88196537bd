//! Slows down requests to hosts that have not asked for them, so that no tenant can flood a stranger.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// What one tenant may send to one such host through one worker, with all its integrations together.
pub(crate) const REQUESTS_PER_SECOND: u32 = 5;
const BYTES_PER_SECOND: u32 = 1_000_000;

/// The longest wait for a turn. Together with the request, it must fit into the time of one write.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(10);

/// For each tenant and host, when the next request may begin. Times that have passed are removed.
#[derive(Debug, Default)]
pub(crate) struct Pace(Mutex<HashMap<(String, String), Instant>>);

impl Pace {
    /// Reserves the time at which a request may begin. `None`: that would be more than [`WAIT_MAX`] from now.
    pub(crate) fn reserve(
        &self,
        tenant: &str,
        host: &str,
        bytes: usize,
        now: Instant,
    ) -> Option<Instant> {
        let second = Duration::from_secs(1);
        let for_bytes = second * u32::try_from(bytes).unwrap_or(u32::MAX) / BYTES_PER_SECOND;
        let key = (tenant.to_owned(), host.trim_end_matches('.').to_owned());
        let mut turns = self.0.lock();
        turns.retain(|_, next| *next > now);
        let next = turns.entry(key).or_insert(now);
        let turn = *next;
        if turn > now + WAIT_MAX {
            return None;
        }
        *next += for_bytes.max(second / REQUESTS_PER_SECOND);
        Some(turn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_and_bytes_are_paced_for_each_tenant_and_host() {
        let (pace, now) = (Pace::default(), Instant::now());
        let wait_ms =
            |tenant, host, bytes| Some((pace.reserve(tenant, host, bytes, now)? - now).as_millis());
        assert_eq!(wait_ms("acme", "a.example", 1), Some(0));
        assert_eq!(wait_ms("acme", "a.example.", 2_000_000), Some(200));
        assert_eq!(wait_ms("acme", "a.example", 9_000_000), Some(2_200));
        assert_eq!(wait_ms("acme", "a.example", 1), None);
        assert_eq!(wait_ms("acme", "b.example", 1), Some(0));
        assert_eq!(wait_ms("other", "a.example", 1), Some(0));
        pace.reserve("acme", "c.example", 1, now + WAIT_MAX * 2);
        assert_eq!(pace.0.lock().len(), 1);
    }
}
