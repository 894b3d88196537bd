//! How exact the rates are: on one node, on three, and for one connection.

use std::time::{Duration, Instant};

use tessera_limits::{ClientRates, Demand, SHARE_EVERY, TenantLimits, TenantRate};
use tessera_tenancy::{LIMITS, LimitCode, LimitKind, LimitValues, NodeId, TenantRecord};

use crate::{Bench, TENANT, n, origin, record};

const LIMIT: u64 = 100;
const STEP: Duration = Duration::from_millis(10);

fn bench(limits: LimitValues) -> Bench {
    let bench = Bench::new(None, None);
    bench.directory.set(
        TENANT,
        &TenantRecord {
            limits,
            ..record(None, None)
        },
    );
    bench
}

fn limited(code: LimitCode) -> Bench {
    bench(LimitValues::UNSET.with(code, Some(LIMIT)))
}

/// Tries to spend one unit, as a connection does.
fn spend(limits: &TenantLimits, rate: TenantRate, now: Instant) -> bool {
    if rate == TenantRate::Connects {
        return limits.admit_connect(None::<u8>, now).is_ok();
    }
    let passes = if rate == TenantRate::Subscribes {
        limits.wait_for(rate, now).is_none()
    } else {
        limits
            .admit_publish(&mut ClientRates::default(), 1, true, now)
            .is_ok()
    };
    limits.pay(&[(rate, passes.into())], now);
    passes
}

/// Nodes that share one rate.
struct Nodes {
    rate: TenantRate,
    nodes: Vec<Bench>,
    now: Instant,
    steps: u64,
}

impl Nodes {
    fn new(rate: TenantRate, count: u32) -> Self {
        Self::with_limit(rate, count, LIMIT)
    }

    fn with_limit(rate: TenantRate, count: u32, limit: u64) -> Self {
        let node = |_| bench(LimitValues::UNSET.with(rate.code(), Some(limit)));
        let nodes: Vec<_> = (0..count).map(node).collect();
        for node in &nodes {
            node.directory.share(n(count));
        }
        Self {
            rate,
            nodes,
            now: origin(),
            steps: 0,
        }
    }

    /// What passes on each node in 10 s, if it is offered so much per second.
    fn window(&mut self, offered: &[u64]) -> Vec<u64> {
        self.offer(offered, Duration::from_secs(10))
    }

    fn offer(&mut self, offered: &[u64], time: Duration) -> Vec<u64> {
        let mut passed = vec![0; offered.len()];
        for _ in 0..time.as_millis() / STEP.as_millis() {
            let step = self.steps;
            (self.now, self.steps) = (self.now + STEP, self.steps + 1);
            for (at, offered) in offered.iter().enumerate() {
                for _ in offered * step / 100..offered * (step + 1) / 100 {
                    passed[at] += u64::from(spend(&self.nodes[at].limits, self.rate, self.now));
                }
                // Each node has its round at another moment.
                let time = u128::from(step + 17 * at as u64) * STEP.as_millis();
                if time.is_multiple_of(SHARE_EVERY.as_millis()) {
                    self.tell(at);
                }
            }
        }
        passed
    }

    fn pause(&mut self, time: Duration) {
        self.offer(&vec![0; self.nodes.len()], time);
    }

    fn tell(&self, from: usize) {
        let Some(demands) = self.nodes[from].limits.renew_shares(self.now) else {
            return;
        };
        for to in (0..self.nodes.len()).filter(|to| *to != from) {
            for _twice in 0..2 {
                self.nodes[to].limits.hear_demand(
                    NodeId(from as u64),
                    self.steps,
                    &demands,
                    self.now,
                );
            }
        }
    }

    fn expect_the_limit_after_one_window(&mut self, offered: &[u64]) {
        self.window(offered);
        for _ in 0..2 {
            let passed = self.window(offered);
            let sum: u64 = passed.iter().sum();
            assert!(
                (950..=1_050).contains(&sum),
                "{:?} {offered:?}: {passed:?}",
                self.rate
            );
        }
    }
}

#[test]
fn every_rate_of_the_registry_has_a_meter() {
    let rates = LIMITS.iter().filter(|row| row.kind == LimitKind::Rate);
    assert!(
        rates
            .map(|row| row.code)
            .eq(TenantRate::ALL.map(TenantRate::code))
    );
}

