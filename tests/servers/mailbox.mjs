// An SMTP server on loopback. It prints its port, and then each mail that it accepts, as lines of JSON.
// It ends when its standard input does.
// usage: node mailbox.mjs PORT

import PostalMime from "postal-mime";
import { SMTPServer } from "smtp-server";

const USER = "tessera";
const PASSWORD = "p@ss word";
/** Mail to this address is refused for good. */
const UNKNOWN = "nobody@example.com";
/** The first mail to each of these is refused with a reply about the sender's account. */
const refusedOnce = new Map([
  ["daily-limit@example.com", { responseCode: 550, message: "5.4.5 too much mail today" }],
  ["no-relay@example.com", { responseCode: 550, message: "relaying is not allowed" }],
  ["unverified@example.com", { responseCode: 554, message: "this identity is not verified" }],
]);

/** @param {object} line */
const print = (line) => console.log(JSON.stringify(line));

const server = new SMTPServer({
  disabledCommands: ["STARTTLS"],
  allowInsecureAuth: true,
  disableReverseLookup: true,

  /**
   * @param {{username: string, password: string}} login
   * @param {object} _session
   * @param {(error: Error | null, result?: {user: string}) => void} reply
   */
  onAuth({ username, password }, _session, reply) {
    if (username === USER && password === PASSWORD) reply(null, { user: username });
    else reply(new Error("wrong user name or password"));
  },

  /**
   * @param {{address: string}} recipient
   * @param {object} _session
   * @param {(error: Error | null) => void} reply
   */
  onRcptTo({ address }, _session, reply) {
    const refusal = refusedOnce.get(address);
    if (refusedOnce.delete(address)) reply(Object.assign(new Error(), refusal));
    else reply(address === UNKNOWN ? new Error("no such mailbox") : null);
  },

  /**
   * @param {import("node:stream").Readable} stream
   * @param {{envelope: {rcptTo: {address: string}[]}, hostNameAppearsAs: string}} session
   * @param {() => void} reply
   */
  async onData(stream, { envelope, hostNameAppearsAs }, reply) {
    const { from, subject, text, html = "" } = await PostalMime.parse(Buffer.concat(await stream.toArray()));
    const mail = { client_name: hostNameAppearsAs, from: from.address, sender_name: from.name, subject, text, html };
    for (const { address } of envelope.rcptTo) print({ ...mail, to: address });
    reply();
  },
});

// A control plane may be killed while it sends.
server.on("error", (/** @type {Error} */ error) => console.error(error.message));
server.listen(Number(process.argv[2]), "127.0.0.1", () => print({ port: server.server.address().port }));
process.stdin.on("end", () => process.exit()).resume();
