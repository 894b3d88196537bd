//! Shared subscriptions whose messages go through the inbox (protocols/messages.md, Shared subscriptions). A connection takes
//! messages that wait for any member when its client has room and its own queue is empty.

use std::sync::Arc;

use tessera_inbox::{Inbox, NewSubscription, Owner, SessionError, SessionRef};
use tessera_mqtt::{FilterSpec, Qos};

use super::completions::Completion;
use super::inbox_session::RETRY_PAUSE;
use super::session::Session;
use super::subscription_error::{SubscribeError, UnknownOutcome, end_without_answer};
use super::subscriptions::Storing;
use super::writer::WritePermit;
use super::{Connection, End};
use crate::outbox::Outbox;
use crate::state::FrontendState;

impl Session {
    /// Has the inbox notify this connection when messages wait for a member. QoS 0 messages never wait.
    pub(super) fn join_shared(&mut self, state: &FrontendState, filter: &FilterSpec, qos: Qos) {
        self.shared_memberships.leave(filter);
        if !filter.is_shared() || qos == Qos::AtMostOnce {
            return;
        }
        let owner: Arc<dyn Owner> = Arc::<Outbox>::clone(&self.outbox);
        let membership = state.inbox.join_shared(self.tenant.id, filter, owner);
        self.shared_memberships.join(filter.detached(), membership);
    }

    /// Takes waiting messages, as far as the client has room.
    pub(super) fn take_shared_messages(&mut self, state: &Arc<FrontendState>) {
        if !self.shared_memberships.should_take() {
            return;
        }
        let room = self
            .outbox
            .inspect(|outbound, _bytes| outbound.window_room());
        if room == 0 {
            return;
        }
        self.shared_memberships.begin_look();
        let tenant = self.tenant.id;
        let may_wait = |filter: &&FilterSpec| state.inbox.may_have_waiting(tenant, filter);
        let filters = self.shared_memberships.filters().filter(may_wait);
        let mut filters: Vec<_> = filters.cloned().collect();
        if filters.is_empty() {
            return;
        }
        let (inbox, session) = (state.inbox.clone(), self.inbox.session.clone());
        // The subscriptions take turns, because the queue of a busy one may never be empty.
        let first = self.shared_memberships.begin_take() % filters.len();
        filters.rotate_left(first);
        let now_ms = state.environment.now_ms();
        self.completions.push(async move {
            let taken = take_first(&inbox, &session, &filters, room, now_ms).await;
            if let Err(error) = &taken {
                tracing::debug!(%tenant, %error, "no messages of a shared subscription taken");
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            let may_have_more = taken != Ok(false);
            Completion::TookShared { may_have_more }
        });
    }

    /// Stores the memberships of this transient session in shared subscriptions that have a stored member.
    async fn store_memberships(
        &mut self,
        state: &Arc<FrontendState>,
    ) -> Result<(), SubscribeError> {
        let own = self.subscriptions.of_node();
        let own: Vec<FilterSpec> = own.filter(FilterSpec::is_shared).collect();
        let mut stored = Vec::new();
        for filter in own {
            let waiting = state.inbox.query_shared_queue_len(self.tenant.id, &filter);
            if waiting.await.map_err(UnknownOutcome::from)?.is_none() {
                continue;
            }
            if let Some(member) = self.tenant.local.member(&filter, self.outbox.id()) {
                stored.push(NewSubscription {
                    filter,
                    options: member.options,
                    subscription_id: member.subscription_id,
                });
            }
        }
        self.add_stored(state, &stored, Storing::Granted)
            .await
            .map(drop)
    }
}

/// Takes messages of the first of these subscriptions that has any. `false`: none has.
async fn take_first(
    inbox: &Inbox,
    session: &SessionRef,
    filters: &[FilterSpec],
    room: usize,
    now_ms: u64,
) -> Result<bool, SessionError> {
    for filter in filters {
        if inbox.take_waiting(session, filter, room, now_ms).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

impl Connection {
    pub(super) fn must_store_shared_subscriptions(&self) -> bool {
        let session = self.session.as_ref();
        session.is_some_and(|session| session.shared_memberships.must_store())
    }

    /// See [`Session::store_memberships`].
    pub(super) async fn store_shared_subscriptions(&mut self) -> Result<(), End> {
        let Some(mut session) = self.session.take() else {
            return Ok(());
        };
        session.shared_memberships.note_stored();
        let (state, outbox) = (Arc::clone(&self.state), Arc::clone(&session.outbox));
        let permit = WritePermit {
            tenant: session.tenant.id,
            outbox: &outbox,
        };
        let storing = session.store_memberships(&state);
        let stored = self.writer_with(permit).write_during(storing).await;
        self.session = Some(session);
        stored.map_err(|error| end_without_answer(&error))
    }
}
