import { createHmac } from "node:crypto";
import { expect, type Page } from "@playwright/test";
import { shownOnce } from "./people";

const STEP_MS = 30_000;
const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

/** What a user has after the setup. */
export interface Authenticator {
  /** A code that was not used yet. The API accepts one step ahead, so a third code in 30 seconds has to wait. */
  nextCode: () => Promise<string>;
  recoveryCodes: string[];
}

/** RFC 6238, apart from the server's library, as an app computes it. */
export function totpCode(key: string, step: number): string {
  const bits = [...key].map((sign) => BASE32.indexOf(sign).toString(2).padStart(5, "0")).join("");
  const bytes = Buffer.from((bits.match(/.{8}/g) ?? []).map((byte) => Number.parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(step));
  const mac = createHmac("sha1", bytes).update(counter).digest();
  const number = mac.readUInt32BE(mac.readUInt8(mac.length - 1) & 0xf) & 0x7fff_ffff;
  return String(number % 1_000_000).padStart(6, "0");
}

function codesOf(key: string): () => Promise<string> {
  const presentStep = (): number => Math.floor(Date.now() / STEP_MS);
  let usedStep = 0;
  return async () => {
    await expect.poll(presentStep).toBeGreaterThanOrEqual(usedStep);
    usedStep = Math.max(usedStep + 1, presentStep());
    return totpCode(key, usedStep);
  };
}

/** Goes through the page or dialog "Set up two-factor authentication", for a user who has just signed in. */
export async function enrol(page: Page): Promise<Authenticator> {
  await expect(page.getByRole("heading", { name: "Set up two-factor authentication" })).toBeVisible();
  await page.getByRole("button", { name: "Continue", exact: true }).click();
  const nextCode = codesOf((await shownOnce(page)).trim());
  await enterCode(page, await nextCode());
  await expect(page.getByText("Save your recovery codes")).toBeVisible();
  const recoveryCodes = (await shownOnce(page)).trim().split("\n");
  await page.getByRole("button", { name: "I saved these codes" }).click();
  return { nextCode, recoveryCodes };
}

/** Sends the form that asks for a code. It takes a recovery code too. */
export async function enterCode(page: Page, code: string | undefined): Promise<void> {
  await page.getByRole("textbox", { name: /^(Authentication|Recovery) code/ }).fill(code ?? "");
  await page.keyboard.press("Enter");
}
