import type { ReactNode } from "react";
import type { Integration } from "tessera-sdk";
import type { Bind } from "../../ui/draft";
import { FileTextArea } from "../../ui/FileTextArea";
import { Checkbox, RadioField, SelectField, TextArea, TextField } from "../../ui/fields";
import type { Draft } from "./draft";

const FORMATS = [
  { value: "batch", label: "Batch", hint: "Several messages in each request. This is much faster." },
  { value: "single", label: "Single", hint: "One message in each request." },
] as const;

const MECHANISMS = [
  { value: "", label: "None" },
  { value: "plain", label: "SASL/PLAIN" },
  { value: "scram_sha_256", label: "SASL/SCRAM-SHA-256" },
  { value: "scram_sha_512", label: "SASL/SCRAM-SHA-512" },
] as const;

const DIRECTIONS = [
  { value: "out", label: "Outbound", hint: "Publish this tenant's messages to the other broker." },
  { value: "in", label: "Inbound", hint: "Subscribe at the other broker, and publish its messages here." },
] as const;

const VERSIONS = (["5", "3.1.1"] as const).map((value) => ({ value, label: value }));
const TARGET_FIELDS = { http: HttpFields, postgresql: PostgresqlFields, kafka: KafkaFields, mqtt: MqttFields };
const PAIR = "grid gap-4 sm:grid-cols-2";
const KEPT = "Leave empty to keep what is stored. Enter it again if you change the server.";

interface Props {
  bind: Bind<Draft>;
  /** It is absent for a new integration. */
  stored?: Integration;
}

/** An integration of a template always has one consumer. */
export function IntegrationFields({ bind, stored, isOfTemplate }: Props & { isOfTemplate?: boolean }): ReactNode {
  const kind = bind("kind").value;
  const TargetFields = TARGET_FIELDS[kind];
  const bindTarget: Bind<Draft> = (member) => ({ ...bind(member), pointer: `/target/${kind}/${member}` });
  return (
    <>
      <TextArea
        label="Topic filters"
        hint="One per line, up to 16. Use # for all topics."
        placeholder="sensors/#"
        rows={2}
        isMono
        {...bind("filters")}
      />
      <TargetFields bind={bindTarget} stored={stored} />
      {!isOfTemplate && (
        <TextField
          label="Consumers"
          hint="One keeps messages in order. 2 to 16 deliver in parallel. You cannot switch between one and several later."
          inputMode="numeric"
          disabled={stored?.consumers === 1}
          {...bind("consumers")}
        />
      )}
    </>
  );
}

function HttpFields({ bind, stored }: Props): ReactNode {
  const names = stored?.header_names?.join(", ");
  return (
    <>
      <TextField
        label="URL"
        hint="Respond with a 2xx status once you have stored the messages."
        placeholder="https://example.com/messages"
        inputMode="url"
        isMono
        {...bind("url")}
      />
      <RadioField label="Format" choices={FORMATS} {...bind("format")} />
      <TextArea
        label="Headers"
        hint={names ? `Stored: ${names}. ${KEPT}` : "One per line. Their values are not shown again."}
        placeholder="Authorization: Bearer …"
        rows={2}
        disabled={bind("removesHeaders").value}
        isOptional
        isMono
        {...bind("headers")}
      />
      {hasSecret(stored, "headers") && <Checkbox label="Remove stored headers" {...bind("removesHeaders")} />}
    </>
  );
}

function PostgresqlFields({ bind, stored }: Props): ReactNode {
  return (
    <>
      <div className={PAIR}>
        <TextField label="Host" placeholder="db.example.com" isMono {...bind("host")} />
        <TextField label="Port" inputMode="numeric" isMono {...bind("port")} />
        <TextField label="Database" isMono {...bind("database")} />
        <TextField label="Table" hint={!stored && "You get its SQL in the next step."} isMono {...bind("table")} />
      </div>
      <LoginFields {...{ bind, stored }} />
      <TlsFields bind={bind} />
    </>
  );
}

