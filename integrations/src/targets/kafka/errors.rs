//! Says what Kafka's errors suggest, and what to do about them.

use rskafka::BackoffError;
use rskafka::client::error::{Error, ProtocolError};
use tessera_api_types::Secret;

use super::relay::Relay;
use crate::failure::{Cause, Failure};
use crate::quote::quote;

/// rskafka shows why no broker could be reached only as a text. These are parts of it, with their meanings.
const CONNECTION_FAULTS: [(&str, &str); 6] = [
    (
        "SaslAuthenticationFailed",
        "Kafka rejected the login; check the username, the password and the SASL mechanism",
    ),
    (
        "UnsupportedSaslMechanism",
        "the broker does not offer this SASL mechanism",
    ),
    (
        "IllegalSaslState",
        "the broker expects no SASL login on this port",
    ),
    (
        "Sasl session error",
        "the SASL login failed: the broker's response is not valid",
    ),
    (
        "Invalid port",
        "a broker is named by an IPv6 address; use a host name",
    ),
    (
        "Cannot find matching version",
        "the broker's version of Kafka is not supported",
    ),
];

pub(super) fn explain(error: &Error, relay: &Relay) -> Failure {
    if let Error::RetryFailed(BackoffError::DeadlineExceded { source, .. }) = error
        && let Some(cause) = source.downcast_ref::<Error>()
    {
        return explain(cause, relay);
    }
    if let Error::ServerError { protocol_error, .. } = error {
        return explain_code(*protocol_error, &relay.settings.topic);
    }
    let text = error.to_string();
    if let Some((_, meaning)) = CONNECTION_FAULTS
        .iter()
        .find(|(part, _)| text.contains(part))
    {
        return Failure::unreached(*meaning);
    }
    let password = relay.settings.password.as_ref().map(Secret::expose);
    match relay.take_fault() {
        Some(fault) => Failure::new(Cause::Unknown, fault),
        None => Failure::new(Cause::Unknown, "the connection to Kafka failed")
            .with_response(quote(&text, password)),
    }
}

/// For an error that has come before any record was sent.
pub(super) fn explain_unreached(error: &Error, relay: &Relay) -> Failure {
    explain(error, relay).with_cause(Cause::Unreached)
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "Kafka has over a hundred codes"
)]
fn explain_code(code: ProtocolError, topic: &str) -> Failure {
    Failure::unreached(match code {
        ProtocolError::MessageTooLarge | ProtocolError::RecordListTooLarge => {
            let summary =
                format!("the message is larger than the topic {topic} allows (max.message.bytes)");
            return Failure::new(Cause::Content, summary);
        }
        ProtocolError::InvalidRecord | ProtocolError::InvalidTimestamp => {
            return Failure::new(
                Cause::Content,
                format!("Kafka rejected the record ({code})"),
            );
        }
        ProtocolError::RequestTimedOut | ProtocolError::KafkaStorageError => {
            format!("a partition of the topic {topic} cannot store records at the moment ({code})")
        }
        ProtocolError::UnknownTopicOrPartition => {
            format!("the topic {topic} does not exist; create it in Kafka")
        }
        ProtocolError::TopicAuthorizationFailed => {
            format!("the user may not write to the topic {topic}; check its ACLs")
        }
        ProtocolError::NotEnoughReplicas | ProtocolError::NotEnoughReplicasAfterAppend => {
            format!("the topic {topic} has too few in-sync replicas")
        }
        ProtocolError::LeaderNotAvailable | ProtocolError::NotLeaderOrFollower => {
            format!("a partition of the topic {topic} has no leader at the moment")
        }
        _ => {
            let summary = format!("Kafka reported the error {code} for the topic {topic}");
            return Failure::new(Cause::Unknown, summary);
        }
    })
}
