//! Adding, removing and loading the subscriptions of a session.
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
use tessera_inbox::{Intent, NewSubscription, SessionError, StoredSubscription, SubscriptionState};
use tessera_mqtt::{ClientId, FilterSpec};
use tessera_session::QUEUE_PREFIX;
use tessera_tenancy::LimitCode;

use super::reading::yield_between_judgements;
use super::session::Session;
use super::subscription_error::{SubscribeError, UnknownOutcome, end_without_answer};
use super::subscription_state::SubscriptionLocation;
use super::writer::WritePermit;
use super::{Connection, End};
use crate::outbox::EndReason;
use crate::publish::route::{items_per_step, spend};
use crate::state::FrontendState;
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

impl Session {
    /// Adds subscriptions in the memory of this node.
    pub(super) async fn add_transient(
        &mut self,
        state: &Arc<FrontendState>,
        subscriptions: &[NewSubscription],
    ) -> Result<Refusals, SubscribeError> {
        let tenant = Arc::clone(&self.tenant);
        let mut refusals = Vec::with_capacity(subscriptions.len());
        for some in subscriptions.chunks(MEMBERS_AT_ONCE) {
            let members = some.iter().map(|new| (&new.filter, self.member(new)));
            tenant.local.insert(members, &tenant.limits, &mut refusals);
        }
        let accepted = accepted(subscriptions, &refusals);
        let filters = || accepted.iter().map(|new| &new.filter);
        if let Err(error) = state.update_node_routes(&tenant, filters()).await {
            let known = &self.subscriptions;
            let new = filters().filter(|filter| !known.contains(filter));
            let new = new.cloned().collect();
            // A route that stays leads to no member.
            let _removed = self.remove_transient(state, new).await;
            return Err(error.into());
        }
        for filter in filters() {
            self.subscriptions
                .insert(filter, SubscriptionLocation::Node);
        }
        Ok(refusals)
    }

    fn member(&self, new: &NewSubscription) -> Member {
        let is_shared = new.filter.is_shared();
        Member {
            outbox: Arc::clone(&self.outbox),
            shared_filter: is_shared.then(|| Arc::new(new.filter.detached())),
            options: new.options,
            subscription_id: new.subscription_id,
        }
    }

    /// Removes subscriptions from the memory of this node.
    pub(super) async fn remove_transient(
        &mut self,
        state: &Arc<FrontendState>,
        filters: Vec<FilterSpec>,
    ) -> Result<(), RouteError> {
        for (index, some) in filters.chunks(MEMBERS_AT_ONCE).enumerate() {
            if index > 0 {
                tokio::task::yield_now().await;
            }
            self.tenant.local.remove(some.iter(), self.outbox.id());
        }
        state.update_node_routes(&self.tenant, filters.iter()).await
    }

    /// Adds subscriptions in the inbox, and removes them from the memory of this node.
    pub(super) async fn add_stored(
        &mut self,
        state: &Arc<FrontendState>,
        subscriptions: &[NewSubscription],
        storing: Storing,
    ) -> Result<Refusals, SubscribeError> {
        if subscriptions.is_empty() {
            return Ok(Vec::new());
        }
        self.ensure_queue(&state.inbox).await?;
        let inbox = &state.inbox;
        let intents = match storing {
            Storing::New if self.tenant.id.is_spread() => {
                Box::pin(self.subscribe_spread(state, subscriptions)).await?
            }
            Storing::New => inbox.subscribe(&self.inbox.session, subscriptions).await?,
            Storing::Granted => {
                inbox
                    .subscribe_granted(&self.inbox.session, subscriptions)
                    .await?
            }
        };
        if intents.contains(&Intent::New) {
            state.observe(&self.tenant.limits, LimitCode::Subscriptions);
        }
        let refusals: Refusals = intents.into_iter().map(limit_of).collect();
        let accepted = accepted(subscriptions, &refusals);
        self.add_routes(state, &accepted).await?;
        let mut of_node = Vec::new();
        for new in accepted {
            self.join_shared(state, &new.filter, new.options.qos);
            let before = self
                .subscriptions
                .insert(&new.filter, SubscriptionLocation::Inbox);
            if before == Some(SubscriptionLocation::Node) {
                of_node.push(new.filter.clone());
            }
        }
        let removed = self.remove_transient(state, of_node).await;
        removed.map_err(UnknownOutcome::from)?;
        Ok(refusals)
    }

