import type { ReactNode } from "react";

export function Logo(): ReactNode {
  return (
    <span className="inline-flex items-center gap-2 font-semibold text-lg tracking-tight">
      <svg aria-hidden="true" viewBox="0 0 24 24" className="size-5 fill-accent">
        <rect x="2" y="2" width="9" height="9" rx="2" />
        <rect x="13" y="2" width="9" height="9" rx="2" opacity=".45" />
        <rect x="2" y="13" width="9" height="9" rx="2" opacity=".45" />
        <rect x="13.5" y="13.5" width="8" height="8" rx="2" transform="rotate(45 17.5 17.5)" />
      </svg>
      Tessera
    </span>
  );
}
