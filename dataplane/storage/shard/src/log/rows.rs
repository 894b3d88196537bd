//! The format of the log's archive.
//!
//! - entries: `shard u64 | index u64` (big-endian, so that the entries of a group are in order) →
//!   `form u8 | kind u8 | term u64 | payload`. The committed position is stored under the largest
//!   index. So it is directly after the newest entry, and writing both usually changes only one
//!   page.
//! - meta: `kind u8 | …` → votes and purged positions of the groups, the recorded ranges, the
//!   owner, and the start of the journal.

use bytes::Bytes;
use openraft::EntryPayload;

use crate::bytes_io::Reader;
use crate::commands::batch::EncodedBatch;
use crate::disk::checksum::{Definition, Tag, insert_sealed, unseal};
use crate::error::RowError;
use crate::log::raft_formats;
use crate::log::raft_types::{Entry, LogId, Membership, Vote, log_id};
use crate::range::{ShardId, StoreKind};

pub(crate) const ENTRIES: Definition = Definition::new("entries");
pub(crate) const META: Definition = Definition::new("meta");

/// The current form of entries.
const ENTRY_FORM: u8 = 1;
const KIND_BLANK: u8 = 0;
const KIND_BATCH: u8 = 1;
const KIND_MEMBERSHIP: u8 = 2;

/// The kinds of positions in the meta table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MetaKind {
    Vote,
    Purged,
}

pub(crate) fn meta_key(kind: MetaKind, shard: ShardId) -> [u8; 9] {
    let kind = match kind {
        MetaKind::Vote => b'v',
        MetaKind::Purged => b'p',
    };
    keyed(kind, shard.as_u64())
}

/// The key that records the change of members that removed this node from a group.
pub(crate) fn removal_key(shard: ShardId) -> [u8; 9] {
    keyed(b't', shard.as_u64())
}

/// The key of the folder's owner.
pub(crate) const NODE_KEY: &[u8] = b"n";

/// The key of the journal's start.
pub(crate) const JOURNAL_START_KEY: &[u8] = b"j";

/// Why a range is recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RangeList {
    /// This node has a replica of it.
    Replicas,
    /// Its replica was removed, and its rows are still to be deleted. Earlier versions ignore this list.
    ToClear,
}

/// The key of a recorded range.
pub(crate) fn range_key(list: RangeList, kind: StoreKind, shard: ShardId) -> [u8; 10] {
    let mut key = [0; 10];
    key[..2].copy_from_slice(&range_prefix(list, kind));
    key[2..].copy_from_slice(&shard.as_u64().to_be_bytes());
    key
}

pub(crate) const fn range_prefix(list: RangeList, kind: StoreKind) -> [u8; 2] {
    let list = match list {
        RangeList::Replicas => b'r',
        RangeList::ToClear => b'c',
    };
    [list, kind.code()]
}

/// Whether a row of the meta table belongs to a store. The id of a shard begins with the code of its store.
pub(crate) const fn is_of_store(meta_key: &[u8], kind: StoreKind) -> bool {
    matches!(meta_key, [b'v' | b'p' | b't' | b'r' | b'c', code, ..] if *code == kind.code())
}

/// The index under which a group's committed position is stored.
pub(crate) const COMMITTED_INDEX: u64 = u64::MAX;

/// The key of a group's committed position.
pub(crate) fn committed_key(shard: ShardId) -> [u8; 16] {
    entry_key(shard, COMMITTED_INDEX)
}

pub(crate) fn entry_key(shard: ShardId, index: u64) -> [u8; 16] {
    let mut key = [0; 16];
    key[..8].copy_from_slice(&shard.as_u64().to_be_bytes());
    key[8..].copy_from_slice(&index.to_be_bytes());
    key
}

pub(crate) fn split_entry_key(key: &[u8; 16]) -> (ShardId, u64) {
    let [shard, index] = [0, 8].map(|at| u64::from_be_bytes(std::array::from_fn(|i| key[at + i])));
    (ShardId::from_u64(shard), index)
}

fn keyed(kind: u8, number: u64) -> [u8; 9] {
    let mut key = [kind; 9];
    key[1..].copy_from_slice(&number.to_be_bytes());
    key
}

