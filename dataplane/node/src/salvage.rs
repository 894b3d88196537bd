//! Lets a node without other copies go on with what is left of its damaged files.

use std::path::Path;

use tessera_cluster::MemberFolder;
use tessera_shard::{NodeIdentity, OpenError, SalvagedJournal, StateSalvage};

use crate::data_folder::shards_folder;

/// Writes the file of a stopped node again that names the format of its data. `false`: it was intact.
pub fn salvage_format(data_dir: &Path) -> Result<bool, OpenError> {
    tessera_shard::salvage_format(&shards_folder(data_dir))
}

/// Writes the identity of a stopped node again. `false`: it was intact.
pub fn salvage_identity(data_dir: &Path) -> Result<bool, OpenError> {
    let is_damaged = NodeIdentity::is_damaged(data_dir);
    if is_damaged {
        tessera_shard::salvage_identity(data_dir, &shards_folder(data_dir))?;
    }
    Ok(is_damaged)
}

/// Gives up the damaged part of a stopped node's journal. `None`: the journal is whole.
pub fn salvage_journal(data_dir: &Path) -> Result<Option<SalvagedJournal>, OpenError> {
    tessera_shard::salvage_journal(&shards_folder(data_dir))
}

/// Reads all rows of a stopped node.
pub fn examine_rows(data_dir: &Path) -> Result<StateSalvage, OpenError> {
    StateSalvage::examine(&shards_folder(data_dir))
}

/// Whether the cluster of a stopped node has further members. They would remove a tenant's data together with it.
pub fn has_other_members(data_dir: &Path) -> bool {
    MemberFolder::new(data_dir)
        .addresses()
        .is_ok_and(|members| members.len() > 1)
}
