use std::sync::Arc;

use proptest::prelude::*;
use tessera_tenancy::encode_hex;

use super::read::{CUT, DAMAGED};
use super::*;
use crate::error::RowError;
use crate::tests::disk::TestDisk;

const NONCE: u64 = 7;
const START: JournalStart = JournalStart::new(NONCE);

fn record(value: &[u8]) -> Record {
    let mut record = Record::with_capacity(0);
    record.add(&[1; 16], &[value]);
    record
}

fn append(journal: &mut Journal, values: &[&[u8]]) -> Vec<u8> {
    for value in values {
        journal.append(record(value)).unwrap();
    }
    read_file(&journal.storage, &journal.path).unwrap().to_vec()
}

fn journal_in(folder: &Path) -> Journal {
    Journal::new(
        Storage::files(),
        folder.join("journal"),
        1 << 20,
        SECTOR_BYTES,
        START,
    )
}

fn values(file: &[u8], start: JournalStart) -> Result<Vec<Vec<u8>>, RowError> {
    let mut values = Vec::new();
    let contents = Contents::of(file, start);
    contents.check()?;
    contents.replay(|_, value| {
        values.push(value.to_vec());
        Ok(())
    })?;
    Ok(values)
}

#[test]
fn a_record_has_this_form() {
    let sealed = record(b"ab").seal(NONCE, 2);
    let key = "01".repeat(16);
    let golden = format!("0700000000000000 02000000 16000000 {key} 02000000 6162");
    let (checksum, rest) = sealed.split_at(CHECKSUM_LEN);
    assert_eq!(encode_hex(rest), golden.replace(' ', ""));
    assert_eq!(checksum, crc32fast::hash(rest).to_le_bytes());
}

#[test]
fn a_preallocated_journal_never_grows_and_a_cut_is_noticed() {
    let temp = tempfile::tempdir().unwrap();
    let mut journal = journal_in(temp.path());
    journal.preallocate();
    let first = append(&mut journal, &[b"one"]);
    let last = append(&mut journal, &[&[2; 100_000][..]; 10]);
    assert_eq!(first.len(), last.len());
    assert_eq!(values(&last, START).unwrap().len(), 11);
    assert_eq!(
        values(&first[..first.len() / 2], START.marked(true)),
        Err(CUT)
    );
}

#[test]
fn only_the_records_since_the_last_restart_are_replayed() {
    let temp = tempfile::tempdir().unwrap();
    let mut journal = journal_in(temp.path());
    let before = append(&mut journal, &[b"one", &[2; 5_000], b"three"]);
    let expected: [&[u8]; 3] = [b"one", &[2; 5_000], b"three"];
    assert_eq!(values(&before, START).unwrap(), expected);
    journal.release(START.anew());
    let after = append(&mut journal, &[b"four"]);
    assert_eq!(values(&after, START.anew()).unwrap(), [b"four"]);
    assert_eq!(after.len(), before.len(), "its blocks are used again");
}

#[test]
fn reading_the_file_leaves_no_large_buffer_with_the_allocator() {
    let temp = tempfile::tempdir().unwrap();
    let mut journal = journal_in(temp.path());
    let file = append(&mut journal, &[&vec![7; 100_000]]);
    let allocated = allocation_counter::measure(|| {
        assert_eq!(*read_file(&journal.storage, &journal.path).unwrap(), *file);
    });
    assert!(allocated.bytes_total < 10_000, "{allocated:?}");
}

#[test]
fn a_wrong_record_is_damage_unless_it_is_the_last_one() {
    let temp = tempfile::tempdir().unwrap();
    let file = append(&mut journal_in(temp.path()), &[b"first", b"other"]);
    let with_flipped = |value: &[u8]| {
        let mut file = file.clone();
        let at = file.windows(5).position(|found| found == value).unwrap();
        file[at] ^= 1;
        values(&file, START)
    };
    assert_eq!(with_flipped(b"first"), Err(DAMAGED));
    assert_eq!(with_flipped(b"other").unwrap(), [b"first"]);
}

