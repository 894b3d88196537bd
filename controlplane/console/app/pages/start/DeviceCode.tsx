import { type ReactNode, useState } from "react";
import type { Credential, CredentialWithSecret, Endpoint, TenantSettings } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useChangeSearch, useSearchParam } from "../../api/search";
import { useEndpoints } from "../../parts/broker/endpoints";
import { NoAddressNotice } from "../../parts/broker/NoAddressNotice";
import { bestEndpoints, chooseEndpoint, hasTls, isLoopback } from "../../parts/mqtt/endpoints";
import { commandTopic, helloTopic } from "../../parts/policy/firstDevice";
import { Button, ButtonLink } from "../../ui/Button";
import { CodeBlock } from "../../ui/CodeBlock";
import { Copyable } from "../../ui/Copy";
import { Fact, Facts } from "../../ui/Facts";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Card } from "../../ui/Page";
import { Prose } from "../../ui/Prose";
import { Segments } from "../../ui/Segments";
import type { Device } from "./code/device";
import { LANGUAGES, type Language } from "./code/languages";
import { NewSecretButton } from "./NewSecretButton";

const OTHER = { value: "other", label: "Other" };

const TLS_CHOICES = [
  { value: "on", label: "TLS" },
  { value: "off", label: "No TLS" },
];

/** The code has these while the operator has named no address. */
const PLACEHOLDERS: readonly Endpoint[] = [
  { scheme: "mqtts", host: "YOUR_BROKER_HOST", port: 8883, url: "mqtts://YOUR_BROKER_HOST:8883" },
  { scheme: "mqtt", host: "YOUR_BROKER_HOST", port: 1883, url: "mqtt://YOUR_BROKER_HOST:1883" },
];

type Login = Omit<Device, "endpoint">;

interface Props {
  credential: Credential;
  secret: string | undefined;
  /** The user is not about to copy the code, so it is shown only on request. */
  isFolded: boolean;
  onSecret: (credential: CredentialWithSecret) => void;
}

/** The device's secret, inside code that works as it is. */
export function DeviceCode({ credential, secret, isFolded, onSecret }: Props): ReactNode {
  const tenant = useTenant();
  const name = credential.username;
  const endpoints = useEndpoints();
  const [isUnfolded, setIsUnfolded] = useState(false);
  const isShown = isUnfolded || !isFolded;
  const login = {
    clientId: name,
    username: credential.mqtt_username,
    password: secret ?? "YOUR_SECRET",
    helloTopic: helloTopic(name),
    commandTopic: commandTopic(name),
  };
  return (
    <>
      <p className="text-muted">
        The credential <Mono text={name} wraps /> is ready.{" "}
        {secret
          ? "The code includes its secret, which the device sends as its password. Copy it now: it will not be shown again."
          : "Its secret was shown only once. If you lost it, create a new one. The previous secret stays valid."}
      </p>
      <div className="flex flex-wrap gap-2 empty:hidden">
        {!secret && <NewSecretButton {...{ credential, onSecret }} />}
        {isFolded && (
          <Button isSmall aria-expanded={isUnfolded} onClick={() => setIsUnfolded(!isUnfolded)}>
            {isUnfolded ? "Hide code" : "Show code"}
          </Button>
        )}
      </div>
      {isShown && (
        <Loaded read={endpoints} skeleton={<Skeleton className="h-56" />}>
          {(named) => (
            <>
              {named.length === 0 && <NoAddressNotice />}
              <CodeChoice endpoints={named.length > 0 ? named : PLACEHOLDERS} login={login} />
            </>
          )}
        </Loaded>
      )}
      {!allowsCode(tenant.settings) && (
        <Notice tone="warn" action={<SettingsLink />}>
          This sample uses MQTT 5, QoS 1 and a retained message. At least one of these is disabled for this tenant.
        </Notice>
      )}
    </>
  );
}

function allowsCode(settings: TenantSettings | undefined): boolean {
  return (
    settings?.protocol_versions !== "only_3" && settings?.maximum_qos !== "0" && settings?.retain_available !== "no"
  );
}

function SettingsLink(): ReactNode {
  return (
    <ButtonLink isSmall link={{ to: "/tenants/$tenant/settings", params: { tenant: useTenant().slug } }}>
      View settings
    </ButtonLink>
  );
}

function CodeChoice({ endpoints, login }: { endpoints: readonly Endpoint[]; login: Login }): ReactNode {
  const [chosen] = useSearchParam("code");
  const [tls] = useSearchParam("tls");
  const changeSearch = useChangeSearch();
  const languages = LANGUAGES.filter(({ canUse }) => endpoints.some(canUse));
  const language = chosen === OTHER.value ? undefined : (languages.find(({ id }) => id === chosen) ?? languages[0]);
  const usable = language ? endpoints.filter(language.canUse) : [];
  const { secure, plain } = bestEndpoints(usable);
  const endpoint = chooseEndpoint(usable, tls === undefined ? undefined : tls !== "off");
  return (
    <>
      <div className="flex flex-wrap justify-between gap-2">
        <Segments
          label="Language"
          choices={[...languages.map(({ id, title }) => ({ value: id, label: title })), OTHER]}
          value={language?.id ?? OTHER.value}
          onChange={(code) => changeSearch({ code }, { replace: true })}
        />
        {secure && plain && (
          <Segments<string>
            label="Encryption"
            choices={TLS_CHOICES}
            value={endpoint === secure ? "on" : "off"}
            onChange={(tls) => changeSearch({ tls }, { replace: true })}
          />
        )}
      </div>
      {language && endpoint ? (
        <Code language={language} device={{ ...login, endpoint }} />
      ) : (
        <LoginFacts {...{ endpoints, login }} />
      )}
    </>
  );
}

function Code({ language, device }: { language: Language; device: Device }): ReactNode {
  const { code, instruction, trust, isForBoard } = language;
  const isSecure = hasTls(device.endpoint);
  return (
    <>
      {isForBoard && isLoopback(device.endpoint) && (
        <Notice tone="warn" title="Other devices cannot reach this host">
          <Mono text={device.endpoint.host} /> works only on the computer that runs the broker. Forward a port of your
          network to it, and put that address into the code.
        </Notice>
      )}
      {/* The next step stays in sight. */}
      <div className="[tab-size:4] [&_pre]:max-h-72">
        <CodeBlock key={language.id} text={code(device)} what="the code" syntax={language.syntax} />
      </div>
      <p className="text-muted text-xs">
        <Prose text={instruction} /> {isSecure && <Prose text={trust} />}
        {!isSecure && !isLoopback(device.endpoint) && "Without TLS, the secret is sent unencrypted."}
      </p>
    </>
  );
}

function LoginFacts({ endpoints, login }: { endpoints: readonly Endpoint[]; login: Login }): ReactNode {
  const values = {
    "Client ID": login.clientId,
    Username: login.username,
    Password: login.password,
    "Publish to": login.helloTopic,
    "Subscribe to": login.commandTopic,
  };
  return (
    <Card className="bg-canvas!">
      <Facts>
        <Fact name="Broker URL">
          {endpoints.map(({ url }) => (
            <div key={url} className="py-0.5 first:pt-0 last:pb-0">
              <Copyable text={url} wraps />
            </div>
          ))}
        </Fact>
        {Object.entries(values).map(([name, value]) => (
          <Fact key={name} name={name}>
            <Copyable text={value} wraps />
          </Fact>
        ))}
      </Facts>
    </Card>
  );
}
