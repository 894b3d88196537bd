import { shellWord } from "../../../format/text";
import { bareHost, hasTls } from "../../../parts/mqtt/endpoints";
import type { Device } from "./device";

// These commands have no comments, because zsh does not accept one that is pasted.

export function mosquitto({ endpoint, clientId, username, password, helloTopic, commandTopic }: Device): string {
  const tls = hasTls(endpoint) ? " --tls-use-os-certs" : "";
  const server = `-V 5 -h ${shellWord(bareHost(endpoint))} -p ${endpoint.port}${tls}`;
  const login = `-u ${shellWord(username)} \\\n  -P ${shellWord(password)}`;
  // Only the subscriber has the client identifier. The publisher would end its session, with all that is queued.
  return `mosquitto_pub ${server} ${login} \\
  -q 1 --retain -t ${shellWord(helloTopic)} -m 'Hello from mosquitto' &&
mosquitto_sub ${server} ${login} \\
  -i ${shellWord(clientId)} -c -x 3600 -q 1 -t ${shellWord(commandTopic)} -v
`;
}

export function curl({ endpoint, username, password, helloTopic }: Device): string {
  const message = { topic: helloTopic, payload: "Hello from curl", retain: true };
  return `curl ${shellWord(`${endpoint.http_url}/v1/messages`)} \\
  --user ${shellWord(`${username}:${password}`)} \\
  --header 'content-type: application/json' \\
  --data ${shellWord(JSON.stringify(message))}
`;
}
