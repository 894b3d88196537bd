import { SECRET_MEMBERS } from "./generated/secrets.js";

const INSPECT = Symbol.for("nodejs.util.inspect.custom");

/** Reads JSON whose secrets `console.log` does not show. */
export function parseHidingSecrets(text: string): unknown {
  return JSON.parse(text, function (this: object, name, value) {
    if (SECRET_MEMBERS.has(name) && typeof value === "string") hide(this, SECRET_MEMBERS);
    return value;
  });
}

/** Keeps these members out of `console.log` in Node.js. They can still be read, copied and written as JSON. */
export function hide<T extends object>(object: T, names: ReadonlySet<string>): T {
  const shown = (): object =>
    Object.fromEntries(
      Object.entries(object).map(([name, value]) => [name, names.has(name) && value ? "[hidden]" : value]),
    );
  return Object.defineProperty(object, INSPECT, { value: shown, configurable: true });
}
