//! What a tenant's owners are told of a node's findings, and the one thing that they should do. Health, explanations and
//! mails share these sentences.

use tessera_tenancy::TenantSlug;
use tessera_tenancy::findings::{
    DeadLetters, EndingSessions, Fill, NamedQueue, OldBacklog, WhenFull,
};

use crate::words::{counted, quoted, shell_word, span};

/// A trouble in words.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Advice {
    /// What is wrong.
    pub detail: String,
    /// What ends it, with the command.
    pub action: String,
    /// The queue to act on, if there is one.
    pub queue: Option<NamedQueue>,
}

impl Advice {
    /// For a limit on stored messages that is nearly used up.
    pub fn filling(tenant: &TenantSlug, fill: &Fill) -> Self {
        let (percent, limit) = (fill.percent().min(100), quoted(&fill.limit));
        let detail = format!(
            "{percent}% of the limit {limit} is used. {}",
            fill.outlook()
        );
        Self::of_fill(tenant, fill, detail)
    }

    /// For one at which messages find no room now.
    pub fn full(tenant: &TenantSlug, fill: &Fill) -> Self {
        let outcome = match (fill.when_full, fill.is_of_retained()) {
            (WhenFull::Waits, false) => "Publishers are waiting",
            (WhenFull::Waits, true) => "Publishers of new retained topics are waiting",
            (WhenFull::Refuses, _) => "Publishers are refused",
            (WhenFull::Drops, false) => "Messages are dropped",
            (WhenFull::Drops, true) => "Retained messages of new topics are dropped",
        };
        let limit = quoted(&fill.limit);
        let mut detail = format!("{outcome}, because the limit {limit} is reached.");
        if let Some(queue) = &fill.queue {
            detail += &format!(" The largest queue is {queue}.");
        }
        Self::of_fill(tenant, fill, detail)
    }

    /// For dead letters that remain.
    pub fn dead_letters(tenant: &TenantSlug, letters: &DeadLetters) -> Self {
        let name = &letters.integration;
        let mut detail = format!(
            "The integration {} has {}, which its target has rejected.",
            quoted(name),
            counted(letters.messages, "dead letter")
        );
        if letters.others > 0 {
            let others = counted(letters.others, "other integration");
            detail += &format!(" There are more in {others}.");
        }
        Self {
            detail,
            action: format!(
                "Remove the cause, and send them again: `tessera integration dead-letters resend {tenant} {name}`."
            ),
            queue: Some(NamedQueue::DeadLetters(name.clone())),
        }
    }

    /// For a backlog whose oldest message has waited for long.
    pub fn behind(tenant: &TenantSlug, backlog: &OldBacklog, now_ms: u64) -> Self {
        let (name, age) = (&backlog.integration, span(backlog.since_ms, now_ms));
        Self {
            detail: format!(
                "The oldest message in the backlog of the integration {} has waited for {age}.",
                quoted(name)
            ),
            action: format!("See what holds it back: `tessera integration get {tenant} {name}`."),
            queue: Some(NamedQueue::Backlog(name.clone())),
        }
    }

    /// For offline sessions that will soon expire with their messages.
    pub fn expiring(tenant: &TenantSlug, sessions: &EndingSessions, now_ms: u64) -> Self {
        let (client, left) = (quoted(&sessions.client_id), span(now_ms, sessions.at_ms));
        let messages = counted(sessions.messages, "message");
        let mut detail = format!(
            "The client {client} is offline, and its session expires in {left}, with {messages}."
        );
        if sessions.others > 0 {
            let others = counted(sessions.others, "other session");
            detail += &format!(" Within a day, the same happens to {others}.");
        }
        let delete = delete_command(tenant, &sessions.client_id);
        Self {
            detail,
            action: format!(
                "Connect that client before then. If it is gone for good, run {delete}."
            ),
            queue: Some(NamedQueue::Session(sessions.client_id.clone())),
        }
    }

