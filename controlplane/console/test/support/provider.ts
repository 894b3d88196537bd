import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

/** Serves HTTP on a free port of loopback. */
export async function serve(listener: RequestListener) {
  const server = createServer(listener);
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  const close = () => {
    server.close();
    server.closeAllConnections();
  };
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}

/**
 * Starts an OpenID provider with one account, whose page has the links "Allow" and "Cancel".
 *
 * @param consoleUrl The browser is sent back to this origin, which may be a proxy in front of the public URL.
 */
export async function startProvider(email: string, consoleUrl: string | undefined) {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const authorizations = new Map<string, URLSearchParams>();

  const page = (query: URLSearchParams) => {
    const code = randomUUID();
    authorizations.set(code, query);
    const { pathname } = new URL(query.get("redirect_uri") ?? "");
    const back = `${consoleUrl}${pathname}?state=${encodeURIComponent(query.get("state") ?? "")}`;
    return `<a href="${back}&code=${code}">Allow</a> <a href="${back}&error=access_denied">Cancel</a>`;
  };
  const redeem = (code: string) => {
    const query = authorizations.get(code);
    if (!query || !authorizations.delete(code)) return { error: "invalid_grant" };
    const iat = Math.floor(Date.now() / 1000);
    const user = { sub: email, email, email_verified: true, name: "Grace Hopper" };
    const claims = { iss: server.url, aud: query.get("client_id"), nonce: query.get("nonce"), iat, exp: iat + 600 };
    const signed = [{ alg: "ES256" }, { ...claims, ...user }]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    const signature = sign("sha256", Buffer.from(signed), { key: privateKey, dsaEncoding: "ieee-p1363" });
    return { token_type: "Bearer", id_token: `${signed}.${signature.toString("base64url")}` };
  };
  const server: Awaited<ReturnType<typeof serve>> = await serve(async (request, response) => {
    const { pathname, searchParams, origin } = new URL(request.url ?? "", server.url);
    const json = (body: object) => response.setHeader("content-type", "application/json").end(JSON.stringify(body));
    if (pathname === "/authorize") response.setHeader("content-type", "text/html").end(page(searchParams));
    else if (pathname === "/token") json(redeem(new URLSearchParams(await text(request)).get("code") ?? ""));
    else if (pathname === "/keys") json({ keys: [publicKey.export({ format: "jwk" })] });
    else {
      const endpoints = { authorization_endpoint: `${origin}/authorize`, token_endpoint: `${origin}/token` };
      json({ issuer: origin, jwks_uri: `${origin}/keys`, ...endpoints });
    }
  });
  return server;
}
