//! What a node has on its disk because it belongs to a cluster.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::{Incarnation, NodeId};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::files::replace;
use crate::join::Admission;
use crate::key::{ClusterKey, KeyError};
use crate::keys::ClusterKeys;
use crate::life::Life;
use crate::members::{Member, MemberChange, MembersError, MembersFile};
use crate::tls::{TlsConfigs, expected_name};

/// A start is delayed by this much if the former address drops packets.
const ORIGINAL_ANSWERS_WITHIN: Duration = Duration::from_secs(2);

/// Why these files cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// A file cannot be read or written.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The file holds no key.
    #[error("{}: {source}", path.display())]
    Key {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: KeyError,
    },
}

/// The files of a member, in the data folder of its node.
#[derive(Debug, Clone)]
pub struct MemberFolder {
    key: PathBuf,
    members: PathBuf,
}

impl MemberFolder {
    /// The files in this data folder.
    pub fn new(data_dir: &Path) -> Self {
        Self {
            key: data_dir.join("cluster.key"),
            members: data_dir.join("members"),
        }
    }

    /// The file for [`Membership::start`](crate::Membership::start).
    pub fn members(&self) -> &Path {
        &self.members
    }

    /// The members, as they were stored last.
    pub fn stored_members(&self) -> Result<Vec<(NodeId, Member)>, MembersError> {
        MembersFile::new(self.members.clone()).read()
    }

    /// The life of a new run of this folder's node. `start` is a random number.
    pub fn next_life(
        &self,
        node: NodeId,
        incarnation: Incarnation,
        start: u64,
    ) -> Result<Life, MembersError> {
        let former = self
            .stored_members()?
            .into_iter()
            .find(|(one, _)| *one == node);
        let former = former.map_or(0, |(_, own)| own.record.life.disk_version);
        Ok(Life {
            disk_version: incarnation.0.max(former.saturating_add(1)),
            start,
        })
    }

    /// The former address of this folder's node, if a process there proves to be that node. Then this folder is a copy.
    pub async fn running_original(&self, node: NodeId) -> Option<String> {
        let members = MembersFile::new(self.members.clone())
            .read_even_if_outdated()
            .ok()?;
        let (_, own) = members.into_iter().find(|(one, _)| *one == node)?;
        let tls = TlsConfigs::new(self.keys().ok()??, node).ok()?;
        let (address, name) = (own.record.address, expected_name(node).ok()?);
        let handshake = async {
            let stream = TcpStream::connect(&address).await?;
            TlsConnector::from(Arc::clone(&tls.client))
                .connect(name, stream)
                .await
        };
        timeout(ORIGINAL_ANSWERS_WITHIN, handshake)
            .await
            .ok()?
            .ok()?;
        Some(address)
    }

    /// Where the members are reached that have not been removed. A restored or damaged list still tells that, for its repair.
    pub fn addresses(&self) -> Result<Vec<String>, MembersError> {
        MembersFile::new(self.members.clone()).addresses()
    }

    /// Removes the lost members for ever. Returns them, also those that were removed earlier. The
    /// node must be stopped.
    pub fn remove_lost(
        &self,
        is_lost: impl Fn(NodeId) -> bool,
    ) -> Result<Vec<NodeId>, MembersError> {
        let file = MembersFile::new(self.members.clone());
        let mut members = file.read()?;
        let mut removed = Vec::new();
        for (node, member) in members.iter_mut().filter(|(node, _)| is_lost(*node)) {
            member.standing = member.standing.after(MemberChange::Remove);
            removed.push(*node);
        }
        if !removed.is_empty() {
            file.write(&members)?;
        }
        Ok(removed)
    }

    /// The keys of the cluster. `None`: the node has always been alone.
    pub fn keys(&self) -> Result<Option<ClusterKeys>, FolderError> {
        match std::fs::read_to_string(&self.key) {
            Ok(text) => {
                let key = ClusterKeys::from_pem(&text);
                key.map(Some).map_err(|source| self.key_error(source))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(io_error(&self.key, error)),
        }
    }

    /// The keys of the cluster. A node that has none makes one: it becomes the first member.
    pub fn keys_or_new(&self) -> Result<ClusterKeys, FolderError> {
        if let Some(keys) = self.keys()? {
            return Ok(keys);
        }
        let key = ClusterKey::generate().map_err(|source| self.key_error(source))?;
        let keys = Arc::new(key).into();
        self.write_keys(&keys)?;
        Ok(keys)
    }

    /// Stores what a member has told this node. If the process ends half way, the node joins again.
    pub fn store(&self, admission: &Admission) -> Result<(), FolderError> {
        if let Some(data_dir) = self.key.parent() {
            std::fs::create_dir_all(data_dir).map_err(|error| io_error(data_dir, error))?;
        }
        let members = replace(&self.members, &admission.members);
        members.map_err(|error| io_error(&self.members, error))?;
        self.write_keys(&admission.keys)
    }

    /// Removes what a node has left that began to join and never became a member.
    pub fn clear(&self) -> Result<(), FolderError> {
        for file in [&self.key, &self.members] {
            match std::fs::remove_file(file) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(io_error(file, error));
                }
                Ok(()) | Err(_) => {}
            }
        }
        Ok(())
    }

    /// Replaces the keys.
    pub fn write_keys(&self, keys: &ClusterKeys) -> Result<(), FolderError> {
        let written = replace(&self.key, keys.to_pem().as_bytes());
        written.map_err(|error| io_error(&self.key, error))
    }

    fn key_error(&self, source: KeyError) -> FolderError {
        let path = self.key.clone();
        FolderError::Key { path, source }
    }
}

fn io_error(path: &Path, source: io::Error) -> FolderError {
    let path = path.to_owned();
    FolderError::Io { path, source }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_node_makes_one_key_and_only_it_can_read_it() {
        let data_dir = tempfile::tempdir().unwrap();
        let folder = MemberFolder::new(data_dir.path());
        assert!(folder.keys().unwrap().is_none());
        let key = folder.keys_or_new().unwrap();
        assert_eq!(folder.keys_or_new().unwrap().to_pem(), key.to_pem());
        let file = data_dir.path().join("cluster.key");
        let mode = std::fs::metadata(&file).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        std::fs::write(&file, "no key").unwrap();
        let error = folder.keys_or_new().unwrap_err().to_string();
        assert!(error.contains("cluster.key"), "{error}");
    }
}
