import { CircleCheck, CircleHelp, CircleX, Clock, type LucideIcon, Split } from "lucide-react";
import { type ReactNode, useEffect, useRef } from "react";
import type { DeliveryExplanation, DeliveryQuestion, DeliveryVerdict } from "tessera-sdk";
import { formatTimeOfDay } from "../../../format/time";
import { ButtonLink } from "../../../ui/Button";
import { TONE_LOOKS } from "../../../ui/Notice";
import { Toolbar } from "../../../ui/Page";
import { Prose } from "../../../ui/Prose";
import { useTenantLink } from "../links";
import { useClient, useCredentialName } from "../reads";
import { type Stage, stagesOf, wayOf, withoutVerdict } from "./checks";
import { OUTCOME_LOOKS, OutcomeMark } from "./OutcomeMark";
import { remediesOf } from "./remedies";

const VERDICTS: Record<DeliveryVerdict, { title: string; tone: keyof typeof TONE_LOOKS; Icon: LucideIcon }> = {
  delivered: { title: "The message would be delivered", tone: "good", Icon: CircleCheck },
  queued: { title: "The message would be queued", tone: "warn", Icon: Clock },
  shared: { title: "Another client may receive the message instead", tone: "warn", Icon: Split },
  not_delivered: { title: "The message would not be delivered", tone: "bad", Icon: CircleX },
  unknown: { title: "Delivery could not be determined", tone: "info", Icon: CircleHelp },
};

interface Props {
  question: DeliveryQuestion;
  explanation: DeliveryExplanation;
}

/** The answer, where on its way the message would stop, and what to do. */
export function Verdict({ question, explanation }: Props): ReactNode {
  const { title, tone, Icon } = VERDICTS[explanation.verdict] ?? VERDICTS.unknown;
  const { box, color } = TONE_LOOKS[tone];
  const heading = useRef<HTMLDivElement>(null);
  // On a narrow screen, the answer is below the form.
  useEffect(() => void heading.current?.scrollIntoView({ block: "nearest" }), []);
  return (
    <section aria-label="Verdict" className="overflow-hidden rounded-lg border">
      <div ref={heading} className={`flex gap-3 border-b p-4 ${box}`}>
        <Icon className={`size-6 shrink-0 ${color}`} />
        <div className="min-w-0">
          <h2 className="font-semibold text-lg">{title}</h2>
          <p className="mt-1 wrap-anywhere">
            <Prose text={withoutVerdict(explanation.summary)} />
          </p>
        </div>
      </div>
      <Way stages={stagesOf(explanation)} />
      <div className="flex flex-col gap-3 border-t p-4">
        <div>
          <h3 className="font-medium">What to do</h3>
          <p className="mt-1 wrap-anywhere">
            <Prose text={explanation.advice} />
          </p>
        </div>
        <Toolbar>
          <Remedies question={question} explanation={explanation} />
          <p className="text-muted text-xs sm:ml-auto">As of {formatTimeOfDay(explanation.as_of)}</p>
        </Toolbar>
      </div>
    </section>
  );
}

function Way({ stages }: { stages: readonly Stage[] }): ReactNode {
  return (
    <ol aria-label="Delivery path" className="flex p-4">
      {wayOf(stages).map(({ title, outcome }) => (
        <li key={title} className="group min-w-0 flex-1 last:flex-none">
          <div className="flex items-center">
            <OutcomeMark outcome={outcome} />
            <span
              className={`mx-2 grow border-t group-last:hidden ${outcome === "passes" ? "border-good/50" : "border-control/60 border-dashed"}`}
            />
          </div>
          <p className="mt-2 font-medium max-sm:text-xs">{title}</p>
          <p className="text-muted text-xs">{OUTCOME_LOOKS[outcome].word}</p>
        </li>
      ))}
    </ol>
  );
}

function Remedies({ question, explanation: { cause } }: Props): ReactNode {
  const linkTo = useTenantLink();
  const { data: client } = useClient(question.client_id, { enabled: cause === "reader" });
  const names = {
    client: useCredentialName(cause === "reader" ? client?.username : undefined),
    publisher: useCredentialName(cause === "publisher" ? question.publisher : undefined),
  };
  return remediesOf(cause, question, names).map(({ label, page, search, needs }) => (
    <ButtonLink key={label} link={linkTo(page, search)} needs={needs}>
      {label}
    </ButtonLink>
  ));
}
