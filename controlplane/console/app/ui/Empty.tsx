import type { LucideIcon } from "lucide-react";
import type { ReactNode } from "react";

interface Props {
  icon: LucideIcon;
  title: string;
  /** Says what to do next. */
  children: ReactNode;
  action?: ReactNode;
}

/** Stands in the place of a list or a page that has nothing to show. */
export function Empty({ icon: Icon, title, children, action }: Props): ReactNode {
  return (
    <div className="flex flex-col items-center px-6 py-12 text-center">
      <div className="mb-3 rounded-lg border bg-canvas p-2.5 text-muted">
        <Icon className="size-5" />
      </div>
      <p className="font-medium">{title}</p>
      <div className="mt-1 max-w-md text-pretty text-muted wrap-anywhere">{children}</div>
      {action && <div className="mt-4 flex flex-wrap justify-center gap-2">{action}</div>}
    </div>
  );
}
