import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, type Locator } from "@playwright/test";

/** Clicks a button that copies, and returns what it has copied. */
export async function copiedBy(button: Locator) {
  const page = button.page();
  const read = () => page.evaluate(() => navigator.clipboard.readText());
  await page.evaluate(() => navigator.clipboard.writeText(""));
  await button.click();
  await expect.poll(read).not.toBe("");
  return read();
}

/** Runs a command as if it were pasted into a shell, without the proxies of the environment. */
export async function runInShell(command: string, options: { cwd?: string; env?: Record<string, string> } = {}) {
  const env = { PATH: process.env.PATH, ...options.env };
  return (await promisify(execFile)("sh", ["-c", command], { cwd: options.cwd, env })).stdout;
}
