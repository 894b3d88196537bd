//! The rows of a tenant at one moment, for a read that takes many steps.

use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_tenancy::TenantId;

use crate::error::{ReadError, RowError};
use crate::machine::Rows;
use crate::machine::extract::{Extract, Query};
use crate::remote::RemoteView;
use crate::runtime::walks::{StepBudget, Walks};
use crate::state::View;

/// The rows of a tenant as they were when [`Store::freeze`](crate::Store::freeze) returned.
///
/// While it exists, the state file cannot use pages again that any tenant frees, so the file grows. Read it without
/// waiting for anything slow, then drop it.
pub struct Frozen {
    pub(crate) tenant: TenantId,
    pub(crate) source: Source,
}

/// Where frozen rows are.
pub(crate) enum Source {
    Replica(Arc<View>, Walks),
    Remote(RemoteView),
}

impl Frozen {
    /// Whose rows they are.
    pub const fn tenant(&self) -> TenantId {
        self.tenant
    }

    /// Copies some of the rows, in turns with other tenants. Not for a [`Query::OfStore`].
    pub async fn extract(&self, query: Query) -> Result<Extract, ReadError> {
        let (view, walks) = match &self.source {
            Source::Replica(view, walks) => (Arc::clone(view), walks),
            Source::Remote(view) => return view.extract(query).await,
        };
        let tenant = self.tenant;
        let step = move |_: &mut StepBudget| {
            let read = |rows: &dyn Rows| query.read(rows, |_| Err(RowError::undecodable("query")));
            ControlFlow::Break(Extract::record(view.as_ref(), tenant, read))
        };
        Ok(walks.run(tenant, step).await.ok_or(ReadError::Closed)??)
    }
}

impl fmt::Debug for Frozen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "frozen rows of {}", self.tenant)
    }
}
