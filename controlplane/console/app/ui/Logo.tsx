import type { ReactNode } from "react";
import { useBranding } from "../api/branding";

export function Logo(): ReactNode {
  const product = useBranding()?.product_name;
  return (
    <span className="inline-flex min-h-lh min-w-0 max-w-full items-center gap-2 font-semibold text-lg tracking-tight">
      <svg aria-hidden="true" viewBox="0 0 24 24" className="size-5 shrink-0 fill-accent">
        <rect x="2" y="2" width="9" height="9" rx="2" />
        <rect x="13" y="2" width="9" height="9" rx="2" opacity=".45" />
        <rect x="2" y="13" width="9" height="9" rx="2" opacity=".45" />
        <rect x="13.5" y="13.5" width="8" height="8" rx="2" transform="rotate(45 17.5 17.5)" />
      </svg>
      <span className={product ? "truncate" : "sr-only"}>{product ?? "Console"}</span>
    </span>
  );
}
