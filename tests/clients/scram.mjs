// Logs MQTT.js in by SCRAM-SHA-256 (RFC 5802 and 7677). The device does not send its secret, and the server proves that it
// knows the device too.

import { createHash, createHmac, pbkdf2Sync, randomBytes } from "node:crypto";

const METHOD = "SCRAM-SHA-256";
const CONTINUE = 0x18;
const AUTHENTICATE_AGAIN = 0x19;

const hmac = (key, text) => createHmac("sha256", key).update(text).digest();
const proofOf = (data) => ({ authenticationMethod: METHOD, authenticationData: Buffer.from(data) });

/** One exchange of messages with the server. */
class Exchange {
  constructor({ username, password }) {
    this.secret = password;
    this.bare = `n=${username},r=${randomBytes(18).toString("base64")}`;
    this.first = `n,,${this.bare}`;
  }

  /** The answer to the server's first message: `r=NONCE,s=SALT,i=COUNT`. */
  second(challenge) {
    const [nonce, salt, count] = challenge.split(",").map((field) => field.slice(2));
    const salted = pbkdf2Sync(this.secret, Buffer.from(salt, "base64"), Number(count), 32, "sha256");
    const unproven = `c=biws,r=${nonce}`;
    const signed = [this.bare, challenge, unproven].join(",");
    const clientKey = hmac(salted, "Client Key");
    const signature = hmac(createHash("sha256").update(clientKey).digest(), signed);
    this.expected = `v=${hmac(hmac(salted, "Server Key"), signed).toString("base64")}`;
    return `${unproven},p=${clientKey.map((byte, at) => byte ^ signature[at]).toString("base64")}`;
  }

  /** Checks the server's last message. */
  end(properties) {
    if (properties?.authenticationData?.toString() !== this.expected) throw new Error("the server did not prove itself");
  }
}

/** Options for MQTT.js. After the login, the device proves its secret once more on the same connection. */
export function scram(login) {
  let exchange = new Exchange(login);
  const use = (client) =>
    new Promise((resolve, reject) => {
      client.handleAuth = (packet, callback) => {
        if (packet.reasonCode === CONTINUE) {
          const answer = exchange.second(packet.properties.authenticationData.toString());
          return callback(null, { cmd: "auth", reasonCode: CONTINUE, properties: proofOf(answer) });
        }
        callback();
        resolve(packet.properties);
      };
      client.on("connect", (connack) => {
        try {
          exchange.end(connack.properties);
        } catch (error) {
          return reject(error);
        }
        exchange = new Exchange(login);
        // MQTT.js answers the server's AUTH packets, but has no public function that sends the first one.
        client._sendPacket({ cmd: "auth", reasonCode: AUTHENTICATE_AGAIN, properties: proofOf(exchange.first) });
      });
    }).then((properties) => exchange.end(properties));
  return { username: undefined, password: undefined, properties: proofOf(exchange.first), use };
}
