//! Clients with several nodes: registered with one, found by the next.

use tessera_store_base::NodeSession;
use tessera_tenancy::NodeId;

use super::*;
use crate::reply::Attachment;

const fn node(node: u64, number: u64) -> NodeSession {
    NodeSession {
        node: NodeId(node),
        number,
    }
}

impl World {
    /// Has any connection of another node closed before.
    fn register(
        &mut self,
        client: &str,
        principal: PrincipalId,
        stored: bool,
        owner: NodeSession,
    ) -> (AttachOutcome, Option<u64>) {
        let first = self.try_register(client, principal, stored, owner, None);
        let (AttachOutcome::Elsewhere { registration, .. }, _) = first else {
            return first;
        };
        self.try_register(client, principal, stored, owner, Some(registration))
    }

    fn try_register(
        &mut self,
        client: &str,
        principal: PrincipalId,
        stored: bool,
        owner: NodeSession,
        closed: Option<u64>,
    ) -> (AttachOutcome, Option<u64>) {
        let attach = Attach {
            client: client.as_bytes(),
            principal,
            clean_start: false,
            create: stored,
            arrived_ms: u64::MAX,
            expiry_seconds: if stored { 60 } else { 0 },
            will: None,
            owner: Some(owner),
            closed,
            latest: None,
            takes_over: true,
        };
        let reply = self.apply(tenant(1), &Command::Attach(attach));
        check_invariants(&self.rows);
        let Reply::Attach {
            outcome,
            registration,
            ..
        } = reply
        else {
            panic!("{reply:?}")
        };
        (outcome, registration)
    }

    fn end_registration(&mut self, command: &Command<'_>) -> Reply {
        let reply = self.apply(tenant(1), command);
        check_invariants(&self.rows);
        reply
    }

    fn registered_with(&self, client: &str) -> Option<NodeSession> {
        let row = query::registration(&self.rows, tenant(1), client.as_bytes()).unwrap();
        row.map(|row| row.owner)
    }
}

#[test]
fn an_attach_changes_nothing_until_the_connection_of_another_node_was_closed_for_it() {
    for stored in [false, true] {
        let mut world = World::new();
        let (_, first) = world.register("a", OWN, stored, node(1, 1));
        let first = first.unwrap();
        let elsewhere = |node, registration| AttachOutcome::Elsewhere {
            owner: node,
            registration,
        };
        let before = world.rows.clone();
        for fenced in [None, Some(first - 1), Some(first + 1)] {
            let found = world.try_register("a", OWN, stored, node(2, 5), fenced);
            assert_eq!(found, (elsewhere(node(1, 1), first), None));
        }
        assert_eq!(world.rows, before);
        let (_, second) = world.try_register("a", OWN, stored, node(2, 5), Some(first));
        assert!(first < second.unwrap());
        assert_eq!(world.registered_with("a"), Some(node(2, 5)));
        let (found, _) = world.try_register("a", OWN, stored, node(3, 1), Some(first));
        assert_eq!(found, elsewhere(node(2, 5), second.unwrap()));
    }
}

#[test]
fn a_node_closes_its_own_earlier_connections_itself() {
    let mut world = World::new();
    for number in [1, 1, 2] {
        let (outcome, registration) = world.try_register("a", OWN, false, node(1, number), None);
        assert_eq!(outcome, AttachOutcome::Absent);
        assert!(registration.is_some());
    }
}

#[test]
fn a_transient_client_of_another_principal_is_not_taken_over() {
    let mut world = World::new();
    world.register("a", OWN, false, node(1, 1));
    let refused = world.register("a", OTHER, false, node(2, 1));
    assert_eq!(refused, (AttachOutcome::OtherPrincipal, None));
    assert_eq!(world.registered_with("a"), Some(node(1, 1)));
}

#[test]
fn commands_with_an_old_registration_change_nothing() {
    let mut world = World::new();
    let (_, old) = world.register("a", OWN, false, node(1, 1));
    let (_, new) = world.register("a", OWN, false, node(2, 1));
    let (old, new) = (old.unwrap(), new.unwrap());
    let leave = |registration| Command::Unregister {
        client: b"a",
        registration,
    };
    let release = |registration| Command::SetOffline {
        client: b"a",
        registration: Some(registration),
        will: WillEnd::PublishedUnlessBack,
    };
    assert_eq!(world.end_registration(&leave(old)), Reply::Stale);
    assert_eq!(world.end_registration(&release(old)), Reply::Done);
    assert_eq!(world.registered_with("a"), Some(node(2, 1)));
    assert_eq!(world.end_registration(&leave(new)), Reply::Done);
    assert_eq!(world.registered_with("a"), None);
    assert_eq!(world.end_registration(&leave(new)), Reply::Stale);
}

#[test]
fn a_stored_session_whose_node_is_gone_goes_offline_and_one_that_moved_does_not() {
    let mut world = World::new();
    let (_, gone) = world.register("gone", OWN, true, node(1, 1));
    let (_, moved) = world.register("moved", OWN, true, node(1, 1));
    world.register("moved", OWN, true, node(2, 1));
    for (client, registered) in [("gone", gone), ("moved", moved)] {
        let release = Command::SetOffline {
            client: client.as_bytes(),
            registration: registered,
            will: WillEnd::PublishedUnlessBack,
        };
        world.end_registration(&release);
    }
    let is_online = |client: &str| {
        let session = query::session(&world.rows, tenant(1), client.as_bytes()).unwrap();
        session.unwrap().presence == crate::rows::Presence::Online
    };
    assert!(!is_online("gone"));
    assert!(is_online("moved"));
    assert_eq!(world.registered_with("gone"), None);
}

#[test]
fn a_session_without_a_connection_has_no_registration() {
    let mut world = World::new();
    let (outcome, _) = world.register("a", OWN, true, node(1, 1));
    let AttachOutcome::Owned {
        incarnation, epoch, ..
    } = outcome
    else {
        panic!("{outcome:?}")
    };
    let detach = Command::Detach {
        fence: Fence {
            client: b"a",
            incarnation,
            epoch,
        },
        expiry_seconds: None,
        sent_below: 0,
        will: WillEnd::Dropped,
    };
    world.end_registration(&detach);
    assert_eq!(world.registered_with("a"), None);
}

#[test]
fn an_attach_that_comes_after_a_later_one_has_to_ask_whether_its_connection_is_still_there() {
    let mut world = World::new();
    let ask = |world: &mut World, latest| {
        let attach = Attach {
            client: b"a",
            principal: OWN,
            clean_start: true,
            create: true,
            arrived_ms: u64::MAX,
            expiry_seconds: 60,
            will: None,
            owner: Some(node(1, 1)),
            closed: None,
            latest: Some(latest),
            takes_over: true,
        };
        let reply = world.apply(tenant(1), &Command::Attach(attach));
        let Reply::Attach { outcome, .. } = reply else {
            panic!("{reply:?}")
        };
        outcome
    };
    let nothing = Attachment::default();
    let first = ask(&mut world, nothing);
    assert!(matches!(first, AttachOutcome::Owned { .. }), "{first:?}");
    let before = world.rows.clone();
    let AttachOutcome::Changed(latest) = ask(&mut world, nothing) else {
        panic!("another attach came between")
    };
    assert_eq!(world.rows, before);
    let again = ask(&mut world, latest);
    assert!(matches!(again, AttachOutcome::Owned { .. }), "{again:?}");
}
