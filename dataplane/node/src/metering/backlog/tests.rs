use tempfile::TempDir;

use super::*;
use crate::metering::batch::tests::{SOURCE, published};

const LATER_SOURCE: MeterSourceId = MeterSourceId::from_bytes([0xcc; 16]);

fn open(data: &TempDir, source: MeterSourceId) -> Backlog {
    Backlog::open(data.path().join("usage"), source).unwrap()
}

/// Takes all closed batches: the source, number, start and messages of each report.
fn drain(backlog: &mut Backlog) -> Vec<(MeterSourceId, u64, u64, u64)> {
    let mut sent = Vec::new();
    while let Some((position, reports)) = backlog.oldest().unwrap() {
        sent.extend(reports.into_iter().map(|report| {
            let messages = report.tenants.iter().map(|of| of.meters.messages_in).sum();
            (report.source, report.number, report.start, messages)
        }));
        backlog.remove(position);
    }
    sent
}

fn lost(backlog: &Backlog) -> u64 {
    backlog.figures.lost.load(Ordering::Relaxed)
}

#[test]
fn without_usage_there_is_no_file_and_no_report() {
    let data = TempDir::new().unwrap();
    let mut backlog = open(&data, SOURCE);
    backlog.add(300, Vec::new(), true).unwrap();
    backlog.close();
    assert_eq!(drain(&mut backlog), []);
    assert!(!backlog.folder.exists());
}

#[test]
fn the_next_process_sends_what_was_added_under_its_first_numbers() {
    let data = TempDir::new().unwrap();
    let mut killed = open(&data, SOURCE);
    for (start, messages) in [(300, 1), (300, 2), (600, 4)] {
        killed
            .add(start, vec![published(1, messages)], true)
            .unwrap();
    }
    assert_eq!(killed.figures.waiting.load(Ordering::Relaxed), 1);
    let mut next = open(&data, LATER_SOURCE);
    next.add(600, vec![published(1, 8)], true).unwrap();
    assert_eq!(drain(&mut next), [(SOURCE, 1, 300, 3), (SOURCE, 2, 600, 4)]);
    next.close();
    next.add(600, vec![published(1, 16)], true).unwrap();
    next.close();
    assert_eq!(
        drain(&mut next),
        [(LATER_SOURCE, 1, 600, 8), (LATER_SOURCE, 2, 600, 16)]
    );
    assert_eq!(fs::read_dir(&next.folder).unwrap().count(), 0);
    assert_eq!(lost(&next), 0);
}

#[test]
fn a_damaged_batch_does_not_hold_up_the_next() {
    let data = TempDir::new().unwrap();
    let mut backlog = open(&data, SOURCE);
    for start in [300, 600, 900] {
        backlog.add(start, vec![published(1, 1)], true).unwrap();
    }
    backlog.close();
    fs::write(backlog.file(0), "damaged").unwrap();
    fs::remove_file(backlog.file(1)).unwrap();
    assert_eq!(drain(&mut backlog), [(SOURCE, 3, 900, 1)]);
    assert_eq!(lost(&backlog), 2);
}

#[test]
fn usage_that_cannot_be_written_is_merged_in_memory_and_sent() {
    let data = TempDir::new().unwrap();
    let mut backlog = open(&data, SOURCE);
    fs::create_dir_all(backlog.folder.join(INCOMPLETE)).unwrap();
    for start in [300, 600, 900] {
        backlog.add(start, vec![published(1, 1)], true).unwrap_err();
        backlog.close();
    }
    assert_eq!(drain(&mut backlog), [(SOURCE, 1, 300, 1)]);
    fs::remove_dir(backlog.folder.join(INCOMPLETE)).unwrap();
    backlog.add(1_200, Vec::new(), true).unwrap();
    assert_eq!(drain(&mut open(&data, LATER_SOURCE)), [(SOURCE, 2, 600, 2)]);
}

#[test]
fn a_full_disk_gets_no_further_files() {
    let data = TempDir::new().unwrap();
    let mut backlog = open(&data, SOURCE);
    for start in [300, 600, 900] {
        backlog.add(start, vec![published(1, 1)], false).unwrap();
    }
    assert_eq!(drain(&mut open(&data, LATER_SOURCE)), [(SOURCE, 1, 300, 3)]);
}

#[test]
fn the_oldest_batches_give_way_after_30_days_or_at_the_bound_of_bytes() {
    let data = TempDir::new().unwrap();
    let windows = 30 * 24 * 60 * 60 / MeterReport::WINDOW_SECONDS;
    for (batches, bytes) in [(windows, 1), (4, BYTES_MAX / 4)] {
        let mut backlog = open(&data, SOURCE);
        backlog.closed.extend((0..batches).map(|position| Closed {
            position,
            bytes,
            unsaved: None,
        }));
        backlog.open_position = batches;
        backlog.keep_bounds();
        assert_eq!(lost(&backlog), 0);
        backlog.add(300, vec![published(1, 1)], true).unwrap();
        backlog.close();
        assert_eq!((lost(&backlog), backlog.closed[0].position), (1, 1));
        // The sender was still trying the batch that gave way.
        backlog.remove(0);
        assert_eq!(backlog.closed.len() as u64, batches);
        fs::remove_dir_all(&backlog.folder).unwrap();
    }
}

#[test]
fn a_full_disk_keeps_days_apart() {
    let data = TempDir::new().unwrap();
    let mut backlog = open(&data, SOURCE);
    backlog.add(86_100, vec![published(1, 1)], false).unwrap();
    backlog.add(86_400, vec![published(1, 2)], false).unwrap();
    backlog.close();
    let days = [(SOURCE, 1, 86_100, 1), (SOURCE, 2, 86_400, 2)];
    assert_eq!(drain(&mut backlog), days);
}
