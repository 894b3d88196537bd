import { Plus, X } from "lucide-react";
import { type ReactNode, useId } from "react";
import { Button } from "../../ui/Button";
import { CONTROL, FieldGroup, FieldNotes } from "../../ui/Field";
import { useFieldError } from "../../ui/Form";
import { type LabelRow, labelPointer } from "./labels";

const LABELS_MAX = 32;

interface Props<V> {
  value: V;
  onChange: (value: V) => void;
}

export function LabelsField({ value: rows, onChange, hint }: Props<LabelRow[]> & { hint: string }): ReactNode {
  const add = (): void => onChange([...rows, { key: (rows.at(-1)?.key ?? 0) + 1, name: "", value: "" }]);
  return (
    <FieldGroup label="Labels" isOptional hint={hint}>
      {rows.map((row, index) => (
        <Row
          key={row.key}
          number={index + 1}
          value={row}
          onChange={(changed) => onChange(rows.with(index, changed))}
          onRemove={() => onChange(rows.toSpliced(index, 1))}
        />
      ))}
      <Button isSmall icon={Plus} className="w-fit" disabled={rows.length >= LABELS_MAX} onClick={add}>
        Add label
      </Button>
    </FieldGroup>
  );
}

function Row({
  number,
  value: row,
  onChange,
  onRemove,
}: Props<LabelRow> & { number: number; onRemove: () => void }): ReactNode {
  const notes = useId();
  const error = useFieldError(labelPointer(row.name));
  const input = (part: "name" | "value"): ReactNode => (
    <input
      aria-label={`Label ${number}: ${part}`}
      aria-describedby={notes}
      aria-invalid={error !== undefined}
      placeholder={part}
      autoCapitalize="off"
      spellCheck={false}
      className={`${CONTROL} mono h-8`}
      value={row[part]}
      onChange={(event) => onChange({ ...row, [part]: event.target.value })}
    />
  );
  return (
    <>
      <div className="flex gap-1.5">
        {input("name")}
        {input("value")}
        <Button variant="quiet" icon={X} aria-label={`Remove label ${number}`} onClick={onRemove} />
      </div>
      <FieldNotes id={notes} error={error} />
    </>
  );
}
