//! Handles CONNECT, and writes the CONNACK that accepts it.

use std::num::{NonZeroU16, NonZeroU32};
use std::sync::Arc;

use bytes::BytesMut;
use tessera_mqtt::{
    ClientId, ConnAck, Connect, Fit, MqttString, Packet, ProtocolVersion, ReasonCode, encode_within,
};

use super::close::reason_string;
use super::event::{Accepted, ConnectRequest, Event};
use super::publish::{FORBIDDEN_BY_TENANT, is_bridge_notification};
use super::{Inbound, State};
use crate::limits::ServerLimits;
use crate::refusal::Violation;

/// Size of the largest CONNACK without texts and without authentication data.
const CONNACK_BYTES_MAX: u32 = 128;

/// The parts of CONNECT that are needed later.
#[derive(Debug, Clone, Copy)]
pub(super) struct Client {
    pub(super) version: ProtocolVersion,
    pub(super) is_bridge: bool,
    pub(super) clean_start: bool,
    pub(super) keep_alive_seconds: u16,
    /// As the client asked. Version 3 asks for 0 or for ever.
    pub(super) session_expiry_seconds: u32,
    pub(super) receive_maximum: u16,
    pub(super) packet_bytes_max: u32,
    pub(super) topic_alias_maximum: u16,
    pub(super) problem_information: bool,
    response_information: bool,
    has_client_id: bool,
}

impl Default for Client {
    fn default() -> Self {
        Self::from(&Connect::new(ProtocolVersion::V5, None))
    }
}

impl From<&Connect> for Client {
    fn from(connect: &Connect) -> Self {
        let session_expiry_seconds = match connect.version {
            ProtocolVersion::V5 => connect.session_expiry_seconds,
            ProtocolVersion::V31 | ProtocolVersion::V311 if connect.clean_start => 0,
            ProtocolVersion::V31 | ProtocolVersion::V311 => u32::MAX,
        };
        Self {
            version: connect.version,
            is_bridge: connect.is_bridge,
            clean_start: connect.clean_start,
            keep_alive_seconds: connect.keep_alive_seconds,
            session_expiry_seconds,
            receive_maximum: connect.receive_maximum.get(),
            packet_bytes_max: connect.packet_bytes_max.map_or(u32::MAX, NonZeroU32::get),
            topic_alias_maximum: connect.topic_alias_maximum,
            problem_information: connect.request_problem_information,
            response_information: connect.request_response_information,
            has_client_id: connect.client_id.is_some(),
        }
    }
}

/// Creates a unique identifier for a client that has sent none, from 16 random bytes
/// (MQTT-3.2.2-16).
pub fn assign_client_id(random: [u8; 16]) -> ClientId {
    let mut text = String::from("auto-");
    for byte in random {
        for digit in [byte >> 4, byte & 0x0F] {
            text.extend(char::from_digit(u32::from(digit), 16));
        }
    }
    match ClientId::try_from(text.as_str()) {
        Ok(client_id) => client_id,
        Err(_) => unreachable!("letters and digits are a client identifier"),
    }
}

/// Whether HTTP libraries take this identifier in a path for a step to the same or the parent folder (RFC 3986, 5.2.4). A
/// request for such a client would reach another resource.
pub fn is_dot_segment(client_id: &ClientId) -> bool {
    matches!(client_id.as_bytes(), b"." | b"..")
}

impl Inbound {
    /// How long the session exists after the end of its connection, in seconds and within the
    /// limits. 0: it ends with the connection. `u32::MAX`: for ever. In version 3: 0 with clean
    /// session, else the limit.
    pub fn session_expiry_seconds(&self) -> u32 {
        let maximum = self.limits.session_expiry_max_seconds;
        self.client.session_expiry_seconds.min(maximum)
    }

