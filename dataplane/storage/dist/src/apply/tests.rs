use std::collections::BTreeSet;
use std::sync::Arc;

use proptest::prelude::*;
use tessera_shard::{ShardId, Visit};

use super::*;
use crate::command::TenantWatcher;
use crate::route::Route;
use crate::testing::{MemoryRows, persistent, route, routes, tenant, transient};
use crate::tries::TenantRoutes;

const CX: ApplyContext = ApplyContext {
    shard: ShardId::from_u64(1),
    term: 1,
    index: 1,
    ordinal: 0,
    time_ms: 0,
};

fn apply(machine: &Routes, rows: &mut MemoryRows, scope: Scope, command: &Command) -> Reply {
    let reply = machine.apply(&CX, rows, scope, &command.encode()).unwrap();
    machine.committed();
    Reply::decode(&reply).unwrap()
}

fn open(rows: &mut MemoryRows, incarnation: u64, number_min: u64) -> Reply {
    let command = Command::OpenNodeSession {
        node: NodeId(1),
        incarnation: Incarnation(incarnation),
        number_min,
        is_remote: false,
    };
    apply(&Routes::default(), rows, Scope::Group, &command)
}

fn add(route: &Route) -> Command {
    let name = RouteName::new(&route.filter, &route.receiver);
    Command::AddRoutes {
        routes: vec![(name, route.options)],
        owner: OwnerEpoch::NONE,
    }
}

fn remove(route: &Route) -> Command {
    Command::RemoveRoutes {
        routes: vec![RouteName::new(&route.filter, &route.receiver)],
        owner: OwnerEpoch::LAST,
    }
}

/// The same command by an owner of the session.
fn by(command: Command, owner: u64) -> Command {
    let owner = OwnerEpoch(owner);
    match command {
        Command::AddRoutes { routes, .. } => Command::AddRoutes { routes, owner },
        Command::RemoveRoutes { routes, .. } => Command::RemoveRoutes { routes, owner },
        Command::OpenNodeSession { .. }
        | Command::RemoveEndedRoutes { .. }
        | Command::SetLease { .. }
        | Command::EndNodeSession { .. }
        | Command::EraseTenant
        | Command::Watch(_)
        | Command::Unwatch(_) => command,
    }
}

#[test]
fn a_former_owner_of_a_session_changes_no_route_that_a_later_one_has_set() {
    let (machine, mut rows) = (Routes::default(), MemoryRows::default());
    let scope = Scope::Tenant(tenant(1));
    let later = route("a", persistent("c", 1));
    let mut former = later.clone();
    former.options.qos = tessera_mqtt::Qos::ExactlyOnce;
    assert_ne!(former, later);
    for (command, expected) in [
        (by(add(&former), 1), vec![former.clone()]),
        (by(add(&later), 2), vec![later.clone()]),
        (by(add(&former), 1), vec![later.clone()]),
        (by(remove(&former), 1), vec![later.clone()]),
        (by(remove(&later), 2), vec![]),
        (by(add(&former), 1), vec![former.clone()]),
        (remove(&former), vec![]),
    ] {
        assert_eq!(apply(&machine, &mut rows, scope, &command), Reply::Done);
        assert_eq!(stored(&rows, tenant(1)), expected, "{command:?}");
    }
}

const fn remove_ended(limit: u32) -> Command {
    Command::RemoveEndedRoutes {
        node: NodeId(1),
        limit,
    }
}

/// Removes everything that has ended; how many steps it took.
fn clear(machine: &Routes, rows: &mut MemoryRows, limit: u32) -> usize {
    for step in 1.. {
        match apply(machine, rows, Scope::Group, &remove_ended(limit)) {
            Reply::Removed { more: true, .. } => {}
            Reply::Removed { more: false, .. } => return step,
            Reply::Done | Reply::Opened { .. } | Reply::Refused(_) => panic!("not removed"),
        }
    }
    0
}

fn stored(rows: &MemoryRows, tenant: TenantId) -> Vec<Route> {
    let tries = Tries::default();
    shown(&load(&tries, rows, tenant))
}

fn load(tries: &Tries, rows: &MemoryRows, tenant: TenantId) -> Arc<TenantRoutes> {
    let routes = tries.tenant(tenant);
    let step = |from: &[u8], until: &[u8], visit: &mut Visit<'_>| rows.scan(from, until, visit);
    while !tries.load_step(&routes, step).unwrap() {}
    routes
}

fn shown(routes: &TenantRoutes) -> Vec<Route> {
    let mut shown = Vec::new();
    routes
        .snapshot()
        .for_each(&mut |route| shown.push(route.clone()));
    shown.sort();
    shown
}

