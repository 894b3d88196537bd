import { type ReactNode, useState } from "react";
import type { Tessera, Versioned } from "tessera-sdk";
import { APPLIED } from "../../../api/client";
import { useTenant } from "../../../api/context";
import { InvalidField, unlessMissing } from "../../../api/failure";
import { NameField } from "../../../parts/NameField";
import { checkName } from "../../../parts/objectNames";
import { Form } from "../../../ui/Form";
import type { EditorProps, NamedObject } from "./kind";

interface Props<T extends NamedObject> extends EditorProps<T> {
  put: (
    api: Tessera,
    tenant: string,
    name: string,
    options: typeof APPLIED & { ifMatch?: string; ifNoneMatch?: string },
  ) => Promise<Versioned<T>>;
  proposedName?: string;
  children: ReactNode;
}

/** The form around the fields of an object. A new one also gets its name here. */
export function ObjectForm<T extends NamedObject>(props: Props<T>): ReactNode {
  const { kind, former, onSaved, onCancel, put, proposedName = "", children } = props;
  const tenant = useTenant();
  const [name, setName] = useState(former?.data.name ?? proposedName);
  // The API refuses a taken name too, but its refusal points at no field.
  const checkIsFree = async (api: Tessera): Promise<void> => {
    checkName(name);
    const existing = await unlessMissing(kind.get(api, tenant.id, name));
    if (existing) throw new InvalidField("/name", `A ${kind.noun} with this name already exists.`);
  };
  const condition = former ? { ifMatch: former.etag } : { ifNoneMatch: "*" };
  return (
    <Form
      submit={former ? "Save" : `Create ${kind.noun}`}
      needs="credentials:write"
      check={former ? undefined : checkIsFree}
      send={(api) => put(api, tenant.id, name, { ...APPLIED, ...condition })}
      done={`The ${kind.noun} was ${former ? "saved" : "created"}.`}
      onDone={({ data }) => onSaved(data)}
      onCancel={onCancel}
    >
      {!former && <NameField value={name} onChange={setName} />}
      {children}
    </Form>
  );
}
