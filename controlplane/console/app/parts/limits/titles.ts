import { titleOf } from "../../format/text";

/** The limits that most customers look for. Lists show them first, and fold the others. */
export const KEY_LIMITS: readonly string[] = [
  "connections",
  "publishes_per_second",
  "sessions",
  "session_bytes",
  "retained_messages",
  "packet_bytes_max",
];

const TITLES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    api_requests_per_second: "API request rate",
    client_connects_per_minute: "Connection rate per client",
    client_deliveries_per_second: "Delivery rate per client",
    client_id_bytes_max: "Maximum client ID length",
    client_inbound_bytes_per_second: "Inbound bandwidth per client",
    client_outbound_bytes_per_second: "Outbound bandwidth per client",
    client_publishes_per_second: "Publish rate per client",
    client_subscriptions_max: "Subscriptions per client",
    clients_remembered: "Clients in last-seen history",
    connects_per_second: "Connection rate",
    credential_connections_max: "Clients per credential",
    deliveries_per_second: "Delivery rate",
    events_kept: "Event log size",
    filters_per_packet_max: "Topic filters per request",
    inbound_bytes_per_second: "Inbound bandwidth",
    keep_alive_max_seconds: "Maximum keep-alive",
    memory_bytes: "Message buffer size",
    message_expiry_max_seconds: "Maximum message expiry",
    outbound_bytes_per_second: "Outbound bandwidth",
    packet_bytes_max: "Maximum packet size",
    publishes_per_second: "Publish rate",
    queue_bytes: "Queue size per client",
    queue_messages: "Queued messages per client",
    receive_maximum: "Maximum in-flight publishes",
    retained_bytes: "Retained message storage",
    session_bytes: "Queued message storage",
    session_expiry_max_seconds: "Maximum session expiry",
    sessions: "Persistent sessions",
    share_members_max: "Shared subscription members",
    stored_bytes_per_second: "Storage write rate",
    subscribes_per_second: "Subscribe rate",
    subscriptions: "Persistent subscriptions",
    topic_aliases_max: "Maximum topic aliases",
    topic_bytes_max: "Maximum topic length",
    topic_levels_max: "Maximum topic levels",
    transient_subscriptions: "Non-persistent subscriptions",
    will_bytes_max: "Maximum will message size",
  }),
);

/** A limit that is not listed, because its name reads well or is new, gets its name as its title. */
export function titleOfLimit(name: string): string {
  return TITLES.get(name) ?? titleOf(name);
}
