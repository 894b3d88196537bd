import { Trash2 } from "lucide-react";
import { type ReactNode, useId } from "react";
import { sentence } from "../../format/text";
import { Button } from "../../ui/Button";
import { CONTROL, FieldNotes } from "../../ui/Field";
import { useFieldErrors } from "../../ui/Form";
import { Checkbox } from "../../ui/fields";
import { Segments } from "../../ui/Segments";
import { ACTION_TITLES, ACTIONS, isAboutConnect, isCovered, type StatementDraft, withAction } from "./statements";

const EFFECTS = [
  { value: "allow", label: "Allow" },
  { value: "deny", label: "Deny" },
] as const;

interface Props {
  /** Its place in the list, from 1. */
  number: number;
  pointer: string;
  value: StatementDraft;
  onChange: (value: StatementDraft) => void;
  onRemove: () => void;
}

/** The fields of one statement. */
export function StatementCard({ number, pointer, value, onChange, onRemove }: Props): ReactNode {
  const notes = useId();
  const errors = useFieldErrors(pointer);
  const error = errors.map(({ detail }) => sentence(detail)).join(" ") || undefined;
  // Topic filters must not turn into client IDs unnoticed, nor the reverse.
  const changeActions = (actions: StatementDraft["actions"]): void =>
    onChange({ ...value, actions, topics: isAboutConnect({ actions }) === isAboutConnect(value) ? value.topics : "" });
  return (
    <fieldset
      aria-label={`Statement ${number}`}
      className={`@container flex min-w-0 flex-col gap-2.5 rounded-lg border p-3 ${error ? "border-bad" : ""}`}
    >
      <div className="flex items-center justify-between gap-2">
        <Segments
          label="Effect"
          choices={EFFECTS}
          value={value.effect}
          onChange={(effect) => onChange({ ...value, effect })}
        />
        <Button variant="quiet" isSmall icon={Trash2} aria-label={`Remove statement ${number}`} onClick={onRemove} />
      </div>
      <fieldset
        aria-label="Actions"
        className="grid grid-flow-col grid-rows-3 gap-x-3 @md:grid-flow-row @md:grid-cols-3 @md:grid-rows-2"
      >
        {ACTIONS.map((action) => (
          <Checkbox
            key={action}
            label={ACTION_TITLES[action]}
            value={value.actions.includes(action) || isCovered(value.actions, action)}
            disabled={isCovered(value.actions, action)}
            onChange={(isChosen) => changeActions(withAction(value.actions, action, isChosen))}
          />
        ))}
      </fieldset>
      <label className="flex flex-col gap-1">
        <span className="text-muted text-xs">
          {isAboutConnect(value) ? "Client IDs, one per line. Leave empty for all." : "Topic filters, one per line"}
        </span>
        <textarea
          required={!isAboutConnect(value)}
          autoCapitalize="off"
          spellCheck={false}
          rows={value.topics.split("\n").length}
          aria-describedby={notes}
          aria-invalid={errors.some((one) => one.pointer.startsWith(`${pointer}/topics`))}
          className={`${CONTROL} mono resize-none whitespace-pre py-1.5`}
          value={value.topics}
          onChange={(event) => onChange({ ...value, topics: event.target.value })}
        />
      </label>
      <FieldNotes id={notes} error={error} />
    </fieldset>
  );
}
