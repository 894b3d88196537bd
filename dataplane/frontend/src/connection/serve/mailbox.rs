//! Carries out the requests that other tasks have left for this connection in [`crate::connected::mailboxes`].

use tessera_inbox::{Dropped, SessionError};

use crate::connected::mailboxes::MailboxRequest;
use crate::connection::{End, Serving};

impl Serving {
    /// Carries out all waiting requests. A reply that cannot be sent is no error: its caller has stopped waiting.
    pub(crate) async fn handle_mailbox_requests(&mut self) -> Result<(), End> {
        for request in self.state.mailboxes.take(&self.session.outbox) {
            match request {
                MailboxRequest::Filters(reply) => {
                    let _gone = reply.send(self.session.subscriptions.of_node().collect());
                }
                MailboxRequest::Preview(policy, reply) => {
                    self.turn.note_rows(self.session.subscriptions.len());
                    let _gone = reply.send(self.session.preview(policy).await);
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
        let (inbox, owner) = (self.state.inbox.clone(), self.session.inbox.session.clone());
        let queues = inbox.queues();
        let dropping = queues.drop_oldest(owner.tenant, &owner.client, through, Some(&owner));
        match self.write_during(dropping).await {
            // The command may still be applied, and would not know of messages that are sent until then.
            Err(error @ SessionError::Propose(_)) => Err(End::unknown_outcome(&error)),
            outcome => Ok(outcome),
        }
    }
}
