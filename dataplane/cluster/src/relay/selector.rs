//! Selects the path for the calls to one other node, the peer. Does no I/O and reads no clock: it counts ticks, so a
//! process that stood still does not blame its peers.
//!
//! ```text
//!            silent, and a relay reaches the peer
//!   Direct ───────────────────────────────────────> Through(relay) ──┐ silent, and another
//!          <───────────────────────────────────────                <─┘ relay reaches the peer
//!            direct pings work for 5 s, or no path works for 3 s
//! ```
//!
//! A path is *silent* from a call until the next response. A busy peer may take long for a call, so a silent path is
//! pinged, and the peer responds to that at once. Pings use the urgent lane, where they wait behind no long request. But
//! each lane has its own connection, and a firewall may stop only new ones. So after a failure on a lane, only that lane
//! counts for the direct path.

use std::time::Duration;

use tessera_shard::Lane;
use tessera_tenancy::NodeId;

/// How often [`PathSelector::handle_tick`] is called. The other times of this module are numbers of ticks.
pub(super) const TICK: Duration = Duration::from_millis(125);
/// A silent path is pinged this often: every 250 ms.
const PING_EVERY: u32 = 2;
/// After this silence, other paths are pinged too: 500 ms.
const SEARCH_AFTER: u32 = 4;
/// Relays that are asked at once.
const RELAYS_ASKED_MAX: usize = 3;
/// When another path has worked, the present one gets this time more, because the peer may just have come back. So calls
/// switch after 875 ms: long before an election (1.8 s) and the end of a lease (3 s).
const SWITCH_DELAY: u32 = 3;
/// After this silence, the peer counts as lost: 3 s.
const LOST_AFTER: u32 = 24;
/// The delay for a peer that was lost: 1.5 s. An attempt to connect that began before it came back may still be open.
const SWITCH_DELAY_AFTER_LOSS: u32 = 12;
/// The direct path beside a relay works while its pings get a response this often: every 750 ms.
const DIRECT_SILENCE_MAX: u32 = 6;
/// It is used again when it has worked for this time: 5 s.
const RETURN_AFTER: u32 = 40;
/// It counts as cut after this silence: 1.75 s.
const CUT_AFTER: u32 = 14;
/// A peer that calls, but cannot be called on any path, is refused after this time: 1 s.
const REFUSE_AFTER: u32 = 8;

/// Where this node sends its calls for a peer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Path {
    #[default]
    Direct,
    /// To this node, which sends them on along its own path to the peer.
    Through(NodeId),
}

/// What to do after a tick.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Effects {
    pub(super) pings: Vec<Path>,
    /// The open calls are stuck on the former path. Send them again.
    pub(super) must_repeat_calls: bool,
}

/// The state of the paths to one peer.
#[derive(Debug, Default)]
pub(super) struct PathSelector {
    /// `None`: the path is direct.
    relayed: Option<Relayed>,
    open_calls: usize,
    /// A call began after the last response. It stays set when that call fails, or its caller gives up.
    awaits_response: bool,
    silence: Silence,
    /// A direct call on this lane has failed, and none has succeeded since.
    failed_lane: Option<Lane>,
    /// Counts the relays that were asked, so that all get a turn.
    relays_asked: usize,
}

#[derive(Debug)]
struct Relayed {
    relay: NodeId,
    /// Ticks since the last response on the direct path.
    direct_silence: u32,
    /// Ticks for which the direct path has worked.
    direct_uptime: u32,
}

/// What has happened since the last response on the present path.
#[derive(Debug, Default)]
struct Silence {
    ticks: u32,
    /// Another path that works, and the tick at which it replaces the present one.
    switch: Option<(Path, u32)>,
    /// The tick of the peer's first call during the search for another path.
    called_at: Option<u32>,
}

impl PathSelector {
    pub(super) fn path(&self) -> Path {
        let relayed = self.relayed.as_ref();
        relayed.map_or(Path::Direct, |relayed| Path::Through(relayed.relay))
    }

    /// Whether nothing speaks against the direct path, even if it is not used yet.
    pub(super) const fn is_neighbour(&self) -> bool {
        match &self.relayed {
            None => self.silence.ticks < SEARCH_AFTER,
            Some(relayed) => relayed.direct_silence <= DIRECT_SILENCE_MAX,
        }
    }

    /// Whether the peer is alive, and the direct path has been silent for too long to be only slow.
    pub(super) fn is_cut(&self) -> bool {
        let relayed = self.relayed.as_ref();
        relayed.is_some_and(|relayed| relayed.direct_silence >= CUT_AFTER)
    }

    /// Whether the peer's calls arrive, although no path leads to it.
    pub(super) fn is_one_way(&self) -> bool {
        let silence = &self.silence;
        let is_overdue = |at: u32| silence.ticks - at >= REFUSE_AFTER;
        silence.switch.is_none() && silence.called_at.is_some_and(is_overdue)
    }

    /// The lane for a ping on this path.
    pub(super) fn ping_lane(&self, path: Path) -> Lane {
        let failed = self.failed_lane.filter(|_| path == Path::Direct);
        failed.unwrap_or(Lane::Urgent)
    }

