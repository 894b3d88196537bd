//! Exchanges a member's files for those of a new member, and keeps the former ones.
//!
//! ```text
//! repair.new/successor ─ rename ─> repair/successor      the decision
//! former files ─> repair, successor's files ─> data folder, repair ─> set-aside/N      at the next start, repeated after a crash
//! ```

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use tessera_cluster::{Admission, MemberFolder};

use super::predecessor::note_predecessors;
use super::redundancy::Obstacle;
use crate::cluster::create_identity;
use crate::data_folder::CONFIG_FILE;

const UNDECIDED: &str = "repair.new";
const DECIDED: &str = "repair";
const SUCCESSOR: &str = "successor";
const SET_ASIDE: &str = "set-aside";
/// The configuration of the former member, until the stores of the new one are open. Under its own name, it would say that they were.
const INHERITED_CONFIG: &str = "config.inherited";
/// Exists if the disk was restored.
const OUTDATED_MARK: &str = "members.outdated";
/// What the successor does not bring along. Usage that is not reported yet stays.
const FORMER_DATA: [&str; 3] = ["shards", CONFIG_FILE, OUTDATED_MARK];
/// A disk that needs more repairs is failing, and further copies would only fill it.
const SET_ASIDE_MAX: usize = 3;

/// The former data folders that nobody has deleted.
pub(crate) fn count_set_aside(data_dir: &Path) -> usize {
    fs::read_dir(data_dir.join(SET_ASIDE)).map_or(0, Iterator::count)
}

pub(crate) fn may_set_aside(data_dir: &Path) -> bool {
    count_set_aside(data_dir) < SET_ASIDE_MAX
}

pub(super) fn check_count(data_dir: &Path) -> Result<(), Obstacle> {
    if may_set_aside(data_dir) {
        return Ok(());
    }
    let folder = data_dir.join(SET_ASIDE);
    Err(Obstacle::Files(format!(
        "{} has the data of {SET_ASIDE_MAX} repairs already. Check the disk, and empty that folder",
        folder.display()
    )))
}

/// Decides that the next start is that of a new member.
pub(super) fn begin(data_dir: &Path, admission: &Admission, address: &str) -> Result<(), Obstacle> {
    let undecided = data_dir.join(UNDECIDED);
    let successor = undecided.join(SUCCESSOR);
    if undecided.exists() {
        fs::remove_dir_all(&undecided).map_err(Obstacle::files)?;
    }
    MemberFolder::new(&successor)
        .store(admission)
        .map_err(Obstacle::files)?;
    note_predecessors(&successor, address).map_err(Obstacle::files)?;
    create_identity(&successor, Some(admission.cluster)).map_err(Obstacle::files)?;
    move_if_there(&undecided, &data_dir.join(DECIDED)).map_err(Obstacle::files)
}

/// Call it at each start, before any file is opened.
pub(crate) fn finish_setting_aside(data_dir: &Path) -> io::Result<()> {
    let former = data_dir.join(DECIDED);
    if !former.is_dir() {
        return Ok(());
    }
    for name in FORMER_DATA {
        move_if_there(&data_dir.join(name), &former.join(name))?;
    }
    let successor = former.join(SUCCESSOR);
    if successor.try_exists()? {
        for file in fs::read_dir(&successor)?.collect::<io::Result<Vec<_>>>()? {
            let name = file.file_name();
            move_if_there(&data_dir.join(&name), &former.join(&name))?;
            move_if_there(&file.path(), &data_dir.join(name))?;
        }
        fs::remove_dir(successor)?;
    }
    if let Err(error) = inherit_config(&former, data_dir) {
        tracing::warn!(%error, "{CONFIG_FILE} was not copied, so the node fetches its configuration again");
    }
    let folder = next_folder(data_dir)?;
    move_if_there(&former, &folder)?;
    tracing::warn!(folder = %folder.display(), "the former data of this node is kept here, until you delete it. `tessera cluster recover` makes a copy of it readable");
    Ok(())
}

