import type { ReactNode } from "react";
import { useBranding } from "../api/branding";

const LINKS = [
  ["Docs", "documentation_url"],
  ["Support", "support_url"],
  ["Terms", "terms_url"],
  ["Privacy", "privacy_url"],
] as const;

/** The links that the operator has set. They open a new tab, because a page may hold a token that leaving it would lose. */
export function BrandingLinks({ className = "" }: { className?: string }): ReactNode {
  const branding = useBranding();
  const links = LINKS.flatMap(([label, member]) => {
    const url = branding?.[member];
    return url ? [{ label, url }] : [];
  });
  if (links.length === 0) return null;
  return (
    <nav aria-label="Help and legal" className={`flex flex-wrap gap-x-3 text-muted text-xs ${className}`}>
      {links.map(({ label, url }) => (
        <a key={label} href={url} target="_blank" rel="noreferrer" className="py-1 hover:text-ink hover:underline">
          {label}
        </a>
      ))}
    </nav>
  );
}
