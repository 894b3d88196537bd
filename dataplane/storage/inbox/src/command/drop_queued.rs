//! The fields of the commands that drop queued messages on request.

use tessera_store_base::{Reader, Writer};

use crate::bounds::DISCARDED_MAX;

/// Fields of [`Command::DropQueued`](super::Command::DropQueued).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DropQueued<'a> {
    pub(crate) client: &'a [u8],
    pub(crate) incarnation: u64,
    /// Messages with smaller sequence numbers are dropped.
    pub(crate) below: u64,
    /// Set if the session's owner sends the command, and fetches nothing until it has the reply.
    pub(crate) owner: Option<PausedOwner>,
}

/// Fields of [`Command::Discard`](super::Command::Discard).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Discard<'a> {
    pub(crate) client: &'a [u8],
    pub(crate) incarnation: u64,
    /// In order, and at most [`DISCARDED_MAX`].
    pub(crate) sequences: Vec<u64>,
}

/// How far the owner of a session has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PausedOwner {
    pub(crate) epoch: u64,
    /// It has not sent messages from this sequence number on.
    pub(crate) sent_below: u64,
}

impl<'a> DropQueued<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        out.name(self.client).varint(self.incarnation);
        out.varint(self.below).flag(self.owner.is_some());
        if let Some(owner) = self.owner {
            out.varint(owner.epoch).varint(owner.sent_below);
        }
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            client: reader.name()?,
            incarnation: reader.varint()?,
            below: reader.varint()?,
            owner: match reader.flag()? {
                false => None,
                true => Some(PausedOwner {
                    epoch: reader.varint()?,
                    sent_below: reader.varint()?,
                }),
            },
        })
    }
}

impl<'a> Discard<'a> {
    pub(super) fn write(&self, out: &mut Writer) {
        out.name(self.client).varint(self.incarnation);
        out.count(self.sequences.len());
        for sequence in &self.sequences {
            out.varint(*sequence);
        }
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        let (client, incarnation) = (reader.name()?, reader.varint()?);
        let count = reader.count().filter(|count| *count <= DISCARDED_MAX)?;
        let sequences: Vec<u64> = (0..count).map(|_| reader.varint()).collect::<Option<_>>()?;
        sequences.is_sorted().then_some(Self {
            client,
            incarnation,
            sequences,
        })
    }
}
