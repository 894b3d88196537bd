//! Fits batches to the speed of an endpoint. One that needs 100 ms for a message would never finish a full batch in time.

use std::time::Duration;

const MESSAGES_MAX: usize = 256;

/// A request that fails after this time may have met a timeout, of the worker or of the endpoint's own platform.
const SLOW: Duration = Duration::from_secs(3);

/// The most messages of the next request.
#[derive(Debug)]
pub(super) struct BatchSize(usize);

impl Default for BatchSize {
    fn default() -> Self {
        Self(MESSAGES_MAX)
    }
}

impl BatchSize {
    pub(super) const fn get(&self) -> usize {
        self.0
    }

    pub(super) fn note_request(&mut self, messages: usize, took: Duration, is_accepted: bool) {
        let next = match (is_accepted, took >= SLOW) {
            (false, true) => messages / 2,
            (true, false) => self.0.max(messages * 2),
            (true, true) => self.0.max(messages + 1),
            (false, false) => self.0,
        };
        self.0 = next.clamp(1, MESSAGES_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_shrink_after_a_timeout_and_grow_with_success() {
        let mut size = BatchSize::default();
        for (messages, took, is_accepted, next) in [
            (256, Duration::ZERO, true, 256),
            (256, Duration::ZERO, false, 256),
            (200, SLOW, false, 100),
            (1, SLOW, false, 1),
            (1, SLOW, true, 2),
            (2, Duration::ZERO, true, 4),
        ] {
            size.note_request(messages, took, is_accepted);
            assert_eq!(size.get(), next);
        }
    }
}
