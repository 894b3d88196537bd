//! Deletes the rows that have expired.

use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Store};

impl Store {
    /// Deletes all expired rows, and returns how many. The tables take turns, each with a bounded step, until no step is
    /// full: a busy installation writes many steps' worth of rows between two calls.
    pub async fn prune(&self) -> Result<u64, StoreError> {
        let mut pruned = 0;
        loop {
            let steps = [
                self.prune_answers().await?,
                self.prune_changes().await?,
                self.prune_unknown_tenants().await?,
                self.prune_refused_connections().await?,
            ];
            pruned += steps.iter().sum::<u64>();
            if !steps.contains(&u64::from(STEP_ROWS_MAX)) {
                return Ok(pruned);
            }
        }
    }
}
