import { Search } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { CONTROL } from "./Field";

/** A search begins when typing has paused for this long. */
export const TYPING_PAUSE_MS = 200;

interface Props {
  /** Says what it finds, such as "Client identifier begins with". */
  label: string;
  /** The id of a `datalist` with suggestions. */
  list?: string;
  value: string;
  onChange: (value: string) => void;
}

/** The text filter of a list. Give it what `useFilter` returns. */
export function SearchBox({ label, list, value, onChange }: Props): ReactNode {
  const [typed, setTyped] = useState(value);
  const reported = useRef(value);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  // Only a change from elsewhere, such as the back button, replaces what is being typed.
  useEffect(() => {
    if (value !== reported.current) setTyped(value);
    reported.current = value;
  }, [value]);
  useEffect(() => () => clearTimeout(timer.current), []);
  const type = (text: string): void => {
    setTyped(text);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => {
      reported.current = text;
      onChange(text);
    }, TYPING_PAUSE_MS);
  };
  return (
    <div className="relative min-w-40 grow basis-52 sm:max-w-80 sm:basis-40">
      <Search className="pointer-events-none absolute top-2 left-2.5 size-4 text-muted" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        list={list}
        spellCheck={false}
        autoCapitalize="off"
        className={`${CONTROL} h-8 pl-8`}
        value={typed}
        onChange={(event) => type(event.target.value)}
      />
    </div>
  );
}
