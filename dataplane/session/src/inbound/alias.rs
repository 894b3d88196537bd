//! The topic aliases that the client defines.

use bytes::Bytes;
use tessera_mqtt::{PublishTopic, ReasonCode, RefusedAlias, TopicAlias, TopicName};

use crate::refusal::Violation;

/// `meanings[i]` belongs to alias i + 1. Aliases end with the connection (MQTT-3.3.2-7).
#[derive(Debug, Default)]
pub(super) struct Aliases {
    #[allow(
        clippy::box_collection,
        reason = "few clients have aliases, and each connection has room for this"
    )]
    meanings: Option<Box<Vec<Meaning>>>,
}

/// The topic of an alias.
#[derive(Debug, Clone, Default)]
enum Meaning {
    #[default]
    Undefined,
    Topic(TopicName),
    /// A topic to which nobody may publish.
    Refused,
}

/// Why the topic of a PUBLISH is unknown.
#[derive(Debug)]
pub(super) enum AliasError {
    /// The connection must end.
    Violated(Violation),
    /// The alias stands for a topic that is refused.
    Refused,
}

impl From<Violation> for AliasError {
    fn from(violation: Violation) -> Self {
        Self::Violated(violation)
    }
}

impl Aliases {
    /// Returns the topic of a PUBLISH. Defines its alias, or looks it up.
    #[inline]
    pub(super) fn resolve(
        &mut self,
        topic: PublishTopic,
        maximum: u16,
    ) -> Result<TopicName, AliasError> {
        match topic {
            PublishTopic::Name(name) => Ok(name),
            PublishTopic::Define { name, alias } => {
                self.define(alias, &name, maximum)?;
                Ok(name)
            }
            PublishTopic::Alias(alias) => match self.find(index(alias, maximum)?) {
                Some(Meaning::Topic(name)) => Ok(name.clone()),
                Some(Meaning::Refused) => Err(AliasError::Refused),
                Some(Meaning::Undefined) | None => {
                    Err(Violation::protocol("the topic alias is not defined").into())
                }
            },
        }
    }

    /// Records the alias of a PUBLISH that is refused.
    pub(super) fn note_refused(
        &mut self,
        alias: RefusedAlias,
        maximum: u16,
    ) -> Result<(), Violation> {
        match alias {
            RefusedAlias::Refused(alias) => {
                *self.meaning(alias, maximum)? = Meaning::Refused;
                Ok(())
            }
            RefusedAlias::Topic(topic) => match self.resolve(topic, maximum) {
                Err(AliasError::Violated(violation)) => Err(violation),
                Ok(_) | Err(AliasError::Refused) => Ok(()),
            },
        }
    }

    /// Copies the name, because otherwise it would keep the whole read buffer in memory.
    fn define(
        &mut self,
        alias: TopicAlias,
        name: &TopicName,
        maximum: u16,
    ) -> Result<(), Violation> {
        let meaning = self.meaning(alias, maximum)?;
        if !matches!(meaning, Meaning::Topic(known) if known == name) {
            let copy = Bytes::copy_from_slice(name.as_bytes());
            *meaning = TopicName::try_from(copy).map_or(Meaning::Undefined, Meaning::Topic);
        }
        Ok(())
    }

    fn meaning(&mut self, alias: TopicAlias, maximum: u16) -> Result<&mut Meaning, Violation> {
        let index = index(alias, maximum)?;
        let meanings = self.meanings.get_or_insert_default();
        if meanings.len() <= index {
            meanings.resize(index + 1, Meaning::Undefined);
        }
        Ok(&mut meanings[index])
    }

    fn find(&self, index: usize) -> Option<&Meaning> {
        self.meanings.as_ref()?.get(index)
    }
}

fn index(alias: TopicAlias, maximum: u16) -> Result<usize, Violation> {
    if alias.get() > maximum {
        let text = format!("topic alias {alias} is above the maximum of {maximum}");
        return Err(Violation::new(ReasonCode::TopicAliasInvalid, text)
            .of_limit("topic_aliases_max", maximum));
    }
    Ok(usize::from(alias.get()) - 1)
}
