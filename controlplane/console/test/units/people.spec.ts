import { expect, test } from "@playwright/test";
import { type KeyDraft, keyRequestOf } from "../../app/pages/keys/keyDraft";
import { PLATFORM_KEYS } from "../../app/pages/keys/owners";
import { titleOfAgent } from "../../app/pages/organization/account/browsers";
import { nearestName } from "../../app/parts/objectNames";

test("a key gets no scope that was ticked under another role, and never all by mistake", () => {
  const draft: KeyDraft = {
    name: "CI",
    role: "platform-viewer",
    hasChosenScopes: true,
    scopes: ["users:write", "usage:read"],
    lifetime: "7",
    expires_at: "",
  };
  const requestOf = (changes: Partial<KeyDraft>) => keyRequestOf({ ...draft, ...changes }, PLATFORM_KEYS, 0);
  expect(requestOf({})).toMatchObject({ scopes: ["usage:read"], expires_at: "1970-01-08T00:00:00.000Z" });
  expect(requestOf({ hasChosenScopes: false, lifetime: "never" })).toEqual({ name: "CI", role: "platform-viewer" });
  expect(() => requestOf({ scopes: ["users:write"] })).toThrow("at least one scope");
  expect(() => requestOf({ lifetime: "date" })).toThrow("in the future");
});

test("a browser is named by itself, not by those from which it descends", () => {
  expect(titleOfAgent("Mozilla/5.0 (Windows NT 10.0) Chrome/140.0 Safari/537.36 Edg/140.0")).toBe("Edge on Windows");
  expect(titleOfAgent("Mozilla/5.0 (Linux; Android 16) Chrome/140.0 Mobile Safari/537.36")).toBe("Chrome on Android");
  expect(titleOfAgent("curl/8.5.0")).toBe("curl/8.5.0");
});

test("a proposed slug is a DNS label, or empty", () => {
  expect(["Müller & Söhne", "3M (Europe)", "株式会社"].map(nearestName)).toEqual(["muller-sohne", "m-europe", ""]);
  expect(nearestName(`${"a".repeat(62)} b`)).toBe("a".repeat(62));
});
