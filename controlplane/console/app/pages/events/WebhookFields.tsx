import type { ReactNode } from "react";
import { ALL_TYPES, EVENT_TYPES } from "../../parts/events/types";
import type { Bind } from "../../ui/draft";
import { FieldGroup } from "../../ui/Field";
import { Checkbox, RadioField, TextArea, TextField } from "../../ui/fields";
import type { WebhookDraft } from "./webhookDraft";

const SELECTIONS = [
  { value: "all", label: "All events", hint: "This includes types that are added later." },
  { value: "some", label: "Only some events" },
] as const;

const FORMATS = [
  { value: "batch", label: "A list of events", hint: "As application/cloudevents-batch+json. This is faster." },
  { value: "single", label: "One event", hint: "As application/json, which most services read." },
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
        label="Address"
        hint="It must answer a POST with a status of 200 to 299 within 15 seconds."
        placeholder="https://example.com/events"
        inputMode="url"
        isMono
        {...bind("url")}
      />
      <RadioField label="Events" choices={SELECTIONS} {...selection} />
      {selection.value === "some" && (
        <FieldGroup label="Types of events" pointer={pointer}>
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
      <RadioField label="Each request has" choices={FORMATS} {...bind("format")} />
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
        label={hasHeaders ? "Replace the headers" : "Add headers"}
        hint={hasHeaders ? `Requests have ${headerNames.join(", ")}.` : "For a service that needs a token or a key."}
        pointer={replaces ? undefined : "/headers"}
        value={replaces}
        onChange={onChange}
      />
      {replaces && (
        <TextArea
          label="Headers"
          hint="One in each line, or none. Their values cannot be shown again."
          placeholder="Authorization: Bearer …"
          isOptional
          isMono
          {...bind("headers")}
        />
      )}
    </>
  );
}
