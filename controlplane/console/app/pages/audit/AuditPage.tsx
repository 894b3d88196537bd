import { useSearch } from "@tanstack/react-router";
import { ScrollText } from "lucide-react";
import type { ReactNode } from "react";
import type { AuditEntry } from "tessera-sdk";
import { useOrganization, useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { useOpenRow } from "../../api/openRow";
import { searchLink } from "../../api/search";
import { Button } from "../../ui/Button";
import { DownloadButton } from "../../ui/DownloadButton";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { Actor } from "./Actor";
import { AuditFilters } from "./AuditFilters";
import { deedOf } from "./deeds";
import { EntryPanel } from "./EntryPanel";
import { queryOf } from "./filters";
import { type AuditLog, organizationLog, PLATFORM_LOG, tenantLog } from "./logs";

const TENANT: Column<AuditEntry> = {
  title: "Tenant",
  width: "w-40",
  from: "lg",
  cell: ({ tenant_slug }) => tenant_slug && <Mono text={tenant_slug} />,
};

const COLUMNS: readonly Column<AuditEntry>[] = [
  { title: "Action", wraps: true, cell: (entry) => <DeedLine entry={entry} /> },
  { title: "Actor", width: "w-1/4", from: "sm", cell: ({ actor }) => <Actor actor={actor} /> },
  TENANT,
  { title: "Time", width: "w-30", cell: ({ time }) => <Time at={time} /> },
];

const SUBJECTS = {
  tenant: "in this tenant",
  organization: "in this organization and its tenants",
  platform: "across the platform",
};

export function TenantAuditPage(): ReactNode {
  return <AuditPage log={tenantLog(useTenant())} />;
}

export function OrganizationAuditPage(): ReactNode {
  return <AuditPage log={organizationLog(useOrganization())} />;
}

export function PlatformAuditPage(): ReactNode {
  return <AuditPage log={PLATFORM_LOG} />;
}

function AuditPage({ log }: { log: AuditLog }): ReactNode {
  const query = queryOf(useSearch({ strict: false }));
  const list = useList(["listAuditLog", log.id, query], (api, options) => log.list(api, { ...query, ...options }));
  const entries = list.read.data?.data ?? [];
  const open = useOpenRow("entry", entries, ({ id }) => id);
  const isFiltered = Object.values(query).some((value) => value !== undefined);
  return (
    <Page
      title="Audit log"
      description={`Who changed what ${SUBJECTS[log.kind]}. Entries are kept for 400 days.`}
      actions={
        <DownloadButton fileName={`audit-log-${log.slug}.csv`} open={(api) => log.csv(api, query)}>
          Download CSV
        </DownloadButton>
      }
    >
      <div className="flex flex-col gap-3">
        <AuditFilters {...{ log, entries, isFiltered }} />
        {open.isNamed && !open.row && list.read.isSuccess && !list.read.isFetching && (
          <Notice
            action={
              <Button isSmall onClick={open.close}>
                Dismiss
              </Button>
            }
          >
            The linked entry is not on this page. It may have moved to a later page.
          </Notice>
        )}
        <ListTable
          label="Audit log"
          list={list}
          isFiltered={isFiltered}
          columns={COLUMNS.filter((column) => column !== TENANT || log.kind !== "tenant")}
          rowKey={({ id }) => id}
          rowLink={({ id }) => searchLink({ entry: id })}
          empty={
            <Empty icon={ScrollText} title="No activity yet">
              Changes made in the console or through the API appear here.
            </Empty>
          }
        />
      </div>
      {open.row && <EntryPanel entry={open.row} onClose={open.close} />}
    </Page>
  );
}

function DeedLine({ entry }: { entry: AuditEntry }): ReactNode {
  const { action, name } = deedOf(entry);
  return (
    <span className="line-clamp-2 font-normal">
      {action} {name && <Mono text={name} wraps />}
    </span>
  );
}