    /// Replaces the limits of the listener by those of the client's tenant, and checks the CONNECT again. Call it before
    /// [`accept`](Self::accept). Returns the reason if the will is dropped.
    ///
    /// # Errors
    /// The CONNECT must be refused.
    pub fn set_limits(
        &mut self,
        limits: Arc<ServerLimits>,
        client_id: Option<&ClientId>,
    ) -> Result<Option<ReasonCode>, Violation> {
        self.limits = limits;
        self.check_client_id(client_id)?;
        // Only now, after the login, so that the tenant learns why its device is refused.
        if client_id.is_some_and(is_dot_segment) {
            let text =
                "the client identifiers . and .. are not allowed, because no URL can name them";
            return Err(Violation::fixed(ReasonCode::ClientIdentifierNotValid, text));
        }
        self.check_connack_fits()?;
        if let Some(will) = &mut self.will {
            self.limits.shorten_expiry(&mut will.message);
        }
        self.check_will()
    }

    /// Accepts the CONNECT and writes CONNACK 0x00. Does nothing unless a CONNECT is being decided.
    pub fn accept(&mut self, accepted: Accepted, out: &mut BytesMut) {
        if self.state != State::Deciding {
            return;
        }
        debug_assert!(!(self.client.clean_start && accepted.session_present));
        debug_assert_eq!(
            self.client.has_client_id,
            accepted.assigned_client_id.is_none()
        );
        self.receipts.resume(&accepted.unreleased);
        self.state = State::Online;
        let mut connack = self.connack(accepted);
        (connack.authentication_method, connack.authentication_data) = self.take_auth_result();
        self.write(&Packet::ConnAck(Box::new(connack)), out);
    }

    /// Handles the first packet of a connection (MQTT-3.1.0-1).
    pub(super) fn handle_first(
        &mut self,
        packet: Packet,
        out: &mut BytesMut,
    ) -> Result<Event, Violation> {
        let Packet::Connect(connect) = packet else {
            return Err(Violation::protocol("the first packet is not CONNECT"));
        };
        self.client = Client::from(&*connect);
        self.state = State::Deciding;
        self.will = connect.will.clone().map(Box::new);
        self.check_client_id(connect.client_id.as_ref())?;
        self.refused_will = self.check_will()?;
        self.check_connack_fits()?;
        match connect.authentication_method.clone() {
            None => Ok(self.request(connect)),
            Some(method) => {
                let data = connect.authentication_data.clone();
                self.begin_auth(method, data.as_ref(), connect, out)
            }
        }
    }

    /// Returns the CONNECT to the caller, which has to decide.
    pub(super) fn request(&self, connect: Box<Connect>) -> Event {
        Event::Connect(Box::new(ConnectRequest {
            client_id: connect.client_id.clone(),
            clean_start: connect.clean_start,
            identity: self.identity().cloned(),
            refused_will: self.refused_will,
            connect,
        }))
    }

    /// The keep alive that applies. The server cannot change that of a version 3 client.
    pub(super) fn granted_keep_alive_seconds(&self) -> u16 {
        self.server_keep_alive_seconds()
            .unwrap_or(self.client.keep_alive_seconds)
    }

    /// Set if the client has to use another keep alive than it asked for.
    fn server_keep_alive_seconds(&self) -> Option<u16> {
        let maximum = self.limits.keep_alive_max_seconds?;
        let asked = self.client.keep_alive_seconds;
        let is_too_long = asked == 0 || asked > maximum;
        (is_too_long && self.client.version.is_v5()).then_some(maximum)
    }

    fn check_client_id(&self, client_id: Option<&ClientId>) -> Result<(), Violation> {
        let invalid = |text: String| Violation::new(ReasonCode::ClientIdentifierNotValid, text);
        let bytes_max = self.limits.client_id_bytes_max;
        let Some(client_id) = client_id else {
            return Ok(());
        };
        if client_id.as_bytes().len() > bytes_max {
            let text = format!("the client identifier has more than {bytes_max} bytes");
            let fault = invalid(text).of_limit("client_id_bytes_max", bytes_max);
            self.limits.refusals.count(&fault);
            return Err(fault);
        }
        Ok(())
    }

