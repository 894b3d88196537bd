import type { ReactNode } from "react";
import type { DropCount } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { sentence } from "../../format/text";
import { ButtonLink } from "../../ui/Button";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";
import { Time } from "../../ui/Time";
import { DROP_KINDS } from "./kinds";

interface Props {
  /** The newest first. */
  drops: readonly DropCount[] | undefined;
  /** The link leads to the drops of only this client. */
  clientId?: string;
}

/** Tells of the last denied publish, the last denied subscription, and the last message that a subscriber has missed. */
export function DropNotices({ drops = [], clientId }: Props): ReactNode {
  const params = { tenant: useTenant().slug };
  const action = (
    <ButtonLink isSmall link={{ to: "/tenants/$tenant/drops", params, search: { client_id: clientId } }}>
      View details
    </ButtonLink>
  );
  return DROP_KINDS.map(({ kind, notice, preposition }) => {
    const drop = drops.find((one) => one.kind === kind);
    if (!drop) return null;
    return (
      <Notice key={kind} tone="warn" title={notice} action={action}>
        Most recent: <Time at={drop.last_at} />
        {drop.client_id && (
          <>
            , {preposition} <Mono text={drop.client_id} wraps />
          </>
        )}
        {drop.topic && (
          <>
            {" "}
            on <Mono text={drop.topic} wraps />
          </>
        )}
        . <Prose text={sentence(drop.detail)} />
      </Notice>
    );
  });
}
