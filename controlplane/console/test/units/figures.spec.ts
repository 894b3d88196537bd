import { expect, test } from "@playwright/test";
import type { Quota, Usage } from "tessera-sdk";
import { addMonths, monthsBetween } from "../../app/format/months";
import { changeOf, limitPointer, textsOf } from "../../app/pages/billing/planDraft";
import { groupLimits } from "../../app/pages/limits/groups";
import { type Load, loadHistory, slowAverage, timelineOf, withSample } from "../../app/pages/overview/timeline";
import { periodOf, rangeOf } from "../../app/pages/usage/periods";
import { BYTES, COUNT, RATE, ticksUpTo } from "../../app/parts/chart/data";
import { amountText, parseAmount } from "../../app/parts/limits/amounts";
import { formatShare } from "../../app/parts/limits/shares";
import { decimalOf, formatExactMoney, formatMoney, moneyText, parseMoney } from "../../app/parts/money/millionths";

const NOON = Date.parse("2027-03-01T12:00:00Z");
const MINUTE = 60_000;

function step(minute: number, messages_in: number): Usage {
  const [start = "", end = ""] = [minute, minute + 5].map((one) => new Date(NOON + one * MINUTE).toISOString());
  const others = { messages_out: 0, messages_dropped: 0, bytes_in: 0, bytes_out: 0, connection_seconds: 0 };
  return { start, end, messages_in, connections_peak: 0, stored_bytes_peak: 0, ...others };
}

function quota(name: string, rest: Partial<Quota>): Quota {
  return {
    name,
    unit: "things",
    scope: "tenant",
    source: "plan",
    description: "",
    at_limit: { v3: "", v5: "" },
    ...rest,
  };
}

function load(minute: number): Load {
  return { at: NOON + minute * MINUTE, connections: 1, inPerSecond: 0, outPerSecond: 0, storedBytes: 0 };
}

test("money is converted without floating-point errors", () => {
  expect(["0", "8.2", "1.0050", " 0.000001 ", "999999999.999999"].map(parseMoney)).toEqual([
    0, 8_200_000, 1_005_000, 1, 999_999_999_999_999,
  ]);
  for (const text of ["", "1,50", "-1", "1e3", "0.0000001", "99999999999"])
    expect(parseMoney(text), text).toBeUndefined();
  expect([0, 1, 10_000_000, 5_000_800].map(decimalOf)).toEqual(["0", "0.000001", "10", "5.0008"]);
  expect([0, 800, 1_005_000].map((amount) => formatMoney(amount, "EUR"))).toEqual(["€0.00", "€0.0008", "€1.01"]);
  expect(formatMoney(120_400_000, "JPY")).toBe("¥120");
  expect(formatExactMoney(Number.MAX_SAFE_INTEGER, "EUR")).toBe("€9,007,199,254.740991");
});

test("the amount of a limit is read with its unit, and nothing is rounded", () => {
  expect(parseAmount("1.5 gib", "bytes per second")).toBe(1.5 * 1024 ** 3);
  expect(parseAmount("25,000", "connections")).toBe(25_000);
  expect(parseAmount("7d", "seconds")).toBe(604_800);
  for (const text of ["1,5", "0.1 KiB", "5 MB", "-1", ""]) expect(parseAmount(text, "bytes"), text).toBeUndefined();
  expect(parseAmount("1 KiB", "connections")).toBeUndefined();
  for (const bytes of [1, 1025, 73_728, 2 ** 50]) expect(parseAmount(amountText(bytes, "bytes"), "bytes")).toBe(bytes);
  expect([0, 0.001, 29 / 100, 0.999].map(formatShare)).toEqual(["0%", "<1%", "29%", "99%"]);
});

test("a number that countries read differently is refused", () => {
  for (const text of ["20.000", " 1.000 ", "1.000.000", "1000.000", "1.500 GiB", "1,500 GiB", "0,500", "1.000,00"]) {
    expect(parseAmount(text, "bytes"), text).toBeUndefined();
    expect(parseMoney(text), text).toBeUndefined();
  }
  expect(parseMoney("0.125")).toBe(125_000);
  expect(parseMoney(moneyText(1_005_000))).toBe(1_005_000);
  expect(parseAmount(amountText(1500 * 1024, "bytes"), "bytes")).toBe(1500 * 1024);
});

