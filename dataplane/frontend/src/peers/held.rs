//! Messages that another node holds behind the full queue of a receiver (`outbox::held`).
//!
//! Their publishers wait, as they would on that node. The stream does not: its batch is answered at once, and the responses to
//! later batches say what has become of these messages.

use std::collections::BTreeMap;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use tessera_tenancy::LimitCode;
use tokio::sync::oneshot;
use tokio::task::coop::unconstrained;

use super::wire::{HeldReport, ItemId, WireFull};
use crate::outbox::full::Full;
use crate::outbox::{HeldCopies, HeldOutcome};

/// Settled messages of one report. It is more than a batch can bring.
const SETTLED_MAX: usize = 2_048;

/// The receiving end: the held messages of one stream. There are no more than the outboxes hold.
#[derive(Debug, Default)]
pub(crate) struct HeldItems {
    outcomes: FuturesUnordered<BoxFuture<'static, (ItemId, HeldOutcome)>>,
    /// The next report, without the settled messages.
    report: HeldReport,
}

impl HeldItems {
    /// Adds a message that some receivers hold.
    pub(crate) fn add(&mut self, item: ItemId, copies: HeldCopies) {
        if self.outcomes.is_empty() {
            self.report.first_batch = item.batch;
        }
        self.report.new.push(item.position);
        let outcome = copies.map(move |outcome| (item, outcome));
        self.outcomes.push(outcome.boxed());
    }

    /// What has changed since the last call. `None`: nothing is or was held.
    pub(crate) fn take_report(&mut self) -> Option<HeldReport> {
        if self.outcomes.is_empty() {
            return None;
        }
        // Otherwise the runtime would hide the outcomes from a task that has done much work.
        let next_ready = || unconstrained(self.outcomes.next()).now_or_never().flatten();
        let settled = std::iter::from_fn(next_ready).take(SETTLED_MAX);
        let settled = settled.map(|(item, outcome)| (item, encode(outcome)));
        Some(HeldReport {
            settled: settled.collect(),
            new: std::mem::take(&mut self.report.new),
            first_batch: self.report.first_batch,
        })
    }
}

/// What has become of a message on the other node.
#[derive(Debug)]
pub(crate) enum Arrival {
    /// All receivers have it, or the node's session has ended.
    Delivered,
    /// It is held. The outcome is an error if the stream is interrupted first.
    Held(oneshot::Receiver<HeldOutcome>),
}

/// The sending end: the publishers of the messages that the other node holds.
#[derive(Debug, Default)]
pub(super) struct WaitingPublishers(BTreeMap<ItemId, oneshot::Sender<HeldOutcome>>);

impl WaitingPublishers {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes the report for a batch of `len` items, and returns the arrival of each. `None`: nothing is held.
    pub(super) fn update(
        &mut self,
        (batch, len): (u64, usize),
        report: Option<HeldReport>,
    ) -> Vec<Arrival> {
        let mut arrivals: Vec<Arrival> = (0..len).map(|_| Arrival::Delivered).collect();
        let Some(report) = report else {
            self.release();
            return arrivals;
        };
        for position in report.new {
            if let Some(arrival) = arrivals.get_mut(position) {
                let (publisher, outcome) = oneshot::channel();
                self.0.insert(ItemId { batch, position }, publisher);
                *arrival = Arrival::Held(outcome);
            }
        }
        for (item, full) in report.settled {
            if let Some(publisher) = self.0.remove(&item) {
                tell(publisher, decode(full));
            }
        }
        while let Some(oldest) = self.0.first_entry()
            && oldest.key().batch < report.first_batch
        {
            tell(oldest.remove(), HeldOutcome::Queued);
        }
        arrivals
    }

    /// The receivers have ended, so nobody has to wait for them.
    pub(super) fn release(&mut self) {
        for publisher in std::mem::take(&mut self.0).into_values() {
            tell(publisher, HeldOutcome::Queued);
        }
    }

    /// The outcomes are unknown.
    pub(super) fn fail(&mut self) {
        self.0.clear();
    }
}

fn tell(publisher: oneshot::Sender<HeldOutcome>, outcome: HeldOutcome) {
    // The publisher's connection may have ended.
    publisher.send(outcome).unwrap_or_default();
}

