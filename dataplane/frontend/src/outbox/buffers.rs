//! Buffers for reading and writing. Each worker thread keeps a few, and connections borrow them only while they
//! need them. So an idle connection has no buffer.

use std::cell::RefCell;

use bytes::BytesMut;

/// The space that a read has at least.
pub(crate) const READ_BYTES_MIN: usize = 4 * 1024;
/// The most that one read takes. The network may have megabytes of a large packet, and copying them keeps a worker thread
/// busy for milliseconds.
pub(crate) const READ_BYTES_MAX: usize = 128 * 1024;
/// The capacity of a large buffer. Reading more at once saves calls of the system for busy clients.
const LARGE_BYTES: usize = 32 * 1024;
/// The capacity of a small buffer.
const SMALL_BYTES: usize = 8 * 1024;
/// A larger buffer is freed instead of kept.
const KEPT_BYTES_MAX: usize = 64 * 1024;
/// Buffers of each kind that one worker thread keeps: at most 2 mebibytes together.
const KEPT_MAX: usize = 16;

#[derive(Default)]
struct Kept {
    large: Vec<BytesMut>,
    small: Vec<BytesMut>,
}

thread_local! {
    static KEPT: RefCell<Kept> = RefCell::default();
}

/// An empty buffer to read into, for a client that has logged in.
pub(crate) fn take_large() -> BytesMut {
    KEPT.with_borrow_mut(|kept| kept.large.pop())
        .unwrap_or_else(|| BytesMut::with_capacity(LARGE_BYTES))
}

/// An empty buffer for packets to a client: one message can need one for each of its receivers. Also for CONNECT, because
/// there can be many connections that never log in.
pub(crate) fn take_small() -> BytesMut {
    KEPT.with_borrow_mut(|kept| kept.small.pop())
        .unwrap_or_else(|| BytesMut::with_capacity(SMALL_BYTES))
}

/// Takes a buffer back. Its contents are lost.
pub(crate) fn give_back(mut buffer: BytesMut) {
    buffer.clear();
    if buffer.capacity() == 0 {
        return;
    }
    // Messages may still refer to the first part of the buffer's memory. Only if none does, all of it can be used again.
    let is_large = has_capacity(&mut buffer, LARGE_BYTES);
    let is_small = is_large || has_capacity(&mut buffer, SMALL_BYTES);
    if !is_small || buffer.capacity() > KEPT_BYTES_MAX {
        return;
    }
    KEPT.with_borrow_mut(|kept| {
        let kept = match is_large {
            true => &mut kept.large,
            false => &mut kept.small,
        };
        if kept.len() < KEPT_MAX {
            kept.push(buffer);
        }
    });
}

/// Whether the buffer has half of this capacity, or can have all of it.
fn has_capacity(buffer: &mut BytesMut, bytes: usize) -> bool {
    buffer.capacity() >= bytes / 2 || buffer.try_reclaim(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_buffer_is_used_again_for_what_it_still_has_room_for() {
        let mut buffer = take_large();
        buffer.resize(LARGE_BYTES - SMALL_BYTES, 0);
        let message = buffer.split().freeze();
        give_back(buffer);
        assert_eq!(take_small().capacity(), SMALL_BYTES);
        let mut buffer = take_large();
        assert!(buffer.capacity() >= LARGE_BYTES);
        buffer.resize(LARGE_BYTES - 1, 0);
        drop((message, buffer.split()));
        give_back(buffer);
        let kept = KEPT.with_borrow(|kept| [kept.large.len(), kept.small.len()]);
        assert_eq!(kept, [1, 0], "nobody refers to it any more");
    }
}
