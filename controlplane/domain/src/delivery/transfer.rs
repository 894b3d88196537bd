//! The checks about the way from a matching subscription to the client.

use tessera_tenancy::diagnosis::{InspectedClient, RecentDrop, Sharing};
use tessera_tenancy::{LimitCode, QueueOverflow, SharedSubscriptionStrategy};

use super::evidence::Case;
use super::{Finding, Weight};
use crate::words::{counted, quoted, span};

/// An older drop says too little about the present.
const DROP_COUNTS_FOR_MS: u64 = 60 * 60 * 1_000;
/// The size of the message is not known. So a queue with less than this part of its bytes left may be full.
const NEARLY_FULL_DIVISOR: u64 = 10;
/// From this share of `queue_messages` on, the check warns. Webhooks are warned at the same share.
const WARNING_PERCENT: u64 = 80;

fn without_subscription() -> Finding {
    Weight::Skipped.because("This check requires a matching subscription.")
}

pub(super) fn group(case: &Case<'_>) -> Finding {
    let Some(subscription) = case.subscription() else {
        return without_subscription();
    };
    let (name, filter) = (case.client_name(), quoted(&subscription.filter));
    let members = match subscription.sharing {
        Sharing::Own => return Weight::Passes.because("The subscription is not shared."),
        Sharing::Members(..=1) => {
            return Weight::Passes.because(format!("{name} is the only member of {filter}."));
        }
        Sharing::Members(count) => format!("one of its {count} members"),
        Sharing::Uncounted => "one of its members".to_owned(),
    };
    let strategy = match subscription.filter.starts_with("$oshare/") {
        true => SharedSubscriptionStrategy::Sticky,
        false => case.evidence.tenant.settings.shared_subscription_strategy,
    };
    let choice = match strategy {
        _ if case.is_offline() => "Connected members come first, and this one is offline.",
        SharedSubscriptionStrategy::RoundRobin => "They take turns.",
        SharedSubscriptionStrategy::Random => "It is chosen at random.",
        SharedSubscriptionStrategy::Sticky => {
            "All messages of one publisher go to the same member."
        }
    };
    Weight::Shares
        .because(format!("{name} shares the subscription {filter}, and each message goes to only {members}. {choice}"))
        .advising("To receive every message, subscribe without a group, or with a separate group.")
}

pub(super) fn qos(case: &Case<'_>) -> Finding {
    let Some(qos) = case.qos() else {
        return without_subscription();
    };
    if qos > 0 {
        return Weight::Passes.because(format!(
            "It would be delivered at QoS {qos}, so the client has to acknowledge it."
        ));
    }
    let because = match case.question.qos {
        0 => "it is published at QoS 0",
        _ => "the subscription has QoS 0",
    };
    if !case.is_offline() {
        return Weight::Passes.because(format!(
            "It would be delivered at QoS 0 (at most once), because {because}."
        ));
    }
    let name = case.client_name();
    Weight::Blocks
        .because(format!(
            "{name} is offline, and the message is not queued for it, because {because}."
        ))
        .advising("Publish and subscribe at QoS 1.")
}

pub(super) fn queue(case: &Case<'_>) -> Finding {
    let Some((client, qos)) = case.client.zip(case.qos()) else {
        return without_subscription();
    };
    let name = case.client_name();
    if qos == 0 && client.is_outbox_full {
        return Weight::Blocks
            .because(format!(
                "{name} is not reading fast enough, so further QoS 0 messages are dropped."
            ))
            .advising("Read faster, subscribe to fewer topics, or use QoS 1.");
    }
    if qos == 0 {
        return Weight::Passes.because("QoS 0 messages are not queued.");
    }
    if let Some(full) = full_queue(case, client) {
        return full;
    }
    let waiting = counted(client.state.queued_messages, "message");
    if client.is_window_full || client.is_outbox_full {
        return Weight::Delays
            .because(format!("{name} is connected, but has to read and acknowledge earlier messages first. Its queue has {waiting}."))
            .advising("If this persists, make sure that the device acknowledges each message, and that its handler does not block.");
    }
    if let Some(filling) = filling_queue(case, client) {
        return filling;
    }
    Weight::Passes.because(format!("Its queue has {waiting}, and room for more."))
}

/// The finding if a stored queue will soon be full, or has overflowed below its own limits.
fn filling_queue(case: &Case<'_>, client: &InspectedClient) -> Option<Finding> {
    let (name, queued) = (case.client_name(), client.state.queued_messages);
    let max = case
        .evidence
        .tenant
        .limits
        .at_most(LimitCode::QueueMessages);
    let has_overflowed =
        || recent_drops(case).any(|drop| drop.reason == "queue_full" && drop.client_id.is_some());
    let is_nearly_full = client.state.session_expiry_seconds > 0
        && queued.saturating_mul(100) >= max.saturating_mul(WARNING_PERCENT);
    let finding = if case.is_offline() && has_overflowed() {
        Weight::Delays.because(format!("{name} is offline, and its queue has overflowed. All queues of the tenant share the limit `session_bytes`."))
    } else if is_nearly_full {
        Weight::Warns.because(format!("The queue of {name} is nearly full: it has {queued} messages, and the limit `queue_messages` is {max}."))
    } else {
        return None;
    };
    Some(finding.advising(format!("Make sure that the client consumes its messages. `tessera quota get {}` shows which limits were exceeded.", case.slug())))
}

