import { isBytes, isDate } from "./builtins.js";
import { InvalidArgumentError } from "./errors.js";

/** The members of a message that have a twin in Base64. */
const BINARY_MEMBERS = ["payload", "correlation_data"] as const;

type Widened<T, Names, Further> = { [Name in keyof T]: Name extends Names ? T[Name] | Further : T[Name] };

/** A message or a request whose payload and correlation data may also be bytes. */
export type WithPayload<T> = Widened<Omit<T, "payload">, "correlation_data", Uint8Array> & {
  payload?: string | Uint8Array | null | undefined;
};

/** A body in which these members may also be a `Date`. */
export type WithDates<T, Names extends keyof T> = Widened<T, Names, Date>;

/** `JSON.stringify` alone would write bytes as an object, and an invalid date as null, which means "never". */
export function encodeBody(body: object): string {
  return JSON.stringify(withBase64(body), function (this: Record<string, unknown>, name, value) {
    const original = this[name];
    if (isBytes(original)) throw new InvalidArgumentError(`only ${BINARY_MEMBERS.join(" and ")} take bytes`);
    return isDate(original) ? timeText(name, original) : value;
  });
}

/** The message with its bytes moved to the members that end in `_base64`. The caller's object is not changed. */
export function withBase64(message: object): object {
  let result: Record<string, unknown> = Object(message);
  for (const name of BINARY_MEMBERS) {
    const [value, twin] = [result[name], `${name}_base64`];
    if (!isBytes(value)) continue;
    if (typeof result[twin] === "string") throw new InvalidArgumentError(`give either ${name} or ${twin}`);
    result = { ...result, [name]: undefined, [twin]: value.toBase64() };
  }
  return result;
}

export function timeText(name: string, time: Date): string {
  if (Number.isNaN(time.getTime())) throw new InvalidArgumentError(`${name} is an invalid date`);
  return time.toISOString();
}
