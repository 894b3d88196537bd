//! The checks about the client: whether it can connect, is connected, has subscribed, and may read the topic.

use tessera_tenancy::diagnosis::{ClientRights, InspectedClient, Sharing};
use tessera_tenancy::object::BanSubject;
use tessera_tenancy::{Action, EventLog, Policy, Presence, VariableValues, WideSubscriptions};

use super::difference::difference;
use super::evidence::{Case, RefusedLogin};
use super::{Finding, Weight};
use crate::standing::Standing;
use crate::words::{Denial, action_name, denial, quoted, span, values_text};

/// An older refusal is mentioned, but does not count as the reason why a client is away.
const REFUSAL_COUNTS_FOR_MS: u64 = 60 * 60 * 1_000;

pub(super) fn admission(case: &Case<'_>) -> Finding {
    let name = case.client_name();
    if let Some(Presence::Here { .. }) = case.client.map(|client| &client.state.presence) {
        return Weight::Passes.because(format!("{name} is authenticated and not banned."));
    }
    // What keeps a client out does not keep messages out of its stored session.
    let weight = match (case.is_offline(), case.is_absent()) {
        (true, _) => Weight::Delays,
        (false, true) => Weight::Blocks,
        (false, false) => Weight::Warns,
    };
    let last = case.last_connection();
    let of_session = case
        .client
        .and_then(|client| client.state.username.as_deref());
    let subject = BanSubject {
        client_id: Some(&case.question.client_id),
        username: of_session.or_else(|| last?.username.as_deref()),
        address: last.and_then(|last| last.address),
    };
    if let Some(ban) = case.ban_of(&subject) {
        let detail = format!("{name} cannot connect: {}.", case.describe_ban(ban));
        return weight.because(detail).advising(case.ban_advice(ban));
    }
    let rights = case.client.and_then(|client| client.rights.as_ref());
    if rights.is_some_and(|rights| !rights.policy.allows_connect()) {
        let detail = format!("{name} cannot connect: its policy denies `connect`.");
        return weight.because(detail).advising("Remove that statement.");
    }
    match refusal_since_last_connection(case) {
        Some(refused) => refusal(case, refused, weight),
        None => Weight::Passes.because(format!(
            "No bans or refused connections were found for {name}."
        )),
    }
}

fn refusal_since_last_connection<'a>(case: &Case<'a>) -> Option<&'a RefusedLogin> {
    let offline_since = case.client.and_then(|client| match client.state.presence {
        Presence::Offline { since_ms, .. } => since_ms,
        Presence::Here { .. } | Presence::Elsewhere { .. } => None,
    });
    let ended_ms = offline_since.max(case.last_connection().map(|last| last.ended_ms));
    case.evidence
        .refused
        .as_ref()
        .filter(|refused| Some(refused.at_ms) >= ended_ms)
}

fn refusal(case: &Case<'_>, refused: &RefusedLogin, weight: Weight) -> Finding {
    let (now_ms, cause) = (case.evidence.now_ms, quoted(&refused.cause));
    let detail = format!(
        "A connection by {} from {} was refused {} ago, with the cause {cause}.",
        case.client_name(),
        refused.address,
        span(refused.at_ms, now_ms)
    );
    let weight = match now_ms.saturating_sub(refused.at_ms) <= REFUSAL_COUNTS_FOR_MS {
        true => weight,
        false => Weight::Warns,
    };
    weight.because(detail).advising(&refused.explanation)
}

pub(super) fn connection(case: &Case<'_>) -> Finding {
    let (name, now_ms) = (case.client_name(), case.evidence.now_ms);
    match case.client.map(|client| &client.state.presence) {
        Some(Presence::Here {
            since_ms,
            protocol,
            address,
        }) => Weight::Passes.because(format!(
            "{name} has been connected for {}, from {} with MQTT {protocol}.",
            span(*since_ms, now_ms),
            address.to_canonical()
        )),
        Some(Presence::Offline {
            since_ms,
            expires_ms,
        }) => offline(case, *since_ms, *expires_ms),
        Some(Presence::Elsewhere { .. }) => Weight::Doubts
            .because(format!(
                "The session of {name} is marked as connected, but the broker has not confirmed it."
            ))
            .advising("Try again in a few seconds."),
        None if case.is_absent() => absent(case),
        None => Weight::Doubts
            .because(format!(
                "Part of the broker did not respond, and {name} may be connected there."
            ))
            .advising("Try again in a few seconds."),
    }
}

fn offline(case: &Case<'_>, since_ms: Option<u64>, expires_ms: Option<u64>) -> Finding {
    let (name, now_ms, last) = (
        case.client_name(),
        case.evidence.now_ms,
        case.last_connection(),
    );
    let mut detail = match since_ms.or_else(|| Some(last?.ended_ms)) {
        Some(since_ms) => format!("{name} has been offline for {}", span(since_ms, now_ms)),
        None => format!("{name} is offline"),
    };
    if let Some(last) = last {
        detail += &format!(", with the cause {}", quoted(&last.cause));
    }
    detail += &expires_ms.map_or_else(
        || match case.evidence.tenant.standing {
            Standing::Active => ". Its session never expires.".to_owned(),
            Standing::Suspended
            | Standing::OrganizationSuspended
            | Standing::SuspendedByOwner
            | Standing::Stopped
            | Standing::AtCreditLimit => {
                ". Its session does not expire while the tenant is locked out.".to_owned()
            }
        },
        |expires_ms| format!(". Its session expires in {}.", span(now_ms, expires_ms)),
    );
    Weight::Delays
        .because(detail)
        .advising("Reconnect it with the same client ID and without a clean start, which would discard its queue.")
}

