import { qosOf } from "../../parts/message/message";
import { filterFault } from "../../parts/mqtt/topics";
import { SUBSCRIPTIONS_MAX, type Wish } from "./subscriptions";

function keyOf(tenant: string): string {
  return `tessera.workbench.${tenant}`;
}

/** The subscriptions that this tab had when it last showed the workbench, and one to `topic` if that is given. */
export function initialWishes(tenant: string, topic: string | undefined): Wish[] {
  const qosByFilter = new Map(new URLSearchParams(stored(tenant)));
  if (topic !== undefined && !qosByFilter.has(topic)) qosByFilter.set(topic, "0");
  return [...qosByFilter]
    .filter(([filter]) => !filterFault(filter))
    .map(([filter, qos]) => ({ filter, qos: qosOf(qos) }))
    .slice(-SUBSCRIPTIONS_MAX);
}

export function rememberWishes(tenant: string, wishes: readonly Wish[]): void {
  const text = new URLSearchParams(wishes.map(({ filter, qos }) => [filter, String(qos)])).toString();
  try {
    sessionStorage.setItem(keyOf(tenant), text);
  } catch {
    // The browser may forbid storage. The workbench then begins without subscriptions.
  }
}

function stored(tenant: string): string {
  try {
    return sessionStorage.getItem(keyOf(tenant)) ?? "";
  } catch {
    return "";
  }
}
