import { type ReactNode, useState } from "react";
import type { Plan } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useHasScope } from "../../api/context";
import { usePlans, usePlanVersions, useQuotas } from "../../parts/limits/reads";
import { Form } from "../../ui/Form";
import { SelectField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { EditButton, SettingRow } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

const SCOPE = "plans:assign";

export function PlanRow({ tenant, etag }: TenantProps): ReactNode {
  const version = useQuotas().data?.data.plan_version;
  const mayAssign = useHasScope(SCOPE);
  const buttons = mayAssign && (
    <div className="flex flex-wrap gap-2">
      <EditButton id="plan" label="Change the plan" needs={SCOPE}>
        {(close) => <PlanForm tenant={tenant} etag={etag} onClose={close} />}
      </EditButton>
      <EditButton id="plan-version" label="Change the version" needs={SCOPE}>
        {(close) => <Versions tenant={tenant} present={version} onClose={close} />}
      </EditButton>
    </div>
  );
  return (
    <SettingRow title="Plan" control={buttons}>
      Limits and prices come from the plan{" "}
      <span className="text-ink">
        {tenant.plan}
        {version !== undefined && `, version ${version}`}
      </span>
      .{!mayAssign && " Only the operator can change it."}
    </SettingRow>
  );
}

function PlanForm({ tenant, etag, onClose }: TenantProps & { onClose: () => void }): ReactNode {
  const plans = usePlans();
  const [ifMatch] = useState(etag);
  const [plan, setPlan] = useState(tenant.plan);
  return (
    <Loaded read={plans}>
      {(all) => (
        <Form
          submit="Change the plan"
          send={(api) => api.patchTenant(tenant.id, { plan }, { ...APPLIED, ifMatch })}
          done={`The tenant has the plan ${plan}.`}
          onDone={(written) => {
            rememberTenant(written);
            onClose();
          }}
          onCancel={onClose}
        >
          <SelectField
            label="Plan"
            hint="Its limits apply at once, and overrides stay. Its prices apply from now on. Base price and included units are divided by time, so with a smaller plan, units that were used in advance can be charged."
            pointer="/plan"
            choices={all.map(({ slug }) => ({ value: slug, label: slug }))}
            value={plan}
            onChange={setPlan}
          />
        </Form>
      )}
    </Loaded>
  );
}

interface VersionsProps extends Pick<TenantProps, "tenant"> {
  present: number | undefined;
  onClose: () => void;
}

function Versions({ tenant, present, onClose }: VersionsProps): ReactNode {
  const read = usePlanVersions(tenant.plan);
  const [chosen, setChosen] = useState<string>();
  const version = chosen ?? String(read.data?.[0]?.version);
  const labelOf = (one: Plan): string => `Version ${one.version}${one.version === present ? " (present)" : ""}`;
  return (
    <Loaded read={read}>
      {(versions) => (
        <Form
          submit="Change the version"
          send={(api) => api.putPlanVersion(tenant.id, { version: Number(version) }, APPLIED)}
          done={`The tenant has version ${version}.`}
          onDone={onClose}
          onCancel={onClose}
        >
          <SelectField
            label={`Version of ${tenant.plan}`}
            hint="A tenant keeps the limits and prices of its version until it is given another."
            pointer="/version"
            choices={versions.map((one) => ({ value: String(one.version), label: labelOf(one) }))}
            value={version}
            onChange={setChosen}
          />
        </Form>
      )}
    </Loaded>
  );
}
