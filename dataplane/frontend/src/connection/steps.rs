//! Steps: what a packet has to wait for before the next one is handled.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::PublishOrigin;
use tessera_mqtt::PacketId;
use tessera_session::{InboundPublish, SubscribeRequest, Ticket, UnsubscribeRequest};

use super::delivery_recorder::DeliveryRecorder;
use super::rate::Pause;
use super::{Connection, End};
use crate::publish::route::{FanOut, Publication};
use crate::publish::targets::Targets;

/// Something to wait for before the next packet is handled.
#[derive(Debug)]
pub(crate) enum Step {
    /// The tenant is over its rate: after a pause the publish is tried again.
    Pause {
        publish: ReceivedPublish,
        pause: Pause,
    },
    /// The connection is behind a rate, and its next packets may have been read ahead.
    CatchUp,
    /// A QoS 2 publish of a persistent session: it gets a stored number before it goes to its receivers.
    PublishQos2(ReceivedPublish),
    /// The publish has too many receivers to hand it to all of them at once, or it is blocked.
    FanOut(Box<LargeFanOut>),
    Subscribe(SubscribeRequest),
    Unsubscribe(UnsubscribeRequest),
    /// A packet has begun whose length is above that of a small payload: it needs a permit for its memory.
    ReadLargePacket,
    /// The client has more to do than fits in one turn.
    Yield,
    /// The client has sent much that no rate counts, so it is not read for this long.
    Rest(Duration),
}

impl Step {
    /// Whether it only lets other tasks run, and waits for nothing else.
    pub(super) const fn is_next_turn(&self) -> bool {
        matches!(self, Self::FanOut(_) | Self::Yield)
    }
}

/// A PUBLISH of the client.
#[derive(Debug)]
pub(crate) struct ReceivedPublish {
    pub(crate) publish: InboundPublish,
    /// See [`Publication::expires_at`].
    pub(crate) expires_at: Option<Duration>,
}

/// A QoS 2 publish of a persistent session. Each receiver gets it once, however often the client sends it.
#[derive(Debug, Clone)]
pub(super) struct Qos2Publish {
    pub(super) id: PacketId,
    pub(super) origin: PublishOrigin,
    /// An earlier connection has read it, and may have handed it to some receivers.
    pub(super) is_repeated: bool,
    pub(super) recorder: DeliveryRecorder,
}

/// A publish that is being handed to many receivers.
pub(crate) struct LargeFanOut {
    pub(super) ticket: Option<Ticket>,
    pub(super) qos2: Option<Qos2Publish>,
    pub(super) publication: Publication,
    /// `None`: the receivers are still to be found.
    pub(super) targets: Option<Arc<Targets>>,
    pub(super) fan_out: FanOut,
    /// It has many stored receivers, and the publishes behind it may have the same ones.
    pub(super) may_interleave: bool,
}

impl fmt::Debug for LargeFanOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LargeFanOut").finish_non_exhaustive()
    }
}

impl Connection {
    /// Runs a step and those that follow from it. What the client has to get is written first.
    pub(crate) async fn run_step(&mut self, step: Box<Step>) -> Result<(), End> {
        let is_done = self.run_all(step).await;
        self.submit_batches();
        is_done
    }

    async fn run_all(&mut self, step: Box<Step>) -> Result<(), End> {
        let mut next = Some(step);
        while let Some(step) = next {
            self.release_unread();
            if let Err(end) = self.exchange_in_turns().await {
                if let Step::Pause { publish, .. } = &*step {
                    self.note_left_waiting(&publish.publish);
                }
                return Err(end);
            }
            self.turn_permit = None;
            next = self.run_one(*step).await?;
        }
        Ok(())
    }

    /// Returns the step that follows, if there is one.
    async fn run_one(&mut self, step: Step) -> Result<Option<Box<Step>>, End> {
        match step {
            Step::Pause { publish, pause } => {
                return Box::pin(self.wait_for_rate(publish, pause)).await;
            }
            Step::CatchUp => Box::pin(self.catch_up()).await?,
            Step::PublishQos2(publish) => return Box::pin(self.publish_qos2(publish)).await,
            Step::FanOut(first) if first.may_interleave => {
                return Box::pin(self.fan_out_interleaved(*first)).await;
            }
            Step::FanOut(large) => self.fan_out_in_turns(*large).await?,
            Step::ReadLargePacket => return Box::pin(self.read_large_packet()).await,
            Step::Subscribe(request) => self.subscribe(request).await?,
            Step::Unsubscribe(request) => self.unsubscribe(request).await?,
            Step::Yield => self.next_turn().await,
            Step::Rest(time) => self.write_during(tokio::time::sleep(time)).await,
        }
        Ok(None)
    }
}
