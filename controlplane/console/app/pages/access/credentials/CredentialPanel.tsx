import { type ReactNode, useState } from "react";
import type { Credential } from "tessera-sdk";
import { APPLIED } from "../../../api/client";
import { useTenant } from "../../../api/context";
import { useChangeSearch } from "../../../api/search";
import { BrokerUrlFact } from "../../../parts/broker/BrokerUrlFact";
import { LabelBadges } from "../../../parts/labels/LabelBadges";
import { PolicySection } from "../../../parts/policy/PolicySummary";
import { ConfirmButton } from "../../../ui/ConfirmButton";
import { Copyable } from "../../../ui/Copy";
import { Fact, Facts } from "../../../ui/Facts";
import { Checkbox } from "../../../ui/fields";
import { Panel } from "../../../ui/Modal";
import { Toolbar } from "../../../ui/Page";
import { Time } from "../../../ui/Time";
import { HistoryFacts } from "../HistoryFacts";
import { PolicyTest } from "../PolicyTest";
import { RotateButton } from "../RotateButton";
import { EditButton, ViewOrEdit } from "../ViewOrEdit";
import { CLIENTS_CURSOR, CredentialClients } from "./CredentialClients";
import { CredentialEditor } from "./CredentialEditor";
import { ShortSecretField } from "./fields";
import { LoginMethods } from "./LoginMethods";

export function CredentialPanel({ username }: { username: string }): ReactNode {
  const tenant = useTenant();
  const changeSearch = useChangeSearch();
  const close = (): void => changeSearch({ credential: undefined, edit: undefined, [CLIENTS_CURSOR]: undefined });
  return (
    <Panel kind="Credential" title={username} onClose={close}>
      <ViewOrEdit
        readKey={["getCredentialByQuery", tenant.id, username]}
        get={(api, signal) => api.getCredentialByQuery(tenant.id, username, { signal })}
        editor={(former, end) => <CredentialEditor former={former} onEnd={end} />}
      >
        {(credential) => (
          <>
            <Toolbar>
              <EditButton />
              <RotateSecret credential={credential} />
              <DeleteButton username={credential.username} onDeleted={close} />
            </Toolbar>
            <Facts>
              <BrokerUrlFact />
              <Fact name="MQTT username">
                <Copyable text={credential.mqtt_username} wraps />
              </Fact>
              <Fact name="Last used">
                <Time at={credential.last_used_at} />
                {credential.last_used_at && <span className="text-muted"> (updated at most once an hour)</span>}
              </Fact>
              <Fact name="Labels">
                <LabelBadges labels={credential.labels} />
              </Fact>
              <HistoryFacts of={credential} />
            </Facts>
            <LoginMethods credential={credential} />
            <PolicySection of={credential} />
            <PolicyTest credential={credential.username} labels={credential.labels} policy={credential.policy} />
            <CredentialClients username={credential.username} />
          </>
        )}
      </ViewOrEdit>
    </Panel>
  );
}

function RotateSecret({ credential: { username, secrets } }: { credential: Credential }): ReactNode {
  const tenant = useTenant();
  const [isShort, setIsShort] = useState(false);
  return (
    <RotateButton
      label={secrets.length > 0 ? "Rotate secret" : "Generate secret"}
      send={(api) =>
        api.rotateCredentialByQuery(tenant.id, username, { ...APPLIED, secretForm: isShort ? "short" : undefined })
      }
    >
      <p className="text-muted">
        {secrets.length === 0
          ? "Existing passwords and certificates stay valid."
          : "The current secret stays valid until you revoke it or rotate again."}
        {secrets.length > 1 && " The previous secret is revoked now, and devices that use it are disconnected."}
      </p>
      <ShortSecretField value={isShort} onChange={setIsShort} />
    </RotateButton>
  );
}

function DeleteButton({ username, onDeleted }: { username: string; onDeleted: () => void }): ReactNode {
  const tenant = useTenant();
  const [purges, setPurges] = useState(false);
  return (
    <ConfirmButton
      label="Delete"
      title="Delete this credential?"
      name={username}
      needs="credentials:write"
      send={(api) =>
        api.deleteCredentialByQuery(tenant.id, username, { ...APPLIED, purge: purges ? "messages" : undefined })
      }
      done="Credential deleted."
      onDone={onDeleted}
    >
      <p>Devices that use it are disconnected immediately and cannot reconnect.</p>
      <div className="text-ink">
        <Checkbox
          label="Also purge published messages"
          hint="Retained and queued messages from these devices are no longer delivered."
          value={purges}
          onChange={setPurges}
        />
      </div>
    </ConfirmButton>
  );
}
