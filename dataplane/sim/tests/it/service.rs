//! The whole data plane holds its contract where nothing goes wrong, and a seed decides on everything.
//! Briefly, for debug builds: whole runs of many seeds are a stage of their own.

use tessera_sim::{Course, ServiceTally, run_service_seed};

/// One node, three, and three with two ephemeral ones.
const SEEDS: std::ops::Range<u64> = 7..11;
/// Fewer: each runs twice, and keeps a line for each event. A spread tenant, ephemeral nodes, and one node.
const SEEDS_TWICE: [u64; 3] = [1, 7, 8];

#[test]
fn fixed_seeds_keep_the_contract_before_and_after_a_power_failure() {
    let mut tally = ServiceTally::default();
    for seed in SEEDS {
        let outcome = run_service_seed(seed, Course::BriefWithoutFaults, false).unwrap();
        assert_eq!(outcome.violation, None, "seed {seed}");
        tally.add(&outcome);
    }
    assert!(tally.counts.acknowledged > 100, "{tally:?}");
    assert!(tally.seeds_by_nodes.keys().eq(&[1, 3, 5]), "{tally:?}");
    assert!(tally.counts.answers_timed > 100, "{tally:?}");
    assert!(tally.counts.kept > 100, "{tally:?}");
    assert!(tally.counts.takeovers > 0, "{tally:?}");
    assert!(tally.counts.logged_events > 0, "{tally:?}");
}

#[test]
fn a_seed_run_twice_leaves_the_same_trace() {
    for seed in SEEDS_TWICE {
        let traced = || run_service_seed(seed, Course::Brief, true).unwrap();
        let (first, second) = (traced(), traced());
        let lines = first.lines.iter().zip(&second.lines);
        let differing = lines.into_iter().find(|(a, b)| a != b);
        assert_eq!(differing, None, "seed {seed}");
        assert_eq!(first, second, "seed {seed}");
    }
}
