import { type ReactNode, useState } from "react";
import type { CustomDomain } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useHasScope, useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { proposeName } from "../../parts/objectNames";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Copyable } from "../../ui/Copy";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { EditButton, SettingRow } from "./SettingRows";

const MANAGE = "tenants:manage";

export function DomainsRow(): ReactNode {
  const { id } = useTenant();
  const isOperator = useHasScope(MANAGE);
  const read = useRead(["listCustomDomains", id], async (api, signal) => {
    const domains: CustomDomain[] = [];
    for await (const domain of api.listCustomDomains(id, { signal })) domains.push(domain);
    return domains;
  });
  const add = (
    <EditButton id="domain" label="Add custom domain" needs={MANAGE}>
      {(close) => <DomainForm onClose={close} />}
    </EditButton>
  );
  return (
    <SettingRow title="Custom domains" control={isOperator && add}>
      <p>Devices can keep the host name of their previous broker. {!isOperator && "Contact support to add one."}</p>
      <Loaded read={read} skeleton={<Skeleton className="h-0" />}>
        {(domains) =>
          domains.map((domain) => (
            <div key={domain.id} className="mt-2 flex flex-wrap items-center gap-2">
              <Copyable text={domain.host} />
              {isOperator && <RemoveButton domain={domain} />}
            </div>
          ))
        }
      </Loaded>
    </SettingRow>
  );
}

function RemoveButton({ domain }: { domain: CustomDomain }): ReactNode {
  const { id } = useTenant();
  return (
    <ConfirmButton
      label="Remove"
      title="Remove this custom domain?"
      name={domain.host}
      needs={MANAGE}
      send={(api) => api.deleteCustomDomain(id, domain.name, APPLIED)}
      done="Custom domain removed."
    >
      Devices that rely on this host name cannot connect again.
    </ConfirmButton>
  );
}

function DomainForm({ onClose }: { onClose: () => void }): ReactNode {
  const { id } = useTenant();
  const [typed, setTyped] = useState("");
  const host = typed.trim().toLowerCase().replace(/\.$/, "");
  return (
    <Form
      submit="Add domain"
      send={(api) => api.putCustomDomain(id, proposeName("host", host), { host }, APPLIED)}
      done="Custom domain added."
      onDone={onClose}
      onCancel={onClose}
    >
      <TextField
        label="Host name"
        hint="For example mqtt.acme.example. Check that the customer owns it. For TLS, the nodes need its certificate."
        pointer="/host"
        isMono
        value={typed}
        onChange={setTyped}
      />
    </Form>
  );
}
