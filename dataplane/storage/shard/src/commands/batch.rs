//! The content of one Raft entry: a numbered batch of commands.
//!
//! ```text
//! form u8 | node u64 | incarnation u64 | generation u64 | number u64 | time_ms u64 | epoch u64 | count u32
//! command…
//! command: 0 | len u32 | bytes            a command of the group
//!          1 | tenant [16] | len u32 | bytes
//! ```

use std::fmt;

use bytes::{Bytes, BytesMut};
use tessera_tenancy::{Incarnation, NodeId, TenantId};

use crate::bytes_io::Reader;
use crate::machine::Scope;

/// The form of every release. Other forms are refused.
const FORM: u8 = 3;
const SCOPE_GROUP: u8 = 0;
const SCOPE_TENANT: u8 = 1;
const HEADER_LEN: usize = 1 + 6 * 8 + 4;
/// Bytes that are stored with each command, at most: scope, tenant and length.
pub(crate) const COMMAND_OVERHEAD: usize = 1 + 16 + 4;

/// Identifies a proposer. It numbers its batches 1, 2, 3…
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ProposerId {
    pub(crate) node: NodeId,
    pub(crate) incarnation: Incarnation,
    /// Counts the replicas that the node has created in this run of its process. A replica that was
    /// removed and is created again numbers its batches from 1 again, so it must be another
    /// proposer.
    pub(crate) generation: u64,
}

/// The data before the commands of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BatchHeader {
    pub(crate) proposer: ProposerId,
    pub(crate) number: u64,
    pub(crate) time_ms: u64,
    /// The epoch of the range when the batch was formed. The batch is not applied in another epoch.
    pub(crate) epoch: u64,
}

/// A batch in its stored form. Cheap to clone. Its commands are slices of it.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct EncodedBatch(Bytes);

impl EncodedBatch {
    /// Encodes a batch of commands without attachments.
    #[cfg(test)]
    pub(crate) fn new<'a>(
        header: &BatchHeader,
        commands: impl ExactSizeIterator<Item = (Scope, &'a [u8])>,
        commands_bytes: usize,
    ) -> Self {
        let commands = commands.map(|(scope, command)| (scope, command, &[][..]));
        Self::with_attachments(header, commands, commands_bytes)
    }

    /// Encodes a batch. Each attachment becomes the end of its command.
    pub(crate) fn with_attachments<'a>(
        header: &BatchHeader,
        commands: impl ExactSizeIterator<Item = (Scope, &'a [u8], &'a [u8])>,
        commands_bytes: usize,
    ) -> Self {
        let count = commands.len();
        let mut out =
            BytesMut::with_capacity(HEADER_LEN + commands_bytes + count * COMMAND_OVERHEAD);
        out.extend_from_slice(&[FORM]);
        for number in [
            header.proposer.node.0,
            header.proposer.incarnation.0,
            header.proposer.generation,
            header.number,
            header.time_ms,
            header.epoch,
        ] {
            out.extend_from_slice(&number.to_le_bytes());
        }
        put_u32(&mut out, count);
        for (scope, command, attachment) in commands {
            match scope {
                Scope::Group => out.extend_from_slice(&[SCOPE_GROUP]),
                Scope::Tenant(tenant) => {
                    out.extend_from_slice(&[SCOPE_TENANT]);
                    out.extend_from_slice(tenant.as_bytes());
                }
            }
            put_u32(&mut out, command.len() + attachment.len());
            out.extend_from_slice(command);
            out.extend_from_slice(attachment);
        }
        Self(out.freeze())
    }

    /// Wraps a stored batch. It is decoded when it is applied.
    pub(crate) const fn from_stored(bytes: Bytes) -> Self {
        Self(bytes)
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// A slice of the batch, without copying.
    pub(crate) fn part(&self, part: &[u8]) -> Bytes {
        self.0.slice_ref(part)
    }

    pub(crate) const fn len(&self) -> usize {
        self.0.len()
    }

    /// The first byte, which says what form the batch has.
    pub(crate) fn form(&self) -> Option<u8> {
        self.0.first().copied()
    }

    /// Decodes the header. The commands are decoded one by one.
    pub(crate) fn decode(&self) -> Option<(BatchHeader, Commands<'_>)> {
        let mut reader = Reader::new(&self.0);
        reader.u8().filter(|form| *form == FORM)?;
        let proposer = ProposerId {
            node: NodeId(reader.u64()?),
            incarnation: Incarnation(reader.u64()?),
            generation: reader.u64()?,
        };
        let (number, time_ms, epoch) = (reader.u64()?, reader.u64()?, reader.u64()?);
        let left = reader.u32()?;
        let header = BatchHeader {
            proposer,
            number,
            time_ms,
            epoch,
        };
        Some((header, Commands { reader, left }))
    }
}

