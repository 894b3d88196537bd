//! Enhanced authentication (MQTT 5, 4.12). A method implements [`AuthMethod`]; the order of the
//! packets is checked by [`Inbound`](crate::Inbound).

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use tessera_mqtt::{Connect, MqttString};

/// The identity that a client has proved. Re-authentication must prove the same one.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Identity(pub String);

/// The result of one step of an exchange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AuthStep {
    /// The method needs more: send AUTH 0x18 with this data.
    Continue(Option<Bytes>),
    /// The client has proved its identity. The data is sent with CONNACK, or with AUTH 0x00 after
    /// re-authentication.
    Proved {
        /// Who the client is.
        identity: Identity,
        /// The last data of the method.
        data: Option<Bytes>,
    },
    /// Refused (0x87), without a reason for the client.
    Refused,
    /// The method cannot decide now (0x88, or 0x89 after CONNACK).
    Unavailable,
}

/// One exchange of a method with one client.
pub trait AuthExchange: Send + fmt::Debug {
    /// Handles the client's next data.
    fn handle_data(&mut self, data: Option<&Bytes>) -> AuthStep;
}

/// An authentication method.
pub trait AuthMethod: Send + Sync + fmt::Debug {
    /// The name that clients use. Compared byte by byte.
    fn name(&self) -> &str;

    /// Begins an exchange. `connect` is the client's CONNECT; `None` for re-authentication. A
    /// method that needs a random nonce creates it here.
    fn begin(&self, connect: Option<&Connect>) -> Box<dyn AuthExchange>;
}

/// The methods that a listener offers. If there are none, every method is refused with 0x8C.
#[derive(Debug, Clone, Default)]
pub struct AuthMethods(Vec<Arc<dyn AuthMethod>>);

impl AuthMethods {
    /// These methods.
    pub fn new(methods: impl IntoIterator<Item = Arc<dyn AuthMethod>>) -> Self {
        Self(methods.into_iter().collect())
    }

    pub(crate) fn find(&self, name: &MqttString) -> Option<&Arc<dyn AuthMethod>> {
        let mut methods = self.0.iter();
        methods.find(|method| method.name().as_bytes() == name.as_bytes())
    }
}
