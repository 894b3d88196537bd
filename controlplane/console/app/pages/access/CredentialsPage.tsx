import { KeyRound, Plus, Upload } from "lucide-react";
import type { ReactNode } from "react";
import type { Credential, Page as ListPage } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink, useFilter, useSearchParam } from "../../api/search";
import { LabelBadges } from "../../parts/labels/LabelBadges";
import { PolicyName } from "../../parts/policy/PolicySummary";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Page, Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { Segments } from "../../ui/Segments";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { CredentialPanel } from "./credentials/CredentialPanel";
import { ImportPanel } from "./credentials/ImportPanel";
import { NewCredentialPanel } from "./credentials/NewCredentialPanel";

const ONLINE_CHOICES = [
  { value: "", label: "All" },
  { value: "true", label: "Online" },
  { value: "false", label: "Offline" },
];

const COLUMNS: readonly Column<Credential>[] = [
  { title: "Username", cell: ({ username }) => <Mono text={username} /> },
  { title: "Authentication", cell: loginMethods, width: "w-36", from: "lg" },
  { title: "Policy", cell: (credential) => <PolicyName of={credential} />, width: "w-36", from: "sm" },
  { title: "Labels", cell: ({ labels }) => <LabelBadges labels={labels} />, width: "w-1/3", from: "md" },
  { title: "Last used", cell: ({ last_used_at }) => <Time at={last_used_at} />, width: "w-32" },
];

const CREATE = { icon: Plus, needs: "credentials:write", link: searchLink({ new: "" }) };

export function CredentialsPage(): ReactNode {
  const tenant = useTenant();
  const [prefix, setPrefix] = useFilter("prefix");
  const [label, setLabel] = useFilter("label");
  const [online, setOnline] = useFilter("online");
  const filters = {
    prefix: prefix || undefined,
    label: label || undefined,
    online: online ? online === "true" : undefined,
  };
  const list = useList<Credential, ListPage<Credential>>(["listCredentials", tenant.id, filters], (api, options) =>
    api.listCredentials(tenant.id, { ...options, ...filters }),
  );
  const actions = (
    <>
      <ButtonLink icon={Upload} needs="credentials:write" link={searchLink({ import: "" })}>
        Import
      </ButtonLink>
      <ButtonLink variant="primary" {...CREATE}>
        New credential
      </ButtonLink>
    </>
  );
  return (
    <Page
      title="Credentials"
      description="Devices connect with a credential: a username plus a generated secret, your own password or a certificate."
      actions={actions}
    >
      <div className="flex flex-col gap-3">
        <Toolbar>
          <SearchBox label="Search by username prefix" value={prefix} onChange={setPrefix} />
          <SearchBox label="Label, or label=value" value={label} onChange={setLabel} />
          <Segments label="Connection status" choices={ONLINE_CHOICES} value={online} onChange={setOnline} />
        </Toolbar>
        <ListTable
          label="Credentials"
          list={list}
          isFiltered={Boolean(prefix || label || online)}
          columns={COLUMNS}
          rowKey={({ id }) => id}
          rowLink={({ username }) => searchLink({ credential: username })}
          empty={
            <Empty
              icon={KeyRound}
              title="No credentials"
              action={<ButtonLink {...CREATE}>Create credential</ButtonLink>}
            >
              Give each device its own credential, so you can revoke one without affecting the others.
            </Empty>
          }
        />
      </div>
      <OpenPanel />
    </Page>
  );
}

function OpenPanel(): ReactNode {
  const [isNew] = useSearchParam("new");
  const [isImport] = useSearchParam("import");
  const [username] = useSearchParam("credential");
  if (isNew !== undefined) return <NewCredentialPanel />;
  if (isImport !== undefined) return <ImportPanel />;
  return username && <CredentialPanel key={username} username={username} />;
}

function loginMethods({ secrets, passwords = [], certificates = [] }: Credential): ReactNode {
  const methods = Object.entries({ Secret: secrets, Password: passwords, Certificate: certificates });
  const held = methods.filter(([, valid]) => valid.length > 0).map(([method]) => method);
  return held.join(", ") || <None>None</None>;
}
