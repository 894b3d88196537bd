mod removal;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{OnceLock, Weak};
use std::time::Duration;

use bytes::Bytes;
use tessera_tenancy::encode_hex;

use super::*;
use crate::error::fence::Fence;
use crate::log::raft_types::{Membership, StoredMembership, log_id};
use crate::machine::{ApplyContext, Rows as _, RowsMut, StateMachine};
use crate::runtime::workers::Workers;
use crate::state::snapshot_file::SnapshotRecords;
use crate::state::{CheckpointPolicy, Stripe};
use crate::tests::kit::Counters;

fn snapshot_meta() -> SnapshotMeta {
    let members = Membership::new_with_defaults(vec![BTreeSet::from([5])], [6]);
    SnapshotMeta {
        last_log_id: Some(log_id(3, 6)),
        last_membership: StoredMembership::new(Some(log_id(1, 2)), members),
    }
}

#[test]
fn the_mark_has_the_released_bytes() {
    let mark = InstallMark {
        meta: snapshot_meta(),
        len: 7,
        check: 8,
    };
    let bytes = mark.encode().unwrap();
    let released = "0700000000000000 08000000 010306 010102 010105 020506 00";
    assert_eq!(encode_hex(&bytes), released.replace(' ', ""));
    let read = InstallMark::decode(&bytes).unwrap();
    assert_eq!((read.meta, read.len, read.check), (mark.meta, 7, 8));
}

fn extent(shard: u64, epoch: u64, start: &[u8], end: Option<&[u8]>) -> Extent {
    Extent {
        shard: ShardId::from_u64(shard),
        range: Arc::new(KeyRange::new(start, end)),
        epoch,
    }
}

fn open(folder: &Path) -> Stripe {
    let policy = CheckpointPolicy {
        interval: Duration::from_secs(3_600),
        bytes: 1 << 20,
        node_log_bytes: Arc::default(),
    };
    let (storage, path) = (Storage::files(), folder.join("state"));
    let (workers, fence) = (Workers::Threads, Fence::new());
    let opened = Stripe::open(
        &storage,
        &path,
        1 << 20,
        policy,
        workers,
        fence,
        Arc::default(),
    );
    opened.unwrap()
}

fn load(stripe: &Stripe, extent: &Extent) -> Arc<Group> {
    let machine = Arc::new(Counters::default());
    stripe.add_group(extent.clone(), machine).unwrap()
}

fn put(file: &StateFile, extent: &Extent, key: &[u8]) {
    let meta = GroupMeta::at(extent.clone(), None, StoredMembership::default(), 0, None);
    let written = change_durably(file, |tables| {
        meta.save_extent(tables)?;
        tables.of(extent, Scope::Group).put(key, b"kept")
    });
    written.unwrap();
}

fn snapshot_of(stripe: &Stripe, extent: &Extent) -> SnapshotFile {
    let view = View::new(stripe.current().unwrap(), extent.clone());
    let block = SnapshotRecords::new(view, 0).next_block().unwrap();
    let mut writer = stripe.begin_snapshot_file(extent.shard).unwrap();
    writer.append(&block).unwrap();
    stripe.finish_snapshot_file(writer).unwrap()
}

#[tokio::test]
async fn an_installation_that_a_restart_finishes_keeps_the_rows_of_a_group_that_was_split_off() {
    let recorded = extent(1, 1, b"", None);
    let (parent, child) = (extent(1, 2, b"", Some(b"m")), extent(2, 2, b"m", None));
    for (steps, is_of_earlier_version) in [(1, false), (2, false), (2, true)] {
        let folder = tempfile::tempdir().unwrap();
        let stripe = open(folder.path());
        let file = &stripe.shared.file;
        put(file, &parent, b"a");
        put(file, &child, b"x");
        let snapshot = snapshot_of(&stripe, &parent);
        put(file, &parent, b"b");
        let group = load(&stripe, &recorded);
        let others = [Arc::clone(&child.range)];
        let mut installing = Installing::new(group, snapshot_meta(), snapshot, &others).unwrap();
        for _ in 0..steps {
            assert!(!installing.step(file).unwrap());
        }
        assert_eq!(stripe.stored_extents().unwrap().len(), 2);
        if is_of_earlier_version {
            change_durably(file, |tables| tables.delete_engine(&parent, KEY_EXTENT)).unwrap();
        }
        drop(installing);
        stripe.close().await;
        drop(stripe);

        let stripe = open(folder.path());
        assert_eq!(load(&stripe, &recorded).extent().range, parent.range);
        let view = View::new(stripe.current().unwrap(), recorded.clone());
        let exists = [b"a", b"b", b"x"].map(|key| view.get(key).unwrap().is_some());
        assert_eq!(exists, [true, false, true], "after {steps} steps");
        drop(view);
        stripe.close().await;
    }
}

/// Notes whether its group could be read when it was told so.
#[derive(Default)]
struct EagerReader {
    group: OnceLock<Weak<Group>>,
    could_read: OnceLock<bool>,
}

impl StateMachine for EagerReader {
    fn apply(
        &self,
        _: &ApplyContext,
        _: &mut dyn RowsMut,
        _: Scope,
        _: &[u8],
    ) -> Result<Bytes, RowError> {
        Ok(Bytes::new())
    }

    fn became_readable(&self) {
        let group = self.group.get().and_then(Weak::upgrade).unwrap();
        self.could_read.set(group.check_readable().is_ok()).unwrap();
    }
}

#[tokio::test]
async fn readers_are_woken_when_the_rows_of_a_snapshot_can_be_read() {
    let (folder, whole) = (tempfile::tempdir().unwrap(), extent(1, 1, b"", None));
    let (stripe, reader) = (open(folder.path()), Arc::new(EagerReader::default()));
    let (file, snapshot) = (&stripe.shared.file, snapshot_of(&stripe, &whole));
    let group = stripe
        .add_group(whole, Arc::<EagerReader>::clone(&reader))
        .unwrap();
    reader.group.set(Arc::downgrade(&group)).unwrap();
    let mut installing = Installing::new(group, snapshot_meta(), snapshot, &[]).unwrap();
    while !installing.step(file).unwrap() {}
    installing.adopt(file).unwrap();
    assert_eq!(reader.could_read.get(), Some(&true));
    drop(installing);
    stripe.close().await;
}
