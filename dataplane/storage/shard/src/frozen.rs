//! The rows of a tenant at one moment, for a read that takes many steps.

use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_tenancy::TenantId;

use crate::error::{ReadError, RowError};
use crate::machine::Rows;
use crate::state::View;
use crate::walks::{StepBudget, Walks};

/// The rows of a tenant as they were when [`Store::freeze`](crate::Store::freeze) returned.
///
/// While it exists, the state file cannot use pages again that any tenant frees, so the file grows. Read it without
/// waiting for anything slow, then drop it.
pub struct Frozen {
    pub(crate) tenant: TenantId,
    pub(crate) view: Arc<View>,
    pub(crate) walks: Walks,
}

impl Frozen {
    /// As [`Store::walk`](crate::Store::walk), but every step sees the same rows.
    pub async fn walk<T: Send + 'static>(
        &self,
        mut step: impl FnMut(&dyn Rows, &mut StepBudget) -> Result<ControlFlow<T>, RowError>
        + Send
        + 'static,
    ) -> Result<T, ReadError> {
        let view = Arc::clone(&self.view);
        let walk = move |budget: &mut StepBudget| match step(view.as_ref(), budget) {
            Ok(stepped) => stepped.map_break(Ok),
            Err(error) => ControlFlow::Break(Err(error)),
        };
        let walked = self.walks.run(self.tenant, walk).await;
        Ok(walked.ok_or(ReadError::Closed)??)
    }
}

impl fmt::Debug for Frozen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "frozen rows of {}", self.tenant)
    }
}
