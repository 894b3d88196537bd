use std::sync::Arc;

use tessera_config::{Config, Disk, InvalidChange, MemoryDisk, OpenError, PushRefused, PushStream};
use tessera_tenancy::{Frame, HistoryPoint, Revision};

use crate::support::*;

#[test]
fn an_empty_disk_is_an_empty_configuration() {
    let config = open(&MemoryDisk::new());
    assert_eq!(config.position(), (None, Revision::ZERO));
    assert_eq!(config.tenant(ACME), None);
    assert_eq!(config.credential(ACME, &"s-1".parse().unwrap()), None);
    assert_eq!(config.credential_by_key_id(key_id(1)), None);
}

#[test]
fn changes_are_in_force_when_the_line_returns_and_after_a_restart() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let mut stream = Stream::open(&config, 2);
    let progress = stream
        .send(changes(
            0,
            vec![
                set_tenant(ACME, "acme"),
                set_credential(ACME, 1, "s-1", &[1]),
            ],
        ))
        .unwrap();
    assert_eq!(progress.applied, Some(Revision(2)));
    for config in [config, open(&disk)] {
        assert_eq!(config.position(), (Some(TIMELINE), Revision(2)));
        let (tenant, record) = config.tenant_by_slug(&"acme".parse().unwrap()).unwrap();
        assert_eq!((tenant, &*record), (ACME, &crate::support::tenant("acme")));
        let (id, record) = config.credential(ACME, &"s-1".parse().unwrap()).unwrap();
        assert_eq!((id, &*record), (credential_id(1), &credential("s-1", &[1])));
        assert!(config.credential(GLOBEX, &"s-1".parse().unwrap()).is_none());
    }
}

fn send_together(config: &Config, frames: Vec<Frame>) -> Result<Option<Revision>, PushRefused> {
    let lines = lines(frames);
    let progress =
        PushStream::new(config, key(), NONCE).handle_lines(lines.iter().map(String::as_str))?;
    Ok(progress.applied)
}

#[test]
fn frames_that_arrive_together_are_applied_in_their_order_up_to_the_last_id() {
    let disk = MemoryDisk::new();
    let frames = vec![
        hello(7),
        begin(4),
        staged(4, vec![set_credential(ACME, 1, "s-1", &[1])]),
        staged(4, vec![set_tenant(ACME, "acme")]),
        end(4),
        changes(4, vec![remove_credential(ACME, 1)]),
        changes(5, vec![set_credential(ACME, 2, "s-1", &[1])]),
        changes(6, vec![set_tenant(GLOBEX, "globex")]),
        heartbeat(7),
    ];
    assert_eq!(send_together(&open(&disk), frames), Ok(Some(Revision(7))));
    let config = open(&disk);
    assert_eq!(config.history_point().change, Some(change_id(7)));
    let (id, _) = config.credential(ACME, &"s-1".parse().unwrap()).unwrap();
    assert_eq!((id, config.tenant_count().unwrap()), (credential_id(2), 2));
}

#[test]
fn a_credential_of_a_tenant_that_was_just_removed_is_refused_with_the_frames_before_it() {
    let config = open(&MemoryDisk::new());
    let frames = vec![
        hello(4),
        changes(
            0,
            vec![
                set_tenant(ACME, "acme"),
                set_credential(ACME, 1, "s-1", &[1]),
            ],
        ),
        changes(
            2,
            vec![remove_tenant(ACME), set_credential(ACME, 2, "s-2", &[2])],
        ),
    ];
    let refused = PushRefused::Change {
        revision: Revision(4),
        tenant: ACME,
        cause: InvalidChange::UnknownTenant,
    };
    assert_eq!(send_together(&config, frames), Err(refused));
    assert_eq!(config.position().1, Revision::ZERO);
}

#[test]
fn what_is_applied_already_is_skipped() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let bodies = vec![set_tenant(ACME, "acme"), set_tenant(GLOBEX, "globex")];
    let mut stream = Stream::open(&config, 2);
    stream.send(changes(0, bodies.clone())).unwrap();
    let mut again = Stream::open(&config, 3);
    assert_eq!(
        again.send(changes(0, bodies.clone())).unwrap().applied,
        None
    );
    let overlapping = [bodies, vec![set_tenant(ACME, "acme-2")]].concat();
    let progress = again.send(changes(0, overlapping)).unwrap();
    assert_eq!(progress.applied, Some(Revision(3)));
    assert!(config.tenant_by_slug(&"acme".parse().unwrap()).is_none());
    assert!(config.tenant_by_slug(&"acme-2".parse().unwrap()).is_some());
}

