import type { ReactNode } from "react";
import type { ConnectAttempt } from "tessera-sdk";
import { searchLink, useSearchParam } from "../../../api/search";
import { formatCount, formatNumber } from "../../../format/numbers";
import { RefusalMend } from "../../../parts/refusal/RefusalMend";
import { Badge } from "../../../ui/Badge";
import { Button } from "../../../ui/Button";
import { None } from "../../../ui/Facts";
import { Mono } from "../../../ui/Mono";
import { Section } from "../../../ui/Page";
import { Prose } from "../../../ui/Prose";
import { type Column, Table } from "../../../ui/Table";
import { Time } from "../../../ui/Time";
import { type CauseGroup, causeTitle, deviceKey } from "./groups";

/** So many devices of a cause are shown until the user asks for all. */
const FOLDED_ROWS = 5;

const COLUMNS: readonly Column<ConnectAttempt>[] = [
  { title: "Username", cell: ({ username }) => (username ? <Mono text={username} /> : <None />) },
  {
    title: "Client ID",
    cell: ({ client_id }) => (client_id ? <Mono text={client_id} /> : <None />),
    from: "sm",
  },
  { title: "IP address", cell: ({ address }) => <Mono text={address} />, from: "md" },
  { title: "Attempts", cell: ({ count }) => formatNumber(count), isNumber: true, width: "w-20" },
  { title: "Last attempt", cell: ({ last_at }) => <Time at={last_at} />, width: "w-28" },
];

export function CauseSection({ group: { cause, count, devices } }: { group: CauseGroup }): ReactNode {
  const [unfolded, setUnfolded] = useSearchParam("all");
  const isUnfolded = unfolded === cause;
  const [newest] = devices;
  const title = causeTitle(cause);
  return (
    <Section title={title} actions={<Badge>{formatCount(count, "attempt")}</Badge>}>
      <div className="flex flex-wrap items-start justify-between gap-x-6 gap-y-2">
        <p className="min-w-0 max-w-3xl grow basis-80 text-muted">
          {devices.length > 1 && <span className="text-ink">Last attempt: </span>}
          <Prose text={newest.explanation} />
        </p>
        <RefusalMend attempt={newest} />
      </div>
      <Table
        label={title}
        columns={COLUMNS}
        rows={isUnfolded ? devices : devices.slice(0, FOLDED_ROWS)}
        rowKey={deviceKey}
        rowLink={({ client_id, username }) => searchLink({ cause, client_id, username })}
      />
      {devices.length > FOLDED_ROWS && (
        <Button
          isSmall
          className="w-fit"
          aria-expanded={isUnfolded}
          onClick={() => setUnfolded(isUnfolded ? undefined : cause)}
        >
          {isUnfolded ? "Show fewer" : `Show all ${devices.length}`}
        </Button>
      )}
    </Section>
  );
}
