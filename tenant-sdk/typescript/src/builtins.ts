// Jest runs a program in a context with its own `Error`, `Date` and `Uint8Array`. There, `instanceof` is false for
// what Node.js itself has made, such as the errors of `fetch`.

export function isError(value: unknown): value is Error {
  return value instanceof Error || hasTag(value, "Error");
}

export function isDate(value: unknown): value is Date {
  return hasTag(value, "Date");
}

export function isBytes(value: unknown): value is Uint8Array {
  return hasTag(value, "Uint8Array");
}

function hasTag(value: unknown, tag: string): boolean {
  return Object.prototype.toString.call(value) === `[object ${tag}]`;
}
