//! An inner connection locks a response topic on all nodes (protocols/messages.md, Response locks).

use std::sync::Arc;

use tessera_mqtt::{FilterSpec, Qos, ReasonCode};
use tessera_session::SubscribeOutcome;
use tessera_tenancy::TenantId;

use crate::connection::{Serving, Session};
use crate::peers::{Request, Response};
use crate::state::FrontendState;
use crate::tenant::response_locks::RESPONSE_LOCK_PREFIX;

impl Serving {
    /// Takes the lock here first, and then asks the other nodes. So of two nodes that try at once, at most one succeeds.
    pub(super) async fn lock_response_topic(&mut self, name: &[u8]) -> SubscribeOutcome {
        const LOCKED: ReasonCode = ReasonCode::QuotaExceeded;
        self.pay_for_request(1, false).await;
        let Session { tenant, outbox, .. } = &*self.session;
        if !tenant.response_locks.try_lock(name, outbox.id()) {
            return Err(LOCKED);
        }
        let state = Arc::clone(&self.state);
        let asking = is_unlocked_elsewhere(&state, tenant.id, name);
        if self.write_during(asking).await {
            return Ok(Qos::AtMostOnce);
        }
        self.session.unlock_response_topic(name);
        Err(LOCKED)
    }
}

impl Session {
    /// The name of the lock that a filter stands for. Those of devices stand for none.
    pub(super) fn response_lock_in<'a>(
        &self,
        filter: &'a Result<FilterSpec, ReasonCode>,
    ) -> Option<&'a [u8]> {
        let spec = filter.as_ref().ok().filter(|_| self.is_inner())?;
        let prefix = RESPONSE_LOCK_PREFIX.as_bytes();
        spec.filter.as_bytes().strip_prefix(prefix)
    }

    pub(super) fn unlock_response_topic(&self, name: &[u8]) {
        self.tenant.response_locks.unlock(name, self.outbox.id());
    }
}

/// A node that does not answer may have the lock, until its node session ends.
async fn is_unlocked_elsewhere(state: &FrontendState, tenant: TenantId, name: &[u8]) -> bool {
    let Some(peers) = &state.peers else {
        return true;
    };
    let request = Request::CheckUnlocked {
        tenant: tenant.into(),
        lock: name.to_vec(),
    };
    let responses = peers.call_others(&state.dist, tenant, &request).await;
    responses.is_some_and(|all| {
        all.iter()
            .all(|(_, response)| matches!(response, Some(Response::Done)))
    })
}