fn encode(outcome: HeldOutcome) -> Option<WireFull> {
    match outcome {
        HeldOutcome::Queued => None,
        HeldOutcome::Refused(Full { of, max }) => Some(WireFull {
            limit: of.name().to_owned(),
            max,
        }),
    }
}

fn decode(full: Option<WireFull>) -> HeldOutcome {
    let Some(WireFull { limit, max }) = full else {
        return HeldOutcome::Queued;
    };
    // A later version may name a limit that this one does not know.
    let known = LimitCode::named(&limit).map(|of| Full { of, max });
    HeldOutcome::Refused(known.unwrap_or(Full::CONNECTED_MESSAGES))
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot::error::TryRecvError;

    use super::*;
    use crate::outbox::{HeldCopy, join_held};

    const REFUSED: HeldOutcome = HeldOutcome::Refused(Full::CONNECTED_BYTES);

    /// Both ends of a stream.
    #[derive(Default)]
    struct Stream {
        items: HeldItems,
        publishers: WaitingPublishers,
        batch: u64,
    }

    impl Stream {
        /// Sends a batch whose second message is held by `N` receivers. Returns what these and the publisher have.
        fn hold<const N: usize>(
            &mut self,
        ) -> (
            [oneshot::Sender<HeldOutcome>; N],
            oneshot::Receiver<HeldOutcome>,
        ) {
            let (receivers, copies): (Vec<_>, Vec<_>) =
                (0..N).map(|_| HeldCopy::without_client()).unzip();
            let item = ItemId {
                batch: self.batch + 1,
                position: 1,
            };
            self.items.add(item, join_held(&copies).unwrap());
            let Ok([Arrival::Delivered, Arrival::Held(outcome)]) = <[_; 2]>::try_from(self.send(2))
            else {
                panic!("only the second message is held")
            };
            (receivers.try_into().unwrap(), outcome)
        }

        fn send(&mut self, len: usize) -> Vec<Arrival> {
            self.batch += 1;
            let report = self.items.take_report();
            self.publishers.update((self.batch, len), report)
        }
    }

    #[test]
    fn a_publisher_waits_for_all_its_receivers_and_for_no_others() {
        let mut stream = Stream::default();
        let ([refusing, slow], mut first) = stream.hold();
        let ([ending], mut second) = stream.hold();
        refusing.send(REFUSED).unwrap();
        drop(ending);
        stream.send(0);
        assert_eq!(first.try_recv(), Err(TryRecvError::Empty));
        assert_eq!(second.try_recv(), Ok(HeldOutcome::Queued));
        slow.send(HeldOutcome::Queued).unwrap();
        stream.send(0);
        assert_eq!(first.try_recv(), Ok(REFUSED));
        assert!(stream.publishers.is_empty() && stream.items.take_report().is_none());
    }

    #[test]
    fn nobody_waits_for_a_message_that_the_other_node_has_forgotten() {
        for holds_a_later_one in [false, true] {
            let mut stream = Stream::default();
            let ([_receiver], mut forgotten) = stream.hold();
            stream.items = HeldItems::default();
            let _later = holds_a_later_one.then(|| stream.hold::<1>());
            stream.send(0);
            assert_eq!(forgotten.try_recv(), Ok(HeldOutcome::Queued));
            assert_eq!(stream.publishers.is_empty(), !holds_a_later_one);
        }
    }

    #[tokio::test]
    async fn outcomes_that_do_not_fit_into_a_report_are_in_the_next_one() {
        let mut stream = Stream::default();
        let held = Vec::from_iter((0..=SETTLED_MAX).map(|_| stream.hold()));
        let refuse = |([receiver], outcome): ([oneshot::Sender<_>; 1], _)| {
            receiver.send(REFUSED).unwrap();
            outcome
        };
        let outcomes = Vec::from_iter(held.into_iter().map(refuse));
        stream.send(0);
        assert_eq!(stream.publishers.0.len(), 1);
        stream.send(0);
        for outcome in outcomes {
            assert_eq!(outcome.await, Ok(REFUSED));
        }
    }
}