pub(crate) fn insert_entry(
    table: &mut crate::disk::checksum::SealedTable<'_>,
    shard: ShardId,
    entry: &Entry,
) -> Result<(), RowError> {
    let key = entry_key(shard, entry.log_id.index);
    encode_entry(entry, |parts| {
        insert_sealed(table, Tag::Entries, &key, parts)
    })?
    .map_err(RowError::storage)
}

/// Calls `write` with the parts of an entry's stored value.
pub(crate) fn encode_entry<T>(
    entry: &Entry,
    write: impl FnOnce(&[&[u8]]) -> T,
) -> Result<T, RowError> {
    let membership;
    let (kind, payload) = match &entry.payload {
        EntryPayload::Blank => (KIND_BLANK, &[][..]),
        EntryPayload::Normal(batch) => (KIND_BATCH, batch.as_bytes()),
        EntryPayload::Membership(members) => {
            membership = encode_membership(members)?;
            (KIND_MEMBERSHIP, &membership[..])
        }
    };
    let term = entry.log_id.leader_id.term.to_le_bytes();
    Ok(write(&[&[ENTRY_FORM, kind], &term, payload]))
}

pub(crate) fn decode_entry(key: &[u8], stored: &[u8]) -> Result<Entry, RowError> {
    const DAMAGED: RowError = RowError::undecodable("log entry");
    let value = unseal(Tag::Entries, key, stored).ok_or(DAMAGED)?;
    read_entry(key, value).ok_or(DAMAGED)
}

fn read_entry(key: &[u8], value: &[u8]) -> Option<Entry> {
    let index = u64::from_be_bytes(key.get(8..)?.try_into().ok()?);
    let mut reader = Reader::new(value);
    if reader.u8()? != ENTRY_FORM {
        return None;
    }
    let kind = reader.u8()?;
    let log_id = log_id(reader.u64()?, index);
    let payload = match kind {
        KIND_BLANK if reader.is_empty() => EntryPayload::Blank,
        KIND_BATCH => EntryPayload::Normal(EncodedBatch::from_stored(Bytes::copy_from_slice(
            reader.rest(),
        ))),
        KIND_MEMBERSHIP => {
            EntryPayload::Membership(raft_formats::decode_membership(reader.rest())?)
        }
        KIND_BLANK | 3.. => return None,
    };
    Some(Entry { log_id, payload })
}

pub(crate) fn encode_membership(members: &Membership) -> Result<Vec<u8>, RowError> {
    raft_formats::encode_membership(members)
        .map_err(|error| RowError::Storage(error.to_string().into()))
}

pub(crate) fn encode_log_id(id: &LogId) -> [u8; 16] {
    let mut out = [0; 16];
    out[..8].copy_from_slice(&id.leader_id.term.to_le_bytes());
    out[8..].copy_from_slice(&id.index.to_le_bytes());
    out
}

pub(crate) fn read_log_id(reader: &mut Reader<'_>) -> Option<LogId> {
    Some(log_id(reader.u64()?, reader.u64()?))
}

pub(crate) fn encode_vote(vote: &Vote) -> [u8; 17] {
    let mut out = [0; 17];
    out[..8].copy_from_slice(&vote.leader_id.term.to_le_bytes());
    out[8..16].copy_from_slice(&vote.leader_id.voted_for.to_le_bytes());
    out[16] = u8::from(vote.committed);
    out
}

pub(crate) fn read_vote(bytes: &[u8]) -> Option<Vote> {
    let mut reader = Reader::new(bytes);
    let (term, node) = (reader.u64()?, reader.u64()?);
    let vote = match reader.u8()? {
        0 => Vote::new(term, node),
        1 => Vote::new_committed(term, node),
        2.. => return None,
    };
    reader.is_empty().then_some(vote)
}

/// Reads and verifies a position, from either table.
pub(crate) fn read_meta<R>(
    table: &impl redb::ReadableTable<&'static [u8], &'static [u8]>,
    key: &[u8],
    decode: impl FnOnce(&[u8]) -> Option<R>,
) -> Result<Option<R>, RowError> {
    const DAMAGED: RowError = RowError::undecodable("log position");
    let Some(guard) = table.get(key).map_err(RowError::storage)? else {
        return Ok(None);
    };
    let value = unseal(Tag::Meta, key, guard.value()).ok_or(DAMAGED)?;
    decode(value).map(Some).ok_or(DAMAGED)
}
