import type { LinkProps } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { AuditEntry } from "tessera-sdk";
import { searchLink } from "../../api/search";
import { formatDateTime } from "../../format/time";
import { ButtonLink } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts } from "../../ui/Facts";
import { Panel } from "../../ui/Modal";
import { Toolbar } from "../../ui/Page";
import { Actor } from "./Actor";
import { Changes } from "./Changes";
import { deedOf, filterOfActor } from "./deeds";
import { type Filters, NO_FILTERS } from "./filters";

export function EntryPanel({ entry, onClose }: { entry: AuditEntry; onClose: () => void }): ReactNode {
  const { time, actor, address, resource, operation, tenant_slug, request_id } = entry;
  const { action, name } = deedOf(entry);
  const only = (filters: Filters): LinkProps =>
    searchLink({ ...NO_FILTERS, ...filters, entry: undefined, cursor: undefined });
  return (
    <Panel title={name ? `${action} ${name}` : action} onClose={onClose}>
      <Facts>
        <Fact name="Actor">
          <Actor actor={actor} />
        </Fact>
        <Fact name="Time">{formatDateTime(time)}</Fact>
        {address && (
          <Fact name="From">
            <Copyable text={address} />
          </Fact>
        )}
        {tenant_slug && (
          <Fact name="Tenant">
            <Copyable text={tenant_slug} />
          </Fact>
        )}
        <Fact name="Resource">
          <Copyable text={resource} wraps />
        </Fact>
        <Fact name="Operation">
          <Copyable text={operation} />
        </Fact>
        {request_id && (
          <Fact name="Request ID">
            <Copyable text={request_id} />
          </Fact>
        )}
      </Facts>
      <Toolbar>
        <ButtonLink isSmall link={only({ resource })}>
          View resource history
        </ButtonLink>
        <ButtonLink isSmall link={only({ actor: filterOfActor(actor) })}>
          View actor's activity
        </ButtonLink>
      </Toolbar>
      <Changes entry={entry} />
    </Panel>
  );
}