    pub(super) const fn handle_call_begun(&mut self) {
        self.open_calls += 1;
        self.awaits_response = true;
    }

    /// With or without a response.
    pub(super) const fn handle_call_ended(&mut self) {
        self.open_calls = self.open_calls.saturating_sub(1);
    }

    /// A call of the peer has arrived, on any path.
    pub(super) fn handle_incoming_call(&mut self) {
        if self.silence.ticks >= SEARCH_AFTER {
            self.silence.called_at.get_or_insert(self.silence.ticks);
        }
    }

    /// A call has not reached the peer's service.
    pub(super) fn handle_failure(&mut self, path: Path, lane: Lane) {
        if path == Path::Direct && self.relayed.is_none() {
            self.failed_lane.get_or_insert(lane);
            self.awaits_response = true;
        }
    }

    /// The peer has responded to a call or a ping.
    pub(super) fn handle_response(&mut self, path: Path, lane: Lane) {
        if path == Path::Direct {
            if self.failed_lane.is_some_and(|failed| failed != lane) {
                return;
            }
            match &mut self.relayed {
                Some(relayed) => relayed.direct_silence = 0,
                None => self.failed_lane = None,
            }
        }
        if path == self.path() {
            self.awaits_response = false;
            self.silence = Silence::default();
        } else if self.silence.ticks >= SEARCH_AFTER {
            self.silence.plan_switch(path);
        }
    }

    /// `neighbours` are the nodes that could relay: see [`is_neighbour`](Self::is_neighbour).
    pub(super) fn handle_tick(&mut self, neighbours: &[NodeId]) -> Effects {
        let mut effects = Effects::default();
        if self.awaits_response || self.open_calls > 0 || self.silence.ticks > 0 {
            self.silence.ticks = self.silence.ticks.saturating_add(1);
        }
        match self.silence.switch {
            Some((path, at)) if self.silence.ticks >= at => {
                self.switch_to(path);
                effects.must_repeat_calls = true;
            }
            Some(_later) => effects.pings.push(self.path()),
            None => self.search(neighbours, &mut effects.pings),
        }
        self.watch_direct_path(&mut effects.pings);
        effects
    }

    fn switch_to(&mut self, path: Path) {
        let silence = std::mem::take(&mut self.silence);
        let former = self.relayed.take();
        if let Path::Through(relay) = path {
            self.relayed = Some(Relayed {
                relay,
                direct_silence: former.map_or(silence.ticks, |former| former.direct_silence),
                direct_uptime: 0,
            });
        }
    }

    /// Pings a silent path, and later others too.
    fn search(&mut self, neighbours: &[NodeId], pings: &mut Vec<Path>) {
        let ticks = self.silence.ticks;
        if ticks >= LOST_AFTER {
            self.relayed = None;
        }
        if ticks == 0 || !ticks.is_multiple_of(PING_EVERY) {
            return;
        }
        let present = self.path();
        pings.push(present);
        if ticks >= SEARCH_AFTER {
            let first = self.relays_asked.checked_rem(neighbours.len()).unwrap_or(0);
            let in_turn = neighbours.iter().cycle().skip(first);
            let relays = in_turn.take(neighbours.len().min(RELAYS_ASKED_MAX));
            let paths = relays.copied().map(Path::Through);
            pings.extend(paths.filter(|path| *path != present));
            self.relays_asked = first + RELAYS_ASKED_MAX;
        }
    }

    /// Pings the direct path while calls are relayed, and returns to it.
    fn watch_direct_path(&mut self, pings: &mut Vec<Path>) {
        let Some(relayed) = &mut self.relayed else {
            return;
        };
        relayed.direct_silence = relayed.direct_silence.saturating_add(1);
        relayed.direct_uptime = match relayed.direct_silence {
            ..=DIRECT_SILENCE_MAX => relayed.direct_uptime + 1,
            _ => 0,
        };
        if relayed.direct_uptime >= RETURN_AFTER && self.silence.ticks < SEARCH_AFTER {
            self.relayed = None;
        } else if relayed.direct_silence.is_multiple_of(PING_EVERY) {
            pings.push(Path::Direct);
        }
    }
}