test("limits that are near or were exceeded come first, the fullest at the top", () => {
  const groups = groupLimits([
    quota("aliases", { scope: "connection" }),
    quota("speed", { unit: "things per second" }),
    quota("refusing", { scope: "client", exceeded: 1 }),
    quota("roomy", { usage: 79, limit: 100 }),
    quota("near", { usage: 80, limit: 100 }),
  ]);
  expect(groups.map(({ title, quotas }) => `${title}: ${quotas.map(({ name }) => name)}`)).toEqual([
    "Needs attention: near,refusing",
    "Totals: roomy",
    "Rates: speed",
    "Per connection: aliases",
  ]);
});

test("a step that nodes have not reported in full is not shown as a drop", () => {
  const history = loadHistory([step(0, 600), step(5, 500), step(10, 0)], 0, NOON + 10.5 * MINUTE);
  expect(history).toMatchObject([{ at: NOON + 2.5 * MINUTE, inPerSecond: 2 }]);
});

test("the history of a new tenant begins at its creation, with its average since", () => {
  const created = NOON + 4.5 * MINUTE;
  const steps = [step(-5, 0), step(0, 90), step(5, 30)];
  expect(loadHistory(steps, created, created + MINUTE)).toMatchObject([{ at: created, inPerSecond: 2 }]);
  expect(loadHistory(steps, created, created + 3 * MINUTE)).toMatchObject([{ at: created, inPerSecond: 3 }]);
});

test("the history fills the gaps between samples, and lines begin at the edge of the range", () => {
  const { loads, range } = timelineOf([0, 5, 10, 15].map(load), [9.9, 20].map(load), NOON + 20 * MINUTE, 14 * MINUTE);
  expect(loads).toEqual([5, 9.9, 15, 20].map(load));
  expect(range).toEqual([NOON + 6 * MINUTE, NOON + 20 * MINUTE]);
});

test("samples are bounded, and there are none before a node has measured", () => {
  expect(withSample([], [quota("connections", { usage: 0 })], NOON)).toEqual([]);
  const many = Array.from({ length: 720 }, (_, index) => load(index - 720));
  const samples = withSample(many, [quota("connections", { usage: 7, reported_at: "2027-03-01T12:00:00Z" })], NOON);
  expect(samples).toHaveLength(720);
  expect(samples.at(-1)).toMatchObject({ at: NOON, connections: 7 });
});

test("slow traffic has one average, whichever way a sample is rounded, and a burst has none", () => {
  const averageAt = (inPerSecond: number) =>
    slowAverage([step(-5, 900), step(0, 15), step(5, 6)], [{ ...load(6), inPerSecond }, load(7)], 0, NOON + 7 * MINUTE)
      ?.inPerSecond;
  expect([0, 1, 50].map(averageAt)).toEqual([0.05, 0.05, undefined]);
});

test("the ticks of an axis are round, and reach the highest value", () => {
  expect(ticksUpTo(27, COUNT)).toEqual([0, 10, 20, 30]);
  expect(ticksUpTo(1, COUNT)).toEqual([0, 1]);
  expect(ticksUpTo(3_000, BYTES)).toEqual([0, 1024, 2048, 3072]);
  expect(ticksUpTo(0.017, RATE).map(RATE.formatTick)).toEqual(["0", "0.005", "0.01", "0.015", "0.02"]);
});

test("periods are whole days and months in UTC", () => {
  const range = (name: string, first = "", last = "") => rangeOf(periodOf(name, first, last, NOON), NOON);
  expect(range("last-month")).toEqual({ step: "1d", from: new Date("2027-02-01"), to: new Date("2027-03-01") });
  expect(range("days", "2027-02-28", "2027-02-27")).toEqual({
    step: "1h",
    from: new Date("2027-02-27"),
    to: new Date("2027-03-01"),
  });
  expect(range("days", "2026-01-01", "2026-01-01").step).toBe("1d");
  expect(range("days", "nonsense").from).toEqual(new Date("2027-02-23"));
  expect(addMonths("2027-01", -1)).toBe("2026-12");
  expect(monthsBetween("2026-11", "2027-02")).toEqual(["2026-11", "2026-12", "2027-01"]);
});

test("a new version names the limits that differ, and a new plan names all", () => {
  const limits = [
    { name: "connections", unit: "connections", limit: 100 },
    { name: "queue_bytes", unit: "bytes", limit: 4096 },
  ];
  const origin = { slug: "gold", limits };
  const texts = { ...textsOf(origin, "EUR"), [limitPointer("connections")]: "" };
  expect(changeOf(origin, texts, false, false)).toEqual({ prices: null, quotas: { connections: { limit: null } } });
  expect(changeOf(origin, texts, false, true).quotas).toEqual({
    connections: { limit: null },
    queue_bytes: { limit: 4096 },
  });
});
