import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "@playwright/test";
import { databaseUrlOf, PROGRAM, type Ready } from "./installation";

/** Below the ports that the system hands out, and apart from those of the tests' installations. */
const [PROXY, CONTROL, NODE, NODE_ADMIN, NODE_CLUSTER] = [17441, 17442, 17443, 17444, 17445].map(
  (port) => `127.0.0.1:${port}`,
);

export const PROXY_URL = `https://${PROXY}`;

/** Adds a node, a control plane and nginx to a cluster, set up by the blocks of "Behind nginx" in `docs/install.md`. */
export class NginxSetup {
  readonly #folder = mkdtempSync(join(tmpdir(), "tessera-nginx-"));
  readonly #children: ChildProcess[] = [];
  readonly #ready: Ready;
  /** Clients must trust the authority in this file. */
  readonly caFile: string;

  constructor(ready: Ready) {
    this.#ready = ready;
    this.caFile = this.#ofFirstNode("--control-ca-file");
  }

  async start(): Promise<void> {
    const keys = ["--push-key-file", "--server-key-file"].flatMap((name) => [name, this.#ofFirstNode(name)]);
    const options = this.#block("ini").split('"')[1]?.split(" ") ?? [];
    await this.#run("nginx", ["-e", "stderr", "-p", this.#folder, "-c", this.#write("nginx.conf", this.#nginxFile())]);
    await this.#run(PROGRAM, ["control", `--listen=${CONTROL}`, ...keys, ...options]);
    await this.#run(PROGRAM, [
      "node",
      "--config",
      this.#write("node.toml", this.#block("toml")),
      ...keys,
      ...this.#joining(),
    ]);
    for (const address of [CONTROL, NODE_ADMIN]) {
      await expect.poll(() => fetch(`http://${address}/readyz`).then(({ status }) => status, String)).toBe(200);
    }
  }

  async stop(): Promise<void> {
    for (const child of this.#children) {
      if (child.kill("SIGKILL")) await once(child, "exit");
    }
    rmSync(this.#folder, { recursive: true });
  }

  #joining(): string[] {
    const token = execFileSync(PROGRAM, ["cluster", "token", "--data-dir", this.#ofFirstNode("--data-dir")], {
      encoding: "utf8",
    });
    return [
      "--ephemeral",
      `--data-dir=${join(this.#folder, "node")}`,
      `--admin-listen=${NODE_ADMIN}`,
      `--control-url=http://${CONTROL}`,
      `--cluster-listen=${NODE_CLUSTER}`,
      `--join=${this.#ofFirstNode("--cluster-listen")}`,
      `--join-token-file=${this.#write("join.token", token)}`,
    ];
  }

  /** One process, which writes only to its own folder. */
  #nginxFile(): string {
    const folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
    return `daemon off; master_process off; pid nginx.pid; events {}
      http { access_log off; ${folders.join(" ")} ${this.#block("nginx")} }`;
  }

  #block(language: string): string {
    const page = readFileSync("../../docs/install.md", "utf8").split("## Behind nginx")[1] ?? "";
    return (page.split(`\`\`\`${language}\n`)[1]?.split("```")[0] ?? "")
      .replace(/\/\/cloud\.example\.com(:443)?/g, `//${PROXY}`)
      .replace(/listen \S+/g, `listen ${PROXY}`)
      .replace("127.0.0.1:7880", `${CONTROL}`)
      .replace("127.0.0.1:8083", `${NODE}`)
      .replace("/etc/tessera/tls.pem", this.#ofFirstNode("--tls-certificate-file"))
      .replace("/etc/tessera/tls.key", this.#ofFirstNode("--tls-key-file"));
  }

  #ofFirstNode(option: string): string {
    const words = readFileSync(`/proc/${this.#ready.node_pids[0]}/cmdline`, "utf8").split("\0");
    expect(words).toContain(option);
    return words[words.indexOf(option) + 1] ?? "";
  }

  #write(name: string, text: string): string {
    const path = join(this.#folder, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  }

  async #run(program: string, words: string[]): Promise<void> {
    const env = { ...process.env, DATABASE_URL: databaseUrlOf(this.#ready), TESSERA_LOG: "error" };
    const child = spawn(program, words, { env, stdio: ["ignore", "ignore", "inherit"] });
    await once(child, "spawn");
    this.#children.push(child);
  }
}
