import type { Endpoint } from "tessera-sdk";

export function isTcp({ scheme }: Endpoint): boolean {
  return scheme === "mqtt" || scheme === "mqtts";
}

export function hasTls({ scheme }: Endpoint): boolean {
  return scheme === "mqtts" || scheme === "wss";
}

/** An IPv6 address has brackets only in a URL. */
export function bareHost({ host }: Endpoint): string {
  return host.replace(/^\[(.*)\]$/, "$1");
}

/** The best address with TLS and the best without. Plain MQTT comes before WebSocket. */
export function bestEndpoints(endpoints: readonly Endpoint[]): { secure?: Endpoint; plain?: Endpoint } {
  const ranked = [...endpoints.filter(isTcp), ...endpoints];
  return { secure: ranked.find(hasTls), plain: ranked.find((endpoint) => !hasTls(endpoint)) };
}

/** What is sent to such an address does not leave the machine. */
export function isLoopback(endpoint: Endpoint): boolean {
  return /^(127(\.\d+){3}|::1|(.+\.)?localhost)$/.test(bareHost(endpoint));
}

/**
 * TLS unless the user has chosen otherwise. On loopback it protects nothing, and no public authority signs the
 * certificate, so the code would fail at first.
 */
export function chooseEndpoint(endpoints: readonly Endpoint[], wantsTls: boolean | undefined): Endpoint | undefined {
  const { secure, plain } = bestEndpoints(endpoints);
  if (!secure || !plain) return secure ?? plain;
  return (wantsTls ?? !isLoopback(plain)) ? secure : plain;
}
