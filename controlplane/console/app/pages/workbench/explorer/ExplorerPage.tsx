import { useSearch } from "@tanstack/react-router";
import { Lock } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import type { Endpoint } from "tessera-sdk";
import { useHasScope, useTenant } from "../../../api/context";
import { useChangeSearch } from "../../../api/search";
import { Empty } from "../../../ui/Empty";
import { Page } from "../../../ui/Page";
import { WithEndpoints } from "../WithEndpoints";
import { ExplorerBar } from "./ExplorerBar";
import { Explorer } from "./explorer";
import { LiveTopics } from "./LiveTopics";

export function ExplorerPage(): ReactNode {
  const isAllowed = useHasScope("tokens:write");
  return (
    <Page
      title="Topic explorer"
      description="Browse live topics, compare messages and chart their values."
      isLive={isAllowed}
    >
      {isAllowed ? (
        <WithEndpoints>{(endpoints) => <Session endpoints={endpoints} />}</WithEndpoints>
      ) : (
        <Empty icon={Lock} title="Permission required">
          The topic explorer requires a role that can create tokens, such as Developer.
        </Empty>
      )}
    </Page>
  );
}

function Session({ endpoints }: { endpoints: readonly Endpoint[] }): ReactNode {
  const tenant = useTenant();
  const [explorer] = useState(() => Explorer.of(tenant));
  useEffect(() => explorer.startOnce(endpoints), [explorer, endpoints]);
  useLastSearch(explorer);
  return (
    <div className="flex flex-col gap-4">
      <ExplorerBar explorer={explorer} endpoints={endpoints} />
      <LiveTopics explorer={explorer} />
    </div>
  );
}

/** Brings the selection and the search back when the user returns, unless the address has its own. */
function useLastSearch(explorer: Explorer): void {
  const search = useSearch({ strict: false });
  const change = useChangeSearch();
  const restored = useRef(Object.keys(search).length === 0 ? explorer.lastSearch : {});
  useEffect(() => {
    if (Object.keys(restored.current).length > 0) change(restored.current, { replace: true });
  }, [change]);
  useEffect(() => {
    explorer.lastSearch = search;
  }, [explorer, search]);
}
