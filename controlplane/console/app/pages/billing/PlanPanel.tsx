import { Plus } from "lucide-react";
import type { ReactNode } from "react";
import type { Plan, PlanLimit } from "tessera-sdk";
import { searchLink, useFilter } from "../../api/search";
import { formatLimit } from "../../parts/limits/amounts";
import { usePlanVersions } from "../../parts/limits/reads";
import { titleOfLimit } from "../../parts/limits/titles";
import { ButtonLink } from "../../ui/Button";
import { Select } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { Section, Toolbar } from "../../ui/Page";
import { type Column, Table } from "../../ui/Table";
import { PriceTable } from "./PriceTable";

export function PlanPanel({ plan, onClose }: { plan: string; onClose: () => void }): ReactNode {
  const read = usePlanVersions(plan);
  return (
    <Panel kind="Plan" title={plan} onClose={onClose}>
      <Loaded read={read}>{(versions) => <Versions versions={versions} />}</Loaded>
    </Panel>
  );
}

/** `versions` begins with the newest. */
function Versions({ versions }: { versions: readonly Plan[] }): ReactNode {
  const [chosen, setChosen] = useFilter("version");
  const index = Math.max(
    0,
    versions.findIndex(({ version }) => String(version) === chosen),
  );
  const [shown, former] = versions.slice(index);
  if (!shown) return <Notice>Plan not found.</Notice>;
  const choices = versions.map(({ version }, place) => ({
    value: String(version),
    label: `Version ${version}${place === 0 ? " (newest)" : ""}`,
  }));
  return (
    <>
      <Toolbar>
        <Select
          aria-label="Version"
          className="mr-auto"
          choices={choices}
          value={String(shown.version)}
          onChange={setChosen}
        />
        <ButtonLink icon={Plus} needs="quotas:write" link={searchLink({ new: "" })}>
          New version
        </ButtonLink>
      </Toolbar>
      <Section title="Prices">
        {shown.prices ? (
          <PriceTable prices={shown.prices} />
        ) : (
          <Notice>This version is free. Create a new version to add prices.</Notice>
        )}
      </Section>
      <Section title="Limits">
        <Table label="Limits" columns={limitColumns(former)} rows={shown.limits} rowKey={({ name }) => name} />
      </Section>
    </>
  );
}

function limitColumns(former: Plan | undefined): Column<PlanLimit>[] {
  const cell = ({ name, limit, unit }: PlanLimit): ReactNode => {
    const before = former?.limits.find((one) => one.name === name);
    return (
      <>
        {formatLimit(limit, unit)}
        {before && before.limit !== limit && (
          <span className="block text-muted text-xs">
            {formatLimit(before.limit, unit)} in version {former?.version}
          </span>
        )}
      </>
    );
  };
  return [
    { title: "Name", wraps: true, cell: ({ name }) => titleOfLimit(name) },
    { title: "Limit", isNumber: true, wraps: true, width: "w-2/5", cell },
  ];
}
