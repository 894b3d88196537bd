import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import type { Quota } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useFilter, useSearchParam } from "../../api/search";
import { BrokerNotice } from "../../parts/broker/BrokerNotice";
import { currentQuotas, useBrokerStatus } from "../../parts/broker/status";
import { useQuotas } from "../../parts/limits/reads";
import { ChangePlanButton } from "../../parts/tenants/ChangePlanButton";
import { Details } from "../../ui/Details";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Card, Page, Section, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { Segments } from "../../ui/Segments";
import { DroppedMessages } from "./DroppedMessages";
import { groupLimits, type LimitGroup, matches } from "./groups";
import { LimitPanel } from "./LimitPanel";
import { LimitTable } from "./LimitTable";

/** Nodes measure usage at this interval. */
const REFRESH_MS = 5_000;

const SOURCES = [
  { value: "", label: "All" },
  { value: "override", label: "Overridden" },
  { value: "cap", label: "Capped" },
];

export function LimitsPage(): ReactNode {
  const { plan } = useTenant();
  const read = useQuotas({ refreshMs: REFRESH_MS });
  const broker = useBrokerStatus({ refreshMs: REFRESH_MS });
  const [search, setSearch] = useFilter("q");
  const [source, setSource] = useFilter("source");
  const [openName, setOpenName] = useSearchParam("limit");
  const isFiltered = search !== "" || source !== "";
  const hasSource = (quota: Quota): boolean => (source === "cap" ? quota.capped === true : quota.source === source);
  const isShown = (quota: Quota): boolean => matches(quota, search) && (source === "" || hasSource(quota));
  return (
    <Page
      title="Limits"
      description={`Current usage and limits on the ${plan} plan.`}
      actions={<ChangePlanButton />}
      isLive
    >
      <BrokerNotice status={broker} />
      <Toolbar>
        <SearchBox label="Search limits" value={search} onChange={setSearch} />
        <Segments label="Source" choices={SOURCES} value={source} onChange={setSource} />
      </Toolbar>
      <Loaded read={read} skeleton={<Skeleton className="h-160" />}>
        {({ data: { data: quotas, dropped = {} }, etag }) => (
          <>
            {!isFiltered && <DroppedMessages counts={dropped} />}
            <LimitGroups
              quotas={currentQuotas(quotas, broker).filter(isShown)}
              isSearched={search !== ""}
              source={source}
            />
            {openName !== undefined && (
              <LimitPanel
                key={openName}
                name={openName}
                quota={currentQuotas(quotas, broker).find(({ name }) => name === openName)}
                etag={etag}
                onClose={() => setOpenName(undefined)}
              />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

interface GroupsProps {
  quotas: readonly Quota[];
  isSearched: boolean;
  /** The filter; empty for all. */
  source: string;
}

function LimitGroups({ quotas, isSearched, source }: GroupsProps): ReactNode {
  if (quotas.length === 0) {
    const [title, advice] =
      source === "cap"
        ? ["No caps", "Open a limit to cap it."]
        : ["No overrides", "This tenant uses its plan's limits."];
    return (
      <Card>
        <Empty icon={SearchX} title={isSearched ? "No results" : title}>
          {isSearched ? "Change or clear the search." : advice}
        </Empty>
      </Card>
    );
  }
  const groups = groupLimits(quotas);
  // What a search or a filter finds is never folded.
  if (isSearched || source !== "") return <Sections groups={groups} />;
  return (
    <>
      <Sections groups={groups.filter(({ isProminent }) => isProminent)} />
      <Details summary="More limits">
        <Sections groups={groups.filter(({ isProminent }) => !isProminent)} />
      </Details>
    </>
  );
}

function Sections({ groups }: { groups: readonly LimitGroup[] }): ReactNode {
  return groups.map((group) => (
    <Section key={group.title} title={group.title}>
      <LimitTable group={group} />
    </Section>
  ));
}
