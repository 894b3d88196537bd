//! Messages of shared subscriptions. If a member's session ends before it has acknowledged a
//! message, the message is returned, so that another member gets it (MQTT 5, 4.8.2). Only for
//! sessions that end with their connection.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{FilterSpec, Message, Qos};
use tessera_tenancy::PrincipalId;

use super::window::Sequence;

/// If the oldest message has waited so long for its PUBACK, further ones are copied, because a small message would keep a
/// large read buffer in memory. Copying all of them would slow busy members down by a third.
const SHARING_TIME_MAX: Duration = Duration::from_secs(1);

/// The subscription and the publisher of such a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoanTerms {
    /// The shared subscription.
    pub filter: FilterSpec,
    /// Who published the message.
    pub writer: PrincipalId,
}

/// A message of a shared subscription that a member has received but not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Loan {
    /// The subscription and the publisher.
    pub terms: Arc<LoanTerms>,
    /// As published.
    pub message: Message,
    /// See [`Grant::expires_at`](super::Grant::expires_at).
    pub expires_at: Option<Duration>,
}

/// The messages that wait for their PUBACK, in the order of their numbers. At most as many as the window allows. Most
/// sessions have none, and need no memory for this.
#[derive(Debug, Default)]
pub(super) struct Loans(Option<Box<Lent>>);

#[derive(Debug, Default)]
struct Lent {
    /// Each with the time when it was written.
    messages: VecDeque<(Sequence, Duration, Loan)>,
    bytes: usize,
}

impl Loans {
    /// The bytes of all messages.
    pub(super) fn bytes(&self) -> usize {
        self.0.as_deref().map_or(0, |lent| lent.bytes)
    }

    /// Records that a message was written. A QoS 2 message belongs to the client as soon as it is
    /// sent: no other member may get it (MQTT-4.8.2-5).
    pub(super) fn written(&mut self, sequence: Sequence, qos: Qos, mut loan: Loan, now: Duration) {
        if qos != Qos::AtLeastOnce {
            return;
        }
        let lent = self.0.get_or_insert_default();
        let oldest = lent.messages.front();
        if oldest.is_some_and(|(_, at, _)| now.saturating_sub(*at) > SHARING_TIME_MAX) {
            loan.message = loan.message.detached();
        }
        lent.bytes += loan.message.body_bytes();
        lent.messages.push_back((sequence, now, loan));
    }

    /// Frees a message that the client has acknowledged.
    pub(super) fn acknowledged(&mut self, sequence: Sequence) {
        let Some(Lent { messages, bytes }) = self.0.as_deref_mut() else {
            return;
        };
        let freed = match messages.front() {
            Some((first, ..)) if *first == sequence => messages.pop_front(),
            Some(_) | None => {
                let at = messages.binary_search_by_key(&sequence, |(lent, ..)| *lent);
                at.ok().and_then(|at| messages.remove(at))
            }
        };
        if let Some((.., loan)) = &freed {
            *bytes -= loan.message.body_bytes();
        }
    }

    /// Takes the messages that are not acknowledged.
    pub(super) fn take_open(&mut self) -> Vec<Loan> {
        let loans = self.0.take().into_iter().flat_map(|lent| lent.messages);
        loans.map(|(.., loan)| loan).collect()
    }
}
