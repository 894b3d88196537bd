//! Deletes the rows that have expired.

use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

impl Tx {
    /// Deletes a bounded number of expired rows of each table. Returns whether more may be left: a busy installation writes
    /// many steps' worth of rows in a minute.
    pub async fn prune(&mut self) -> Result<bool, StoreError> {
        let steps = [
            self.prune_answers().await?,
            self.prune_audit_entries().await?,
            self.prune_unknown_tenants().await?,
            self.prune_refused_connections().await?,
            self.prune_requests().await?,
            self.prune_responses().await?,
            self.prune_usage().await?,
            self.prune_user_sessions().await?,
            self.prune_links().await?,
            self.prune_attempts().await?,
            self.prune_browser_sign_ins().await?,
            self.prune_budgets().await?,
            self.prune_integration_tests().await?,
            self.prune_assignment_changes().await?,
            self.merge_totals().await?,
        ];
        let has_more_changes = self.prune_changes().await?;
        Ok(has_more_changes || steps.contains(&u64::from(STEP_ROWS_MAX)))
    }
}
