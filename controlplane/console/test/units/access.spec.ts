import { expect, test } from "@playwright/test";
import type { ConnectAttempt, PolicyStatement } from "tessera-sdk";
import { withoutPrivateKeys } from "../../app/format/pem";
import * as ban from "../../app/pages/access/bans/draft";
import { readImport } from "../../app/pages/access/credentials/imports";
import { summarize } from "../../app/pages/access/policies/summary";
import { groupByCause } from "../../app/pages/access/refusals/groups";
import * as issuer from "../../app/parts/issuers/draft";
import { labelsOf, labelsPatch } from "../../app/parts/labels/labels";
import { checkName, proposeName } from "../../app/parts/objectNames";
import { draftOf, inOtherView, statementsOf } from "../../app/parts/policy/statements";

test("statements stay the same through form and JSON", () => {
  const statements: PolicyStatement[] = [
    { effect: "allow", actions: ["will", "publish"], topics: [" a /{username}", "#"] },
    { effect: "deny", actions: ["connect"] },
    { effect: "allow", actions: ["connect"], topics: ["{username}"] },
  ];
  const form = inOtherView(inOtherView(draftOf(statements), ""), "");
  expect([form.view, statementsOf(form, "")]).toEqual(["form", statements]);
  expect(statementsOf({ view: "json", text: JSON.stringify({ statements }) }, "")).toEqual(statements);
});

test("JSON of which the form would lose a part stays JSON", () => {
  const publish = { effect: "allow", actions: ["publish"], topics: ["a"] };
  const changes = [{ note: "x" }, { topics: ["a\nb"] }, { actions: ["read"] }, { effect: 1 }];
  for (const change of changes) {
    const text = JSON.stringify([publish, { ...publish, ...change }]);
    expect(() => inOtherView({ view: "json", text }, ""), text).toThrow("Statement 2");
  }
  expect(() => inOtherView({ view: "json", text: "[" }, "")).toThrow("not valid JSON");
  expect(draftOf([{ effect: "allow", actions: ["publish"], topics: ["a\nb"] }]).view).toBe("json");
});

test("a ban keeps what its fields cannot show exactly", () => {
  const former = { client_ids: ["a\nb"], expires_at: "2020-10-25T01:30:17Z" };
  const draft = ban.draftOf(former);
  const now = Date.parse("2030-01-01T00:00:00Z");
  expect(ban.requestOf({ ...draft, reason: "Floods" }, former, now)).toMatchObject(former);
  expect(ban.requestOf({ ...draft, end: "week" }, former, now).expires_at).toBe("2030-01-08T00:00:00.000Z");
  expect(() => ban.requestOf({ ...draft, expires_at: "2021-01-01T00:00" }, former, now)).toThrow("in the future");
  expect(() => ban.requestOf({ ...draft, client_ids: "\n" }, former, now)).toThrow("at least one");
});

test("an issuer is not saved with a shared key whose value would be lost", () => {
  const withKey = (key: object) =>
    issuer.requestOf({ ...issuer.draftOf(), keySource: "set", keys: JSON.stringify({ keys: [key] }) });
  expect(() => withKey({ kty: "oct" })).toThrow("cannot keep its value");
  expect(withKey({ kty: "oct", kid: "one" }).keys).toEqual({ keys: [{ kty: "oct", kid: "one" }] });
});

test("a proposed name is valid for any client identifier", () => {
  for (const id of ["..", "🙂", "007", "A/b+", `${"x".repeat(55)}/y`]) {
    expect(() => checkName(proposeName("client", id)), id).not.toThrow();
  }
  expect(() => checkName("Test")).toThrow("lowercase");
});

test("private keys are removed, also one that is cut off", () => {
  const pem = "-----BEGIN EC PRIVATE KEY-----\na\n-----END EC PRIVATE KEY-----\nkept\n-----BEGIN PRIVATE KEY-----\nb";
  expect(withoutPrivateKeys(pem)).toBe("kept\n");
});

test("a patch removes the labels that are gone, and no name may occur twice", () => {
  const row = { key: 0, name: "constructor", value: "" };
  expect(labelsPatch({ site: "north" }, [row, { key: 1, name: "", value: "" }])).toEqual({
    site: null,
    constructor: "",
  });
  expect(() => labelsOf([row, row])).toThrow("must be unique");
});

test("an imported credential keeps its own policy", () => {
  const entry = { username: "a", password_hash: "h" };
  const read = readImport(JSON.stringify([entry, { ...entry, policy_name: "own" }]), { policy_name: "chosen" });
  expect(read.map(({ policy_name }) => policy_name)).toEqual(["chosen", "own"]);
  expect(() => readImport(JSON.stringify([entry, null]), {})).toThrow("Entry 2");
});

test("a preview that has missed a node is no good news", () => {
  const preview = {
    examined: 3,
    disconnected: 0,
    refused: 0,
    filtered: 0,
    not_examined: 0,
    nodes_missing: 0,
    examples: [],
  };
  expect(summarize(preview).tone).toBe("good");
  expect(summarize({ ...preview, queued_incomplete: true }).tone).toBe("warn");
  expect(summarize({ ...preview, examined: 0, queued_denied: 2 })).toMatchObject({
    tone: "warn",
    sentences: expect.arrayContaining(["2 queued messages would be dropped."]),
  });
  expect(summarize({ ...preview, examined: 0, nodes_missing: 1 })).toMatchObject({
    tone: "warn",
    sentences: [expect.stringContaining("Part of the broker did not respond"), expect.any(String)],
  });
});

test("the attempts of one device are added up", () => {
  const attempt = (cause: string, client_id: string, minute: number): ConnectAttempt => {
    const at = `2030-01-01T00:0${minute}:00Z`;
    return {
      cause,
      client_id,
      username: "u",
      address: "192.0.2.1",
      count: 2,
      explanation: "",
      first_at: at,
      last_at: at,
    };
  };
  const attempts = [
    attempt("busy", "a", 4),
    attempt("banned", "a", 1),
    attempt("banned", "b", 2),
    attempt("banned", "a", 3),
  ];
  expect(groupByCause(attempts)).toMatchObject([
    {
      cause: "banned",
      count: 6,
      devices: [{ client_id: "a", count: 4, first_at: "2030-01-01T00:01:00Z" }, { count: 2 }],
    },
    { cause: "busy", count: 2 },
  ]);
  expect(attempts.map(({ count }) => count)).toEqual([2, 2, 2, 2]);
});
