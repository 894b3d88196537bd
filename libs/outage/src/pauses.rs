//! Pauses between attempts.

use std::time::Duration;

/// Pauses that double with each failed attempt, up to a bound. It uses neither a clock nor random numbers, so a simulation
/// stays repeatable. Callers that need jitter add it.
#[derive(Debug, Clone, Copy)]
pub struct Pauses {
    first: Duration,
    longest: Duration,
    taken: u32,
}

impl Pauses {
    /// They begin with `first`, and none is longer than `longest`.
    pub const fn new(first: Duration, longest: Duration) -> Self {
        Self {
            first,
            longest,
            taken: 0,
        }
    }

    /// The pause after one more failed attempt.
    pub fn next_pause(&mut self) -> Duration {
        let pause = self.after(self.taken);
        self.taken = self.taken.saturating_add(1);
        pause
    }

    /// The pause that follows `taken` others, for a caller that counts its attempts itself.
    pub fn after(&self, taken: u32) -> Duration {
        let factor = 2_u32.saturating_pow(taken);
        self.first.saturating_mul(factor).min(self.longest)
    }

    /// Begins again with the first pause.
    pub const fn reset(&mut self) {
        self.taken = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: Duration = Duration::from_millis(100);

    #[test]
    fn pauses_double_up_to_their_bound_and_begin_again_after_a_reset() {
        let mut pauses = Pauses::new(FIRST, Duration::from_millis(500));
        let taken = [(); 5].map(|()| pauses.next_pause().as_millis());
        assert_eq!(taken, [100, 200, 400, 500, 500]);
        pauses.reset();
        assert_eq!(pauses.next_pause(), FIRST);
    }

    #[test]
    fn no_number_of_failures_overflows() {
        assert_eq!(Pauses::new(FIRST, FIRST * 3).after(u32::MAX), FIRST * 3);
        assert_eq!(Pauses::new(Duration::MAX, FIRST).after(1), FIRST);
    }
}
