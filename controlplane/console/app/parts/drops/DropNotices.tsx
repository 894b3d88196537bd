import type { ReactNode } from "react";
import type { RecentDrop } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { sentence } from "../../format/text";
import { ButtonLink } from "../../ui/Button";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Prose } from "../../ui/Prose";
import { Time } from "../../ui/Time";

interface Props {
  /** The newest first. */
  drops: readonly RecentDrop[] | undefined;
  /** The link leads to the drops of only this client. */
  clientId?: string;
}

/** Tells of the last publish that was denied, and of the last message that a subscriber has missed. */
export function DropNotices({ drops = [], clientId }: Props): ReactNode {
  const params = { tenant: useTenant().slug };
  const action = (
    <ButtonLink isSmall link={{ to: "/tenants/$tenant/drops", params, search: { client_id: clientId } }}>
      View details
    </ButtonLink>
  );
  const newest = [drops.find(({ refused }) => refused), drops.find(({ refused }) => !refused)];
  return newest
    .filter((drop) => drop !== undefined)
    .map(({ refused, client_id, topic, at, detail }) => (
      <Notice
        key={String(refused)}
        tone="warn"
        title={refused ? "Publishes were denied" : "Messages were dropped"}
        action={action}
      >
        The last one was <Time at={at} />, {refused ? "from" : "for"}{" "}
        {client_id ? <Mono text={client_id} wraps /> : "a client"}
        {topic && (
          <>
            {" "}
            on <Mono text={topic} wraps />
          </>
        )}
        . <Prose text={sentence(detail)} />
      </Notice>
    ));
}
