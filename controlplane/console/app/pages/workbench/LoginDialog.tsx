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
    <Dialog title="Log in as a device" onClose={onClose}>
      <Form submit="Connect" isForBrowser changesNothing send={send} onDone={onClose}>
        <p className="text-muted">
          The workbench may then do exactly what the device's policy allows. The password stays in this page's memory.
        </p>
        <TextField label="MQTT user name" isMono {...bind("username")} />
        <TextField label="Password" type="password" hint="A secret, a password or a token." {...bind("password")} />
        <TextField
          label="Client identifier"
          isMono
          hint="Change it only if the policy depends on it."
          {...bind("clientId")}
        />
        {clientId !== ownClientId && (
          <Notice tone="warn" title="A device's client identifier takes its session over">
            The device is disconnected, and its stored subscriptions and queued messages are discarded.
          </Notice>
        )}
      </Form>
    </Dialog>
  );
}
