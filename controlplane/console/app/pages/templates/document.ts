import type { EventWebhook, EventWebhookPut, Template, TemplatePut, TokenIssuer, TokenIssuerPut } from "tessera-sdk";
import type { Whole } from "../../api/json";

/** The members of a template that have entries by name. */
export type Member = "integrations" | "policies" | "token_issuers" | "event_webhooks";
export type Entry<M extends Member> = Template[M][string];
export type EntryPut<M extends Member> = NonNullable<TemplatePut[M]>[string];

/** The request that leaves a template as it is. It has no secrets, and the API keeps those. */
export function documentOf(template: Template): Whole<TemplatePut> {
  return {
    settings: template.settings,
    caps: template.caps,
    adopt: template.adopt,
    policies: mapValues(template.policies, ({ statements }) => ({ statements })),
    token_issuers: mapValues(template.token_issuers, issuerOf),
    event_webhooks: mapValues(template.event_webhooks, webhookOf),
    // With `paused`, each change would undo the pauses of single tenants.
    integrations: mapValues(template.integrations, ({ filters, target }) => ({ filters, target })),
  };
}

/** The change that writes one entry, or removes it if `entry` is `undefined`. */
export function withEntry<M extends Member>(
  template: Template,
  member: M,
  name: string,
  entry: EntryPut<M> | undefined,
): TemplatePut {
  const others = Object.entries(documentOf(template)[member] ?? {}).filter(([other]) => other !== name);
  return { [member]: Object.fromEntries(entry ? [...others, [name, entry]] : others) };
}

/** A name such as `constructor` must not find what every object inherits. */
export function entryOf<M extends Member>(template: Template, member: M, name: string): Entry<M> | undefined {
  return Object.hasOwn(template[member], name) ? (template[member][name] as Entry<M>) : undefined;
}

function issuerOf(stored: TokenIssuer): Whole<TokenIssuerPut> {
  const { issuer, keys, keys_url, algorithms, username_claim, client_id_claim, policy_claim, policy_name } = stored;
  return {
    ...{ issuer, keys, keys_url, algorithms, username_claim, client_id_claim, policy_claim, policy_name },
    variable_claims: stored.variable_claims,
    // A response has the statements of a shared policy too.
    policy: policy_name ? undefined : stored.policy,
    everything: undefined,
    audience: stored.audience,
    audience_claim: stored.audience_claim,
    tenant_claim: stored.tenant_claim,
    any_audience: undefined,
  };
}

function webhookOf({ url, events, format }: EventWebhook): EventWebhookPut {
  // The server knows its own types of events, also those that this console does not.
  return { url, format, events: events as EventWebhookPut["events"] };
}

function mapValues<A, B>(entries: Readonly<Record<string, A>>, convert: (value: A) => B): Record<string, B> {
  return Object.fromEntries(Object.entries(entries).map(([name, value]) => [name, convert(value)]));
}