    /// A partition knows only its own members of a shared subscription, so all of them are counted in the routes.
    async fn subscribe_spread(
        &mut self,
        state: &Arc<FrontendState>,
        subscriptions: &[NewSubscription],
    ) -> Result<Vec<Intent>, SessionError> {
        state.inbox.renew_outdated_figures(self.tenant.id).await;
        let routes = self.tenant.routes.snapshot();
        let members_max = self
            .tenant
            .limits
            .read(|values, _| values.get(LimitCode::ShareMembersMax));
        let is_full =
            Vec::from_iter(subscriptions.iter().map(|NewSubscription { filter, .. }| {
                let is_new_member = filter.is_shared() && !self.subscriptions.contains(filter);
                is_new_member && members_max.is_some_and(|max| routes.receivers(filter, max) == max)
            }));
        let with_room = subscriptions
            .iter()
            .zip(&is_full)
            .filter(|(_, is_full)| !**is_full);
        let with_room = Vec::from_iter(with_room.map(|(new, _)| new.clone()));
        let (tenant, total, mut steps) = (&self.tenant, Total::Subscriptions, Vec::new());
        for some in with_room.chunks(items_per_step(state, tenant, total, 1)) {
            tenant.allowances.until_renewed(&[total]).await;
            steps.push(state.inbox.subscribe(&self.inbox.session, some));
            spend(state, tenant, total, some.len() as u64);
        }
        let mut intents = try_join_all(steps).await?.into_iter().flatten();
        let intent = |is_full| match is_full {
            true => Some(Intent::ShareFull),
            false => intents.next(),
        };
        Ok(is_full.into_iter().map_while(intent).collect())
    }

    /// Adds the routes of stored subscriptions, then confirms these.
    async fn add_routes(
        &mut self,
        state: &Arc<FrontendState>,
        subscriptions: &[&NewSubscription],
    ) -> Result<(), SubscribeError> {
        if subscriptions.is_empty() {
            return Ok(());
        }
        let routes = subscriptions.iter().map(|new| {
            let options = RouteOptions {
                qos: new.options.qos,
                no_local: new.options.no_local,
                retain_as_published: new.options.retain_as_published,
                subscription_id: new.subscription_id,
            };
            (&new.filter, options)
        });
        let routes: Vec<_> = routes.collect();
        let (receiver, owner) = (self.receiver(), self.inbox.session.epoch);
        let added = state
            .dist
            .add_routes(self.tenant.id, &receiver, &routes, owner);
        added.await?;
        let filters = subscriptions.iter().map(|new| new.filter.clone());
        self.confirm(state, filters.collect());
        Ok(())
    }

    /// Removes subscriptions from the inbox, with their routes.
    pub(super) async fn remove_stored(
        &mut self,
        state: &Arc<FrontendState>,
        filters: Vec<FilterSpec>,
    ) -> Result<(), UnknownOutcome> {
        if filters.is_empty() {
            return Ok(());
        }
        let stored = state.inbox.unsubscribe(&self.inbox.session, &filters);
        stored.await?;
        self.remove_routes(state, filters).await?;
        Ok(())
    }

    /// Removes the routes of stored subscriptions that are being removed, then confirms that.
    async fn remove_routes(
        &mut self,
        state: &Arc<FrontendState>,
        filters: Vec<FilterSpec>,
    ) -> Result<(), RouteError> {
        if filters.is_empty() {
            return Ok(());
        }
        let (receiver, owner) = (self.receiver(), self.inbox.session.epoch);
        let removed = state
            .dist
            .remove_routes(self.tenant.id, &receiver, &filters, owner);
        removed.await?;
        self.confirm(state, filters);
        Ok(())
    }

