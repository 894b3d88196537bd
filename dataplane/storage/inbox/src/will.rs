//! Wills: messages that the server publishes if a connection ends without DISCONNECT (MQTT 5,
//! 3.1.2.5).
//!
//! ```text
//! CONNECT ─> Armed ── the connection ends ──> Waiting ── due ──> (published, then removed)
//!              │                                 └── the client resumes its session ──> (removed)
//!              ├── the same, but a flush comes first ──> Held ── the detach ──> Waiting
//!              ├── the server failed ──> Grace ── due ──> (published, then removed)
//!              │                           └── the client comes back ──> (removed)
//!              └── DISCONNECT 0x00 ──> (removed)
//! ```
//!
//! A due will with a delay or a grace is claimed before it is published. It then waits without a delay, and nothing cancels it.

use tessera_mqtt::{ClientId, Message};
use tessera_store_base::{PublishOrigin, Reader, SessionIncarnation, Writer};
use tessera_tenancy::{PrincipalId, TenantId};

const FORM: u8 = 1;

/// The publish number of a will. The publishes of a session are numbered from 0 on.
pub(crate) const WILL_PUBLISH: u64 = u64::MAX;

/// The will of one CONNECT. Its number comes from the same counter as the tenant's session
/// incarnations.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WillNumber(pub u64);

impl WillNumber {
    /// The will that has this [origin](DueWill::origin). `None`: it is the origin of another publish.
    pub fn of(origin: &PublishOrigin) -> Option<Self> {
        (origin.number == WILL_PUBLISH).then_some(Self(origin.incarnation.0))
    }

    /// Identifies this will as one more publish of a session that all wills of its client share. No real session has that
    /// incarnation.
    pub const fn in_shared_session(self, client: ClientId) -> PublishOrigin {
        PublishOrigin {
            client,
            incarnation: SessionIncarnation(u64::MAX),
            number: self.0,
            floor: 0,
        }
    }
}

/// The will of an open connection.
#[derive(Debug, Clone)]
pub struct ArmedWill {
    /// The message.
    pub message: Message,
    /// How long after the end of the connection it is published.
    pub delay_seconds: u32,
}

/// A will that is due. [Claim it](crate::Wills::claim), publish it, then [remove it](crate::Wills::forget).
#[derive(Debug, Clone)]
pub struct DueWill {
    /// The tenant.
    pub tenant: TenantId,
    /// The client whose will it is.
    pub client: ClientId,
    /// Which of the client's wills.
    pub number: WillNumber,
    /// The message.
    pub message: Message,
    /// Who wrote it. The policy is checked again when the will is published.
    pub writer: PrincipalId,
    /// When it became due, in Unix milliseconds.
    pub due_ms: u64,
    /// The server has ended its connection, and nobody has claimed it. So it can still be [cancelled](crate::Wills::cancel).
    pub is_in_grace: bool,
    pub(crate) is_cancellable: bool,
}

/// A place in the order in which a tenant's wills are due. The default is before all of them.
#[derive(Debug, Clone, Default)]
pub struct WillPosition {
    pub(crate) due_ms: u64,
    pub(crate) client: Vec<u8>,
    pub(crate) number: u64,
}

impl WillPosition {
    /// Before the wills that are due at this time.
    pub fn before(due_ms: u64) -> Self {
        Self {
            due_ms,
            ..Self::default()
        }
    }
}

impl DueWill {
    /// The place right behind it.
    pub fn next_position(&self) -> WillPosition {
        WillPosition {
            due_ms: self.due_ms,
            client: self.client.as_bytes().to_vec(),
            number: self.number.0 + 1,
        }
    }

    /// Identifies this publish. If the process dies after publishing and before the will is
    /// removed, the will is published again: then each queue still stores it once. After it is
    /// removed, no queue stores it.
    pub fn origin(&self) -> PublishOrigin {
        PublishOrigin {
            client: self.client.clone(),
            incarnation: SessionIncarnation(self.number.0),
            number: WILL_PUBLISH,
            floor: 0,
        }
    }
}

/// The state of a will.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WillState {
    /// Its connection is open.
    Armed,
    /// Its connection has ended, and its last messages are being flushed. If its node fails now, the will still gets no grace.
    Held,
    /// It will be published at this time.
    Waiting { due_ms: u64 },
    /// It will be published at this time. The server failed, not the client: any return of the
    /// client cancels it.
    Grace { due_ms: u64 },
}

impl WillState {
    pub(crate) const fn is_in_grace(self) -> bool {
        matches!(self, Self::Grace { .. })
    }

    /// When it will be published.
    pub(crate) const fn due_ms(self) -> Option<u64> {
        match self {
            Self::Armed | Self::Held => None,
            Self::Waiting { due_ms } | Self::Grace { due_ms } => Some(due_ms),
        }
    }
}

/// A stored will. `body` has the message as `body.rs` stores it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct WillRow {
    pub(crate) state: WillState,
    pub(crate) delay_seconds: u32,
    pub(crate) body: Vec<u8>,
}

impl WillRow {
    /// Whether a CONNECT that arrived before the will was due, and that the shard applies only now, can cancel it.
    pub(crate) const fn is_cancellable(&self) -> bool {
        self.delay_seconds > 0 || !matches!(self.state, WillState::Waiting { .. })
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(self.body.len() + 16);
        row.u8(FORM);
        match self.state {
            WillState::Armed => row.u8(0),
            WillState::Waiting { due_ms } => row.u8(1).u64(due_ms),
            WillState::Grace { due_ms } => row.u8(2).u64(due_ms),
            WillState::Held => row.u8(3),
        };
        row.u32(self.delay_seconds).raw(&self.body);
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = Reader::new(value);
        if row.u8()? != FORM {
            return None;
        }
        Some(Self {
            state: match row.u8()? {
                0 => WillState::Armed,
                1 => WillState::Waiting { due_ms: row.u64()? },
                2 => WillState::Grace { due_ms: row.u64()? },
                3 => WillState::Held,
                _ => return None,
            },
            delay_seconds: row.u32()?,
            body: row.rest().to_vec(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use tessera_tenancy::encode_hex;

    #[test]
    fn a_will_is_golden() {
        let armed = WillRow {
            state: WillState::Armed,
            delay_seconds: 60,
            body: b"body".to_vec(),
        };
        let waiting = WillRow {
            state: WillState::Waiting { due_ms: 0x0102 },
            ..armed.clone()
        };
        assert_eq!(encode_hex(&armed.encode()), "01000000003c626f6479");
        let grace = WillRow {
            state: WillState::Grace { due_ms: 0x0102 },
            ..waiting.clone()
        };
        assert_eq!(
            encode_hex(&waiting.encode()),
            "010100000000000001020000003c626f6479"
        );
        assert_eq!(
            encode_hex(&grace.encode()),
            "010200000000000001020000003c626f6479"
        );
    }

    proptest! {
        #[test]
        fn a_will_reads_back(due_ms: u64, state in 0..4, delay_seconds: u32, body: Vec<u8>) {
            let state = match state {
                0 => WillState::Armed,
                1 => WillState::Waiting { due_ms },
                2 => WillState::Grace { due_ms },
                _ => WillState::Held,
            };
            let row = WillRow { state, delay_seconds, body };
            prop_assert_eq!(WillRow::decode(&row.encode()), Some(row));
        }

        #[test]
        fn no_value_panics_a_reader(value: Vec<u8>) {
            let _ = WillRow::decode(&value);
        }
    }
}
