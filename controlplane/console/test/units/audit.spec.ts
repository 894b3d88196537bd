import { expect, test } from "@playwright/test";
import type { AuditEntry } from "tessera-sdk";
import { deedOf } from "../../app/pages/audit/deeds";
import { aroundChanges, differenceOf } from "../../app/pages/audit/difference";
import { queryOf } from "../../app/pages/audit/filters";
import type { Line } from "../../app/parts/difference/lines";

const SIGNS = { same: " ", added: "+", removed: "-" };
const shown = (lines: Line[]) => lines.map(({ change, text }) => SIGNS[change] + text.trim());
const changed = (lines: Line[]) => shown(lines.filter(({ change }) => change !== "same"));

test("a difference has only the lines that have changed, without bookkeeping", () => {
  const before = { topics: ["a", "b"], revision: 1, limit: null };
  const after = { topics: ["new", "a", "b", "c"], revision: 2, limit: "null" };
  expect(changed(differenceOf(before, after))).toEqual(['+"new"', '+"c"', '-"limit": null', '+"limit": "null"']);
  expect(changed(differenceOf(before, before))).toEqual([]);
  expect(shown(differenceOf(null, { name: "x" }))).toEqual(['+"name": "x"']);
  expect(shown(differenceOf({ name: "x" }, null))).toEqual(['-"name": "x"']);
  expect(differenceOf(null, undefined)).toEqual([]);
});

test("a change is shown with its neighbours and with what encloses it", () => {
  const state = (e: number) => ({ id: "x", labels: { a: 1, b: 2, c: 3, d: 4, e }, plan: "free", slug: "y" });
  expect(shown(aroundChanges(differenceOf(state(5), state(6))))).toEqual([
    ' "labels": {',
    ' "c": 3',
    ' "d": 4',
    '-"e": 5',
    '+"e": 6',
    " }",
    ' "plan": "free"',
  ]);
});

test("an entry is told in words", () => {
  const told = (operation: string, resource: string, states: Partial<AuditEntry> = {}) =>
    Object.values(deedOf({ id: "", time: "", actor: { type: "system" }, operation, resource, ...states })).join("|");
  expect(told("put_policy", "policies/devices", { after: {} })).toBe("Created policy|devices");
  expect(told("put_policy", "policies/devices", { before: {}, after: {} })).toBe("Changed policy|devices");
  expect(told("delete_api_key", "api-keys/key_1", { before: { name: "CI" } })).toBe("Deleted API key|CI");
  expect(told("drop_queued_messages", "clients/a/queue/queue")).toBe("Dropped queued messages of client|a/queue");
  expect(told("use_link", "sessions/ses_1")).toBe("Signed in with a link|");
  expect(told("paint_shed", "sheds/north")).toBe("Paint shed|north");
});

test("a period includes its last day, and a day that is none does not filter", () => {
  const { from, to } = queryOf({ from: "2027-01-31", to: "2027-01-31" });
  expect([from, to]).toEqual([new Date(2027, 0, 31).toISOString(), new Date(2027, 1, 1).toISOString()]);
  expect(queryOf({ from: "2027-13-45", to: "0002-01-01" })).toEqual({});
});
