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

const UNDECIDED: &str = "repair.new";
const DECIDED: &str = "repair";
const SUCCESSOR: &str = "successor";
const SET_ASIDE: &str = "set-aside";
/// What goes without a replacement. Usage that is not reported yet stays.
const FORMER_DATA: [&str; 3] = ["shards", "config.redb", "members.outdated"];
/// A disk that needs more repairs is failing, and further copies would only fill it.
const SET_ASIDE_MAX: usize = 3;

/// The former data folders that nobody has deleted.
pub(crate) fn count_set_aside(data_dir: &Path) -> usize {
    fs::read_dir(data_dir.join(SET_ASIDE)).map_or(0, Iterator::count)
}

pub(crate) fn may_set_aside(data_dir: &Path) -> bool {
    count_set_aside(data_dir) < SET_ASIDE_MAX
}

pub(super) fn check_room(data_dir: &Path) -> Result<(), Obstacle> {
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
    let folder = next_folder(data_dir)?;
    move_if_there(&former, &folder)?;
    tracing::warn!(folder = %folder.display(), "the former data of this node is kept here, until you delete it");
    Ok(())
}

/// Moves a damaged file that the node can do without. It counts as a repair, so a failing disk causes no endless restarts.
pub(crate) fn set_file_aside(data_dir: &Path, name: &str) -> io::Result<PathBuf> {
    check_room(data_dir).map_err(io::Error::other)?;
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
