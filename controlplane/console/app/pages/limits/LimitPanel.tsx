import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import type { Quota } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useHasScope, useTenant } from "../../api/context";
import { formatCount } from "../../format/numbers";
import { sentence, visible } from "../../format/text";
import { formatDateTime } from "../../format/time";
import { formatAmount, formatLimit } from "../../parts/limits/amounts";
import { titleOfLimit } from "../../parts/limits/titles";
import { UsageMeter } from "../../parts/limits/UsageMeter";
import { Copyable } from "../../ui/Copy";
import { Details } from "../../ui/Details";
import { Empty } from "../../ui/Empty";
import { Fact, Facts, None } from "../../ui/Facts";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { Section } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import { WriteButton } from "../../ui/WriteButton";
import { CapSection } from "./CapSection";
import { OverrideForm } from "./OverrideForm";

interface Props {
  name: string;
  /** It is missing if the address names a limit that does not exist. */
  quota: Quota | undefined;
  etag: string;
  onClose: () => void;
}

export function LimitPanel({ name, quota, etag, onClose }: Props): ReactNode {
  const mayOverride = useHasScope("quotas:write");
  const mayCap = useHasScope("tenants:control");
  return (
    <Panel title={titleOfLimit(name)} onClose={onClose}>
      {quota ? (
        <>
          <p>
            <Prose text={quota.description} />
          </p>
          <LimitFacts quota={quota} />
          {quota.observe && !quota.capped && <Notice>This limit is not enforced, so devices are not affected.</Notice>}
          <Details summary="What devices see at the limit">
            <Facts>
              <Fact name="MQTT 5">{sentence(quota.at_limit.v5)}</Fact>
              <Fact name="MQTT 3">{sentence(quota.at_limit.v3)}</Fact>
            </Facts>
          </Details>
          {mayOverride ? (
            <Override quota={quota} etag={etag} onDone={onClose} />
          ) : (
            !quota.capped && <Notice>Need a higher limit? Change your plan or contact support.</Notice>
          )}
          {mayCap && <CapSection quota={quota} onDone={onClose} />}
        </>
      ) : (
        <Empty icon={SearchX} title="Limit not found">
          Close this panel to see all limits.
        </Empty>
      )}
    </Panel>
  );
}

function LimitFacts({ quota }: { quota: Quota }): ReactNode {
  const { plan } = useTenant();
  const { limit, plan_limit, unit, scope, source, reason, ends_at, usage, peak, exceeded } = quota;
  return (
    <Facts>
      <Fact name="Limit">
        <span className="font-medium">{formatLimit(limit, unit)}</span>
        {limit != null && scope !== "tenant" && ` per ${scope}`}
      </Fact>
      {quota.capped && (
        <Fact name="Cap">Set by the organization. Without it: {formatLimit(quota.uncapped_limit, unit)}</Fact>
      )}
      {source === "override" ? (
        <>
          <Fact name="Source">
            Override. The {plan} plan's limit is {plan_limit == null ? "unlimited" : formatAmount(plan_limit, unit)}.
          </Fact>
          <Fact name="Reason">{reason && visible(reason)}</Fact>
          <Fact name="Expires">{ends_at ? formatDateTime(ends_at) : <None>Never</None>}</Fact>
        </>
      ) : (
        <Fact name="Source">{plan} plan</Fact>
      )}
      <Fact name="Used">
        {usage == null ? <None>Not measured</None> : formatAmount(usage, unit)}
        <UsageMeter quota={quota} />
      </Fact>
      {peak != null && <Fact name="Peak">{formatAmount(peak, unit)}</Fact>}
      {exceeded != null && <Fact name="Exceeded">{exceeded > 0 ? formatCount(exceeded, "time") : "Never"}</Fact>}
      <Fact name="API name">
        <Copyable text={quota.name} />
      </Fact>
    </Facts>
  );
}

function Override({ quota, etag, onDone }: { quota: Quota; etag: string; onDone: () => void }): ReactNode {
  const { id } = useTenant();
  const remove = quota.source === "override" && (
    <WriteButton
      isSmall
      needs="quotas:write"
      send={(api) => api.patchQuotas(id, { quotas: { [quota.name]: null } }, { ...APPLIED, ifMatch: etag })}
      done="Override removed."
      onDone={onDone}
    >
      Remove override
    </WriteButton>
  );
  return (
    <Section title="Override" actions={remove}>
      <OverrideForm quota={quota} etag={etag} onDone={onDone} />
    </Section>
  );
}
