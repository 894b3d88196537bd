//! The frames. All numbers are little-endian:
//!
//! ```text
//! hello    length u32 | 1 | hello
//! call     length u32 | 2 | call u64 | service u8 | deadline in ms u32 | request
//! answer   length u32 | 3 | call u64 | outcome u8 | answer
//! ping     length u32 | 4
//! pong     length u32 | 5
//! one-way  length u32 | 6 | request
//! ```
//!
//! The length counts what follows it.

use bytes::Bytes;

/// Bytes before the body of the longest kind, without the length.
pub(super) const HEAD_BYTES_MAX: usize = 14;

const HELLO: u8 = 1;
const CALL: u8 = 2;
const RESPONSE: u8 = 3;
const PING: u8 = 4;
const PONG: u8 = 5;
const ONE_WAY: u8 = 6;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Frame {
    /// The first frame in each direction.
    Hello(Bytes),
    Call {
        /// Chosen by the caller. Used again only after the answer.
        call: u64,
        service: Service,
        /// After this time nobody waits for the answer.
        deadline_ms: u32,
        request: Bytes,
    },
    Response {
        call: u64,
        outcome: Outcome,
        answer: Bytes,
    },
    Ping,
    Pong,
    /// A request for the front end that gets no response.
    OneWay(Bytes),
}

/// Who answers a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Service {
    /// The shard engine.
    Engine,
    /// The front end.
    Frontend,
    /// The list of members.
    Members,
    /// Requests of operators.
    Operators,
    /// Pings and relayed calls.
    Relay,
    /// Copies of tenants for ephemeral nodes.
    Config,
}

/// Whether a call was answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Answered,
    /// The service has not started, has failed, or was not ready before the deadline.
    Unavailable,
}

/// The other end breaks the protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum FrameError {
    #[error("a frame of {length} bytes, but {max} are allowed")]
    TooLong { length: usize, max: usize },
    #[error("a frame that ends too early")]
    CutOff,
    #[error("a frame of the unknown kind {0}")]
    UnknownKind(u8),
    #[error("the unknown service {0}")]
    UnknownService(u8),
    #[error("the unknown outcome {0}")]
    UnknownOutcome(u8),
}

impl Service {
    pub(crate) const ALL: [Self; 6] = [
        Self::Engine,
        Self::Frontend,
        Self::Members,
        Self::Operators,
        Self::Relay,
        Self::Config,
    ];

    pub(crate) const fn code(self) -> u8 {
        match self {
            Self::Engine => 1,
            Self::Frontend => 2,
            Self::Members => 3,
            Self::Operators => 4,
            Self::Relay => 5,
            Self::Config => 6,
        }
    }

    pub(crate) fn read(code: u8) -> Result<Self, FrameError> {
        let found = Self::ALL.into_iter().find(|service| service.code() == code);
        found.ok_or(FrameError::UnknownService(code))
    }
}

impl Outcome {
    const fn code(self) -> u8 {
        match self {
            Self::Answered => 0,
            Self::Unavailable => 1,
        }
    }

    const fn read(code: u8) -> Result<Self, FrameError> {
        match code {
            0 => Ok(Self::Answered),
            1 => Ok(Self::Unavailable),
            _ => Err(FrameError::UnknownOutcome(code)),
        }
    }
}

/// What stands before the body of a frame.
pub(super) struct Head {
    bytes: [u8; HEAD_BYTES_MAX],
    len: usize,
}

impl Head {
    fn new(kind: u8) -> Self {
        let mut head = Self {
            bytes: [0; HEAD_BYTES_MAX],
            len: 0,
        };
        head.put(&[kind]);
        head
    }

    fn put(&mut self, part: &[u8]) {
        let end = self.len + part.len();
        self.bytes[self.len..end].copy_from_slice(part);
        self.len = end;
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

impl Frame {
    /// The frame in two parts: the head without the length, and the body.
    pub(super) fn into_parts(self) -> (Head, Bytes) {
        match self {
            Self::Hello(hello) => (Head::new(HELLO), hello),
            Self::Call {
                call,
                service,
                deadline_ms,
                request,
            } => {
                let mut head = Head::new(CALL);
                head.put(&call.to_le_bytes());
                head.put(&[service.code()]);
                head.put(&deadline_ms.to_le_bytes());
                (head, request)
            }
            Self::Response {
                call,
                outcome,
                answer,
            } => {
                let mut head = Head::new(RESPONSE);
                head.put(&call.to_le_bytes());
                head.put(&[outcome.code()]);
                (head, answer)
            }
            Self::Ping => (Head::new(PING), Bytes::new()),
            Self::Pong => (Head::new(PONG), Bytes::new()),
            Self::OneWay(request) => (Head::new(ONE_WAY), request),
        }
    }

    /// Reads what follows the length. `body` makes the body from all bytes after the given position.
    pub(super) fn read(
        frame: &[u8],
        body: impl FnOnce(usize) -> Bytes,
    ) -> Result<Self, FrameError> {
        let mut head = Fields { frame, at: 0 };
        match head.u8()? {
            HELLO => Ok(Self::Hello(body(head.at))),
            CALL => Ok(Self::Call {
                call: u64::from_le_bytes(head.take()?),
                service: Service::read(head.u8()?)?,
                deadline_ms: u32::from_le_bytes(head.take()?),
                request: body(head.at),
            }),
            RESPONSE => Ok(Self::Response {
                call: u64::from_le_bytes(head.take()?),
                outcome: Outcome::read(head.u8()?)?,
                answer: body(head.at),
            }),
            PING => Ok(Self::Ping),
            PONG => Ok(Self::Pong),
            ONE_WAY => Ok(Self::OneWay(body(head.at))),
            kind => Err(FrameError::UnknownKind(kind)),
        }
    }
}

/// Reads fields one after the other.
struct Fields<'a> {
    frame: &'a [u8],
    at: usize,
}

impl Fields<'_> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N], FrameError> {
        let rest = self.frame.get(self.at..).unwrap_or_default();
        let field = rest.first_chunk::<N>().ok_or(FrameError::CutOff)?;
        self.at += N;
        Ok(*field)
    }

    fn u8(&mut self) -> Result<u8, FrameError> {
        self.take::<1>().map(|[byte]| byte)
    }
}
