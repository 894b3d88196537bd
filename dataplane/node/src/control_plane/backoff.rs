//! The pauses between attempts to reach the control plane.

use std::time::Duration;

/// The pause before the first retry.
const FIRST_PAUSE: Duration = Duration::from_millis(100);

/// Pauses that double with each failed attempt, up to a bound.
#[derive(Debug)]
pub(super) struct Backoff {
    next: Duration,
    pause_max: Duration,
}

impl Backoff {
    pub(super) const fn new(pause_max: Duration) -> Self {
        Self {
            next: FIRST_PAUSE,
            pause_max,
        }
    }

    /// Begins again with the shortest pause.
    pub(super) const fn reset(&mut self) {
        self.next = FIRST_PAUSE;
    }

    /// Waits until the next attempt is due.
    pub(super) async fn wait(&mut self) {
        tokio::time::sleep(self.next_pause()).await;
    }

    fn next_pause(&mut self) -> Duration {
        let pause = self.next;
        self.next = (pause * 2).min(self.pause_max);
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_their_bound_and_begin_again_after_a_reset() {
        let mut backoff = Backoff::new(Duration::from_millis(500));
        let pauses = [(); 5].map(|()| backoff.next_pause().as_millis());
        assert_eq!(pauses, [100, 200, 400, 500, 500]);
        backoff.reset();
        assert_eq!(backoff.next_pause(), FIRST_PAUSE);
    }
}
