//! Stores message bodies in blocks, and removes a block when no batch refers to it any more.

use tessera_shard::RowError;
use tessera_store_base::payloads::PayloadRef;

use super::{BodyLocation, Change, Entry, decoded};
use crate::apply::write_buffer::OpenBlock;
use crate::batch::{Batch, Reference};
use crate::body::{large_payload_of, queued_len};
use crate::bounds::BLOCK_BYTES_MAX;
use crate::keys::{BlockId, Row};
use crate::rows::{decode_refs, empty_block, encode_refs};

impl Change<'_> {
    /// Stores a message body after the others of this log entry.
    pub(in crate::apply) fn store_body(&mut self, body: &[u8]) -> Result<BodyLocation, RowError> {
        if let Some(payload) = large_payload_of(body) {
            return self.store_large_body(body, payload);
        }
        let mut block = self.block_for(body.len())?;
        let location = BodyLocation {
            block: block.id,
            offset: length(block.bytes.len())?,
            len: length(body.len())?,
        };
        block.bytes.extend_from_slice(body);
        self.figures.block_index = block.id.index;
        self.figures.block_chunk = block.id.chunk;
        self.buffer.block = Some(block);
        Ok(location)
    }

    /// The block refers to the payload for as long as it exists.
    fn store_large_body(
        &mut self,
        body: &[u8],
        payload: PayloadRef,
    ) -> Result<BodyLocation, RowError> {
        let block = BlockId::of_large_message(self.cx.index, self.cx.ordinal);
        self.put(Row::Block(block), body)?;
        self.payloads().add_reference(payload)?;
        Ok(BodyLocation {
            block,
            offset: 0,
            len: length(queued_len(body))?,
        })
    }

    /// The block of this log entry that has room for a body. A larger one has a block of its own.
    fn block_for(&mut self, len: usize) -> Result<OpenBlock, RowError> {
        let index = self.cx.index;
        let mut chunk = 0;
        if self.figures.block_index == index {
            chunk = self.figures.block_chunk;
            if let Some(block) = self.last_block(BlockId { index, chunk })? {
                if block.bytes.len() + len <= BLOCK_BYTES_MAX {
                    return Ok(block);
                }
                self.buffer.block = Some(block);
                self.buffer.write_block(&mut self.rows)?;
                chunk += 1;
            }
        }
        Ok(OpenBlock {
            id: BlockId { index, chunk },
            bytes: empty_block(),
        })
    }

    /// The last block of this log entry, if it was not removed.
    fn last_block(&mut self, id: BlockId) -> Result<Option<OpenBlock>, RowError> {
        if let Some(open) = self.buffer.block.take() {
            return Ok(Some(open));
        }
        let stored = self.get(Row::Block(id))?.filter(|block| !block.is_empty());
        Ok(stored.map(|bytes| OpenBlock {
            id,
            bytes: bytes.into(),
        }))
    }

    /// A batch refers to a block to which it did not refer before.
    pub(super) fn refer_to(&mut self, entry: Entry, reference: Reference<'_>) {
        let (index, chunk) = (entry.index, reference.chunk);
        *self.references.entry(BlockId { index, chunk }).or_default() += 1;
    }

    pub(super) fn release_blocks(&mut self, batch: &Batch) {
        for block in batch.blocks() {
            *self.references.entry(block).or_default() -= 1;
        }
    }

    /// A batch refers to fewer blocks than before.
    pub(super) fn exchange_blocks(&mut self, before: &Batch, after: &Batch) {
        self.release_blocks(before);
        for block in after.blocks() {
            *self.references.entry(block).or_default() += 1;
        }
        self.references.retain(|_, more| *more != 0);
    }

    fn delete_block(&mut self, block: BlockId) -> Result<(), RowError> {
        if block.is_of_large_message()
            && let Some(payload) = self
                .get(Row::Block(block))?
                .as_deref()
                .and_then(large_payload_of)
        {
            self.payloads().remove_reference(payload)?;
        }
        self.delete(Row::Block(block))
    }

    pub(super) fn update_block_references(
        &mut self,
        block: BlockId,
        more: i64,
    ) -> Result<(), RowError> {
        let before = match self.get(Row::BlockRefs(block))? {
            None => 0,
            Some(value) => decoded(decode_refs(&value), "block references")?,
        };
        let after = u32::try_from(i64::from(before) + more)
            .map_err(|_| RowError::undecodable("block references"))?;
        if after == 0 {
            self.delete(Row::BlockRefs(block))?;
            return self.delete_block(block);
        }
        if after != before {
            self.put(Row::BlockRefs(block), &encode_refs(after))?;
        }
        Ok(())
    }
}

fn length(len: usize) -> Result<u32, RowError> {
    u32::try_from(len).map_err(|_| RowError::TooLarge {
        bytes: len,
        limit_bytes: BLOCK_BYTES_MAX,
    })
}
