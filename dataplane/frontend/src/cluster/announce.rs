//! Tells the other nodes to which filters this node's clients subscribe.
//!
//! Members change first. Then [`FrontendState::update_node_routes`] compares them with what `dist` was told, and queues the
//! commands for the difference. It does so for one caller of a tenant after the other. So the last command for a filter
//! always follows from its latest members.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use tessera_dist::{NodeSession, OwnerEpoch, Receiver, RouteError, RouteOptions};
use tessera_mqtt::{FilterSpec, Qos};
use tessera_tenancy::TenantId;

use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Pause before removing routes is tried again.
const REMOVE_PAUSE: Duration = Duration::from_secs(1);

impl FrontendState {
    /// After members have joined or left these filters: returns once `dist` has the routes that the other nodes need,
    /// and no others. A route that cannot be removed now is removed later: it leads to no member.
    pub(crate) async fn update_node_routes(
        self: &Arc<Self>,
        tenant: &Arc<Tenant>,
        filters: impl Iterator<Item = &FilterSpec>,
    ) -> Result<(), RouteError> {
        if self.peers.is_none() {
            return Ok(());
        }
        // Among several nodes, all members of shared subscriptions are stored.
        let filters = filters.filter(|filter| !filter.is_shared());
        let filters = filters.map(FilterSpec::detached).collect();
        let (changes, added, removed) = {
            let mut announced = tenant.node_routes.lock().await;
            let session = self.dist.node_session(tenant.id);
            let has_members = |filter: &FilterSpec| tenant.local.has_members(&filter.filter);
            let changes = announced.changes(session, filters, has_members);
            let added = self.add_node_routes(tenant.id, session, &changes.added);
            let removed = self.remove_node_routes(tenant.id, session, &changes.removed);
            (changes, added, removed)
        };
        let (added, removed) = tokio::join!(added, removed);
        if removed.is_err() {
            self.remove_node_routes_later(tenant, changes.removed);
        }
        if added.is_ok() {
            let mut announced = tenant.node_routes.lock().await;
            announced.note_stored(&changes.added);
        }
        added.and(removed)
    }

    /// Adds routes from these filters to this node. The commands are queued when this returns. The options are the
    /// widest: each member of the filter has its own.
    fn add_node_routes(
        &self,
        tenant: TenantId,
        session: NodeSession,
        filters: &[(FilterSpec, u64)],
    ) -> impl Future<Output = Result<(), RouteError>> + Send + use<> {
        let options = RouteOptions {
            qos: Qos::ExactlyOnce,
            no_local: false,
            retain_as_published: true,
            subscription_id: None,
        };
        let receiver = Receiver::Transient(session);
        let routes = filters.iter().map(|(filter, _)| (filter, options));
        let routes: Vec<_> = routes.collect();
        self.dist
            .add_routes(tenant, &receiver, &routes, OwnerEpoch::NONE)
    }

    /// Removes the routes from these filters to this node. The commands are queued when this returns.
    fn remove_node_routes(
        &self,
        tenant: TenantId,
        session: NodeSession,
        filters: &[FilterSpec],
    ) -> impl Future<Output = Result<(), RouteError>> + Send + use<> {
        let receiver = Receiver::Transient(session);
        self.dist
            .remove_routes(tenant, &receiver, filters, OwnerEpoch::LAST)
    }

    /// Tries again to remove routes whose last member has left. Otherwise they would stay until this node restarts.
    fn remove_node_routes_later(
        self: &Arc<Self>,
        tenant: &Arc<Tenant>,
        mut filters: Vec<FilterSpec>,
    ) {
        let (state, tenant) = (Arc::clone(self), Arc::clone(tenant));
        self.detach(async move {
            loop {
                tokio::select! {
                    biased;
                    () = state.shutdown.cancelled() => break,
                    () = tokio::time::sleep(REMOVE_PAUSE) => {}
                }
                let removed = {
                    let _announced = tenant.node_routes.lock().await;
                    filters.retain(|filter| !tenant.local.has_members(&filter.filter));
                    state.remove_node_routes(
                        tenant.id,
                        state.dist.node_session(tenant.id),
                        &filters,
                    )
                };
                if removed.await.is_ok() {
                    break;
                }
            }
            state.tenants.release(tenant);
        });
    }
}