#[test]
fn the_head_tells_how_far_behind_the_node_is() {
    let config = open(&MemoryDisk::new());
    let mut stream = Stream::new(&config);
    assert_eq!(stream.send(hello(5)).unwrap().head, Revision(5));
    assert_eq!(stream.send(heartbeat(9)).unwrap().head, Revision(9));
    assert_eq!(stream.send(heartbeat(7)).unwrap().head, Revision(9));
}

#[test]
fn what_a_snapshot_does_not_name_is_gone() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let mut stream = Stream::open(&config, 4);
    stream
        .send(changes(
            0,
            vec![
                set_tenant(ACME, "acme"),
                set_credential(ACME, 1, "s-1", &[1]),
                set_credential(ACME, 2, "s-2", &[2]),
                set_tenant(GLOBEX, "globex"),
            ],
        ))
        .unwrap();
    let mut stream = Stream::open(&config, 9);
    // The credential stands before its tenant, in another frame.
    let frames = [
        begin(9),
        staged(9, vec![set_credential(ACME, 2, "s-2", &[3])]),
        staged(9, vec![set_tenant(ACME, "acme")]),
    ];
    assert_eq!(stream.send_all(frames), Ok(None));
    assert!(config.tenant(GLOBEX).is_some(), "nothing before the end");
    assert_eq!(stream.send(end(9)).unwrap().applied, Some(Revision(9)));
    for config in [config, open(&disk)] {
        assert_eq!(config.position(), (Some(TIMELINE), Revision(9)));
        assert!(config.tenant(GLOBEX).is_none());
        assert!(config.credential(ACME, &"s-1".parse().unwrap()).is_none());
        assert!(config.credential_by_key_id(key_id(2)).is_none());
        assert!(config.credential_by_key_id(key_id(3)).is_some());
    }
    let next = changes(9, vec![set_tenant(GLOBEX, "globex")]);
    assert_eq!(stream.send(next).unwrap().applied, Some(Revision(10)));
}

#[test]
fn a_snapshot_that_ends_early_leaves_nothing_behind() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    Stream::open(&config, 1)
        .send(changes(0, vec![set_tenant(ACME, "acme")]))
        .unwrap();
    let rows = disk.row_count();
    let mut cut_off = Stream::open(&config, 2);
    let bodies = vec![
        set_credential(GLOBEX, 1, "s-1", &[1]),
        set_tenant(ACME, "other"),
    ];
    cut_off.send_all([begin(2), staged(2, bodies)]).unwrap();
    assert!(disk.row_count() > rows);
    drop(cut_off);
    Stream::open(&config, 2).sweep(&disk, 2);
    assert_eq!(disk.row_count(), rows);
    assert!(config.tenant_by_slug(&"acme".parse().unwrap()).is_some());
}

#[test]
fn the_newest_snapshot_supersedes_one_on_its_way() {
    let config = open(&MemoryDisk::new());
    let mut first = Stream::open(&config, 5);
    first
        .send_all([begin(5), staged(5, vec![set_tenant(ACME, "old")])])
        .unwrap();
    let mut second = Stream::open(&config, 6);
    second.send(begin(6)).unwrap();
    assert_eq!(first.send(end(5)), Err(PushRefused::Superseded));
    second
        .send_all([staged(6, vec![set_tenant(ACME, "new")]), end(6)])
        .unwrap();
    assert!(config.tenant_by_slug(&"new".parse().unwrap()).is_some());
}

#[test]
fn another_stream_sweeps_nothing_that_is_being_staged() {
    let config = open(&MemoryDisk::new());
    let mut staging = Stream::open(&config, 5);
    let bodies = vec![
        set_tenant(ACME, "acme"),
        set_credential(ACME, 1, "s-1", &[1]),
    ];
    staging.send_all([begin(5), staged(5, bodies)]).unwrap();
    let mut other = Stream::open(&config, 5);
    other.send_all([heartbeat(5), heartbeat(5)]).unwrap();
    staging.send(end(5)).unwrap();
    assert!(config.tenant(ACME).is_some());
    assert!(config.credential_by_key_id(key_id(1)).is_some());
}