#[test]
fn a_larger_incarnation_gets_a_larger_number_and_a_repeat_the_same() {
    let rows = &mut MemoryRows::default();
    assert_eq!(open(rows, 5, 0), Reply::Opened { number: 1 });
    assert_eq!(open(rows, 5, 0), Reply::Opened { number: 1 });
    assert_eq!(open(rows, 5, 7), Reply::Opened { number: 7 });
    assert_eq!(open(rows, 5, 3), Reply::Opened { number: 7 });
    assert_eq!(open(rows, 6, 0), Reply::Opened { number: 8 });
    assert_eq!(open(rows, 5, 0), Reply::Refused(Refusal::Superseded));
    assert_eq!(open(rows, 6, 0), Reply::Opened { number: 8 });
}

#[test]
fn adding_and_removing_again_changes_nothing() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    let scope = Scope::Tenant(tenant(1));
    open(rows, 1, 0);
    for route in [
        route("a/+", transient(1, 1)),
        route("a/+", persistent("c", 1)),
    ] {
        assert_eq!(apply(&machine, rows, scope, &add(&route)), Reply::Done);
        let once = rows.clone();
        assert_eq!(apply(&machine, rows, scope, &add(&route)), Reply::Done);
        assert_eq!((&rows.rows, &rows.local), (&once.rows, &once.local));
        assert_eq!(stored(rows, tenant(1)), std::slice::from_ref(&route));
        for _ in 0..2 {
            assert_eq!(apply(&machine, rows, scope, &remove(&route)), Reply::Done);
            assert!(rows.rows.is_empty());
        }
    }
    assert_eq!(rows.local.len(), 1, "the node session");
}

#[test]
fn a_session_that_is_not_open_takes_no_route() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    let scope = Scope::Tenant(tenant(1));
    let ended = Reply::Refused(Refusal::SessionEnded);
    assert_eq!(
        apply(&machine, rows, scope, &add(&route("a", transient(1, 1)))),
        ended
    );
    open(rows, 1, 0);
    open(rows, 2, 0);
    assert_eq!(
        apply(&machine, rows, scope, &add(&route("a", transient(1, 1)))),
        ended
    );
    assert_eq!(
        apply(&machine, rows, scope, &add(&route("a", transient(1, 3)))),
        ended
    );
    assert!(rows.rows.is_empty());
    assert_eq!(
        apply(&machine, rows, scope, &add(&route("a", transient(1, 2)))),
        Reply::Done
    );
}

#[test]
fn routes_of_one_command_are_all_added_or_none() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    let scope = Scope::Tenant(tenant(1));
    open(rows, 1, 0);
    let command = |routes: &[Route]| {
        let routes = routes.iter().map(|route| {
            let name = RouteName::new(&route.filter, &route.receiver);
            (name, route.options)
        });
        Command::AddRoutes {
            routes: routes.collect(),
            owner: OwnerEpoch::NONE,
        }
    };
    let mut routes = vec![route("a", persistent("c", 1)), route("b", transient(1, 1))];
    assert_eq!(apply(&machine, rows, scope, &command(&routes)), Reply::Done);
    assert_eq!(stored(rows, tenant(1)), routes);
    let before = rows.clone();
    routes.insert(1, route("c", transient(1, 2)));
    let refused = apply(&machine, rows, scope, &command(&routes));
    assert_eq!(refused, Reply::Refused(Refusal::SessionEnded));
    // A transient route is two rows.
    let many = (0..501).map(|at| route(&at.to_string(), transient(1, 1)));
    let refused = apply(&machine, rows, scope, &command(&many.collect::<Vec<_>>()));
    assert_eq!(refused, Reply::Refused(Refusal::Malformed));
    assert_eq!((&rows.rows, &rows.local), (&before.rows, &before.local));
}

#[test]
fn ended_sessions_lose_their_routes_in_bounded_steps_and_nothing_else_does() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    let tenants = [tenant(1), tenant(2)];
    open(rows, 1, 0);
    let other_node = Command::OpenNodeSession {
        node: NodeId(2),
        incarnation: Incarnation(1),
        number_min: 0,
        is_remote: false,
    };
    apply(&machine, rows, Scope::Group, &other_node);
    let kept = [route("k", persistent("c", 1)), route("k", transient(2, 1))];
    for tenant in tenants {
        for number in 0..12 {
            let route = route(&format!("t/{number}"), transient(1, 1));
            apply(&machine, rows, Scope::Tenant(tenant), &add(&route));
        }
        for route in &kept {
            apply(&machine, rows, Scope::Tenant(tenant), &add(route));
        }
    }
    assert_eq!(clear(&machine, rows, 5), 1, "nothing has ended");
    open(rows, 2, 0);
    let new = route("t/0", transient(1, 2));
    apply(&machine, rows, Scope::Tenant(tenants[0]), &add(&new));
    assert_eq!(clear(&machine, rows, 5), 5, "24 routes, 5 a step");
    let sorted = |mut routes: Vec<Route>| {
        routes.sort();
        routes
    };
    let [first, second] = kept;
    assert_eq!(
        stored(rows, tenants[0]),
        sorted(vec![first.clone(), second.clone(), new])
    );
    assert_eq!(stored(rows, tenants[1]), sorted(vec![first, second]));
    assert_eq!(
        rows.local.len(),
        2 + 3,
        "sessions, and one entry a transient route"
    );
}