#[test]
fn three_times_a_rate_passes_within_five_percent_of_it_however_it_is_spread() {
    for rate in TenantRate::ALL {
        Nodes::new(rate, 1).expect_the_limit_after_one_window(&[300]);
        let mut nodes = Nodes::new(rate, 3);
        for offered in [[100, 100, 100], [300, 0, 0], [10, 20, 270], [130, 130, 40]] {
            nodes.expect_the_limit_after_one_window(&offered);
        }
        // The third is cut off: it serves nobody and tells nothing.
        nodes.expect_the_limit_after_one_window(&[150, 150]);
    }
}

#[test]
fn a_small_rate_is_kept_by_more_nodes_than_it_has_units() {
    for rate in [TenantRate::Connects, TenantRate::Subscribes] {
        for (limit, count, busy) in [(1, 3, 3), (10, 3, 3), (10, 24, 24), (1, 40, 2), (1, 40, 1)] {
            let mut nodes = Nodes::with_limit(rate, count, limit);
            let offered = Vec::from_iter((0..busy).map(|_| (3 * limit).div_ceil(busy)));
            nodes.window(&offered);
            let passed = nodes.offer(&offered, Duration::from_secs(400 / limit));
            let sum: u64 = passed.iter().sum();
            let case = format!("{rate:?} {limit} on {busy} of {count} nodes: {passed:?}");
            assert!((380..=420).contains(&sum), "{case}");
            assert!(passed.iter().all(|one| one * busy * 2 > sum), "{case}");
        }
    }
}

#[test]
fn one_of_many_nodes_gets_the_whole_burst_of_a_quiet_tenant_within_a_round() {
    for rate in TenantRate::ALL {
        let mut nodes = Nodes::new(rate, 40);
        for _again in 0..2 {
            nodes.pause(Duration::from_secs(5));
            let passed = nodes.offer(&[300 * LIMIT], SHARE_EVERY + STEP)[0];
            assert!((195..=260).contains(&passed), "{rate:?}: {passed}");
        }
    }
}

#[test]
fn a_large_message_is_owed_at_the_tenants_rate_and_not_at_one_nodes_part() {
    let rate = TenantRate::InboundBytes;
    for (senders, seconds_worth, wait_max) in [(1, 1, 0), (1, 5, 3), (2, 1, 1), (2, 5, 9)] {
        let mut nodes = Nodes::new(rate, 40);
        for node in &nodes.nodes[..senders] {
            node.limits.pay(&[(rate, seconds_worth * LIMIT)], nodes.now);
        }
        nodes.pause(SHARE_EVERY);
        let waits = nodes.nodes[..senders].iter();
        let waits = waits.map(|node| node.limits.wait_for(rate, nodes.now).unwrap_or_default());
        let wait = waits.max().unwrap();
        assert!(wait.as_secs() <= wait_max, "{senders} senders: {wait:?}");
        assert!(
            seconds_worth < 5 || wait > Duration::from_secs(2),
            "{wait:?}"
        );
    }
}

#[test]
fn connects_below_the_limit_are_never_refused_on_whichever_of_many_nodes_they_arrive() {
    let rate = TenantRate::Connects;
    for (count, limit, percent) in [
        (3, 20, 70),
        (9, 20, 70),
        (24, 20, 50),
        (24, 20, 70),
        (24, 2, 30),
    ] {
        let mut nodes = Nodes::with_limit(rate, count, limit);
        let (mut waiting, mut refused, mut longest) = (Vec::new(), 0, Duration::ZERO);
        let mut random = 1_u64;
        let mut next = |below: u64| {
            random = random
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1);
            (random >> 33) % below
        };
        for _step in 0..6_000 {
            nodes.pause(STEP);
            if next(10_000) < limit * percent {
                waiting.push((usize::try_from(next(count.into())).unwrap(), nodes.now));
            }
            waiting.retain(|&(node, since)| {
                let limits = &nodes.nodes[node].limits;
                let may_wait = limits.should_wait_for_share(rate, nodes.now);
                let passes = spend(limits, rate, nodes.now);
                refused += u32::from(!passes && !may_wait);
                longest = longest.max(nodes.now - since);
                !passes && may_wait
            });
        }
        let case = format!("{percent} % of {limit} on {count} nodes");
        assert_eq!(refused, 0, "{case}");
        assert!(longest < 4 * SHARE_EVERY, "{case}: {longest:?}");
        // In a flood, waiting would not help.
        nodes.window(&vec![limit; nodes.nodes.len()]);
        let should_wait = |node: &Bench| node.limits.should_wait_for_share(rate, nodes.now);
        assert!(!nodes.nodes.iter().any(should_wait), "{case}");
    }
}

