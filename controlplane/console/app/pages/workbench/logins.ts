import type { Login, Token } from "tessera-sdk";
import { currentClient } from "../../api/client";

const TOKEN_SECONDS = 15 * 60;

/** This leaves time to try again, also in a hidden tab, whose timers may be a minute late. */
const RENEWED_AFTER_MS = (TOKEN_SECONDS - 3 * 60) * 1000;

/** A login, and when it must be replaced, by the browser's clock. */
export interface Lease {
  login: Login;
  renewsAt?: number;
}

/** Who the workbench is to the server. */
export interface Identity {
  clientId: string;
  /** The user name of a device's login. Without one, the workbench uses tokens. */
  username?: string;
  lease: () => Promise<Lease>;
}

/** What the token of each tool allows. The tool's name is the user name, and begins the client identifier. */
const ACTIONS = { workbench: ["publish", "subscribe"], explorer: ["subscribe"] } as const;

export type Tool = keyof typeof ACTIONS;

export function randomHex(): string {
  const [number = 0] = crypto.getRandomValues(new Uint32Array(1));
  return number.toString(16).padStart(8, "0");
}

export function newClientId(tool: Tool = "workbench"): string {
  return `${tool}-${randomHex()}`;
}

export function deviceIdentity(username: string, password: string, clientId: string): Identity {
  return { clientId, username, lease: () => Promise.resolve({ login: { username, password } }) };
}

/** A token is used until its renewal, so that a reconnection does not depend on the API. */
export function tokenIdentity(tenant: string, tool: Tool): Identity {
  let last: Required<Lease> | undefined;
  const lease = async (): Promise<Lease> => {
    if (last && Date.now() < last.renewsAt) return last;
    const renewsAt = Date.now() + RENEWED_AFTER_MS;
    last = { login: await createToken(tenant, tool), renewsAt };
    return last;
  };
  return { clientId: newClientId(tool), lease };
}

async function createToken(tenant: string, tool: Tool): Promise<Token> {
  const { data } = await currentClient().createToken(tenant, {
    username: tool,
    expires_in_seconds: TOKEN_SECONDS,
    // In a policy too, `#` leaves out topics that begin with `$`.
    statements: [{ effect: "allow", actions: [...ACTIONS[tool]], topics: ["#", "$SYS/#"] }],
  });
  return data;
}
