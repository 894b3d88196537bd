import { Play } from "lucide-react";
import { type ReactNode, useState } from "react";
import { ApiError, type CredentialWithSecret, type Policy, type Tessera } from "tessera-sdk";
import { APPLIED } from "../../api/client";
import { useTenant } from "../../api/context";
import { InvalidField } from "../../api/failure";
import { useRead } from "../../api/read";
import { LABEL } from "../../parts/policy/firstDevice";
import { DEVICE_STATEMENTS } from "../../parts/policy/presets";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Card } from "../../ui/Page";
import { WriteButton } from "../../ui/WriteButton";
import { IfBrowserCanConnect } from "./BrowserLog";
import { nameFault, proposeName } from "./device";
import { STEP_TITLES, Step, Steps } from "./Step";

/** Enough to find a free number for those who need this page. */
const NAMES_READ = 500;

interface Props {
  onSecret: (credential: CredentialWithSecret) => void;
  onPlay: (credential: CredentialWithSecret) => void;
}

/** The steps before there is a device. */
export function NewDeviceSteps({ onSecret, onPlay }: Props): ReactNode {
  const tenant = useTenant().id;
  const proposal = useRead(["proposedDeviceName", tenant], async (api, signal) => {
    const { data } = await api.listCredentials(tenant, { prefix: "sensor-", limit: NAMES_READ, signal }).page();
    return proposeName(data.map(({ username }) => username));
  });
  const [typed, setTyped] = useState<string>();
  const name = typed ?? proposal.data ?? proposeName([]);
  // The name must not move on to the next free one while its credential is being opened.
  const keep = (credential: CredentialWithSecret): void => {
    setTyped(credential.username);
    onSecret(credential);
  };
  const play = (credential: CredentialWithSecret): void => {
    keep(credential);
    onPlay(credential);
  };
  const create = (api: Tessera): Promise<CredentialWithSecret> => createDevice(api, tenant, name.trim());
  return (
    <Steps>
      <Step number={1} title={STEP_TITLES.create} state="current">
        <p className="text-muted">
          Each device connects with its own credential: a username and a secret. Once connected, it appears under
          Clients.
        </p>
        <div className="grid gap-3 md:grid-cols-[3fr_2fr]">
          <Card>
            <Form send={create} onDone={keep} submit="Create credential" needs="credentials:write">
              <TextField label="Username" pointer="/username" isMono value={name} onChange={setTyped} />
            </Form>
          </Card>
          <Card className="flex flex-col items-start gap-1.5 bg-canvas!">
            <p className="font-medium">No device yet?</p>
            <IfBrowserCanConnect>
              <p className="mb-2 grow text-muted">Simulate one in your browser, over a real MQTT connection.</p>
              <WriteButton icon={Play} send={create} onDone={play}>
                Simulate device
              </WriteButton>
            </IfBrowserCanConnect>
          </Card>
        </div>
      </Step>
      <Step number={2} title={STEP_TITLES.connect} state="later">
        <p className="text-muted">Get sample code for Mosquitto, Python, Node.js, Go, Arduino, ESP-IDF and curl.</p>
      </Step>
      <Step number={3} title={STEP_TITLES.message} state="later">
        <p className="text-muted">See your device's first message and send a reply.</p>
      </Step>
    </Steps>
  );
}

async function createDevice(api: Tessera, tenant: string, username: string): Promise<CredentialWithSecret> {
  const fault = nameFault(username);
  if (fault) throw new InvalidField("/username", fault);
  const create = async (policy?: Policy): Promise<CredentialWithSecret> =>
    (await api.createCredential(tenant, { username, labels: { [LABEL.name]: LABEL.value }, policy }, APPLIED)).data;
  try {
    // Where other logins are limited, this one gets only the topics of the samples.
    return await create().catch((error: unknown) => {
      if (!(error instanceof ApiError && error.errors.some(({ code }) => code === "policy_needed"))) throw error;
      return create({ statements: [...DEVICE_STATEMENTS] });
    });
  } catch (error) {
    if (!(error instanceof ApiError && error.code === "username_taken")) throw error;
    throw new InvalidField("/username", "A credential with this username already exists.");
  }
}
