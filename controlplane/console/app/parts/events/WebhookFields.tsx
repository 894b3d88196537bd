import type { ReactNode } from "react";
import type { Bind } from "../../ui/draft";
import { FieldGroup } from "../../ui/Field";
import { Checkbox, RadioField, TextArea, TextField } from "../../ui/fields";
import { ALL_TYPES, EVENT_TYPES } from "./types";
import type { WebhookDraft } from "./webhookDraft";

const SELECTIONS = [
  { value: "all", label: "All events", hint: "Includes event types added in the future." },
  { value: "some", label: "Selected events" },
] as const;

const FORMATS = [
  {
    value: "batch",
    label: "Batch of events",
    hint: "Sent as application/cloudevents-batch+json, for higher throughput.",
  },
  { value: "single", label: "Single event", hint: "Sent as application/json, which most services accept." },
] as const;

interface Props {
  bind: Bind<WebhookDraft>;
  /** Those of the stored headers. */
  headerNames?: readonly string[] | undefined;
}

export function WebhookFields({ bind, headerNames }: Props): ReactNode {
  const selection = bind("selection");
  const { value: chosen, onChange, pointer } = bind("events");
  return (
    <>
      <TextField
        label="URL"
        hint="Must respond to a POST with a 2xx status within 15 seconds."
        placeholder="https://example.com/events"
        inputMode="url"
        isMono
        {...bind("url")}
      />
      <RadioField label="Events" choices={SELECTIONS} {...selection} />
      {selection.value === "some" && (
        <FieldGroup label="Event types" pointer={pointer}>
          <div className="grid gap-x-4 gap-y-2 sm:grid-cols-2">
            {ALL_TYPES.map((type) => (
              <Checkbox
                key={type}
                label={EVENT_TYPES[type].title}
                hint={EVENT_TYPES[type].hint}
                value={chosen.includes(type)}
                onChange={(isChosen) => onChange(isChosen ? [...chosen, type] : chosen.filter((one) => one !== type))}
              />
            ))}
          </div>
        </FieldGroup>
      )}
      <RadioField label="Payload format" choices={FORMATS} {...bind("format")} />
      <HeaderFields {...{ bind, headerNames }} />
    </>
  );
}

function HeaderFields({ bind, headerNames = [] }: Props): ReactNode {
  const { value: replaces, onChange } = bind("replacesHeaders");
  const hasHeaders = headerNames.length > 0;
  return (
    <>
      <Checkbox
        label={hasHeaders ? "Replace headers" : "Add headers"}
        hint={
          hasHeaders ? `Current headers: ${headerNames.join(", ")}.` : "For endpoints that require a token or API key."
        }
        pointer={replaces ? undefined : "/headers"}
        value={replaces}
        onChange={onChange}
      />
      {replaces && (
        <TextArea
          label="Headers"
          hint="One per line. Values are hidden after you save."
          placeholder="Authorization: Bearer …"
          isOptional
          isMono
          {...bind("headers")}
        />
      )}
    </>
  );
}
