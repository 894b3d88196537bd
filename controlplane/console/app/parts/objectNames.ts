import { InvalidField } from "../api/failure";

export const NAME_LENGTH_MAX = 63;
const NAME_RULE = "Use lowercase letters, digits and hyphens. Begin with a letter, and do not end with a hyphen.";

/** A name is part of the request's path, so the API cannot point at its field. Throws `InvalidField`. */
export function checkName(name: string): void {
  if (!/^[a-z]([a-z0-9-]*[a-z0-9])?$/.test(name)) throw new InvalidField("/name", NAME_RULE);
}

/** The valid name that is most like `text`. It is empty if `text` has no Latin letter. */
export function nearestName(text: string): string {
  const letters = text.toLowerCase().replaceAll("ß", "ss").normalize("NFKD").replace(/\p{M}/gu, "");
  const name = letters.replace(/[^a-z0-9]+/g, "-").replace(/^[^a-z]+/, "");
  return name.slice(0, NAME_LENGTH_MAX).replace(/-$/, "");
}

/** A valid name that begins with `prefix`, and has as much of `text` as a name can. */
export function proposeName(prefix: string, text: string): string {
  return nearestName(`${prefix}-${text}`);
}
