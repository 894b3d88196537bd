// Written by tenant-sdk/generate. Do not edit.

/** The members of responses that hold a secret. */
export const SECRET_MEMBERS: ReadonlySet<string> = new Set(["client_key", "headers", "password", "recovery_codes", "secret", "signing_secret", "token", "uri"]);
