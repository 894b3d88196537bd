// An OpenID Connect provider on loopback, and a browser that visits it. It prints its port as a line of JSON, and ends when its
// standard input does.
// usage: node identity_provider.mjs REDIRECT_URI...
//
// `GET /browser?account=NAME&url=URL` opens an authorization URL, signs in, and returns the address to which it is sent back.
// An account NAME has the address NAME@example.com. Some names have a fault: see FORGED and `claimsOf`.
// A NAME that is a JSON object gives the claims of the ID token instead.
// Below `/DIRECTORY/v2.0`, it announces the issuers of Microsoft Entra.

import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import Provider from "oidc-provider";
import { createMemoryAdapter } from "oidc-provider/lib/adapters/memory_adapter.js";

/** @typedef {import("node:http").IncomingMessage} Request */
/** @typedef {import("node:http").ServerResponse} Response */

/**
 * Claims that are replaced in the ID tokens of these accounts. The signature is valid all the same.
 * @type {Record<string, object>}
 */
const FORGED = {
  "other-issuer": { iss: "https://other.example.com" },
  "other-audience": { aud: "other" },
  expired: { exp: 1 },
};
/** Every lifetime, in seconds. */
const HOUR = 3600;

const server = createServer(handle).listen(0, "127.0.0.1");
await once(server, "listening");
const { port } = server.address();
const issuer = `http://127.0.0.1:${port}`;
const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });

const provider = new Provider(issuer, {
  // This is the default, but the provider warns unless it is named.
  adapter: createMemoryAdapter(),
  clients: [
    {
      client_id: "tessera",
      // These characters must be encoded in HTTP Basic authentication.
      client_secret: "s3cret: +%",
      redirect_uris: process.argv.slice(2),
      id_token_signed_response_alg: "ES256",
    },
  ],
  jwks: { keys: [privateKey.export({ format: "jwk" })] },
  pkce: { required: () => true },
  claims: { email: ["email", "email_verified"], profile: ["name"] },
  cookies: { keys: ["only for tests"] },
  features: { devInteractions: { enabled: false } },
  ttl: { AccessToken: HOUR, AuthorizationCode: HOUR, Grant: HOUR, IdToken: HOUR, Interaction: HOUR, Session: HOUR },
  findAccount: (/** @type {object} */ _context, /** @type {string} */ accountId) => ({
    accountId,
    claims: () => claimsOf(accountId),
  }),
});
provider.use(async (/** @type {{body?: {id_token?: string}}} */ context, /** @type {() => Promise<void>} */ next) => {
  await next();
  if (context.body?.id_token) context.body.id_token = forge(context.body.id_token);
});
const serveProvider = provider.callback();

console.log(JSON.stringify({ port }));
process.stdin.on("end", () => process.exit()).resume();

/**
 * @param {string} account
 * @returns {object}
 */
function claimsOf(account) {
  return { sub: account, name: `${account} Smith`, email: `${account}@example.com`, email_verified: account !== "unverified" };
}

/**
 * @param {string} token
 * @returns {string}
 */
function forge(token) {
  const [header, payload] = token.split(".");
  const claims = JSON.parse(Buffer.from(payload, "base64url").toString());
  const replaced = claims.sub.startsWith("{") ? JSON.parse(claims.sub) : FORGED[claims.sub];
  if (!replaced) return token;
  const signed = `${header}.${Buffer.from(JSON.stringify({ ...claims, ...replaced })).toString("base64url")}`;
  const signature = sign("sha256", Buffer.from(signed), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return `${signed}.${signature.toString("base64url")}`;
}

/**
 * @param {Request} request
 * @param {Response} response
 */
async function handle(request, response) {
  const { pathname, searchParams } = new URL(request.url, issuer);
  if (pathname === "/browser") response.end(await browse(searchParams.get("url"), searchParams.get("account")));
  else if (pathname.startsWith("/interaction/")) await signIn(request, response);
  else if (pathname.includes("/v2.0/")) response.end(JSON.stringify(discoveryOfEntra(pathname.split("/")[1])));
  else await serveProvider(request, response);
}

/**
 * @param {string} directory
 * @returns {object}
 */
function discoveryOfEntra(directory) {
  return {
    issuer: `${issuer}/${directory === "common" ? "{tenantid}" : directory}/v2.0`,
    authorization_endpoint: `${issuer}/auth`,
    token_endpoint: `${issuer}/token`,
    jwks_uri: `${issuer}/jwks`,
  };
}

/**
 * Stands for the provider's pages that ask for a password and for consent.
 * @param {Request} request
 * @param {Response} response
 */
async function signIn(request, response) {
  const { params } = await provider.interactionDetails(request, response);
  const accountId = request.headers.account;
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

/**
 * Follows redirects, with cookies, until one leaves the provider.
 * @param {string} url
 * @param {string} account
 * @returns {Promise<string>}
 */
async function browse(url, account) {
  /** @type {Map<string, string>} */
  const cookies = new Map();
  while (url.startsWith(`${issuer}/`)) {
    const response = await fetch(url, { headers: { account, cookie: [...cookies.values()].join("; ") }, redirect: "manual" });
    const body = await response.text();
    const location = response.headers.get("location");
    if (!location) return `the provider refuses: ${body}`;
    for (const cookie of response.headers.getSetCookie()) cookies.set(cookie.split("=")[0], cookie.split(";")[0]);
    url = new URL(location, issuer).href;
  }
  return url;
}
