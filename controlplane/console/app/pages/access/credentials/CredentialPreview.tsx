import type { ReactNode } from "react";
import type { Credential } from "tessera-sdk";
import { useTenant } from "../../../api/context";
import { describeFailure } from "../../../api/failure";
import { useRead } from "../../../api/read";
import type { LabelRow } from "../../../parts/labels/labels";
import { choiceOf, type PolicyChoice, policyMembers } from "../../../parts/policy/choice";
import { ACTION_TITLES } from "../../../parts/policy/statements";
import { variablesOf } from "../../../parts/policy/variables";
import { Skeleton } from "../../../ui/Loaded";
import { Mono } from "../../../ui/Mono";
import { Notice } from "../../../ui/Notice";
import { useSettled } from "../../../ui/settled";
import { readUses, type Use } from "./uses";

interface Props {
  credential: Credential;
  choice: PolicyChoice;
  rows: readonly LabelRow[];
}

/** Tells, while a policy or a label that it uses is edited, what it would deny to the credential's devices. */
export function CredentialPreview({ credential, choice, rows }: Props): ReactNode {
  const tenant = useTenant().id;
  const labels = Object.fromEntries(rows.filter(({ name }) => name !== "").map(({ name, value }) => [name, value]));
  const isRelabelled = variablesOf(credential.policy?.statements).some(
    ({ source, name }) => source === "label" && labels[name] !== credential.labels?.[name],
  );
  const edited = JSON.stringify([choice, labels]);
  const isSettled = useSettled(edited) === edited;
  const hasPolicy = choice.source === "own" || (choice.source === "shared" && choice.name !== "");
  const isWanted = hasPolicy && (isRelabelled || JSON.stringify(choice) !== JSON.stringify(choiceOf(credential)));
  const read = useRead(
    ["credentialPreview", tenant, credential.id, edited],
    async (api, signal) => {
      const judged = { username: credential.username, labels, ...policyMembers(choice) };
      const uses = await readUses(api, tenant, credential, signal);
      const decisions = await Promise.all(uses.map((use) => api.testPolicy(tenant, { ...judged, ...use }, { signal })));
      return { uses, denied: uses.filter((_, index) => !decisions[index]?.data.allowed) };
    },
    { enabled: isWanted && isSettled, isKept: false, keepsFormer: true },
  );
  if (!isWanted) return null;
  if (read.isError) return <Notice title="No preview">{describeFailure(read.error).detail}</Notice>;
  if (!read.data) return <Skeleton className="h-24" />;
  return <Verdict {...read.data} />;
}

function Verdict({ uses, denied }: { uses: readonly Use[]; denied: readonly Use[] }): ReactNode {
  const denies = denied.length > 0;
  // Several clients of the credential may do the same.
  const lines = new Map((denies ? denied : uses).map((use) => [`${use.action} ${use.topic}`, use]));
  return (
    <Notice tone={denies ? "warn" : "info"} title={denies ? "This policy would deny" : "This policy still allows"}>
      <ul>
        {[...lines].map(([key, use]) => (
          <li key={key}>
            {ACTION_TITLES[use.action]} {use.topic && <Mono text={use.topic} wraps />}
          </li>
        ))}
      </ul>
      <p className="mt-1 text-xs">
        This checks a sample of current subscriptions. Make sure that the policy also covers every topic your device
        publishes to.
      </p>
    </Notice>
  );
}