    /// For sessions that have expired with their messages.
    pub fn expired(sessions: &EndingSessions, now_ms: u64) -> Self {
        let (client, ago) = (quoted(&sessions.client_id), span(sessions.at_ms, now_ms));
        let messages = counted(sessions.messages, "undelivered message");
        let mut detail =
            format!("The session of the client {client} expired {ago} ago, with {messages}.");
        if sessions.others > 0 {
            detail += " Other sessions expired at the same time.";
        }
        Self {
            detail,
            action:
                "If clients stay away for so long, they need a longer session expiry. The limit \
                     `session_expiry_max_seconds` bounds it."
                    .to_owned(),
            queue: None,
        }
    }

    /// For an event webhook whose last request has failed.
    pub fn failing_webhook(tenant: &TenantSlug, name: &str) -> Self {
        Self {
            detail: format!(
                "The event webhook {} does not take its events.",
                quoted(name)
            ),
            action: format!("See why: `tessera event-webhook deliveries {tenant} {name}`."),
            queue: None,
        }
    }

    fn of_fill(tenant: &TenantSlug, fill: &Fill, detail: String) -> Self {
        let action = match &fill.queue {
            Some(NamedQueue::Session(client)) => format!(
                "Let that client take its messages. If it is gone for good, delete its session with them: {}.",
                delete_command(tenant, client)
            ),
            Some(NamedQueue::Share(_)) => {
                "Connect a member of that shared subscription. Its messages are deleted with the last member's session.".to_owned()
            }
            Some(NamedQueue::Backlog(name)) => format!(
                "Make that integration deliver. `tessera integration get {tenant} {name}` says what holds it back."
            ),
            Some(NamedQueue::DeadLetters(name)) => format!(
                "Send them again, or delete them: `tessera integration dead-letters delete {tenant} {name} --yes`."
            ),
            None if fill.is_of_retained() => format!(
                "Delete the retained messages that you no longer need: `tessera retained purge {tenant} FILTER --yes`."
            ),
            None => format!("Find the largest queue: `tessera api list_queues tenant={tenant}`."),
        };
        let queue = fill.queue.clone();
        Self {
            detail,
            action,
            queue,
        }
    }
}

fn delete_command(tenant: &TenantSlug, client: &str) -> String {
    let client = shell_word(client, "CLIENT");
    format!("`tessera client delete {tenant} {client}`")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(queue: NamedQueue, when_full: WhenFull) -> Fill {
        Fill {
            limit: "session_bytes".to_owned(),
            value: 1_000,
            usage: 812,
            queue: Some(queue),
            when_full,
        }
    }

    #[test]
    fn a_tenant_is_told_what_it_has_chosen_for_a_full_queue() {
        let acme = "acme".parse().unwrap();
        for (when_full, before, at) in [
            (
                WhenFull::Waits,
                "publishers will wait",
                "Publishers are waiting",
            ),
            (
                WhenFull::Drops,
                "messages will be dropped",
                "Messages are dropped",
            ),
            (
                WhenFull::Refuses,
                "publishers will be refused",
                "Publishers are refused",
            ),
        ] {
            let fill = fill(NamedQueue::Backlog("db".to_owned()), when_full);
            let (filling, full) = (Advice::filling(&acme, &fill), Advice::full(&acme, &fill));
            assert!(
                filling
                    .detail
                    .starts_with("81% of the limit `session_bytes`")
            );
            assert!(filling.detail.contains(before) && full.detail.starts_with(at));
            for advice in [filling, full] {
                assert!(advice.detail.contains("backlog of the integration `db`"));
                assert!(advice.action.contains("`tessera integration get acme db`"));
            }
        }
    }

    #[test]
    fn a_client_identifier_is_one_word_of_the_command_or_stays_out_of_it() {
        for (client, word) in [
            ("pump-7", "pump-7"),
            ("hall 2/$(x", "CLIENT"),
            ("--help", "CLIENT"),
            ("a'; rm x", "CLIENT"),
            ("a`b", "CLIENT"),
            ("a\u{fffd}", "CLIENT"),
        ] {
            let fill = fill(NamedQueue::Session(client.to_owned()), WhenFull::Waits);
            let action = Advice::full(&"acme".parse().unwrap(), &fill).action;
            let command = format!("`tessera client delete acme {word}`.");
            assert!(action.ends_with(&command), "{action}");
        }
    }
}
