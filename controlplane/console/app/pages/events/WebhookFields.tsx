import type { ReactNode } from "react";
import { ALL_TYPES, EVENT_TYPES } from "../../parts/events/types";
import type { Bind } from "../../ui/draft";
import { FieldGroup } from "../../ui/Field";
import { Checkbox, RadioField, TextField } from "../../ui/fields";
import type { WebhookDraft } from "./webhookDraft";

const SELECTIONS = [
  { value: "all", label: "All events", hint: "This includes types that are added later." },
  { value: "some", label: "Only some events" },
] as const;

export function WebhookFields({ bind }: { bind: Bind<WebhookDraft> }): ReactNode {
  const selection = bind("selection");
  const { value: chosen, onChange, pointer } = bind("events");
  return (
    <>
      <TextField
        label="Address"
        hint="It must answer a POST with a status of 200 to 299 within 5 seconds."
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
    </>
  );
}
