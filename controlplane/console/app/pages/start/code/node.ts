import { type Device, quoted } from "./device";

export function node({ endpoint, clientId, username, password, helloTopic, commandTopic }: Device): string {
  return `import mqtt from "mqtt";

const client = mqtt.connect(${quoted(endpoint.url)}, {
  protocolVersion: 5,
  clientId: ${quoted(clientId)},
  username: ${quoted(username)},
  password: ${quoted(password)},
  clean: false,
  properties: { sessionExpiryInterval: 3600 }, // Commands wait an hour for a device that is offline.
  reconnectOnConnackError: true,
});

const report = (error) => error && console.error(error.message);

client.on("connect", () => {
  console.log("connected");
  client.subscribe(${quoted(commandTopic)}, { qos: 1 }, report);
  client.publish(${quoted(helloTopic)}, "Hello from Node.js", { qos: 1, retain: true }, report);
});
client.on("message", (topic, payload) => console.log("received:", payload.toString()));
client.on("offline", () => console.log("disconnected"));
client.on("error", report);
`;
}
