import type { UseMutationResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import type { IntegrationTest } from "tessera-sdk";
import { describeFailure } from "../../api/failure";
import { sentence } from "../../format/text";
import { formatTimeOfDay } from "../../format/time";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";

export type Test = UseMutationResult<IntegrationTest, Error, void>;

/** The result has its time, since it stays on the page while the target may change. */
export function TestResult({ test }: { test: Test }): ReactNode {
  if (test.isIdle) return null;
  if (test.isPending) return <Notice title="Testing the connection…" />;
  if (test.isError)
    return (
      <Notice tone="bad" title="The test could not run">
        {describeFailure(test.error).detail}
      </Notice>
    );
  const { ok, message } = test.data;
  return (
    <Notice
      tone={ok ? "good" : "bad"}
      title={`Test ${ok ? "passed" : "failed"} at ${formatTimeOfDay(test.submittedAt)}`}
    >
      <Prose text={sentence(message)} />
    </Notice>
  );
}
