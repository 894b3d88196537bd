//! A command that is submitted to a shard.

use bytes::Bytes;

/// How a command changes the use of disk space. Decides whether it is accepted when the disk is
/// full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskUse {
    /// It stores data. Refused when the disk is full.
    Stores,
    /// It stores a little data without which devices cannot be served. Refused only when even the
    /// space that is kept free for such commands is almost used up.
    Serves,
    /// It frees space, at once or as one step of a larger deletion. Always accepted.
    Frees,
}

/// A command, and how it uses the disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Submission {
    /// The encoded command. At most [`COMMAND_BYTES_MAX`](crate::options::COMMAND_BYTES_MAX).
    pub command: Bytes,
    /// The end of the command, if the caller has it in memory anyway and bounds that memory itself. It is not copied
    /// while the command waits, so it does not count for the limit of the queue.
    pub attachment: Bytes,
    /// Decides whether the command is accepted when the disk is full.
    pub disk_use: DiskUse,
}

impl Submission {
    /// A command without an attachment.
    pub const fn new(command: Bytes, disk_use: DiskUse) -> Self {
        Self {
            command,
            attachment: Bytes::new(),
            disk_use,
        }
    }

    /// Bytes of the command as it is applied.
    pub(crate) const fn bytes(&self) -> usize {
        self.command.len() + self.attachment.len()
    }
}

impl From<Bytes> for Submission {
    fn from(command: Bytes) -> Self {
        Self::new(command, DiskUse::Stores)
    }
}
