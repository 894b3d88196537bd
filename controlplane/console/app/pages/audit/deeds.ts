import type { AuditActor, AuditEntry } from "tessera-sdk";
import { titleOf, visible } from "../../format/text";
import { PLATFORM_OPERATIONS, PUT } from "./operations";

/** What an entry tells, such as "Deleted credential" and "sensor-7". */
export interface Deed {
  action: string;
  name: string | undefined;
}

/** A link or an identity provider can create several things in one request, and each has an entry. */
const WAYS_IN = ["use_link", "finish_oidc_sign_in", "confirm_oidc_sign_in"];

const RESULTS_OF_WAY_IN: ReadonlyMap<string, string> = new Map([
  ["members", "Joined as member"],
  ["organizations", "Created organization"],
  ["passwords", "Set the password of"],
  ["identities", "Linked identity provider"],
]);

export function deedOf(entry: AuditEntry): Deed {
  const [collection = "", ...rest] = entry.resource.split("/");
  return { action: actionOf(entry, collection), name: nameOf(entry, collection, rest.join("/")) || undefined };
}

function actionOf({ operation, before }: AuditEntry, collection: string): string {
  if (collection === "recovery-codes" && operation !== "replace_recovery_codes") return "Used a recovery code of";
  if (WAYS_IN.includes(operation)) {
    if (collection === "members" && before) return "Changed the email address of member";
    if (collection === "users") return before ? "Changed user" : "Created user";
    if (collection === "sessions" && operation === "use_link") return "Signed in with a link";
    const result = RESULTS_OF_WAY_IN.get(collection);
    if (result) return result;
  }
  if (operation === "update_me" && collection === "passwords") return "Changed the password of";
  const words = Object.hasOwn(PLATFORM_OPERATIONS, operation) ? PLATFORM_OPERATIONS[operation] : undefined;
  if (!words) return titleOf(operation);
  const [verb, noun] = words;
  return `${verb !== PUT ? verb : before ? "Changed" : "Created"} ${noun}`;
}

function nameOf({ operation, before, after }: AuditEntry, collection: string, path: string): string | undefined {
  if (operation === "drop_queued_messages") return path.replace(/\/queue$/, "");
  switch (collection) {
    case "integrations":
      return path.split("/")[0];
    case "sessions":
      return undefined;
    case "cluster":
      return path.split("/")[1];
    case "api-keys": {
      const name = (after ?? before)?.name;
      return typeof name === "string" ? name : path;
    }
    default:
      return path;
  }
}

/** Who did it, in words. */
export function titleOfActor({ type, name }: AuditActor): string {
  if (type === "system") return "System";
  if (type === "platform") return "Operator";
  return name ? visible(name) : titleOf(type);
}

/** The value of the filter `actor` that finds the entries of the same actor. */
export function filterOfActor({ type, id }: AuditActor): string {
  return id ?? type;
}
