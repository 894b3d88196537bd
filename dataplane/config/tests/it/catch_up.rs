//! Nodes compare their configurations, and copy the newest.

use tessera_config::{
    Admission, Comparison, Config, CopyError, MemoryDisk, Peer, PeerSnapshot, PeerStatus,
};
use tessera_tenancy::{ChangeBody, CredentialId, NodeId, Revision, TenantId};

use crate::support::*;

/// A node with ACME and one credential, which has taken snapshots at these revisions. A lower one is a restore.
fn node_on(disk: &MemoryDisk, revisions: &[u64]) -> Config {
    let config = open(disk);
    for &revision in revisions {
        let bodies = vec![set_tenant(ACME, "acme"), set_credential(ACME, 1, "d", &[1])];
        let mut stream = Stream::open(&config, revision);
        stream.send_all(snapshot(revision, bodies)).unwrap();
    }
    config
}

fn node(revisions: &[u64]) -> Config {
    node_on(&MemoryDisk::new(), revisions)
}

fn answering(config: &Config) -> Peer {
    Peer {
        node: NodeId(config.position().1.0),
        is_reachable: true,
        status: Some(PeerStatus {
            version: config.version(),
            is_control_plane_down: true,
        }),
    }
}

/// The revision that the node would copy.
fn wanted(own: &Config, peers: &[Peer], admission: Admission) -> Option<u64> {
    match own.compare(peers, admission).unwrap() {
        Comparison::Behind(node, _) => Some(node.0),
        Comparison::Current | Comparison::Undecided => None,
    }
}

/// Returns the number of pages.
fn copy(from: &Config, to: &Config) -> usize {
    let mut next = Some(PeerSnapshot::begin(to, from.version().unwrap()).unwrap());
    let mut pages = 0;
    while let Some(snapshot) = next {
        let page = from.read_snapshot_page(snapshot.request()).unwrap();
        (next, pages) = (snapshot.store(page).unwrap(), pages + 1);
    }
    pages
}

#[test]
fn the_newest_has_the_most_restores_and_then_the_highest_revision() {
    let check = |own: &[u64], peers: &[&[u64]], returning, serving| {
        let peers = Vec::from_iter(peers.iter().map(|peer| answering(&node(peer))));
        let both = [Admission::Closed, Admission::Open].map(|at| wanted(&node(own), &peers, at));
        assert_eq!(both, [returning, serving], "{own:?} and {peers:?}");
    };
    check(&[5], &[&[5], &[4], &[]], None, None);
    check(&[5], &[&[7], &[9], &[4]], Some(9), Some(9));
    check(&[9], &[&[9, 3], &[12]], Some(3), Some(12));
    check(&[9, 3], &[&[9], &[9, 2]], None, None);
    check(&[], &[&[9]], None, None);
}

#[test]
fn a_serving_node_follows_a_peer_that_has_the_control_plane_also_back_to_a_restored_database() {
    for (revisions, expected) in [(&[9][..], 9), (&[9, 3], 3)] {
        let mut peer = answering(&node(revisions));
        peer.status.as_mut().unwrap().is_control_plane_down = false;
        assert_eq!(
            wanted(&node(&[5]), &[peer], Admission::Open),
            Some(expected)
        );
    }
}

/// A partial configuration that has copied ACME.
fn ephemeral_beside(source: &Config) -> Config {
    let config = open(&MemoryDisk::new());
    config.make_partial();
    config.start_at(source.recent_points(1)[0]);
    let start = config.missing_page(ACME).unwrap();
    let page = source.read_page(ACME, start, &config.recent_points(1));
    config.store_page(page.unwrap()).unwrap();
    config
}

/// Applies the changes in one write.
fn push(config: &Config, bodies: Vec<(TenantId, ChangeBody)>) {
    let head = config.position().1.0;
    let mut stream = Stream::open(config, head);
    stream.send(changes(head, bodies)).unwrap();
}

fn follow(from: &Config, to: &Config) -> Result<(), CopyError> {
    to.apply_changes(&from.read_changes(&to.recent_points(8))?)
}

fn accepts_device(config: &Config) -> bool {
    config.credential_by_key_id(key_id(1)).is_some()
}

#[test]
fn a_revocation_passes_from_node_to_node_whether_they_are_permanent_or_ephemeral() {
    let (first, last) = (node(&[9, 5]), node(&[5]));
    let ephemeral = ephemeral_beside(&first);
    assert!(accepts_device(&ephemeral));
    push(&first, vec![set_tenant(GLOBEX, "globex")]);
    push(&first, vec![remove_credential(ACME, 1)]);
    for (from, to) in [(&first, &ephemeral), (&ephemeral, &last)] {
        assert_eq!(wanted(to, &[answering(from)], Admission::Open), Some(7));
        let told = Told::by(to);
        follow(from, to).unwrap();
        assert!(!accepts_device(to));
        assert!(told.events.lock().contains(&"-1".to_owned()));
        assert_eq!(to.version(), first.version());
    }
    assert!(last.tenant(GLOBEX).is_some());
}

