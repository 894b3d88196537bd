import type { DeliveryQuestion } from "tessera-sdk";
import type { Search } from "../../../api/search";
import type { TenantPage } from "../links";

/** A page on which the finding of a check can be looked into, or mended. */
export interface Remedy {
  label: string;
  page: TenantPage;
  search?: Search;
  needs?: string;
}

/** The user names of the credentials that a question is about, as far as they exist. */
export interface Credentials {
  publisher: string | undefined;
  client: string | undefined;
}

export function remediesOf(check: string | null | undefined, question: DeliveryQuestion, names: Credentials): Remedy[] {
  const { client_id: id, topic } = question;
  const policy = (label: string, credential: string | undefined): Remedy =>
    credential ? { label, page: "credentials", search: { credential } } : { label: "View policies", page: "policies" };
  const trace: Remedy = { label: "Trace client", page: "trace", search: { client_id: id }, needs: "messages:read" };
  switch (check) {
    case "message":
      return [{ label: "View tenant settings", page: "settings" }, trace];
    case "publisher":
      return [policy("View publisher credential", names.publisher)];
    case "limits":
      return [{ label: "View limits", page: "limits" }, trace];
    case "admission":
      return [
        { label: "View refused connections", page: "refusals" },
        { label: "View bans", page: "bans" },
      ];
    case "connection":
      return [{ label: "View events", page: "client", search: { id, tab: "events" }, needs: "events:read" }, trace];
    case "subscription":
    case "qos":
      return [{ label: "View subscriptions", page: "client", search: { id, tab: "subscriptions" } }, trace];
    case "reader":
      return [policy("View credential", names.client)];
    case "group":
      return [{ label: "View subscribers", page: "receivers", search: { topic } }, trace];
    case "queue":
      return [{ label: "View queue", page: "client", search: { id, tab: "queue" }, needs: "messages:read" }, trace];
    case "tenant":
      return [];
    default:
      return [trace];
  }
}
