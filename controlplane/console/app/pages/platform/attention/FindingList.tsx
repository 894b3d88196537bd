import type { ReactNode } from "react";
import { ButtonLink } from "../../../ui/Button";
import { TONE_LOOKS } from "../../../ui/Notice";
import { Prose } from "../../../ui/Prose";
import type { Finding } from "./finding";

const SAID = { bad: "Urgent: ", warn: "Warning: ", info: "Note: " };

export function FindingList({
  findings,
  hasLinks = true,
}: {
  findings: readonly Finding[];
  hasLinks?: boolean;
}): ReactNode {
  if (findings.length === 0) return null;
  return (
    <ul aria-label="Needs attention" className="divide-y rounded-lg border">
      {findings.map(({ tone, title, advice, place }) => {
        const { Icon, color } = TONE_LOOKS[tone];
        return (
          <li key={title} className="flex gap-3 px-4 py-3">
            <Icon className={`mt-0.5 size-4 shrink-0 ${color}`} />
            <div className="flex min-w-0 grow flex-wrap items-center justify-between gap-x-6 gap-y-2">
              <div className="min-w-0 max-w-2xl grow basis-72 wrap-anywhere">
                <p className="relative font-medium">
                  <span className="sr-only">{SAID[tone]}</span>
                  <Prose text={title} />
                </p>
                <p className="mt-0.5 text-muted">
                  <Prose text={advice} />
                </p>
              </div>
              {hasLinks && place && (
                <ButtonLink isSmall link={place.link}>
                  {place.title}
                </ButtonLink>
              )}
            </div>
          </li>
        );
      })}
    </ul>
  );
}