#[test]
fn a_step_removes_no_more_than_its_bound() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    open(rows, 1, 0);
    for number in 0..=ENDED_ROUTES_PER_STEP {
        let route = route(&number.to_string(), transient(1, 1));
        apply(&machine, rows, Scope::Tenant(tenant(1)), &add(&route));
    }
    open(rows, 2, 0);
    let step = apply(&machine, rows, Scope::Group, &remove_ended(u32::MAX));
    let routes = ENDED_ROUTES_PER_STEP;
    assert_eq!(step, Reply::Removed { routes, more: true });
}

#[test]
fn a_command_in_the_wrong_scope_is_refused() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    let malformed = Reply::Refused(Refusal::Malformed);
    let route = route("a", persistent("c", 1));
    assert_eq!(apply(&machine, rows, Scope::Group, &add(&route)), malformed);
    assert_eq!(
        apply(&machine, rows, Scope::Group, &remove(&route)),
        malformed
    );
    let scope = Scope::Tenant(tenant(1));
    assert_eq!(apply(&machine, rows, scope, &remove_ended(1)), malformed);
    assert!(rows.rows.is_empty() && rows.local.is_empty());
}

#[test]
fn a_key_that_no_row_can_have_is_refused_and_not_a_storage_failure() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    let longest = route(&"x".repeat(65_535), persistent(&"c".repeat(65_535), 1));
    let scope = Scope::Tenant(tenant(1));
    let too_long = Reply::Refused(Refusal::TooLong);
    assert_eq!(apply(&machine, rows, scope, &add(&longest)), too_long);
    assert_eq!(apply(&machine, rows, scope, &remove(&longest)), Reply::Done);
}

#[derive(Debug, Clone)]
enum Move {
    Open(u64),
    Add(u8, Route),
    Remove(u8, Route),
    Clear(u32),
}

fn moves() -> impl Strategy<Value = Move> {
    prop_oneof![
        1 => (1..4_u64).prop_map(Move::Open),
        8 => (1..3_u8, routes()).prop_map(|(tenant, route)| Move::Add(tenant, route)),
        3 => (1..3_u8, routes()).prop_map(|(tenant, route)| Move::Remove(tenant, route)),
        1 => (1..4_u32).prop_map(Move::Clear),
    ]
}

proptest! {
    #[test]
    fn any_bytes_get_an_answer(
        ordinal in 0..6_u8,
        body in prop::collection::vec(any::<u8>(), 0..60),
        group: bool,
    ) {
        let (machine, mut rows) = (Routes::default(), MemoryRows::default());
        let scope = if group { Scope::Group } else { Scope::Tenant(tenant(1)) };
        for command in [[&[1, ordinal], &*body].concat(), body] {
            let reply = machine.apply(&CX, &mut rows, scope, &command).unwrap();
            prop_assert!(Reply::decode(&reply).is_ok());
        }
    }

    #[test]
    fn memory_rows_and_the_lists_of_sessions_agree_after_any_moves(
        moves in prop::collection::vec(moves(), 0..60),
    ) {
        let (machine, mut rows) = (Routes::default(), MemoryRows::default());
        let tenants = [tenant(1), tenant(2)];
        let live = tenants.map(|tenant| load(&machine.tries, &rows, tenant));
        let again = Routes::default();
        let mut rows_again = MemoryRows::default();
        for step in moves {
            let (scope, command) = match step {
                Move::Open(incarnation) => (Scope::Group, Command::OpenNodeSession {
                    node: NodeId(1),
                    incarnation: Incarnation(incarnation),
                    number_min: 0,
                    is_remote: false,
                }),
                Move::Add(number, route) => (Scope::Tenant(tenant(number)), add(&route)),
                Move::Remove(number, route) => (Scope::Tenant(tenant(number)), remove(&route)),
                Move::Clear(limit) => (Scope::Group, remove_ended(limit)),
            };
            let reply = apply(&machine, &mut rows, scope, &command);
            prop_assert_eq!(reply, apply(&again, &mut rows_again, scope, &command));
        }
        prop_assert_eq!(&rows.rows, &rows_again.rows, "deterministic");
        let mut listed = BTreeSet::new();
        for (tenant, live) in tenants.into_iter().zip(live) {
            let stored = stored(&rows, tenant);
            prop_assert_eq!(&shown(&live), &stored);
            for route in stored {
                if let Receiver::Transient(session) = route.receiver {
                    let identity = Identity::new(&route.filter, &route.receiver);
                    listed.insert(session_route_key(session, tenant, identity.as_bytes()));
                }
            }
        }
        let lists = rows.local.into_keys().filter(|key| key[0] == 2).collect();
        prop_assert_eq!(listed, lists);
    }
}

