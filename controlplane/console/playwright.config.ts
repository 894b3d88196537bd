import { execFileSync } from "node:child_process";
import { defineConfig } from "@playwright/test";

/** Chromium without its windows needs far less processor time. */
const FIND_CHROMIUM = "command -v chromium-headless-shell || command -v chromium";
const chromium = process.env.CHROMIUM ?? execFileSync("sh", ["-c", FIND_CHROMIUM], { encoding: "utf8" }).trim();

export default defineConfig({
  testDir: "test",
  tsconfig: "tsconfig.json",
  globalSetup: "./test/support/installation.ts",
  projects: [
    { name: "tests", testMatch: "*.spec.ts" },
    { name: "pictures", testMatch: "pictures.ts" },
    { name: "measure", testMatch: "measure.ts" },
  ],
  forbidOnly: true,
  fullyParallel: true,
  workers: 2,
  reporter: "list",
  // These only end a test that would never pass. No test depends on how fast the machine is.
  timeout: 240_000,
  expect: { timeout: 60_000 },
  use: {
    actionTimeout: 60_000,
    viewport: { width: 1280, height: 800 },
    locale: "en-GB",
    timezoneId: "UTC",
    permissions: ["clipboard-read", "clipboard-write"],
    contextOptions: { reducedMotion: "reduce" },
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath: chromium,
      // The browser can reach nothing but loopback.
      args: ["--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
    },
  },
});
