//! The replicated command that splits a range.

use bytes::Bytes;

use crate::bytes_io::{Reader, put_part};
use crate::commands::batch::EncodedBatch;
use crate::log::raft_types::{LogId, log_id};

/// The first byte of the encoded command. Batches have other values.
const FORM: u8 = 128;

/// The first position in the log of a new shard, if the split is at `index` in the log of the old
/// shard.
pub(crate) const fn first_position_after(index: u64) -> LogId {
    log_id(0, index)
}

/// Splits a range at a key, if the range still has this epoch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SplitCommand {
    pub(crate) epoch: u64,
    pub(crate) at: Vec<u8>,
}

impl SplitCommand {
    pub(crate) fn encode(&self) -> EncodedBatch {
        let mut out = vec![FORM];
        out.extend_from_slice(&self.epoch.to_le_bytes());
        put_part(&mut out, &self.at);
        EncodedBatch::from_stored(Bytes::from(out))
    }

    /// `None` if it is a batch, or damaged. A damaged command cannot be decoded as a batch either.
    pub(crate) fn decode(stored: &EncodedBatch) -> Option<Self> {
        if stored.form()? != FORM {
            return None;
        }
        let mut reader = Reader::new(stored.as_bytes().get(1..)?);
        let (epoch, at) = (reader.u64()?, reader.part()?.to_vec());
        reader.is_empty().then_some(Self { epoch, at })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_has_this_form() {
        let command = SplitCommand {
            epoch: 3,
            at: b"key".to_vec(),
        };
        let stored = command.encode();
        assert_eq!(SplitCommand::decode(&stored), Some(command));
        let golden = "80030000000000000003000000".to_owned() + "6b6579";
        assert_eq!(tessera_tenancy::encode_hex(stored.as_bytes()), golden);
        let batch = EncodedBatch::from_stored(Bytes::from_static(&[2, 0, 0]));
        assert_eq!(SplitCommand::decode(&batch), None);
        let cut = EncodedBatch::from_stored(Bytes::copy_from_slice(&stored.as_bytes()[..14]));
        assert_eq!(SplitCommand::decode(&cut), None);
    }
}