#[test]
fn another_history_takes_over_by_a_snapshot() {
    let foreign = |head| Frame::Hello {
        timeline: OTHER_TIMELINE,
        head: Revision(head),
    };
    // Another database; the same one with fewer changes; the same one with other changes.
    for (hello, revision, is_foreign) in [
        (foreign(3), 3, true),
        (hello(1), 1, false),
        (hello(9), 9, false),
    ] {
        let disk = MemoryDisk::new();
        let config = open(&disk);
        let bodies = vec![set_tenant(ACME, "acme"), set_tenant(GLOBEX, "globex")];
        Stream::open(&config, 2).send(changes(0, bodies)).unwrap();
        let mut frames = snapshot(revision, vec![set_tenant(GLOBEX, "globex")]);
        if is_foreign {
            let mut stream = Stream::new(&config);
            stream.send(hello.clone()).unwrap();
            let refused = stream.send_all(frames.clone());
            assert_eq!(refused, Err(PushRefused::OtherDatabase { tenants: 2 }));
            frames[0] = Frame::SnapshotBegin {
                revision: Revision(revision),
                other_history: true,
                empty_allowed: true,
            };
        }
        let mut stream = Stream::new(&config);
        stream.send(hello).unwrap();
        let taken = stream.send_all(frames);
        assert_eq!(taken, Ok(Some(Revision(revision))));
        assert!(config.tenant(ACME).is_none());
        let next = changes(revision, vec![set_tenant(ACME, "acme")]);
        stream.send(next).unwrap();
        assert_eq!(open(&disk).position().1, Revision(revision + 1));
        assert!(config.tenant(ACME).is_some());
    }
}

#[test]
fn a_database_without_tenants_replaces_none_unless_an_operator_allows_it() {
    let begin = |other_history, empty_allowed| Frame::SnapshotBegin {
        revision: Revision(3),
        other_history,
        empty_allowed,
    };
    for (other_history, empty_allowed, taken) in [
        // All tenants were deleted while the node was away.
        (false, false, true),
        (true, false, false),
        (true, true, true),
    ] {
        let config = open(&MemoryDisk::new());
        Stream::open(&config, 1)
            .send(changes(0, vec![set_tenant(ACME, "acme")]))
            .unwrap();
        let mut stream = Stream::open(&config, 3);
        stream.send(begin(other_history, empty_allowed)).unwrap();
        let outcome = stream.send(end(3)).map(|progress| progress.applied);
        if taken {
            assert_eq!(outcome, Ok(Some(Revision(3))));
        } else {
            assert_eq!(outcome, Err(PushRefused::EmptyDatabase { tenants: 1 }));
        }
        assert_eq!(config.tenant(ACME).is_none(), taken);
    }
}

#[test]
fn the_last_change_is_known_by_its_id_after_a_restart() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    assert_eq!(config.history_point(), HistoryPoint::START);
    let mut stream = Stream::open(&config, 2);
    let point = |revision| HistoryPoint {
        revision: Revision(revision),
        change: Some(change_id(revision)),
    };
    stream
        .send_all(snapshot(1, vec![set_tenant(ACME, "acme")]))
        .unwrap();
    assert_eq!(open(&disk).history_point(), point(1));
    stream
        .send(changes(1, vec![set_tenant(GLOBEX, "globex")]))
        .unwrap();
    assert_eq!(open(&disk).history_point(), point(2));
}

#[test]
fn a_disk_that_does_not_know_the_id_of_its_last_change_opens() {
    let disk = MemoryDisk::new();
    Stream::open(&open(&disk), 1)
        .send(changes(0, vec![set_tenant(ACME, "acme")]))
        .unwrap();
    let position = format!(r#"{{"format":1,"timeline":"{TIMELINE}","revision":1,"slot":1}}"#);
    disk.write(vec![(vec![0; 16], Some(position.into_bytes()))])
        .unwrap();
    let config = open(&disk);
    assert_eq!(config.history_point().change, None);
    assert!(config.tenant(ACME).is_some());
    let next = changes(1, vec![set_tenant(GLOBEX, "globex")]);
    Stream::open(&config, 2).send(next).unwrap();
    assert_eq!(config.history_point().change, Some(change_id(2)));
}

#[test]
fn an_empty_configuration_takes_any_timeline() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    Stream::open(&config, 0)
        .send_all(snapshot(0, vec![]))
        .unwrap();
    let foreign = Frame::Hello {
        timeline: OTHER_TIMELINE,
        head: Revision(1),
    };
    let mut stream = Stream::new(&config);
    stream.send(foreign).unwrap();
    stream
        .send(changes(0, vec![set_tenant(ACME, "acme")]))
        .unwrap();
    assert_eq!(open(&disk).position(), (Some(OTHER_TIMELINE), Revision(1)));
}

