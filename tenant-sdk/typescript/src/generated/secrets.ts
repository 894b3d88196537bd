// Written by tenant-sdk/generate. Do not edit.

/** The members of responses that hold a secret. */
export const SECRET_MEMBERS: ReadonlySet<string> = new Set(["recovery_codes", "secret", "token", "uri"]);
