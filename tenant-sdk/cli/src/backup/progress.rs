//! Tells the operator how far a long command is.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::sleep;

use crate::output::note;

/// Time between two lines. A shorter command prints none.
const LINE_EVERY: Duration = Duration::from_secs(5);

/// Counts what one phase of a command has done.
#[derive(Debug)]
pub(super) struct Progress {
    /// What has happened to a finished tenant, such as "restored".
    done: &'static str,
    tenants_in_all: usize,
    tenants: AtomicU64,
    bytes: AtomicU64,
}

impl Progress {
    pub(super) const fn new(done: &'static str, tenants_in_all: usize) -> Self {
        Self {
            done,
            tenants_in_all,
            tenants: AtomicU64::new(0),
            bytes: AtomicU64::new(0),
        }
    }

    pub(super) fn add_tenants(&self, count: usize) {
        self.tenants.fetch_add(count as u64, Ordering::Relaxed);
    }

    pub(super) fn add_bytes(&self, bytes: u64) {
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    /// Prints a line now and then, until the work ends.
    pub(super) async fn show_during<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = std::pin::pin!(work);
        loop {
            tokio::select! {
                result = &mut work => return result,
                () = sleep(LINE_EVERY) => note(&self.to_string()),
            }
        }
    }
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [tenants, bytes] =
            [&self.tenants, &self.bytes].map(|count| count.load(Ordering::Relaxed));
        let (done, in_all, megabytes) = (self.done, self.tenants_in_all, bytes as f64 / 1e6);
        write!(
            f,
            "{tenants} of {in_all} tenants {done}; {megabytes:.1} MB of data so far"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_tenants_and_bytes() {
        let progress = Progress::new("restored", 3);
        progress.add_tenants(1);
        progress.add_bytes(2_340_000);
        let expected = "1 of 3 tenants restored; 2.3 MB of data so far";
        assert_eq!(progress.to_string(), expected);
    }
}
