//! A waiting line for one rate of a tenant.
//!
//! Only its first connection asks whether the rate has room. The others sleep without a timer, and each of them gets its turn.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::{Semaphore, SemaphorePermit};

/// Connections in the order of their arrival.
#[derive(Debug)]
pub(crate) struct Line {
    front: Semaphore,
    waiting: AtomicU64,
}

/// A place in a line. Dropping it leaves the line.
#[derive(Debug)]
pub(crate) struct Place<'a> {
    line: &'a Line,
    front: Option<SemaphorePermit<'a>>,
}

impl Default for Line {
    fn default() -> Self {
        Self {
            front: Semaphore::new(1),
            waiting: AtomicU64::new(0),
        }
    }
}

impl Line {
    /// How many are in it, with the first one.
    pub(crate) fn waiting(&self) -> u64 {
        self.waiting.load(Ordering::Relaxed)
    }

    /// Joins the line, and returns when all earlier ones have left.
    pub(crate) async fn reach_front(&self) -> Place<'_> {
        self.waiting.fetch_add(1, Ordering::Relaxed);
        let mut place = Place {
            line: self,
            front: None,
        };
        // The semaphore is never closed.
        place.front = self.front.acquire().await.ok();
        place
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.line.waiting.fetch_sub(1, Ordering::Relaxed);
    }
}
