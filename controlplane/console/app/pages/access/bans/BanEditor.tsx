import type { ReactNode } from "react";
import type { Ban, BanPut } from "tessera-sdk";
import { useSearchParam } from "../../../api/search";
import { proposeName } from "../../../parts/objectNames";
import { useDraft } from "../../../ui/draft";
import { type Choice, SelectField, TextArea, TextField } from "../../../ui/fields";
import type { EditorProps } from "../objects/kind";
import { ObjectForm } from "../objects/ObjectForm";
import { type BanDraft, draftOf, requestOf } from "./draft";

const ENDS: readonly Choice<BanDraft["end"]>[] = [
  { value: "never", label: "Never" },
  { value: "hour", label: "In 1 hour" },
  { value: "day", label: "In 1 day" },
  { value: "week", label: "In 7 days" },
  { value: "month", label: "In 30 days" },
  { value: "time", label: "Custom" },
];

const LIST = { isOptional: true, isMono: true, rows: 2 };

export function BanEditor(props: EditorProps<Ban>): ReactNode {
  const [clientId] = useSearchParam("client_id");
  const initial: BanPut = props.former?.data ?? { client_ids: clientId ? [clientId] : [] };
  const [draft, bind] = useDraft(draftOf(initial));
  return (
    <ObjectForm
      {...props}
      proposedName={clientId && proposeName("client", clientId)}
      put={(api, tenant, name, options) => api.putBan(tenant, name, requestOf(draft, initial, Date.now()), options)}
    >
      <p className="text-muted">Clients that match any of these values are banned. Enter one per line.</p>
      <TextArea
        label="Client IDs"
        hint="A device can change its client ID, so banning its username is more reliable."
        {...LIST}
        {...bind("client_ids")}
      />
      <TextArea label="Usernames" hint="Without the tenant prefix." {...LIST} {...bind("usernames")} />
      <TextArea
        label="IP addresses"
        hint="IP addresses or CIDR ranges, such as 192.0.2.0/24."
        {...LIST}
        {...bind("addresses")}
      />
      <TextField label="Reason" hint="Not shown to devices." isOptional {...bind("reason")} />
      <SelectField label="Expires" choices={ENDS} {...bind("end")} />
      {draft.end === "time" && (
        <TextField label="Expiration date" hint="In your time zone." type="datetime-local" {...bind("expires_at")} />
      )}
    </ObjectForm>
  );
}
