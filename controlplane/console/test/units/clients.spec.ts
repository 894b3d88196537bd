import { expect, test } from "@playwright/test";
import type { DeliveryCheck, TraceRecord } from "tessera-sdk";
import { splitAtNames } from "../../app/format/text";
import { stagesOf, wayOf } from "../../app/pages/clients/explain/checks";
import { topicMatching } from "../../app/pages/clients/names";
import { EMPTY_LOG, isProblem, jsonLinesOf, RECORDS_MAX, withRecords } from "../../app/pages/clients/trace/log";
import { LIVE_EVENTS_MAX, withStreamed } from "../../app/parts/events/merge";
import { sentenceOf } from "../../app/parts/events/sentences";
import { dropInSteps } from "../../app/parts/message/dropQueued";

const record = (members: Partial<TraceRecord>) => ({
  at: "2027-01-01T00:00:00Z",
  kind: "sent",
  detail: "",
  ...members,
});

const check = (name: string, result: DeliveryCheck["result"]) => ({ name, result, detail: "" });

test("a stream that begins before the history ends in the true order", () => {
  const events = (ids: string) => [...ids].map((id) => ({ id }));
  expect(withStreamed(events("cba"), events("cde"))).toEqual(events("edcba"));
  expect(withStreamed(withStreamed(events("ed"), events("bc")), events("def"))).toEqual(events("fedcb"));
  const many = Array.from({ length: LIVE_EVENTS_MAX }, (_, id) => ({ id: String(id) }));
  expect(withStreamed(events("a"), many)).toEqual(many.toReversed());
});

test("events that a later server sends still make a sentence", () => {
  const left = sentenceOf({ type: "tessera.client.disconnected.v1", data: { cause: "moved_away" } });
  expect(left.text).toBe("went offline: moved away.");
  expect(sentenceOf({ type: "constructor", data: {} }).text).toBe("There was an event of the type constructor.");
});

test("a trace keeps its last records, each with its own key", () => {
  const records = Array.from({ length: RECORDS_MAX }, (_, packet_id) => record({ packet_id }));
  const log = withRecords(withRecords(EMPTY_LOG, [record({ kind: "started" }), ...records]), records.slice(0, 2));
  expect(log.count).toBe(RECORDS_MAX + 2);
  expect(new Set(log.rows.map(({ key }) => key)).size).toBe(RECORDS_MAX);
  expect(jsonLinesOf(log.rows.slice(0, 2))).toBe(`${JSON.stringify(records[0])}\n${JSON.stringify(records[1])}\n`);
  const kinds = [{}, { reason: "not_authorized" }, { kind: "dropped" }];
  expect(kinds.map(record).map(isProblem)).toEqual([false, true, true]);
});

test("dropping a queue ends although publishers keep it full", async () => {
  const step = { dropped: 1_000, remaining: 1_500, more: true };
  expect(await dropInSteps(async () => ({ data: step }))).toBe(3_000);
});

test("checks keep their order, and a stage has the gravest outcome of its checks", () => {
  const checks = [
    check("tenant", "passed"),
    check("publisher", "unknown"),
    check("admission", "passed"),
    check("added_later", "failed"),
    check("subscription", "unknown"),
  ];
  const stages = stagesOf({ checks, verdict: "queued", cause: "added_later" });
  expect(wayOf(stages).map(({ outcome }) => outcome)).toEqual(["passes", "delays", "open"]);
  expect(stages[1]?.steps[1]).toMatchObject({ title: "Added later", outcome: "delays" });
});

test("a sleeping client only delays a message that a missing subscription stops", () => {
  const checks = [
    check("admission", "passed"),
    check("connection", "failed"),
    check("subscription", "failed"),
    check("qos", "passed"),
  ];
  const way = wayOf(stagesOf({ checks, verdict: "not_delivered", cause: "subscription" }));
  expect(way.map(({ outcome }) => outcome)).toEqual(["delays", "stops", "unreached"]);
});

test("a topic is made from a filter", () => {
  const filters = ["a/+/b/#", "$share/group/a", "$oshare/group/+", "$queue/a"];
  expect(filters.map(topicMatching)).toEqual(["a/test/b/test", "a", "test", "a"]);
});

test("a name in a sentence keeps its own backticks", () => {
  const names = splitAtNames("`a`b` matches `c`.").filter(({ isName }) => isName);
  expect(names.map(({ text }) => text)).toEqual(["a`b", "c"]);
});
