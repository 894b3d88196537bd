import type { ReactNode } from "react";
import type { HealthProblem, HealthProblemKind } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { HEALTH_READ } from "../../parts/tenants/health";
import { ProblemNotice } from "../../parts/tenants/ProblemNotice";

/** The page has notices with more details for these kinds. */
const TOLD_ELSEWHERE: readonly HealthProblemKind[] = [
  "suspended",
  "no_reports",
  "no_worker",
  "integration_failing",
  "near_limit",
];
const DROPS: readonly HealthProblemKind[] = ["dropping", "messages_refused"];

/** The problems of the tenant. None while they are not known. */
export function useProblems(): readonly HealthProblem[] {
  const { id } = useTenant();
  const read = useRead(["getTenantHealth", id], (api, signal) => api.getTenantHealth(id, { signal }), HEALTH_READ);
  return read.isError ? [] : (read.data?.data.problems ?? []);
}

interface Props {
  problems: readonly HealthProblem[];
  includesDrops?: boolean;
}

/**
 * Tells what else keeps the tenant from being healthy in its organization's list. Drops count there for an hour, which is longer
 * than the page shows their own notices.
 */
export function HealthNotices({ problems, includesDrops = false }: Props): ReactNode {
  const { slug } = useTenant();
  return problems
    .filter(({ kind }) => !TOLD_ELSEWHERE.includes(kind) && (includesDrops || !DROPS.includes(kind)))
    .map((problem) => <ProblemNotice key={problem.detail} tenant={slug} problem={problem} />);
}
