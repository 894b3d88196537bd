import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { startMailServer } from "./mail";

export const PROGRAM = process.env.TESSERA_PROGRAM ?? "../../target/release/tessera";

/** The members of the ready file of `tessera dev` that tests use. */
export interface Ready {
  api_url: string;
  platform_api_key: string;
  organization: string;
  tenant: string;
  admin: { email: string };
  mqtt_ports: number[];
  control_pid: number;
  node_pids: number[];
}

export function readReadyFile(path = process.env.TESSERA_TEST_READY_FILE ?? ""): Ready {
  return JSON.parse(readFileSync(path, "utf8"));
}

export function databaseUrlOf({ control_pid }: Ready): string {
  const environment = readFileSync(`/proc/${control_pid}/environ`, "utf8");
  return /(?:^|\0)DATABASE_URL=([^\0]+)/.exec(environment)?.[1] ?? "";
}

/** Starts the one installation that all tests share, unless `TESSERA_TEST_READY_FILE` names one that runs. */
export default async function startInstallation() {
  if (process.env.TESSERA_TEST_READY_FILE) return;
  const { readyFile, mailFolder, stop } = await startDev("--nodes 3 --demo --mqtt-port 18860 --api-port 17860");
  Object.assign(process.env, { TESSERA_TEST_READY_FILE: readyFile, TESSERA_TEST_MAIL: mailFolder });
  return stop;
}

/** Starts `tessera dev` with these options, and a mail server for it. */
export async function startDev(moreOptions: string) {
  const folder = mkdtempSync(join(tmpdir(), "tessera-console-"));
  chmodSync(folder, 0o700);
  const readyFile = join(folder, "ready.json");
  const mailFolder = join(folder, "mail");
  mkdirSync(mailFolder);
  const mail = await startMailServer(mailFolder);
  // If a port is in use, dev takes the next free one.
  const options = `--ephemeral ${moreOptions} --smtp-url ${mail.url}`.split(" ");
  const dev = spawn(PROGRAM, ["dev", ...options, "--ready-file", readyFile], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  await once(dev, "spawn");
  const exited = once(dev, "exit");
  while (!existsSync(readyFile)) {
    if (dev.exitCode !== null || dev.signalCode !== null) throw new Error("tessera dev has ended before it was ready");
    await pause(100);
  }
  const stop = async () => {
    dev.kill();
    await exited;
    mail.close();
    rmSync(folder, { recursive: true });
  };
  return { readyFile, mailFolder, stop };
}
