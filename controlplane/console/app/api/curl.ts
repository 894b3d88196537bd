import { Tessera } from "tessera-sdk";
import { shellWord } from "../format/text";

/** The headers that say something which curl does not know. */
const HEADERS = ["content-type", "if-match", "if-none-match"];

/** The first request of `send`, as a command. Nothing is sent. Throws what `send` throws before that request. */
export async function curlCommand(origin: string, send: (api: Tessera) => Promise<unknown>): Promise<string> {
  let command: string | undefined;
  const recorder = new Tessera({
    url: origin,
    retry: { attempts: 1 },
    fetch: (url, request) => {
      command ??= format(url, request);
      return Promise.reject(new Error("the request is only recorded"));
    },
  });
  try {
    await send(recorder);
  } catch (error) {
    if (command === undefined) throw error;
  }
  if (command === undefined) throw new Error("This form makes no request.");
  return command;
}

function format(url: string, request: RequestInit): string {
  const headers = new Headers(request.headers);
  return [
    `curl --request ${request.method} ${shellWord(url)}`,
    '--header "authorization: Bearer $TESSERA_API_KEY"',
    ...HEADERS.filter((name) => headers.has(name)).map(
      (name) => `--header ${shellWord(`${name}: ${headers.get(name)}`)}`,
    ),
    ...(typeof request.body === "string" ? [`--data-raw ${shellWord(request.body)}`] : []),
  ].join(" \\\n  ");
}
