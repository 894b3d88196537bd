import { KeyRound } from "lucide-react";
import type { ReactNode } from "react";
import type { ApiKey } from "tessera-sdk";
import { useOrganization, useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink, useSearchParam } from "../../api/search";
import { visible } from "../../format/text";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { NewLink } from "../../ui/NewLink";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { KeyPanel } from "./KeyPanel";
import { KeyExpiry, KeyStart, rightsOf } from "./keyFacts";
import { NewKeyPanel } from "./NewKeyPanel";
import { type KeyOwner, organizationKeys, PLATFORM_KEYS, tenantKeys } from "./owners";

const COLUMNS: readonly Column<ApiKey>[] = [
  { title: "Name", cell: ({ name }) => visible(name) },
  { title: "Key", width: "w-44", from: "lg", cell: (apiKey) => <KeyStart apiKey={apiKey} /> },
  { title: "Permissions", width: "w-32", from: "sm", cell: rightsOf },
  { title: "Last used", width: "w-28", cell: ({ last_used_at }) => <Time at={last_used_at} /> },
  { title: "Expires", width: "w-28 @lg:w-32", cell: (apiKey) => <KeyExpiry apiKey={apiKey} /> },
];

export function TenantKeysPage(): ReactNode {
  return <KeysPage owner={tenantKeys(useTenant())} />;
}

export function OrganizationKeysPage(): ReactNode {
  return <KeysPage owner={organizationKeys(useOrganization())} />;
}

export function PlatformKeysPage(): ReactNode {
  return <KeysPage owner={PLATFORM_KEYS} />;
}

function KeysPage({ owner }: { owner: KeyOwner }): ReactNode {
  const [id, setId] = useSearchParam("key");
  const [isNew, setIsNew] = useSearchParam("new");
  const list = useList(["listApiKeys", owner.id], (api, options) => owner.list(api, options));
  return (
    <Page
      title="API keys"
      description={owner.description}
      actions={
        <NewLink variant="primary" needs={owner.writeScope}>
          New API key
        </NewLink>
      }
    >
      <ListTable
        label="API keys"
        list={list}
        columns={COLUMNS}
        rowKey={(apiKey) => apiKey.id}
        rowLink={(apiKey) => searchLink({ key: apiKey.id })}
        empty={
          <Empty
            icon={KeyRound}
            title="No API keys yet"
            action={<NewLink needs={owner.writeScope}>Create key</NewLink>}
          >
            Create an API key to use the REST API, the command line or Terraform.
          </Empty>
        }
      />
      {isNew !== undefined && <NewKeyPanel owner={owner} onClose={() => setIsNew(undefined)} />}
      {id !== undefined && <KeyPanel key={id} {...{ owner, id }} onClose={() => setId(undefined)} />}
    </Page>
  );
}
