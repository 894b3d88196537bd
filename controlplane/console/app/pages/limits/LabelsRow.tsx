import { type ReactNode, useState } from "react";
import { LabelBadges } from "../../parts/labels/LabelBadges";
import { LabelsField } from "../../parts/labels/LabelsField";
import { labelsPatch, rowsOf } from "../../parts/labels/labels";
import { Form } from "../../ui/Form";
import { EditButton, SettingRow } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

const PURPOSE = "Use labels such as stage=live to organize and find tenants.";

export function LabelsRow({ tenant, etag }: TenantProps): ReactNode {
  const edit = (
    <EditButton id="labels" label="Edit labels" needs="tenants:write">
      {(close) => <LabelsForm tenant={tenant} etag={etag} onClose={close} />}
    </EditButton>
  );
  return (
    <SettingRow title="Labels" control={edit}>
      {Object.keys(tenant.labels).length === 0 ? `No labels. ${PURPOSE}` : <LabelBadges labels={tenant.labels} />}
    </SettingRow>
  );
}

function LabelsForm({ tenant, etag, onClose }: TenantProps & { onClose: () => void }): ReactNode {
  const [ifMatch] = useState(etag);
  const [rows, setRows] = useState(rowsOf(tenant.labels));
  return (
    <Form
      submit="Save labels"
      send={(api) => api.patchTenant(tenant.id, { labels: labelsPatch(tenant.labels, rows) }, { ifMatch })}
      done="Labels saved."
      onDone={(written) => {
        rememberTenant(written);
        onClose();
      }}
      onCancel={onClose}
    >
      <LabelsField hint={PURPOSE} value={rows} onChange={setRows} />
    </Form>
  );
}
