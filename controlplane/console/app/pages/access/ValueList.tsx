import type { ReactNode } from "react";
import { None } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";

/** Some names or addresses as a fact, one on each line. */
export function ValueList({ values = [] }: { values?: readonly string[] }): ReactNode {
  if (values.length === 0) return <None />;
  return (
    <ul>
      {[...new Set(values)].map((value) => (
        <li key={value}>
          <Mono text={value} wraps />
        </li>
      ))}
    </ul>
  );
}
