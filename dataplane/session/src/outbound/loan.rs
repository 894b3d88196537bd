//! Messages of shared subscriptions. If a member's session ends before it has acknowledged a
//! message, the message is returned, so that another member gets it (MQTT 5, 4.8.2). Only for
//! sessions that end with their connection.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{FilterSpec, Message, Qos};
use tessera_tenancy::PrincipalId;

use super::window::{DeliveryState, Sequence, Window};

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

/// The written messages, in the order of their numbers. At most as many as the window allows. Most
/// sessions have none, and need no memory for this.
#[derive(Debug, Default)]
pub(super) struct Loans(Option<Box<Lent>>);

#[derive(Debug, Default)]
struct Lent(VecDeque<(Sequence, Loan)>);

impl Loans {
    /// Records that a message was written. A QoS 2 message belongs to the client as soon as it is
    /// sent: no other member may get it (MQTT-4.8.2-5).
    pub(super) fn written(&mut self, sequence: Sequence, qos: Qos, loan: Loan, window: &Window) {
        let Lent(messages) = &mut **self.0.get_or_insert_default();
        let settled = window.acknowledged_below();
        while messages.front().is_some_and(|(lent, _)| *lent < settled) {
            messages.pop_front();
        }
        if qos == Qos::AtLeastOnce {
            messages.push_back((sequence, loan));
        }
    }

    /// Takes the messages that are not acknowledged.
    pub(super) fn take_open(&mut self, window: &Window) -> Vec<Loan> {
        let loans = self.0.take().into_iter().flat_map(|lent| lent.0);
        let is_open =
            |sequence: &Sequence| window.state(*sequence) == Some(DeliveryState::PubAckDue);
        let open = loans.filter(|(sequence, _)| is_open(sequence));
        open.map(|(_, loan)| loan).collect()
    }
}
