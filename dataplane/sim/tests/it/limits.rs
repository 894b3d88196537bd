//! Every limit and setting of a tenant, on one node and on three. With `--nocapture` the figures are printed.

use tessera_sim::limits::Check;

fn holds(check: Check, nodes: u64) {
    let findings = check.run(0, nodes).unwrap();
    println!("{check:?}, nodes: {nodes}\n{findings}");
    assert!(findings.failures.is_empty() && !findings.figures.is_empty());
}

#[test]
fn every_row_holds_in_every_situation_on_one_node() {
    holds(Check::Matrix, 1);
}

#[test]
fn every_row_holds_in_every_situation_on_three_nodes() {
    holds(Check::Matrix, 3);
}

#[test]
fn rates_are_exact_on_one_node() {
    holds(Check::Rates { per_second: 12 }, 1);
}

#[test]
fn rates_are_exact_on_three_nodes_also_if_one_is_cut_off() {
    holds(Check::Rates { per_second: 12 }, 3);
}

#[test]
fn rates_are_exact_on_nodes_that_do_not_divide_them_evenly() {
    holds(Check::Rates { per_second: 16 }, 7);
}

#[test]
fn clients_that_read_nothing_take_no_more_memory_than_the_limit() {
    holds(Check::Memory, 1);
}

#[test]
fn one_of_many_clients_gets_the_last_place_on_one_node() {
    holds(Check::Races { rounds: 4 }, 1);
}

#[test]
fn one_of_many_clients_gets_the_last_place_on_three_nodes() {
    holds(Check::Races { rounds: 4 }, 3);
}
