import { type ReactNode, useState } from "react";
import { visible } from "../../format/text";
import { Badge } from "../../ui/Badge";
import { Form } from "../../ui/Form";
import { TextArea } from "../../ui/fields";
import { labelsPatch, labelsText } from "./labels";
import { EditButton, SettingRow } from "./SettingRows";
import { rememberTenant, type TenantProps } from "./versionedTenant";

export function LabelsRow({ tenant, etag }: TenantProps): ReactNode {
  const labels = Object.entries(tenant.labels);
  const edit = (
    <EditButton id="labels" label="Edit the labels" needs="tenants:write">
      {(close) => <LabelsForm tenant={tenant} etag={etag} onClose={close} />}
    </EditButton>
  );
  return (
    <SettingRow title="Labels" control={edit}>
      {labels.length === 0 ? (
        "There are none. Labels such as stage=live help you find a tenant among many."
      ) : (
        <span className="flex flex-wrap gap-1">
          {labels.map(([name, value]) => (
            <Badge key={name}>{visible(value ? `${name}=${value}` : name)}</Badge>
          ))}
        </span>
      )}
    </SettingRow>
  );
}

function LabelsForm({ tenant, etag, onClose }: TenantProps & { onClose: () => void }): ReactNode {
  const [ifMatch] = useState(etag);
  const [text, setText] = useState(labelsText(tenant.labels));
  return (
    <Form
      submit="Save the labels"
      send={(api) => api.patchTenant(tenant.id, { labels: labelsPatch(tenant.labels, text) }, { ifMatch })}
      done="The labels are saved."
      onDone={(written) => {
        rememberTenant(written);
        onClose();
      }}
      onCancel={onClose}
    >
      <TextArea
        label="Labels"
        hint="One name=value on each line. A name has lower-case letters, digits and . _ -"
        pointer="/labels"
        required={false}
        isMono
        value={text}
        onChange={setText}
      />
    </Form>
  );
}
