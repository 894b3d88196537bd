//! Recognizes a client that connects again and again, and says why. Between two failures it looks healthy to all other checks.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use tessera_tenancy::Presence;
use tessera_tenancy::diagnosis::BrokenConnection;

use super::evidence::Case;
use super::{Finding, Weight};
use crate::words::{quoted, shell_word, span};

/// Connections that must have ended in the same way.
const LOOP_MIN: usize = 3;
/// Networks lose connections too, so it takes more if the cause is not known.
const UNEXPLAINED_LOOP_MIN: usize = 5;
/// A connection that has lasted longer was of use, however it ended.
const SHORT_SECONDS: u64 = 30;
/// A loop is over when no connection has ended for this long, plus twice its longest pause: clients double their pauses.
const QUIET_MS: u64 = 30_000;
/// Connections with a longer pause between them are no loop.
const PAUSE_MAX_MS: u64 = 10 * 60 * 1_000;

const REPEATED_MESSAGE_ADVICE: &str = "A client sends an unacknowledged message again after each connect, before all others. Remove \
    that message from the device's own queue, or change the limit or setting that refuses it.";

/// The last connections of one client, which were short and have all ended in the same way.
struct ReconnectLoop<'a> {
    last: &'a BrokenConnection,
    count: usize,
    longest_seconds: u64,
}

pub(super) fn of_receiver(case: &Case<'_>) -> Option<Finding> {
    let found =
        ReconnectLoop::of(case, &case.question.client_id).filter(|found| !found.is_outlasted(case));
    let Some(found) = found else {
        return stuck_message(case);
    };
    let (weight, advice) = match found.last.cause.as_str() {
        _ if found.last.is_publish_refused => (Weight::Blocks, REPEATED_MESSAGE_ADVICE.to_owned()),
        "protocol_error" | "policy_denied" | "limit_reached" => (
            Weight::Blocks,
            format!(
                "Fix the device, or change the rule that refuses it. {} shows its last packet.",
                case.trace_command()
            ),
        ),
        "taken_over" => (
            Weight::Doubts,
            "If two devices share this client ID, give each its own.".to_owned(),
        ),
        _ => return stuck_message(case).or_else(|| unexplained(case, &found)),
    };
    Some(found.finding(case, weight).advising(advice))
}

/// A publisher of this topic, or the one that the question names, never gets past one of its messages.
pub(super) fn of_publisher(case: &Case<'_>) -> Option<Finding> {
    let clients: BTreeSet<_> = all_broken(case).map(|of| &of.client_id).collect();
    let loops = clients
        .into_iter()
        .filter_map(|client| ReconnectLoop::of(case, client));
    let weighed = loops.filter_map(|found| Some((weight_of_publisher(case, found.last)?, found)));
    let (weight, found) = weighed.min_by_key(|(weight, _)| *weight)?;
    let detail = format!("The publisher {}", found.describe(case));
    Some(weight.because(detail).advising(REPEATED_MESSAGE_ADVICE))
}

/// `None`: the question is about another publisher.
fn weight_of_publisher(case: &Case<'_>, last: &BrokenConnection) -> Option<Weight> {
    if !last.is_publish_refused {
        return None;
    }
    if let Some(client) = &case.question.publisher_client_id {
        return (*client == last.client_id).then_some(Weight::Blocks);
    }
    let has_credential = case
        .evidence
        .publisher
        .as_ref()
        .map(|of| of.username.as_str() == last.username);
    let has_topic = last
        .topic
        .as_ref()
        .map(|topic| *topic == case.question.topic);
    match (has_credential, has_topic) {
        (Some(false), _) => None,
        (_, Some(true)) => Some(Weight::Blocks),
        // Other devices may have the same credential.
        (Some(true), _) => Some(Weight::Doubts),
        // Its messages on all other topics wait behind the refused one.
        (None, _) => Some(Weight::Warns),
    }
}

