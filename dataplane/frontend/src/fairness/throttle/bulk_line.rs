//! Keeps the big deliveries of a throttled payer to its rate.
//!
//! Rests cannot do that. They are short, so that a client's pings are answered, and a thousand devices that each take half a
//! mebibyte after each rest would keep the node busy.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::sleep;

/// The connections of one payer that wait after a big delivery. They go on one after the other.
#[derive(Debug)]
pub(crate) struct BulkLine {
    /// Units per second. 0: the payer is not throttled any more.
    rate_max: AtomicU64,
    first: Semaphore,
}

impl BulkLine {
    pub(super) const fn new() -> Self {
        Self {
            rate_max: AtomicU64::new(0),
            first: Semaphore::const_new(1),
        }
    }

    /// Returns whether the payer is throttled.
    pub(super) fn set_rate_max(&self, rate_max: Option<u64>) -> bool {
        self.rate_max
            .store(rate_max.unwrap_or(0), Ordering::Relaxed);
        rate_max.is_some()
    }

    /// Waits for those who came earlier, and then for the time of these units.
    pub(crate) async fn wait(&self, units: u64) {
        let _first = self.first.acquire().await;
        let rate_max = self.rate_max.load(Ordering::Relaxed);
        if let Some(micros) = (units * 1_000_000).checked_div(rate_max) {
            sleep(Duration::from_micros(micros)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn all_who_wait_share_the_rate_until_the_payer_is_not_throttled() {
        let (line, began) = (BulkLine::new(), Instant::now());
        line.set_rate_max(Some(100_000));
        let waited_ms = join_all((0..200).map(async |number| {
            line.wait(1_000).await;
            if number == 99 {
                line.set_rate_max(None);
            }
            began.elapsed().as_millis()
        }));
        let waited_ms = waited_ms.await;
        assert_eq!([0, 99, 199].map(|at| waited_ms[at]), [10, 1_000, 1_000]);
    }
}
