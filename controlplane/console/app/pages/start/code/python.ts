import { bareHost, hasTls } from "../../../parts/mqtt/endpoints";
import { type Device, quoted } from "./device";

export function python({ endpoint, clientId, username, password, helloTopic, commandTopic }: Device): string {
  const transport = endpoint.scheme.startsWith("ws") ? ', transport="websockets"' : "";
  const tls = hasTls(endpoint) ? "client.tls_set()\n" : "";
  return `import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

USERNAME = ${quoted(username)}
PASSWORD = ${quoted(password)}


def on_connect(client, userdata, flags, reason, properties):
    if reason.is_failure:
        print("refused:", reason)
        return
    print("connected")
    client.subscribe(${quoted(commandTopic)}, qos=1)
    client.publish(${quoted(helloTopic)}, "Hello from Python", qos=1, retain=True)


def on_subscribe(client, userdata, mid, reasons, properties):
    if reasons[0].is_failure:
        print("subscribe failed:", reasons[0])


def on_publish(client, userdata, mid, reason, properties):
    if reason.is_failure:
        print("publish failed:", reason)


def on_disconnect(client, userdata, flags, reason, properties):
    print("disconnected:", reason)


def on_message(client, userdata, message):
    print("received:", message.payload.decode(errors="replace"))


client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, ${quoted(clientId)}, protocol=mqtt.MQTTv5${transport})
client.on_connect = on_connect
client.on_subscribe = on_subscribe
client.on_publish = on_publish
client.on_disconnect = on_disconnect
client.on_message = on_message
client.username_pw_set(USERNAME, PASSWORD)
${tls}
session = Properties(PacketTypes.CONNECT)
session.SessionExpiryInterval = 3600  # Commands wait an hour for a device that is offline.
client.connect(${quoted(bareHost(endpoint))}, ${endpoint.port}, clean_start=False, properties=session)
client.loop_forever()
`;
}
