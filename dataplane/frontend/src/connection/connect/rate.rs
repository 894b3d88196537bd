//! A CONNECT that cannot be accepted now, but later.
//!
//! Some client libraries never try again after a CONNACK that refuses, whereas they do after a lost connection. So unless its
//! tenant has chosen refusals, such a CONNECT waits for its turn, or its connection is closed without an answer.

use std::sync::Arc;
use std::time::Duration;

use tessera_limits::{Refusal as LimitRefusal, SHARE_EVERY, TenantLimits, TenantRate};
use tessera_mqtt::{ClientId, LastPacket, ReasonCode};
use tessera_session::Refusal;
use tessera_tenancy::{LimitCode, OverRate, PrincipalId, TenantId};
use tokio::time::sleep;

use super::Connecting;
use super::admit::at_limit;
use crate::clock::Clock;
use crate::connection::session::rate::{TRY_AGAIN_MAX, debt_pause};

const RATE: LimitCode = LimitCode::ConnectsPerSecond;
/// How long a CONNECT may wait for its turn. The rest of the connect timeout is left for its session.
const WAIT_MAX: Duration = Duration::from_secs(8);
/// CONNECTs of one tenant that may wait on one node, however high its rate is.
const WAITING_MAX: u64 = 4_096;
/// How long a CONNECT that may be refused waits for this node to get a larger share of its tenant's rate.
const SHARE_WAIT_MAX: Duration = SHARE_EVERY.saturating_mul(4);

/// Refusals with these reasons pass by themselves.
pub(super) const TEMPORARY: [ReasonCode; 3] = [
    ReasonCode::ConnectionRateExceeded,
    ReasonCode::ServerUnavailable,
    ReasonCode::ServerBusy,
];

/// The same refusal without a CONNACK.
pub(super) fn unanswered(refusal: Refusal) -> Refusal {
    Refusal {
        answer: Some(LastPacket::Close),
        ..refusal
    }
}

/// What the rates of a CONNECT are asked with.
#[derive(Clone, Copy)]
struct Charge<'a> {
    limits: &'a TenantLimits,
    clock: Clock,
    /// With the principal, so that no other credential can use up the connections of a client.
    client: Option<(PrincipalId, &'a [u8])>,
}

impl Connecting {
    /// Whether a condition that passes slows this client down, instead of refusing it. A caller over HTTP is always told.
    fn prefers_waiting(&self, limits: &TenantLimits) -> bool {
        limits.settings().over_rate == OverRate::Wait && !self.is_inner()
    }

    /// Leaves out the CONNACK of a refusal that passes, unless the tenant has chosen refusals.
    pub(super) fn for_retry(&self, tenant: TenantId, refusal: Refusal) -> Refusal {
        let limits = self.state.limits.peek(tenant);
        match limits.is_some_and(|limits| self.prefers_waiting(&limits)) {
            true => unanswered(refusal),
            false => refusal,
        }
    }

    /// Whether a CONNECT that arrived at this time overlaps with the restore or the conversion of its tenant. `None`: it names no
    /// tenant, so its credential may be one that is missing meanwhile.
    pub(super) fn is_interrupted(&self, tenant: Option<TenantId>, arrived_ms: u64) -> bool {
        let state = &self.state;
        let record = tenant.and_then(|tenant| state.config.tenant(tenant));
        let is_ongoing = record.is_some_and(|record| record.is_converting);
        !self.is_inner() && (is_ongoing || state.interruptions.has_any(tenant, arrived_ms))
    }

    /// Charges a CONNECT to the rates of its tenant and its client.
    pub(super) async fn charge_connect(
        &mut self,
        limits: &Arc<TenantLimits>,
        principal: PrincipalId,
        client_id: Option<&ClientId>,
    ) -> Result<(), Refusal> {
        let charge = Charge {
            limits,
            clock: self.state.clock,
            client: client_id.map(|id| (principal, id.as_bytes())),
        };
        let charged = match limits.limit(RATE).filter(|_| self.prefers_waiting(limits)) {
            Some(per_second) => self.charge_in_turn(limits, charge, per_second).await,
            None => charge.within_share().await,
        };
        charged.map_err(|refusal| Refusal {
            reason: ReasonCode::ConnectionRateExceeded,
            ..at_limit(&refusal)
        })
    }

    async fn charge_in_turn(
        &mut self,
        limits: &Arc<TenantLimits>,
        charge: Charge<'_>,
        per_second: u64,
    ) -> Result<(), LimitRefusal> {
        let counts = self.state.counts.ensure(limits);
        let line = &counts.connect_line;
        // One more would not get its turn in time.
        if line.waiting() >= WAITING_MAX.min(per_second * WAIT_MAX.as_secs()) {
            return Err(limits.refuse(RATE));
        }
        if line.waiting() == 0 && charge.try_now()?.is_none() {
            return Ok(());
        }
        let in_turn = async {
            let _place = line.reach_front().await;
            while let Some(wait) = charge.try_now()? {
                sleep(wait.min(TRY_AGAIN_MAX)).await;
            }
            Ok(())
        };
        tokio::select! {
            biased;
            () = self.closed_by_client() => Err(limits.refuse(RATE)),
            charged = in_turn => charged,
            () = sleep(WAIT_MAX) => Err(limits.refuse(RATE)),
        }
    }
}

impl Charge<'_> {
    /// `Some`: nothing is charged, because the tenant's rate has no room for so long.
    fn try_now(self) -> Result<Option<Duration>, LimitRefusal> {
        match self
            .limits
            .admit_connect(self.client, self.clock.instant_at(self.clock.now()))
        {
            Ok(()) => Ok(None),
            Err(LimitRefusal {
                limit: RATE,
                retry_after: wait @ Some(_),
                ..
            }) => Ok(wait),
            Err(refusal) => Err(refusal),
        }
    }

    /// In a cluster, this node's share may be used up while the tenant is far below its limit. Then the CONNECT waits for a
    /// larger share, instead of being refused.
    async fn within_share(self) -> Result<(), LimitRefusal> {
        let Self {
            limits,
            clock,
            client,
        } = self;
        let give_up_at = clock.instant_at(clock.now()) + SHARE_WAIT_MAX;
        loop {
            let now = clock.instant_at(clock.now());
            let Err(refusal) = limits.admit_connect(client, now) else {
                return Ok(());
            };
            let may_wait = refusal.limit == RATE
                && now < give_up_at
                && limits.should_wait_for_share(TenantRate::Connects, now);
            let wait = refusal.retry_after.filter(|_| may_wait).ok_or(refusal)?;
            sleep(debt_pause(wait)).await;
        }
    }
}
