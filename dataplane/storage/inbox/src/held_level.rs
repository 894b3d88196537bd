//! What this store writes, or does without, while the cluster is held below the [floor](tessera_tenancy::ClusterLevel::FLOOR).

use tessera_shard::KnownLevel;
use tessera_tenancy::StoredForm;

use crate::bounds::{ACKNOWLEDGED_SESSIONS_MAX, QOS2_STEPS_MAX, SENT_UNKNOWN, SENT_WITHIN_SPAN};
use crate::command::Insert;

/// The insert in the form that the cluster may store.
#[inline]
pub(crate) fn storable<'a>(level: &KnownLevel, mut insert: Insert<'a>) -> Insert<'a> {
    if !level.may_store(StoredForm::Fences) {
        for target in &mut insert.targets {
            target.delivery.will = None;
        }
    }
    if !level.may_store(StoredForm::Qos2) {
        for target in &mut insert.targets {
            if target.sent_below == SENT_WITHIN_SPAN {
                target.sent_below = SENT_UNKNOWN;
            }
        }
    }
    insert
}

/// How many steps of QoS 2 handshakes one command may have.
pub(crate) fn qos2_steps_max(level: &KnownLevel) -> usize {
    match level.may_store(StoredForm::Qos2) {
        true => QOS2_STEPS_MAX,
        false => 1,
    }
}

/// Of how many sessions one command may have the acknowledgements.
pub(crate) fn acknowledged_sessions_max(level: &KnownLevel) -> usize {
    match level.may_store(StoredForm::AcknowledgeAll) {
        true => ACKNOWLEDGED_SESSIONS_MAX,
        false => 1,
    }
}

/// Otherwise each message with an origin needs a command of its own.
pub(crate) fn origins_share_commands(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Qos2)
}

/// Otherwise a refused QoS 2 publish is released, and gets a new number if it comes again.
pub(crate) fn keeps_refused_publishes(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Qos2)
}

/// Otherwise each command of a message repeats its payload.
pub(crate) fn stores_payloads_apart(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::LargeMessages)
}

/// Otherwise a will is neither held nor claimed, so the client's return can cancel it until it is removed.
pub(crate) fn holds_wills(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Wills)
}

/// Otherwise sessions expire during a lock-out too.
pub(crate) fn pauses_expiry(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::PausedExpiry)
}

/// Otherwise the sessions of HTTP requests count as those of devices.
pub(crate) fn counts_http_apart(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::HttpSessions)
}

/// Otherwise the client identifier of an integration is like any other.
pub(crate) fn has_integrations(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Integrations)
}
