import type { DeliveryCheck, DeliveryExplanation } from "tessera-sdk";
import { titleOf } from "../../../format/text";

/** What a check means for the message, the gravest first. */
const OUTCOMES = ["stops", "delays", "warns", "passes", "open", "unreached"] as const;

export type Outcome = (typeof OUTCOMES)[number];

/** The checks of the API, each with its title and the stage of a message's way that it begins. */
const CHECKS: ReadonlyMap<string, { title: string; begins?: string }> = new Map([
  ["tenant", { title: "Tenant", begins: "Publishing" }],
  ["message", { title: "Topic and QoS" }],
  ["publisher", { title: "Publisher's policy" }],
  ["limits", { title: "Limits" }],
  ["admission", { title: "Authentication and bans", begins: "Client" }],
  ["connection", { title: "Connection" }],
  ["subscription", { title: "Subscription", begins: "Matching" }],
  ["reader", { title: "Client's policy" }],
  ["group", { title: "Shared subscription" }],
  ["qos", { title: "Quality of service", begins: "Delivery" }],
  ["queue", { title: "Queue" }],
  ["retained", { title: "Retained message" }],
  ["drops", { title: "Recent drops" }],
]);

export interface Step extends DeliveryCheck {
  title: string;
  outcome: Outcome;
}

export interface Stage {
  title: string;
  steps: Step[];
}

type Judged = Pick<DeliveryExplanation, "checks" | "cause" | "verdict">;

/** The checks in their order, in stages. A check that a later server adds joins the stage of the one before. */
export function stagesOf(explanation: Judged): Stage[] {
  const stages: Stage[] = [];
  for (const check of explanation.checks) {
    const { title = titleOf(check.name), begins } = CHECKS.get(check.name) ?? {};
    const step = { ...check, title, outcome: outcomeOf(check, explanation) };
    const stage = stages.at(-1);
    if (stage && begins === undefined) stage.steps.push(step);
    else stages.push({ title: begins ?? title, steps: [step] });
  }
  return stages;
}

function outcomeOf({ name, result }: DeliveryCheck, { verdict, cause, checks }: Judged): Outcome {
  if (result === "passed") return "passes";
  if (result === "unknown") return name === cause ? "warns" : "open";
  // A check fails also if it only makes the message wait. The cause is the first check that stops the message, except
  // that the client's policy is named in place of a missing subscription.
  const names = checks.map((check) => check.name);
  const isBeforeCause = names.indexOf(name) < names.indexOf(cause ?? "") && name !== "subscription";
  return verdict === "not_delivered" && !isBeforeCause ? "stops" : "delays";
}

/** Each stage with the gravest outcome of its checks. The message does not reach those after one that stops it. */
export function wayOf(stages: readonly Stage[]): { title: string; outcome: Outcome }[] {
  const last = stages.findLastIndex(({ steps }) => steps.some(({ outcome }) => outcome === "stops"));
  return stages.map(({ title, steps }, index) => {
    const gravest = OUTCOMES.find((outcome) => steps.some((step) => step.outcome === outcome)) ?? "open";
    return { title, outcome: last >= 0 && index > last ? "unreached" : gravest };
  });
}

/** A summary begins with its verdict, which the page has as a heading. */
export function withoutVerdict(summary: string): string {
  return summary.replace(/^(Yes|No|Perhaps|That is not known|Not yet: the message would wait in a queue)\. /, "");
}
