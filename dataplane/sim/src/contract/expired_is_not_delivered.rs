//! C9: a message is not delivered after its expiry. If it is delivered earlier, it has the remaining expiry time.
//! A session is not resumed after its expiry.

use super::analysis::{Analysis, Message, Received, SessionFaultKind};
use super::history::{Micros, Moment};
use super::verdict::{Clause, Judged, Ruling};

const SECOND: u64 = 1_000_000;
/// How long after a fault a node may still lack its lease and keep its connections.
const RECOVERY: Micros = Micros::from_seconds(7);

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::ExpiredIsNotDelivered);
    for received in &analysis.received {
        let Some(message) = received.message().and_then(|id| analysis.messages.get(&id)) else {
            continue;
        };
        let left = received.delivery.expiry_seconds;
        let wrong = match (message.expiry_seconds, left) {
            (None, None) => continue,
            (None, Some(_)) => {
                Some("was delivered with an expiry time, but published without one".into())
            }
            (Some(expiry), left) => wrong_time(analysis, received, message, expiry, left),
        };
        ruling.judge();
        if let Some(wrong) = wrong {
            let what = format!("message {} {wrong}", message.id.0);
            let moments = [Some(message.begun()), message.acked, Some(received.moment)];
            let moments: Vec<Moment> = moments.into_iter().flatten().collect();
            ruling.add_offence(what, &moments);
        }
    }
    for fault in &analysis.session_faults {
        if fault.kind == SessionFaultKind::Expired {
            let what = "the server resumed a session that should have expired long ago";
            ruling.add_offence(what.to_owned(), &fault.moments);
        }
    }
    ruling.end()
}

/// How long the packet may have been delayed after it was encoded.
fn held_back(analysis: &Analysis<'_>, received: &Received<'_>) -> Micros {
    let now = analysis.at(received.moment);
    match analysis.has_fault_between(now.minus(RECOVERY), now) {
        true => analysis.rules.held_back,
        false => Micros(0),
    }
}

/// What is wrong with the remaining expiry time. The server received the message at some time between the PUBLISH
/// and the acknowledgement, so there is a range of correct values.
fn wrong_time(
    analysis: &Analysis<'_>,
    received: &Received<'_>,
    message: &Message,
    expiry: u32,
    left: Option<u32>,
) -> Option<String> {
    let slack = analysis
        .rules
        .clock_slack
        .plus(held_back(analysis, received));
    let now = analysis.at(received.moment);
    // If the message was sent again, the server may have read an earlier copy after this acknowledgement.
    let acked = message.acked.filter(|_| message.sends.len() == 1);
    let acked = acked.map(|acked| analysis.at(acked));
    let least = acked.map_or(Micros(0), |acked| now.minus(acked).minus(slack));
    let most = now.minus(analysis.at(message.begun())).plus(slack);
    // The server may count in whole seconds.
    // A message whose delivery began before the expiry may be sent again at any time (MQTT-3.3.2-5).
    if !received.delivery.dup && least > Micros::from_seconds(u64::from(expiry) + 1) {
        return Some(format!("was delivered after its expiry of {expiry} s"));
    }
    let left = u64::from(left?);
    let expiry = u64::from(expiry);
    let largest = expiry.saturating_sub(least.0 / SECOND);
    let smallest = expiry.saturating_sub(most.0.div_ceil(SECOND));
    let is_right = (smallest..=largest).contains(&left);
    (!is_right)
        .then(|| format!("was delivered with {left} s left, expected {smallest} to {largest}"))
}
