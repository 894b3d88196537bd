import { Play, Radar } from "lucide-react";
import { type ReactNode, type SubmitEvent, useState } from "react";
import { paused } from "../../api/pause";
import { useChangeSearch, useSearchParam } from "../../api/search";
import { Button } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { SelectField, TextField } from "../../ui/fields";
import { Card, Page } from "../../ui/Page";
import { ClientIdField } from "./fields";
import { NeedsScope } from "./NeedsScope";
import { Trace } from "./trace/Trace";
import { useAddressDraft } from "./useAddressDraft";

const SUBJECTS = [
  { value: "client_id", label: "Client" },
  { value: "filter", label: "Topics" },
] as const;

/** What to trace. `by` is the parameter of the address that has `text`. */
interface Wanted {
  by: (typeof SUBJECTS)[number]["value"];
  text: string;
}

export function TracePage(): ReactNode {
  const [clientId = ""] = useSearchParam("client_id");
  const [filter] = useSearchParam("filter");
  const change = useChangeSearch();
  const [repeats, setRepeats] = useState(0);
  const wanted: Wanted = filter ? { by: "filter", text: filter } : { by: "client_id", text: clientId };
  const start = ({ by, text }: Wanted): void => {
    paused.set(false);
    if (by === wanted.by && text === wanted.text) setRepeats(repeats + 1);
    else change({ client_id: undefined, filter: undefined, [by]: text });
  };
  return (
    <Page
      title="Trace"
      description="Inspect MQTT packets live, including why they are denied or dropped."
      isLive={wanted.text !== ""}
    >
      <NeedsScope scope="messages:read">
        <SubjectForm initial={wanted} onStart={start} />
        {wanted.text === "" ? (
          <Card>
            <Empty icon={Radar} title="Choose what to trace">
              A trace runs for up to 10 minutes and is not saved. It shows the first 256 bytes of each payload, and
              never passwords or tokens.
            </Empty>
          </Card>
        ) : (
          <Trace key={JSON.stringify([wanted, repeats])} subject={filter ? { filter } : { clientId }} />
        )}
      </NeedsScope>
    </Page>
  );
}

function SubjectForm({ initial, onStart }: { initial: Wanted; onStart: (wanted: Wanted) => void }): ReactNode {
  const [{ by, text }, setDraft] = useAddressDraft(initial);
  const field = { value: text, onChange: (text: string) => setDraft({ by, text }) };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    onStart({ by, text });
  };
  return (
    <form className="flex flex-wrap items-end gap-2" onSubmit={submit}>
      <div className="w-32">
        <SelectField label="Trace by" choices={SUBJECTS} value={by} onChange={(by) => setDraft({ by, text: "" })} />
      </div>
      <div className="max-w-md grow basis-44">
        {by === "filter" ? (
          <TextField label="Topic filter" placeholder="devices/+/commands" isMono {...field} />
        ) : (
          <ClientIdField label="Client ID" {...field} />
        )}
      </div>
      <Button type="submit" variant="primary" icon={Play}>
        Start trace
      </Button>
    </form>
  );
}
