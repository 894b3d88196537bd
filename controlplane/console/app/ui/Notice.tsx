import { CircleAlert, CircleCheck, Info, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";

export const TONE_LOOKS = {
  info: { Icon: Info, box: "bg-canvas", color: "text-muted" },
  good: { Icon: CircleCheck, box: "border-good/25 bg-good-soft", color: "text-good" },
  warn: { Icon: TriangleAlert, box: "border-warn/25 bg-warn-soft", color: "text-warn" },
  bad: { Icon: CircleAlert, box: "border-bad/25 bg-bad-soft", color: "text-bad" },
};

interface Props {
  tone?: keyof typeof TONE_LOOKS;
  title?: ReactNode;
  /** A button or a link that resolves it. */
  action?: ReactNode;
  children?: ReactNode;
}

/** Something that the user should know before going on. */
export function Notice({ tone = "info", title, action, children }: Props): ReactNode {
  const { Icon, box, color } = TONE_LOOKS[tone];
  return (
    <div
      role={tone === "bad" ? "alert" : "status"}
      className={`flex flex-wrap items-center gap-x-4 gap-y-2 rounded-lg border px-3 py-2.5 ${box}`}
    >
      <div className="flex min-w-0 grow basis-64 gap-2.5">
        <Icon className={`mt-0.5 size-4 shrink-0 ${color}`} />
        <div className="min-w-0 wrap-anywhere">
          {title && <p className="font-medium">{title}</p>}
          {children}
        </div>
      </div>
      {action}
    </div>
  );
}
