//! Removes the routes of a deleted tenant in bounded steps.

use tessera_shard::{RowError, RowsMut};
use tessera_store_base::{keys_to_erase, tenant_span};
use tessera_tenancy::TenantId;

use super::{Routes, damaged};
use crate::command::Reply;
use crate::keys::{Identity, routes_start, session_route_key};
use crate::route::Receiver;

impl Routes {
    pub(super) fn erase_tenant(
        &self,
        rows: &mut dyn RowsMut,
        tenant: TenantId,
    ) -> Result<Reply, RowError> {
        let (keys, more) = keys_to_erase(rows, &tenant_span(tenant, 0))?;
        let start = routes_start(tenant);
        let mut routes = 0;
        for key in keys {
            if let Some(identity) = key.strip_prefix(start.as_slice()) {
                let (identity, receiver) = Identity::parse(identity).map_err(damaged)?;
                if let Receiver::Transient(session) = receiver {
                    let listed = session_route_key(session, tenant, identity.as_bytes());
                    rows.delete_local(&listed)?;
                }
                self.changed(tenant, identity, None);
            }
            rows.delete(&key)?;
            routes += 1;
        }
        Ok(Reply::Removed { routes, more })
    }
}
