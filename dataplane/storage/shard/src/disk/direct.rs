//! A file that is written past the page cache.
//!
//! A sync of the page cache writes at least 4,096 bytes, and far more on a kernel that caches in larger units. A direct
//! write of one block needs 512 bytes on most disks, and less CPU time.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;

use parking_lot::Mutex;

use crate::disk::DiskFile;
use crate::disk::reserve::Reserve;

/// The smallest block of any disk.
pub(crate) const BLOCK_BYTES_MIN: usize = 512;
/// The largest block with which writes are direct. Buffers are aligned to it.
const BLOCK_BYTES_MAX: usize = 4096;
/// A longer write is divided, so that the buffer stays small.
const WRITE_BYTES_MAX: usize = 512 * 1024;

/// Offsets and lengths must be multiples of its block size.
#[derive(Debug)]
pub(crate) struct DirectFile {
    file: File,
    reserve: Reserve,
    buffer: Mutex<Vec<u8>>,
}

impl DirectFile {
    /// Returns the file and its block size. If the file system allows no direct writes, they go through the page cache.
    pub(crate) fn new(file: File, reserve: Reserve) -> (Self, usize) {
        let block_bytes = bypass_cache(&file).unwrap_or(BLOCK_BYTES_MIN);
        let buffer = Mutex::default();
        let file = Self {
            file,
            reserve,
            buffer,
        };
        (file, block_bytes)
    }
}

impl DiskFile for DirectFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let mut buffer = self.buffer.lock();
        let blocks = aligned(&mut buffer, out.len());
        self.file.read_exact_at(blocks, offset)?;
        out.copy_from_slice(blocks);
        Ok(())
    }

    fn write(&self, mut offset: u64, data: &[u8]) -> io::Result<()> {
        let mut buffer = self.buffer.lock();
        for part in data.chunks(WRITE_BYTES_MAX) {
            let blocks = aligned(&mut buffer, part.len());
            blocks.copy_from_slice(part);
            self.reserve
                .until_written(|| self.file.write_all_at(blocks, offset))?;
            offset += part.len() as u64;
        }
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.file.sync_data()
    }
}

/// `len` bytes of the buffer, at an address that direct I/O accepts.
fn aligned(buffer: &mut Vec<u8>, len: usize) -> &mut [u8] {
    buffer.resize(buffer.len().max(len + BLOCK_BYTES_MAX), 0);
    let address = buffer.as_ptr().addr();
    let start = address.next_multiple_of(BLOCK_BYTES_MAX) - address;
    &mut buffer[start..start + len]
}

/// Returns the block size, if the file system says that it allows direct I/O. Linux does so from version 6.1 on.
#[cfg(target_os = "linux")]
fn bypass_cache(file: &File) -> Option<usize> {
    use rustix::fs::{AtFlags, OFlags, StatxFlags, fcntl_setfl, statx};

    let found = statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::DIOALIGN).ok()?;
    let block_bytes = found.stx_dio_offset_align as usize;
    let is_supported = |bytes| BLOCK_BYTES_MAX.is_multiple_of(bytes);
    if !is_supported(block_bytes) || !is_supported(found.stx_dio_mem_align as usize) {
        return None;
    }
    fcntl_setfl(file, OFlags::DIRECT).ok()?;
    Some(block_bytes.max(BLOCK_BYTES_MIN))
}

#[cfg(not(target_os = "linux"))]
const fn bypass_cache(_file: &File) -> Option<usize> {
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_that_were_written_can_be_read_with_and_without_the_page_cache() {
        let temp = tempfile::NamedTempFile::new().unwrap();
        let (file, block_bytes) = DirectFile::new(temp.reopen().unwrap(), Reserve::default());
        let data: Vec<u8> = (0..251)
            .cycle()
            .take(WRITE_BYTES_MAX + block_bytes)
            .collect();
        file.write(block_bytes as u64, &data).unwrap();
        file.sync().unwrap();
        assert_eq!(std::fs::read(temp.path()).unwrap()[block_bytes..], data);
        let mut block = vec![0; block_bytes];
        file.read(block_bytes as u64, &mut block).unwrap();
        assert_eq!(block, data[..block_bytes]);
    }
}
