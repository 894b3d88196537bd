import type {
  HttpFormat,
  Integration,
  IntegrationDirection,
  IntegrationPut,
  IntegrationTarget,
  KafkaTarget,
  SaslMechanism,
} from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { withoutPrivateKeys } from "../../format/pem";
import { linesOf } from "../../format/text";
import { parseHeaders } from "../headers";
import { type Kind, kindOf } from "./kinds";

const CONSUMERS_MAX = 16;
const PORT_MAX = 65_535;

/** The fields of all targets, named as in the API. A secret that is empty stays as it is stored. */
export const NEW_DRAFT = {
  kind: "postgresql" as Kind,
  filters: "",
  consumers: "1",
  url: "",
  format: "batch" as HttpFormat,
  headers: "",
  removesHeaders: false,
  host: "",
  port: "5432",
  database: "",
  table: "mqtt_messages",
  brokers: "",
  topic: "",
  sasl_mechanism: "" as SaslMechanism | "",
  direction: "out" as IntegrationDirection,
  version: "5" as "5" | "3.1.1",
  client_id: "",
  username: "",
  password: "",
  removesPassword: false,
  tls: true,
  ca_certificate: "",
  verify_ca_only: false,
  client_certificate: "",
  client_key: "",
};

export type Draft = typeof NEW_DRAFT;

export function draftOf({ filters, consumers, target }: Integration): Draft {
  const kind = kindOf(target).value;
  return {
    ...NEW_DRAFT,
    // A response has no secrets and no nulls.
    ...(target[kind] as Partial<Draft>),
    kind,
    filters: filters.join("\n"),
    consumers: String(consumers),
    port: String(target.postgresql?.port ?? NEW_DRAFT.port),
    brokers: target.kafka?.brokers.join("\n") ?? "",
  };
}

/** Throws `InvalidField`. */
export function requestOf(draft: Draft, stored?: Integration): IntegrationPut {
  // A topic may begin or end with a space, so filters that were not edited are not trimmed.
  const isUnedited = stored && stored.filters.join("\n") === draft.filters;
  return {
    filters: isUnedited ? stored.filters : linesOf(draft.filters),
    consumers: wholeNumber(draft.consumers, CONSUMERS_MAX, "/consumers"),
    target: { [draft.kind]: TARGETS[draft.kind](draft) },
  };
}

const TARGETS: { [K in Kind]: (draft: Draft) => IntegrationTarget[K] } = {
  http: (draft) => ({ url: draft.url.trim(), format: draft.format, headers: headersOf(draft) }),
  postgresql: (draft) => ({
    host: draft.host.trim(),
    port: wholeNumber(draft.port, PORT_MAX, "/target/postgresql/port"),
    database: draft.database,
    table: draft.table,
    username: draft.username,
    password: passwordOf(draft),
    ...encryptionOf(draft),
  }),
  kafka: (draft) => ({
    brokers: linesOf(draft.brokers.replaceAll(",", "\n")),
    topic: draft.topic.trim(),
    ...(draft.sasl_mechanism
      ? { sasl_mechanism: draft.sasl_mechanism, username: draft.username, password: passwordOf(draft) }
      : { password: "" }),
    ...encryptionOf(draft),
    ...(draft.tls && identityOf(draft)),
  }),
  mqtt: (draft) => ({
    url: draft.url.trim(),
    direction: draft.direction,
    version: draft.version,
    client_id: draft.client_id || undefined,
    username: draft.username || undefined,
    password: passwordOf(draft),
    ...trustOf(draft),
    ...identityOf(draft),
  }),
};

function headersOf({ headers, removesHeaders }: Draft): Record<string, string> | undefined {
  if (removesHeaders) return {};
  return headers.trim() ? parseHeaders(headers, "/target/http/headers") : undefined;
}

function passwordOf({ password, removesPassword }: Draft): string | undefined {
  return removesPassword ? "" : password || undefined;
}

function encryptionOf(draft: Draft): Pick<KafkaTarget, "tls" | "ca_certificate" | "verify_ca_only"> {
  return { tls: draft.tls, ...(draft.tls && trustOf(draft)) };
}

function trustOf(draft: Draft): Pick<KafkaTarget, "ca_certificate" | "verify_ca_only"> {
  const ca_certificate = certificatesOf(draft.ca_certificate);
  // Without a certificate, the form does not show the choice.
  return { ca_certificate, verify_ca_only: ca_certificate && draft.verify_ca_only ? true : undefined };
}

/** The API removes a stored key together with its certificate. */
function identityOf(draft: Draft): Pick<KafkaTarget, "client_certificate" | "client_key"> {
  return { client_certificate: certificatesOf(draft.client_certificate), client_key: draft.client_key || undefined };
}

function certificatesOf(text: string): string | undefined {
  return text.trim() ? withoutPrivateKeys(text) : undefined;
}

function wholeNumber(text: string, max: number, pointer: string): number {
  const number = /^\d+$/.test(text.trim()) ? Number(text) : 0;
  if (number < 1 || number > max) throw new InvalidField(pointer, `Enter a whole number from 1 to ${max}.`);
  return number;
}
