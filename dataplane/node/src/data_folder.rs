//! Where a node has its stores and its configuration in its data folder.

use std::path::{Path, PathBuf};

/// The configuration. It is created when the stores are open for the first time.
pub(crate) const CONFIG_FILE: &str = "config.redb";

/// Where the shard engine has its files.
pub(crate) fn shards_folder(data_dir: &Path) -> PathBuf {
    data_dir.join("shards")
}
