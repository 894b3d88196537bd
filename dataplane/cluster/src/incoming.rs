//! The connections on which other nodes call this one.

use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_tenancy::NodeId;

use crate::limits::LaneLimits;
use crate::pump::{ConnectionError, LaneEnd};
use crate::relay::Relay;
use crate::served::{CutOff, Served, Ticket};
use crate::services::Services;
use crate::wire::{Frame, Service, WriteQueue};

#[derive(Debug)]
pub(crate) struct IncomingLane {
    from: NodeId,
    services: Arc<Services>,
    relay: Relay,
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
struct State {
    served: Served,
    cut_off: Option<CutOff>,
    /// The task of the connection, if it waits for something to write.
    writer: Option<Waker>,
}

impl IncomingLane {
    pub(crate) fn new(
        from: NodeId,
        services: Arc<Services>,
        relay: Relay,
        limits: &LaneLimits,
        now: Duration,
    ) -> Self {
        let state = State {
            served: Served::new(limits, now),
            cut_off: None,
            writer: None,
        };
        Self {
            from,
            services,
            relay,
            state: Arc::new(Mutex::new(state)),
        }
    }

    pub(crate) fn handle_timeout(&self, now: Duration) {
        let checked = self.state.lock().served.handle_timeout(now);
        if let Err(reason) = checked {
            self.cut_off(reason);
        }
    }

    pub(crate) fn cut_off(&self, reason: CutOff) {
        let mut state = self.state.lock();
        state.cut_off = Some(reason);
        state.wake_writer();
    }
}

impl State {
    fn wake_writer(&mut self) {
        if let Some(writer) = self.writer.take() {
            writer.wake();
        }
    }
}

impl LaneEnd for IncomingLane {
    fn handle_frame(&self, frame: Frame) -> Result<(), ConnectionError> {
        if let Frame::OneWay(request) = &frame
            && self.relay.accepts(self.from, Service::Frontend)
        {
            self.services.answer(
                Service::Frontend,
                self.from,
                request.clone(),
                Duration::MAX,
                drop,
            );
        }
        let received = self.state.lock().served.handle_frame(frame)?;
        if let Some(call) = received {
            let debt = Debt {
                state: Arc::clone(&self.state),
                ticket: Some(call.ticket),
            };
            let done = move |answer| debt.pay(answer);
            if self.relay.accepts(self.from, call.service) {
                self.services
                    .answer(call.service, self.from, call.request, call.within, done);
            } else {
                done(None);
            }
        }
        Ok(())
    }

    fn poll_output(&self, cx: &Context<'_>, out: &mut WriteQueue) -> Result<(), ConnectionError> {
        let mut state = self.state.lock();
        if let Some(reason) = state.cut_off {
            return Err(reason.into());
        }
        state.served.take_output(out);
        if out.is_empty() {
            state.writer = Some(cx.waker().clone());
        }
        Ok(())
    }
}

/// An answer that is owed. If it is dropped, the caller is told that there is none: so the call leaves
/// the window in any case.
struct Debt {
    state: Arc<Mutex<State>>,
    ticket: Option<Ticket>,
}

impl Debt {
    fn pay(mut self, answer: Option<Bytes>) {
        self.send(answer);
    }

    fn send(&mut self, answer: Option<Bytes>) {
        if let Some(ticket) = self.ticket.take() {
            let mut state = self.state.lock();
            state.served.answer(&ticket, answer);
            state.wake_writer();
        }
    }
}

impl Drop for Debt {
    fn drop(&mut self) {
        self.send(None);
    }
}
