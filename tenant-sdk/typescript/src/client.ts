import { parseUrl } from "./call.js";
import { InvalidArgumentError } from "./errors.js";
import { Operations } from "./generated/operations.js";
import { Transport, type TransportOptions } from "./transport.js";

export interface TesseraOptions extends TransportOptions {
  /** The address of the API, with or without `/v1`. In a page that Tessera serves, it is `location.origin`. */
  url: string;
  /** An API key: `tsk_…`. Without one, a browser sends the cookie of the user who has signed in. */
  apiKey?: string | undefined;
}

/** A client of the REST API. */
export class Tessera extends Operations {
  constructor(options: TesseraOptions) {
    const url = parseUrl(options.url, ["https", "http"]);
    const urls = [url.origin + url.pathname.replace(/(\/v1)?\/*$/, "")];
    // The API takes a user's write without `Origin` for a forgery. A browser replaces this header with the page's own.
    const headers =
      options.apiKey === undefined ? { origin: url.origin } : { authorization: `Bearer ${options.apiKey}` };
    super(new Transport({ urls, headers, areNodes: false }, options));
  }

  /** A client for the environment variables `TESSERA_API_URL` and `TESSERA_API_KEY`. */
  static fromEnv(options: TransportOptions = {}): Tessera {
    return new Tessera({ ...options, url: variable("TESSERA_API_URL"), apiKey: variable("TESSERA_API_KEY") });
  }
}

function variable(name: string): string {
  const { process } = globalThis as { process?: { env: Record<string, string | undefined> } };
  const value = process?.env[name];
  if (!value) throw new InvalidArgumentError(`the environment variable ${name} is not set`);
  return value;
}
