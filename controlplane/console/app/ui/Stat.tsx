import type { ReactNode } from "react";

/** A row of the figures that matter most on a page. Its children are two to four `Stat`s. */
export function Stats({ children }: { children: ReactNode }): ReactNode {
  return (
    <dl className="grid grid-cols-2 gap-px overflow-hidden rounded-lg border bg-line max-md:*:odd:last:col-span-2 md:auto-cols-fr md:grid-flow-col md:grid-cols-none">
      {children}
    </dl>
  );
}

/** `value` is `undefined` while it is not known. */
export function Stat({ name, value, note }: { name: string; value: ReactNode; note?: ReactNode }): ReactNode {
  return (
    <div className="min-w-0 bg-surface px-4 py-3">
      <dt className="truncate text-muted">{name}</dt>
      <dd className="mt-0.5 truncate font-semibold text-xl tracking-tight">
        {value ?? <span className="text-muted">–</span>}
      </dd>
      {note !== undefined && <dd className="min-h-4 text-muted text-xs">{note}</dd>}
    </div>
  );
}
