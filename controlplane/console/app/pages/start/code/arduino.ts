import { bareHost, hasTls } from "../../../parts/mqtt/endpoints";
import { type Device, quotedForC } from "./device";

const ROOT_CERTIFICATE = `const char ROOT_CERTIFICATE[] = R"(-----BEGIN CERTIFICATE-----
YOUR_ROOT_CERTIFICATE
-----END CERTIFICATE-----
)";

`;

export function arduino({ endpoint, clientId, username, password, helloTopic, commandTopic }: Device): string {
  const withTls = (text: string): string => (hasTls(endpoint) ? text : "");
  return `#include <ArduinoMqttClient.h>
#include <WiFi.h>
${withTls("#include <WiFiClientSecure.h>\n")}
${withTls(ROOT_CERTIFICATE)}WiFiClient${withTls("Secure")} transport;
MqttClient client(transport);

void printCommand(int) {
  Serial.print("received: ");
  // If the connection breaks within a message, read() fails although available() stays above 0.
  for (int next; client.available() && (next = client.read()) >= 0;) Serial.write(next);
  Serial.println();
}

void connectAndGreet() {
  if (!client.connect(${quotedForC(bareHost(endpoint))}, ${endpoint.port})) {
    Serial.printf("cannot connect: %d\\n", client.connectError());
    return;
  }
  Serial.println("connected");
  if (!client.subscribe(${quotedForC(commandTopic)}, 1)) Serial.println("subscribe failed");
  client.beginMessage(${quotedForC(helloTopic)}, true, 1);  // Retained, at QoS 1.
  client.print("Hello from Arduino");
  if (!client.endMessage()) Serial.println("publish failed");
}

void setup() {
  Serial.begin(115200);
  WiFi.begin("YOUR_WIFI_NAME", "YOUR_WIFI_PASSWORD");
${withTls("  transport.setCACert(ROOT_CERTIFICATE);\n")}  client.setId(${quotedForC(clientId)});
  client.setUsernamePassword(${quotedForC(username)}, ${quotedForC(password)});
  client.setCleanSession(false);  // Commands wait for a device that is offline.
  client.onMessage(printCommand);
}

void loop() {
  if (client.connected()) {
    client.poll();
    return;
  }
  delay(5000);
  if (WiFi.status() == WL_CONNECTED) connectAndGreet();
  else Serial.println("waiting for Wi-Fi");
}
`;
}
