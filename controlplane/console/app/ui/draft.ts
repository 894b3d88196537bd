import { useState } from "react";

/** The properties that connect a field to one member of a draft. */
export interface Binding<V> {
  value: V;
  onChange: (value: V) => void;
  pointer: string;
}

export type Bind<D> = <K extends keyof D & string>(member: K) => Binding<D[K]>;

/**
 * What a form's fields hold. Name its members like those of the request, and errors find their fields:
 * `<TextField label="User name" {...bind("username")} />`.
 */
export function useDraft<D extends object>(initial: D): [D, Bind<D>] {
  const [draft, setDraft] = useState(initial);
  const bind: Bind<D> = (member) => ({
    value: draft[member],
    onChange: (value) => setDraft((former) => ({ ...former, [member]: value })),
    pointer: `/${member}`,
  });
  return [draft, bind];
}
