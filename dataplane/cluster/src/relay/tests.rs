//! Relays on a network in memory, with paused time.

use std::collections::BTreeSet;
use std::sync::Weak;

use tokio::time::{Instant, sleep};

use super::*;

/// The request to which no service ever responds.
const NEVER: &[u8] = b"never";
const LATENCY: Duration = Duration::from_millis(5);

#[derive(Debug, Default)]
struct Cluster {
    relays: Mutex<BTreeMap<NodeId, Relay>>,
    /// The first node cannot call the second one.
    blocked: Mutex<BTreeSet<(u64, u64)>>,
    /// The first node cannot open a connection for this lane to the second one.
    closed_lane: Mutex<Option<(u64, u64, Lane)>>,
    /// The lane of each direct call for [`Service::Relay`].
    relay_calls: Mutex<Vec<Lane>>,
}

#[derive(Debug)]
struct Port {
    node: NodeId,
    cluster: Weak<Cluster>,
}

/// The response of every service says who has called whom.
async fn serve(caller: NodeId, node: NodeId, request: Bytes) -> Bytes {
    if request == NEVER {
        std::future::pending::<()>().await;
    }
    format!("{caller} called {node}").into()
}

impl Network for Port {
    fn call(&self, to: NodeId, lane: Lane, service: Service, request: Bytes) -> Response {
        let (from, cluster) = (self.node, self.cluster.upgrade().unwrap());
        if service == Service::Relay {
            cluster.relay_calls.lock().push(lane);
        }
        async move {
            sleep(LATENCY).await;
            if cluster.blocked.lock().contains(&(from.0, to.0)) {
                std::future::pending::<()>().await;
            }
            let relay = cluster.relay(to.0);
            let is_closed = *cluster.closed_lane.lock() == Some((from.0, to.0, lane));
            if is_closed || !relay.accepts(from, service) {
                Err(TransportError::Unreachable { to })
            } else if service == Service::Relay {
                Ok(relay.handle(from, request).await)
            } else {
                Ok(serve(from, to, request).await)
            }
        }
        .boxed()
    }

    fn deliver(
        &self,
        caller: Caller,
        _lane: Lane,
        _service: Service,
        request: Bytes,
    ) -> BoxFuture<'static, Option<Bytes>> {
        serve(caller.node, self.node, request).map(Some).boxed()
    }
}

impl Cluster {
    fn of(nodes: u64) -> Arc<Self> {
        let this = Arc::new(Self::default());
        for node in (1..=nodes).map(NodeId) {
            let cluster = Arc::downgrade(&this);
            let relay = Relay::new(node, Port { node, cluster });
            relay.set_members((1..=nodes).map(NodeId));
            tokio::spawn(relay.clone().run());
            this.relays.lock().insert(node, relay);
        }
        this
    }

    fn relay(&self, node: u64) -> Relay {
        self.relays.lock()[&NodeId(node)].clone()
    }

    fn cut(&self, pairs: &[(u64, u64)]) {
        let both_ways = pairs.iter().flat_map(|(a, b)| [(*a, *b), (*b, *a)]);
        self.blocked.lock().extend(both_ways);
    }

    fn begin(&self, (from, to): (u64, u64), lane: Lane, request: &'static [u8]) -> Response {
        let relay = self.relay(from);
        relay.call(NodeId(to), lane, Service::Engine, request.into())
    }

    /// How long one call takes. `None`: it fails, or has no response within 10 s.
    async fn time_of_call(&self, from: u64, to: u64) -> Option<Duration> {
        let (begun, call) = (Instant::now(), self.begin((from, to), Lane::Log, b""));
        let response = timeout(Duration::from_secs(10), call).await.ok()?.ok()?;
        assert_eq!(response, format!("{from} called {to}"));
        Some(begun.elapsed())
    }

