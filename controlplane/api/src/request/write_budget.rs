//! Makes a request pay for what it adds to the database. [`tessera_domain::write_budget`] has the rules.

use tessera_domain::Actor;
use tessera_domain::write_budget::{BudgetKind, BudgetOwner, IfUsedUp};
use tessera_store::{Tx, View};

use crate::access::caller::Caller;
use crate::error::ApiError;

/// Which budget pays for a row.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Charge {
    /// `None` for the platform, which no budget binds.
    pub(crate) owner: Option<BudgetOwner>,
    pub(crate) kind: BudgetKind,
    pub(crate) if_used_up: IfUsedUp,
}

impl Charge {
    /// For a caller whose transaction has this view.
    pub(crate) fn new(
        caller: &Caller,
        view: &View,
        kind: BudgetKind,
        if_used_up: IfUsedUp,
    ) -> Self {
        let owner = match (view, caller.actor) {
            (View::Tenant(id), _) => Some(BudgetOwner::Tenant(*id)),
            (View::Organizations(ids), _) => ids.first().copied().map(BudgetOwner::Organization),
            (View::Platform | View::Key(_), Actor::User(id)) => Some(BudgetOwner::User(id)),
            (View::Platform | View::Key(_), Actor::Key(_)) => None,
        };
        Self {
            owner: owner.filter(|_| !caller.reach.is_platform()),
            kind,
            if_used_up,
        }
    }

    /// Pays for a row of this size. Returns whether the row is to be written.
    pub(crate) async fn pay(self, tx: &mut Tx, bytes: u64) -> Result<bool, ApiError> {
        let Some(owner) = self.owner else {
            return Ok(true);
        };
        let Err(used_up) = tx
            .spend_budget(owner, self.kind, bytes, self.if_used_up)
            .await?
        else {
            return Ok(true);
        };
        if self.if_used_up == IfUsedUp::Skip {
            return Ok(false);
        }
        let detail = format!(
            "the {} has used up its write budget for {}, which allows {} KiB of audit log a day",
            owner.noun(),
            self.kind.as_str(),
            used_up.bytes_per_day / 1_024
        );
        Err(ApiError::rate_limited(detail, used_up.retry_after))
    }
}
