import { type ReactNode, useState } from "react";
import type { Integration, Tessera } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { InvalidField, unlessMissing } from "../../api/failure";
import { NEW_DRAFT, requestOf } from "../../parts/integrations/draft";
import { IntegrationFields } from "../../parts/integrations/IntegrationFields";
import { KINDS } from "../../parts/integrations/kinds";
import { integrationLink } from "../../parts/integrations/link";
import { TableSql } from "../../parts/integrations/TableSql";
import { type Test, TestResult } from "../../parts/integrations/TestResult";
import { checkName, NAME_LENGTH_MAX } from "../../parts/objectNames";
import { NewSecret } from "../../parts/SigningSecret";
import { Button, ButtonLink } from "../../ui/Button";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { RadioField, TextField } from "../../ui/fields";
import { Panel } from "../../ui/Modal";
import { Toolbar } from "../../ui/Page";
import { useTest } from "./useTest";
import { WithinLimit } from "./WithinLimit";

export function NewIntegrationPanel({ onClose }: { onClose: () => void }): ReactNode {
  const tenant = useTenant();
  const [name, setName] = useState("");
  const [draft, bind] = useDraft(NEW_DRAFT);
  const [created, setCreated] = useState<Integration>();
  const test = useTest(name);
  const check = async (api: Tessera): Promise<void> => {
    checkName(name);
    if (await unlessMissing(api.getIntegration(tenant.id, name)))
      throw new InvalidField("/name", "An integration with this name already exists.");
  };
  // A panel of its own begins at its top, where the result of the test is.
  if (created) return <CreatedPanel integration={created} {...{ test, onClose }} />;
  return (
    <Panel title="New integration" onClose={onClose}>
      <WithinLimit>
        <Form
          submit="Save and test"
          needs="tenants:write"
          check={check}
          send={(api) => api.putIntegration(tenant.id, name, requestOf(draft), { ...APPLIED, ifNoneMatch: "*" })}
          done="Integration created."
          onDone={({ data }) => {
            setCreated(data);
            test.mutate();
          }}
          onCancel={onClose}
        >
          <TextField
            label="Name"
            hint="Lowercase letters, digits and hyphens. It cannot be changed."
            placeholder="history"
            autoFocus
            pointer="/name"
            maxLength={NAME_LENGTH_MAX}
            isMono
            value={name}
            onChange={setName}
          />
          <RadioField label="Target" choices={KINDS} {...bind("kind")} />
          <IntegrationFields bind={bind} />
        </Form>
      </WithinLimit>
    </Panel>
  );
}

interface CreatedProps {
  integration: Integration;
  test: Test;
  onClose: () => void;
}

function CreatedPanel({ integration, test, onClose }: CreatedProps): ReactNode {
  const { slug } = useTenant();
  const { name, signing_secret: secret } = integration;
  return (
    <Panel kind="Integration" title={name} onClose={onClose}>
      {secret && <NewSecret secret={secret} />}
      <TestResult test={test} />
      <Toolbar>
        <ButtonLink variant="primary" link={{ ...integrationLink(slug, name), replace: true }}>
          View status
        </ButtonLink>
        <Button isBusy={test.isPending} onClick={() => test.mutate()}>
          Test again
        </Button>
        <ButtonLink link={{ ...integrationLink(slug, name, "settings"), replace: true }}>Edit settings</ButtonLink>
      </Toolbar>
      <TableSql integration={integration} />
    </Panel>
  );
}
