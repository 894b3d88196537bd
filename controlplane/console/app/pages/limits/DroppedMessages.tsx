import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { formatCount } from "../../format/numbers";
import { titleOf } from "../../format/text";
import { ButtonLink } from "../../ui/Button";
import { Section } from "../../ui/Page";
import { type Column, Table } from "../../ui/Table";

type Row = [reason: string, count: number];

const CAUSES: Record<string, string> = {
  expired: "The message expired before it was sent",
  not_authorized: "A policy or credential changed while the message was queued",
  not_stored: "A QoS 0 message for an integration could not be stored",
  offline: "A QoS 0 message came while its integration was not connected",
  outbox_full: "A subscriber read too slowly",
  queue_full: "A queue or the tenant's storage was full",
  rate_limited: "The message exceeded a rate limit",
  refused: "The message was denied, too large, or had an invalid topic",
  retained_full: "The retained message limit was reached",
  session_ended: "A session ended with messages in its queue",
  too_large: "The message was too large for a subscriber",
};

const COLUMNS: readonly Column<Row>[] = [
  { title: "Cause", wraps: true, cell: ([reason]) => CAUSES[reason] ?? titleOf(reason) },
  { title: "Total", width: "w-44", isNumber: true, cell: ([, count]) => formatCount(count, "message") },
];

/** Shows nothing for a tenant that has never dropped a message. */
export function DroppedMessages({ counts }: { counts: Record<string, number> }): ReactNode {
  const params = { tenant: useTenant().slug };
  const rows = Object.entries(counts).sort(([, one], [, other]) => other - one);
  if (rows.length === 0) {
    return null;
  }
  return (
    <Section
      title="Dropped messages"
      actions={
        <ButtonLink isSmall link={{ to: "/tenants/$tenant/drops", params }}>
          View recent drops
        </ButtonLink>
      }
    >
      <Table label="Dropped messages" columns={COLUMNS} rows={rows} rowKey={([reason]) => reason} />
    </Section>
  );
}
