import type { CredentialWithSecret, Endpoint } from "tessera-sdk";
import { shellWord } from "../../../format/text";
import { bareHost, chooseEndpoint, hasTls, isTcp } from "../../../parts/mqtt/endpoints";
import { exampleTopic } from "../../../parts/policy/example";

/** A command that publishes one message with a credential, if its policy and an address allow that. */
export function publishCommand(credential: CredentialWithSecret, endpoints: readonly Endpoint[]): string | undefined {
  const { username, mqtt_username, secret, certificates = [], policy, labels } = credential;
  const endpoint = chooseEndpoint(endpoints.filter(isTcp), undefined);
  const topic = exampleTopic(policy, "publish", username, labels);
  if (!endpoint || !topic) return undefined;
  return [
    `mosquitto_pub -V 5 -h ${shellWord(bareHost(endpoint))} -p ${endpoint.port}${hasTls(endpoint) ? " --tls-use-os-certs" : ""}`,
    `-i ${shellWord(username)} -u ${shellWord(mqtt_username)}`,
    certificates.length > 0 ? "--cert device.pem --key device.key" : `-P ${shellWord(secret ?? "YOUR_PASSWORD")}`,
    `-q 1 -t ${shellWord(topic)} -m Hello`,
  ].join(" \\\n  ");
}