impl Silence {
    /// The first relay that responds is taken, unless the direct path responds too.
    const fn plan_switch(&mut self, path: Path) {
        let delay = match self.ticks {
            ..LOST_AFTER => SWITCH_DELAY,
            _ => SWITCH_DELAY_AFTER_LOSS,
        };
        match (&mut self.switch, path) {
            (None, _) => self.switch = Some((path, self.ticks.saturating_add(delay))),
            (Some((planned, _)), Path::Direct) => *planned = Path::Direct,
            (Some(_), Path::Through(_)) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn through(node: u64) -> Path {
        Path::Through(NodeId(node))
    }

    /// A selector whose peer is called all the time, and the pings that it has sent.
    #[derive(Default)]
    struct Busy {
        selector: PathSelector,
        pings: Vec<Path>,
        repeats: usize,
    }

    impl Busy {
        /// Only the `working` paths respond. The neighbours are the nodes 1 to 7.
        fn run(&mut self, ticks: u32, working: &[Path]) -> Path {
            let neighbours: Vec<_> = (1..=7).map(NodeId).collect();
            for _ in 0..ticks {
                self.selector.handle_call_begun();
                let effects = self.selector.handle_tick(&neighbours);
                let sent = effects.pings.iter().copied().chain([self.selector.path()]);
                for path in sent.filter(|path| working.contains(path)) {
                    self.selector.handle_response(path, Lane::Urgent);
                }
                self.selector.handle_call_ended();
                self.pings.extend(effects.pings);
                self.repeats += usize::from(effects.must_repeat_calls);
            }
            self.selector.path()
        }

        fn relayed() -> Self {
            let mut busy = Self::default();
            assert_eq!(busy.run(8, &[through(1)]), through(1));
            busy
        }
    }

    #[test]
    fn a_peer_that_responds_or_is_not_called_is_never_pinged() {
        let mut busy = Busy::default();
        assert_eq!(busy.run(100, &[Path::Direct]), Path::Direct);
        assert_eq!(busy.pings, []);
        for _ in 0..100 {
            assert_eq!(busy.selector.handle_tick(&[NodeId(1)]), Effects::default());
        }
    }

    #[test]
    fn a_call_that_stays_open_is_watched_although_others_got_a_response() {
        let mut selector = PathSelector::default();
        selector.handle_call_begun();
        for _ in 0..10 {
            selector.handle_response(Path::Direct, Lane::Urgent);
            assert_eq!(selector.handle_tick(&[NodeId(1)]).pings, []);
            assert_eq!(selector.handle_tick(&[NodeId(1)]).pings, [Path::Direct]);
        }
    }

    #[test]
    fn calls_switch_to_a_relay_within_a_second_and_are_repeated_once() {
        let mut busy = Busy::default();
        assert_eq!(busy.run(6, &[through(2)]), Path::Direct);
        assert_eq!(busy.run(1, &[through(2)]), through(2));
        assert!(!busy.selector.is_cut(), "it may only be slow");
        assert_eq!(busy.run(100, &[through(2), through(1)]), through(2));
        assert!(busy.selector.is_cut());
        assert_eq!(busy.repeats, 1);
    }

    #[test]
    fn every_neighbour_is_asked_but_only_three_at_once() {
        let mut busy = Busy::default();
        busy.run(SEARCH_AFTER, &[]);
        let direct = Path::Direct;
        let asked = [direct, direct, through(1), through(2), through(3)];
        assert_eq!(busy.pings, asked);
        assert_eq!(busy.run(7, &[through(7)]), through(7));
    }

    #[test]
    fn a_peer_that_comes_back_is_not_relayed_only_because_another_node_reached_it_first() {
        for (away, later) in [(SEARCH_AFTER, 2), (100, 9)] {
            let mut busy = Busy::default();
            busy.run(away, &[]);
            busy.selector.handle_response(through(1), Lane::Urgent);
            busy.run(later - 1, &[through(1)]);
            assert_eq!(busy.run(100, &[through(1), Path::Direct]), Path::Direct);
            assert_eq!(busy.repeats, 0);
        }
    }

    #[test]
    fn the_direct_path_is_used_again_after_five_seconds_without_a_failure() {
        let (mut busy, both) = (Busy::relayed(), [through(1), Path::Direct]);
        for _ in 0..5 {
            assert_eq!(busy.run(30, &both), through(1));
            assert!(busy.selector.is_neighbour());
            assert_eq!(busy.run(8, &[through(1)]), through(1));
            assert!(!busy.selector.is_neighbour());
        }
        assert_eq!(busy.run(RETURN_AFTER + PING_EVERY, &both), Path::Direct);
        assert_eq!(busy.repeats, 1, "open calls end on the path that they took");
    }

    #[test]
    fn a_relay_that_fails_is_replaced_by_the_direct_path_or_by_another_relay() {
        let direct = Path::Direct;
        assert_eq!(Busy::relayed().run(9, &[through(5)]), through(5));
        assert_eq!(Busy::relayed().run(9, &[through(5), direct]), direct);
        assert_eq!(Busy::relayed().run(LOST_AFTER, &[]), direct);
    }

    #[test]
    fn a_peer_that_calls_but_cannot_be_called_is_one_way_until_any_path_works() {
        for path in [Path::Direct, through(1)] {
            let mut busy = Busy::default();
            busy.selector.handle_incoming_call();
            busy.run(100, &[]);
            assert!(!busy.selector.is_one_way(), "it has died");
            busy.selector.handle_incoming_call();
            busy.run(REFUSE_AFTER - 1, &[]);
            assert!(!busy.selector.is_one_way(), "it may just have started");
            busy.run(1, &[]);
            assert!(busy.selector.is_one_way());
            busy.selector.handle_response(path, Lane::Urgent);
            assert!(!busy.selector.is_one_way());
        }
    }
}
