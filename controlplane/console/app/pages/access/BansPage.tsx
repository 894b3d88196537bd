import { Ban as BanIcon } from "lucide-react";
import type { ReactNode } from "react";
import type { Ban } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { visible } from "../../format/text";
import { formatDateTime } from "../../format/time";
import { Status } from "../../ui/Badge";
import { Fact, Facts, None } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";
import { Time } from "../../ui/Time";
import { BanEditor } from "./bans/BanEditor";
import { HistoryFacts } from "./HistoryFacts";
import type { ObjectKind } from "./objects/kind";
import { ObjectsPage } from "./objects/ObjectsPage";
import { ValueList } from "./ValueList";

const BANS: ObjectKind<Ban> = {
  noun: "ban",
  title: "Bans",
  description: "Block clients even if their credentials are valid. Connected clients are disconnected immediately.",
  icon: BanIcon,
  advice: "Block a client ID, username or IP range, permanently or for a limited time.",
  loss: "The banned clients can reconnect immediately.",
  param: "ban",
  columns: [
    { title: "Applies to", cell: (ban) => <Mono text={valuesOf(ban).join(", ")} />, from: "sm" },
    { title: "Reason", cell: reasonOf, from: "md" },
    { title: "Status", cell: (ban) => <BanState ban={ban} />, width: "@lg:w-48" },
  ],
  list: (api, ...request) => api.listBans(...request),
  get: (api, ...request) => api.getBan(...request),
  remove: (api, tenant, name) => api.deleteBan(tenant, name, APPLIED),
  Details: BanDetails,
  Editor: BanEditor,
};

export function BansPage(): ReactNode {
  return <ObjectsPage kind={BANS} />;
}

function valuesOf({ client_ids = [], usernames = [], addresses = [] }: Ban): string[] {
  return [...client_ids, ...usernames, ...addresses];
}

function reasonOf({ reason }: Ban): ReactNode {
  return reason ? <bdi>{visible(reason)}</bdi> : <None />;
}

function BanState({ ban: { expires_at } }: { ban: Ban }): ReactNode {
  if (!expires_at) return <Status tone="warn">Active</Status>;
  if (Date.parse(expires_at) <= Date.now()) return <Status tone="neutral">Expired</Status>;
  return (
    <Status tone="warn">
      <span>
        Expires <Time at={expires_at} />
      </span>
    </Status>
  );
}

function BanDetails({ object: ban }: { object: Ban }): ReactNode {
  return (
    <Facts>
      <Fact name="Status">
        <BanState ban={ban} />
      </Fact>
      <Fact name="Expires">{ban.expires_at ? formatDateTime(ban.expires_at) : <None>Never</None>}</Fact>
      <Fact name="Reason">{reasonOf(ban)}</Fact>
      <Fact name="Client IDs">
        <ValueList values={ban.client_ids} />
      </Fact>
      <Fact name="Usernames">
        <ValueList values={ban.usernames} />
      </Fact>
      <Fact name="IP addresses">
        <ValueList values={ban.addresses} />
      </Fact>
      <HistoryFacts of={ban} />
    </Facts>
  );
}
