import { InvalidField } from "./failure";

/** A request's body that names each member. A PUT replaces the whole object, so a forgotten member would be lost. */
export type Whole<Body> = { [Member in keyof Required<Body>]: Body[Member] };

/** Reads the JSON that a field holds. Throws `InvalidField` at `pointer` if it is broken. */
export function parseJson(text: string, pointer: string): unknown {
  try {
    // Text that is copied from a file may begin with its byte-order mark.
    return JSON.parse(text.replace(/^\ufeff/, ""));
  } catch (error) {
    throw new InvalidField(pointer, `This is not valid JSON. ${error instanceof Error ? error.message : ""}`.trim());
  }
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
