use tessera_config::{LastChange, MemoryDisk};
use tessera_tenancy::{Revision, TimelineId};

use crate::support::*;

#[test]
fn a_node_lacks_only_the_changes_of_the_tenant_that_it_asks_about() {
    let (disk, behind) = (MemoryDisk::new(), open(&MemoryDisk::new()));
    let ahead = open(&disk);
    let tenants = || {
        changes(
            0,
            vec![set_tenant(ACME, "acme"), set_tenant(GLOBEX, "globex")],
        )
    };
    let credential = || changes(2, vec![set_credential(GLOBEX, 1, "s-1", &[1])]);
    let mut stream = Stream::open(&ahead, 3);
    stream.send_all([tenants(), credential()]).unwrap();
    let [acme, globex] = [ACME, GLOBEX].map(|tenant| ahead.last_change(tenant).unwrap());
    assert_eq!([acme.revision, globex.revision], [Revision(1), Revision(3)]);
    assert_eq!(behind.last_change(ACME), None);
    assert!(!behind.includes(acme));

    let mut stream = Stream::open(&behind, 3);
    stream.send(tenants()).unwrap();
    assert!(behind.includes(acme) && !behind.includes(globex));
    stream.send(credential()).unwrap();
    assert!(behind.includes(globex));
    let timeline = TimelineId::from_bytes([0x77; 16]);
    assert!(!behind.includes(LastChange { timeline, ..acme }));

    let restarted = open(&disk);
    assert_eq!(restarted.last_change(GLOBEX), Some(globex));
    assert!(restarted.includes(globex));
}

#[test]
fn a_snapshot_of_a_restored_database_takes_the_last_change_back() {
    let config = open(&MemoryDisk::new());
    let tenant = || vec![set_tenant(ACME, "acme")];
    let mut revisions = Vec::new();
    for revision in [9, 4] {
        let mut stream = Stream::open(&config, revision);
        stream.send_all(snapshot(revision, tenant())).unwrap();
        let last = config.last_change(ACME).unwrap();
        assert!(config.includes(last));
        revisions.push(last.revision);
    }
    assert_eq!(revisions, [Revision(9), Revision(4)]);
}
