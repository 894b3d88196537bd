//! Records which messages of an inbox a client has acknowledged, if its session numbers its own
//! deliveries.

use std::collections::VecDeque;

use super::window::{DeliveryState, Sequence, Window};

/// The deliveries of such messages, with their sequence numbers in the inbox. At most as many as
/// the window allows. Most sessions have none, and need no memory for this.
#[derive(Debug, Default)]
pub(super) struct Kept(Option<Box<Deliveries>>);

#[derive(Debug, Default)]
struct Deliveries(VecDeque<(Sequence, u64)>);

impl Kept {
    pub(super) fn written(&mut self, sequence: Sequence, inbox_sequence: u64, window: &Window) {
        let Deliveries(deliveries) = &mut **self.0.get_or_insert_default();
        let is_over = |(first, _): &(Sequence, u64)| is_done(*first, window);
        while deliveries.front().is_some_and(is_over) {
            deliveries.pop_front();
        }
        deliveries.push_back((sequence, inbox_sequence));
    }

    /// The inbox's number of the first one that is not acknowledged.
    pub(super) fn first_open(&self, window: &Window) -> Option<u64> {
        let Deliveries(deliveries) = self.0.as_deref()?;
        let mut open = deliveries
            .iter()
            .filter(|(sequence, _)| !is_done(*sequence, window));
        open.next().map(|(_, inbox_sequence)| *inbox_sequence)
    }
}

fn is_done(sequence: Sequence, window: &Window) -> bool {
    match window.state(sequence) {
        None | Some(DeliveryState::Done) => true,
        Some(
            DeliveryState::Unsent
            | DeliveryState::PubAckDue
            | DeliveryState::PubRecDue
            | DeliveryState::Received
            | DeliveryState::PubCompDue,
        ) => false,
    }
}
