//! Adds and removes the subscriptions of a session, and their routes.
//!
//! SUBACK leaves only after every publisher sees the new routes (protocols/messages.md, Subscriptions). That takes at most two
//! commits, however many subscriptions the packet has.
//!
//! - A transient session adds itself to the members of this node. Among several nodes, the others learn of it from a
//!   route of this node.
//! - A persistent session first stores what it intends, then adds its routes, then confirms. Nobody waits for the
//!   confirmation. The intention is stored first, so that each route is named by a stored subscription. If the process
//!   dies in between, the session's next connection finishes what is not confirmed.

use std::sync::Arc;

use futures_util::future::try_join_all;
use tessera_dist::{OwnerEpoch, Receiver, RouteError, RouteOptions};
use tessera_inbox::{Intent, NewSubscription, Owner, SessionError};
use tessera_mqtt::{ClientId, FilterSpec, Qos};
use tessera_tenancy::LimitCode;

use super::Subscriber;
use super::error::{SubscribeError, UnknownOutcome};

use crate::connection::session::subscriptions::SubscriptionLocation;
use crate::outbox::Outbox;
use crate::publish::route::{items_per_step, spend};
use crate::tenant::allowance::Total;
use crate::tenant::local::Member;

/// Members that are added or removed while other connections of the tenant wait.
const MEMBERS_AT_ONCE: usize = 256;

/// For each subscription, the limit that has refused it, if any.
pub(super) type Refusals = Vec<Option<LimitCode>>;

/// Why subscriptions are stored.
#[derive(Debug, Clone, Copy)]
pub(super) enum Storing {
    /// The client asks for them.
    New,
    /// No limit refuses them: the client has them in the memory of this node, or it is an integration.
    Granted,
}

