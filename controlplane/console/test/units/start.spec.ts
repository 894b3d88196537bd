import { expect, test } from "@playwright/test";
import type { ConnectAttempt, Endpoint } from "tessera-sdk";
import { espIdf } from "../../app/pages/start/code/espIdf";
import { currentRefusal } from "../../app/pages/start/device";
import { chooseEndpoint } from "../../app/parts/mqtt/endpoints";
import { addressOfNext } from "../../app/parts/people/next";

function endpoints(host: string, ...schemes: string[]): Endpoint[] {
  return schemes.map((scheme) => ({ scheme, host, port: 1, url: `${scheme}://${host}:1` }));
}

test("next never leaves the console", () => {
  expect(addressOfNext("/tenants/acme/client?id=a%2F%2Fb")).toBe("/console/tenants/acme/client?id=a%2F%2Fb");
  const outside = ["https://example.com", "//example.com", "/\\example.com", "/../v1/me", "/%2e%2E/v1", "/.\t./v1"];
  for (const next of [...outside, "javascript:alert(1)", "@example.com", "", undefined]) {
    expect(addressOfNext(next), next).toBe("/console/");
  }
});

test("the code has TLS where it is offered, except on loopback", () => {
  const scheme = (all: Endpoint[], wantsTls?: boolean) => chooseEndpoint(all, wantsTls)?.scheme;
  expect(scheme(endpoints("mqtt.example.com", "wss", "mqtt", "mqtts"))).toBe("mqtts");
  expect(scheme(endpoints("mqtt.example.com", "mqtt", "wss"))).toBe("wss");
  expect(scheme(endpoints("mqtt.example.com", "mqtt", "mqtts"), false)).toBe("mqtt");
  expect(scheme(endpoints("127.0.0.1.example.com", "mqtt", "mqtts"))).toBe("mqtts");
  expect(scheme(endpoints("[::1]", "mqtts", "mqtt"))).toBe("mqtt");
  expect(scheme(endpoints("127.0.0.1", "mqtt", "mqtts"), true)).toBe("mqtts");
  expect(scheme(endpoints("127.0.0.1", "mqtts"), false)).toBe("mqtts");
  expect(scheme([])).toBeUndefined();
});

test("a name stays within its string of C", () => {
  const endpoint = { scheme: "mqtts", host: "example.com", port: 8883, url: "mqtts://example.com:8883" };
  const device = { endpoint, clientId: 'a"\\??/', username: "u", password: "p", helloTopic: "h", commandTopic: "c" };
  expect(espIdf(device)).toContain(String.raw`.client_id = "a\"\\\?\?/",`);
});

test("a refusal counts until the credential changes or the device gets in", () => {
  const at = (minute: number) => `2027-01-01T00:0${minute}:00Z`;
  const attempt = (username: string, cause: string, minute: number): ConnectAttempt => {
    const times = { first_at: at(minute), last_at: at(minute) };
    return { username, cause, client_id: "", address: "192.0.2.7", count: 1, explanation: "", ...times };
  };
  const [other, typo, own] = [attempt("b", "banned", 6), attempt("aa", "unknown_user", 4), attempt("a", "banned", 2)];
  const refusal = (changed: number, ...seen: number[]) =>
    currentRefusal([other, typo, own], { username: "a", updated_at: at(changed) }, seen.map(at));
  expect(refusal(1)).toBe(own);
  expect(refusal(3)).toBe(typo);
  expect(refusal(5)).toBeUndefined();
  expect(refusal(1, 3)).toBeUndefined();
});
