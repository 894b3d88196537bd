//! When a batch may have an [attachment](crate::Submission::attachment), which is a part of a large payload.
//!
//! At full speed, one large payload keeps the log, the checkpoints and the disk busy, and every other command on the node
//! waits. So a shard has one attachment in flight, and then pauses for twice the time that it took. That adapts to disk and
//! network, and leaves them to other commands for most of the time.

use std::time::Duration;

use tokio::time::Instant;

/// A pause is this many times as long as the batch before it took.
const PAUSE_FACTOR: u32 = 2;
/// The longest pause. A batch that takes long has mostly waited for the network or a new leader, and has kept nothing busy.
const PAUSE_MAX: Duration = Duration::from_millis(20);
/// If more attachments wait, they are sent at full speed, so that their callers do not give up.
const PACED_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Where a shard is between two attachments.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum AttachmentPace {
    Ready,
    /// The number of the last batch with an attachment.
    InFlight(u64),
    PausedUntil(Instant),
}

impl AttachmentPace {
    /// How many attachments the next batch may have, if so many bytes of them wait.
    pub(super) const fn allowed(self, waiting_bytes: usize) -> usize {
        match self {
            _ if waiting_bytes > PACED_BYTES_MAX => usize::MAX,
            Self::Ready => 1,
            Self::InFlight(_) | Self::PausedUntil(_) => 0,
        }
    }

    /// When to call [`advance`](Self::advance).
    pub(super) const fn paused_until(self) -> Option<Instant> {
        match self {
            Self::PausedUntil(until) => Some(until),
            Self::Ready | Self::InFlight(_) => None,
        }
    }

    /// Ends a pause that is over.
    pub(super) fn advance(&mut self) {
        if self
            .paused_until()
            .is_some_and(|until| until <= Instant::now())
        {
            *self = Self::Ready;
        }
    }

    pub(super) fn note_answer(&mut self, number: u64, formed_at: Instant, now: Instant) {
        if *self == Self::InFlight(number) {
            let pause = (now - formed_at).saturating_mul(PAUSE_FACTOR);
            *self = Self::PausedUntil(now + pause.min(PAUSE_MAX));
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const MILLISECOND: Duration = Duration::from_millis(1);

    #[tokio::test(start_paused = true)]
    async fn the_next_attachment_waits_for_the_answer_and_a_pause() {
        for (took, pause) in [(3, 6), (2_000, 20)] {
            let (mut pace, formed_at) = (AttachmentPace::InFlight(7), Instant::now());
            advance(took * MILLISECOND).await;
            pace.note_answer(6, formed_at, Instant::now());
            assert_eq!((pace.allowed(1), pace.paused_until()), (0, None));
            pace.note_answer(7, formed_at, Instant::now());
            for _ in 0..pause {
                pace.advance();
                assert_eq!(pace.allowed(1), 0);
                advance(MILLISECOND).await;
            }
            pace.advance();
            assert_eq!(pace.allowed(1), 1);
        }
    }

    #[test]
    fn a_long_backlog_is_not_paced() {
        let pace = AttachmentPace::InFlight(1);
        assert_eq!(pace.allowed(PACED_BYTES_MAX), 0);
        assert_eq!(pace.allowed(PACED_BYTES_MAX + 1), usize::MAX);
    }
}