/// The finding if the stored queue of a persistent session is full or nearly so.
fn full_queue(case: &Case<'_>, client: &InspectedClient) -> Option<Finding> {
    if client.state.session_expiry_seconds == 0 {
        return None;
    }
    let (name, tenant) = (case.client_name(), &case.evidence.tenant);
    let (arrives, consequence) = match tenant.settings.queue_overflow {
        QueueOverflow::Wait => (true, "publishers wait"),
        QueueOverflow::DropOldest => (true, "its oldest messages are dropped to make room"),
        QueueOverflow::DropNewest => (false, "new messages are dropped"),
        QueueOverflow::RefusePublisher => (false, "publishers are refused"),
    };
    let consequence = format!("Because of the setting `queue_overflow`, {consequence}.");
    let advice = "Make sure that the client consumes its messages, or request a higher limit.";
    let messages_max = tenant.limits.at_most(LimitCode::QueueMessages);
    if client.state.queued_messages >= messages_max {
        let detail = format!(
            "The queue of {name} is full: the limit `queue_messages` is {messages_max}. {consequence}"
        );
        let weight = if arrives {
            Weight::Delays
        } else {
            Weight::Blocks
        };
        return Some(weight.because(detail).advising(advice));
    }
    let bytes_max = tenant.limits.at_most(LimitCode::QueueBytes);
    let left = bytes_max.saturating_sub(client.queued_bytes);
    (left < bytes_max / NEARLY_FULL_DIVISOR).then(|| {
        let detail = format!(
            "The queue of {name} has only {left} bytes left of the limit `queue_bytes`, so the message may not fit. {consequence}"
        );
        let weight = if arrives { Weight::Delays } else { Weight::Doubts };
        weight.because(detail).advising(advice)
    })
}

pub(super) fn retained(case: &Case<'_>) -> Finding {
    if !case.is_served() {
        return Weight::Skipped.because(
            "Retained messages could not be checked, because the broker did not respond.",
        );
    }
    let is_retained = case.evidence.inspections.iter().any(|of| of.is_retained);
    let finding = Weight::Passes.because(match (case.question.retain, is_retained) {
        (true, _) => "The message would be retained, so a client that subscribes later gets it then.",
        (false, true) => "The topic has a retained message, which a client gets when it subscribes. This one would not replace it.",
        (false, false) => "The topic has no retained message, so a client that subscribes after a publish gets nothing.",
    });
    match (case.subscription(), case.question.retain || is_retained) {
        (None, false) => finding.advising(
            "If new subscribers need the latest value, publish it as a retained message.",
        ),
        (Some(_), _) | (None, true) => finding,
    }
}

pub(super) fn drops(case: &Case<'_>) -> Finding {
    // A refusal without a topic may concern other receivers only, so all other drops come first.
    let last = recent_drops(case)
        .max_by_key(|drop| (!drop.is_refusal || drop.topic.is_some(), drop.at_ms));
    match last.map(|last| describe_drop(case, last)) {
Some(loss) => Weight::Warns.because(loss).advising(format!("Watch for more with {}.", case.trace_command())),
None => Weight::Passes.because(
"No drops were recorded for this client and topic in the last hour. Drops are sampled, so some may be missing.",
),
}
}

/// A sentence about the last message of this client or topic that was accepted and then dropped.
pub(super) fn last_loss(case: &Case<'_>) -> Option<String> {
    let lost = recent_drops(case).filter(|drop| !drop.is_refusal);
    Some(describe_drop(case, lost.max_by_key(|drop| drop.at_ms)?))
}

fn describe_drop(case: &Case<'_>, last: &RecentDrop) -> String {
    let topic = last
        .topic
        .as_deref()
        .map_or_else(String::new, |topic| format!(" on {}", quoted(topic)));
    let client = last
        .client_id
        .as_deref()
        .map_or_else(|| "a client".to_owned(), quoted);
    let what = match last.is_refusal {
        true => format!("A message{topic} from {client} was refused"),
        false => format!("A message{topic} for {client} was dropped"),
    };
    let ago = span(last.at_ms, case.evidence.now_ms);
    format!("{what} {ago} ago: {}.", last.detail)
}

fn recent_drops<'a>(case: &Case<'a>) -> impl Iterator<Item = &'a RecentDrop> {
    case.drops().filter(move |drop| {
        case.evidence.now_ms.saturating_sub(drop.at_ms) <= DROP_COUNTS_FOR_MS
            && may_concern(case, drop)
    })
}

/// Whether a drop may have been of this topic and for this client.
fn may_concern(case: &Case<'_>, drop: &RecentDrop) -> bool {
    if drop.is_refusal && drop.topic.is_none() {
        return match &case.question.publisher_client_id {
            Some(publisher) => drop.client_id.as_ref() == Some(publisher),
            // A node skips such a packet unread, and no other check can find this cause.
            None => drop.reason == "packet_too_large",
        };
    }
    let is_of_topic = drop
        .topic
        .as_ref()
        .map(|topic| *topic == case.question.topic);
    // A refusal names the publisher, and concerns all receivers.
    let receiver = drop.client_id.as_ref().filter(|_| !drop.is_refusal);
    let is_of_client = receiver.map(|client| *client == case.question.client_id);
    matches!(
        (is_of_topic, is_of_client),
        (Some(true), None | Some(true)) | (None, Some(true))
    )
}