fn absent(case: &Case<'_>) -> Finding {
    let (name, slug) = (case.client_name(), case.slug());
    let detail = format!(
        "{name} is not connected and has no persistent session, so no messages are queued for it."
    );
    let keep = "To receive messages sent while it is offline, it needs a persistent session (MQTT 5: a Session Expiry \
     Interval; MQTT 3: no clean session) and QoS 1.";
    if let Some(last) = case.last_connection() {
        let (ago, cause) = (
            span(last.ended_ms, case.evidence.now_ms),
            quoted(&last.cause),
        );
        let detail =
            format!("{detail} Its last connection ended {ago} ago, with the cause {cause}.");
        return Weight::Blocks
            .because(detail)
            .advising(format!("Connect it. {keep}"));
    }
    let history = match case.evidence.tenant.settings.event_log {
        EventLog::On => "No earlier connection was found.",
        EventLog::Off => {
            "Its last connection time is unknown, because the setting `event_log` is off."
        }
    };
    Weight::Blocks.because(format!("{detail} {history}")).advising(format!(
        "Check the client ID with `tessera client list {slug}`: it can differ from the username. {keep}"
    ))
}

pub(super) fn subscription(case: &Case<'_>) -> Finding {
    let Some(client) = case.client else {
        return Weight::Skipped.because("No session was found, so subscriptions were not checked.");
    };
    let (name, topic) = (case.client_name(), case.topic_name());
    if let Some(found) = case.subscription() {
        let (filter, qos) = (quoted(&found.filter), found.qos);
        let remark = match found.no_local {
            true => " It has No Local set, so the client does not receive its own messages.",
            false => "",
        };
        return Weight::Passes.because(format!(
            "Its subscription {filter} matches, with QoS {qos}.{remark}"
        ));
    }
    if !client.is_complete {
        return Weight::Doubts
            .because(format!("Only some subscriptions of {name} could be checked, and none of them receives the message."))
            .advising(format!("Try again, or trace it with {}.", case.trace_command()));
    }
    if let Some(own) = client.matching.first() {
        let filter = quoted(&own.filter);
        return Weight::Blocks
            .because(format!(
                "{name} publishes the message itself, and its subscription {filter} has No Local."
            ))
            .advising("Subscribe without No Local.");
    }
    let detail = match &client.nearest {
        None => format!("{name} has no subscriptions."),
        Some(nearest) => format!(
            "No subscription of {name} matches {topic}. The nearest is {}: {}.",
            quoted(nearest),
            difference(nearest, &case.question.topic)
        ),
    };
    Weight::Blocks
        .because(detail)
        .advising(subscription_advice(case, client))
}

fn subscription_advice(case: &Case<'_>, client: &InspectedClient) -> String {
    if client.nearest.is_some() {
        return "Correct the device's topic filter, or the publisher's topic.".to_owned();
    }
    let mut advice = "Subscribe whenever the client starts a new session.".to_owned();
    let is_restricted =
        |rights: &ClientRights| rights.policy != Policy::AllowAll || rights.token_policy.is_some();
    if client.rights.as_ref().is_some_and(is_restricted)
        && case.evidence.tenant.settings.wide_subscriptions == WideSubscriptions::Refuse
    {
        advice += " A filter that the policy only partly allows is refused.";
    }
    format!(
        "{advice} {} shows its SUBSCRIBE and the response.",
        case.trace_command()
    )
}

pub(super) fn reader(case: &Case<'_>) -> Finding {
    let Some(client) = case.client else {
        return Weight::Skipped.because("No session was found, so the policy was not checked.");
    };
    let (name, topic) = (case.client_name(), case.topic_name());
    let Some(rights) = &client.rights else {
        return Weight::Warns.because(format!(
            "{name} has no stored credential, so its policy is known only while it is connected. It is checked at delivery."
        ));
    };
    let action = match case.subscription().map(|found| found.sharing) {
        None | Some(Sharing::Own) => Action::Subscribe,
        Some(Sharing::Members(_) | Sharing::Uncounted) => Action::SubscribeShared,
    };
    let (labels, claims) = (&rights.labels, &rights.claims);
    let values = VariableValues { labels, claims };
    let device = (&rights.username, case.question.client_id.as_str(), values);
    let values = values_text(&rights.policy, values);
    let username = quoted(rights.username.as_str());
    let policies = [
        ("policy", Some(&rights.policy)),
        ("token", rights.token_policy.as_ref()),
    ];
    let denied = policies.into_iter().find_map(|(source, policy)| {
        Some((
            source,
            denial(policy?, device, action, &case.question.topic)?,
        ))
    });
    let Some((source, Denial { reason, advice })) = denied else {
        return Weight::Passes.because(format!(
            "The policy of {username} allows it to read {topic}.{values}"
        ));
    };
    let action = action_name(action);
    let then = match case.subscription() {
        Some(_) => "",
        None => ", then subscribe again",
    };
    Weight::Blocks
        .because(format!(
            "The {source} of {username} does not allow {name} to read {topic}: {reason}.{values}"
        ))
        .advising(advice.unwrap_or_else(|| match case.near_match() {
            Some(_) => {
                format!("Only if the topic has no typo, allow `{action}` for it in that {source}.")
            }
            None => format!("Allow `{action}` for this topic in that {source}{then}."),
        }))
}
