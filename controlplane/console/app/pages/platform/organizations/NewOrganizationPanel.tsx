import { type ReactNode, useState } from "react";
import { useChangeSearch } from "../../../api/search";
import { nearestName } from "../../../parts/objectNames";
import { SLUG_RULE, withFreeSlug } from "../../../parts/tenants/slug";
import { Form } from "../../../ui/Form";
import { TextField } from "../../../ui/fields";
import { Panel } from "../../../ui/Modal";

export function NewOrganizationPanel({ onClose }: { onClose: () => void }): ReactNode {
  const change = useChangeSearch();
  const [name, setName] = useState("");
  const [typedSlug, setTypedSlug] = useState<string>();
  const slug = typedSlug ?? nearestName(name);
  return (
    <Panel title="New organization" onClose={onClose}>
      <Form
        submit="Create organization"
        needs="organizations:write"
        send={(api) => withFreeSlug(slug, api.createOrganization({ slug, name: name.trim() }))}
        done="Organization created."
        onDone={({ data }) => change({ new: undefined, organization: data.slug }, { replace: true })}
        onCancel={onClose}
      >
        <TextField label="Name" placeholder="Acme Corporation" pointer="/name" value={name} onChange={setName} />
        <TextField
          label="Short name"
          hint={`Used in URLs, and cannot be changed. ${SLUG_RULE}`}
          pointer="/slug"
          isMono
          value={slug}
          onChange={setTypedSlug}
        />
        <p className="text-muted">Next, you can set its limits and invite its owner.</p>
      </Form>
    </Panel>
  );
}
