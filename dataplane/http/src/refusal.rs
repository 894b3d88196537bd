//! Turns the reason codes of MQTT into errors for HTTP.

use tessera_frontend::IF_VERSION_PROPERTY;
use tessera_login::DisclosedCause;
use tessera_mqtt::{ConnAck, MqttString, ReasonCode, UserProperties};
use tessera_tenancy::{MessageError, MessageErrorCode as Code};

/// The one answer to every wrong login.
pub(crate) fn unauthenticated() -> MessageError {
    let detail = "missing or invalid credentials: send a device's username and secret as `Authorization: Basic`, or \
     its token as `Bearer`";
    MessageError::new(Code::Unauthenticated, detail)
}

/// The connection has ended before the front end got the message.
pub(crate) fn not_sent(cause: &str) -> MessageError {
    MessageError::new(
        Code::NodesUnavailable,
        format!("nothing was published: {cause}"),
    )
}

/// The front end has got the message, and has not acknowledged it.
pub(crate) fn outcome_unknown(cause: &str) -> MessageError {
    let detail = format!("the message may have been published: {cause}");
    MessageError::new(Code::OutcomeUnknown, detail)
}

/// The same error, caused by the limit or setting with this name.
pub(crate) fn of_limit(name: &str, error: MessageError) -> MessageError {
    MessageError {
        limit: Some(name.to_owned()),
        ..error
    }
}

/// Why a CONNECT was refused.
pub(crate) fn of_connack(connack: &ConnAck) -> MessageError {
    let text = connack.reason_string.as_ref();
    let error = of_reason(
        connack.reason,
        text,
        &connack.user_properties,
        Code::NodesUnavailable,
    );
    // MQTT has one reason code for a wrong login and for a policy that denies `connect`.
    let is_denied = error.detail == DisclosedCause::ConnectDenied.to_string();
    if connack.reason == ReasonCode::NotAuthorized && !is_denied {
        return unauthenticated();
    }
    error
}

/// Why a packet was refused. `otherwise` is the code for the reasons that say nothing of the cause.
pub(crate) fn of_reason(
    reason: ReasonCode,
    text: Option<&MqttString>,
    properties: &UserProperties,
    otherwise: Code,
) -> MessageError {
    use ReasonCode::{
        Banned, ConnectionRateExceeded, NotAuthorized, PayloadFormatInvalid, QuotaExceeded,
        ServerBusy, TopicFilterInvalid, TopicNameInvalid,
    };
    let limit = properties.get("limit");
    let retry_after_seconds = properties
        .get("retry_after")
        .and_then(|text| text.parse().ok());
    let code = if matches!(reason, NotAuthorized | Banned) {
        Code::Forbidden
    } else if matches!(
        reason,
        TopicNameInvalid | TopicFilterInvalid | PayloadFormatInvalid
    ) {
        Code::ValidationFailed
    } else if properties.get(IF_VERSION_PROPERTY).is_some() {
        Code::StaleRevision
    } else if retry_after_seconds.is_some() || reason == ConnectionRateExceeded {
        Code::RateLimited
    } else if limit.is_some() || reason == QuotaExceeded {
        Code::LimitReached
    } else if reason == ServerBusy {
        Code::Overloaded
    } else {
        otherwise
    };
    MessageError {
        limit: limit.map(str::to_owned),
        retry_after_seconds,
        ..MessageError::new(code, text.map_or_else(|| reason.name(), MqttString::as_str))
    }
}
