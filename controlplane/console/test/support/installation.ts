import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { startMailServer } from "./mail";

/** The members of the ready file of `tessera dev` that tests use. */
export interface Ready {
  api_url: string;
  platform_api_key: string;
  organization: string;
  tenant: string;
  admin: { email: string };
  mqtt_ports: number[];
}

export function readReadyFile(): Ready {
  return JSON.parse(readFileSync(process.env.TESSERA_TEST_READY_FILE ?? "", "utf8"));
}

/** Starts the one installation that all tests share, unless `TESSERA_TEST_READY_FILE` names one that runs. */
export default async function startInstallation() {
  if (process.env.TESSERA_TEST_READY_FILE) return;
  const folder = mkdtempSync(join(tmpdir(), "tessera-console-"));
  chmodSync(folder, 0o700);
  const readyFile = join(folder, "ready.json");
  const mailFolder = join(folder, "mail");
  mkdirSync(mailFolder);
  Object.assign(process.env, { TESSERA_TEST_READY_FILE: readyFile, TESSERA_TEST_MAIL: mailFolder });

  const mail = await startMailServer(mailFolder);
  // If a port is in use, dev takes the next free one.
  const options = `--ephemeral --nodes 3 --demo --mqtt-port 18860 --api-port 17860 --smtp-url ${mail.url}`.split(" ");
  const program = process.env.TESSERA_PROGRAM ?? "../../target/release/tessera";
  const dev = spawn(program, ["dev", ...options, "--ready-file", readyFile], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  await once(dev, "spawn");
  const exited = once(dev, "exit");
  while (!existsSync(readyFile)) {
    if (dev.exitCode !== null || dev.signalCode !== null) throw new Error("tessera dev has ended before it was ready");
    await pause(100);
  }
  return async () => {
    dev.kill();
    await exited;
    mail.close();
    rmSync(folder, { recursive: true });
  };
}