    /// Tells the inbox that the routes are as it has stored. The command is queued when this returns.
    fn confirm(&self, state: &Arc<FrontendState>, filters: Vec<FilterSpec>) {
        let confirmed = state.inbox.confirm(&self.inbox.session, &filters);
        let (task_state, session) = (Arc::clone(state), self.inbox.session.clone());
        let receiver = self.receiver();
        state.detach(async move {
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

    /// Loads the stored subscriptions page by page.
    async fn load_subscriptions(&mut self, state: &Arc<FrontendState>) -> Result<(), End> {
        let (mut after, mut are_denials_final) = (None, !state.confirms_denials());
        loop {
            let (inbox, session) = (&state.inbox, &self.inbox.session);
            let page = inbox.subscriptions(session, after.as_ref()).await;
            let page = page.map_err(|error| end_without_answer(&error))?;
            let Some(last) = page.last() else {
                return Ok(());
            };
            after = Some(last.filter.clone());
            let (allowed, denied) = self.judge_page(state, page, &mut are_denials_final).await?;
            let taken = self.take_over_page(state, allowed, denied).await;
            taken.map_err(|error| end_without_answer(&error))?;
        }
    }

    /// Divides stored subscriptions into those that the client may keep, and the filters of the others.
    async fn judge_page(
        &mut self,
        state: &FrontendState,
        page: Vec<StoredSubscription>,
        are_denials_final: &mut bool,
    ) -> Result<(Vec<StoredSubscription>, Vec<FilterSpec>), End> {
        let (mut allowed, mut denied) = (Vec::with_capacity(page.len()), Vec::new());
        for (at, stored) in page.into_iter().enumerate() {
            let mut is_allowed = self.may_keep(&stored.filter);
            if !is_allowed && !std::mem::replace(are_denials_final, true) {
                Box::pin(self.catch_up_rights(state)).await?;
                is_allowed = self.may_keep(&stored.filter);
            }
            match is_allowed {
                true => allowed.push(stored),
                false => denied.push(stored.filter),
            }
            yield_between_judgements(at + 1, &self.device).await;
        }
        Ok((allowed, denied))
    }

    fn may_keep(&self, filter: &FilterSpec) -> bool {
        // An older version granted `$queue/…` as a plain filter. It gets no message, and UNSUBSCRIBE cannot name it.
        let is_dead = !filter.is_shared() && filter.filter.as_bytes().starts_with(QUEUE_PREFIX);
        !is_dead && (self.is_integration() || self.may_subscribe(filter, self.wide_subscriptions()))
    }

    /// Takes over the policy and the setting under which other nodes may have granted the stored subscriptions.
    async fn catch_up_rights(&mut self, state: &FrontendState) -> Result<(), End> {
        self.run_keep_alive(state, false);
        let caught_up = state.catch_up_config(self.tenant.id).await;
        caught_up.map_err(|_lag| End::Server(EndReason::ConfigBehind))?;
        if self.tenant.filters_messages() {
            self.outbox.start_filtering(&state.login);
        }
        self.update_policy(&state.login).map_err(End::Server)
    }

    /// Removes subscriptions that the policy denies now, and finishes changes that an earlier connection began. If
    /// that fails the connection must end: its routes would differ from the subscriptions that it answers for.
    async fn take_over_page(
        &mut self,
        state: &Arc<FrontendState>,
        allowed: Vec<StoredSubscription>,
        denied: Vec<FilterSpec>,
    ) -> Result<(), UnknownOutcome> {
        let (mut leaving, mut intended) = (Vec::new(), Vec::new());
        for stored in allowed {
            let StoredSubscription {
                filter,
                options,
                subscription_id,
                state: stage,
            } = stored;
            match stage {
                SubscriptionState::Leaving => {
                    leaving.push(filter);
                    continue;
                }
                SubscriptionState::Intended => intended.push(NewSubscription {
                    filter: filter.clone(),
                    options,
                    subscription_id,
                }),
                SubscriptionState::Confirmed => {}
            }
            self.join_shared(state, &filter, options.qos);
            self.subscriptions
                .insert(&filter, SubscriptionLocation::Inbox);
        }
        self.remove_stored(state, denied).await?;
        self.remove_routes(state, leaving).await?;
        let intended: Vec<_> = intended.iter().collect();
        match self.add_routes(state, &intended).await {
            Ok(()) => Ok(()),
            Err(SubscribeError::Unknown(error)) if !error.is_disk_full() => Err(error),
            // A client must be able to take its messages while the disk is full, because that makes room.
            Err(error) => {
                tracing::warn!(tenant = %self.tenant.id, %error, "routes of stored subscriptions not added");
                Ok(())
            }
        }
    }

    pub(super) fn receiver(&self) -> Receiver {
        Receiver::Persistent {
            client: ClientId::clone(&self.inbox.session.client),
            incarnation: self.inbox.session.incarnation,
        }
    }
}

impl Connection {
    /// Writes CONNACK, then loads the subscriptions of a resumed session. The client's next packets wait for that.
    pub(super) async fn load_subscriptions(&mut self) -> Result<(), End> {
        self.write()?;
        // Another node may have been told already that this connection submits nothing more.
        if let Some(reason) = self.session.as_ref().and_then(|own| own.outbox.fenced()) {
            return Err(End::Server(reason));
        }
        if let Some(session) = self.session.take_if(|session| session.inbox.is_resumed()) {
            self.load_subscriptions_of(session).await?;
        }
        let Some(session) = &mut self.session else {
            return Ok(());
        };
        session.note_subscriptions();
        let checked = session.check_subscriptions(&self.state).await;
        checked.map_err(End::Server)
    }

    async fn load_subscriptions_of(&mut self, mut session: Box<Session>) -> Result<(), End> {
        let (state, outbox) = (Arc::clone(&self.state), Arc::clone(&session.outbox));
        let permit = WritePermit {
            tenant: session.tenant.id,
            outbox: &outbox,
        };
        let loaded = self
            .writer_with(permit)
            .write_during(session.load_subscriptions(&state))
            .await;
        self.session = Some(session);
        loaded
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
