//! What a tenant may do, as the configuration says it now.

use std::num::NonZeroU32;
use std::time::Duration;

use tessera_tenancy::{
    LimitCode, LimitValues, OrganizationId, PlanSlug, TenantRecord, TenantSettings, TenantStatus,
};

use crate::rate::Rate;
use crate::refusal::{Refusal, RefusalCause};
use crate::shares::{PerRate, TenantRate};

/// The limits on what is sent to one connection: messages, and bytes.
pub(crate) const OF_SENDING: [LimitCode; 2] = [
    LimitCode::ClientDeliveriesPerSecond,
    LimitCode::ClientOutboundBytesPerSecond,
];

/// Whether a tenant may do anything at all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TenantStanding {
    /// Serves devices, within its limits.
    Active,
    /// Serves none until it is resumed.
    Suspended,
    /// Does not exist any more. Only connections from before still see it.
    Removed,
}

/// All that a change replaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Terms {
    pub(crate) generation: u64,
    pub(crate) standing: TenantStanding,
    pub(crate) plan: PlanSlug,
    pub(crate) organization: Option<OrganizationId>,
    pub(crate) limits: LimitValues,
    pub(crate) settings: TenantSettings,
    /// The value of each rate, enforced or observed.
    pub(crate) rates: PerRate<Option<Rate>>,
    /// Whether each connection has rates of its own.
    pub(crate) has_client_rates: bool,
    /// How many nodes share the rates.
    pub(crate) nodes: NonZeroU32,
}

impl Terms {
    pub(crate) fn of(generation: u64, record: &TenantRecord, nodes: NonZeroU32) -> Self {
        let limits = &record.limits;
        let client_rates = [
            LimitCode::ClientPublishesPerSecond,
            LimitCode::ClientInboundBytesPerSecond,
        ];
        Self {
            generation,
            standing: match record.status {
                TenantStatus::Active => TenantStanding::Active,
                TenantStatus::Suspended => TenantStanding::Suspended,
            },
            plan: record.plan.clone(),
            organization: record.organization,
            limits: limits.clone(),
            settings: record.settings.effective(),
            rates: TenantRate::ALL.map(|rate| {
                limits
                    .get(rate.code())
                    .or_else(|| limits.observed(rate.code()))
                    .map(Rate::per_second)
            }),
            has_client_rates: client_rates.iter().any(|code| limits.get(*code).is_some()),
            nodes,
        }
    }

    /// Whether this node has only a share of each rate.
    pub(crate) fn has_shared_rates(&self) -> bool {
        self.nodes > NonZeroU32::MIN
    }

    /// Whether what is sent to a connection is limited.
    pub(crate) fn limits_sending(&self) -> bool {
        OF_SENDING
            .iter()
            .any(|code| self.limits.get(*code).is_some())
    }

    /// Refuses everything unless the tenant is active.
    #[inline]
    pub(crate) fn check_standing(&self, limit: LimitCode) -> Result<(), Refusal> {
        let cause = match self.standing {
            TenantStanding::Active => return Ok(()),
            TenantStanding::Suspended => RefusalCause::TenantSuspended,
            TenantStanding::Removed => RefusalCause::TenantRemoved,
        };
        Err(Refusal {
            value: 0,
            cause,
            ..self.reached(limit, None)
        })
    }

    #[cold]
    pub(crate) fn reached(&self, limit: LimitCode, retry_after: Option<Duration>) -> Refusal {
        Refusal {
            limit,
            value: self.limits.at_most(limit),
            plan: (!self.limits.is_overridden(limit)).then(|| self.plan.clone()),
            cause: RefusalCause::LimitReached,
            retry_after,
        }
    }
}
