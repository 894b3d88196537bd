import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect } from "@playwright/test";
import PostalMime from "postal-mime";
import { SMTPServer } from "smtp-server";

/** Starts an SMTP server that writes the text of each mail into a file, whose name begins with the recipient. */
export async function startMailServer(folder: string) {
  const server = new SMTPServer({
    disabledCommands: ["AUTH", "STARTTLS"],
    disableReverseLookup: true,
    closeTimeout: 1,
    async onData(stream, { envelope }, done) {
      const { text = "" } = await PostalMime.parse(await buffer(stream));
      const id = randomUUID();
      writeFileSync(join(folder, id), text);
      renameSync(join(folder, id), join(folder, `${envelope.rcptTo[0]?.address} ${id}`));
      done();
    },
  });
  // A client that is stopped resets its connection.
  server.on("error", () => {});
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  return { url: `smtp://127.0.0.1:${(server.server.address() as AddressInfo).port}`, close: () => server.close() };
}

/** Waits for a mail with a link to the console, and returns that link without its origin. */
export async function mailedLink(
  recipient: string,
  folder = process.env.TESSERA_TEST_MAIL ?? "",
  pattern = /\/console\/link#\S+/,
) {
  const find = () =>
    readdirSync(folder)
      .filter((name) => name.startsWith(`${recipient} `))
      .map((name) => pattern.exec(readFileSync(join(folder, name), "utf8"))?.[0])
      .find((link) => link !== undefined);
  await expect.poll(find, { message: `a mail to ${recipient}`, intervals: [100] }).toBeDefined();
  return find() ?? "";
}
