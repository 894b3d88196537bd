import { type ReactNode, useState } from "react";
import { useTenant } from "../../api/context";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Dialog } from "../../ui/Modal";
import { Notice } from "../../ui/Notice";
import { deviceIdentity, type Identity, newClientId } from "./logins";

interface Props {
  isOpen: boolean;
  onClose: () => void;
  onLogin: (identity: Identity) => void;
}

/** Asks for a device's login. It keeps what was typed while it is closed, for another try after a refusal. */
export function LoginDialog({ isOpen, onClose, onLogin }: Props): ReactNode {
  const { slug } = useTenant();
  const [ownClientId] = useState(newClientId);
  const [{ username, password, clientId }, bind] = useDraft({
    username: `${slug}.`,
    password: "",
    clientId: ownClientId,
  });
  if (!isOpen) return null;
  const send = async (): Promise<void> => onLogin(deviceIdentity(username, password, clientId));
  return (
    <Dialog title="Use device credentials" onClose={onClose}>
      <Form submit="Connect" isForBrowser changesNothing send={send} onDone={onClose}>
        <p className="text-muted">The web client gets the same permissions as the device. The password is not saved.</p>
        <TextField label="MQTT username" isMono {...bind("username")} />
        <TextField label="Password" type="password" hint="A secret, a password or a token." {...bind("password")} />
        <TextField label="Client ID" isMono hint="Change it only if the policy depends on it." {...bind("clientId")} />
        {clientId !== ownClientId && (
          <Notice tone="warn" title="Using a device's client ID takes over its session">
            The device is disconnected, and its stored subscriptions and queued messages are discarded.
          </Notice>
        )}
      </Form>
    </Dialog>
  );
}
