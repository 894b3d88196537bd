//! Paces the writes to a target that takes only so many messages a second.

use std::time::{Duration, Instant};

const SECOND: Duration = Duration::from_secs(1);
/// How long a rate that the target has imposed is kept. Exceeding it can cost seconds, if the target does not respond then.
const HOLD: Duration = Duration::from_secs(15);

#[derive(Debug, Default)]
pub(super) struct Rate {
    limit: Option<Limit>,
    /// When the present second of counting began.
    second: Option<Instant>,
    /// The messages that were taken in that second, and in the one before.
    taken: [usize; 2],
}

#[derive(Debug)]
struct Limit {
    per_second: usize,
    next_write: Instant,
    may_rise_at: Instant,
    /// When it last held a write back.
    felt_at: Instant,
}

impl Rate {
    pub(super) fn batch_messages_max(&self) -> usize {
        self.limit.as_ref().map_or(usize::MAX, |it| it.per_second)
    }

    pub(super) fn felt_limit(&self, now: Instant) -> Option<usize> {
        let limit = self.limit.as_ref()?;
        (now < limit.felt_at + HOLD).then_some(limit.per_second)
    }

    /// How long the next write must wait. The limit rises by an eighth a second, as long as it holds writes back.
    pub(super) fn pause(&mut self, now: Instant) -> Option<Duration> {
        let limit = self.limit.as_mut().filter(|it| now < it.next_write)?;
        limit.felt_at = now;
        if limit.next_write >= limit.may_rise_at {
            limit.per_second = limit
                .per_second
                .saturating_add(limit.per_second.div_ceil(8));
            limit.may_rise_at = limit.next_write + SECOND;
        }
        Some(limit.next_write - now)
    }

    pub(super) fn note_taken(&mut self, began: Instant, messages: usize) {
        self.count_from(began);
        self.taken[0] += messages;
        if let Some(limit) = &mut self.limit {
            limit.next_write = began + SECOND.mul_f64(messages as f64 / limit.per_second as f64);
        }
    }

    /// What the target has taken in a second becomes the limit. A former limit falls by a tenth to a half.
    pub(super) fn note_exceeded(&mut self, began: Instant) {
        self.count_from(began);
        let taken = self.taken[0].max(self.taken[1]);
        let per_second = match &self.limit {
            _ if taken == 0 => return,
            Some(Limit { per_second, .. }) => {
                taken.clamp(per_second.div_ceil(2), per_second - per_second / 10)
            }
            None => taken,
        };
        self.limit = Some(Limit {
            per_second,
            next_write: began + SECOND,
            may_rise_at: began + HOLD,
            felt_at: began,
        });
    }

    fn count_from(&mut self, now: Instant) {
        match self.second.map(|began| (now - began).as_secs()) {
            Some(0) => return,
            Some(1) => self.taken = [0, self.taken[0]],
            Some(_) | None => self.taken = [0, 0],
        }
        self.second = Some(now);
    }
}