function KafkaFields({ bind, stored }: Props): ReactNode {
  return (
    <>
      <TextArea
        label="Bootstrap servers"
        hint="One per line, or separated by commas."
        placeholder="kafka.example.com:9093"
        rows={2}
        isMono
        {...bind("brokers")}
      />
      <div className={PAIR}>
        <TextField label="Kafka topic" hint="It must already exist." isMono {...bind("topic")} />
        <SelectField label="Authentication" choices={MECHANISMS} {...bind("sasl_mechanism")} />
      </div>
      {bind("sasl_mechanism").value && <LoginFields {...{ bind, stored }} />}
      <TlsFields bind={bind} />
      {bind("tls").value && <IdentityFields {...{ bind, stored }} />}
    </>
  );
}

function MqttFields({ bind, stored }: Props): ReactNode {
  return (
    <>
      {!stored && <RadioField label="Direction" choices={DIRECTIONS} {...bind("direction")} />}
      <TextField
        label="Broker URL"
        placeholder="mqtts://broker.example.com:8883"
        inputMode="url"
        isMono
        {...bind("url")}
      />
      <div className={PAIR}>
        <SelectField label="MQTT version" choices={VERSIONS} {...bind("version")} />
        <TextField label="Client ID" placeholder="Generated" isOptional isMono {...bind("client_id")} />
      </div>
      <LoginFields {...{ bind, stored }} isOptional />
      <AuthorityFields bind={bind} />
      <IdentityFields {...{ bind, stored }} />
    </>
  );
}

function IdentityFields({ bind, stored }: Props): ReactNode {
  return (
    <>
      <FileTextArea
        label="Client certificate"
        hint="For mutual TLS, in PEM format."
        rows={2}
        isOptional
        {...bind("client_certificate")}
      />
      {(bind("client_certificate").value || bind("client_key").value) && (
        <FileTextArea
          label="Private key"
          hint={hintOfSecret(stored, "client_key")}
          rows={2}
          required={false}
          {...bind("client_key")}
        />
      )}
    </>
  );
}

function LoginFields({ bind, stored, isOptional }: Props & { isOptional?: boolean }): ReactNode {
  return (
    <>
      <div className={PAIR}>
        <TextField label="Username" isOptional={isOptional} isMono {...bind("username")} />
        <TextField
          label="Password"
          hint={hintOfSecret(stored, "password")}
          type="password"
          // Otherwise the browser would fill in the user's password for the console.
          autoComplete="new-password"
          isOptional={isOptional}
          required={false}
          disabled={bind("removesPassword").value}
          {...bind("password")}
        />
      </div>
      {hasSecret(stored, "password") && <Checkbox label="Remove stored password" {...bind("removesPassword")} />}
    </>
  );
}

function TlsFields({ bind }: Props): ReactNode {
  return (
    <>
      <Checkbox label="Use TLS" hint="Required for servers on the internet." {...bind("tls")} />
      {bind("tls").value && <AuthorityFields bind={bind} />}
    </>
  );
}

function AuthorityFields({ bind }: Props): ReactNode {
  return (
    <>
      <FileTextArea
        label="CA certificate"
        hint="In PEM format. Needed if the server's certificate comes from a private CA. The server's own certificate works too."
        rows={2}
        isOptional
        {...bind("ca_certificate")}
      />
      {bind("ca_certificate").value.trim() && (
        <Checkbox
          label="Verify only the CA"
          hint="Accept any certificate that this CA has signed, without checking its name. Needed if it has only a common name, as with Cloud SQL."
          {...bind("verify_ca_only")}
        />
      )}
    </>
  );
}

/** One that a restore has lost counts too, so that the user can say that it is no longer needed. */
function hasSecret(stored: Integration | undefined, member: string): boolean {
  return [stored?.stored_secrets, stored?.missing_secrets].flat().includes(member);
}

function hintOfSecret(stored: Integration | undefined, member: string): string {
  return stored?.stored_secrets?.includes(member) ? KEPT : "Stored encrypted, and not shown again.";
}
