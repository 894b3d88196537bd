import { type ReactNode, useState } from "react";
import { APPLIED } from "../../api/client";
import { useHasScope } from "../../api/context";
import { TemplateName } from "../../parts/templates/Managed";
import { TemplateField, useTemplateNames } from "../../parts/templates/TemplateField";
import { Form } from "../../ui/Form";
import { Checkbox } from "../../ui/fields";
import { Loaded } from "../../ui/Loaded";
import { Notice } from "../../ui/Notice";
import { EditButton, SettingRow } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

export function TemplateRow({ tenant, etag }: TenantProps): ReactNode {
  const seesTemplates = useHasScope("organizations:read");
  if (!tenant.organization) return null;
  const change = seesTemplates && (
    <EditButton id="template" label="Change template" needs="tenants:write">
      {(close) => <TemplateForm tenant={tenant} etag={etag} onClose={close} />}
    </EditButton>
  );
  return (
    <SettingRow title="Template" control={change}>
      {tenant.template ? (
        <>
          This tenant follows the template <TemplateName name={tenant.template} />.
        </>
      ) : (
        "This tenant has no template."
      )}
    </SettingRow>
  );
}

function TemplateForm({ tenant, etag, onClose }: TenantProps & { onClose: () => void }): ReactNode {
  const [ifMatch] = useState(etag);
  const [chosen, setChosen] = useState(tenant.template ?? "");
  const [mayDiscard, setMayDiscard] = useState(false);
  const isLeaving = Boolean(tenant.template) && chosen !== tenant.template;
  const force = (isLeaving && mayDiscard) || undefined;
  return (
    <Loaded read={useTemplateNames(tenant.organization ?? undefined)}>
      {(names) => (
        <Form
          submit="Change template"
          send={(api) => api.patchTenant(tenant.id, { template: chosen || null }, { ...APPLIED, ifMatch, force })}
          done="Template changed."
          onDone={(written) => {
            rememberTenant(written);
            onClose();
          }}
          onCancel={onClose}
        >
          <TemplateField names={names} pointer="/template" value={chosen} onChange={setChosen} />
          {names.length === 0 && <Notice>Your organization has no templates. Create one on its Templates page.</Notice>}
          {isLeaving && (
            <>
              <Notice tone="warn">
                The integrations, webhooks and token issuers of the current template are deleted from this tenant
                {chosen && ", unless the new one has the same names"}.
              </Notice>
              <Checkbox
                label="Discard undelivered messages"
                hint="Required if an integration is deleted. Its backlog and dead letters are lost."
                value={mayDiscard}
                onChange={setMayDiscard}
              />
            </>
          )}
        </Form>
      )}
    </Loaded>
  );
}
