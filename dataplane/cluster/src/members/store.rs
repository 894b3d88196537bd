//! The file with the list of members.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::Standing;
use super::list::{self, Members};
use crate::files::replace;
use crate::life::Outdated;

/// What the mark says if the disk was restored. Otherwise it is empty.
const RESTORED: &[u8] = b"restored\n";

/// Why a node does not take its place in the cluster.
#[derive(Debug, thiserror::Error)]
pub enum MembersError {
    /// The file cannot be read or written.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The file is damaged, or was written by a newer version.
    #[error("{} is damaged, or was written by a newer version", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
    },
    /// The node was removed, or its disk was copied or restored from a backup.
    #[error(
        "this node was removed from its cluster, or its disk was copied or restored from a backup. \
         Let it join again with an empty folder"
    )]
    Outdated,
    /// The other members know a later state of its disk.
    #[error(
        "this node's disk was copied, or restored from a snapshot: it lacks what the node has acknowledged since"
    )]
    Restored,
}

impl From<Outdated> for MembersError {
    fn from(why: Outdated) -> Self {
        match why {
            Outdated::Removed => Self::Outdated,
            Outdated::Restored => Self::Restored,
        }
    }
}

#[derive(Debug)]
pub(crate) struct MembersFile {
    path: PathBuf,
    /// Exists if the disk is outdated. Each start would otherwise look newer than the last one.
    mark: PathBuf,
    /// Has the address of one member in each line, so that a node whose list is damaged still finds those that can repair it.
    addresses: PathBuf,
}

impl MembersFile {
    pub(crate) fn new(path: PathBuf) -> Self {
        let mark = path.with_extension("outdated");
        let addresses = path.with_file_name("member-addresses");
        Self {
            path,
            mark,
            addresses,
        }
    }

    /// Without a file there are no members.
    pub(crate) fn read(&self) -> Result<Members, MembersError> {
        match fs::read(&self.mark) {
            Ok(mark) if mark == RESTORED => Err(MembersError::Restored),
            Ok(_) => Err(MembersError::Outdated),
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.read_even_if_outdated(),
            Err(error) => Err(io_error(&self.mark, error)),
        }
    }

    pub(crate) fn read_even_if_outdated(&self) -> Result<Members, MembersError> {
        match fs::read(&self.path) {
            Ok(bytes) => list::decode_members(&bytes).ok_or_else(|| MembersError::Damaged {
                path: self.path.clone(),
            }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Members::new()),
            Err(error) => Err(io_error(&self.path, error)),
        }
    }

    pub(crate) fn write(&self, members: &Members) -> Result<(), MembersError> {
        let written = replace(&self.path, &list::encode(members));
        written.map_err(|source| io_error(&self.path, source))?;
        // The list changes all the time, and its addresses rarely.
        let lines = present_addresses(members).join("\n");
        if fs::read(&self.addresses).is_ok_and(|stored| stored == lines.as_bytes()) {
            return Ok(());
        }
        let written = replace(&self.addresses, lines.as_bytes());
        written.map_err(|source| io_error(&self.addresses, source))
    }

    /// Where the members are reached that have not been removed. A restored or damaged list still tells that, for its repair.
    pub(crate) fn addresses(&self) -> Result<Vec<String>, MembersError> {
        let members = match self.read() {
            Err(MembersError::Restored) => self.read_even_if_outdated(),
            members => members,
        };
        match members {
            Err(damaged @ MembersError::Damaged { .. }) => {
                let lines = fs::read_to_string(&self.addresses).map_err(|_| damaged)?;
                Ok(lines.lines().map(str::to_owned).collect())
            }
            members => Ok(present_addresses(&members?)),
        }
    }

    /// No later start gets past this mark.
    pub(super) fn mark_outdated(&self, why: Outdated) -> MembersError {
        let mark = match why {
            Outdated::Removed => b"",
            Outdated::Restored => RESTORED,
        };
        match replace(&self.mark, mark) {
            Ok(()) => why.into(),
            Err(source) => io_error(&self.mark, source),
        }
    }
}

fn present_addresses(members: &Members) -> Vec<String> {
    let members = members.iter().map(|(_, member)| member);
    let present = members.filter(|member| member.standing != Standing::Removed);
    present
        .map(|member| member.record.address.clone())
        .collect()
}

fn io_error(path: &Path, source: io::Error) -> MembersError {
    let path = path.to_owned();
    MembersError::Io { path, source }
}
