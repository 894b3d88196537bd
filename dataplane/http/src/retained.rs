//! Writes a retained message that depends on the former one (protocols/messages.md, Conditional writes).
//!
//! ```text
//! lock the topic ─> read ─> check and merge ─> publish, if the store still has what was read ─> unlock
//!                    └──────────── a device has published meanwhile ────────────┘
//! ```
//! The store decides. The lock only makes subscribers get the writes in their order.

use std::sync::Arc;

use bytes::Bytes;
use tessera_frontend::{CurrentRetained, IF_VERSION_PROPERTY};
use tessera_mqtt::{Message, Qos};
use tessera_tenancy::message::{ExpectedRetained, RetainedChange, RetainedWrite};
use tessera_tenancy::{MessageError, MessageErrorCode, NewMessage, PublishResult};
use tokio::time::{Instant, timeout_at};

use crate::client::Client;
use crate::merge::merged;
use crate::publisher::Publisher;
use crate::topic_lock::Purpose;
use crate::{message, refusal};

/// Bytes of a payload before and after a merge.
pub(crate) const MERGED_BYTES_MAX: usize = 256 * 1024;
/// How often a write is tried while devices publish to its topic.
const ATTEMPTS_MAX: usize = 8;

/// A write whose values are checked.
struct Write {
    expected: ExpectedRetained,
    /// With a patch, what is published if the topic has no message.
    message: Message,
    patch: Option<Arc<str>>,
}

impl Publisher {
    /// Returns when the message is stored, and its receivers have it.
    pub(crate) async fn write_retained(
        &self,
        client: &Arc<Client>,
        write: RetainedWrite,
        deadline: Instant,
    ) -> PublishResult {
        let write = Write::check(write)?;
        // First, because the other errors tell something of the topic.
        let accepted = client.accepted(deadline).await?;
        accepted.check(&client.id, &write.message)?;
        accepted.check_policy(&client.id, &write.message)?;
        if write.expected != ExpectedRetained::Anything {
            // A write that has lost already does not keep others waiting.
            write.read(client, deadline).await?;
        }
        let topic = (Purpose::RetainedWrite, &write.message.topic);
        let _lock = self.topic_queues.lock(client, topic, deadline).await?;
        for _ in 0..ATTEMPTS_MAX {
            let current = write.read(client, deadline).await?;
            let message = self.message_after(&write, current).await?;
            match client.publish(vec![message], deadline).await?.pop() {
                Some(Err(error)) if error.code == MessageErrorCode::StaleRevision => {}
                Some(result) => return result,
                None => return Err(refusal::outcome_unknown("it has no result")),
            }
        }
        let detail = format!(
            "nothing was published: other clients have replaced the retained message {ATTEMPTS_MAX} times meanwhile"
        );
        Err(MessageError::new(MessageErrorCode::RateLimited, detail))
    }

    /// The message to publish, with the condition that the topic still has `current`.
    async fn message_after(
        &self,
        write: &Write,
        current: CurrentRetained,
    ) -> Result<Message, MessageError> {
        let mut message = match (write.patch.clone(), current.message) {
            (None, _) => write.message.clone(),
            (Some(patch), former) => {
                let former = former.unwrap_or_else(|| write.message.clone());
                let bytes = former.payload.len() + patch.len();
                self.compute(bytes, move || merged_into(former, &patch))
                    .await?
            }
        };
        // Whatever subscribers get, this connection needs a PUBACK.
        let qos = std::mem::replace(&mut message.qos, Qos::AtLeastOnce);
        let condition = format!("{} {}", current.version, qos.as_u8());
        message.properties = message
            .properties
            .with_user_property(IF_VERSION_PROPERTY, &condition)
            .map_err(|error| MessageError::invalid("", error.to_string()))?;
        Ok(message)
    }
}

impl Write {
    fn check(RetainedWrite { expected, change }: RetainedWrite) -> Result<Self, MessageError> {
        let (new, patch) = match change {
            RetainedChange::Set(new) => (*new, None),
            RetainedChange::Merge { topic, patch } => {
                let empty = NewMessage {
                    topic,
                    payload: Some("{}".to_owned()),
                    content_type: Some("application/json".to_owned()),
                    ..NewMessage::default()
                };
                (empty, Some(patch.into()))
            }
        };
        // The condition does what an idempotency key would.
        let (retain, has_key) = (Some(true), new.qos == Some(2));
        let message = message::check(NewMessage { retain, ..new }, has_key)?;
        Ok(Self {
            expected,
            message,
            patch,
        })
    }

    /// What the topic has, if that is what the writer expects.
    async fn read(
        &self,
        client: &Client,
        deadline: Instant,
    ) -> Result<CurrentRetained, MessageError> {
        let login = &client.accepted(deadline).await?.login;
        let current = timeout_at(deadline, login.current_retained(&self.message.topic))
            .await
            .map_err(|_| refusal::not_sent("reading the retained message takes too long"))?
            .map_err(|error| refusal::not_sent(&error.to_string()))?;
        check_expected(
            &self.expected,
            current.message.as_ref().map(|_| current.version),
        )?;
        Ok(current)
    }
}

/// `version`: that of the topic's message, if it has one.
fn check_expected(expected: &ExpectedRetained, version: Option<u64>) -> Result<(), MessageError> {
    use ExpectedRetained::{AnyMessage, Anything, NoMessage, Versions};
    use MessageErrorCode::{AlreadyExists, StaleRevision};
    let (code, detail) = match (expected, version) {
        (Anything, _) | (NoMessage, None) | (AnyMessage, Some(_)) => return Ok(()),
        (Versions(versions), Some(version)) if versions.contains(&version) => return Ok(()),
        (Versions(_), Some(_)) => (
            StaleRevision,
            "the retained message was replaced since you read it",
        ),
        (AnyMessage | Versions(_), None) => (StaleRevision, "the topic has no retained message"),
        (NoMessage, Some(_)) => (AlreadyExists, "the topic has a retained message already"),
    };
    Err(MessageError::new(code, detail))
}

/// It keeps the properties of the former message, and its time to live begins anew.
fn merged_into(former: Message, patch: &str) -> Result<Message, MessageError> {
    let too_large = || {
        let detail = format!(
            "a retained message may have {MERGED_BYTES_MAX} bytes before and after a merge"
        );
        MessageError::new(MessageErrorCode::BodyTooLarge, detail)
    };
    let fits = |payload: &Bytes| (1..=MERGED_BYTES_MAX).contains(&payload.len());
    if !fits(&former.payload) {
        return Err(too_large());
    }
    let payload = Some(merged(&former.payload, patch)?.into()).filter(fits);
    Ok(Message {
        payload: payload.ok_or_else(too_large)?,
        qos: Qos::AtLeastOnce,
        properties: message::without_reserved(&former.properties),
        ..former
    })
}
