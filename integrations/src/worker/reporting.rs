//! Decides when the control plane is told a consumer's status. Each one costs it a write to its database.

use std::time::Duration;

use tessera_api_types::worker::ConsumerStatus;
use tokio::time::Instant;

use crate::status::awaited_part;

/// How often changed counts and errors are reported.
const REPORT_EVERY: Duration = Duration::from_secs(2);
/// A rate over a shorter time would show the size of a batch.
const RATE_TIME_MIN: Duration = Duration::from_secs(1);

/// What the control plane knows of a consumer.
#[derive(Debug)]
pub(super) struct Reported {
    pub(super) status: ConsumerStatus,
    pub(super) at: Instant,
}

impl Reported {
    /// The status with its rate, if it must be sent now. `is_last`: the consumer has stopped.
    pub(super) fn next(
        &mut self,
        mut status: ConsumerStatus,
        now: Instant,
        is_last: bool,
    ) -> Option<ConsumerStatus> {
        let elapsed = now.duration_since(self.at);
        if !is_last {
            let delivered = status.delivered.saturating_sub(self.status.delivered);
            status.messages_per_second =
                delivered as f64 / elapsed.max(RATE_TIME_MIN).as_secs_f64();
        }
        if status == self.status {
            // The next rate must not include the idle time.
            self.at = now;
            return None;
        }
        let is_awaited = awaited_part(&status) != awaited_part(&self.status);
        (is_last || is_awaited || elapsed >= REPORT_EVERY).then_some(status)
    }
}

#[cfg(test)]
mod tests {
    use tessera_api_types::worker::ConsumerState;

    use super::*;
    use crate::status::tests::assignment;

    #[test]
    fn states_go_at_once_counts_later_and_an_idle_consumer_is_silent() {
        let start = Instant::now();
        let mut status = ConsumerStatus::starting(&assignment(), 1);
        let mut reported = Reported {
            status: status.clone(),
            at: start,
        };
        status.state = ConsumerState::Active;
        for (second, delivered, rate) in [
            (0, 0, Some(0.0)),
            (100, 0, None),
            (101, 10, None),
            (102, 20, Some(10.0)),
            (104, 20, Some(0.0)),
            (200, 20, None),
        ] {
            let at = start + Duration::from_secs(second);
            status.delivered = delivered;
            let next = reported.next(status.clone(), at, false);
            assert_eq!(
                next.as_ref().map(|next| next.messages_per_second),
                rate,
                "at {second}"
            );
            if let Some(status) = next {
                reported = Reported { status, at };
            }
        }
    }
}
