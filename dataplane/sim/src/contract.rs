//! The contract of an MQTT service: ten clauses, checked from what its clients saw.
//!
//! A [`History`] has all requests of the clients and all answers, in order and with the time. It may come from a
//! simulation or from real processes. [`check`] reads it once, derives an analysis (which session or subscription
//! existed when), and checks each clause. It is pure, and its time is proportional to the history, except for the
//! search for an order of the reads and writes of each retained message.
//!
//! Where a client cannot know what happened, both possibilities are allowed: a publish without an answer may have taken
//! effect or not; a subscription may have ended at any time between UNSUBSCRIBE and UNSUBACK. A delivery that nobody
//! published is always an error. If a server drops messages, it must say so.
//!
//! # Contents
//! - `history`: the input. `verdict`: the result. `words`: entries as text.
//! - `replay`, `analysis`: what follows from a history. `matching`: the MQTT rules for topic filters.
//! - `due`: what must have been delivered when. One file per clause, named as the clause.
//!
//! # Decisions
//! - *A message counts as lost only at an [`Event::Quiet`] entry.* The entry says that clients have waited long enough.
//! - *A clause that had nothing to check says so.* If no clause had anything to check, the result is inconclusive. The
//!   caller must make sure that the clauses which it wants to test had something to check.
//! - *One copy per session*, though the standard allows one per overlapping subscription.
//! - *A retained message that is sent again with DUP is a second write*: at QoS 1 it may take effect twice.

mod acknowledged_is_delivered;
mod analysis;
mod counters_agree;
mod delivery_has_a_cause;
mod due;
mod exactly_once;
mod expired_is_not_delivered;
mod groups_share;
mod history;
mod in_order;
mod matching;
mod one_owner;
mod replay;
mod retained_is_a_register;
mod subscriptions_take_effect;
mod verdict;
mod wills_fire_once;
mod words;

#[cfg(test)]
mod examples;
#[cfg(test)]
mod model;
#[cfg(test)]
mod properties;

pub use history::{
    Act, Client, Connect, Connection, Counted, Delivery, End, Entry, Event, Figure, Health,
    History, MessageId, Micros, Moment, Node, Payload, Publish, Subscription, Tenant, Who, Will,
};
pub use verdict::{Clause, Judged, OFFENCES_MAX, Offence, Report, Verdict};

use replay::Replay;

/// Positions of entries in a history, in order.
pub(crate) type Moments = Vec<Moment>;

/// Time limits and exceptions that the service documents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rules {
    /// Largest difference between the clocks of server and history, when messages, sessions and wills expire. It
    /// includes the time that a packet needs.
    pub clock_slack: Micros,
    /// Longest time from the expiry of a session until the server has deleted it.
    pub session_expiry_late: Micros,
    /// After a node ended and a node serves again, its clients have this much time to reconnect. The will of a
    /// client that reconnects in time need not be published.
    pub will_grace: Micros,
    /// Longest time from the moment when a will is due until it is published.
    pub will_late: Micros,
    /// How long a packet that was written before a takeover may need until the client reads it from the old connection.
    pub takeover_flush: Micros,
    /// How long a recorded fault may delay a packet whose delivery has begun. Such a message has the remaining expiry time
    /// from before the delay (MQTT-3.3.2-5).
    pub held_back: Micros,
}

/// Checks all clauses.
pub fn check(history: &History, rules: &Rules) -> Report {
    let analysis = Replay::new(history, rules).run();
    let clauses = vec![
        acknowledged_is_delivered::judge(&analysis),
        delivery_has_a_cause::judge(&analysis),
        in_order::judge(&analysis),
        exactly_once::judge(&analysis),
        retained_is_a_register::judge(&analysis),
        one_owner::judge(&analysis),
        subscriptions_take_effect::judge(&analysis),
        wills_fire_once::judge(&analysis),
        expired_is_not_delivered::judge(&analysis),
        counters_agree::judge(&analysis),
    ];
    let inconclusive = if let Some(invalid) = analysis.invalid {
        Some(invalid)
    } else if analysis.quiets.is_empty() {
        Some("the history has no quiet moment, so no loss can be proven".to_owned())
    } else if clauses.iter().all(|clause| clause.judged == 0) {
        Some("no clause had anything to check".to_owned())
    } else {
        None
    };
    Report {
        clauses,
        inconclusive,
    }
}
