/** A key that is cut off reaches to the end of the text. */
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(-----END [A-Z ]*PRIVATE KEY-----\s*|$)/g;

/** A file with a certificate often has its key too, and that must not leave the browser. */
export function withoutPrivateKeys(pem: string): string {
  return pem.replace(PRIVATE_KEY, "");
}
