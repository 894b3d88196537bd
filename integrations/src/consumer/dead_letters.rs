//! Keeps the messages that a target has refused, in the queue of a session of their own.

use std::future::ready;
use std::sync::Arc;

use tessera_api_types::Secret;
use tessera_api_types::worker::{Assignment, DeadLetterNote};
use tessera_sdk::mqtt::{
    Client, Connected, ForwardedProperties, ForwardedProperty, Message, Qos, ReasonCode,
    ReceiveBudget, RequestError, SubscriptionOptions,
};
use tessera_tenancy::integration::{dead_letter_client_id, dead_letter_topic};

use super::session::{Plan, Session, Subscriptions};
use crate::broker::{Broker, Nodes, Purpose};
use crate::failure::{Cause, Failure};
use crate::metrics::Outcome;
use crate::record::{Origin, Record, USER_PROPERTIES_MAX, take_last_property, take_stamp};
use crate::status::for_tenant;

pub(super) struct DeadLetters {
    topic: String,
    /// Seals the errors of a template's target. They are the organization's, and the tenant's backup has the dead letters.
    seal: Option<Secret>,
    /// Most integrations never need it, so it is created for the first dead letter.
    session: Session,
    has_session: bool,
    publisher: Broker,
    connection: Option<Client>,
}

impl DeadLetters {
    pub(super) fn new(nodes: &Arc<Nodes>, assignment: &Assignment) -> Self {
        let publisher = Broker::own(nodes, assignment, Purpose::PublishingDeadLetters);
        let topic = dead_letter_topic(assignment.integration);
        let session = Session {
            broker: publisher.with_client_id(dead_letter_client_id(assignment.integration)),
            subscriptions: Subscriptions {
                wanted: vec![topic.clone()],
                unwanted: Vec::new(),
                covered: Vec::new(),
                options: SubscriptionOptions::new(Qos::AtLeastOnce),
            },
        };
        Self {
            topic,
            seal: (assignment.is_copy()).then(|| assignment.login.password.clone()),
            session,
            has_session: false,
            publisher,
            connection: None,
        }
    }

    /// Returns when the broker has the dead letter, or can never take it. After an error, try again.
    ///
    /// A full tenant lets it wait for any time. It is not sent again meanwhile, because each copy could be stored in the end.
    /// The keep alive notices a broker that is gone.
    pub(super) async fn store(&mut self, record: &Record, error: &str) -> Result<Outcome, Failure> {
        let mut error = for_tenant(error);
        if let Some(password) = &self.seal {
            error = tessera_channel::note::seal(password.expose(), &error);
        }
        let Some(letter) = wrap(&self.topic, record, error) else {
            return Ok(Outcome::Dropped);
        };
        self.ensure_session().await?;
        let client = match self.connection.take() {
            Some(client) if client.closed().is_none() => client,
            Some(_) | None => {
                self.publisher
                    .connect_as_guest(&|options| options)
                    .await?
                    .client
            }
        };
        match client.publish(letter).await {
            Ok(ReasonCode::NoMatchingSubscribers) => {
                self.has_session = false;
                Err(Failure::unreached("a dead letter could not be stored yet"))
            }
            Ok(_) => {
                self.connection = Some(client);
                Ok(Outcome::DeadLetter)
            }
            Err(error) => {
                let failure = self.publisher.explain("a dead letter", &error);
                // The credential's policy may not have reached the node yet.
                let is_forbidden = matches!(
                    error,
                    RequestError::Refused {
                        reason: ReasonCode::NotAuthorized,
                        ..
                    }
                );
                match failure.cause == Cause::Content && !is_forbidden {
                    true => Ok(Outcome::Dropped),
                    false => Err(failure),
                }
            }
        }
    }

    /// Connects to their queue.
    pub(super) async fn open(&mut self, budget: &ReceiveBudget) -> Result<Connected, Failure> {
        // Later, this would take the session over from the connection that is returned.
        self.ensure_session().await?;
        self.session.open(budget, None).await
    }

    pub(super) fn disconnect(&mut self) {
        self.connection = None;
    }

    async fn ensure_session(&mut self) -> Result<(), Failure> {
        if !self.has_session {
            self.session.prepare(|_| Plan::default(), ready(())).await?;
            self.has_session = true;
        }
        Ok(())
    }
}

/// The dead letter of a record. It never expires. `None`: its note is too long for a property.
fn wrap(topic: &str, record: &Record, error: String) -> Option<Message> {
    let original = &record.message;
    let note = DeadLetterNote {
        id: record.id.clone(),
        time_ms: record.time_ms,
        topic: original.topic.as_str().to_owned(),
        qos: original.qos.as_u8(),
        retain: original.retain,
        client_id: record.client_id.clone(),
        username: record.username.clone(),
        error,
    };
    let note = escape_for_mqtt(&serde_json::to_string(&note).ok()?);
    // Only a message of another broker can have too many.
    let mut user_properties = 0;
    let kept = original.properties.iter().filter(|property| {
        let is_user = matches!(property, ForwardedProperty::User(..));
        user_properties += usize::from(is_user);
        !is_user || user_properties <= USER_PROPERTIES_MAX
    });
    let properties = kept.chain([ForwardedProperty::User(DeadLetterNote::PROPERTY, &note)]);
    let mut letter = Message::new(topic.try_into().ok()?, original.payload.clone());
    letter.qos = Qos::AtLeastOnce;
    letter.properties = ForwardedProperties::from_properties(properties).ok()?;
    Some(letter)
}

/// The record that a dead letter was made of. `None`: the message is no dead letter.
pub(super) fn restore(origin: &Arc<Origin>, mut message: Message) -> Option<Record> {
    take_stamp(&mut message);
    let note: DeadLetterNote =
        take_last_property(&mut message, DeadLetterNote::PROPERTY, |text| {
            serde_json::from_str(text).ok()
        })?;
    message.topic = note.topic.as_str().try_into().ok()?;
    message.qos = note.qos.try_into().ok()?;
    message.retain = note.retain;
    Some(Record {
        origin: Arc::clone(origin),
        id: note.id,
        time_ms: note.time_ms,
        client_id: note.client_id,
        username: note.username,
        message,
    })
}

/// JSON may contain control characters and non-characters that a broker refuses. The latter begin at U+FDD0.
fn escape_for_mqtt(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for character in json.chars() {
        if character.is_control() || character >= '\u{fdd0}' {
            let mut units = [0; 2];
            let units = character.encode_utf16(&mut units).iter();
            escaped.extend(units.map(|unit| format!("\\u{unit:04x}")));
        } else {
            escaped.push(character);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::tests::{message_with, origin};

    #[test]
    fn a_dead_letter_gives_back_its_record_whatever_the_texts_are() {
        let mut record =
            Record::unstamped(&origin(), message_with(&[(DeadLetterNote::PROPERTY, "{}")]));
        record.message.retain = true;
        record.client_id = Some("\u{7f}\u{1ffff}ä\"".to_owned());
        let letter = wrap("dead", &record, for_tenant(&"\u{ffff}\0".repeat(50_000))).unwrap();
        assert!(!letter.has_disallowed_characters() && !letter.retain);
        assert!(letter.body_bytes() < 8 << 10);
        assert_eq!(restore(&origin(), letter), Some(record));
        assert_eq!(restore(&origin(), message_with(&[])), None);
    }
}
