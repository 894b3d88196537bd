//! Why and how a connection ends, and the texts that explain a refusal.

use std::borrow::Cow;
use std::fmt::Display;

use tessera_mqtt::{DecodeError, LastPacket, PacketType, ReasonCode, UserProperties};

/// The client has broken a rule of the protocol, or was refused in a way that needs the end of the
/// connection. Pass it to [`Inbound::close`](crate::Inbound::close).
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text} ({reason})")]
pub struct Violation {
    /// The reason code for a version 5 client.
    pub reason: ReasonCode,
    /// The reason as text. Names the limit, if there is one.
    pub text: Cow<'static, str>,
    /// The name and the value of that limit. Boxed, because the result of each packet has room for it.
    limit: Option<Box<(&'static str, String)>>,
}

impl Violation {
    /// A violation with this reason.
    pub fn new(reason: ReasonCode, text: impl Into<Cow<'static, str>>) -> Self {
        Self {
            reason,
            text: text.into(),
            limit: None,
        }
    }

    /// The same, caused by the limit or setting with this name and value.
    #[must_use]
    pub fn of_limit(self, name: &'static str, value: impl Display) -> Self {
        Self {
            limit: Some(Box::new((name, value.to_string()))),
            ..self
        }
    }

    /// What a version 5 client is told besides the reason code.
    pub fn detail(&self) -> Detail {
        let pairs = self
            .limit
            .as_deref()
            .map(|(name, value)| [("limit", *name), ("value", value.as_str())]);
        Detail {
            text: Some(self.text.clone()),
            // Names and values of the server are always valid MQTT strings.
            user_properties: UserProperties::from_pairs(pairs.into_iter().flatten())
                .unwrap_or_default(),
        }
    }

    pub(crate) fn limit_name(&self) -> Option<&'static str> {
        self.limit.as_deref().map(|(name, _)| *name)
    }

    pub(crate) const fn fixed(reason: ReasonCode, text: &'static str) -> Self {
        Self {
            reason,
            text: Cow::Borrowed(text),
            limit: None,
        }
    }

    pub(crate) const fn protocol(text: &'static str) -> Self {
        Self::fixed(ReasonCode::ProtocolError, text)
    }
}

/// Texts that a version 5 answer can contain. If a client does not want problem information, only
/// CONNACK and DISCONNECT contain them (MQTT-3.1.2-29). They are left out if the packet would be
/// too large.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Detail {
    /// Reason String.
    pub text: Option<Cow<'static, str>>,
    /// User Properties, for example `limit`, `value`, `retry_after`.
    pub user_properties: UserProperties,
}

impl Detail {
    /// Only a reason string.
    pub fn text(text: impl Into<Cow<'static, str>>) -> Self {
        Self {
            text: Some(text.into()),
            user_properties: UserProperties::EMPTY,
        }
    }
}

/// How the server ends a connection: with CONNACK if the client was not accepted yet, with
/// DISCONNECT (version 5) after that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The reason code for a version 5 client. Version 3 has fewer codes: the client gets the
    /// nearest return code in CONNACK, or the connection is just closed.
    pub reason: ReasonCode,
    /// The texts.
    pub detail: Detail,
    /// The Server Reference for 0x9C and 0x9D.
    pub server_reference: Option<String>,
    /// What the decoder allows as answer, if it has refused the client's bytes before a CONNECT was
    /// read. For a CONNECT that was read, [`LastPacket::Close`] leaves out the CONNACK.
    pub answer: Option<LastPacket>,
}

impl Refusal {
    /// A refusal with this reason.
    pub fn new(reason: ReasonCode, text: impl Into<Cow<'static, str>>) -> Self {
        Self {
            reason,
            detail: Detail::text(text),
            server_reference: None,
            answer: None,
        }
    }
}

impl From<&Violation> for Refusal {
    fn from(violation: &Violation) -> Self {
        Self {
            detail: violation.detail(),
            ..Self::new(violation.reason, "")
        }
    }
}

impl From<&DecodeError> for Refusal {
    fn from(error: &DecodeError) -> Self {
        let mut violation = Violation::new(error.reason, error.to_string());
        // A CONNECT has a bound of its own.
        if let (ReasonCode::PacketTooLarge, Some(bound)) = (error.reason, error.bound)
            && error.packet != Some(PacketType::Connect)
        {
            violation = violation.of_limit("packet_bytes_max", bound);
        }
        Self {
            answer: Some(error.answer),
            ..Self::from(&violation)
        }
    }
}
