import type { ImportedCredential, ImportResult } from "tessera-sdk";
import { InvalidField } from "../../../api/failure";
import { isRecord, parseJson } from "../../../api/json";
import { formatNumber } from "../../../format/numbers";
import { sentence, titleOf } from "../../../format/text";
import type { HasPolicy } from "../../../parts/policy/choice";

/** No member of the request, because the API's errors need their whole pointer to say which entry is wrong. */
const IMPORT_POINTER = "/text";
const IMPORT_MAX = 1_000;

export interface RefusedImport {
  /** Its place in the list, from 1. */
  number: number;
  username: string;
  reason: string;
}

/** Reads a list of credentials, or a whole request. Those without a policy get `fallback`. Throws `InvalidField`. */
export function readImport(text: string, fallback: HasPolicy): ImportedCredential[] {
  const parsed = parseJson(text, IMPORT_POINTER);
  const list = isRecord(parsed) ? parsed.credentials : parsed;
  const refuse = (detail: string): InvalidField => new InvalidField(IMPORT_POINTER, detail);
  if (!Array.isArray(list) || list.length === 0) throw refuse("The JSON must be a list of credentials.");
  if (list.length > IMPORT_MAX) {
    throw refuse(
      `You can import up to ${formatNumber(IMPORT_MAX)} credentials at a time. This list has ${formatNumber(list.length)}.`,
    );
  }
  return list.map((entry: unknown, index) => {
    if (!isCredential(entry)) throw refuse(`Entry ${index + 1} needs the string field "username".`);
    return entry.policy || entry.policy_name || entry.everything ? entry : { ...entry, ...fallback };
  });
}

export function refusalsOf(sent: readonly ImportedCredential[], results: readonly ImportResult[]): RefusedImport[] {
  return results.flatMap(({ errors = [] }, index) => {
    if (errors.length === 0) return [];
    const reasons = errors.map(({ pointer, detail }) => sentence(`${memberTitle(pointer)}: ${detail}`));
    return [{ number: index + 1, username: sent[index]?.username ?? "", reason: reasons.join(" ") }];
  });
}

function memberTitle(pointer: string): string {
  const [, member = ""] = pointer.split("/");
  return member === "username" ? "Username" : titleOf(member);
}

/** The API judges the other members. */
function isCredential(entry: unknown): entry is ImportedCredential {
  return isRecord(entry) && typeof entry.username === "string";
}
