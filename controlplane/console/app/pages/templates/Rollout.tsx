import { CircleCheck } from "lucide-react";
import type { ReactNode } from "react";
import type { Template, TemplateFailure, TemplateStatus } from "tessera-sdk";
import { useOrganization } from "../../api/context";
import { useList } from "../../api/list";
import { type Read, useRead } from "../../api/read";
import { searchLink, useSearchParam } from "../../api/search";
import { formatCount, formatNumber } from "../../format/numbers";
import { sentence } from "../../format/text";
import { Status } from "../../ui/Badge";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";
import { Stat, Stats } from "../../ui/Stat";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { WriteButton } from "../../ui/WriteButton";
import { useWriter, type Version, WRITE_SCOPE } from "./versions";

const PAGE_REFRESH_MS = 3_000;
/** A list reads the status of each row. */
const ROW_REFRESH_MS = 15_000;

const COLUMNS: readonly Column<TemplateFailure>[] = [
  { title: "Tenant", width: "w-1/3 @2xl:w-1/4", cell: ({ tenant }) => <Mono text={tenant} /> },
  { title: "Reason", wraps: true, cell: ({ reason }) => <Prose text={sentence(reason)} /> },
  { title: "Since", width: "w-32", from: "md", cell: ({ failed_at }) => <Time at={failed_at} /> },
];

/** The revision is in the key, so that the counts of a former one never pass for those of a change. */
function useStatus({ name, revision }: Template, refreshMs: number): Read<TemplateStatus> {
  const { id } = useOrganization();
  return useRead(
    ["getTemplateStatus", id, name, revision],
    async (api, signal) => (await api.getTemplateStatus(id, name, { signal })).data,
    { refreshMs, isKept: false },
  );
}

/** The rollout in a few words, for a row. */
export function RolloutState({ template }: { template: Template }): ReactNode {
  const read = useStatus(template, ROW_REFRESH_MS);
  if (read.isError) return <None>Unknown</None>;
  if (!read.data) return <Skeleton className="h-5 w-24" />;
  const { applied, pending, failed } = read.data;
  const all = formatNumber(applied + pending + failed);
  if (failed > 0) return <Status tone="bad">{`${formatNumber(failed)} of ${all} failed`}</Status>;
  if (pending > 0) return <Status tone="info">{`${formatNumber(pending)} of ${all} pending`}</Status>;
  return applied > 0 ? <Status tone="good">{`${all} up to date`}</Status> : <None />;
}

export function Rollout({ current }: { current: Version }): ReactNode {
  const [showsFailures, setShowsFailures] = useSearchParam("failures");
  return (
    <>
      <Loaded read={useStatus(current.data, PAGE_REFRESH_MS)} skeleton={<Skeleton className="h-23" />}>
        {({ applied, pending, failed }) => (
          <>
            <Stats>
              <Stat
                name="Up to date"
                value={formatNumber(applied)}
                note={`of ${formatCount(applied + pending + failed, "tenant")}`}
              />
              <Stat name="Pending" value={formatNumber(pending)} note="Waiting for the last change" />
              <Stat name="Failed" value={formatNumber(failed)} note="Could not take the last change" />
            </Stats>
            {failed > 0 && (
              <Notice
                tone="bad"
                title={`The last change failed in ${formatCount(failed, "tenant")}`}
                action={
                  <ButtonLink isSmall link={searchLink({ failures: "" })}>
                    View failed tenants
                  </ButtonLink>
                }
              />
            )}
          </>
        )}
      </Loaded>
      {showsFailures !== undefined && (
        <Panel title="Failed tenants" isWide onClose={() => setShowsFailures(undefined)}>
          <Failures current={current} />
        </Panel>
      )}
    </>
  );
}

function Failures({ current }: { current: Version }): ReactNode {
  const { id } = useOrganization();
  const { name } = current.data;
  const { save } = useWriter();
  const list = useList(
    ["listTemplateFailures", id, name],
    (api, options) => api.listTemplateFailures(id, name, options),
    {
      refreshMs: PAGE_REFRESH_MS,
      isKept: false,
    },
  );
  return (
    <>
      <Notice
        action={
          // Writing a template unchanged tries its failed tenants again.
          <WriteButton isSmall needs={WRITE_SCOPE} send={(api) => save(api, current, {})} done="Retrying.">
            Retry now
          </WriteButton>
        }
      >
        These tenants are unchanged, and are retried automatically.
      </Notice>
      <ListTable
        label="Failed tenants"
        list={list}
        columns={COLUMNS}
        rowKey={({ tenant_id }) => tenant_id}
        rowLink={({ tenant }) => ({ to: "/tenants/$tenant", params: { tenant } })}
        empty={
          <Empty icon={CircleCheck} title="No failed tenants">
            They have taken the change, or are being retried.
          </Empty>
        }
      />
    </>
  );
}
