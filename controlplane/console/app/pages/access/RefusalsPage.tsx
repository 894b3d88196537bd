import { ShieldCheck } from "lucide-react";
import type { ReactNode } from "react";
import type { ConnectAttempt } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Page } from "../../ui/Page";
import { CauseSection } from "./refusals/CauseSection";
import { groupByCause } from "./refusals/groups";
import { RefusalPanel } from "./refusals/RefusalPanel";

/** The API keeps no more, so one page has them all. */
const ATTEMPTS_MAX = 200;
const REFRESH_MS = 5_000;

const MISSING_DEVICE = "TLS handshake failures and attempts that identify no tenant are not listed.";

export function RefusalsPage(): ReactNode {
  const { id } = useTenant();
  const read = useRead(
    ["listConnectAttempts", id, "all"],
    (api, signal) => api.listConnectAttempts(id, { limit: ATTEMPTS_MAX, signal }).page(),
    { refreshMs: REFRESH_MS },
  );
  return (
    <Page
      title="Refused connections"
      description="Failed connection attempts in the last 24 hours, with more detail than the device receives."
      isLive
    >
      <Loaded read={read} skeleton={<Skeleton className="h-56" />}>
        {({ data }) => <Causes attempts={data} />}
      </Loaded>
    </Page>
  );
}

function Causes({ attempts }: { attempts: readonly ConnectAttempt[] }): ReactNode {
  const groups = groupByCause(attempts);
  return (
    <div className="flex flex-col gap-10">
      {groups.map((group) => (
        <CauseSection key={group.cause} group={group} />
      ))}
      {groups.length === 0 ? (
        <Card>
          <Empty icon={ShieldCheck} title="No refused connections">
            {MISSING_DEVICE}
          </Empty>
        </Card>
      ) : (
        <p className="text-muted text-xs">
          {attempts.length >= ATTEMPTS_MAX && "Only the most recent attempts are kept, so there may have been more. "}
          {MISSING_DEVICE}
        </p>
      )}
      <RefusalPanel groups={groups} />
    </div>
  );
}
