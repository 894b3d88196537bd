import type { Endpoint } from "tessera-sdk";
import type { Syntax } from "../../../format/syntax";
import { isTcp } from "../../../parts/mqtt/endpoints";
import { arduino } from "./arduino";
import type { Device } from "./device";
import { espIdf } from "./espIdf";
import { go } from "./go";
import { node } from "./node";
import { python } from "./python";
import { curl, mosquitto } from "./shell";

export interface Language {
  id: string;
  syntax: Syntax;
  title: string;
  canUse: (endpoint: Endpoint) => boolean;
  code: (device: Device) => string;
  /** How to run it. Commands and files are in backticks. */
  instruction: string;
  /** How it comes to trust the server's certificate. */
  trust: string;
  /** The code runs on a microcontroller, so never on the broker's machine. */
  isForBoard?: boolean;
}

function trustBy(variable: string): string {
  return `If the broker's certificate is from a private CA, set \`${variable}\` to the CA file.`;
}

const isMqtt = ({ scheme }: Endpoint): boolean => ["mqtt", "mqtts", "ws", "wss"].includes(scheme);

export const LANGUAGES: readonly Language[] = [
  {
    id: "mosquitto",
    syntax: "shell",
    title: "mosquitto",
    canUse: isTcp,
    code: mosquitto,
    instruction: "Run this in a terminal. Requires the `mosquitto-clients` package, or `mosquitto` from Homebrew.",
    trust: trustBy("SSL_CERT_FILE"),
  },
  {
    id: "python",
    syntax: "python",
    title: "Python",
    canUse: isMqtt,
    code: python,
    instruction:
      "Save it as `device.py`, and run `python3 -m venv .venv && .venv/bin/pip install 'paho-mqtt>=2' && .venv/bin/python device.py`. Debian and Ubuntu need the package `python3-venv`.",
    trust: trustBy("SSL_CERT_FILE"),
  },
  {
    id: "node",
    syntax: "c",
    title: "Node.js",
    canUse: isMqtt,
    code: node,
    instruction: "Save it as `device.mjs`, and run `npm install mqtt && node device.mjs`.",
    trust: trustBy("NODE_EXTRA_CA_CERTS"),
  },
  {
    id: "go",
    syntax: "c",
    title: "Go",
    canUse: isMqtt,
    code: go,
    instruction: "Save it as `main.go` in a new folder, and run `go mod init device && go mod tidy && go run .` there.",
    trust: trustBy("SSL_CERT_FILE"),
  },
  {
    id: "arduino",
    syntax: "c",
    title: "Arduino",
    canUse: isTcp,
    code: arduino,
    instruction:
      "This sketch is for an ESP32. Install the library `ArduinoMqttClient`, enter your Wi-Fi name and password, and upload it.",
    trust: "Paste the broker's root CA certificate, public or private, into `ROOT_CERTIFICATE`.",
    isForBoard: true,
  },
  {
    id: "esp-idf",
    syntax: "c",
    title: "ESP-IDF",
    canUse: isMqtt,
    code: espIdf,
    instruction: "Add it to an ESP-IDF 5 project, and call `start_mqtt()` once the network is up.",
    trust:
      "If the broker's certificate is from a private CA, replace the `crt_bundle_attach` line with `.broker.verification.certificate`, set to the CA certificate in PEM format.",
    isForBoard: true,
  },
  {
    id: "curl",
    syntax: "shell",
    title: "curl",
    canUse: ({ http_url }) => http_url != null,
    code: curl,
    instruction: "Run this in a terminal. HTTP can only publish; use an MQTT client to receive messages.",
    trust: trustBy("CURL_CA_BUNDLE"),
  },
];
