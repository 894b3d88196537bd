import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "@playwright/test";

const VERSIONS = "/usr/lib/postgresql";

/** Runs a server until standard input closes. That also happens if this process is killed. */
const WATCH = '"$@" & server=$!; read -r _; kill -INT "$server"; wait "$server"';

/** A program of the newest PostgreSQL that is installed, or the one on `PATH`. */
function program(name: string): string {
  if (!existsSync(VERSIONS)) return name;
  return join(VERSIONS, String(Math.max(...readdirSync(VERSIONS).map(Number))), "bin", name);
}

/** The server refuses to run as root. */
function owner(): { uid: number; gid: number } | undefined {
  const id = (option: string) => Number(execFileSync("id", [option, "postgres"], { encoding: "utf8" }));
  return process.getuid?.() === 0 ? { uid: id("-u"), gid: id("-g") } : undefined;
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

export interface Postgres {
  port: number;
  sql: (statements: string) => string;
  stop: () => Promise<void>;
}

/** Starts a customer's server on loopback, with the database `postgres` and the user `writer`. */
export async function startPostgres(password: string): Promise<Postgres> {
  const folder = mkdtempSync(join(tmpdir(), "tessera-target-"));
  const user = owner();
  if (user) chownSync(folder, user.uid, user.gid);
  const options = { ...user, cwd: folder };
  const logins = ["--username=writer", "--auth-local=trust", "--auth-host=scram-sha-256"];
  execFileSync(program("initdb"), [...logins, "--encoding=UTF8", "--no-sync", "data"], options);
  const port = await freePort();
  const command = [program("postgres"), "-D", "data", "-F", "-h", "127.0.0.1", "-p", `${port}`, "-k", folder];
  const server = spawn("sh", ["-c", WATCH, "watch", ...command], { ...options, stdio: ["pipe", "ignore", "ignore"] });
  const exited = once(server, "exit");
  const connection = ["-h", folder, "-p", `${port}`, "-U", "writer", "-d", "postgres"];
  await expect.poll(() => spawnSync(program("pg_isready"), connection).status).toBe(0);
  const sql = (statements: string) =>
    execFileSync(program("psql"), [...connection, "-XAt", "-c", statements], { encoding: "utf8" }).trim();
  sql(`alter role writer password '${password}'`);
  const stop = async () => {
    server.stdin.end();
    await exited;
    rmSync(folder, { recursive: true });
  };
  return { port, sql, stop };
}