impl Subscriber<'_> {
    /// Adds subscriptions in the memory of this node.
    pub(super) async fn add_transient(
        &mut self,
        subscriptions: &[NewSubscription],
    ) -> Result<Refusals, SubscribeError> {
        let tenant = &self.tenant;
        let mut refusals = Vec::with_capacity(subscriptions.len());
        for some in subscriptions.chunks(MEMBERS_AT_ONCE) {
            let members = some.iter().map(|new| (&new.filter, self.member(new)));
            tenant.local.insert(members, &tenant.limits, &mut refusals);
        }
        let accepted = accepted(subscriptions, &refusals);
        let filters = || accepted.iter().map(|new| &new.filter);
        if let Err(error) = self.state.update_node_routes(tenant, filters()).await {
            let known = &self.session.subscriptions;
            let new = filters().filter(|filter| !known.contains(filter));
            let new = new.cloned().collect();
            // A route that stays leads to no member.
            let _removed = self.remove_transient(new).await;
            return Err(error.into());
        }
        let known = &mut self.session.subscriptions;
        known.insert_all(filters(), SubscriptionLocation::Node);
        Ok(refusals)
    }

    fn member(&self, new: &NewSubscription) -> Member {
        let is_shared = new.filter.is_shared();
        Member {
            outbox: Arc::clone(&self.session.outbox),
            shared_filter: is_shared.then(|| Arc::new(new.filter.detached())),
            options: new.options,
            subscription_id: new.subscription_id,
        }
    }

    /// Removes subscriptions from the memory of this node.
    pub(crate) async fn remove_transient(
        &mut self,
        filters: Vec<FilterSpec>,
    ) -> Result<(), RouteError> {
        let (tenant, id) = (&self.tenant, self.session.outbox.id());
        for (index, some) in filters.chunks(MEMBERS_AT_ONCE).enumerate() {
            if index > 0 {
                tokio::task::yield_now().await;
            }
            tenant.local.remove(some.iter(), id);
        }
        self.state.update_node_routes(tenant, filters.iter()).await
    }

    /// Adds subscriptions in the inbox, and removes them from the memory of this node.
    pub(super) async fn add_stored(
        &mut self,
        subscriptions: &[NewSubscription],
        storing: Storing,
    ) -> Result<Refusals, SubscribeError> {
        if subscriptions.is_empty() {
            return Ok(Vec::new());
        }
        self.ensure_queue().await?;
        let inbox = &self.state.inbox;
        let intents = match storing {
            Storing::New if self.tenant.id.is_spread() => {
                Box::pin(self.subscribe_spread(subscriptions)).await?
            }
            Storing::New => inbox.subscribe(self.stored(), subscriptions).await?,
            Storing::Granted => {
                inbox
                    .subscribe_granted(self.stored(), subscriptions)
                    .await?
            }
        };
        if intents.contains(&Intent::New) {
            self.state
                .observe(&self.tenant.limits, LimitCode::Subscriptions);
        }
        let refusals: Refusals = intents.into_iter().map(limit_of).collect();
        let accepted = accepted(subscriptions, &refusals);
        self.add_routes(&accepted).await?;
        let mut of_node = Vec::new();
        for new in accepted {
            self.join_shared(&new.filter, new.options.qos);
            let known = &mut self.session.subscriptions;
            let before = known.insert(&new.filter, SubscriptionLocation::Inbox);
            if before == Some(SubscriptionLocation::Node) {
                of_node.push(new.filter.clone());
            }
        }
        let removed = self.remove_transient(of_node).await;
        removed.map_err(UnknownOutcome::from)?;
        Ok(refusals)
    }

    /// Gives a transient session a queue for its shared subscriptions, if it has none.
    async fn ensure_queue(&mut self) -> Result<(), SessionError> {
        let inbox = &mut self.session.inbox;
        let had_queue = inbox.has_queue();
        if !had_queue && self.session.outbox.has_successor() {
            // The client's next connection has the lock that this needs, so it would wait in vain.
            self.session.outbox.note_arrived_handled();
        }
        inbox.ensure_queue(&self.state.inbox).await?;
        self.tenant.stored_online.add(i64::from(!had_queue));
        Ok(())
    }

    /// A partition knows only its own members of a shared subscription, so all of them are counted in the routes.
    async fn subscribe_spread(
        &mut self,
        subscriptions: &[NewSubscription],
    ) -> Result<Vec<Intent>, SessionError> {
        let (inbox, tenant) = (&self.state.inbox, &self.tenant);
        inbox.renew_outdated_figures(tenant.id).await;
        let (routes, limits) = (tenant.routes.snapshot(), &tenant.limits);
        let members_max = limits.read(|values, _| values.get(LimitCode::ShareMembersMax));
        let is_full =
            Vec::from_iter(subscriptions.iter().map(|NewSubscription { filter, .. }| {
                let is_new_member =
                    filter.is_shared() && !self.session.subscriptions.contains(filter);
                is_new_member && members_max.is_some_and(|max| routes.receivers(filter, max) == max)
            }));
        let with_room = subscriptions
            .iter()
            .zip(&is_full)
            .filter(|(_, is_full)| !**is_full);
        let with_room = Vec::from_iter(with_room.map(|(new, _)| new.clone()));
        let (total, mut steps) = (Total::Subscriptions, Vec::new());
        for some in with_room.chunks(items_per_step(self.state, tenant, total, 1)) {
            tenant.allowances.until_renewed(&[total]).await;
            steps.push(inbox.subscribe(self.stored(), some));
            spend(self.state, tenant, total, some.len() as u64);
        }
        let mut intents = try_join_all(steps).await?.into_iter().flatten();
        let intent = |is_full| match is_full {
            true => Some(Intent::ShareFull),
            false => intents.next(),
        };
        Ok(is_full.into_iter().map_while(intent).collect())
    }

    /// Adds the routes of stored subscriptions, then confirms these.
    pub(super) async fn add_routes(
        &mut self,
        subscriptions: &[&NewSubscription],
    ) -> Result<(), SubscribeError> {
        if subscriptions.is_empty() {
            return Ok(());
        }
        self.write_routes(subscriptions, false).await?;
        let filters = subscriptions.iter().map(|new| new.filter.clone());
        self.confirm(filters.collect());
        Ok(())
    }

    /// Only shared subscriptions can be [paused](tessera_dist::Route::is_paused).
    pub(super) async fn write_routes(
        &mut self,
        subscriptions: &[&NewSubscription],
        are_paused: bool,
    ) -> Result<(), SubscribeError> {
        let routes = subscriptions.iter().map(|new| {
            let options = RouteOptions {
                qos: new.options.qos,
                no_local: match new.filter.is_shared() {
                    true => are_paused,
                    false => new.options.no_local,
                },
                retain_as_published: new.options.retain_as_published,
                subscription_id: new.subscription_id,
            };
            (&new.filter, options)
        });
        let routes: Vec<_> = routes.collect();
        let (dist, receiver, owner) = (&self.state.dist, self.receiver(), self.stored().epoch);
        let added = dist.add_routes(self.tenant.id, &receiver, &routes, owner);
        added.await?;
        Ok(())
    }

    /// Removes subscriptions from the inbox, with their routes.
    pub(super) async fn remove_stored(
        &mut self,
        filters: Vec<FilterSpec>,
    ) -> Result<(), UnknownOutcome> {
        if filters.is_empty() {
            return Ok(());
        }
        let stored = self.state.inbox.unsubscribe(self.stored(), &filters);
        stored.await?;
        self.remove_routes(filters).await?;
        Ok(())
    }

    /// Removes the routes of stored subscriptions that are being removed, then confirms that.
    pub(super) async fn remove_routes(
        &mut self,
        filters: Vec<FilterSpec>,
    ) -> Result<(), RouteError> {
        if filters.is_empty() {
            return Ok(());
        }
        let (dist, receiver, owner) = (&self.state.dist, self.receiver(), self.stored().epoch);
        let removed = dist.remove_routes(self.tenant.id, &receiver, &filters, owner);
        removed.await?;
        self.confirm(filters);
        Ok(())
    }

    /// Tells the inbox that the routes are as it has stored. The command is queued when this returns.
    fn confirm(&self, filters: Vec<FilterSpec>) {
        let confirmed = self.state.inbox.confirm(self.stored(), &filters);
        let (task_state, session) = (Arc::clone(self.state), self.stored().clone());
        let receiver = self.receiver();
        self.state.detach(async move {
            let Err(error) = confirmed.await else { return };
            let tenant = session.tenant;
            tracing::debug!(%tenant, %error, "subscriptions not confirmed");
            let has_ended = error == SessionError::Stale
                && matches!(task_state.inbox.has_session(&session).await, Ok(false));
            if has_ended {
                // The routes of the ended session may have been removed before these were added.
                let dist = &task_state.dist;
                let removed = dist.remove_routes(tenant, &receiver, &filters, OwnerEpoch::LAST);
                if let Err(error) = removed.await {
                    tracing::debug!(%tenant, %error, "routes of an ended session not removed");
                }
            }
        });
    }

    /// Has the inbox notify this connection when messages wait for a member. QoS 0 messages never wait.
    pub(super) fn join_shared(&mut self, filter: &FilterSpec, qos: Qos) {
        let memberships = &mut self.session.shared_memberships;
        memberships.leave(filter);
        if !filter.is_shared() || qos == Qos::AtMostOnce {
            return;
        }
        let owner: Arc<dyn Owner> = Arc::<Outbox>::clone(&self.session.outbox);
        let shares = self.state.inbox.shares();
        let membership = shares.join(self.tenant.id, filter, owner);
        memberships.join(filter.detached(), membership);
    }

    /// Stores the memberships of this transient session in shared subscriptions that have a stored member.
    pub(super) async fn store_memberships(&mut self) -> Result<(), SubscribeError> {
        let own = self.session.subscriptions.of_node();
        let own: Vec<FilterSpec> = own.filter(FilterSpec::is_shared).collect();
        let (inbox, id, mut stored) = (&self.state.inbox, self.session.outbox.id(), Vec::new());
        for filter in own {
            let waiting = inbox.shares().query_queue_len(self.tenant.id, &filter);
            if waiting.await.map_err(UnknownOutcome::from)?.is_none() {
                continue;
            }
            if let Some(member) = self.tenant.local.member(&filter, id) {
                stored.push(NewSubscription {
                    filter,
                    options: member.options,
                    subscription_id: member.subscription_id,
                });
            }
        }
        self.add_stored(&stored, Storing::Granted).await.map(drop)
    }

    pub(super) fn receiver(&self) -> Receiver {
        Receiver::Persistent {
            client: ClientId::clone(&self.stored().client),
            incarnation: self.stored().incarnation,
        }
    }
}

fn accepted<'a>(all: &'a [NewSubscription], refusals: &Refusals) -> Vec<&'a NewSubscription> {
    let each = all.iter().zip(refusals);
    each.filter_map(|(new, refused)| refused.is_none().then_some(new))
        .collect()
}

const fn limit_of(intent: Intent) -> Option<LimitCode> {
    match intent {
        Intent::New | Intent::Known => None,
        Intent::Full => Some(LimitCode::ClientSubscriptionsMax),
        Intent::TenantFull => Some(LimitCode::Subscriptions),
        Intent::ShareFull => Some(LimitCode::ShareMembersMax),
    }
}
