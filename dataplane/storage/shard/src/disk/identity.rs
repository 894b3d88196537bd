//! The identity of a node: its ids and the incarnation counter, stored in a file.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use tessera_tenancy::{ClusterId, Incarnation, NodeId};

use crate::disk::folder::{create_folder, write_durably};

const IDENTITY_FILE: &str = "identity";
/// The first line of the file: its kind and version.
const FORM: &str = "tessera node identity 1";
const KIND: &str = "tessera node identity ";

/// Random bytes for a new identity: 8 for the node, 16 for the cluster.
pub const IDENTITY_RANDOM_LEN: usize = 24;

/// Why an identity was not created or read.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// A file cannot be used.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The node has an identity already, which is never overwritten.
    #[error("{} already exists", path.display())]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// The node has no identity: it was never initialized.
    #[error("{} is missing: initialize the node first", path.display())]
    Missing {
        /// The file.
        path: PathBuf,
    },
    /// The file is damaged, or was written by a newer version.
    #[error("{} is damaged, or was written by a newer version", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
    },
}

/// The ids of a node, and the number of this run of its process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeIdentity {
    /// The node.
    pub node: NodeId,
    /// Its cluster.
    pub cluster: ClusterId,
    /// Identifies this run of the process.
    pub incarnation: Incarnation,
}

impl NodeIdentity {
    /// Creates the identity of a node in a new cluster, with incarnation 1. Creates the folder if
    /// necessary.
    pub fn create(folder: &Path, random: [u8; IDENTITY_RANDOM_LEN]) -> Result<Self, IdentityError> {
        let path = folder.join(IDENTITY_FILE);
        create_folder(folder).map_err(|source| io_error(folder, source))?;
        if path
            .try_exists()
            .map_err(|source| io_error(&path, source))?
        {
            return Err(IdentityError::Exists { path });
        }
        let (mut node, mut cluster) = ([0; 8], [0; 16]);
        node.copy_from_slice(&random[..8]);
        cluster.copy_from_slice(&random[8..]);
        let identity = Self {
            node: NodeId(u64::from_le_bytes(node)),
            cluster: ClusterId::from_bytes(cluster),
            incarnation: Incarnation(1),
        };
        identity.write(&path)?;
        Ok(identity)
    }

    /// Reads the identity for a new run of the process. Its incarnation is one larger, and is
    /// stored before this returns.
    pub fn open(folder: &Path) -> Result<Self, IdentityError> {
        let path = folder.join(IDENTITY_FILE);
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(IdentityError::Missing { path });
            }
            Err(error) => return Err(io_error(&path, error)),
        };
        let read = std::str::from_utf8(&bytes).ok().and_then(Self::parse);
        let Some(mut identity) = read else {
            return Err(IdentityError::Damaged { path });
        };
        identity.incarnation = Incarnation(identity.incarnation.0 + 1);
        identity.write(&path)?;
        Ok(identity)
    }

    /// Whether the file is there, and is neither an identity nor one of a later form. It changes nothing.
    pub fn is_damaged(folder: &Path) -> bool {
        fs::read(folder.join(IDENTITY_FILE)).is_ok_and(|bytes| {
            let text = String::from_utf8_lossy(&bytes);
            let form = text.lines().next().and_then(|line| line.strip_prefix(KIND));
            let is_later = form.is_some_and(|form| form.parse::<u32>().is_ok_and(|form| form > 1));
            !is_later && Self::parse(&text).is_none()
        })
    }

    /// Replaces a damaged file.
    pub(crate) fn write_into(&self, folder: &Path) -> Result<(), IdentityError> {
        self.write(&folder.join(IDENTITY_FILE))
    }

    fn write(&self, path: &Path) -> Result<(), IdentityError> {
        let body = self.body();
        let text = format!("{body}check {:08x}\n", crc32fast::hash(body.as_bytes()));
        write_durably(path, text.as_bytes()).map_err(|source| io_error(path, source))
    }

    fn body(&self) -> String {
        let Self {
            node,
            cluster,
            incarnation,
        } = self;
        format!(
            "{FORM}\nnode {:016x}\ncluster {cluster}\nincarnation {incarnation}\n",
            node.0
        )
    }

    fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines();
        let mut value = |word: &str| lines.next()?.strip_prefix(word);
        value(FORM).filter(|rest| rest.is_empty())?;
        let identity = Self {
            node: NodeId(u64::from_str_radix(value("node ")?, 16).ok()?),
            cluster: value("cluster ")?.parse().ok()?,
            incarnation: Incarnation(value("incarnation ")?.parse().ok()?),
        };
        let check = u32::from_str_radix(value("check ")?, 16).ok()?;
        (crc32fast::hash(identity.body().as_bytes()) == check).then_some(identity)
    }
}

fn io_error(path: &Path, source: io::Error) -> IdentityError {
    IdentityError::Io {
        path: path.to_owned(),
        source,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_opening_increases_the_incarnation_of_the_node() {
        let temp = tempfile::tempdir().unwrap();
        let folder = temp.path().join("new");
        let made = NodeIdentity::create(&folder, [7; IDENTITY_RANDOM_LEN]).unwrap();
        assert_eq!(made.incarnation, Incarnation(1));
        for life in 2..5 {
            let opened = NodeIdentity::open(&folder).unwrap();
            assert_eq!(
                opened,
                NodeIdentity {
                    incarnation: Incarnation(life),
                    ..made
                }
            );
        }
    }

    #[test]
    fn an_identity_is_never_overwritten_and_opening_does_not_create_one() {
        let temp = tempfile::tempdir().unwrap();
        assert!(matches!(
            NodeIdentity::open(temp.path()),
            Err(IdentityError::Missing { .. })
        ));
        NodeIdentity::create(temp.path(), [1; IDENTITY_RANDOM_LEN]).unwrap();
        let again = NodeIdentity::create(temp.path(), [2; IDENTITY_RANDOM_LEN]);
        assert!(matches!(again, Err(IdentityError::Exists { .. })));
    }

    #[test]
    fn any_changed_byte_is_detected() {
        let temp = tempfile::tempdir().unwrap();
        NodeIdentity::create(temp.path(), [1; IDENTITY_RANDOM_LEN]).unwrap();
        let path = temp.path().join(IDENTITY_FILE);
        let whole = fs::read(&path).unwrap();
        // The last byte is the line feed.
        for at in 0..whole.len() - 1 {
            let mut changed = whole.clone();
            changed[at] ^= 1;
            fs::write(&path, changed).unwrap();
            let opened = NodeIdentity::open(temp.path());
            assert!(
                matches!(opened, Err(IdentityError::Damaged { .. })),
                "byte {at}"
            );
        }
    }

    #[test]
    fn different_random_bytes_make_different_nodes_and_clusters() {
        let temp = tempfile::tempdir().unwrap();
        let a = NodeIdentity::create(&temp.path().join("a"), [1; IDENTITY_RANDOM_LEN]).unwrap();
        let b = NodeIdentity::create(&temp.path().join("b"), [2; IDENTITY_RANDOM_LEN]).unwrap();
        assert!(a.node != b.node && a.cluster != b.cluster);
    }
}
