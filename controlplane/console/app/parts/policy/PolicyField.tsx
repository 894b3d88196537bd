import { type ReactNode, useId } from "react";
import type { SharedPolicy } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { FieldGroup, FieldNotes } from "../../ui/Field";
import { useClearError, useFieldErrors } from "../../ui/Form";
import { SelectField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Segments } from "../../ui/Segments";
import { OWN_STATEMENTS_POINTER, type PolicyChoice } from "./choice";
import { StatementList } from "./StatementList";
import { StatementsField } from "./StatementsField";

/** A tenant cannot have more, so one page has them all. */
const POLICIES_MAX = 256;

const SOURCES = [
  { value: "shared", label: "Shared policy" },
  { value: "own", label: "Custom permissions" },
  { value: "everything", label: "Everything" },
] as const;

interface Props<V> {
  value: V;
  onChange: (value: V) => void;
}

type Offered = readonly Pick<SharedPolicy, "name" | "statements">[];

/** Chooses what the devices of a login may do. The shared `policies` are by default those of the page's tenant. */
export function PolicyField({ value, onChange, policies }: Props<PolicyChoice> & { policies?: Offered }): ReactNode {
  const notes = useId();
  const clearError = useClearError();
  const name = { value: value.name, onChange: (chosen: string) => onChange({ ...value, name: chosen }) };
  const hint = value.source === "everything" && "Devices can publish and subscribe to every topic in this tenant.";
  const isMissing = useFieldErrors(value.source === "unchosen" ? "/policy" : undefined).length > 0;
  return (
    <div className="flex flex-col gap-3">
      <FieldGroup label="Permissions" hint={hint}>
        <Segments
          label="Policy type"
          choices={SOURCES}
          value={value.source}
          onChange={(source) => {
            clearError();
            onChange({ ...value, source });
          }}
        />
        {isMissing && <FieldNotes id={notes} error="Choose what its devices may do." />}
      </FieldGroup>
      {value.source === "shared" &&
        (policies ? <SharedPolicyField {...name} policies={policies} /> : <TenantPolicyField {...name} />)}
      {value.source === "own" && (
        <StatementsField
          pointer={OWN_STATEMENTS_POINTER}
          value={value.statements}
          onChange={(statements) => onChange({ ...value, statements })}
        />
      )}
    </div>
  );
}

function TenantPolicyField(props: Props<string>): ReactNode {
  const { id } = useTenant();
  const read = useRead(["listPolicies", id, "all"], (api, signal) =>
    api.listPolicies(id, { limit: POLICIES_MAX, signal }).page(),
  );
  return (
    <Loaded read={read} skeleton={<Skeleton className="h-14" />}>
      {({ data }) => <SharedPolicyField {...props} policies={data} />}
    </Loaded>
  );
}

function SharedPolicyField({ value, onChange, policies }: Props<string> & { policies: Offered }): ReactNode {
  const chosen = policies.find(({ name }) => name === value);
  return (
    <>
      <SelectField
        label="Policy"
        pointer="/policy_name"
        hint={policies.length === 0 && "No shared policies yet. Create one under Policies."}
        required
        choices={[
          { value: "", label: "Choose a policy" },
          ...policies.map(({ name }) => ({ value: name, label: name })),
        ]}
        value={chosen?.name ?? ""}
        onChange={onChange}
      />
      {chosen && <StatementList statements={chosen.statements} />}
    </>
  );
}