#[test]
fn routes_that_a_split_took_away_are_left_to_the_shard_that_has_them() {
    let (machine, rows) = (Routes::default(), &mut MemoryRows::default());
    open(rows, 1, 0);
    let route = route("a", transient(1, 1));
    for tenant in [tenant(1), tenant(2)] {
        apply(&machine, rows, Scope::Tenant(tenant), &add(&route));
    }
    let child = MemoryRows {
        rows: rows.rows.split_off(tenant(2).as_bytes().as_slice()),
        ..rows.clone()
    };
    rows.end = Some(tenant(2).as_bytes().to_vec());
    open(rows, 2, 0);
    assert_eq!(clear(&machine, rows, 10), 1);
    assert!(stored(rows, tenant(1)).is_empty());
    assert_eq!(stored(&child, tenant(2)), [route]);
}

#[test]
fn a_node_is_forgotten_after_its_routes_and_its_session_stays_ended() {
    let (machine, mut rows) = (Routes::default(), MemoryRows::default());
    let open = |rows: &mut MemoryRows, node| {
        let command = Command::OpenNodeSession {
            node: NodeId(node),
            incarnation: Incarnation(1),
            number_min: 0,
            is_remote: false,
        };
        apply(&machine, rows, Scope::Group, &command)
    };
    let session = |node, number| NodeSession {
        node: NodeId(node),
        number,
    };
    assert_eq!(open(&mut rows, 1), Reply::Opened { number: 1 });
    let route = route("a", Receiver::Transient(session(1, 1)));
    apply(&machine, &mut rows, Scope::Tenant(tenant(1)), &add(&route));
    let end = Command::EndNodeSession {
        session: session(1, 1),
        term: CX.term,
    };
    let remove_routes = Command::RemoveEndedRoutes {
        node: NodeId(1),
        limit: 10,
    };
    for next in [end, remove_routes] {
        assert_eq!(machine.forget_node(&mut rows, NodeId(1)), Ok(false));
        apply(&machine, &mut rows, Scope::Group, &next);
    }
    assert_eq!(machine.forget_node(&mut rows, NodeId(1)), Ok(true));
    machine.committed();
    let reopened = Routes::default();
    reopened.opened(&rows).unwrap();
    for nodes in [machine.nodes(), reopened.nodes()] {
        let nodes = nodes.read(Sessions::clone);
        assert_eq!(nodes.known(), []);
        assert!(nodes.has_ended(session(1, 1)) && nodes.is_forgotten(session(1, 1)));
        assert!(
            !nodes.has_ended(session(2, 2)),
            "it is not applied here yet"
        );
    }
    assert_eq!(open(&mut rows, 2), Reply::Opened { number: 2 });
}

#[test]
fn a_node_watches_a_tenant_until_it_unwatches_with_its_last_token_or_its_session_ends() {
    let (machine, mut rows) = (Routes::default(), MemoryRows::default());
    let (node, scope) = (NodeId(1), Scope::Tenant(tenant(1)));
    let watch = |token| Command::Watch(TenantWatcher { node, token });
    let unwatch = |token| Command::Unwatch(TenantWatcher { node, token });
    let refused = Reply::Refused(Refusal::SessionEnded);
    assert_eq!(apply(&machine, &mut rows, scope, &watch(1)), refused);
    open(&mut rows, 1, 0);
    let session = NodeSession { node, number: 1 };
    for (command, watches) in [
        (watch(1), true),
        (unwatch(1), false),
        (watch(3), true),
        (watch(2), true),
        (unwatch(2), true),
        (Command::EraseTenant, true),
    ] {
        apply(&machine, &mut rows, scope, &command);
        let expected = Vec::from_iter(watches.then_some(session));
        assert_eq!(watchers_of(&rows, tenant(1)), Ok(expected), "{command:?}");
        for neighbour in [0, 2] {
            assert_eq!(watchers_of(&rows, tenant(neighbour)), Ok(Vec::new()));
        }
    }
    assert!(rows.rows.is_empty(), "the tenant has no data because of it");
    open(&mut rows, 2, 0);
    clear(&machine, &mut rows, 10);
    assert!(rows.local.keys().eq([&node_session_key(node)]));
}
