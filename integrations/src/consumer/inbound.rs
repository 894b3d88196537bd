//! Tells what an inbound bridge may have missed. Its backlog is at the other broker, where nobody counts what is dropped.

use std::time::Duration;

use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::ConnAck;
use tokio::time::Instant;

use super::session::{Granted, Plan, Session};
use crate::broker::OTHER_SESSION_SECONDS;
use crate::status::{End, Status};

/// By default, mosquitto and EMQX queue so many messages for a client, retained ones too.
const COMMON_QUEUE_MESSAGES: u64 = 1_000;
/// A broker sends the retained messages of a subscription without such a gap.
const COPY_GAP_MAX: Duration = Duration::from_secs(1);

const LOST_SESSION: &str = "The remote broker no longer had this bridge's session. \
    Messages that were published there while the bridge was disconnected are missing, unless they were retained.";
const ONLY_QOS_0: &str = "The remote broker grants only QoS 0, so messages are lost while the bridge is paused or disconnected.";
const MANY_RETAINED: &str = "The remote broker has sent 1,000 or more retained messages at once, and may have left out others. \
    Compare the number of copied messages with its own count. If some are missing, raise its queue limit \
    (max_queued_messages in mosquitto), and create the bridge again.";

/// What a consumer knows of its session at the other broker.
#[derive(Debug)]
pub(super) struct RemoteSession {
    exists: bool,
    /// The filters whose retained messages it has asked for, while it was taking messages.
    copied_filters: Vec<String>,
    /// Those that this process has made.
    subscriptions: Vec<Granted>,
}

impl RemoteSession {
    pub(super) fn of(assignment: &Assignment) -> Self {
        let exists = assignment.has_session;
        let copied = assignment.filters.iter().filter(|_| exists);
        Self {
            exists,
            copied_filters: copied.cloned().collect(),
            subscriptions: Vec::new(),
        }
    }

    pub(super) fn note_connected(
        &mut self,
        session: &Session,
        acknowledgement: &ConnAck,
        status: &Status,
    ) -> Plan {
        if !acknowledgement.session_present {
            if self.exists {
                status.note_possible_loss(LOST_SESSION);
            }
            self.copied_filters.clear();
        }
        self.exists = true;
        status.set_notice(End::Source, limitation(acknowledgement));
        // Only MQTT 3.1.1 must avoid a second SUBSCRIBE, which there brings all retained messages again.
        let may_skip = acknowledgement.session_present && session.broker.is_version_3();
        let wanted = &session.subscriptions.wanted;
        self.subscriptions
            .retain(|granted| may_skip && wanted.contains(&granted.filter));
        let present = self
            .subscriptions
            .iter()
            .map(|granted| granted.filter.clone());
        Plan {
            present: present.collect(),
            uncopied: Vec::new(),
        }
    }

    pub(super) fn note_subscribed(&mut self, granted: Vec<Granted>, status: &Status) {
        self.subscriptions
            .retain(|known| granted.iter().all(|new| new.filter != known.filter));
        self.subscriptions.extend(granted);
        if self.subscriptions.iter().any(|granted| granted.is_qos_0) {
            status.set_notice(End::Source, Some(ONLY_QOS_0.to_owned()));
        }
    }

    /// Returns the filters whose retained messages are still to be copied. From now on they count as copied.
    pub(super) fn take_uncopied(&mut self, filters: &[String]) -> Vec<String> {
        let copied = std::mem::replace(&mut self.copied_filters, filters.to_vec());
        let uncopied = filters.iter().filter(|filter| !copied.contains(filter));
        uncopied.cloned().collect()
    }
}

fn limitation(acknowledgement: &ConnAck) -> Option<String> {
    let seconds = acknowledgement.session_expiry_seconds?;
    (seconds < OTHER_SESSION_SECONDS).then(|| {
        format!(
            "The remote broker keeps the bridge's session for only {seconds} seconds. A longer pause or outage loses messages."
        )
    })
}

/// Counts the retained messages that follow a new subscription.
#[derive(Debug, Default)]
pub(super) struct RetainedCopy {
    messages: u64,
    idle_since: Option<Instant>,
}

impl RetainedCopy {
    /// The consumer has nothing left to write.
    pub(super) fn note_idle(&mut self) {
        self.idle_since = (self.messages > 0).then(Instant::now);
    }

    /// Returns whether the copy goes on.
    pub(super) fn note_message(&mut self, is_retained: bool, status: &Status) -> bool {
        let idle_since = self.idle_since.take();
        if !is_retained || idle_since.is_some_and(|since| since.elapsed() > COPY_GAP_MAX) {
            return false;
        }
        self.messages += 1;
        if self.messages == COMMON_QUEUE_MESSAGES {
            status.note_possible_loss(MANY_RETAINED);
        }
        true
    }
}
