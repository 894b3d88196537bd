//! Hosts in virtual time. A seed decides everything.

use rand::{RngExt as _, SeedableRng as _};

use super::*;

/// Of 1,000 messages.
const LOST_PER_MILLE: u32 = 50;
const DELAY_MAX_US: u64 = 5_000;

fn life(disk_version: u64) -> Life {
    Life {
        disk_version,
        start: 1,
    }
}

/// What is to happen at a host.
enum Event {
    Timeout,
    Message(Bytes),
}

struct Hosts {
    /// `None`: it has lost its power.
    hosts: Vec<Option<Detector>>,
    events: BTreeMap<(Duration, u64), (usize, Event)>,
    /// When each host wants to be called next.
    timeouts: Vec<Option<Duration>>,
    /// How often each host has found that another one is down, and when it last did.
    alarms: Vec<(usize, Duration)>,
    random: StdRng,
    now: Duration,
    numbers: u64,
}

impl Hosts {
    fn start(count: usize, seed: u64) -> Self {
        let detector = |host: usize| {
            let random = StdRng::seed_from_u64(seed * 1_000 + host as u64);
            Some(Detector::new(NodeId(host as u64), life(1), random))
        };
        let mut hosts = Self {
            hosts: (0..count).map(detector).collect(),
            events: BTreeMap::new(),
            timeouts: vec![None; count],
            alarms: vec![(0, Duration::ZERO); count],
            random: StdRng::seed_from_u64(seed),
            now: Duration::ZERO,
            numbers: 0,
        };
        for host in 1..count {
            // Twice, because a message may be lost.
            for to in [0, host - 1] {
                hosts.on(host, |detector| detector.announce(NodeId(to as u64)));
            }
        }
        hosts
    }

    /// Calls a host, then carries its messages.
    fn on(&mut self, host: usize, call: impl FnOnce(&mut Detector)) {
        let Some(detector) = &mut self.hosts[host] else {
            return;
        };
        let reachable = detector.reachable().len();
        call(detector);
        if detector.reachable().len() < reachable {
            self.alarms[host] = (self.alarms[host].0 + 1, self.now);
        }
        while let Some(message) = detector.poll_message() {
            if self.random.random_range(0..1_000) >= LOST_PER_MILLE {
                let delay = Duration::from_micros(self.random.random_range(100..DELAY_MAX_US));
                self.numbers += 1;
                let event = (
                    usize::try_from(message.to.0).unwrap(),
                    Event::Message(message.body),
                );
                self.events.insert((self.now + delay, self.numbers), event);
            }
        }
        let timeout = detector.poll_timeout();
        if let Some(at) = timeout
            && self.timeouts[host] != timeout
        {
            self.numbers += 1;
            self.events
                .insert((at, self.numbers), (host, Event::Timeout));
            self.timeouts[host] = timeout;
        }
    }

    /// Lets time pass.
    fn run(&mut self, length: Duration) {
        let until = self.now + length;
        while let Some(event) = self.events.first_entry()
            && event.key().0 <= until
        {
            let ((at, _), (host, event)) = event.remove_entry();
            self.now = at;
            self.on(host, |detector| match event {
                Event::Timeout => detector.handle_timeout(at),
                Event::Message(body) => detector.handle_message(&body, at),
            });
        }
        self.now = until;
    }

    /// Whether each running host can reach all others that run.
    fn have_all_met(&self) -> bool {
        let running = self.hosts.iter().flatten().count();
        let mut hosts = self.hosts.iter().flatten();
        hosts.all(|host| host.reachable().len() == running - 1)
    }
}

/// Returns how long it took until all others knew of a death.
fn death_of_one(count: usize, seed: u64) -> Duration {
    let mut hosts = Hosts::start(count, seed);
    hosts.run(Duration::from_secs(12));
    let case = format!("{count} hosts, seed {seed}");
    assert!(hosts.have_all_met(), "{case}");
    let (dead, died_at) = (count / 2, hosts.now);
    hosts.hosts[dead] = None;
    hosts.run(Duration::from_secs(8));
    assert!(hosts.have_all_met(), "{case}");
    let others = (0..count).filter(|host| *host != dead);
    let known = others.map(|host| {
        let (alarms, at) = hosts.alarms[host];
        assert_eq!(alarms, 1, "{case}: host {host} had a false alarm");
        at
    });
    known.max().unwrap() - died_at
}

#[test]
fn a_death_is_known_everywhere_within_five_seconds_and_nobody_else_is_taken_for_dead() {
    for (count, seeds) in [(3, 50), (30, 3), (300, 1)] {
        for seed in 0..seeds {
            let took = death_of_one(count, seed);
            assert!(
                took < Duration::from_secs(5),
                "{count} hosts, seed {seed}: {took:?}"
            );
        }
    }
}

#[test]
fn a_member_that_was_cut_off_is_found_again() {
    let mut hosts = Hosts::start(5, 1);
    hosts.run(Duration::from_secs(10));
    let away = hosts.hosts[4].take();
    hosts.run(Duration::from_secs(60));
    assert!(hosts.have_all_met());
    // Its timers did not run, as if its machine had slept.
    hosts.hosts[4] = away;
    hosts.timeouts[4] = None;
    let now = hosts.now;
    hosts.on(4, |detector| detector.handle_timeout(now));
    hosts.run(Duration::from_secs(60));
    assert!(hosts.have_all_met());
}

#[test]
fn a_member_that_restarts_takes_the_place_of_its_earlier_life() {
    let mut hosts = Hosts::start(5, 2);
    hosts.run(Duration::from_secs(10));
    let random = StdRng::seed_from_u64(99);
    hosts.hosts[3] = Some(Detector::new(NodeId(3), life(2), random));
    hosts.timeouts[3] = None;
    hosts.on(3, |detector| detector.announce(NodeId(0)));
    hosts.on(3, |detector| detector.announce(NodeId(1)));
    hosts.run(Duration::from_secs(10));
    assert!(hosts.have_all_met());
}

#[test]
fn bytes_that_are_no_message_do_no_harm() {
    let mut detector = Detector::new(NodeId(1), life(1), StdRng::seed_from_u64(1));
    let mut random = StdRng::seed_from_u64(2);
    for _ in 0..10_000 {
        let length = random.random_range(0..60);
        let bytes: Vec<u8> = (0..length).map(|_| random.random_range(0..12)).collect();
        detector.handle_message(&bytes, Duration::ZERO);
    }
}
