//! A connection takes over a session that another principal has begun.
//!
//! The session stays recorded under that principal. So the shard needs no other command, and nodes of all versions apply
//! the attach alike. What the connection writes, its will included, has its own principal.

use tessera_shard::{Freshness, Query, ReadError, Rows};
use tessera_tenancy::PrincipalId;

use super::Inbox;
use crate::attached::Attached;
use crate::error::AttachError;
use crate::keys::Row;
use crate::query;
use crate::session::AttachRequest;

impl Inbox {
    /// Like [`attach`](Self::attach), but the client identifier may also belong to a principal that `may_take_over`
    /// accepts.
    pub async fn attach_or_take_over(
        &self,
        request: &mut AttachRequest,
        mut may_take_over: impl FnMut(PrincipalId) -> bool,
    ) -> Result<Attached, AttachError> {
        let own = request.principal;
        match self.attach_for(request, own).await {
            Err(AttachError::OtherPrincipal) => {}
            outcome => return outcome,
        }
        // Boxed, because few connections get here, and all would need the memory.
        let take_over = async {
            request.principal = match self.owning_principal(request).await? {
                Some(owner) if owner == own || may_take_over(owner) => owner,
                Some(_) => return Err(AttachError::OtherPrincipal),
                None => own,
            };
            self.attach_for(request, own).await
        };
        Box::pin(take_over).await
    }

    /// Who has the client identifier: a connection here, one to another node, or a stored session.
    async fn owning_principal(
        &self,
        request: &AttachRequest,
    ) -> Result<Option<PrincipalId>, ReadError> {
        let (tenant, client) = (request.tenant, request.client.as_bytes());
        let owners = &self.inner.owners;
        if let Some(principal) = owners.with(tenant, client, |live| live.principal) {
            return Ok(Some(principal));
        }
        let tenant = request.partition();
        let keys = [Row::Registration { client }, Row::Session { client }];
        let keys = || Query::Keys(keys.map(|row| row.key(tenant).into()).into());
        let read = |rows: &dyn Rows| match query::registration(rows, tenant, client)? {
            Some(row) => Ok(Some(row.principal)),
            None => Ok(query::session(rows, tenant, client)?.map(|row| row.principal)),
        };
        // The leader may have refused the attach for a row that this node has not applied yet.
        let store = &self.inner.store;
        store.query(tenant, Freshness::Committed, keys, read).await
    }
}
