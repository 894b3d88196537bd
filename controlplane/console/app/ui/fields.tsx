import { ChevronDown } from "lucide-react";
import { type ComponentProps, type ReactNode, useId } from "react";
import { CONTROL, Field, FieldGroup, FieldNotes, type FieldProps } from "./Field";
import { useFieldError } from "./Form";

interface Value<V> {
  value: V;
  onChange: (value: V) => void;
}

type Native<E extends "input" | "textarea" | "select"> = Omit<ComponentProps<E>, "value" | "onChange">;

export interface Choice<V extends string> {
  value: V;
  label: string;
  hint?: ReactNode;
}

/** Names, topics and secrets must reach the API as they were typed. */
const VERBATIM = { autoComplete: "off", autoCapitalize: "off", spellCheck: false } as const;

/** A line of text. For a date or a password, give `type`. Not for a number: browsers would read "1,5" as 15. */
export function TextField(props: FieldProps & Value<string> & Native<"input"> & { isMono?: boolean }): ReactNode {
  const { label, hint, pointer, isOptional, onChange, isMono = false, ...input } = props;
  return (
    <Field {...{ label, hint, pointer, isOptional }}>
      {(control) => (
        <input
          {...VERBATIM}
          {...control}
          required={!isOptional}
          className={`${CONTROL} h-8 ${isMono ? "mono" : ""}`}
          onChange={(event) => onChange(event.target.value)}
          {...input}
        />
      )}
    </Field>
  );
}

export function TextArea(props: FieldProps & Value<string> & Native<"textarea"> & { isMono?: boolean }): ReactNode {
  const { label, hint, pointer, isOptional, onChange, isMono = false, ...input } = props;
  return (
    <Field {...{ label, hint, pointer, isOptional }}>
      {(control) => (
        <textarea
          {...VERBATIM}
          {...control}
          rows={4}
          required={!isOptional}
          className={`${CONTROL} py-1.5 ${isMono ? "mono" : ""}`}
          onChange={(event) => onChange(event.target.value)}
          {...input}
        />
      )}
    </Field>
  );
}

type ChoiceProps<V extends string> = Value<V> & { choices: readonly Choice<NoInfer<V>>[] };

/** A list to choose from, without a visible label. It needs an `aria-label`. */
export function Select<V extends string>(props: ChoiceProps<V> & Native<"select">): ReactNode {
  const { choices, onChange, className = "", ...select } = props;
  return (
    <div className={`relative min-w-0 ${className}`}>
      <select
        className={`${CONTROL} h-8 appearance-none truncate pr-8`}
        onChange={(event) => onChange(event.target.value as V)}
        {...select}
      >
        {choices.map(({ value, label }) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
      <ChevronDown className="pointer-events-none absolute top-2 right-2 size-4 text-muted" />
    </div>
  );
}

export function SelectField<V extends string>(props: FieldProps & ChoiceProps<V> & Native<"select">): ReactNode {
  const { label, hint, pointer, isOptional, ...select } = props;
  return <Field {...{ label, hint, pointer, isOptional }}>{(control) => <Select {...control} {...select} />}</Field>;
}

/** One of a few choices that each need a sentence. */
export function RadioField<V extends string>({
  choices,
  value,
  onChange,
  ...field
}: FieldProps & ChoiceProps<V>): ReactNode {
  const name = useId();
  return (
    <FieldGroup {...field}>
      <div className="divide-y overflow-hidden rounded-lg border">
        {choices.map((choice) => (
          <label key={choice.value} className="flex cursor-pointer gap-2.5 px-3 py-2.5 has-checked:bg-canvas">
            <input
              type="radio"
              name={name}
              className="mt-0.5 size-4 shrink-0"
              checked={value === choice.value}
              onChange={() => onChange(choice.value)}
            />
            <span>
              {choice.label}
              {choice.hint && <span className="mt-0.5 block text-muted text-xs">{choice.hint}</span>}
            </span>
          </label>
        ))}
      </div>
    </FieldGroup>
  );
}

export function Checkbox(props: Omit<FieldProps, "isOptional"> & Value<boolean> & { disabled?: boolean }): ReactNode {
  const { label, hint, pointer, value, onChange, disabled } = props;
  const id = useId();
  const error = useFieldError(pointer);
  return (
    <div>
      <label className="flex min-h-6 w-fit cursor-pointer gap-2.5 py-0.5">
        <input
          type="checkbox"
          className="mt-0.5 size-4 shrink-0"
          aria-describedby={id}
          checked={value}
          disabled={disabled}
          onChange={(event) => onChange(event.target.checked)}
        />
        <span className="min-w-0">{label}</span>
      </label>
      <div className="pl-6.5">
        <FieldNotes id={id} hint={hint} error={error} />
      </div>
    </div>
  );
}
