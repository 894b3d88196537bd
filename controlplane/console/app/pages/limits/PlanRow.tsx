import { type ReactNode, useState } from "react";
import type { Plan } from "tessera-sdk";
import { platformScopes } from "../../api/caller";
import { APPLIED } from "../../api/client";
import { useCaller, useHasScope } from "../../api/context";
import { usePlanVersions, useQuotas } from "../../parts/limits/reads";
import { ChangePlanButton } from "../../parts/tenants/ChangePlanButton";
import { PlanSummary } from "../../parts/tenants/PlanSummary";
import { Form } from "../../ui/Form";
import { SelectField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { EditButton, SettingRow } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

const SCOPE = "plans:assign";

export function PlanRow({ tenant }: Pick<TenantProps, "tenant">): ReactNode {
  const version = useQuotas().data?.data.plan_version;
  const mayAssign = useHasScope(SCOPE);
  const isOperator = platformScopes(useCaller()).includes(SCOPE);
  const buttons = mayAssign && (
    <div className="flex flex-wrap gap-2">
      <ChangePlanButton onChanged={rememberTenant} />
      {isOperator && (
        <EditButton id="plan-version" label="Change version" needs={SCOPE}>
          {(close) => <Versions tenant={tenant} present={version} onClose={close} />}
        </EditButton>
      )}
    </div>
  );
  return (
    <SettingRow title="Plan" control={buttons}>
      Limits and prices come from the plan{" "}
      <span className="text-ink">
        {tenant.plan}
        {version !== undefined && `, version ${version}`}
      </span>
      .{!mayAssign && " Changing it requires the Owner role."}
    </SettingRow>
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
  const shown = read.data?.find((one) => String(one.version) === version);
  const labelOf = (one: Plan): string => `Version ${one.version}${one.version === present ? " (current)" : ""}`;
  return (
    <Loaded read={read}>
      {(versions) => (
        <Form
          submit="Change version"
          send={(api) => api.putPlanVersion(tenant.id, { version: Number(version) }, APPLIED)}
          done={`Changed to version ${version}.`}
          onDone={onClose}
          onCancel={onClose}
        >
          <SelectField
            label={`Version of ${tenant.plan}`}
            hint={shown && <PlanSummary plan={shown} />}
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
