import { type ReactNode, useId } from "react";
import type { Choice } from "./fields";

interface Props<V extends string> {
  /** Names the group for screen readers. */
  label: string;
  choices: readonly Choice<NoInfer<V>>[];
  value: V;
  onChange: (value: V) => void;
}

/** One of a few short choices, such as a period or the form of a payload. Arrow keys change it. */
export function Segments<V extends string>({ label, choices, value, onChange }: Props<V>): ReactNode {
  const name = useId();
  return (
    <fieldset aria-label={label} className="flex w-fit min-w-0 flex-wrap rounded-md bg-subtle p-0.5">
      {choices.map((choice) => (
        <label
          key={choice.value}
          className="relative flex h-7 items-center rounded-[5px] px-2.5 font-medium text-muted text-xs outline-accent hover:text-ink has-checked:bg-surface has-checked:text-ink has-checked:shadow-xs has-checked:ring-1 has-checked:ring-control/40 has-focus-visible:outline-2"
        >
          <input
            type="radio"
            name={name}
            className="absolute inset-0 size-full cursor-pointer opacity-0"
            checked={value === choice.value}
            onChange={() => onChange(choice.value)}
          />
          {choice.label}
        </label>
      ))}
    </fieldset>
  );
}