#[test]
fn changes_are_taken_only_if_they_continue_what_is_applied() {
    let source = node(&[5]);
    let both = vec![set_tenant(GLOBEX, "globex"), remove_credential(ACME, 1)];
    push(&source, both);
    for (slug, is_continued) in [("globex", true), ("lost-in-a-failover", false)] {
        let own = node(&[5]);
        push(&own, vec![set_tenant(GLOBEX, slug)]);
        assert_eq!(follow(&source, &own).is_ok(), is_continued);
        assert_eq!(accepts_device(&own), !is_continued);
    }
    let far_behind = follow(&source, &node(&[4]));
    assert!(matches!(far_behind, Err(CopyError::MayDiffer)));
}

#[test]
fn an_ephemeral_node_takes_a_snapshot_if_its_peer_has_restarted() {
    let disk = MemoryDisk::new();
    let source = node_on(&disk, &[5]);
    let ephemeral = ephemeral_beside(&source);
    push(&source, vec![remove_credential(ACME, 1)]);
    let source = open(&disk);
    assert!(follow(&source, &ephemeral).is_err());
    copy(&source, &ephemeral);
    assert!(!accepts_device(&ephemeral) && ephemeral.tenant(ACME).is_some());
    assert_eq!(ephemeral.version(), source.version());
}

#[test]
fn an_ephemeral_node_is_no_part_of_a_majority() {
    let source = node(&[5]);
    let silent = Peer {
        status: None,
        ..answering(&source)
    };
    let peers = [answering(&source), silent];
    let compared = ephemeral_beside(&source).compare(&peers, Admission::Closed);
    assert_eq!(compared.unwrap(), Comparison::Undecided);
}

#[test]
fn a_node_waits_for_a_majority_or_for_all_that_run() {
    let own = node(&[5]);
    let silent = |is_reachable| Peer {
        is_reachable,
        status: None,
        ..answering(&own)
    };
    for (peers, expected) in [
        (vec![], Comparison::Current),
        (vec![silent(false), silent(false)], Comparison::Current),
        (vec![silent(true), silent(false)], Comparison::Undecided),
        (vec![silent(true), answering(&own)], Comparison::Current),
    ] {
        assert_eq!(own.compare(&peers, Admission::Closed).unwrap(), expected);
    }
}

#[test]
fn a_node_that_has_missed_a_restore_learns_of_it_and_remembers() {
    let (disk, restored) = (MemoryDisk::new(), node(&[9, 3]));
    let joined_later = node_on(&disk, &[3]);
    let peers = [answering(&restored)];
    assert_eq!(wanted(&joined_later, &peers, Admission::Open), None);
    let ahead = answering(&node_on(&disk, &[4]));
    assert_eq!(wanted(&restored, &[ahead], Admission::Closed), Some(4));
}

#[test]
fn a_copy_has_all_tenants_tells_the_listeners_and_is_continued_by_a_stream() {
    let (source, disk) = (node(&[5]), MemoryDisk::new());
    let returned = node_on(&disk, &[5]);
    let mut bodies = vec![remove_credential(ACME, 1)];
    for number in 1..=1_500_u32 {
        let bytes = u128::from(number).to_be_bytes();
        let (id, name) = (CredentialId::from_bytes(bytes), format!("n{number}"));
        let record = credential(&name, &[number + 1]);
        bodies.push((ACME, ChangeBody::Credential { id, record }));
        if number <= 300 {
            bodies.push(set_tenant(TenantId::from_bytes(bytes), &name));
        }
    }
    let (mut expected, mut head) = (Expected::default(), 5);
    expected.tenants.insert(ACME, tenant("acme"));
    for frame in bodies.chunks(200) {
        for (tenant, body) in frame {
            expected.apply(*tenant, body);
        }
        let mut stream = Stream::open(&source, head);
        stream.send(changes(head, frame.to_vec())).unwrap();
        head = source.position().1.0;
    }
    let told = Told::by(&returned);
    assert!(copy(&source, &returned) > 2);
    assert!(told.events.lock().contains(&"-1".to_owned()));
    assert_eq!(*told.now.lock(), expected);

    let returned = open(&disk);
    check_lookups(&returned, &expected);
    assert!(returned.credential_by_key_id(key_id(1)).is_none());
    assert_eq!(returned.version(), source.version());
    let next = changes(head, vec![set_tenant(GLOBEX, "globex")]);
    let applied = Stream::open(&returned, head).send(next).unwrap().applied;
    assert_eq!(applied, Some(Revision(head + 1)));
}

#[test]
fn a_copy_never_goes_back_and_never_mixes_two_versions() {
    let (source, returned) = (node(&[9, 3]), node(&[9]));
    let older = PeerSnapshot::begin(&source, returned.version().unwrap());
    assert!(matches!(older, Err(CopyError::NotNewer)));
    let begun = PeerSnapshot::begin(&returned, source.version().unwrap()).unwrap();
    let revocation = changes(3, vec![remove_credential(ACME, 1)]);
    Stream::open(&source, 4).send(revocation).unwrap();
    let page = source.read_snapshot_page(begun.request());
    assert!(matches!(page, Err(CopyError::MayDiffer)));
    drop(begun);
    copy(&source, &returned);
    assert_eq!(returned.version(), source.version());
}