impl fmt::Debug for EncodedBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "batch of {} bytes", self.0.len())
    }
}

impl fmt::Display for EncodedBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// The commands of a batch in order. An item is `None` if the batch is cut off or too long.
#[derive(Debug, Clone)]
pub(crate) struct Commands<'a> {
    reader: Reader<'a>,
    left: u32,
}

impl<'a> Iterator for Commands<'a> {
    type Item = Option<(Scope, &'a [u8])>;

    fn next(&mut self) -> Option<Self::Item> {
        let Some(left) = self.left.checked_sub(1) else {
            let is_whole = self.reader.is_empty();
            self.reader = Reader::new(&[]);
            return (!is_whole).then_some(None);
        };
        self.left = left;
        let command = read_command(&mut self.reader);
        if command.is_none() {
            self.left = 0;
            self.reader = Reader::new(&[]);
        }
        Some(command)
    }
}

fn read_command<'a>(reader: &mut Reader<'a>) -> Option<(Scope, &'a [u8])> {
    let scope = match reader.u8()? {
        SCOPE_GROUP => Scope::Group,
        SCOPE_TENANT => Scope::Tenant(TenantId::from_bytes(reader.array()?)),
        2.. => return None,
    };
    Some((scope, reader.part()?))
}

fn put_u32(out: &mut BytesMut, value: usize) {
    out.extend_from_slice(&u32::try_from(value).unwrap_or(u32::MAX).to_le_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn header() -> BatchHeader {
        BatchHeader {
            proposer: ProposerId {
                node: NodeId(1),
                incarnation: Incarnation(2),
                generation: 6,
            },
            number: 3,
            time_ms: 4,
            epoch: 5,
        }
    }

    fn encode(commands: &[(Scope, Vec<u8>)]) -> EncodedBatch {
        let bytes = commands.iter().map(|(_, command)| command.len()).sum();
        let commands = commands
            .iter()
            .map(|(scope, command)| (*scope, &command[..]));
        EncodedBatch::new(&header(), commands, bytes)
    }

    fn any_command() -> impl Strategy<Value = (Scope, Vec<u8>)> {
        let scope = prop_oneof![
            Just(Scope::Group),
            any::<[u8; 16]>().prop_map(|id| Scope::Tenant(TenantId::from_bytes(id))),
        ];
        (scope, prop::collection::vec(any::<u8>(), 0..40))
    }

    proptest! {
        #[test]
        fn a_batch_can_be_encoded_and_decoded(commands in prop::collection::vec(any_command(), 0..20)) {
            let batch = encode(&commands);
            let (read, items) = batch.decode().unwrap();
            prop_assert_eq!(read, header());
            let read: Vec<_> = items.map(|item| item.unwrap()).collect();
            let written: Vec<_> = commands.iter().map(|(s, c)| (*s, &c[..])).collect();
            prop_assert_eq!(read, written);
        }

        #[test]
        fn an_incomplete_batch_is_detected(
            commands in prop::collection::vec(any_command(), 1..5),
            cut: prop::sample::Index,
        ) {
            let whole = encode(&commands).0;
            let batch = EncodedBatch(whole.slice(..cut.index(whole.len())));
            let is_whole = batch
                .decode()
                .is_some_and(|(_, mut items)| items.all(|item| item.is_some()));
            prop_assert!(!is_whole);
        }
    }

    #[test]
    fn the_stored_form_is_this() {
        let tenant = TenantId::from_bytes([0xaa; 16]);
        let batch = encode(&[
            (Scope::Group, b"g".to_vec()),
            (Scope::Tenant(tenant), b"tt".to_vec()),
        ]);
        let golden = [
            "03",
            "0100000000000000",
            "0200000000000000",
            "0600000000000000",
            "0300000000000000",
            "0400000000000000",
            "0500000000000000",
            "02000000",
            "000100000067",
            "01aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa020000007474",
        ]
        .concat();
        assert_eq!(tessera_tenancy::encode_hex(batch.as_bytes()), golden);
    }

    #[test]
    fn additional_bytes_and_a_newer_form_are_detected() {
        let whole = encode(&[(Scope::Group, vec![1])]).0;
        let longer = EncodedBatch([&whole[..], b"x"].concat().into());
        assert!(longer.decode().unwrap().1.any(|item| item.is_none()));
        let mut newer = whole.to_vec();
        newer[0] = FORM + 1;
        assert!(EncodedBatch(newer.into()).decode().is_none());
    }
}
