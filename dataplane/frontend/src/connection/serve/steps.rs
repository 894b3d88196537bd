//! Runs the [steps](Step): what a packet has to wait for before the next one is handled.

use crate::connection::{End, Serving, Step};

impl Serving {
    /// Runs a step, then handles the packets after it, and waits where one of them needs it.
    pub(super) async fn run_steps(&mut self, first: Box<Step>) -> Result<(), End> {
        let mut next = Some(first);
        while let Some(step) = next {
            self.pause_keep_alive();
            let outcome = self.run_all(step).await;
            self.submit_batches();
            outcome?;
            self.complete_ready()?;
            next = self.handle_and_submit()?;
            if next.is_none() && self.session.is_behind() {
                next = Some(Box::new(Step::CatchUp));
            }
        }
        Ok(())
    }

    /// Runs a step and those that follow from it. What the client has to get is written first.
    async fn run_all(&mut self, step: Box<Step>) -> Result<(), End> {
        let mut next = Some(step);
        while let Some(step) = next {
            self.link.release_unread();
            if let Err(end) = self.exchange_in_turns().await {
                if let Step::Pause { publish, .. } = &*step {
                    self.leave_waiting(&publish.publish, &end);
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
            Step::WaitForRoom(publish) => return Box::pin(self.wait_for_room(publish)).await,
            Step::CatchUp => Box::pin(self.catch_up()).await?,
            Step::PublishQos2(publish) => return Box::pin(self.publish_qos2(publish)).await,
            Step::PublishIf(publish, version) => {
                return Box::pin(self.publish_if(publish, version)).await;
            }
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
