import type { ReactNode } from "react";
import type { DeliveryExplanation } from "tessera-sdk";
import { Badge } from "../../../ui/Badge";
import { Section } from "../../../ui/Page";
import { Prose } from "../../../ui/Prose";
import { type Step, stagesOf } from "./checks";
import { OUTCOME_LOOKS, OutcomeMark } from "./OutcomeMark";

export function CheckList({ explanation }: { explanation: DeliveryExplanation }): ReactNode {
  return (
    <Section
      title="All checks"
      description="Based on the current state, which may have changed since an earlier message."
    >
      <div className="@container divide-y overflow-hidden rounded-lg border">
        {stagesOf(explanation).map(({ title, steps }) => (
          <div key={title}>
            <h3 className="border-b bg-canvas px-4 py-2 font-medium text-muted text-xs">{title}</h3>
            <ol className="divide-y">
              {steps.map((step) => (
                <CheckRow key={step.name} step={step} />
              ))}
            </ol>
          </div>
        ))}
      </div>
    </Section>
  );
}

function CheckRow({ step: { title, outcome, detail, advice } }: { step: Step }): ReactNode {
  const { word } = OUTCOME_LOOKS[outcome];
  const isNotable = outcome !== "passes" && outcome !== "open";
  return (
    <li className="flex gap-3 px-4 py-2.5">
      <OutcomeMark outcome={outcome} />
      <div className="grid min-w-0 grow @lg:grid-cols-[9rem_minmax(0,1fr)] gap-x-3 gap-y-1">
        <p className="flex flex-wrap content-start items-start gap-x-2 gap-y-1 font-medium">
          <span className="@lg:w-full">{title} </span>
          {isNotable ? (
            <Badge tone={outcome === "stops" ? "bad" : "warn"}>{word}</Badge>
          ) : (
            <span className="sr-only">{word}</span>
          )}
        </p>
        <div className={`flex flex-col gap-1 wrap-anywhere ${isNotable ? "" : "text-muted"}`}>
          <p>
            <Prose text={detail} />
          </p>
          {advice && (
            <p className={isNotable ? "font-medium" : ""}>
              <Prose text={advice} />
            </p>
          )}
        </div>
      </div>
    </li>
  );
}