#[test]
fn a_node_without_devices_forgets_a_long_flood_elsewhere_within_about_a_minute() {
    let rate = TenantRate::Connects;
    let mut nodes = Nodes::new(rate, 3);
    let mut demands = [Demand::default(); _];
    // For an hour, the others pass 10 % too much. This node has no device of the tenant, so it has no rounds.
    demands[rate as usize].spent = LIMIT * 11 / 20;
    let limits = &nodes.nodes[0].limits;
    for round in 0..7_200 {
        nodes.now += SHARE_EVERY;
        limits.hear_demand(NodeId(1), round, &demands, nodes.now);
    }
    let after = |seconds| nodes.now + Duration::from_secs(seconds);
    assert!(!limits.should_wait_for_share(rate, after(55)));
    assert!(limits.should_wait_for_share(rate, after(61)));
}

#[test]
fn a_message_worth_many_minutes_stays_owed_when_its_node_gets_a_larger_share() {
    let rate = TenantRate::InboundBytes;
    let mut nodes = Nodes::new(rate, 3);
    nodes.nodes[0].limits.pay(&[(rate, 600 * LIMIT)], nodes.now);
    // The share grows a second time when the other node falls silent.
    nodes.offer(&[0, 10, 0], Duration::from_secs(5));
    nodes.pause(Duration::from_secs(5));
    let wait = nodes.nodes[0].limits.wait_for(rate, nodes.now).unwrap();
    assert!((580..=600).contains(&wait.as_secs()), "{wait:?}");
}

#[test]
fn floods_that_pause_or_change_their_node_gain_nothing_in_the_long_run() {
    let second = Duration::from_secs(1);
    for count in [3, 8] {
        for (on, off, takes_turns) in [(1, 3, false), (2, 5, false), (1, 0, true), (2, 1, true)] {
            let mut nodes = Nodes::new(TenantRate::Publishes, count);
            let (began, mut passed) = (nodes.now, 0);
            for turn in 0..40 {
                let is_flooded = |node: u32| !takes_turns || node == turn % count;
                let offered = (0..count).map(|node| 5 * LIMIT * u64::from(is_flooded(node)));
                let each = nodes.offer(&offered.collect::<Vec<_>>(), on * second);
                passed += each.iter().sum::<u64>();
                nodes.pause(off * second);
            }
            let percent = 100 * passed / (LIMIT * (nodes.now - began).as_secs());
            assert!(
                percent <= 105,
                "{count} nodes, {on} s on, {off} s off: {percent} %"
            );
        }
    }
}

#[test]
fn below_the_limit_everything_passes_and_each_node_knows_the_sum() {
    let mut nodes = Nodes::new(TenantRate::Publishes, 3);
    assert_eq!(nodes.window(&[80, 10, 0]), [800, 100, 0]);
    nodes.window(&[0, 0, 0]);
    for node in &nodes.nodes {
        assert_eq!(node.limits.spent()[TenantRate::Publishes as usize], 900);
    }
}

#[test]
fn an_observed_rate_counts_what_it_would_have_stopped() {
    for rate in TenantRate::ALL {
        let bench = bench(LimitValues::UNSET.observing(rate.code(), LIMIT));
        assert!((0..500).all(|_| spend(&bench.limits, rate, bench.at(0))));
        assert!(spend(&bench.limits, rate, bench.at(10)));
        assert_eq!(bench.limits.refusals(rate.code()), 300, "{rate:?}");
    }
}

#[test]
fn each_connection_has_its_own_rates() {
    for code in [
        LimitCode::ClientPublishesPerSecond,
        LimitCode::ClientInboundBytesPerSecond,
    ] {
        let bench = limited(code);
        for _connection in 0..2 {
            let mut client = ClientRates::default();
            let passed = (0..=10_000).filter(|ms| {
                bench
                    .limits
                    .admit_publish(&mut client, 1, true, bench.at(*ms))
                    .is_ok()
            });
            assert_eq!(passed.count(), 1_200, "{code}: 10 s and the burst");
        }
    }
}

#[test]
fn a_client_that_connects_too_often_waits_for_the_end_of_the_minute() {
    let bench = limited(LimitCode::ClientConnectsPerMinute);
    let connect = |client, ms| bench.limits.admit_connect(Some(client), bench.at(ms));
    assert!((0..LIMIT).all(|_| connect("a", 0).is_ok()));
    assert_eq!(
        connect("a", 45_000).unwrap_err().retry_after,
        Some(Duration::from_secs(15))
    );
    assert_eq!(connect("b", 45_000), Ok(()));
    assert_eq!(connect("a", 60_000), Ok(()));
}
