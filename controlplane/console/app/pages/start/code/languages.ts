import type { Endpoint } from "tessera-sdk";
import { isTcp } from "../../../parts/mqtt/endpoints";
import type { Device } from "./device";
import { espIdf } from "./espIdf";
import { go } from "./go";
import { node } from "./node";
import { python } from "./python";
import { curl, mosquitto } from "./shell";

export interface Language {
  id: string;
  title: string;
  canUse: (endpoint: Endpoint) => boolean;
  code: (device: Device) => string;
  /** How to run it. Commands and files are in backticks. */
  instruction: string;
  /** The environment variable that names the file of a private certificate authority. */
  authorityVariable?: string;
}

const isMqtt = ({ scheme }: Endpoint): boolean => ["mqtt", "mqtts", "ws", "wss"].includes(scheme);

export const LANGUAGES: readonly Language[] = [
  {
    id: "mosquitto",
    title: "mosquitto",
    canUse: isTcp,
    code: mosquitto,
    instruction: "Paste it into a shell. It needs the package `mosquitto-clients`, or `mosquitto` from Homebrew.",
    authorityVariable: "SSL_CERT_FILE",
  },
  {
    id: "python",
    title: "Python",
    canUse: isMqtt,
    code: python,
    instruction: "Save it as `device.py`, and run `pip install 'paho-mqtt>=2' && python3 device.py`.",
    authorityVariable: "SSL_CERT_FILE",
  },
  {
    id: "node",
    title: "Node.js",
    canUse: isMqtt,
    code: node,
    instruction: "Save it as `device.mjs`, and run `npm install mqtt && node device.mjs`.",
    authorityVariable: "NODE_EXTRA_CA_CERTS",
  },
  {
    id: "go",
    title: "Go",
    canUse: isMqtt,
    code: go,
    instruction: "Save it as `main.go` in a new folder, and run `go mod init device && go mod tidy && go run .` there.",
    authorityVariable: "SSL_CERT_FILE",
  },
  {
    id: "esp-idf",
    title: "ESP-IDF",
    canUse: isMqtt,
    code: espIdf,
    instruction: "Add it to a project of ESP-IDF 5, and call `start_mqtt()` once the network is up.",
  },
  {
    id: "curl",
    title: "curl",
    canUse: ({ http_url }) => http_url != null,
    code: curl,
    instruction: "Paste it into a shell. HTTP only publishes, so a message back needs one of the MQTT clients.",
    authorityVariable: "CURL_CA_BUNDLE",
  },
];
