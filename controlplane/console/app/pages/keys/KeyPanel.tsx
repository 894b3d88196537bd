import { ScrollText } from "lucide-react";
import type { ReactNode } from "react";
import type { ApiKey } from "tessera-sdk";
import { useCaller } from "../../api/context";
import { useRead } from "../../api/read";
import { ScopeList } from "../../parts/scopes/ScopeList";
import { titleOfKeyRole } from "../../parts/scopes/scopes";
import { ButtonLink } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts, None } from "../../ui/Facts";
import { Loaded } from "../../ui/Loaded";
import { Panel } from "../../ui/Modal";
import { Section, Toolbar } from "../../ui/Page";
import { Time } from "../../ui/Time";
import { KeyExpiry, KeyStart } from "./keyFacts";
import { hasBackendRole, type KeyOwner, PLATFORM_KEYS, scopesOfRole } from "./owners";

interface Props {
  owner: KeyOwner;
  onClose: () => void;
}

export function KeyPanel({ owner, id, onClose }: Props & { id: string }): ReactNode {
  const read = useRead(["getApiKey", owner.id, id], (api, signal) => owner.get(api, id, signal));
  return (
    <Panel kind="API key" title={read.data?.data.name ?? id} onClose={onClose}>
      <Loaded read={read}>{({ data }) => <KeyDetails {...{ owner, onClose }} apiKey={data} />}</Loaded>
    </Panel>
  );
}

function KeyDetails({ owner, apiKey, onClose }: Props & { apiKey: ApiKey }): ReactNode {
  const { id, name, role, scopes, created_at, created_by, last_used_at } = apiKey;
  const caller = useCaller();
  const callerId = caller.kind === "user" ? caller.user.id : caller.key.api_key;
  return (
    <>
      <Facts>
        <Fact name="Key">
          <KeyStart apiKey={apiKey} />
        </Fact>
        <Fact name="Role">{titleOfKeyRole(hasBackendRole(apiKey) ? "backend" : role)}</Fact>
        <Fact name="Last used">
          <Time at={last_used_at} />
        </Fact>
        <Fact name="Expires">
          <KeyExpiry apiKey={apiKey} />
        </Fact>
        <Fact name="Created">
          <Time at={created_at} />
        </Fact>
        <Fact name="Created by">
          {created_by === callerId ? "You" : created_by ? <Copyable text={created_by} /> : <None>Unknown</None>}
        </Fact>
        <Fact name="ID">
          <Copyable text={id} />
        </Fact>
      </Facts>
      <Toolbar>
        <ButtonLink icon={ScrollText} needs="audit:read" link={{ ...owner.auditLog, search: { actor: id } }}>
          View activity
        </ButtonLink>
        <ConfirmButton
          label="Delete"
          title="Delete this API key?"
          name={name}
          needs={owner.writeScope}
          send={(api) => owner.remove(api, id)}
          done="API key deleted."
          onDone={onClose}
        >
          <p>
            Applications that use this key lose access immediately. Credentials, integrations and keys created with it
            keep working.
          </p>
          {owner === PLATFORM_KEYS && (
            <p>Its unused invitations and links are revoked, and sessions opened with its sign-in links end.</p>
          )}
          {id === callerId && <p>You are using this key, so you will be signed out.</p>}
        </ConfirmButton>
      </Toolbar>
      <Section title="Permissions" description="Permissions cannot be edited. Create a new key to change them.">
        <ScopeList scopes={scopes ?? scopesOfRole(owner, role)} />
      </Section>
    </>
  );
}
