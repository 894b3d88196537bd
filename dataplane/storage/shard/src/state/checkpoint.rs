//! Makes the commits of a state file durable.

use redb::{Database, Durability};

use crate::error::RowError;

/// Makes all earlier commits durable. A read transaction that begins right after this may stay open for long.
///
/// That takes two commits. After a durable commit, redb frees pages in a commit of its own that is not durable (redb 4.6,
/// `process_data_freed_pages_after_commit`). While somebody reads that one, no later commit frees a page: each small
/// command would leave about 30 KB behind, and the next checkpoint would write them all. The second commit has no
/// pages to free.
pub(super) fn make_durable(database: &Database) -> Result<(), RowError> {
    commit_durably(database)?;
    commit_durably(database)
}

fn commit_durably(database: &Database) -> Result<(), RowError> {
    let mut txn = database.begin_write().map_err(RowError::storage)?;
    txn.set_durability(Durability::Immediate)
        .map_err(RowError::storage)?;
    txn.set_quick_repair(true);
    txn.commit().map_err(RowError::storage)
}

#[cfg(test)]
mod tests {
    use redb::backends::InMemoryBackend;
    use redb::{Builder, ReadableDatabase as _};

    use super::*;
    use crate::state::rows::ROWS;

    fn change_one_row(database: &Database, times: u32) {
        for number in 0..times {
            let mut txn = database.begin_write().unwrap();
            txn.set_durability(Durability::None).unwrap();
            let mut rows = txn.open_table(ROWS).unwrap();
            rows.insert(&b"key"[..], &number.to_be_bytes()[..]).unwrap();
            drop(rows);
            txn.commit().unwrap();
        }
    }

    /// The pages in use after 300 changes, while the last of two checkpoints is read.
    fn pages_after(checkpoint: fn(&Database) -> Result<(), RowError>) -> u64 {
        let database = Builder::new().create_with_backend(InMemoryBackend::new());
        let database = database.unwrap();
        for _ in 0..2 {
            change_one_row(&database, 1);
            checkpoint(&database).unwrap();
        }
        let _reading = database.begin_read().unwrap();
        change_one_row(&database, 300);
        let txn = database.begin_write().unwrap();
        txn.stats().unwrap().allocated_pages()
    }

    #[test]
    fn reading_a_checkpoint_does_not_keep_the_pages_of_later_changes() {
        let (with_one_commit, with_two) = (pages_after(commit_durably), pages_after(make_durable));
        assert!(
            with_two + 300 < with_one_commit,
            "{with_two}, {with_one_commit}: is the second commit still needed?"
        );
    }
}
