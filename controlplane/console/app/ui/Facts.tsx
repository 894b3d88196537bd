import type { ReactNode } from "react";

/** The properties of one thing. Its children are `Fact`s. */
export function Facts({ children }: { children: ReactNode }): ReactNode {
  return <dl className="grid grid-cols-[minmax(6rem,min(35%,11rem))_minmax(0,1fr)] gap-x-4 gap-y-2.5">{children}</dl>;
}

export function Fact({ name, children }: { name: string; children: ReactNode }): ReactNode {
  return (
    <>
      <dt className="text-muted">{name}</dt>
      <dd className="wrap-anywhere">{children ?? <None />}</dd>
    </>
  );
}

/** Stands for a value that is not there. */
export function None({ children = "None" }: { children?: string }): ReactNode {
  return <span className="text-muted">{children}</span>;
}
