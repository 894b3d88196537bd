//! Records in a publisher's session that all receivers have its QoS 2 messages (protocols/messages.md, Exactly once).
//!
//! The messages of one read have one task for this, so that it goes on if the connection ends. Those that are delivered at the
//! same time share a command, but none waits for another.

use std::future::ready;
use std::sync::Arc;

use futures_util::{FutureExt as _, Stream, StreamExt as _, stream};
use tessera_inbox::SessionRef;
use tessera_mqtt::PacketId;
use tokio::sync::{mpsc, oneshot};

use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::store_future::{DeliveryError, StoreFuture, StoreOutcome, outcome_of_task};

/// The handle of that task. The task ends when all handles are dropped and all messages are recorded.
#[derive(Debug, Clone)]
pub(super) struct DeliveryRecorder(mpsc::Sender<(Unrecorded, StoreFuture)>);

/// A message whose delivery is not recorded yet.
struct Unrecorded {
    id: PacketId,
    outcome: oneshot::Sender<StoreOutcome>,
}

impl DeliveryRecorder {
    /// For at most `count` messages, which must fit into one command.
    pub(crate) fn start(
        state: &Arc<FrontendState>,
        tenant: Arc<Tenant>,
        session: SessionRef,
        count: usize,
    ) -> Self {
        let (sender, mut receiver) = mpsc::channel(count);
        let task_state = Arc::clone(state);
        state.detach(async move {
            let messages = stream::poll_fn(move |cx| receiver.poll_recv(cx));
            let record = |delivered| record(&task_state, &session, delivered);
            let groups = delivered_together(messages, count);
            groups.for_each_concurrent(count, record).await;
            task_state.tenants.release(tenant);
        });
        Self(sender)
    }

    /// Records the message when `delivery` has succeeded. Resolves when that is stored, or when either has failed.
    pub(super) fn record_after(
        &self,
        id: PacketId,
        delivery: StoreFuture,
    ) -> impl Future<Output = StoreOutcome> + Send + use<> {
        let (outcome, recorded) = oneshot::channel();
        // This fails only if the task was ended. Then `outcome` is dropped.
        drop(self.0.try_send((Unrecorded { id, outcome }, delivery)));
        outcome_of_task(recorded)
    }
}

impl Unrecorded {
    fn finish(self, outcome: StoreOutcome) {
        // The connection may have ended.
        self.outcome.send(outcome).unwrap_or_default();
    }
}

/// Groups the messages whose deliveries succeed at the same time. The others get their errors at once.
fn delivered_together(
    messages: impl Stream<Item = (Unrecorded, StoreFuture)>,
    count: usize,
) -> impl Stream<Item = Vec<Unrecorded>> {
    let await_delivery = |(message, delivery): (Unrecorded, StoreFuture)| {
        delivery.map(|outcome| match outcome {
            Ok(()) => Some(message),
            failure @ Err(_) => {
                message.finish(failure);
                None
            }
        })
    };
    let finished = messages.map(await_delivery).buffer_unordered(count);
    finished.filter_map(ready).ready_chunks(count)
}

async fn record(state: &FrontendState, session: &SessionRef, delivered: Vec<Unrecorded>) {
    let ids = Vec::from_iter(delivered.iter().map(|message| message.id));
    let recorded = state.inbox.qos2_received(session, &ids).await;
    let recorded = recorded.map_err(|error| DeliveryError::store(&error));
    for message in delivered {
        message.finish(recorded.clone());
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use super::*;
    use crate::tenant::store_future::Refused;

    #[test]
    fn messages_that_are_delivered_together_share_a_command_and_none_waits_for_another() {
        let (mut deliveries, mut outcomes) = (Vec::new(), Vec::new());
        let messages = [1, 2, 3, 4].map(|id| {
            let ((delivery, delivered), (outcome, told)) = (oneshot::channel(), oneshot::channel());
            deliveries.push(Some(delivery));
            outcomes.push(told);
            let id = PacketId::new(id).unwrap();
            let delivered = StoreFuture::boxed(delivered.map(Result::unwrap));
            (Unrecorded { id, outcome }, delivered)
        });
        let mut groups = pin!(delivered_together(stream::iter(messages), 4));
        let mut next_ids = || {
            let group = groups.next().now_or_never()??;
            Some(Vec::from_iter(group.iter().map(|message| message.id.get())))
        };
        let mut finish = |at: usize, outcome| deliveries[at].take().unwrap().send(outcome).unwrap();
        assert_eq!(next_ids(), None);

        let refusal = DeliveryError::from(Refused::DiskFull);
        finish(1, Ok(()));
        finish(2, Err(refusal.clone()));
        finish(3, Ok(()));
        assert_eq!(next_ids(), Some(vec![2, 4]));
        assert_eq!(outcomes[2].try_recv(), Ok(Err(refusal)));
        finish(0, Ok(()));
        assert_eq!(next_ids(), Some(vec![1]));
    }
}
