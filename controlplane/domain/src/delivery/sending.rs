//! The checks that decide whether a message is accepted at all.

use tessera_tenancy::findings::NamedQueue;
use tessera_tenancy::object::BanSubject;
use tessera_tenancy::{Action, EventLog, LimitCode, MaximumQos, RetainAvailable, VariableValues};

use super::difference::difference;
use super::evidence::{Case, Publisher};
use super::{Finding, Weight};
use crate::advice::Advice;
use crate::words::{Denial, action_name, counted, denial, quoted, values_text};

/// The limits that can keep a message from a client, or the client from connecting and subscribing.
const LIMITS: [LimitCode; 11] = [
    LimitCode::PublishesPerSecond,
    LimitCode::InboundBytesPerSecond,
    LimitCode::DeliveriesPerSecond,
    LimitCode::OutboundBytesPerSecond,
    LimitCode::StoredBytesPerSecond,
    LimitCode::SessionBytes,
    LimitCode::RetainedMessages,
    LimitCode::RetainedBytes,
    LimitCode::Connections,
    LimitCode::Sessions,
    LimitCode::Subscriptions,
];

/// A client identifier for which no statement allows `{client_id}`, and every statement denies it.
const NO_CLIENT_ID: &str = "\0";

pub(super) fn tenant(case: &Case<'_>) -> Finding {
    let slug = case.evidence.tenant.slug.as_str();
    match case.evidence.tenant.standing.lockout(slug) {
        None => Weight::Passes.because("The tenant is active."),
        Some(lockout) => Weight::Blocks
            .because(lockout.cause)
            .advising(lockout.advice),
    }
}

pub(super) fn message(case: &Case<'_>) -> Finding {
    if let Some(fault) = topic_fault(case) {
        let detail = format!(
            "Publishing to {} is not possible: {fault}.",
            case.topic_name()
        );
        return Weight::Blocks
            .because(detail)
            .advising("Use another topic.");
    }
    let (question, settings) = (case.question, &case.evidence.tenant.settings);
    if question.topic.starts_with("$SYS/events/") && settings.event_log == EventLog::Off {
        return Weight::Blocks
            .because("The tenant's setting `event_log` is off, so no events are published, and subscriptions to them are refused.")
            .advising(format!("Enable it with `tessera tenant set {} event_log=on`.", case.slug()));
    }
    let qos_max = match settings.maximum_qos {
        MaximumQos::AtMostOnce => 0,
        MaximumQos::AtLeastOnce => 1,
        MaximumQos::ExactlyOnce => 2,
    };
    if question.qos > qos_max {
        let detail =
            format!("The tenant's setting `maximum_qos` refuses messages above QoS {qos_max}.");
        let advice = format!("Publish at QoS {qos_max}, or change the setting.");
        return Weight::Blocks.because(detail).advising(advice);
    }
    if question.retain && settings.retain_available == RetainAvailable::No {
        return Weight::Blocks
            .because("The tenant's setting `retain_available` refuses retained messages.")
            .advising("Publish without the retain flag, or change the setting.");
    }
    let bytes_max = case
        .evidence
        .tenant
        .limits
        .at_most(LimitCode::PacketBytesMax);
    Weight::Passes.because(format!(
        "The tenant accepts this topic and QoS, in packets of up to {bytes_max} bytes."
    ))
}

fn topic_fault(case: &Case<'_>) -> Option<String> {
    let topic = case.question.topic.as_str();
    let first_level = topic.split('/').next().unwrap_or_default();
    if first_level == "$queue" {
        return Some("only shared subscriptions begin with `$queue`".to_owned());
    }
    if matches!(
        first_level,
        "$delayed" | "$exclusive" | "$file" | "$file-async" | "$CONTROL"
    ) {
        return Some(format!(
            "`{first_level}` asks for a feature of another broker, which is not supported"
        ));
    }
    // The server publishes there itself, and no limit binds it.
    if first_level == "$SYS" {
        let publisher = case.evidence.publisher.as_ref();
        return publisher.map(|_| "`$SYS` is reserved for the server".to_owned());
    }
    if topic.contains(char::is_control) {
        return Some("it has a control character".to_owned());
    }
    let sizes = [
        (LimitCode::TopicBytesMax, topic.len()),
        (LimitCode::TopicLevelsMax, topic.split('/').count()),
    ];
    sizes.into_iter().find_map(|(limit, size)| {
        let (max, unit) = (case.evidence.tenant.limits.at_most(limit), limit.row().unit);
        (size as u64 > max)
            .then(|| format!("it has {size} {unit}, and the limit `{limit}` is {max}"))
    })
}