#[test]
fn a_spoiled_physical_sector_takes_only_the_record_that_was_being_written_and_is_reported() {
    let temp = tempfile::tempdir().unwrap();
    let mut file = append(&mut journal_in(temp.path()), &[b"one", b"two", b"last"]);
    assert_eq!(Contents::of(&file, START).discarded_at, None);
    let at = file.windows(4).position(|found| found == b"last").unwrap() / 4096 * 4096;
    file[at..at + 4096].fill(0xa5);
    assert_eq!(values(&file, START.marked(true)).unwrap(), [b"one", b"two"]);
    assert_eq!(Contents::of(&file, START).discarded_at, Some(at));
}

#[test]
fn a_file_whose_end_was_cut_or_zeroed_is_damaged() {
    let temp = tempfile::tempdir().unwrap();
    let file = append(&mut journal_in(temp.path()), &[&b"value"[..]; 9]);
    for len in (0..=file.len() - SECTOR_BYTES).step_by(256) {
        let mut file = file.clone();
        assert_eq!(values(&file[..len], START.marked(true)), Err(CUT), "{len}");
        file[len..].fill(0);
        assert_eq!(values(&file, START.marked(true)), Err(CUT), "{len}");
    }
}

#[test]
fn a_power_failure_while_the_file_grows_is_no_damage() {
    let (disk, path) = (TestDisk::new(), Path::new("folder/journal"));
    let storage = |disk: &TestDisk| Storage::Other(Arc::new(disk.clone()));
    let mut journal = Journal::new(storage(&disk), path.into(), 1 << 20, SECTOR_BYTES, START);
    journal.mark().unwrap();
    disk.record(1);
    append(&mut journal, &[&[7; 5_000][..]; 12]);
    let after_failures = disk.recorded();
    assert!(after_failures.len() > 12);
    for disk in after_failures {
        values(
            &read_file(&storage(&disk), path).unwrap(),
            START.marked(true),
        )
        .unwrap();
    }
}

#[test]
fn a_start_has_this_form() {
    for (first, is_marked, golden) in [
        (0, false, "0700000000000000"),
        (2, false, "070000000000000002000000"),
        (0, true, "07000000000000000000000001"),
    ] {
        let start = JournalStart {
            first,
            is_marked,
            ..START
        };
        assert_eq!(encode_hex(&start.encode()), golden);
        assert_eq!(JournalStart::decode(&start.encode()), Some(start));
    }
}

#[test]
fn no_number_is_used_twice_with_one_nonce() {
    let temp = tempfile::tempdir().unwrap();
    let start = JournalStart {
        first: u32::MAX - 1,
        ..START
    };
    let mut journal = Journal::new(
        Storage::files(),
        temp.path().join("j"),
        1 << 20,
        SECTOR_BYTES,
        start,
    );
    let file = append(&mut journal, &[b"last"]);
    assert_eq!(values(&file, start).unwrap(), [b"last"]);
    assert!(!journal.has_room(&record(b"more")));
    journal.release(start.anew());
    assert!(journal.has_room(&record(b"more")));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_ring_keeps_each_record_until_it_is_released(
        block_bytes in prop_oneof![Just(BLOCK_BYTES_MIN), Just(SECTOR_BYTES)],
        capacity in 8_000..12_000usize,
        steps in proptest::collection::vec((0..3_000usize, 1..6_000usize), 1..60),
    ) {
        let storage = Storage::Other(Arc::new(TestDisk::new()));
        let mut journal = Journal::new(storage, "folder/journal".into(), capacity, block_bytes, START);
        let mut kept = VecDeque::new();
        for (fill, (len, released_bytes)) in (1..).zip(steps) {
            let value = vec![fill; len];
            while !journal.has_room(&record(&value)) {
                let (used, first) = (journal.used(), journal.number_after(released_bytes));
                kept.drain(..(first - journal.start().first) as usize);
                journal.release(JournalStart { first, ..START });
                prop_assert!(journal.used() <= used.saturating_sub(released_bytes));
            }
            let file = append(&mut journal, &[&value]);
            kept.push_back(value);
            prop_assert_eq!(&kept, &values(&file, journal.start().marked(true)).unwrap());
            prop_assert!(file.len() < capacity + 2 * block_bytes);
        }
    }

    #[test]
    fn no_rows_make_a_replay_panic(rows: Vec<u8>) {
        let sealed = Record([&[0; HEADER_LEN][..], &rows].concat()).seal(NONCE, 0);
        drop(values(&sealed, START));
    }
}
