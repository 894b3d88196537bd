// Tries the logins of standard input with MQTT.js in headless Chromium. The browser loads a page from this program, and
// sends back a line for each login.

import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import tls from "node:tls";

const TIMEOUT_MS = 100_000;
const PAGE = `<!doctype html><title>MQTT.js</title><script type="module">
  import mqtt from "/mqtt.js";
  import { tryAll } from "/round_trip.js";
  const logins = await (await fetch("/logins")).json();
  const lines = await tryAll(mqtt, logins, () => ({}));
  await fetch("/lines", { method: "POST", body: lines.join("\\n") });
</script>`;

const job = JSON.parse(readFileSync(0, "utf8"));
const here = new URL(".", import.meta.url).pathname;
const files = {
  "/": ["text/html", PAGE],
  "/mqtt.js": ["text/javascript", readFileSync(join(here, "node_modules/mqtt/dist/mqtt.esm.js"))],
  "/round_trip.js": ["text/javascript", readFileSync(join(here, "round_trip.mjs"))],
  "/logins": ["application/json", JSON.stringify(job.logins)],
};

/** The hash of the public key of a server whose certificate the authority signed. */
function keyHash(url) {
  const { hostname: host, port } = new URL(url);
  return new Promise((resolve, reject) => {
    const socket = tls.connect({ host, port, ca: readFileSync(job.ca_file) }, () => {
      const key = socket.getPeerX509Certificate().publicKey.export({ type: "spki", format: "der" });
      socket.destroy();
      resolve(createHash("sha256").update(key).digest("base64"));
    });
    socket.on("error", reject);
  });
}

/** Serves the page until the browser has sent its lines. */
function serve(start) {
  return new Promise((resolve, reject) => {
    setTimeout(reject, TIMEOUT_MS, new Error("the browser sends no result"));
    const server = createServer((request, response) => {
      if (request.method === "POST") {
        let lines = "";
        request.on("data", (part) => (lines += part));
        request.on("end", () => response.end(() => resolve(lines)));
        return;
      }
      const [type, content] = files[request.url] ?? ["text/plain", ""];
      response.writeHead(content ? 200 : 404, { "Content-Type": type }).end(content);
    });
    server.listen(0, "127.0.0.1", () => start(`http://127.0.0.1:${server.address().port}/`, reject));
  });
}

// A browser's user would add the authority to the trusted ones. For a test it is enough to trust the server's key.
const secure = job.logins.filter((login) => login.url.startsWith("wss:"));
const trusted = await Promise.all(secure.map((login) => keyHash(login.url)));
const profile = mkdtempSync(join(tmpdir(), "chromium-"));
const options = [
  "--headless",
  "--disable-gpu",
  "--disable-quic",
  "--disable-sync",
  "--disable-background-networking",
  "--disable-component-update",
  "--no-first-run",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
  `--ignore-certificate-errors-spki-list=${trusted.join(",")}`,
  `--user-data-dir=${profile}`,
  // Chromium's sandbox does not work for root.
  ...(process.getuid() === 0 ? ["--no-sandbox"] : []),
];
let browser;
try {
  const lines = await serve((page, reject) => {
    browser = spawn("chromium", [...options, page], { stdio: ["ignore", "ignore", "pipe"] });
    browser.stderr.pipe(process.stderr);
    browser.on("error", reject);
    browser.on("exit", (status) => reject(new Error(`chromium ended with status ${status}`)));
  });
  console.log(lines);
} finally {
  if (browser?.exitCode === null) {
    // Its standard error is closed when all of its processes have ended.
    const ended = new Promise((resolve) => browser.on("close", resolve));
    browser.kill();
    await ended;
  }
  rmSync(profile, { recursive: true, force: true });
}
process.exit();
