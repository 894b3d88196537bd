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
  { value: "hour", label: "In an hour" },
  { value: "day", label: "In a day" },
  { value: "week", label: "In a week" },
  { value: "month", label: "In 30 days" },
  { value: "time", label: "At a chosen time" },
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
      <p className="text-muted">A client is banned if it matches any one of these values. Put each on its own line.</p>
      <TextArea
        label="Client identifiers"
        hint="A device can choose another identifier, so its user name is the safer choice."
        {...LIST}
        {...bind("client_ids")}
      />
      <TextArea label="User names" hint="Leave out the tenant and the dot." {...LIST} {...bind("usernames")} />
      <TextArea
        label="Addresses"
        hint="IP addresses, or networks such as 192.0.2.0/24."
        {...LIST}
        {...bind("addresses")}
      />
      <TextField label="Reason" hint="Devices never see it." isOptional {...bind("reason")} />
      <SelectField label="End" choices={ENDS} {...bind("end")} />
      {draft.end === "time" && (
        <TextField label="Time of the end" hint="In your time zone." type="datetime-local" {...bind("expires_at")} />
      )}
    </ObjectForm>
  );
}