pub(super) fn publisher(case: &Case<'_>) -> Finding {
    let Some(publisher) = &case.evidence.publisher else {
        return Weight::Skipped
            .because("No publisher was specified, so its policy was not checked.")
            .advising("Specify the publisher's credential as `publisher`. MQTT 3 publishers are not notified when a message is denied.");
    };
    let Publisher {
        username, policy, ..
    } = publisher;
    let name = quoted(username.as_str());
    let client_id = case.question.publisher_client_id.as_deref();
    let subject = BanSubject {
        client_id,
        username: Some(username.as_str()),
        address: None,
    };
    if let Some(ban) = case.ban_of(&subject) {
        let detail = format!(
            "The publisher {name} cannot connect: {}.",
            case.describe_ban(ban)
        );
        return Weight::Blocks
            .because(detail)
            .advising(case.ban_advice(ban));
    }
    if !policy.allows_connect() {
        let detail = format!("The publisher {name} cannot connect: its policy denies `connect`.");
        return Weight::Blocks
            .because(detail)
            .advising("Remove that statement.");
    }
    right_to_publish(case, publisher)
}

fn right_to_publish(case: &Case<'_>, publisher: &Publisher) -> Finding {
    let Publisher {
        username,
        policy,
        labels,
    } = publisher;
    let (name, topic) = (quoted(username.as_str()), case.topic_name());
    let client_id = case.question.publisher_client_id.as_deref();
    let labels = VariableValues::of_labels(labels);
    let values = values_text(policy, labels);
    let action = match case.question.retain {
        true => Action::PublishRetained,
        false => Action::Publish,
    };
    let device = (username, client_id.unwrap_or(NO_CLIENT_ID), labels);
    let Some(Denial { reason, advice }) = denial(policy, device, action, &case.question.topic)
    else {
        return Weight::Passes.because(format!(
            "The policy of {name} allows it to publish to {topic}.{values}"
        ));
    };
    let bound = policy.clone().bound(labels);
    if client_id.is_none()
        && bound.allows_publisher(action, Some(username), case.question.topic.as_bytes())
    {
        let detail = format!("Whether {name} may publish to {topic} depends on its client ID.");
        return Weight::Doubts
            .because(detail)
            .advising("Specify it as `publisher_client_id`.");
    }
    let action = action_name(action);
    let detail =
        format!("The policy of {name} does not allow it to publish to {topic}: {reason}.{values}");
    match (advice, case.near_match()) {
        (Some(advice), _) => Weight::Blocks.because(detail).advising(advice),
        (None, Some(filter)) => Weight::Blocks
            .because(format!(
                "The topic nearly matches the subscription {}: {}. {detail}",
                quoted(filter),
                difference(filter, &case.question.topic)
            ))
            .advising(format!("Correct the publisher's topic. Only if it has no typo, allow `{action}` for it in the publisher's policy.")),
        (None, None) => Weight::Blocks
            .because(detail)
            .advising(format!("Allow `{action}` for this topic in the publisher's policy, or use a topic that it allows.")),
    }
}

/// The finding while messages find no room. That it would hit this one is certain only if the full queue is the client's own.
pub(super) fn full_storage(case: &Case<'_>) -> Option<Finding> {
    let fill = case.evidence.tenant.full.as_ref()?;
    let is_own = match &fill.queue {
        Some(NamedQueue::Session(client)) => *client == case.question.client_id,
        Some(NamedQueue::Share(filter)) => {
            case.subscription().is_some_and(|of| of.filter == *filter)
        }
        Some(NamedQueue::Backlog(_) | NamedQueue::DeadLetters(_)) | None => false,
    };
    let weight = match is_own && case.qos() > Some(0) {
        true => Weight::Delays,
        false => Weight::Warns,
    };
    let Advice { detail, action, .. } = Advice::full(case.slug(), fill);
    Some(weight.because(detail).advising(action))
}

pub(super) fn limits(case: &Case<'_>) -> Finding {
    if let Some(full) = full_storage(case) {
        return full;
    }
    let tenant = &case.evidence.tenant;
    let usage = |limit: LimitCode| tenant.usage.get(&limit).copied().unwrap_or_default();
    let reached = LIMITS.into_iter().filter_map(|limit| {
        let (used, max) = (usage(limit).used, tenant.limits.get(limit)?);
        (used >= max).then(|| format!("`{limit}` ({used} of {max})"))
    });
    let reached = reached.collect::<Vec<_>>().join(", ");
    if !reached.is_empty() {
        let slug = case.slug();
        return Weight::Warns
            .because(format!("The tenant has reached {reached}. Traffic over the limit is delayed or refused."))
            .advising(format!("Reduce usage, or request a higher limit. `tessera quota get {slug}` shows all limits."));
    }
    let exceeded = LIMITS
        .into_iter()
        .filter(|limit| usage(*limit).exceeded > 0);
    let exceeded =
        exceeded.map(|limit| format!("`{limit}` ({})", counted(usage(limit).exceeded, "time")));
    let mut detail =
        "The tenant is within its limits, according to the latest usage report.".to_owned();
    if let exceeded @ [_, ..] = &exceeded.collect::<Vec<_>>()[..] {
        detail += &format!(" It previously exceeded {}.", exceeded.join(", "));
    }
    Weight::Passes.because(detail)
}
