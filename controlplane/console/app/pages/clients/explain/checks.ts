import type { DeliveryCheck, DeliveryExplanation } from "tessera-sdk";
import { titleOf } from "../../../format/text";

/** What a check means for the message, the gravest first. */
const OUTCOMES = ["stops", "delays", "warns", "passes", "open"] as const;

export type Outcome = (typeof OUTCOMES)[number];

/** The checks of the API, each with its title and the stage of a message's way that it begins. */
const CHECKS: ReadonlyMap<string, { title: string; begins?: string }> = new Map([
  ["tenant", { title: "Tenant", begins: "Publishing" }],
  ["message", { title: "Topic and QoS" }],
  ["publisher", { title: "Publisher's policy" }],
  ["limits", { title: "Limits" }],
  ["admission", { title: "Login and bans", begins: "Client" }],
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
  /** It decides the verdict, or warns despite it. */
  isCause: boolean;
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
    const step = { ...check, title, outcome: outcomeOf(check, explanation), isCause: check.name === explanation.cause };
    const stage = stages.at(-1);
    if (stage && begins === undefined) stage.steps.push(step);
    else stages.push({ title: begins ?? title, steps: [step] });
  }
  return stages;
}

/** A check fails also if it only makes the message wait. That is so for all of them unless the verdict is no. */
function outcomeOf({ name, result }: DeliveryCheck, { verdict, cause }: Judged): Outcome {
  if (result === "passed") return "passes";
  if (result === "failed") return verdict === "not_delivered" ? "stops" : "delays";
  return name === cause ? "warns" : "open";
}

export function outcomeOfStage({ steps }: Stage): Outcome {
  return OUTCOMES.find((outcome) => steps.some((step) => step.outcome === outcome)) ?? "open";
}

/** A summary begins with its verdict, which the page has as a heading. */
export function withoutVerdict(summary: string): string {
  return summary.replace(/^(Yes|No|Perhaps|That is not known|Not yet: the message would wait in a queue)\. /, "");
}
