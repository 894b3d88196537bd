//! Keys of the event log.
//!
//! ```text
//! tenant(16) · 0C                                    the head of the log
//! tenant(16) · 0D · begun(8) · 01 · sequence(8)      an event
//! tenant(16) · 0D · begun(8) · 02 · len(2) client    when a client was last seen
//! tenant(16) · 0D · begun(8) · 03 · sequence(8)      the client that has been offline since this event
//! tenant(16) · 0D · begun(8) · 04 · reader(16)       the cursor of a reader
//! ```
//! `begun` is the first sequence number of the log. So a new log can begin while the rows of the former one are being
//! removed.

use tessera_store_base::{Reader, Writer};
use tessera_tenancy::{ObjectId, TenantId};

use crate::keys::Span;

const HEAD: u8 = 12;
const LOG: u8 = 13;

const EVENT: u8 = 1;
const SEEN: u8 = 2;
const OFFLINE: u8 = 3;
const CURSOR: u8 = 4;

/// Bytes of a key up to and with the kind of its row in the log.
const PREFIX_LEN: usize = 16 + 1 + 8 + 1;

/// Whether a key belongs to an event log.
pub(crate) fn is_log_key(key: &[u8]) -> bool {
    matches!(key.get(16), Some(&(HEAD | LOG)))
}

pub(crate) fn head_key(tenant: TenantId) -> Vec<u8> {
    [&tenant.as_bytes()[..], &[HEAD]].concat()
}

/// Makes the keys of one log.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LogKeys {
    pub(crate) tenant: TenantId,
    pub(crate) begun: u64,
}

impl LogKeys {
    pub(crate) fn event(self, sequence: u64) -> Vec<u8> {
        self.key(EVENT, &sequence.to_be_bytes())
    }

    pub(crate) fn seen(self, client: &[u8]) -> Vec<u8> {
        let mut key = self.prefix(SEEN);
        key.name(client);
        key.finish()
    }

    pub(crate) fn offline(self, sequence: u64) -> Vec<u8> {
        self.key(OFFLINE, &sequence.to_be_bytes())
    }

    pub(crate) fn cursor(self, reader: ObjectId) -> Vec<u8> {
        self.key(CURSOR, reader.as_bytes())
    }

    /// The clients after this one, or all of them.
    pub(crate) fn seen_after(self, client: Option<&[u8]>) -> Span {
        let (first, until) = self.all(SEEN);
        let after = |client| [&self.seen(client)[..], &[0]].concat();
        (client.map_or(first, after), until)
    }

    /// The clients that are offline, the one that has been so longest first.
    pub(crate) fn all_offline(self) -> Span {
        self.all(OFFLINE)
    }

    pub(crate) fn all_cursors(self) -> Span {
        self.all(CURSOR)
    }

    /// The rows of all logs that began before this one.
    pub(crate) fn earlier_logs(self) -> Span {
        let first = Self { begun: 0, ..self };
        (first.key(0, &[]), self.key(0, &[]))
    }

    fn all(self, kind: u8) -> Span {
        (self.key(kind, &[]), self.key(kind + 1, &[]))
    }

    fn key(self, kind: u8, rest: &[u8]) -> Vec<u8> {
        let mut key = self.prefix(kind);
        key.raw(rest);
        key.finish()
    }

    fn prefix(self, kind: u8) -> Writer {
        let mut key = Writer::with_capacity(64);
        key.raw(self.tenant.as_bytes())
            .u8(LOG)
            .u64(self.begun)
            .u8(kind);
        key
    }
}

/// The client in a key of [`LogKeys::seen`].
pub(crate) fn client_of(key: &[u8]) -> Option<&[u8]> {
    Reader::new(key.get(PREFIX_LEN..)?).name()
}

/// The reader in a key of [`LogKeys::cursor`].
pub(crate) fn reader_of(key: &[u8]) -> Option<ObjectId> {
    let id = Reader::new(key.get(PREFIX_LEN..)?).id()?;
    Some(ObjectId::from_bytes(id))
}
