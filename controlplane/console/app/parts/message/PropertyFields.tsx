import { ChevronRight, Plus, X } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { UserProperty } from "tessera-sdk";
import { Badge } from "../../ui/Badge";
import { Button } from "../../ui/Button";
import type { Bind, Binding } from "../../ui/draft";
import { CONTROL, FieldGroup } from "../../ui/Field";
import { Checkbox, TextField } from "../../ui/fields";
import { BytesField } from "./BytesField";
import type { MessageDraft } from "./draft";

const USER_PROPERTIES_MAX = 128;

interface Props {
  draft: MessageDraft;
  bind: Bind<MessageDraft>;
  /** The form has its own field for the response topic. */
  omitsResponseTopic?: boolean;
}

/** The properties of MQTT 5, folded away until they are wanted. An error in a folded field stands below the form. */
export function PropertyFields({ draft, bind, omitsResponseTopic = false }: Props): ReactNode {
  const count = [
    draft.content_type,
    !omitsResponseTopic && draft.response_topic,
    draft.correlation_data.text,
    draft.expiry_seconds,
    draft.payload_is_utf8,
    ...draft.user_properties.map(({ name, value }) => name + value),
  ].filter(Boolean).length;
  const [isOpen, setIsOpen] = useState(count > 0);
  return (
    <div className="flex flex-col gap-4">
      <button
        type="button"
        aria-expanded={isOpen}
        className="-ml-1 flex h-6 w-fit items-center gap-1 rounded-sm font-medium text-muted hover:text-ink"
        onClick={() => setIsOpen(!isOpen)}
      >
        <ChevronRight className={`size-4 ${isOpen ? "rotate-90" : ""}`} />
        MQTT 5 properties {count > 0 && <Badge>{count} set</Badge>}
      </button>
      {isOpen && (
        <>
          <div className="grid grid-cols-[3fr_2fr] gap-3">
            <TextField label="Content type" required={false} isMono {...bind("content_type")} />
            <TextField label="Expiry (seconds)" required={false} inputMode="numeric" {...bind("expiry_seconds")} />
          </div>
          {!omitsResponseTopic && (
            <TextField label="Response topic" required={false} isMono {...bind("response_topic")} />
          )}
          <BytesField label="Correlation data" rows={1} {...bind("correlation_data")} />
          <UserPropertiesField {...bind("user_properties")} />
          <Checkbox label="Mark payload as UTF-8" {...bind("payload_is_utf8")} />
        </>
      )}
    </div>
  );
}

function UserPropertiesField({ value, onChange, pointer }: Binding<readonly UserProperty[]>): ReactNode {
  const rows = value.map((property, index) => ({ property, index, title: `user property ${index + 1}` }));
  return (
    <FieldGroup label="User properties" pointer={pointer}>
      {rows.map(({ property, index, title }) => (
        <div key={title} className="flex gap-1.5">
          {(["name", "value"] as const).map((part) => (
            <input
              key={part}
              aria-label={`The ${part} of ${title}`}
              placeholder={part}
              spellCheck={false}
              autoCapitalize="off"
              className={`${CONTROL} mono h-8`}
              value={property[part]}
              onChange={(event) => onChange(value.with(index, { ...property, [part]: event.target.value }))}
            />
          ))}
          <Button
            variant="quiet"
            icon={X}
            aria-label={`Remove ${title}`}
            onClick={() => onChange(value.toSpliced(index, 1))}
          />
        </div>
      ))}
      <Button
        isSmall
        icon={Plus}
        className="w-fit"
        disabled={value.length >= USER_PROPERTIES_MAX}
        onClick={() => onChange([...value, { name: "", value: "" }])}
      >
        Add user property
      </Button>
    </FieldGroup>
  );
}