#[test]
fn a_removed_tenant_is_gone_at_once_and_swept_later() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let mut stream = Stream::open(&config, 1);
    stream
        .send(changes(0, vec![set_tenant(GLOBEX, "globex")]))
        .unwrap();
    let rows = disk.row_count();
    let bodies = vec![
        set_tenant(ACME, "acme"),
        set_credential(ACME, 1, "s-1", &[1, 2]),
        set_credential(ACME, 2, "s-2", &[3]),
        remove_tenant(ACME),
        // The slug and the key ids are free at once.
        set_tenant(GLOBEX, "acme"),
        set_credential(GLOBEX, 1, "s-1", &[1]),
    ];
    stream.send(changes(1, bodies)).unwrap();
    assert!(config.credential(ACME, &"s-1".parse().unwrap()).is_none());
    assert!(config.credential_by_key_id(key_id(3)).is_none());
    stream.sweep(&disk, 7);
    config.erased(ACME).unwrap();
    assert_eq!(disk.row_count(), rows + 3);
    let (owner, _, _) = config.credential_by_key_id(key_id(1)).unwrap();
    assert_eq!(owner, GLOBEX, "the sweep left what another took");
}

#[test]
fn only_a_deletion_has_the_data_of_a_tenant_removed_and_a_restart_forgets_none() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let tenants = vec![set_tenant(ACME, "acme"), set_tenant(GLOBEX, "globex")];
    Stream::open(&config, 2).send(changes(0, tenants)).unwrap();
    // What a snapshot does not name is refused, and its data stays.
    let next = snapshot(3, vec![set_tenant(GLOBEX, "globex")]);
    Stream::open(&config, 3).send_all(next).unwrap();
    assert!(config.tenant(ACME).is_none());
    assert_eq!(config.erasures(None, 9), []);
    // A deletion counts also where the tenant is not known.
    let deleted = vec![remove_tenant(ACME), remove_tenant(GLOBEX)];
    Stream::open(&config, 5).send(changes(3, deleted)).unwrap();
    let config = open(&disk);
    assert_eq!(config.erasures(None, 9), [ACME, GLOBEX]);
    assert_eq!(config.erasures(Some(ACME), 9), [GLOBEX]);
    // Another snapshot changes nothing about it, though it names the tenant again.
    let restored = snapshot(6, vec![set_tenant(ACME, "acme")]);
    Stream::open(&config, 6).send_all(restored).unwrap();
    assert!(config.tenant(ACME).is_some() && config.is_being_erased(ACME));
    config.erased(ACME).unwrap();
    assert!(!config.is_being_erased(ACME));
    assert_eq!(open(&disk).erasures(None, 9), [GLOBEX]);
}

#[test]
fn a_tenant_that_returns_brings_no_former_credentials() {
    let bodies = [
        set_tenant(ACME, "acme"),
        set_credential(ACME, 1, "s-1", &[1]),
        remove_tenant(ACME),
        set_tenant(ACME, "acme"),
    ];
    for split in 1..bodies.len() {
        let disk = MemoryDisk::new();
        let config = open(&disk);
        let mut stream = Stream::open(&config, 4);
        let (first, second) = bodies.split_at(split);
        stream.send(changes(0, first.to_vec())).unwrap();
        stream.send(changes(split as u64, second.to_vec())).unwrap();
        assert!(config.tenant(ACME).is_some());
        assert!(config.credential(ACME, &"s-1".parse().unwrap()).is_none());
        assert!(config.credential_by_key_id(key_id(1)).is_none());
        stream.sweep(&disk, 4);
        config.erased(ACME).unwrap();
        assert_eq!(disk.row_count(), 3, "split at {split}");
    }
}

#[test]
fn a_disk_of_another_format_is_refused() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    Stream::open(&config, 1)
        .send(changes(0, vec![set_tenant(ACME, "acme")]))
        .unwrap();
    let position = vec![0; 16];
    disk.write(vec![(position.clone(), Some(br#"{"format":3}"#.to_vec()))])
        .unwrap();
    let reopened = Config::open(Arc::new(disk.clone()));
    assert_eq!(reopened.unwrap_err(), OpenError::Format { found: 3 });
    disk.write(vec![(position, Some(b"?".to_vec()))]).unwrap();
    let reopened = Config::open(Arc::new(disk));
    assert!(matches!(reopened, Err(OpenError::Disk(_))));
}

#[test]
fn a_damaged_credential_is_not_found_and_counted() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let bodies = vec![
        set_tenant(ACME, "acme"),
        set_credential(ACME, 1, "s-1", &[1]),
    ];
    Stream::open(&config, 2).send(changes(0, bodies)).unwrap();
    let mut rows = Vec::new();
    disk.scan(ACME.as_bytes(), &mut |key, _| {
        rows.push((key.to_vec(), Some(b"?".to_vec())));
        std::ops::ControlFlow::Continue(())
    })
    .unwrap();
    disk.write(rows).unwrap();
    assert!(config.credential(ACME, &"s-1".parse().unwrap()).is_none());
    assert!(config.credential_by_key_id(key_id(1)).is_none());
    assert_eq!(config.failed_lookups(), 2);
}
