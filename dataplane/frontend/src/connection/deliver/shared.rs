//! Shared subscriptions whose messages go through the inbox (protocols/messages.md, Shared subscriptions). A connection takes
//! messages that wait for any member when its client has room and its own queue is empty.

use std::sync::Arc;

use tessera_inbox::{Inbox, SessionError, SessionRef};
use tessera_mqtt::FilterSpec;

use crate::connection::Session;
use crate::connection::session::completions::Completion;
use crate::connection::session::inbox::RETRY_PAUSE;
use crate::state::FrontendState;

impl Session {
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
        let may_wait = |filter: &&FilterSpec| state.inbox.shares().may_have_waiting(tenant, filter);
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
        let shares = inbox.shares();
        if shares.take_waiting(session, filter, room, now_ms).await? {
            return Ok(true);
        }
    }
    Ok(false)
}
