import { type ReactNode, useState } from "react";
import type { PlanLimit } from "tessera-sdk";
import { amountIn, amountText } from "../../parts/limits/amounts";
import { usePlans } from "../../parts/limits/reads";
import { KEY_LIMITS, titleOfLimit } from "../../parts/limits/titles";
import { Details } from "../../ui/Details";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Section } from "../../ui/Page";
import { useWriter, type Version } from "./versions";

const GRID = "grid gap-4 sm:grid-cols-2 lg:grid-cols-3";

interface Draft {
  /** The version at the first change. */
  base: Version;
  /** What the user has typed, by the name of the limit. */
  texts: Readonly<Record<string, string>>;
}

export function CapsForm({ current }: { current: Version }): ReactNode {
  return (
    <Section
      title="Caps"
      description="A cap lowers a limit of each tenant's plan. It never raises one, and changes no price."
    >
      {/* Each plan has all limits, with their units. */}
      <Loaded read={usePlans()}>{([plan]) => <Fields current={current} limits={plan?.limits ?? []} />}</Loaded>
    </Section>
  );
}

function Fields({ current, limits }: { current: Version; limits: readonly PlanLimit[] }): ReactNode {
  const { save, remember } = useWriter();
  const [edited, setEdited] = useState<Draft>();
  const { base, texts } = edited ?? { base: current, texts: {} };
  const textOf = ({ name, unit }: PlanLimit): string => {
    const cap = base.data.caps[name];
    return texts[name] ?? (cap === undefined ? "" : amountText(cap, unit));
  };
  const caps = (): Record<string, number> => {
    const filled = limits.filter((limit) => textOf(limit).trim() !== "");
    return Object.fromEntries(filled.map((one) => [one.name, amountIn(textOf(one), one.unit, `/caps/${one.name}`)]));
  };
  const fieldOf = (limit: PlanLimit): ReactNode => (
    <TextField
      key={limit.name}
      label={titleOfLimit(limit.name)}
      hint={/bytes|seconds| per /.test(limit.unit) && `In ${limit.unit}.`}
      placeholder="No cap"
      required={false}
      pointer={`/caps/${limit.name}`}
      value={textOf(limit)}
      onChange={(text) => setEdited({ base, texts: { ...texts, [limit.name]: text } })}
    />
  );
  const isShown = ({ name }: PlanLimit): boolean => KEY_LIMITS.includes(name) || name in base.data.caps;
  return (
    <Form
      submit="Save caps"
      needs="tenants:control"
      hasStickyButtons={edited !== undefined}
      send={(api) => save(api, base, { caps: caps() })}
      done="Caps saved."
      onDone={(written) => {
        remember(written);
        setEdited(undefined);
      }}
      onCancel={edited && (() => setEdited(undefined))}
    >
      <div className={GRID}>{limits.filter(isShown).map(fieldOf)}</div>
      <Details summary="Other limits">
        <div className={GRID}>{limits.filter((limit) => !isShown(limit)).map(fieldOf)}</div>
      </Details>
    </Form>
  );
}
