//! Frames that wait to be written.

use std::collections::VecDeque;

use bytes::{Buf as _, Bytes, BytesMut};

use super::frame::Frame;

/// Longer bodies are not copied.
const COPIED_BYTES_MAX: usize = 4 * 1024;
/// More memory than this is given back when everything is written.
const KEPT_BYTES_MAX: usize = 64 * 1024;

/// Frames as bytes, in order. Short ones stand one after the other, so that one write takes them all.
#[derive(Debug, Default)]
pub(crate) struct WriteQueue {
    chunks: VecDeque<Bytes>,
    /// What comes after the chunks.
    tail: BytesMut,
    new_frames: u64,
}

impl WriteQueue {
    pub(crate) fn push(&mut self, frame: Frame) {
        self.new_frames += 1;
        let (head, body) = frame.into_parts();
        let length = head.as_bytes().len() + body.len();
        // Requests and answers are far shorter: lanes have limits.
        let length = u32::try_from(length).unwrap_or(u32::MAX);
        self.tail.extend_from_slice(&length.to_le_bytes());
        self.tail.extend_from_slice(head.as_bytes());
        if body.len() <= COPIED_BYTES_MAX {
            self.tail.extend_from_slice(&body);
        } else {
            self.chunks.push_back(self.tail.split().freeze());
            self.chunks.push_back(body);
        }
    }

    /// The number of frames that were added since the last call.
    pub(crate) fn take_frame_count(&mut self) -> u64 {
        std::mem::take(&mut self.new_frames)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.chunks.is_empty() && self.tail.is_empty()
    }

    /// The next bytes. Empty only if the queue is.
    pub(crate) fn chunk(&self) -> &[u8] {
        self.chunks.front().map_or(&self.tail, AsRef::as_ref)
    }

    /// Removes bytes of the chunk that were written.
    pub(crate) fn advance(&mut self, count: usize) {
        let Some(first) = self.chunks.front_mut() else {
            self.tail.advance(count);
            if self.tail.is_empty() && self.tail.capacity() > KEPT_BYTES_MAX {
                self.tail = BytesMut::new();
            }
            return;
        };
        first.advance(count);
        if first.is_empty() {
            self.chunks.pop_front();
        }
    }
}
