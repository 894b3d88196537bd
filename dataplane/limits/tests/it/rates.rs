//! How exact the rates are: on one node, on three, and for one connection.

use std::time::{Duration, Instant};

use tessera_limits::{ClientRates, SHARE_EVERY, TenantLimits, TenantRate};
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
        let nodes: Vec<_> = (0..count).map(|_| limited(rate.code())).collect();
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
        let mut passed = vec![0; offered.len()];
        for step in 0..1_000 {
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
