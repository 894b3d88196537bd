import { expect, test } from "@playwright/test";
import { formatMessageRate, RateMeter } from "../../app/pages/workbench/explorer/rate";
import { EXPANDED, nodeMatcher, rowsOf, TWO_LEVELS, withOpen } from "../../app/pages/workbench/explorer/rows";
import { BYTES_MAX, LiveTree, NODES_MAX, USUAL, WATCHED } from "../../app/pages/workbench/explorer/tree";
import { COMPARED_LINES_MAX, comparePayloads, FIELDS_MAX, numbersOf } from "../../app/pages/workbench/explorer/values";
import { READING, ticksAround } from "../../app/parts/chart/reading";
import { indentJson, jsonPieces } from "../../app/parts/payload/json";

function content(text: string) {
  const payload = new TextEncoder().encode(text);
  return { payload, size: payload.length };
}

function message(topic: string, text = "", retain = false) {
  return { topic, ...content(text), qos: 0 as const, retain, properties: {} };
}

function treeOf(...topics: string[]) {
  const tree = new LiveTree();
  for (const topic of topics) tree.add(message(topic), 0);
  return tree;
}

function listed(...parameters: Parameters<typeof rowsOf>) {
  return rowsOf(...parameters).map(({ node }) => node.topic);
}

test("topics are in natural order, with empty levels, and branches count what lies below them", () => {
  const tree = treeOf("a/10", "a/2/x", "a/2", "a/2", "/a", "a/");
  expect(listed(tree.root, EXPANDED)).toEqual(["", "/a", "a", "a/", "a/2", "a/2/x", "a/10"]);
  expect(listed(tree.root, withOpen(TWO_LEVELS, ["", "a/2"], false))).toEqual(["", "a", "a/", "a/2", "a/10"]);
  expect(tree.find("a")).toMatchObject({ topicCount: 4, messageCount: 5 });
});

test("a search finds topics, filters and the present value", () => {
  const tree = treeOf("a/Pump/x", "a/valve/x", "b");
  expect(listed(tree.root, EXPANDED, nodeMatcher("pump"))).toEqual(["a", "a/Pump", "a/Pump/x"]);
  expect(listed(tree.root, EXPANDED, nodeMatcher("+"))).toEqual(["b"]);
  const matcher = nodeMatcher("alarm");
  tree.add(message("b", "ALARM"), 0);
  expect(listed(tree.root, EXPANDED, matcher)).toEqual(["b"]);
  tree.add(message("b", "fine"), 0);
  expect(listed(tree.root, EXPANDED, matcher)).toEqual([]);
});

test("a retained message counts only if it is news, and never for the rate", () => {
  const tree = new LiveTree();
  for (const [index, text] of ["on", "on", "no"].entries()) tree.add(message("a", text, true), index * 5_000);
  expect(tree.root.messageCount).toBe(2);
  expect(tree.root.rate.perSecond(10_000)).toBeUndefined();
});

test("a full tree counts what it skips, and goes on with the topics that it has", () => {
  const tree = treeOf(...Array.from({ length: NODES_MAX - 1 }, (_, index) => String(index)), "a/b", "c", "d", "c");
  expect(tree.skipped).toBe(2);
  expect(tree.find("a")).toBeUndefined();
  expect(tree.find("c")?.messageCount).toBe(2);
});

test("when memory runs out, large topics give way and each keeps a last value", () => {
  const tree = new LiveTree();
  tree.watch("watched");
  for (let at = 0; at < 700; at++) for (const topic of ["small", "watched"]) tree.add(message(topic, "1"), at);
  expect(tree.isTrimmed).toBe(false);
  const large = message("", "x".repeat(100_000));
  for (let index = 0; index < 2_500; index++) tree.add({ ...large, topic: String(index) }, 0);
  const kept = tree.root.children.flatMap(({ history }) => history.messages);
  expect(kept.reduce((sum, { payload }) => sum + payload.buffer.byteLength, 0)).toBeLessThan(tree.bytes);
  expect(tree.bytes).toBeLessThanOrEqual(BYTES_MAX);
  expect(tree.isTrimmed).toBe(true);
  expect(tree.find("0")?.history.last?.size).toBe(100_000);
  expect(tree.find("small")?.history.messages).toHaveLength(USUAL.messages);
  expect(tree.find("watched")?.history.messages).toHaveLength(WATCHED.messages);
});

test("a rate is steady between messages, and ends when they do", () => {
  for (const [gap, text] of [
    [10, "100/s"],
    [1_003, "1/s"],
    [20_000, "3/min"],
    [600_000, "6/h"],
  ] as const) {
    const meter = new RateMeter();
    for (let index = 0; index <= 1_000; index++) meter.add(index * gap);
    const moments = [1_000 * gap, 1_001 * gap, 1_002 * gap + 10_000];
    expect(moments.map((now) => formatMessageRate(meter.perSecond(now)))).toEqual([text, text, "–"]);
  }
});

test("numbers are found at any path, and none is misread", () => {
  const numbers = (text: string) => Object.fromEntries(numbersOf(content(text)));
  expect(numbers('{"a":{"b":[-1.5,null,"2"]},"a.b":true,"c":1e999}')).toEqual({
    "a.b[0]": -1.5,
    "a.b[2]": 2,
    '["a.b"]': 1,
  });
  for (const text of ["21.5", "21.5 °C", "+21.5%\n"]) expect(numbers(text)).toEqual({ value: 21.5 });
  for (const text of ["", "1,5", "1 500", "0x10", "2027-01-02", "1.2.3"]) expect(numbers(text)).toEqual({});
  expect(numbers(`${"[".repeat(5_000)}1${"]".repeat(5_000)}`)).toEqual({});
  expect(numbersOf({ ...content("12"), size: 3 }).size).toBe(0);
  expect(numbersOf(content(`[${"1,".repeat(2 * FIELDS_MAX)}1]`)).size).toBe(FIELDS_MAX);
});

test("a comparison shows only what has changed, and says when it is partial", () => {
  const { lines } = comparePayloads(
    content('{"n":9007199254740992,"a":1}'),
    content('{"n":9007199254740993, "a":1,"b":2}'),
  );
  expect(lines.map(({ change }) => change).join(" ")).toBe("same removed added same added same");
  expect(comparePayloads(content(""), content("a\n".repeat(COMPARED_LINES_MAX + 1))).isPartial).toBe(true);
});

test("an axis fits negative, constant and extreme readings", () => {
  expect(ticksAround(-18.4, -17.1).map(READING.formatTick)).toEqual(["-18.5", "-18", "-17.5", "-17"]);
  for (const [low, high] of [
    [0, 0],
    [0.3, 0.1 + 0.2],
    [0, 5e-324],
    [-1e300, 1e300],
    [1e18, 1e18 + 128],
  ] as const) {
    const ticks = ticksAround(low, high);
    expect(ticks[0]).toBeLessThanOrEqual(low);
    expect(ticks.at(-1)).toBeGreaterThanOrEqual(high);
    expect(new Set(ticks.map(READING.formatTick)).size).toBe(ticks.length);
  }
});

test("syntax colours change no character of JSON", () => {
  const json = indentJson('{"a\\":":["b:",-1e3,null,{}],"":""}') ?? "";
  const pieces = jsonPieces(json);
  expect(pieces.map(({ text }) => text).join("")).toBe(json);
  const kinds = pieces.map(({ kind }) => kind).filter((kind) => kind !== "punctuation");
  expect(kinds.join(" ")).toBe("name string literal literal name string");
});
