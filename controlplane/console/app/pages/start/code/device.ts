import type { Endpoint } from "tessera-sdk";

/** What a device's code is made from. Each value must be quoted for the language. */
export interface Device {
  endpoint: Endpoint;
  clientId: string;
  username: string;
  password: string;
  helloTopic: string;
  commandTopic: string;
}

/** A string literal of JSON is also one of Python, JavaScript and Go. */
export function quoted(text: string): string {
  return JSON.stringify(text);
}

/** A string literal of C, in which two question marks could begin a trigraph. Names have no control characters. */
export function quotedForC(text: string): string {
  return `"${text.replace(/["\\?]/g, "\\$&")}"`;
}
