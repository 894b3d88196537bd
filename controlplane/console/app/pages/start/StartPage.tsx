import { Lock, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Credential, CredentialWithSecret, Tessera } from "tessera-sdk";
import { useHasScope, useTenant } from "../../api/context";
import { describeRequirement } from "../../api/permissions";
import { useRead } from "../../api/read";
import { searchLink, useChangeSearch, useSearchParam } from "../../api/search";
import { LABEL } from "../../parts/policy/firstDevice";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Page } from "../../ui/Page";
import { type BrowserDevice, useBrowserDevice } from "./browserDevice";
import { DeviceSteps } from "./DeviceSteps";
import { nameFault } from "./device";
import { NewDeviceSteps } from "./NewDeviceSteps";

const TITLE = "Get started";

export function StartPage(): ReactNode {
  if (useHasScope("credentials:write")) return <FirstSteps />;
  return (
    <Page title={TITLE}>
      <Empty icon={Lock} title="Permission required">
        {describeRequirement("credentials:write")} Ask an owner or administrator for access.
      </Empty>
    </Page>
  );
}

function FirstSteps(): ReactNode {
  const tenant = useTenant().id;
  const [name] = useSearchParam("device");
  const isNew = useSearchParam("new")[0] !== undefined;
  const changeSearch = useChangeSearch();
  // The secret is only here. It is gone after a reload.
  const [issued, setIssued] = useState<CredentialWithSecret>();
  const browser = useBrowserDevice();
  const read = useRead(
    ["startDevice", tenant, isNew, name],
    async (api, signal) => (isNew ? null : findDevice(api, tenant, name, signal)),
    { keepsFormer: true },
  );
  const onSecret = (credential: CredentialWithSecret): void => {
    setIssued(credential);
    changeSearch({ device: credential.username, new: undefined }, { replace: true });
  };
  const another = read.data && (
    <ButtonLink icon={Plus} link={searchLink({ new: "", device: undefined })}>
      Connect another device
    </ButtonLink>
  );
  return (
    <Page title={TITLE} description="Connect a device, see its first message, and send a reply." actions={another}>
      <Loaded read={read} skeleton={<Skeleton className="h-96" />}>
        {(credential) =>
          credential ? (
            <DeviceSteps
              key={credential.id}
              credential={credential}
              secret={issued?.id === credential.id ? issued.secret : undefined}
              browser={playing(browser, credential)}
              onSecret={onSecret}
            />
          ) : (
            <NewDeviceSteps onSecret={onSecret} onPlay={browser.play} />
          )
        }
      </Loaded>
    </Page>
  );
}

/** The browser may still play a device that the page has left. */
function playing(browser: BrowserDevice, { id }: Credential): BrowserDevice {
  return browser.run?.credential === id ? browser : { ...browser, run: undefined };
}

/** The credential with this name. Without a name, it is the newest that this page has created. */
async function findDevice(
  api: Tessera,
  tenant: string,
  username: string | undefined,
  signal: AbortSignal,
): Promise<Credential | null> {
  if (username && nameFault(username)) return null;
  const filter = username ? { username } : { label: `${LABEL.name}=${LABEL.value}` };
  const { data } = await api.listCredentials(tenant, { ...filter, signal }).page();
  return data.toSorted((one, other) => Date.parse(other.created_at) - Date.parse(one.created_at))[0] ?? null;
}