    /// Refuses a client whose will can never be published. In two cases only the will is dropped, and the reason is returned: it is
    /// the default will of a bridge, or a setting of the tenant forbids it and the client speaks version 3.
    fn check_will(&mut self) -> Result<Option<ReasonCode>, Violation> {
        let Some(fault) = self.will_fault() else {
            return Ok(None);
        };
        self.limits.refusals.count(&fault);
        let is_v5 = self.client.version.is_v5();
        let is_notification = self
            .will()
            .is_some_and(|will| is_bridge_notification(&will.message.topic));
        if !is_notification && (is_v5 || !FORBIDDEN_BY_TENANT.contains(&fault.reason)) {
            let mut fault = fault;
            if !is_v5 {
                // It has no nearer return code, and without one the client would not know that it is refused.
                fault.reason = ReasonCode::NotAuthorized;
            }
            return Err(fault);
        }
        self.will = None;
        Ok(Some(fault.reason))
    }

    fn will_fault(&self) -> Option<Violation> {
        let message = &self.will()?.message;
        if message.qos > self.limits.maximum_qos {
            let text = "the QoS of the will is above the maximum";
            let fault = Violation::fixed(ReasonCode::QosNotSupported, text);
            return Some(fault.of_limit("maximum_qos", self.limits.maximum_qos.as_u8()));
        }
        if message.retain && !self.limits.retain_available {
            let text = "retained messages are not available";
            let fault = Violation::fixed(ReasonCode::RetainNotSupported, text);
            return Some(fault.of_limit("retain_available", "no"));
        }
        let bytes_max = self.limits.will_bytes_max;
        if message.body_bytes() > bytes_max {
            let text = format!("the will has more than {bytes_max} bytes");
            let fault = Violation::new(ReasonCode::PacketTooLarge, text);
            return Some(fault.of_limit("will_bytes_max", bytes_max));
        }
        if message.has_disallowed_characters() {
            let text = "the will contains control characters or non-characters";
            return Some(Violation::fixed(ReasonCode::MalformedPacket, text));
        }
        self.check_message(message)
    }

    /// A client that cannot accept the CONNACK would wait for it. So the connection is closed at
    /// once (MQTT-3.1.2-24).
    fn check_connack_fits(&self) -> Result<(), Violation> {
        let bytes_max = self.client.packet_bytes_max;
        if bytes_max >= CONNACK_BYTES_MAX {
            return Ok(());
        }
        let accepted = Accepted {
            assigned_client_id: (!self.client.has_client_id).then(|| assign_client_id([0; 16])),
            ..Accepted::default()
        };
        let connack = Packet::ConnAck(Box::new(self.connack(accepted)));
        let version = self.client.version;
        match encode_within(&connack, version, bytes_max, &mut BytesMut::new()) {
            Ok(Fit::Whole | Fit::Trimmed) => Ok(()),
            Ok(Fit::Dropped) | Err(_) => {
                let text = "the client's Maximum Packet Size is too small for a CONNACK";
                Err(Violation::fixed(ReasonCode::PacketTooLarge, text))
            }
        }
    }

    fn connack(&self, accepted: Accepted) -> ConnAck {
        let granted = accepted.session_expiry_seconds;
        let session_expiry = granted.unwrap_or_else(|| self.session_expiry_seconds());
        let limits = &*self.limits;
        let response_information = accepted
            .response_information
            .filter(|_| self.client.response_information);
        ConnAck {
            session_present: accepted.session_present,
            session_expiry_seconds: (session_expiry != self.client.session_expiry_seconds)
                .then_some(session_expiry),
            receive_maximum: NonZeroU16::new(limits.receive_maximum).unwrap_or(NonZeroU16::MIN),
            maximum_qos: limits.maximum_qos,
            retain_available: limits.retain_available,
            packet_bytes_max: NonZeroU32::new(limits.packet_bytes_max),
            assigned_client_id: accepted.assigned_client_id,
            topic_alias_maximum: limits.topic_alias_maximum,
            reason_string: reason_string(&accepted.detail),
            wildcard_subscription_available: limits.wildcards_available,
            subscription_ids_available: limits.subscription_ids_available,
            shared_subscription_available: limits.shared_available,
            server_keep_alive_seconds: self.server_keep_alive_seconds(),
            response_information: response_information
                .and_then(|text| MqttString::try_from(text).ok()),
            user_properties: accepted.detail.user_properties,
            ..ConnAck::new(ReasonCode::Success)
        }
    }
}
