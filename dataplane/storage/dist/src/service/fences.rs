//! What the stores need to know of node sessions to refuse late commands (`dataplane/protocols/cluster.md, Late commands`).

use std::sync::Arc;

use bytes::Bytes;
use tessera_store_base::NodeSession;
use tessera_store_base::fences::{Fence, Fences, SessionStamp};
use tessera_tenancy::TenantId;

use super::Dist;

impl Dist {
    /// The fences of this store.
    pub const fn fences(&self) -> &Fences {
        &self.fences
    }

    /// Returns the stamp of this node's present session for a tenant. It does not keep the store open.
    pub fn stamps(&self) -> impl Fn(TenantId) -> SessionStamp + Send + Sync + use<> {
        let (own, node, incarnation) = (Arc::clone(&self.own), self.node, self.incarnation);
        move |tenant: TenantId| {
            let number = own.get(tenant.as_bytes()).number;
            SessionStamp {
                incarnation,
                session: NodeSession { node, number },
            }
        }
    }

    /// Whether a session belongs to a node that has left the cluster so long ago that it needs no fence any more.
    pub fn is_forgotten(&self, tenant: TenantId, session: NodeSession) -> bool {
        self.read_sessions(tenant, |all| all.is_forgotten(session)) == Some(true)
    }

    /// The stamp up to which a fence for this session reaches. `None`: the session has not ended, as far as this node
    /// has seen the log.
    pub fn ended_stamp(&self, tenant: TenantId, session: NodeSession) -> Option<SessionStamp> {
        let last = self.read_sessions(tenant, |all| all.last_ended(session.node))??;
        (last.session >= session).then_some(last)
    }

    /// The fence for a stamp that [`ended_stamp`](Self::ended_stamp) has returned. It covers the tenant's range as it is
    /// now. Ranges only shrink, so the session has ended for all tenants in it.
    pub fn fence_up_to(&self, tenant: TenantId, up_to: SessionStamp) -> Option<Fence> {
        let keys = self.store.shown_keys_around(tenant)?;
        let start = Bytes::copy_from_slice(keys.start());
        let end = keys.end().map(Bytes::copy_from_slice);
        Some(Fence { up_to, start, end })
    }
}
