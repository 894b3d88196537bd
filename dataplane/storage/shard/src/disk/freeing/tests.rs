use std::cell::RefCell;
use std::io::Read as _;
use std::rc::Rc;

use redb::{
    Builder, CompactionMode, Database, ReadableDatabase as _, ReadableTableMetadata as _,
    StorageBackend as _, TableDefinition,
};

use super::*;
use crate::disk::guarded::GuardedDatabase;
use crate::disk::reserve::{Reserve, ReservedFile};
use crate::disk::writeback::at_each_pause;
use crate::disk::{STAT_BLOCK_BYTES, Storage, open_real};

const MIB: usize = 1024 * 1024;
const QUIET: TableDefinition<'_, u32, &[u8]> = TableDefinition::new("quiet");
const DELETED: TableDefinition<'_, u32, &[u8]> = TableDefinition::new("deleted");
/// A file system needs some blocks of its own for a file.
const SLACK_BYTES: u64 = 64 * 1024;

fn used(file: &File) -> u64 {
    file.metadata().unwrap().blocks() * STAT_BLOCK_BYTES
}

/// The space that a file uses at each pause of this thread, and whenever the test looks.
struct Sizes(Rc<File>, Rc<RefCell<Vec<u64>>>);

impl Sizes {
    fn of(path: &Path) -> Self {
        let file = Rc::new(File::open(path).unwrap());
        let sizes = Rc::new(RefCell::new(vec![used(&file)]));
        let watcher = Self(Rc::clone(&file), Rc::clone(&sizes));
        at_each_pause(move || watcher.look());
        Self(file, sizes)
    }

    fn look(&self) {
        self.1.borrow_mut().push(used(&self.0));
    }

    /// The last hole and the rest behind it are freed without a pause in between.
    fn assert_freed_in_steps(&self, at_least: usize) {
        let sizes = self.1.borrow();
        let freed = sizes.windows(2).map(|pair| pair[0].saturating_sub(pair[1]));
        assert!(freed.clone().sum::<u64>() >= at_least as u64, "{sizes:?}");
        assert!(freed.max() <= Some(STEP_BYTES + SLACK_BYTES), "{sizes:?}");
    }
}

/// A state file with ten rows of one tenant, and 24 MiB of another.
fn state_file(path: &Path) -> GuardedDatabase {
    let writeback = Writeback::InSteps(PauseBudget::default());
    let opened = Storage::files().open_database(path, &Builder::new(), writeback);
    let database = opened.unwrap();
    for (table, rows) in [(QUIET, 10), (DELETED, 384)] {
        let txn = database.begin_write().unwrap();
        let mut table = txn.open_table(table).unwrap();
        for key in 0..rows {
            table.insert(key, vec![7; 65_000].as_slice()).unwrap();
        }
        drop(table);
        txn.commit().unwrap();
    }
    database
}

fn large_file(path: &Path) {
    let file = Storage::files().open_file(path).unwrap();
    file.write(0, &vec![7; 9 * MIB]).unwrap();
    file.sync().unwrap();
}

#[test]
fn no_call_frees_more_than_a_step_of_a_state_file() {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("state");
    let writeback = Writeback::InSteps(PauseBudget::default());
    let file = ReservedFile::new(open_real(&path).unwrap(), Reserve::default(), writeback).unwrap();
    file.write(0, &vec![7; 14 * MIB]).unwrap();
    let sizes = Sizes::of(&path);
    file.set_len(MIB as u64).unwrap();
    sizes.look();
    assert_eq!(fs::read(&path).unwrap().pop(), Some(7));
    sizes.assert_freed_in_steps(12 * MIB);
}

#[test]
fn a_state_file_is_whole_after_a_kill_between_two_holes() {
    let temp = tempfile::tempdir().unwrap();
    let (path, copy) = (temp.path().join("state"), temp.path().join("copy"));
    let mut database = state_file(&path);
    let txn = database.begin_write().unwrap();
    txn.delete_table(DELETED).unwrap();
    txn.commit().unwrap();
    let kills = Rc::new(RefCell::new(0));
    let counted = Rc::clone(&kills);
    at_each_pause(move || {
        fs::copy(&path, &copy).unwrap();
        let mut restarted = Database::open(&copy).unwrap();
        restarted.check_integrity().unwrap();
        let txn = restarted.begin_read().unwrap();
        assert_eq!(txn.open_table(QUIET).unwrap().len().unwrap(), 10);
        *counted.borrow_mut() += 1;
    });
    // Other commits shorten the file too, but only if no page of theirs happens to be near its end.
    database.compact(CompactionMode::Balanced).unwrap();
    assert!(*kills.borrow() >= 4, "{kills:?}");
}

#[test]
fn a_snapshot_file_is_synced_and_emptied_in_steps() {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("snapshot");
    let file = Storage::files().open_file(&path).unwrap();
    let sizes = Sizes::of(&path);
    for part in 0..18 {
        file.write(part * MIB as u64 / 2, &vec![7; MIB / 2])
            .unwrap();
    }
    assert!(sizes.1.borrow().len() > 9, "one sync for each mebibyte");
    file.set_len(0).unwrap();
    sizes.look();
    sizes.assert_freed_in_steps(8 * MIB);
}

#[test]
fn a_removed_file_is_freed_in_steps() {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("snapshot");
    large_file(&path);
    let (sizes, file) = (Sizes::of(&path), File::options().write(true).open(&path));
    fs::remove_file(&path).unwrap();
    free_removed(file.unwrap());
    sizes.assert_freed_in_steps(7 * MIB);
}

#[tokio::test]
async fn removing_leaves_the_blocks_to_another_thread() {
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("snapshot");
    large_file(&path);
    let file = File::open(&path).unwrap();
    at_each_pause(|| panic!("the caller has to wait"));
    Storage::files().remove(&path).unwrap();
    assert!(!path.exists());
    crate::tests::cluster::until(|| (used(&file) <= STEP_BYTES).then_some(())).await;
}

#[test]
fn a_removed_file_keeps_its_bytes_for_a_reader_and_for_a_hard_link() {
    let temp = tempfile::tempdir().unwrap();
    let (path, link) = (temp.path().join("backup"), temp.path().join("link"));
    let readers: [&dyn Fn() -> File; 2] = [&|| open_intact(&path).unwrap(), &|| {
        fs::hard_link(&path, &link).unwrap();
        File::open(&link).unwrap()
    }];
    for open in readers {
        large_file(&path);
        let (mut reader, file) = (open(), File::options().write(true).open(&path));
        fs::remove_file(&path).unwrap();
        free_removed(file.unwrap());
        let mut bytes = Vec::new();
        reader.read_to_end(&mut bytes).unwrap();
        assert!(bytes == vec![7; 9 * MIB]);
    }
}
