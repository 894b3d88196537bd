import { expect, test } from "@playwright/test";
import { findingsOf, type Observations } from "../../app/pages/platform/attention/findings";
import { healthyCluster, REVISION } from "../support/cluster";

type State = ReturnType<typeof healthyCluster>;

const titlesOf = (observations: Observations) => findingsOf(observations).map(({ tone, title }) => `${tone}: ${title}`);
const SECOND = "Node `10.0.0.2:7882`";

/** The titles after changes to the second node of a cluster that is well. */
function withSecond(node: Partial<State["nodes"][1]>, member: Partial<State["members"][1]> = {}) {
  const state = healthyCluster();
  Object.assign(state.nodes[1], node);
  Object.assign(state.members[1], member);
  return titlesOf(state);
}

test("nothing needs attention if all is well, if a node is alone, or if nothing is known", () => {
  expect(titlesOf(healthyCluster())).toEqual([]);
  expect(titlesOf({ nodes: healthyCluster().nodes.slice(0, 1), revision: REVISION, cluster: null })).toEqual([]);
  expect(titlesOf({})).toEqual([]);
});

test("a node that is down differs from one that only the cluster or only the control plane misses", () => {
  expect(withSecond({ live: false, applied_revision: 1 }, { is_reachable: false })).toEqual([`bad: ${SECOND} is down`]);
  expect(withSecond({}, { is_reachable: false })).toEqual([`bad: ${SECOND} is cut off from the cluster`]);
  expect(withSecond({ live: false })).toEqual([`warn: ${SECOND} cannot reach the control plane`]);
});

test("a node that is gone matters only while it runs", () => {
  const removed = { state: "removed", is_reachable: false } as const;
  expect(withSecond({ gone: true, live: false }, removed)).toEqual([]);
  expect(withSecond({ gone: true }, removed)).toEqual([`bad: ${SECOND} is running outside the cluster`]);
});

test("the troubles of a node come worst first, and a problem explains a late configuration", () => {
  expect(withSecond({ applied_revision: REVISION - 1 }, { state: "leaving", is_behind: true, disk: "full" })).toEqual([
    `bad: ${SECOND} has a full disk`,
    `warn: ${SECOND} has an outdated configuration`,
    `warn: ${SECOND} is lagging`,
    `info: ${SECOND} is draining`,
  ]);
  expect(withSecond({ applied_revision: null, problem: "wrong key" })).toEqual([`bad: ${SECOND} reports a problem`]);
  expect(withSecond({ applied_revision: REVISION + 1 })).toEqual([]);
});

test("if all nodes are down, one finding says so", () => {
  const nodes = healthyCluster().nodes.map((node) => ({ ...node, live: false }));
  expect(titlesOf({ nodes, cluster: null })).toEqual(["bad: No nodes are reporting to the control plane"]);
  expect(titlesOf({ nodes: [], cluster: null })).toEqual(["bad: No nodes"]);
});

test("a range without leader is urgent, and a relayed pair is told once", () => {
  const state = healthyCluster();
  state.range.leader = null;
  state.members[0].relayed = [{ node: "2", relay: "3" }];
  state.members[1].relayed = [{ node: "1", relay: "3" }];
  expect(titlesOf(state)).toEqual([
    "bad: 1 range has no leader",
    "warn: Nodes `10.0.0.1:7882` and `10.0.0.2:7882` cannot reach each other",
  ]);
});

test("the level can be raised only to what every member is known to know", () => {
  const state = healthyCluster();
  state.cluster.level = 3;
  expect(titlesOf(state)).toEqual(["info: The cluster can be raised to level 4"]);
  Object.assign(state.members[1], { level_max: 3, version: "0.9.0" });
  expect(titlesOf(state)).toEqual(["info: The nodes run 2 different versions"]);
  Object.assign(state.members[1], { level_max: 4, is_reachable: false });
  expect(titlesOf(state)).toEqual([`bad: ${SECOND} is cut off from the cluster`]);
});

test("tenants are counted once, and a count from a first page says that there are more", () => {
  const near = (name: string, percent: number) => ({ tenant: "demo", name, usage: 1, percent });
  expect(titlesOf({ nearLimits: { data: [near("a", 80), near("b", 99)] } })).toEqual([
    "info: 1 tenant is near a limit",
  ]);
  const unknownTenants = { data: [{ id: "ten_a", nodes: [] }], next_cursor: "more" };
  expect(titlesOf({ nearLimits: { data: [near("a", 100)], next_cursor: "more" }, unknownTenants })).toEqual([
    "warn: Nodes have data of more than 1 unknown tenant",
    "warn: At least 1 tenant is at or near a limit",
  ]);
});
