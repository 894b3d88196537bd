// Connects with MQTT.js to each address, and sends itself a message there. Runs in Node.js and in browsers.

const TIMEOUT_MS = 60_000;

/** Resolves to the message that came back. `use` may do more with the client, which stays connected until that has ended. */
function sendToItself(mqtt, login, { use = () => {}, ...options }) {
  const topic = `mqtt.js/${login.name}`;
  const { username, password } = login;
  const client = mqtt.connect(login.url, { username, password, protocolVersion: 5, reconnectPeriod: 0, ...options });
  const back = new Promise((resolve, reject) => {
    setTimeout(reject, TIMEOUT_MS, new Error("no message within a minute"));
    client.on("error", reject);
    client.on("close", () => reject(new Error("the connection was closed")));
    client.on("message", (_topic, payload) => resolve(payload.toString()));
    client.on("connect", () => client.subscribe(topic, { qos: 1 }, () => client.publish(topic, "hello", { qos: 1 })));
  });
  const both = Promise.all([back, use(client)]);
  return both.then(([message]) => message).finally(() => client.endAsync(true));
}

/** Returns a line for each login. `optionsOf` returns what MQTT.js needs for a login besides its name and password. */
export async function tryAll(mqtt, logins, optionsOf) {
  const lines = [];
  for (const login of logins) {
    const outcome = await sendToItself(mqtt, login, optionsOf(login)).catch(String);
    lines.push(`${login.name}: ${outcome}`);
  }
  return lines;
}
