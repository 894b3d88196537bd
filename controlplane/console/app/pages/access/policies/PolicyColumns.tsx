import type { ReactNode } from "react";

/** The statements of a policy, and beside them what tries them out. */
export function PolicyColumns({ aside, children }: { aside: ReactNode; children: ReactNode }): ReactNode {
  return (
    <div className="grid grid-cols-1 gap-6 lg:grid-cols-[minmax(0,4fr)_minmax(0,3fr)]">
      <div className="flex flex-col gap-6">{children}</div>
      <div className="flex flex-col gap-8 max-lg:border-t max-lg:pt-6 lg:border-l lg:pl-6">{aside}</div>
    </div>
  );
}
