// Tries the logins of standard input with MQTT.js in Node.js.

import { readFileSync } from "node:fs";
import mqtt from "mqtt";
import { tryAll } from "./round_trip.mjs";
import { scram } from "./scram.mjs";

const job = JSON.parse(readFileSync(0, "utf8"));
const options = (login) => {
  const [cert, key] = login.certificate?.map((file) => readFileSync(file)) ?? [];
  return { ca: readFileSync(job.ca_file), cert, key, ...(login.by_scram && scram(login)) };
};
const lines = await tryAll(mqtt, job.logins, options);
console.log(lines.join("\n"));
// The timers of the attempts would keep the process alive.
process.exit();
