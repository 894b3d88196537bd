//! Where a node has its stores and its configuration in its data folder, and who may read them.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

const PRIVATE: u32 = 0o700;
const OF_OTHERS: u32 = 0o007;
const STICKY: u32 = 0o1000;

/// The configuration. It is created when the stores are open for the first time.
pub(crate) const CONFIG_FILE: &str = "config.redb";

/// Where the shard engine has its files.
pub(crate) fn shards_folder(data_dir: &Path) -> PathBuf {
    data_dir.join("shards")
}

/// Creates a folder that only this user can enter, whatever the umask. One that exists is closed too, if all users can enter it.
pub(crate) fn make_private(folder: &Path) -> io::Result<()> {
    let Ok(found) = fs::metadata(folder) else {
        return create(&std::path::absolute(folder)?);
    };
    let mode = found.permissions().mode();
    // A sticky folder, such as /tmp, is there to be shared.
    if found.is_dir() && mode & OF_OTHERS != 0 && mode & STICKY == 0 {
        // The root of a volume may belong to another user, who has then chosen who gets in.
        if let Err(error) = fs::set_permissions(folder, Permissions::from_mode(PRIVATE)) {
            tracing::info!(%error, folder = %folder.display(), "the data folder stays open to other users");
        }
    }
    Ok(())
}

fn create(folder: &Path) -> io::Result<()> {
    let missing = folder.ancestors().take_while(|one| !one.exists()).count();
    fs::create_dir_all(folder.parent().unwrap_or(folder))?;
    DirBuilder::new()
        .recursive(true)
        .mode(PRIVATE)
        .create(folder)?;
    // Otherwise a crash could take the new names, and all that is below them.
    let mut parents = folder.ancestors().skip(1).take(missing);
    parents.try_for_each(|parent| File::open(parent)?.sync_all())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_that_all_users_can_enter_is_closed_unless_it_is_a_shared_one() {
        let temp = tempfile::tempdir().unwrap();
        let folder = temp.path().join("new/data");
        let mode = || fs::metadata(&folder).unwrap().permissions().mode() & 0o1777;
        make_private(&folder).unwrap();
        assert_eq!(mode(), 0o700);
        for (before, after) in [(0o755, 0o700), (0o750, 0o750), (0o1777, 0o1777)] {
            fs::set_permissions(&folder, Permissions::from_mode(before)).unwrap();
            make_private(&folder).unwrap();
            assert_eq!(mode(), after);
        }
    }
}
