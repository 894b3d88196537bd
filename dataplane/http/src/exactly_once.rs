//! Publishes with QoS 2 in a stored session whose name is a hash of the request.
//!
//! The client never sends PUBREL, so the session remembers each message. A repeat of the request resumes the session, on any
//! node, and gets PUBREC for those messages without another delivery.

use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use tessera_mqtt::{ClientId, Message};
use tessera_tenancy::{LimitCode, MessageError, MessageErrorCode, PrincipalId, PublishResult};
use tokio::time::Instant;

use crate::client::{Client, Login, client_id, random};
use crate::pool::Pool;
use crate::refusal::of_limit;

/// How long after its last repeat a request is remembered.
pub(crate) const REMEMBERED_SECONDS: u32 = 60;
/// How often the node sends the messages itself. Repeats that run at the same time take the session from each other.
const ATTEMPTS_MAX: u32 = 4;

/// `shared` is the connection on which the request has logged in, and `pool_key` its key.
pub(crate) async fn publish(
    pool: &Pool,
    (pool_key, shared): (&[u8], Arc<Client>),
    (key, messages): (&str, &[Message]),
    deadline: Instant,
) -> Result<Vec<PublishResult>, MessageError> {
    let principal = shared.accepted(deadline).await?.login.principal();
    let (id, login) = (
        session_name(principal, key, messages)?,
        Arc::clone(&shared.login),
    );
    let attempt = || attempt(pool, (&id, &login), messages, deadline);
    let mut outcome = attempt().await;
    let lacks_connection = outcome.as_ref().is_err_and(is_limit_of_connections);
    if lacks_connection {
        // The shared connection may have taken the last place.
        pool.remove(pool_key, &shared);
    }
    drop(shared);
    for number in 1..ATTEMPTS_MAX {
        let pause =
            Duration::from_millis((10 + u64::from(random().unwrap_or_default()[0] % 40)) << number);
        let is_worth_it = match &outcome {
            Ok(results) => results
                .iter()
                .any(|result| result.as_ref().is_err_and(is_passing)),
            Err(error) => is_passing(error) || (lacks_connection && number == 1),
        };
        if !is_worth_it || Instant::now() + pause >= deadline {
            break;
        }
        tokio::time::sleep(pause).await;
        outcome = match (outcome, attempt().await) {
            (Ok(earlier), Ok(later)) => Ok(earlier.into_iter().zip(later).map(combined).collect()),
            (Ok(earlier), Err(_)) => Ok(earlier),
            (Err(_), later) => later,
        };
    }
    outcome
}

async fn attempt(
    pool: &Pool,
    (id, login): (&ClientId, &Arc<Login>),
    messages: &[Message],
    deadline: Instant,
) -> Result<Vec<PublishResult>, MessageError> {
    let client = Client::open(
        &pool.frontend,
        id.clone(),
        Arc::clone(login),
        REMEMBERED_SECONDS,
    );
    if client
        .accepted(deadline)
        .await?
        .connack
        .session_expiry_seconds
        == Some(0)
    {
        let name = LimitCode::SessionExpiryMaxSeconds.name();
        let detail = format!("QoS 2 needs a stored session, and {name} is 0");
        return Err(of_limit(
            name,
            MessageError::new(MessageErrorCode::LimitReached, detail),
        ));
    }
    client.publish(messages.to_vec(), deadline).await
}

/// Whether the cause may be gone in a moment.
const fn is_passing(error: &MessageError) -> bool {
    error.code.status() >= 500
}

fn is_limit_of_connections(error: &MessageError) -> bool {
    let limits = [LimitCode::Connections, LimitCode::CredentialConnectionsMax];
    limits
        .iter()
        .any(|limit| error.limit.as_deref() == Some(limit.name()))
}

/// The result of two attempts. A message that may have been published is never reported as not published.
fn combined((earlier, later): (PublishResult, PublishResult)) -> PublishResult {
    match &earlier {
        Ok(_) => earlier,
        Err(error) if error.code == MessageErrorCode::OutcomeUnknown && later.is_err() => earlier,
        Err(_) => later,
    }
}

/// It depends on the messages, and not on how their JSON was written.
fn session_name(
    principal: PrincipalId,
    key: &str,
    messages: &[Message],
) -> Result<ClientId, MessageError> {
    let mut hash = Sha256::new();
    let mut add = |part: &[u8]| {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    };
    add(principal.as_bytes());
    add(key.as_bytes());
    for message in messages {
        add(message.topic.as_bytes());
        add(&message.payload);
        add(message.properties.as_bytes());
        add(&[message.retain.into()]);
        add(&message.expiry_seconds.unwrap_or(0).to_be_bytes());
    }
    client_id(&hash.finalize())
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::TopicName;
    use tessera_tenancy::PublishOutcome;

    use super::*;
    use crate::refusal::{not_sent, outcome_unknown};

    /// Nodes of different versions must find each other's sessions.
    #[test]
    fn the_name_of_a_session_is_golden() {
        let message = Message::new(TopicName::try_from("a/b").unwrap(), "hi");
        let name = session_name(PrincipalId::API, "key", &[message]).unwrap();
        assert_eq!(name.as_str(), "$http-xyJRiEqEric9_QLgL");
    }

    #[test]
    fn a_later_attempt_never_hides_that_a_message_may_be_published() {
        let (done, unknown, unsent) = (
            Ok(PublishOutcome::Accepted),
            Err(outcome_unknown("")),
            Err(not_sent("")),
        );
        for (earlier, later, expected) in [
            (&done, &unsent, &done),
            (&unknown, &unsent, &unknown),
            (&unknown, &done, &done),
            (&unsent, &unknown, &unknown),
        ] {
            assert_eq!(&combined((earlier.clone(), later.clone())), expected);
        }
    }
}
