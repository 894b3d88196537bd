import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { searchLink, useSearchParam } from "../api/search";

export interface Tab {
  id: string;
  title: string;
  /** It is rendered only while its tab is chosen. */
  content: ReactNode;
}

/** Views of one thing. The parameter `tab` of the address chooses one, and without it the first is shown. */
export function Tabs({ label, tabs }: { label: string; tabs: readonly Tab[] }): ReactNode {
  const [id] = useSearchParam("tab");
  const chosen = tabs.find((tab) => tab.id === id) ?? tabs[0];
  return (
    <div className="flex flex-col gap-5">
      <nav aria-label={label} className="flex flex-wrap gap-x-5 border-b">
        {tabs.map((tab) => (
          <Link
            key={tab.id}
            {...searchLink({ tab: tab.id, cursor: undefined })}
            replace
            aria-current={tab === chosen ? "page" : undefined}
            className="-mb-px border-transparent border-b-2 py-2 font-medium text-muted hover:text-ink aria-[current=page]:border-ink aria-[current=page]:text-ink"
          >
            {tab.title}
          </Link>
        ))}
      </nav>
      <div key={chosen?.id} className="flex flex-col gap-5">
        {chosen?.content}
      </div>
    </div>
  );
}
