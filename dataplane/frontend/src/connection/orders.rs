//! What others have ordered: see [`crate::connected::mailboxes`].

use tessera_mqtt::{FilterSpec, ReasonCode, SubscribeFilter};
use tessera_session::SubscribeOutcome;

use super::{Connection, End};
use crate::connected::mailboxes::Order;

impl Connection {
    pub(super) fn has_orders(&self) -> bool {
        let session = self.session.as_ref();
        session.is_some_and(|session| self.shared.orders.has_any(session.outbox.id()))
    }

    /// Whoever ordered something may have stopped waiting for the result.
    pub(super) async fn follow_orders(&mut self) -> Result<(), End> {
        let Some(session) = &self.session else {
            return Ok(());
        };
        for order in self.shared.orders.take(session.outbox.id()) {
            match order {
                Order::Filters(told) => {
                    let _gone = told.send(self.transient_filters());
                }
                Order::Subscribe(filter, told) => {
                    let _gone = told.send(self.subscribe_for_client(filter).await?);
                    self.send_first_retained().await?;
                }
                Order::Unsubscribe(filter, told) => {
                    let _gone = told.send(self.unsubscribe_for_client(filter).await?);
                }
            }
        }
        Ok(())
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
