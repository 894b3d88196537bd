//! The checksum that is stored before every value.
//!
//! redb does not verify its pages when it reads, so a flipped bit would be returned as data. The
//! CRC32 covers the table, the key and the value. So it also detects a value that is stored under
//! the wrong key or in the wrong table.

use redb::{Table, TableDefinition};

/// Bytes of the checksum in front of a value.
pub(crate) const CHECK_LEN: usize = 4;

/// A table whose values have checksums.
pub(crate) type Definition = TableDefinition<'static, &'static [u8], &'static [u8]>;

/// An open table whose values have checksums.
pub(crate) type SealedTable<'txn> = Table<'txn, &'static [u8], &'static [u8]>;

/// Identifies a table. Part of the checksum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tag {
    Rows,
    Local,
    Entries,
    Meta,
    LocalStore,
}

impl Tag {
    const fn byte(self) -> u8 {
        match self {
            Self::Rows => 1,
            Self::Local => 2,
            Self::Entries => 3,
            Self::Meta => 4,
            Self::LocalStore => 5,
        }
    }
}

/// Verifies the checksum and returns the value; `None` if it is wrong.
pub(crate) fn unseal<'a>(tag: Tag, key: &[u8], stored: &'a [u8]) -> Option<&'a [u8]> {
    let (check, value) = stored.split_at_checked(CHECK_LEN)?;
    (check == checksum(tag, key, &[value])).then_some(value)
}

/// The key and the value, if one flipped bit explains the wrong checksum. Other damage is mistaken for that with a chance of
/// one in 500,000 for each kibibyte of the row, so only a salvage uses this.
pub(crate) fn correct_one_bit(tag: Tag, key: &[u8], stored: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    const POLYNOMIAL: u32 = 0xedb8_8320;
    let (check, value) = stored.split_first_chunk::<CHECK_LEN>()?;
    let difference = u32::from_le_bytes(*check) ^ u32::from_le_bytes(checksum(tag, key, &[value]));
    let mut row = [key, value].concat();
    // A difference of one bit is in the checksum itself.
    if difference.count_ones() != 1 {
        // What a flipped bit does to a CRC depends only on its distance from the end.
        let effects = std::iter::successors(Some(POLYNOMIAL), |effect| {
            Some((effect >> 1) ^ ((effect & 1) * POLYNOMIAL))
        });
        let (bit, _) = (0..row.len() * 8)
            .rev()
            .zip(effects)
            .find(|(_, effect)| *effect == difference)?;
        row[bit / 8] ^= 1 << (bit % 8);
    }
    let value = row.split_off(key.len());
    Some((row, value))
}

/// Stores the concatenated `parts` with their checksum under `key`.
pub(crate) fn insert_sealed(
    table: &mut SealedTable<'_>,
    tag: Tag,
    key: &[u8],
    parts: &[&[u8]],
) -> Result<(), redb::StorageError> {
    let sealed = seal(tag, key, parts);
    table.insert(key, sealed.as_slice()).map(drop)
}

/// The checksum, followed by the concatenated `parts`.
pub(crate) fn seal(tag: Tag, key: &[u8], parts: &[&[u8]]) -> Vec<u8> {
    let len = CHECK_LEN + parts.iter().map(|part| part.len()).sum::<usize>();
    let mut sealed = Vec::with_capacity(len);
    sealed.extend_from_slice(&checksum(tag, key, parts));
    parts.iter().for_each(|part| sealed.extend_from_slice(part));
    sealed
}

/// The length of the value inside `stored`.
pub(crate) const fn value_len(stored: &[u8]) -> usize {
    stored.len().saturating_sub(CHECK_LEN)
}

fn checksum(tag: Tag, key: &[u8], parts: &[&[u8]]) -> [u8; CHECK_LEN] {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&[tag.byte()]);
    hasher.update(key);
    for part in parts {
        hasher.update(part);
    }
    hasher.finalize().to_le_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn seal(tag: Tag, key: &[u8], value: &[u8]) -> Vec<u8> {
        [&checksum(tag, key, &[value])[..], value].concat()
    }

    proptest! {
        #[test]
        fn a_value_with_a_checksum_can_be_read(key: Vec<u8>, value: Vec<u8>) {
            let stored = seal(Tag::Rows, &key, &value);
            prop_assert_eq!(unseal(Tag::Rows, &key, &stored), Some(&value[..]));
        }

        #[test]
        fn one_flipped_bit_is_corrected_and_two_are_not(key: Vec<u8>, value: Vec<u8>, at: prop::sample::Index, bit in 0u32..8) {
            for (mask, expected) in [(1u8, Some((key.clone(), value.clone()))), (3, None)] {
                let mut row = [key.clone(), seal(Tag::Rows, &key, &value)].concat();
                *at.get_mut(&mut row) ^= mask.rotate_left(bit);
                let (key, stored) = row.split_at(key.len());
                prop_assert_eq!(correct_one_bit(Tag::Rows, key, stored), expected);
            }
        }

        #[test]
        fn a_flipped_bit_is_detected(key: Vec<u8>, value: Vec<u8>, at: prop::sample::Index, bit in 0u8..8) {
            let mut stored = seal(Tag::Rows, &key, &value);
            let at = at.index(stored.len());
            stored[at] ^= 1 << bit;
            prop_assert_eq!(unseal(Tag::Rows, &key, &stored), None);
        }
    }

    #[test]
    fn a_value_under_a_wrong_key_or_in_a_wrong_table_is_detected() {
        let stored = seal(Tag::Rows, b"key", b"value");
        assert_eq!(unseal(Tag::Rows, b"kez", &stored), None);
        assert_eq!(unseal(Tag::Local, b"key", &stored), None);
        assert_eq!(
            unseal(Tag::Rows, b"key", b"abc"),
            None,
            "shorter than a checksum"
        );
    }
}
