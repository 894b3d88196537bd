import { qosOf } from "../../parts/message/message";
import { filterFault } from "../../parts/mqtt/topics";
import type { Tool } from "./logins";
import { SUBSCRIPTIONS_MAX, type Wish } from "./subscriptions";

function keyOf(tool: Tool, tenant: string): string {
  return `tessera.${tool}.${tenant}`;
}

/** The subscriptions that this tab had when it last showed the tool, and one to `topic` if that is given. */
export function initialWishes(tool: Tool, tenant: string, topic: string | undefined): Wish[] {
  const qosByFilter = new Map(new URLSearchParams(stored(tool, tenant)));
  if (topic !== undefined && !qosByFilter.has(topic)) qosByFilter.set(topic, "0");
  return [...qosByFilter]
    .filter(([filter]) => !filterFault(filter))
    .map(([filter, qos]) => ({ filter, qos: qosOf(qos) }))
    .slice(-SUBSCRIPTIONS_MAX);
}

export function rememberWishes(tool: Tool, tenant: string, wishes: readonly Wish[]): void {
  const text = new URLSearchParams(wishes.map(({ filter, qos }) => [filter, String(qos)])).toString();
  try {
    sessionStorage.setItem(keyOf(tool, tenant), text);
  } catch {
    // The browser may forbid storage. The tool then begins without subscriptions.
  }
}

function stored(tool: Tool, tenant: string): string {
  try {
    return sessionStorage.getItem(keyOf(tool, tenant)) ?? "";
  } catch {
    return "";
  }
}
