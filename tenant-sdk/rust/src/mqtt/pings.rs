//! When to send the next PINGREQ, and by when the server must show that it is alive.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;

/// The time until the next PINGREQ if keep alive is turned off: longer than any connection lasts.
const NO_PING: Duration = Duration::from_secs(365 * 24 * 3600);

/// `R` identifies a caller who waits for a PINGRESP.
pub(crate) struct Pings<R> {
    interval: Duration,
    due: Instant,
    deadline: Option<Instant>,
    sent: u64,
    answered: u64,
    /// Each with the number of its PINGREQ.
    callers: VecDeque<(u64, R)>,
}

impl<R> Pings<R> {
    pub(crate) fn new(keep_alive_seconds: u16, interval_max: Option<Duration>) -> Self {
        let interval = match keep_alive_seconds {
            0 => NO_PING,
            // Earlier than keep alive requires, so that a slow network does not matter. The server waits for one and
            // a half times the keep alive.
            seconds => Duration::from_secs(seconds.into()) * 3 / 4,
        };
        let interval = interval.min(interval_max.unwrap_or(NO_PING));
        Self {
            interval,
            due: Instant::now() + interval,
            deadline: None,
            sent: 0,
            answered: 0,
            callers: VecDeque::new(),
        }
    }

    pub(crate) fn bytes_sent(&mut self, now: Instant) {
        self.due = now + self.interval;
    }

    pub(crate) fn ping_sent(&mut self, now: Instant, caller: Option<R>) {
        self.bytes_sent(now);
        self.deadline.get_or_insert(now + self.interval);
        self.sent += 1;
        self.callers.extend(caller.map(|one| (self.sent, one)));
    }

    /// Returns the caller who has waited for it.
    pub(crate) fn response_received(&mut self) -> Option<R> {
        self.answered = self.sent.min(self.answered + 1);
        self.deadline = None;
        let answered = self.answered;
        let first = self.callers.pop_front_if(|(number, _)| *number <= answered);
        first.map(|(_, caller)| caller)
    }

    /// A server that sends anything is alive, though its PINGRESP may wait behind much else.
    pub(crate) fn extend_deadline(&mut self, now: Instant) {
        if let Some(deadline) = &mut self.deadline {
            *deadline = now + self.interval;
        }
    }

    pub(crate) fn is_due(&self, now: Instant) -> bool {
        self.due <= now
    }

    pub(crate) fn is_overdue(&self, now: Instant) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= now)
    }

    pub(crate) fn next(&self) -> Instant {
        self.deadline.map_or(self.due, |by| by.min(self.due))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_gets_the_response_to_its_own_ping() {
        let (mut pings, now) = (Pings::new(60, None), Instant::now());
        assert_eq!(pings.response_received(), None);
        pings.ping_sent(now, None);
        pings.ping_sent(now, Some("caller"));
        assert_eq!(pings.response_received(), None);
        assert_eq!(pings.response_received(), Some("caller"));
        assert!(!pings.is_overdue(now + NO_PING));
    }

    #[test]
    fn a_short_interval_finds_a_silent_server_early_and_spares_a_busy_one() {
        let interval = Duration::from_secs(3);
        let (mut pings, now) = (Pings::<()>::new(60, Some(interval)), Instant::now());
        assert!(pings.is_due(now + interval));
        pings.ping_sent(now, None);
        assert!(pings.is_overdue(now + interval));
        pings.extend_deadline(now + interval / 2);
        assert!(!pings.is_overdue(now + interval));
    }
}
