//! Carries out the requests that other tasks have left for this connection in [`crate::connected::mailboxes`].

use tessera_inbox::{Dropped, SessionError};
use tessera_mqtt::{FilterSpec, ReasonCode, SubscribeFilter};
use tessera_session::SubscribeOutcome;

use super::{Connection, End};
use crate::connected::mailboxes::MailboxRequest;

impl Connection {
    pub(super) fn has_mailbox_requests(&self) -> bool {
        let session = self.session.as_ref();
        session.is_some_and(|session| session.outbox.has_mail())
    }

    /// Carries out all waiting requests. A reply that cannot be sent is no error: its caller has stopped waiting.
    pub(super) async fn handle_mailbox_requests(&mut self) -> Result<(), End> {
        let Some(session) = &self.session else {
            return Ok(());
        };
        for request in self.state.mailboxes.take(&session.outbox) {
            match request {
                MailboxRequest::Filters(reply) => {
                    let _gone = reply.send(self.transient_filters());
                }
                MailboxRequest::Preview(policy, reply) => {
                    let session = self.session.as_mut().ok_or(End::Lost)?;
                    self.turn.note_rows(session.subscriptions.len());
                    let _gone = reply.send(session.preview(policy).await);
                }
                MailboxRequest::Subscribe(filter, reply) => {
                    let _gone = reply.send(self.subscribe_for_client(filter).await?);
                    self.send_first_retained().await?;
                }
                MailboxRequest::DropQueued(through, reply) => {
                    let _gone = reply.send(self.drop_queued(through).await?);
                }
                MailboxRequest::Unsubscribe(filter, reply) => {
                    let _gone = reply.send(self.unsubscribe_for_client(filter).await?);
                }
            }
        }
        Ok(())
    }

    /// Only this task fetches from the queue, so the inbox knows exactly which of the dropped messages were sent.
    async fn drop_queued(
        &mut self,
        through: Option<u64>,
    ) -> Result<Result<Option<Dropped>, SessionError>, End> {
        let Some(session) = &self.session else {
            return Ok(Ok(None));
        };
        let (inbox, owner) = (self.state.inbox.clone(), session.inbox.session.clone());
        let dropping = inbox.drop_queued(owner.tenant, &owner.client, through, Some(&owner));
        match self.write_during(dropping).await {
            // The command may still be applied, and would not know of messages that are sent until then.
            Err(error @ SessionError::Propose(_)) => Err(End::unknown_outcome(&error)),
            outcome => Ok(outcome),
        }
    }

    /// Filters of subscriptions that are only in the memory of this node.
    fn transient_filters(&self) -> Vec<FilterSpec> {
        let session = self.session.as_ref();
        session.map_or_else(Vec::new, |session| {
            session.subscriptions.of_node().collect()
        })
    }

    async fn subscribe_for_client(
        &mut self,
        filter: SubscribeFilter,
    ) -> Result<SubscribeOutcome, End> {
        let request = self.inbound.subscribe_for_client(filter)?;
        let outcomes = self.add_subscriptions(&request).await?.outcomes;
        let outcome = outcomes.first().copied();
        Ok(outcome.unwrap_or(Err(ReasonCode::UnspecifiedError)))
    }

    async fn unsubscribe_for_client(&mut self, filter: FilterSpec) -> Result<ReasonCode, End> {
        let request = self.inbound.unsubscribe_for_client(&filter);
        let codes = self.remove_subscriptions(&request).await?;
        Ok(codes
            .first()
            .copied()
            .unwrap_or(ReasonCode::UnspecifiedError))
    }
}