/// Lets the new member serve without a control plane. It gets a copy, because the former data cannot be read without one.
fn inherit_config(former: &Path, data_dir: &Path) -> io::Result<()> {
    let config = former.join(CONFIG_FILE);
    // That of a restored disk may lack revocations that this node has confirmed.
    if former.join(OUTDATED_MARK).try_exists()? || !config.try_exists()? {
        return Ok(());
    }
    let unfinished = data_dir.join(INHERITED_CONFIG).with_extension("copying");
    fs::copy(config, &unfinished)
        .and_then(|_| File::open(&unfinished)?.sync_all())
        .inspect_err(|_| drop(fs::remove_file(&unfinished)))?;
    move_if_there(&unfinished, &data_dir.join(INHERITED_CONFIG))
}

/// Call it when the stores are open, before the configuration is.
pub(crate) fn take_inherited_config(data_dir: &Path) -> io::Result<()> {
    move_if_there(
        &data_dir.join(INHERITED_CONFIG),
        &data_dir.join(CONFIG_FILE),
    )
}

/// Moves a damaged file that the node can do without. It counts as a repair, so a failing disk causes no endless restarts.
pub(crate) fn set_file_aside(data_dir: &Path, name: &str) -> io::Result<PathBuf> {
    check_count(data_dir).map_err(io::Error::other)?;
    let folder = next_folder(data_dir)?;
    fs::create_dir(&folder)?;
    move_if_there(&data_dir.join(name), &folder.join(name))?;
    Ok(folder)
}

/// A path in `set-aside` that does not exist yet.
fn next_folder(data_dir: &Path) -> io::Result<PathBuf> {
    let all = data_dir.join(SET_ASIDE);
    fs::create_dir_all(&all)?;
    let mut folders =
        (1..=count_set_aside(data_dir) + 1).map(|number| all.join(number.to_string()));
    Ok(folders
        .find(|folder| !folder.exists())
        .ok_or(io::ErrorKind::AlreadyExists)?)
}

/// Durable when this returns.
fn move_if_there(from: &Path, to: &Path) -> io::Result<()> {
    if !from.try_exists()? {
        return Ok(());
    }
    fs::rename(from, to)?;
    let mut folders = to.parent().into_iter().chain(from.parent());
    folders.try_for_each(|folder| File::open(folder)?.sync_all())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_new_member_inherits_the_configuration_unless_the_disk_was_restored() {
        for is_restored in [false, true] {
            let data_dir = tempfile::tempdir().unwrap();
            let path = |name| data_dir.path().join(name);
            fs::create_dir(path("repair")).unwrap();
            fs::write(path("config.redb"), "logins").unwrap();
            if is_restored {
                fs::write(path("members.outdated"), "").unwrap();
            }
            finish_setting_aside(data_dir.path()).unwrap();
            take_inherited_config(data_dir.path()).unwrap();
            assert_eq!(path("config.redb").exists(), !is_restored);
            assert!(path("set-aside/1/config.redb").exists());
        }
    }

    #[test]
    fn the_exchange_is_finished_after_a_crash_at_any_step() {
        let steps = [
            ("shards", "repair/shards"),
            ("identity", "repair/identity"),
            ("repair/successor/identity", "identity"),
        ];
        for done in 0..=steps.len() {
            let data_dir = tempfile::tempdir().unwrap();
            let path = |name| data_dir.path().join(name);
            fs::create_dir_all(path("repair/successor")).unwrap();
            fs::create_dir_all(path("set-aside/1")).unwrap();
            for ((name, _), text) in steps.into_iter().zip(["rows", "former", "new"]) {
                fs::write(path(name), text).unwrap();
            }
            for (from, to) in &steps[..done] {
                fs::rename(path(from), path(to)).unwrap();
            }
            finish_setting_aside(data_dir.path()).unwrap();
            let texts = ["set-aside/2/shards", "set-aside/2/identity", "identity"]
                .map(|name| fs::read_to_string(path(name)).unwrap());
            assert_eq!(texts, ["rows", "former", "new"]);
            assert!(!path("shards").exists() && !path("repair").exists());
        }
    }
}