    async fn assert_reaches(&self, from: u64, to: u64, within_ms: u64) {
        let time = self.time_of_call(from, to).await;
        let within = Duration::from_millis(within_ms);
        assert!(time.is_some_and(|time| time <= within), "{time:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_healthy_cluster_sends_nothing_but_its_calls() {
    let cluster = Cluster::of(3);
    for _ in 0..500 {
        assert_eq!(cluster.time_of_call(1, 2).await, Some(LATENCY));
    }
    sleep(Duration::from_mins(1)).await;
    assert_eq!(*cluster.relay_calls.lock(), []);
}

#[tokio::test(start_paused = true)]
async fn an_open_call_arrives_through_a_third_node_in_the_name_of_its_caller() {
    let cluster = Cluster::of(3);
    cluster.cut(&[(1, 2)]);
    for (from, to) in [(1, 2), (2, 1)] {
        cluster.assert_reaches(from, to, 1_000).await;
        cluster.assert_reaches(from, to, 10).await;
        assert_eq!(cluster.relay(from).relayed(), [(NodeId(to), NodeId(3))]);
        assert!(!cluster.relay(from).is_neighbour(NodeId(to)));
    }
    assert_eq!(cluster.relay(3).relayed(), []);

    cluster.blocked.lock().clear();
    sleep(Duration::from_secs(6)).await;
    assert_eq!(cluster.relay(1).relayed(), []);
    cluster.assert_reaches(1, 2, 5).await;
}

#[tokio::test(start_paused = true)]
async fn a_cut_in_one_direction_is_relayed_in_that_direction() {
    let cluster = Cluster::of(3);
    cluster.blocked.lock().insert((1, 2));
    cluster.assert_reaches(1, 2, 1_000).await;
    for _ in 0..1_000 {
        cluster.assert_reaches(2, 1, 5).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_lane_that_cannot_connect_is_relayed_although_the_others_work() {
    let cluster = Cluster::of(3);
    *cluster.closed_lane.lock() = Some((1, 2, Lane::Log));
    assert_eq!(cluster.time_of_call(1, 2).await, None);
    let begun = Instant::now();
    while begun.elapsed() < Duration::from_secs(20) {
        cluster.begin((1, 2), Lane::Urgent, b"").await.unwrap();
        if begun.elapsed() > Duration::from_secs(1) {
            cluster.assert_reaches(1, 2, 10).await;
        }
    }
    *cluster.closed_lane.lock() = None;
    sleep(Duration::from_secs(6)).await;
    cluster.assert_reaches(1, 2, 5).await;
}

#[tokio::test(start_paused = true)]
async fn a_slow_service_is_not_taken_for_a_cut() {
    let cluster = Cluster::of(3);
    let slow = cluster.begin((1, 2), Lane::Log, NEVER);
    timeout(Duration::from_secs(10), slow).await.unwrap_err();
    assert_eq!(cluster.relay(1).relayed(), []);
}

#[tokio::test(start_paused = true)]
async fn another_relay_takes_over_from_one_that_fails() {
    let cluster = Cluster::of(4);
    cluster.cut(&[(1, 2), (1, 4)]);
    cluster.assert_reaches(1, 2, 1_000).await;
    cluster.blocked.lock().clear();
    cluster.cut(&[(1, 2), (3, 1), (3, 2), (3, 4)]);
    cluster.assert_reaches(1, 2, 1_000).await;
    assert_eq!(cluster.relay(1).relayed(), [(NodeId(2), NodeId(4))]);
}

#[tokio::test(start_paused = true)]
async fn with_several_cuts_a_call_passes_a_chain_of_relays() {
    let cluster = Cluster::of(4);
    // Only 1 ── 2 ── 3 ── 4 is left.
    cluster.cut(&[(1, 3), (1, 4), (2, 4)]);
    cluster.assert_reaches(1, 4, 2_000).await;
    cluster.assert_reaches(1, 4, 15).await;
    cluster.assert_reaches(4, 1, 2_000).await;
}

#[tokio::test(start_paused = true)]
async fn after_any_cuts_each_node_reaches_all_to_which_a_chain_leads() {
    let pairs = [(1, 2), (1, 3), (1, 4), (2, 3), (2, 4), (3, 4)];
    // One cluster for all sets of cuts: each begins with the paths that the one before has left.
    let cluster = Cluster::of(4);
    for set in (0..64).map(|number| number * 37 % 64) {
        let (mut component, mut cuts) = ([0, 1, 2, 3, 4], Vec::new());
        for (bit, (a, b)) in pairs.into_iter().enumerate() {
            let (of_a, of_b) = (component[a], component[b]);
            match (set >> bit) & 1 {
                0 => component = component.map(|of| if of == of_a { of_b } else { of }),
                _ => cuts.push((a as u64, b as u64)),
            }
        }
        cluster.blocked.lock().clear();
        cluster.cut(&cuts);
        let all = || pairs.into_iter().flat_map(|(a, b)| [(a, b), (b, a)]);
        let call = |(a, b): (usize, usize)| cluster.time_of_call(a as u64, b as u64);
        // The first calls may fail while paths change. The wait gives them the time.
        let first = futures_util::future::join_all(all().map(call));
        tokio::join!(first, sleep(Duration::from_secs(10)));
        let times = futures_util::future::join_all(all().map(call)).await;
        for ((a, b), time) in all().zip(times) {
            let is_connected = component[a] == component[b];
            assert_eq!(time.is_some(), is_connected, "{a} to {b} with {cuts:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_nobody_can_call_is_refused_except_by_the_list_of_members() {
    let cluster = Cluster::of(3);
    cluster.blocked.lock().extend([(1, 3), (2, 3)]);
    assert_eq!(cluster.time_of_call(1, 3).await, None);
    cluster.assert_reaches(3, 1, 5).await;
    sleep(Duration::from_millis(1_200)).await;
    assert_eq!(cluster.time_of_call(3, 1).await, None);
    assert!(cluster.relay(1).accepts(NodeId(3), Service::Members));

    cluster.blocked.lock().remove(&(2, 3));
    sleep(Duration::from_millis(600)).await;
    cluster.assert_reaches(3, 1, 5).await;
}

#[tokio::test(start_paused = true)]
async fn relayed_calls_fill_half_of_their_own_lane_at_most() {
    let cluster = Cluster::of(3);
    cluster.cut(&[(1, 2)]);
    cluster.assert_reaches(1, 2, 1_000).await;
    let limits = LaneLimits::of(Lane::Bulk);
    for _ in 0..limits.calls_max / 2 {
        tokio::spawn(cluster.begin((1, 2), Lane::Bulk, NEVER));
    }
    sleep(LATENCY * 2).await;
    cluster.begin((1, 2), Lane::Bulk, b"").await.unwrap_err();
    cluster.assert_reaches(1, 2, 10).await;
    sleep(limits.deadline).await;
    cluster.begin((1, 2), Lane::Bulk, b"").await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_call_is_refused_if_it_names_another_sender_or_has_passed_too_many_relays() {
    let cluster = Cluster::of(3);
    let others = |count: usize| (10..).take(count).collect::<Vec<u64>>();
    for (from, relays, is_relayed) in [
        (1, vec![], true),
        (9, vec![], false),
        (9, vec![9], true),
        (9, vec![3, 9], false),
        (9, [others(RELAYS_MAX - 2), vec![9]].concat(), true),
        (9, [others(RELAYS_MAX - 1), vec![9]].concat(), false),
    ] {
        let call = Call {
            to: NodeId(2),
            lane: Lane::Log,
            service: Service::Engine,
            request: Bytes::new(),
        };
        let mut trail = cluster.relay(1).new_trail(call.to);
        trail.relays.extend(relays.iter().copied().map(NodeId));
        let request = Request::Call(call, trail).encode();
        let response = cluster.relay(3).handle(NodeId(from), request).await;
        let expected = is_relayed.then(|| Bytes::from_static(b"1 called 2"));
        assert_eq!(decode_response(response), expected, "{from} {relays:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_cut_is_noticed_without_calls_if_somebody_waits_for_it() {
    let cluster = Cluster::of(3);
    let relay = cluster.relay(1);
    let mut cut = Box::pin(relay.until_cut(NodeId(2)));
    timeout(Duration::from_mins(1), &mut cut).await.unwrap_err();
    cluster.cut(&[(1, 2)]);
    timeout(Duration::from_secs(2), cut).await.unwrap();
}
