const SLUG_LENGTH_MAX = 63;

/** "Müller & Söhne" becomes `muller-sohne`. It is empty for a name without Latin letters. */
export function proposedSlug(name: string): string {
  const plain = name.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();
  return plain
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^[^a-z]+/, "")
    .slice(0, SLUG_LENGTH_MAX)
    .replace(/-$/, "");
}
