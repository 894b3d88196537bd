import { InvalidField } from "../api/failure";

export const NAME_LENGTH_MAX = 63;
const NAME_RULE = "Use lowercase letters, digits and hyphens. Begin with a letter, and do not end with a hyphen.";

/** A name is part of the request's path, so the API cannot point at its field. Throws `InvalidField`. */
export function checkName(name: string): void {
  if (!/^[a-z]([a-z0-9-]*[a-z0-9])?$/.test(name)) throw new InvalidField("/name", NAME_RULE);
}

/** A valid name that begins with `prefix`, and has as much of `text` as a name can. */
export function proposeName(prefix: string, text: string): string {
  const name = `${prefix}-${text.toLowerCase()}`.replace(/[^a-z0-9]+/g, "-");
  return name.slice(0, NAME_LENGTH_MAX).replace(/-$/, "");
}
