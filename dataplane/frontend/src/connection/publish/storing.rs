//! A PUBLISH while its acknowledgement waits for the stores, and what the client is told afterwards.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{Message, PacketId, ReasonCode};
use tessera_session::Ticket;
use tessera_shard::DiskState;
use tessera_tenancy::OverRate;
use tokio::sync::watch;

use super::Qos2Publish;
use crate::connection::session::completions::{
    Completion, PendingPublish, PublishError, PublishOutcome,
};
use crate::connection::{End, Serving, Session};
use crate::state::FrontendState;
use crate::tenant::store_future::{
    DeliveryError, Refused, StoreFuture, StoreFutures, StoreOutcome, all_stored, for_publisher,
};

/// What happens to a QoS 2 publish that is refused because something is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OnRefusal {
    /// The client is told the reason.
    Tell,
    /// The same, but at a full disk the message waits.
    TellUnlessDiskFull,
    /// The client cannot be told: the connection ends, and the client sends the message again.
    Disconnect,
}

impl Serving {
    /// See [`Completion::Stored`].
    pub(crate) fn complete_stored(
        &mut self,
        publish: PendingPublish,
        stored: StoreOutcome,
    ) -> Result<(), End> {
        let can_refuse = self.link.is_v5();
        let outcome = match for_publisher(stored, can_refuse) {
            Ok(()) => Ok(PublishOutcome::plain(ReasonCode::Success)),
            Err(DeliveryError::Refused(Refused::DiskFull)) if !self.is_told_of_full_disk() => {
                let disk = self.state.inbox.disk_state();
                self.session.completions.push(async move {
                    Completion::Publish(publish, Err(until_disk_has_room(disk).await))
                });
                return Ok(());
            }
            Err(error) if self.await_room(publish, &error) => return Ok(()),
            Err(DeliveryError::Refused(refused)) => Ok(refusal_of(&refused)),
            Err(error @ DeliveryError::Transient(_)) => Err(error.into()),
        };
        self.complete_pending(publish, outcome)
    }

    /// A publish does not wait for stores or receivers any more.
    pub(crate) fn complete_pending(
        &mut self,
        publish: PendingPublish,
        outcome: Result<PublishOutcome, PublishError>,
    ) -> Result<(), End> {
        self.session.waiting_bytes -= publish.waiting_bytes;
        self.session.needs_flush |= outcome.is_err();
        self.reporter().count_acknowledgements(1, publish.since);
        match outcome {
            Ok(outcome) => self.link.complete_publish(publish.ticket, outcome),
            Err(error) => {
                self.link.inbound.abandon_publish(publish.ticket);
                Err(End::unknown_outcome(&error))
            }
        }
    }

    /// Whether a full disk refuses the client's messages. Otherwise they wait for room. A caller over HTTP is always told.
    pub(super) fn is_told_of_full_disk(&self) -> bool {
        let waits = || self.session.tenant.limits.settings().over_rate == OverRate::Wait;
        self.link.is_v5() && (self.session.is_inner() || !waits())
    }
}

impl Session {
    /// A QoS 0 message has no acknowledgement. But if the client subscribes after it, it must find the message.
    pub(super) fn store_qos0(&mut self, store_futures: StoreFutures) {
        self.pending_qos0 += 1;
        self.completions.push(async move {
            let stored = all_stored(store_futures, true).await;
            if let Err(error) = &stored {
                tracing::debug!(%error, "QoS 0 message not stored");
            }
            let needs_flush = matches!(stored, Err(DeliveryError::Transient(_)));
            Completion::StoredQos0 { needs_flush }
        });
    }

    /// Lets a publish without a number in the inbox wait for its stores.
    pub(super) fn store(
        &mut self,
        publish: PendingPublish,
        mut store_futures: StoreFutures,
        can_refuse: bool,
    ) {
        match store_futures.pop() {
            Some(StoreFuture::Batched(added)) if store_futures.is_empty() => {
                return self.completions.push_batched(publish, added);
            }
            last @ (Some(_) | None) => store_futures.extend(last),
        }
        self.completions.push(async move {
            Completion::Stored(publish, all_stored(store_futures, can_refuse).await)
        });
    }

    /// Stores the refusal before it leaves. Otherwise the client's next message with that identifier would
    /// get the number of this one, and receivers would drop it.
    pub(super) fn refuse_repeated(
        &mut self,
        state: &Arc<FrontendState>,
        (ticket, id, message): (Ticket, PacketId, &Message),
        outcome: PublishOutcome,
        since: Duration,
    ) {
        let recorded = self.inbox.qos2_refused(state, id, message);
        let publish = PendingPublish {
            ticket,
            waiting_bytes: 0,
            since,
        };
        self.completions.push(async move {
            let outcome = recorded.await.map(|()| outcome);
            Completion::Publish(publish, outcome.map_err(PublishError::from))
        });
    }

    /// Before PUBREC leaves, the publisher's session must store that all receivers have the message. This goes on if
    /// the connection ends. If the client sends the message again, receivers that have it skip it.
    pub(super) fn store_qos2(
        &mut self,
        state: &Arc<FrontendState>,
        publish: PendingPublish,
        (qos2, message): (&Qos2Publish, &Message),
        store_futures: StoreFutures,
        on_refusal: OnRefusal,
    ) {
        let can_tell = on_refusal != OnRefusal::Disconnect;
        let delivery = StoreFuture::boxed(all_stored(store_futures, can_tell));
        let stored = qos2.recorder.record_after(qos2.id, delivery);
        let recorded = self.inbox.qos2_refused(state, qos2.id, message);
        // A repeated message may be in its queues already, so it waits for room on the disk.
        let can_refuse = on_refusal == OnRefusal::Tell && !qos2.is_repeated;
        let disk = (!can_refuse).then(|| state.inbox.disk_state());
        self.completions.push(async move {
            let outcome = match (stored.await, disk) {
                (Ok(()), _) => Ok(PublishOutcome::plain(ReasonCode::Success)),
                (Err(DeliveryError::Refused(Refused::DiskFull)), Some(disk)) => {
                    Err(until_disk_has_room(disk).await)
                }
                // After a refusal the client uses the packet identifier for another message.
                (Err(DeliveryError::Refused(refused)), _) if can_tell => {
                    let recorded = recorded.await.map_err(PublishError::from);
                    recorded.map(|()| refusal_of(&refused))
                }
                // Some receivers may have the message. After a refusal the client would send it as a new one, and
                // they would get it twice. So the connection ends, and the client sends the same one again.
                (Err(error), _) => Err(error.into()),
            };
            Completion::Publish(publish, outcome)
        });
    }
}

/// A client that is not told of a refusal sends the message again when its connection ends. While the disk is full
/// that would not help, so the client stays connected and waits. Returns the error that ends the connection afterwards.
async fn until_disk_has_room(mut disk: watch::Receiver<DiskState>) -> PublishError {
    // An error means that the node is shutting down.
    drop(disk.wait_for(|disk| *disk != DiskState::Full).await);
    DeliveryError::store(&Refused::DiskFull).into()
}

pub(super) fn refusal_of(refused: &Refused) -> PublishOutcome {
    let code = match refused {
        Refused::QueueFull(full, _) | Refused::RetainedFull(full) => {
            return PublishOutcome::full(refused.to_string(), full.of.name(), full.max);
        }
        Refused::DiskFull => ReasonCode::QuotaExceeded,
        Refused::OtherVersion => return PublishOutcome::other_version(refused.to_string()),
        Refused::Unstorable(_) => ReasonCode::UnspecifiedError,
    };
    PublishOutcome::refused(code, refused.to_string())
}
