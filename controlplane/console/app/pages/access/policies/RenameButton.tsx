import { type ReactNode, useState } from "react";
import type { SharedPolicy } from "tessera-sdk";
import { APPLIED } from "../../../api/client";
import { useTenant } from "../../../api/context";
import { useChangeSearch } from "../../../api/search";
import { NameField } from "../../../parts/NameField";
import { checkName } from "../../../parts/objectNames";
import { Button } from "../../../ui/Button";
import { Form } from "../../../ui/Form";
import { Dialog } from "../../../ui/Modal";

export function RenameButton({ object: policy }: { object: SharedPolicy }): ReactNode {
  const tenant = useTenant();
  const changeSearch = useChangeSearch();
  const [name, setName] = useState<string>();
  const close = (): void => setName(undefined);
  const follow = (renamed: SharedPolicy): void => {
    close();
    changeSearch({ policy: renamed.name }, { replace: true });
  };
  return (
    <>
      <Button needs="credentials:write" onClick={() => setName(policy.name)}>
        Rename
      </Button>
      {name !== undefined && (
        <Dialog title="Rename policy" onClose={close}>
          <Form
            submit="Rename"
            check={() => checkName(name)}
            send={(api) => api.renamePolicy(tenant.id, policy.name, { name }, APPLIED)}
            done="Policy renamed."
            onDone={({ data }) => follow(data)}
            onCancel={close}
          >
            <p className="text-muted">
              The policy stays attached wherever it is used. Update any scripts that refer to it by name.
            </p>
            <NameField value={name} onChange={setName} />
          </Form>
        </Dialog>
      )}
    </>
  );
}