/// Several connections were sent the message that is still the first in the queue.
fn stuck_message(case: &Case<'_>) -> Option<Finding> {
    let known = case
        .evidence
        .inspections
        .iter()
        .flat_map(|of| &of.first_queued);
    let first = known.max_by_key(|first| first.sequence)?;
    let (client, sequence) = (&case.question.client_id, first.sequence);
    let broken = newest_first(case, client).into_iter();
    let count = broken
        .take_while(|of| of.unacknowledged == Some(sequence))
        .count();
    if count < LOOP_MIN {
        return None;
    }
    let (name, topic, bytes) = (
        case.client_name(),
        quoted(&first.topic),
        first.payload_bytes,
    );
    let detail = format!(
        "{name} disconnects on the same queued message again and again: its last {count} connections have not acknowledged \
         the one on {topic} with {bytes} bytes. It may be too large for the device. Later messages wait behind it."
    );
    let (slug, client) = (case.slug(), shell_word(client, "ID"));
    let advice = format!(
        "Drop it with `tessera api drop_queued_messages tenant={slug} client_id={client} through={sequence}`. \
         With MQTT 5, a device that announces its Maximum Packet Size is never sent a larger message."
    );
    Some(Weight::Blocks.because(detail).advising(advice))
}

fn unexplained(case: &Case<'_>, found: &ReconnectLoop<'_>) -> Option<Finding> {
    let advice = format!(
        "Check the last message it receives with {}. A retained message may be too large for the device.",
        case.trace_command()
    );
    (found.count >= UNEXPLAINED_LOOP_MIN)
        .then(|| found.finding(case, Weight::Doubts).advising(advice))
}

impl<'a> ReconnectLoop<'a> {
    /// `None`: the client is in no loop, or not any more.
    fn of(case: &Case<'a>, client: &str) -> Option<Self> {
        let broken = newest_first(case, client);
        let last = *broken.first()?;
        let mut found = Self {
            last,
            count: 0,
            longest_seconds: 0,
        };
        let (mut later_ms, mut longest_pause_ms) = (last.ended_ms, 0);
        for connection in broken {
            let pause_ms = later_ms - connection.ended_ms;
            if connection.cause != last.cause
                || connection.lasted_seconds > SHORT_SECONDS
                || pause_ms > PAUSE_MAX_MS
            {
                break;
            }
            (later_ms, longest_pause_ms) = (connection.ended_ms, pause_ms.max(longest_pause_ms));
            found.count += 1;
            found.longest_seconds = found.longest_seconds.max(connection.lasted_seconds);
        }
        let quiet_ms = case.evidence.now_ms.saturating_sub(last.ended_ms);
        (found.count >= LOOP_MIN && quiet_ms <= QUIET_MS + 2 * longest_pause_ms).then_some(found)
    }

    /// Whether the receiver's present connection has lasted clearly longer than those of the loop.
    fn is_outlasted(&self, case: &Case<'_>) -> bool {
        let Some(Presence::Here { since_ms, .. }) = case.client.map(|of| &of.state.presence) else {
            return false;
        };
        case.evidence.now_ms.saturating_sub(*since_ms) / 1_000 > 2 * (self.longest_seconds + 2)
    }

    /// A receiver without a stored session gets nothing between two connections.
    fn finding(&self, case: &Case<'_>, weight: Weight) -> Finding {
        let weight = if case.is_absent() {
            Weight::Blocks
        } else {
            weight
        };
        weight.because(self.describe(case))
    }

    fn describe(&self, case: &Case<'_>) -> String {
        let Self { last, count, .. } = self;
        let (name, ago) = (
            quoted(&last.client_id),
            span(last.ended_ms, case.evidence.now_ms),
        );
        let cause = match (&last.topic, last.is_publish_refused) {
            (Some(topic), _) => format!("Its message on {} is refused", quoted(topic)),
            (None, true) => "One of its messages is refused".to_owned(),
            (None, false) => format!("The cause is {}", quoted(&last.cause)),
        };
        format!(
            "{name} reconnects in a loop: its last {count} connections ended within seconds, the latest {ago} ago. {cause}: {}.",
            last.detail
        )
    }
}

fn all_broken<'a>(case: &Case<'a>) -> impl Iterator<Item = &'a BrokenConnection> + use<'a> {
    case.evidence
        .inspections
        .iter()
        .flat_map(|of| &of.broken_connections)
}

/// A load balancer may have sent each connection to another node.
fn newest_first<'a>(case: &Case<'a>, client: &str) -> Vec<&'a BrokenConnection> {
    let mut broken: Vec<_> = all_broken(case)
        .filter(|of| of.client_id == client)
        .collect();
    broken.sort_by_key(|of| Reverse(of.ended_ms));
    broken
}
