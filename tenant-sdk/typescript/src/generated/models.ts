// Written by tenant-sdk/generate. Do not edit.

/** A client certificate that is accepted. */
export interface AcceptedCertificate {
  /** When it was added. */
  created_at: string;
  /** SHA-256 of it: 64 hexadecimal digits. */
  fingerprint: string;
}

/** A connection that a policy would affect. */
export interface AffectedConnection {
  /** What the policy would not allow. */
  action: PolicyAction;
  /** Its client identifier. */
  client_id: string;
  /** `disconnected`, `refused` or `filtered`. More may be added. */
  effect: string;
  /** The topic or topic filter of that action; null for `connect`. */
  topic?: string | null | undefined;
  /** Its user name. */
  username: string;
}

/** An API key without its secret. */
export interface ApiKey {
  /**
   * In the answer to a write: the newest configuration revision. Nodes are not told of API keys, so there is
   * nothing to wait for.
   */
  config_revision?: number | null | undefined;
  /** When it was created. */
  created_at: string;
  /** The id of the API key or user that created it; null if that is not known. */
  created_by?: string | null | undefined;
  /** From then on it is refused; null if it does not expire. */
  expires_at?: string | null | undefined;
  /** `key_…` */
  id: string;
  /** The public part of its text: `tsk_<key id>_…`. */
  key_id: string;
  /** When it was last used, up to a minute too early; null if it never was. */
  last_used_at?: string | null | undefined;
  /** Its name for people. */
  name: string;
  /** The organization that it belongs to; null for a key of a tenant or of the platform. */
  organization?: string | null | undefined;
  /** Its number: the `ETag`. */
  revision: number;
  /** What it may do. */
  role: Role;
  /** Its only scopes; null if it has all of its role. */
  scopes?: string[] | null | undefined;
  /** The tenant that it belongs to; null for a key of an organization or of the platform. */
  tenant?: string | null | undefined;
}

/** A new API key. It can neither have a scope that its creator lacks, nor outlive the key that creates it. */
export interface ApiKeyCreate {
  /** A time in the future from which it is refused. */
  expires_at?: string | null | undefined;
  /** For people. 1 to 128 characters. */
  name: DisplayName;
  /**
   * `tenant-admin` or `tenant-viewer` under a tenant or an organization, `platform-admin` or `platform-viewer`
   * under the platform. Under an organization also `backend`, for a program that creates and manages its tenants
   * and templates. That key is shown as a `tenant-admin` whose `scopes` also have `tenants:create`,
   * `tenants:delete` and `tenants:control`.
   */
  role: "tenant-admin" | "tenant-viewer";
  /**
   * Its only scopes: a part of those of its role, which it has all unless this is given. A key of an organization
   * may also name `tenants:create`, `tenants:delete`, `plans:assign`, `billing:read` and `billing:write`.
   */
  scopes?: ("plans:read" | "tenants:read" | "tenants:write" | "credentials:read" | "credentials:write" | "api_keys:read" | "api_keys:write" | "quotas:read" | "usage:read" | "audit:read" | "tokens:write" | "events:read" | "messages:read" | "messages:write")[] | null | undefined;
}

/** An API key with its secret: the answer to creating it. Shown once. */
export interface ApiKeyWithSecret {
  /**
   * In the answer to a write: the newest configuration revision. Nodes are not told of API keys, so there is
   * nothing to wait for.
   */
  config_revision?: number | null | undefined;
  /** When it was created. */
  created_at: string;
  /** The id of the API key or user that created it; null if that is not known. */
  created_by?: string | null | undefined;
  /** From then on it is refused; null if it does not expire. */
  expires_at?: string | null | undefined;
  /** `key_…` */
  id: string;
  /** The public part of its text: `tsk_<key id>_…`. */
  key_id: string;
  /** When it was last used, up to a minute too early; null if it never was. */
  last_used_at?: string | null | undefined;
  /** Its name for people. */
  name: string;
  /** The organization that it belongs to; null for a key of a tenant or of the platform. */
  organization?: string | null | undefined;
  /** Its number: the `ETag`. */
  revision: number;
  /** What it may do. */
  role: Role;
  /** Its only scopes; null if it has all of its role. */
  scopes?: string[] | null | undefined;
  /** The tenant that it belongs to; null for a key of an organization or of the platform. */
  tenant?: string | null | undefined;
  /** What the program sends: `Authorization: Bearer tsk_…`. */
  secret: Secret;
}

/** How many live nodes serve with a write. */
export interface Applied {
  /** Live nodes that have applied it. */
  nodes: number;
  /** Live nodes: those heard from in the last ten seconds. */
  of: number;
}

/** What a device sees at the limit. */
export interface AtLimit {
  /** A device that speaks MQTT 3.1 or 3.1.1. */
  v3: string;
  /** A device that speaks MQTT 5. */
  v5: string;
}

/** Who did what an entry tells. */
export interface AuditActor {
  /** The id of the key or the user. */
  id?: string | null | undefined;
  /** The name that the key had, or the email address that the user had. */
  name?: string | null | undefined;
  /**
   * `api_key`, `user`, or `system` for a job. Customers see the keys and users of the platform as `platform`. More
   * may be added.
   */
  type: string;
}

/** One write, order to the nodes, or login. */
export interface AuditEntry {
  /** Who did it. */
  actor: AuditActor;
  /** The IP address from which the request came. Null for a job, and where the actor is `platform`. */
  address?: string | null | undefined;
  /** The resource afterwards, in the same way. */
  after?: Record<string, unknown> | null | undefined;
  /** The resource before, without secrets and with 16 KiB at most. Null if it did not exist, or has no state. */
  before?: Record<string, unknown> | null | undefined;
  /** Its id. Newer entries have ids that sort later. */
  id: string;
  /** The `operationId` of the request, or the name of what a job, a backup or a restore did. */
  operation: string;
  /** The id of the organization in which it happened, or that owned the tenant at that time. */
  organization?: string | null | undefined;
  /** The `X-Request-Id` of the request. Null for a job. */
  request_id?: string | null | undefined;
  /** What was changed: its collection and its name, such as `credentials/sensor-7`. */
  resource: string;
  /** The id of the tenant in which it happened, which may have been deleted since. */
  tenant?: string | null | undefined;
  /** The slug of that tenant. */
  tenant_slug?: string | null | undefined;
  /** When it was written. */
  time: string;
}

/** Keeps out the clients that match any one of its values, although their login is right. */
export interface Ban {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** IP addresses, or networks such as `192.0.2.0/24`. */
  addresses?: string[] | undefined;
  /** Whole client identifiers. */
  client_ids?: string[] | undefined;
  /** When it ends, to the second; never if it is null or absent. A ban that has ended stays until it is deleted. */
  expires_at?: string | null | undefined;
  /** Why, for people; at most 256 characters. Devices are not told. */
  reason?: string | undefined;
  /** Whole user names, without the tenant. */
  usernames?: Username[] | undefined;
}

/**
 * `PUT /v1/tenants/{tenant}/bans/{ban}`. One of the three lists must have a value. A list that is absent or null
 * keeps its values, and an empty one removes them.
 */
export interface BanPut {
  /** IP addresses, or networks such as `192.0.2.0/24`; at most 50. */
  addresses?: string[] | null | undefined;
  /** Whole client identifiers; at most 50. */
  client_ids?: string[] | null | undefined;
  /** When it ends, to the second; never if it is null or absent. A ban that has ended stays until it is deleted. */
  expires_at?: string | null | undefined;
  /** Why, for people; at most 256 characters. Devices are not told. */
  reason?: string | undefined;
  /** Whole user names, without the tenant; at most 50. */
  usernames?: Username[] | null | undefined;
}

/** What has become of the messages of a batch. */
export interface BatchResults {
  /** One for each message, in their order. */
  results: PublishResult[];
}

/** What the console and mails call the product, and where they link to. */
export interface Branding {
  /** In the response to a write: the newest configuration revision. Nodes are not told of the branding. */
  config_revision?: number | null | undefined;
  /** Its documentation. */
  documentation_url?: string | null | undefined;
  /** The privacy policy. */
  privacy_url?: string | null | undefined;
  /** The name of the product. */
  product_name: string;
  /** The number in its `ETag`. */
  revision: number;
  /** Where customers get help. */
  support_url?: string | null | undefined;
  /** The terms of service. */
  terms_url?: string | null | undefined;
}

/** `PUT /v1/platform/branding`. A link that is left out is removed. */
export interface BrandingPut {
  /** Its documentation. */
  documentation_url?: LinkUrl | null | undefined;
  /** The privacy policy. */
  privacy_url?: LinkUrl | null | undefined;
  /** The name of the product. */
  product_name: DisplayName;
  /** Where customers get help. */
  support_url?: LinkUrl | null | undefined;
  /** The terms of service. */
  terms_url?: LinkUrl | null | undefined;
}

/** A sign-in that waits, as the user sees it who is asked to approve it. */
export interface BrowserSignIn {
  /** The network address of the program. */
  address: string;
  /** When the sign-in expires. */
  expires_at: string;
  /** What the program calls itself. It can claim anything. */
  user_agent: string;
  /** What the program shows. */
  user_code: string;
}

/** A sign-in that has begun, as its program sees it. */
export interface BrowserSignInCodes {
  /** How long the sign-in waits. */
  expires_in_seconds: number;
  /** How long the program is to wait between its attempts to finish. */
  interval_seconds: number;
  /** With this, the program finishes the sign-in. It shows it to nobody. */
  token: Secret;
  /** What the program shows to its user, such as `BCDF-GHJK`. */
  user_code: string;
  /** The page on which the user compares that code, and approves. */
  verification_url: string;
}

/** `POST /v1/login/browser/finish` */
export interface BrowserSignInFinish {
  /** The `token` from the beginning. */
  token: Secret;
}

/** By name of the quota. */
export interface Caps {
  api_requests_per_second?: number | undefined;
  client_connects_per_minute?: number | undefined;
  client_deliveries_per_second?: number | undefined;
  client_id_bytes_max?: number | undefined;
  client_inbound_bytes_per_second?: number | undefined;
  client_outbound_bytes_per_second?: number | undefined;
  client_publishes_per_second?: number | undefined;
  client_subscriptions_max?: number | undefined;
  clients_remembered?: number | undefined;
  connections?: number | undefined;
  connects_per_second?: number | undefined;
  credential_connections_max?: number | undefined;
  credentials?: number | undefined;
  deliveries_per_second?: number | undefined;
  events_kept?: number | undefined;
  filters_per_packet_max?: number | undefined;
  inbound_bytes_per_second?: number | undefined;
  integrations?: number | undefined;
  keep_alive_max_seconds?: number | undefined;
  memory_bytes?: number | undefined;
  message_expiry_max_seconds?: number | undefined;
  outbound_bytes_per_second?: number | undefined;
  packet_bytes_max?: number | undefined;
  publishes_per_second?: number | undefined;
  queue_bytes?: number | undefined;
  queue_messages?: number | undefined;
  receive_maximum?: number | undefined;
  retained_bytes?: number | undefined;
  retained_messages?: number | undefined;
  session_bytes?: number | undefined;
  session_expiry_max_seconds?: number | undefined;
  sessions?: number | undefined;
  share_members_max?: number | undefined;
  stored_bytes_per_second?: number | undefined;
  subscribes_per_second?: number | undefined;
  subscriptions?: number | undefined;
  topic_aliases_max?: number | undefined;
  topic_bytes_max?: number | undefined;
  topic_levels_max?: number | undefined;
  transient_subscriptions?: number | undefined;
  will_bytes_max?: number | undefined;
}

/** By name of the quota. */
export interface CapsChanges {
  api_requests_per_second?: number | null | undefined;
  client_connects_per_minute?: number | null | undefined;
  client_deliveries_per_second?: number | null | undefined;
  client_id_bytes_max?: number | null | undefined;
  client_inbound_bytes_per_second?: number | null | undefined;
  client_outbound_bytes_per_second?: number | null | undefined;
  client_publishes_per_second?: number | null | undefined;
  client_subscriptions_max?: number | null | undefined;
  clients_remembered?: number | null | undefined;
  connections?: number | null | undefined;
  connects_per_second?: number | null | undefined;
  credential_connections_max?: number | null | undefined;
  credentials?: number | null | undefined;
  deliveries_per_second?: number | null | undefined;
  events_kept?: number | null | undefined;
  filters_per_packet_max?: number | null | undefined;
  inbound_bytes_per_second?: number | null | undefined;
  integrations?: number | null | undefined;
  keep_alive_max_seconds?: number | null | undefined;
  memory_bytes?: number | null | undefined;
  message_expiry_max_seconds?: number | null | undefined;
  outbound_bytes_per_second?: number | null | undefined;
  packet_bytes_max?: number | null | undefined;
  publishes_per_second?: number | null | undefined;
  queue_bytes?: number | null | undefined;
  queue_messages?: number | null | undefined;
  receive_maximum?: number | null | undefined;
  retained_bytes?: number | null | undefined;
  retained_messages?: number | null | undefined;
  session_bytes?: number | null | undefined;
  session_expiry_max_seconds?: number | null | undefined;
  sessions?: number | null | undefined;
  share_members_max?: number | null | undefined;
  stored_bytes_per_second?: number | null | undefined;
  subscribes_per_second?: number | null | undefined;
  subscriptions?: number | null | undefined;
  topic_aliases_max?: number | null | undefined;
  topic_bytes_max?: number | null | undefined;
  topic_levels_max?: number | null | undefined;
  transient_subscriptions?: number | null | undefined;
  will_bytes_max?: number | null | undefined;
}

/** `PATCH /v1/tenants/{tenant}/caps`: a cap that is absent stays, and one that is null is removed. */
export interface CapsPatch {
  /** By name of the quota. */
  caps: CapsChanges;
}

/** `PUT /v1/tenants/{tenant}/caps`: these are all of the tenant's own caps. */
export interface CapsPut {
  /** By name of the quota. */
  caps: Caps;
}

/** Who issues certificates for devices. */
export interface CertificateAuthority {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** Its own certificate, in PEM form. */
  certificate: string;
  /**
   * What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy, a
   * new one needs `policy`, `policy_name` or `everything`.
   */
  policy?: Policy | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /** What in a device's certificate is its user name. Default: `common_name`. */
  username_from?: CertificateField | null | undefined;
}

/**
 * `PUT /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
 *
 * A field that is absent or null keeps what it had. Its default is only for a new one.
 */
export interface CertificateAuthorityPut {
  /** Its own certificate, in PEM form. */
  certificate: string;
  /** In place of `policy`: its devices may do everything in their tenant. */
  everything?: boolean | undefined;
  /**
   * What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy, a
   * new one needs `policy`, `policy_name` or `everything`.
   */
  policy?: Policy | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /** What in a device's certificate is its user name. Default: `common_name`. */
  username_from?: CertificateField | null | undefined;
  /**
   * A certificate that the authority issued, whose common name is a verification code: it shows that the authority
   * is yours. Needed whenever `certificate` is new.
   */
  verification?: string | null | undefined;
}

/** A part of a certificate that can be a user name. */
export type CertificateField = "common_name" | "dns_name" | "uri";

/** The result of one check. */
export type CheckResult = "passed" | "failed" | "unknown";

/** A client that is connected or has a stored session. */
export interface Client {
  /** Its IP address. Behind a proxy: what the proxy says. Null if it is offline. */
  address?: string | null | undefined;
  /** Its client identifier. */
  client_id: string;
  /**
   * When its session ends if it does not connect before; null while it is online or its tenant is suspended, and if
   * the session never ends.
   */
  expires_at?: string | null | undefined;
  /** The node that it is connected to: a number of 64 bits, as text. Null if it is offline. */
  node?: string | null | undefined;
  /** Whether it is connected. */
  online: boolean;
  /** The version of MQTT that it speaks: `3.1`, `3.1.1` or `5`. Null if it is offline. */
  protocol?: string | null | undefined;
  /** Messages that wait for it, or that it has not acknowledged. */
  queued_messages: number;
  /** How long its session lasts without a connection. 0: it ends with the connection. 4294967295: it never ends. */
  session_expiry_seconds: number;
  /** When it connected or, if it is offline, when its connection ended; null if that is not known. */
  since?: string | null | undefined;
  /** How many subscriptions it has. */
  subscriptions: number;
  /** The user name of its credential or token, without the tenant; null if the credential was deleted. */
  username?: string | null | undefined;
}

/** A client's message counts, will, denials and drops, and why it last disconnected. */
export interface ClientActivity {
  /** The current connection; null if the client is offline. */
  connection?: ClientConnection | null | undefined;
  /** Its denials and drops by reason, the latest first. They add up across connections. */
  drops: DropCount[];
  /** The last recorded disconnect, also if the client is online again; null if there is none. */
  last_disconnect?: ClientDisconnect | null | undefined;
  /** Live nodes that did not respond. If it is not 0, anything here may be incomplete. */
  nodes_missing: number;
  /** The will of the current connection; null if it has none. */
  will?: ClientWill | null | undefined;
}

/** The messages of one connection. */
export interface ClientConnection {
  /** When the client connected. */
  connected_at: string;
  /** The keep-alive interval in effect; 0 if it is off. */
  keep_alive_seconds: number;
  /** When it was last sent a message; null if it has not been. */
  last_delivered_at?: string | null | undefined;
  /** When it last published; null if it has not. */
  last_published_at?: string | null | undefined;
  /** Messages sent to the client. */
  messages_delivered: number;
  /** Messages from the client, including those that its policy denied. */
  messages_published: number;
}

/** How a connection ended. */
export interface ClientDisconnect {
  /** When; null if that is not known. */
  at?: string | null | undefined;
  /** A name for programs, as in events: for example `keep_alive_timeout` or `taken_over`. More may be added. */
  cause: string;
  /** The connection that ended; null if only the event log remembers it. */
  connection?: ClientConnection | null | undefined;
  /** The cause in words. */
  detail: string;
}

/** A page of clients. */
export interface ClientPage {
  /** With `sort` or `q`: when the clients were read. Above 1,000 clients, a list is reused for some seconds. */
  as_of?: string | undefined;
  /** The clients, at most `limit`. Without `sort`, shorter client IDs come first. */
  data: Client[];
  /** Send it as `cursor` to get the next page; null on the last page. Valid for one day. */
  next_cursor?: string | null | undefined;
  /** Live nodes that did not answer. If it is not 0, clients that are connected to them may be missing here. */
  nodes_missing: number;
  /** With `sort` or `q`: how many clients match, on all pages. */
  total?: number | undefined;
}

/** Whether a client is connected, and when it was last seen. */
export interface ClientPresence {
  /** The IP address of its last connection. */
  address: string;
  /** Why that connection ended, as in its event `client.disconnected`. Null while it is online. */
  cause?: string | null | undefined;
  /** Its client identifier. */
  client_id: string;
  /** Whether it is connected. */
  online: boolean;
  /** When it connected or, if it is offline, when its connection ended. */
  since: string;
  /** The user name of its last connection, without the tenant. */
  username: string;
}

/** A subscription of a client. */
export interface ClientSubscription {
  /** The topic filter, with `$share/` and the name of the group if it is shared. */
  filter: string;
  /** The highest QoS with which messages are sent to it: 0, 1 or 2. */
  qos: number;
}

/** The message that is published if a connection ends unexpectedly. */
export interface ClientWill {
  /** The Will Delay Interval of MQTT 5. */
  delay_seconds: number;
  /** With `will_payload=true`: the first 1 KiB of the payload, if it is text. */
  payload?: string | undefined;
  /** The same in Base64, if it is not text. */
  payload_base64?: string | undefined;
  /** Its QoS. */
  qos: number;
  /** Whether it will be retained. */
  retain: boolean;
  /** The length of the whole payload, in bytes. */
  size: number;
  /** Its topic. */
  topic: string;
}

/** The members of a cluster and its key ranges. */
export interface Cluster {
  /**
   * Whether all members answer, none leaves or is behind, and all data is where it should be. Wait for it before
   * you stop a node. Dispensable members do not count.
   */
  is_settled: boolean;
  /**
   * Which stored formats the members may use. It rises by itself when all members have run a new version for a day,
   * up to the lowest `level_max` of the members.
   */
  level: number;
  /** All nodes that belong to the cluster, or did. */
  members: ClusterMember[];
  /** The ranges of which a member that answers has a replica. */
  ranges: ClusterRange[];
  /** Ranges with several voters that have none to spare: one more failure stops them, or they have stopped. */
  ranges_at_risk?: number | null | undefined;
}

/** The level that a cluster is to have. */
export interface ClusterLevelPut {
  /** At most the `level_max` of every member. */
  level: number;
}

/** A member of a cluster. Its figures are 0 if it does not answer. */
export interface ClusterMember {
  /** Where other nodes reach it. */
  address: string;
  /** Approximate bytes of their keys and values. */
  bytes: number;
  /** Devices that it serves. */
  connections: number;
  /** Always 0 since 0.6.0, because every node serves every tenant. */
  connections_passed_on: number;
  /** The id of the only tenant that it has, if it is a dedicated node. */
  dedicated_to?: string | null | undefined;
  /** `ok`, `nearly_full`, `full`, `slow` or `damaged`. With the last three, it lets others lead. */
  disk: string;
  /** Committed log entries that it has not applied, in the range where these are most. */
  entries_behind: number;
  /** Whether it needs more than a second to apply what is committed. The cluster is not settled then. */
  is_behind?: boolean | undefined;
  /** Whether it is down, and no range has a replica on it. Replacing the cluster's key removes such a member. */
  is_dispensable?: boolean | undefined;
  /** Whether it serves the devices of all tenants, stores nothing, and leaves the cluster when it stops. */
  is_ephemeral?: boolean | undefined;
  /** Whether it has answered. */
  is_reachable: boolean;
  /** The highest level at which it can work. */
  level_max: number;
  /** Its id: a number of 64 bits, as text. */
  node: string;
  /** The members that it cannot reach directly. The cluster is not settled while there are any. */
  relayed?: RelayedMember[] | undefined;
  /** Ranges of which it has a replica. */
  replicas: number;
  /** What it may do: `devices`, `dist`, `inbox`, `retain`. */
  roles: string[];
  /** Whether it stays. */
  state: MemberState;
  /** The version of its program. */
  version: string;
  /**
   * Its zone, if it has one. From level 4 on, the voters of a range are in different zones, as far as there are
   * enough.
   */
  zone?: string | null | undefined;
}

/** A range of keys of one store. Each is a Raft group. */
export interface ClusterRange {
  /** Approximate bytes of its keys and values; null for a moment after a split. */
  bytes?: number | null | undefined;
  /** Where it begins, in hexadecimal digits. */
  first_key: string;
  /** 16 hexadecimal digits. */
  id: string;
  /** Whether it has the members that it should have. If not, it is moving. */
  is_placed: boolean;
  /** The node that leads it; null if there is none that a majority answers. */
  leader?: string | null | undefined;
  /** The nodes that have a replica and do not vote. */
  learners: string[];
  /** `dist`, `inbox` or `retain`. */
  store: string;
  /** The nodes that vote. */
  voters: string[];
}

/** The head of the configuration. */
export interface ConfigHead {
  /**
   * Whether nodes that serve tenants may take this configuration although it has none: an operator has allowed it,
   * and nothing was changed since.
   */
  empty_allowed?: boolean | undefined;
  /** The oldest change that is kept; a node that is further behind gets a snapshot. */
  oldest_change?: number | null | undefined;
  /** The newest committed revision. */
  revision: number;
  /** The database that the revision belongs to. A restored copy and a standby have the same one. */
  timeline: string;
}

/** A device could not connect. Equal attempts within a minute are one, with a count. */
export interface ConnectAttempt {
  /** Its IP address. */
  address: string;
  /** A name for the cause, for programs. More may be added. */
  cause: string;
  /** The client identifier that the device sent; empty if it sent none. */
  client_id: string;
  /** How many. */
  count: number;
  /** What was wrong, what was expected, and what to do. */
  explanation: string;
  /** When the first of them was refused. */
  first_at: string;
  /** When the last was refused. */
  last_at: string;
  /** The user name that it sent; empty if it sent none. */
  username: string;
}

/** A credential without its secrets. */
export interface Credential {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The client certificates that it accepts: at most two. */
  certificates?: AcceptedCertificate[] | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `crd_…` */
  id: string;
  /** Labels that the caller chose, by name. */
  labels?: Record<string, string> | undefined;
  /**
   * When a device last logged in with it; null if none is known to have. It advances at most once an hour, and once
   * a day for a device that stays connected. It does not change the `ETag`.
   */
  last_used_at?: string | null | undefined;
  /** What the device sends as MQTT user name: `<tenant slug>.<username>`. */
  mqtt_username: string;
  /**
   * After a write: another organization has registered one of its certificates earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /**
   * Its password that was chosen or imported. One that was changed in version 0.5.0 or before may have two, the
   * newest first.
   */
  passwords?: LivePassword[] | undefined;
  /** What its devices may do; null is everything in their tenant. */
  policy?: Policy | null | undefined;
  /** The shared policy that `policy` comes from; absent if the credential has its own. */
  policy_name?: string | null | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** Its valid generated secrets, the newest first: one, or two after a rotation. */
  secrets: LiveSecret[];
  /** When it was last changed. */
  updated_at: string;
  /** Its name inside the tenant. */
  username: string;
}

/** `POST /v1/tenants/{tenant}/credentials`. Make one with [`NewCredential::new`], then set what it needs besides. */
export interface CredentialCreate {
  /** At most two client certificates: each in PEM form, or its SHA-256 fingerprint. */
  certificates?: string[] | undefined;
  /** In place of `policy`: its devices may do everything in their tenant. */
  everything?: boolean | undefined;
  /** At most 32 labels, with at most 2,048 bytes of names and values together. */
  labels?: Labels | null | undefined;
  /** A password of your choice. */
  password?: Password | null | undefined;
  /**
   * The hash of a password, in place of `password`: `$argon2id$…`, `$2b$…`, `$pbkdf2-sha512$…` or
   * `$salted-sha512$…`.
   */
  password_hash?: Secret | null | undefined;
  /**
   * What its devices may do. Once the tenant has a policy, one of `policy`, `policy_name` and `everything` is
   * required.
   */
  policy?: Policy | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /**
   * Whether it gets a generated secret. If this is absent, it gets one unless it has a password or a certificate. A
   * credential with none of these gives its policy and labels to whoever proves its name to a certificate
   * authority, a token issuer or a login webhook.
   */
  secret?: boolean | null | undefined;
  /** How long the generated secret is. */
  secret_form?: SecretForm | undefined;
  /** 1 to 256 characters, none of them invisible; unique in the tenant. */
  username: Username;
}

/** `POST /v1/tenants/{tenant}/credentials/import` */
export interface CredentialImport {
  /** 1 to 1,000. */
  credentials: ImportedCredential[];
}

/** `PATCH /v1/tenants/{tenant}/credentials/{credential}`, a merge patch: what is absent stays. */
export interface CredentialPatch {
  /** All client certificates that it accepts from now on. */
  certificates?: string[] | undefined;
  /** In place of `policy`: its devices may do everything in their tenant. */
  everything?: boolean | undefined;
  /** Labels to set, by name; one that is null is removed. Null removes all. */
  labels?: LabelsPatch | null | undefined;
  /** A new password. It ends the former one and its connections. Null only ends that. */
  password?: Password | null | undefined;
  /** The hash of a new password, in place of `password`. */
  password_hash?: Secret | undefined;
  /** Another policy, whole. Null says the same as `everything`. */
  policy?: Policy | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | undefined;
  /** `false` ends all generated secrets. To get a new one, rotate the credential. */
  secret?: boolean | undefined;
}

/** A credential, with its newest generated secret if it just got one. Shown once. */
export interface CredentialWithSecret {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The client certificates that it accepts: at most two. */
  certificates?: AcceptedCertificate[] | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `crd_…` */
  id: string;
  /** Labels that the caller chose, by name. */
  labels?: Record<string, string> | undefined;
  /**
   * When a device last logged in with it; null if none is known to have. It advances at most once an hour, and once
   * a day for a device that stays connected. It does not change the `ETag`.
   */
  last_used_at?: string | null | undefined;
  /** What the device sends as MQTT user name: `<tenant slug>.<username>`. */
  mqtt_username: string;
  /**
   * After a write: another organization has registered one of its certificates earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /**
   * Its password that was chosen or imported. One that was changed in version 0.5.0 or before may have two, the
   * newest first.
   */
  passwords?: LivePassword[] | undefined;
  /** What its devices may do; null is everything in their tenant. */
  policy?: Policy | null | undefined;
  /** The shared policy that `policy` comes from; absent if the credential has its own. */
  policy_name?: string | null | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** Its valid generated secrets, the newest first: one, or two after a rotation. */
  secrets: LiveSecret[];
  /** When it was last changed. */
  updated_at: string;
  /** Its name inside the tenant. */
  username: string;
  /** What the device sends as MQTT password: `tsd_…`. Absent if none was generated. */
  secret?: Secret | undefined;
}

/** An amount that pays an organization's invoices until it is used up. */
export interface Credit {
  /** What was granted, in millionths. */
  amount: number;
  /** When it was granted. */
  created_at: string;
  /** What it is for. */
  description: string;
  /** Its name in paths. */
  id: string;
  /** The first month whose invoice can use it, such as `2027-01`. */
  month: string;
}

/** `POST /v1/platform/organizations/{organization}/credits` */
export interface CreditCreate {
  /** In millionths. */
  amount: number;
  /** What it is for. The customer sees this. */
  description: DisplayName;
}

/** The operator's bound on an organization's charges in each month. When it is reached, the tenants are suspended. */
export interface CreditLimit {
  /** In millionths. */
  amount: number;
  /** After a write: the number of the newest configuration change. */
  config_revision?: number | null | undefined;
  /** A code of ISO 4217; null while no plan has had prices. */
  currency?: string | null | undefined;
  /** The running month, such as `2027-01`. */
  month: string;
  /** Whether `spent` has reached `amount`. */
  reached: boolean;
  /** The number in its `ETag`. */
  revision: number;
  /** Base prices and charges for usage in that month at the last check, in millionths, before caps and credits. */
  spent: number;
}

/** `PUT /v1/platform/organizations/{organization}/credit-limit` */
export interface CreditLimitPut {
  /** Base prices and charges for usage in a month, in millionths. 0 allows only what is free. */
  amount: number;
}

/** A host name of the customer. Devices that connect to it need no tenant in their user names. */
export interface CustomDomain {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** The host name. It is unique among all tenants, and cannot be changed. */
  host: HostName;
}

/** `PUT /v1/tenants/{tenant}/domains/{domain}` */
export interface CustomDomainPut {
  /** The host name. It is unique among all tenants, and cannot be changed. */
  host: HostName;
}

/** `PUT /v1/platform/organizations/{organization}/customer-id` */
export interface CustomerIdPut {
  /** The organization's id in the operator's books; null removes it. */
  customer_id: DisplayName | null;
}

/** A message that the target of an integration has refused, with the first 1 KiB of its payload. */
export interface DeadLetter {
  /** The client ID of its publisher. */
  client_id?: string | undefined;
  /** Why it was refused, with the beginning of the target's response. For people. */
  error: string;
  /** The id of the message. A resend keeps it. */
  id: string;
  /** The beginning of the payload, if it is text. */
  payload?: string | undefined;
  /** Otherwise that beginning in Base64. */
  payload_base64?: string | undefined;
  /** Its place among the dead letters. */
  sequence: number;
  /** The length of the whole payload, in bytes. */
  size: number;
  /** When it was published. */
  time: string;
  /** Its topic. */
  topic: string;
  /** The username of its publisher. */
  username?: string | undefined;
}

/** An accepted order to send dead letters again. */
export interface DeadLetterResend {
  /** How many will be sent. Those that are refused again stay dead letters. */
  messages: number;
}

/** One step on the way of a message. */
export interface DeliveryCheck {
  /** What to do about them; null if there is nothing to do. */
  advice?: string | null | undefined;
  /** The facts, in whole sentences. */
  detail: string;
  /**
   * `tenant`, `message`, `publisher`, `limits`, `admission`, `connection`, `subscription`, `reader`, `group`,
   * `qos`, `queue`, `retained` or `drops`. More may be added.
   */
  name: string;
  /** Whether the message would pass this step now. */
  result: CheckResult;
}

/** Whether a client would get a message now, and if not, why. */
export interface DeliveryExplanation {
  /** What to do first. */
  advice: string;
  /** The time whose state was judged. An earlier message may have met another one. */
  as_of: string;
  /** The `name` of the check that decides the verdict, or that warns despite it. Null if there is nothing to note. */
  cause?: string | null | undefined;
  /** In the order of a publish. */
  checks: DeliveryCheck[];
  /**
   * The tenant's last drops, of all clients, the newest first. Each node keeps 64, and at most one a second for
   * each reason.
   */
  drops: RecentDrop[];
  /** Live nodes that did not answer. */
  nodes_missing: number;
  /** The answer in a few sentences. */
  summary: string;
  /** The answer in one word. */
  verdict: DeliveryVerdict;
}

/** `POST /v1/tenants/{tenant}/explain`: would this client get this message now? */
export interface DeliveryQuestion {
  /** The client identifier of the device that should get it: at most 256 bytes. */
  client_id: string;
  /** The id or user name of the credential that publishes it. Without it, no publisher's policy is checked. */
  publisher?: string | null | undefined;
  /** The client identifier of the publisher, for policies with `{client_id}` and for subscriptions with No Local. */
  publisher_client_id?: string | null | undefined;
  /** The QoS at which it is published; 1 if it is absent. */
  qos?: number | null | undefined;
  /** Whether it is published as a retained message; false if it is absent. */
  retain?: boolean | null | undefined;
  /** The topic to which the message is published: at most 1,024 bytes, without wildcards. */
  topic: string;
}

/** What would become of a message. Read a value that you do not know as `unknown`. */
export type DeliveryVerdict = "delivered" | "queued" | "shared" | "not_delivered" | "unknown";

/** A display name, without invisible characters. */
export type DisplayName = string;

/** How often something was denied or dropped for one reason. */
export interface DropCount {
  /** The client of the last occurrence; null if it is not known. */
  client_id?: string | null | undefined;
  /** How often. */
  count: number;
  /** The reason in words. */
  detail: string;
  /** The first occurrence that is counted. */
  first_at: string;
  /** `publish` or `subscribe` if that was denied, `delivery` if an accepted message was dropped. More may be added. */
  kind: string;
  /** The last occurrence. */
  last_at: string;
  /** A name for programs, such as `not_authorized` or `queue_full`. More may be added. */
  reason: string;
  /** The topic or topic filter of the last occurrence, cut after 256 bytes; null if it is not known. */
  topic?: string | null | undefined;
}

/** The denials and drops of a tenant. */
export interface DropReport {
  /** When the counts were read. */
  as_of: string;
  /** At most 200 counts, the latest first. */
  drops: DropCount[];
  /** Live nodes that did not respond. If it is not 0, the counts may be too low. */
  nodes_missing: number;
  /** Whether older counts are left out. A listed client may then have had more on another node: see its activity. */
  truncated: boolean;
}

/** What one call has dropped from a queue. */
export interface DroppedMessages {
  /** How many messages it has dropped: at most 1,000. */
  dropped: number;
  /** Whether some of those were to be dropped too. Then call again. */
  more: boolean;
  /** How many the queue still has. */
  remaining: number;
}

/** An email address. Upper and lower case mean the same. */
export type EmailAddress = string;

/** A new address that waits to be confirmed. */
export interface EmailChange {
  /** The new address. */
  email: string;
  /** Until when its link can be used. */
  expires_at: string;
}

/** `POST /v1/me/email` */
export interface EmailChangeRequest {
  /** The user's password. A user who has none must have signed in within the last ten minutes. */
  current_password?: string | null | undefined;
  /** The new address. */
  email: EmailAddress;
  /** If the user has a second factor: the 6 digits from the authenticator app, or a recovery code. */
  second_factor_code?: string | null | undefined;
}

/** One address for devices. */
export interface Endpoint {
  /** A name or an IP address. */
  host: string;
  /** With `ws` and `wss`: where messages are published over HTTP, such as `https://acme.mqtt.example.com:8084`. */
  http_url?: string | null | undefined;
  /** The TCP port. */
  port: number;
  /** `mqtt`, `mqtts`, `ws` or `wss`. */
  scheme: string;
  /** The whole address, such as `mqtts://acme.mqtt.example.com:8883`. */
  url: string;
}

/** The addresses for the devices of a tenant. */
export interface Endpoints {
  /** In the order in which the operator has named them. Empty if the operator has named none. */
  data: Endpoint[];
}

/**
 * The fixed code of a refusal. More codes may come in v1. Known: `malformed_request`, `malformed_json`,
 * `invalid_parameter`, `invalid_cursor`, `unauthenticated`, `second_factor_needed`, `forbidden`, `cross_origin`,
 * `sign_in_requirement_unmet`, `sign_up_closed`, `quota_exceeded`, `suspended`, `not_found`,
 * `method_not_allowed`, `request_timeout`, `slug_taken`, `username_taken`, `certificate_taken`, `domain_taken`,
 * `policy_in_use`, `deletion_protected`, `not_drained`, `organization_not_empty`, `last_platform_key`,
 * `last_owner`, `email_taken`, `identity_taken`, `approval_pending`, `second_factor_enabled`, `mail_needed`,
 * `mail_or_provider_needed`, `provider_needed`, `public_url_needed`, `idempotency_in_progress`, `history_lost`,
 * `currency_mismatch`, `credit_final`, `client_offline`, `too_many_clients`, `subscription_refused`,
 * `cluster_refuses`, `restore_in_progress`, `no_receivers`, `upgrade_needed`, `integration_conflict`,
 * `managed_by_template`, `template_conflict`, `event_log_off`, `events_gone`, `link_expired`, `stale_revision`,
 * `already_exists`, `body_too_large`, `unsupported_media_type`, `validation_failed`, `idempotency_key_reused`,
 * `precondition_required`, `rate_limited`, `limit_reached`, `internal`, `store_unavailable`, `nodes_unavailable`,
 * `list_not_ready`, `no_worker`, `overloaded`, `outcome_unknown`, `no_response`.
 */
export type ErrorCode = string;

/**
 * Something that happened in a tenant, in the form of `CloudEvents` 1.0. The body of a webhook's request is a
 * list of these.
 */
export interface Event {
  /** In lists and streams: send it as `after` to go on behind this event. It is opaque, and does not expire. */
  cursor?: string | undefined;
  /** The details. Which fields it has depends on the type. */
  data: EventData;
  /** Always `application/json`. */
  datacontenttype: string;
  /** Unique in the tenant. An event that comes again has the same id. */
  id: string;
  /** `/tenants/` and the id of the tenant. */
  source: string;
  /** Always `1.0`. */
  specversion: string;
  /** The client identifier that it is about, if there is one. */
  subject?: string | undefined;
  /** When it happened. */
  time: string;
  /** What happened, such as `tessera.client.connected.v1`. More types may come. */
  type: string;
}

/** The details of an event. Which fields it has depends on the event's type. */
export interface EventData {
  /** Its IP address. */
  address?: string | undefined;
  /** `integration.*`: counts the events of this integration from 1. An event that comes again has the same number. */
  alert_number?: number | undefined;
  /**
   * Why a connection has ended or was refused, or what is wrong with an integration, as a fixed code such as
   * `taken_over`.
   */
  cause?: string | undefined;
  /** The client identifier of the device. */
  client_id?: string | undefined;
  /** How many messages, refusals or lost events this event stands for. */
  count?: number | undefined;
  /** `client.disconnected`: `client`, `server` or `network`. */
  ended_by?: string | undefined;
  /** `session.begun`: how long the session lasts without a connection. `session.expiring`: how long it still does. */
  expiry_seconds?: number | undefined;
  /** `connection.refused`, `limit.usage` and `integration.*`: what has happened, and what to do. */
  explanation?: string | undefined;
  /** `subscription.refused`: the topic filter. */
  filter?: string | undefined;
  /** `integration.*` and `limit.usage`: the name of the integration. */
  integration?: string | undefined;
  /** `integration.*`: its id. */
  integration_id?: string | undefined;
  /** `limit.reached` and `limit.usage`: the name of the limit. */
  limit?: string | undefined;
  /** `spend.reached`: whose limit it is, `tenant` or `organization`. */
  limit_of?: string | undefined;
  /** `spend.reached`: the month, such as `2027-01`. */
  month?: string | undefined;
  /** `limit.usage` and `spend.reached`: the share that was reached. */
  percent?: number | undefined;
  /** `client.connected`: the version of MQTT, such as `MQTT 5`. */
  protocol?: string | undefined;
  /**
   * `limit.usage` of queues: the largest one. It is a client identifier, the filter of a shared subscription, or,
   * with `integration`, `backlog` or `dead_letters`.
   */
  queue?: string | undefined;
  /** Why something has ended, was refused or was dropped. */
  reason?: string | undefined;
  /** In events of the log: a number that rises with each event of the same client. */
  sequence?: number | undefined;
  /** `client.connected`: whether its former session goes on. */
  session_present?: boolean | undefined;
  /** `spend.reached`: whether the limit stops the tenant now. */
  stopped?: boolean | undefined;
  /** `limit.usage`: how much of the limit is used. */
  usage?: number | undefined;
  /** Its user name, without the tenant. */
  username?: string | undefined;
  /** The value of that limit. */
  value?: number | undefined;
}

/** Records when clients connect and disconnect, and when each was last seen. */
export type EventLog = "off" | "on";

/** Where in the event log a webhook is to go on. It has one field at most; without any, that is the oldest event. */
export interface EventResend {
  /** Behind the event with this `cursor`. */
  after?: string | undefined;
  /** At the first event of this time or later. */
  from_time?: string | undefined;
}

/** A type of events. */
export type EventType = string;

/** A web service that gets the tenant's events. */
export interface EventWebhook {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** Whether the tenant's setting `event_log` is on. Without the log, events of clients and sessions can be lost. */
  event_log?: boolean | undefined;
  /** The types of events that it gets; all if there are none. */
  events?: EventType[] | undefined;
  /** How many events a request has; `batch` if it is absent. */
  format?: WebhookFormat | null | undefined;
  /** After a rotation: until when requests are also signed with the former secret. */
  former_secret_expires_at?: string | undefined;
  /** The names of the headers that were given in `headers`. */
  header_names?: string[] | undefined;
  /** Signs the requests: `whsec_…`. Shown only when it is new. */
  secret?: Secret | undefined;
  /**
   * Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path and
   * the query. Writing that form back keeps the address.
   */
  url: string;
}

/** `PUT /v1/tenants/{tenant}/event-webhooks/{event_webhook}` */
export interface EventWebhookPut {
  /** The types of events that it gets; all if there are none. */
  events?: ("tessera.client.connected.v1" | "tessera.client.disconnected.v1" | "tessera.connection.refused.v1" | "tessera.session.begun.v1" | "tessera.session.ended.v1" | "tessera.session.expiring.v1" | "tessera.session.expired.v1" | "tessera.subscription.refused.v1" | "tessera.publish.refused.v1" | "tessera.limit.reached.v1" | "tessera.limit.usage.v1" | "tessera.spend.reached.v1" | "tessera.integration.failing.v1" | "tessera.integration.dropping.v1" | "tessera.integration.recovered.v1" | "tessera.messages.received.v1" | "tessera.messages.retained.v1" | "tessera.messages.delivered.v1" | "tessera.messages.dropped.v1" | "tessera.events.dropped.v1")[] | undefined;
  /** How many events a request has; `batch` if it is absent. */
  format?: WebhookFormat | null | undefined;
  /**
   * Headers for each request, such as `Authorization`: at most 16, with 8,192 bytes together. Their values are
   * never shown. `{}` removes all. If this is null or absent, the webhook keeps its headers; then `url` must keep
   * its scheme, host and port. Headers of the connection, such as `Host`, cannot be set, nor can `Content-*`,
   * `Proxy-*`, `Webhook-*` and `X-Forwarded-*`.
   */
  headers?: Record<string, Secret> | null | undefined;
  /**
   * Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path and
   * the query. Writing that form back keeps the address.
   */
  url: string;
}

/** How far an event webhook has got, and how its last requests went. */
export interface EventWebhookStatus {
  /** Its last 20 requests, the newest first. A node forgets its own when it restarts. */
  attempts: WebhookAttempt[];
  /** Events of the log that it has not got past yet, also those of types that it does not want. */
  backlog: number;
  /** The position in the log after which it goes on, as `after` takes it. Null without a log. */
  cursor?: string | null | undefined;
  /** Whether the tenant has an event log. Without it, events can be lost. */
  event_log: boolean;
  /** Live nodes that did not answer. If it is not 0, attempts may be missing. */
  nodes_missing: number;
}

/** One wrong field of a body. */
export interface FieldError {
  /** A fixed code. */
  code: string;
  /** What is wrong with it. */
  detail: string;
  /** Where it stands (RFC 6901). The empty text is the whole body. */
  pointer: string;
}

/** `GET /healthz` and `GET /readyz` */
export interface Health {
  /** `ok`, or `unavailable` with status 503. */
  status: HealthStatus;
  /** The version of the control plane. */
  version: string;
}

/** One problem of a tenant. */
export interface HealthProblem {
  /** What ends it, with the command if there is one. */
  advice?: string | undefined;
  /** What is wrong, in words for people. */
  detail: string;
  /** What it is about. */
  kind: HealthProblemKind;
  /** The queue that it is about. For storage that fills up, that is the largest one. */
  queue?: HealthQueue | undefined;
}

/** What a problem of a tenant is about. More kinds may come in v1. */
export type HealthProblemKind = "suspended" | "no_reports" | "no_quorum" | "no_worker" | "integration_failing" | "dropping" | "template_error" | "limit_exceeded" | "messages_refused" | "dead_letters" | "integration_behind" | "integration_paused" | "integration_unconfirmed" | "near_limit" | "publishers_waiting" | "storage_filling" | "session_expiring" | "session_expired" | "webhook_failing" | "unknown";

/** The queue that a problem is about. */
export interface HealthQueue {
  /** Whose it is. */
  kind: HealthQueueKind;
  /** The client identifier, the filter of the shared subscription, or the name of the integration. */
  name: string;
}

/** Whose queue a problem is about. More kinds may come in v1. */
export type HealthQueueKind = "client" | "shared_subscription" | "backlog" | "dead_letters" | "unknown";

/** What the problems of a tenant amount to. More states may come in v1. */
export type HealthState = "failing" | "warning" | "healthy" | "unknown";

/** A state of health. */
export type HealthStatus = "ok" | "unavailable";

/** A DNS name in lower case, without a scheme, a port or a wildcard. */
export type HostName = string;

/** The body of a request to an HTTP target. `batch` has several messages in `messages`. `single` is one message. */
export type HttpFormat = "batch" | "single";

/** A web service that gets messages in signed POST requests. */
export interface HttpTarget {
  /** How many messages a request has; `batch` if it is absent. */
  format?: HttpFormat | undefined;
  /** Headers for each request, such as `Authorization`: at most 16, with 8,192 bytes together. Write-only. */
  headers?: Record<string, Secret> | null | undefined;
  /**
   * Its URL: `https://…`. A caller who may not change the integration gets `[redacted]` in place of the path and
   * the query. Writing that form back keeps the URL.
   */
  url: string;
}

/** An account at an identity provider with which a user can sign in. */
export interface Identity {
  /** When it was joined to the user. */
  created_at: string;
  /** The name of the provider. */
  provider: string;
  /** The `sub` by which the provider knows the user. */
  subject: string;
}

/** An identity provider. Its secret is never shown. */
export interface IdentityProvider {
  /** The client that Tessera is at the provider. */
  client_id: string;
  /** In the response to a write: the newest configuration revision. Nodes are not told of identity providers. */
  config_revision?: number | null | undefined;
  /** When it was created. */
  created_at: string;
  /** Its name for people. */
  display_name: string;
  /** The domains of Google Workspace that it admits. If there is none, it admits all. */
  hosted_domains?: string[] | undefined;
  /** The `iss` of its ID tokens. */
  issuer: string;
  /** Its name in paths. */
  name: string;
  /** The organization to which it is bound, if any. */
  organization?: string | null | undefined;
  /** Where the provider must send people back to. Null without `--public-url`. */
  redirect_uri?: string | null | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** Whether its addresses count as verified, whatever it says of them. */
  trust_email?: boolean | undefined;
}

/** `PUT /v1/platform/identity-providers/{identity_provider}` */
export interface IdentityProviderPut {
  /** The client that Tessera is at the provider. */
  client_id: TokenText;
  /** The secret of that client. */
  client_secret: TokenText;
  /** For people; the name unless given. */
  display_name?: DisplayName | null | undefined;
  /**
   * Admits only accounts of these domains of Google Workspace, by the claim `hd`. A bound provider at Google needs
   * one. If this is absent or null, they stay as they are. An empty list admits all.
   */
  hosted_domains?: MailDomain[] | null | undefined;
  /**
   * The `iss` of its ID tokens, letter for letter: an HTTPS address without a query. Its endpoints are read from
   * `/.well-known/openid-configuration` below it.
   */
  issuer: string;
  /**
   * Binds it to an organization: everybody who signs in through it joins that one as `viewer`, and reaches no
   * other. If this is absent or null, it stays as it is. An empty text unbinds it.
   */
  organization?: string | null | undefined;
  /**
   * Counts the addresses of newcomers as verified, whatever the provider says. Set it only if its users cannot
   * choose their address. It has no effect on a bound provider, or on one for all directories of Microsoft Entra.
   */
  trust_email?: boolean | undefined;
}

/** What became of one credential of an import. */
export interface ImportResult {
  /** Why it was not created. */
  errors?: FieldError[] | undefined;
  /** The new credential: `crd_…`. Absent if it was not created. */
  id?: string | undefined;
}

/** One credential of an import. It gets no generated secret. */
export interface ImportedCredential {
  /** As for a new credential. */
  certificates?: string[] | undefined;
  /** In place of `policy`: its devices may do everything in their tenant. */
  everything?: boolean | undefined;
  /** As for a new credential. */
  labels?: Record<string, string> | null | undefined;
  /** The hash of its password, as for a new credential. */
  password_hash?: Secret | null | undefined;
  /**
   * What its devices may do. Once the tenant has a policy, one of `policy`, `policy_name` and `everything` is
   * required.
   */
  policy?: Policy | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /** As for a new credential. */
  username: string;
}

/** What became of an import. */
export interface ImportedCredentials {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** How many were created. */
  created: number;
  /** One for each credential of the request, in its order. */
  results: ImportResult[];
}

/** Moves messages between a tenant and another system. */
export interface Integration {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** How many consumers share the messages. */
  consumers: number;
  /** PostgreSQL: the statement that creates the table. */
  create_table_sql?: string | undefined;
  /** The topic filters that select the messages. */
  filters: string[];
  /** After a rotation: until when requests are also signed with the former secret. */
  former_secret_expires_at?: string | undefined;
  /** HTTP: the names of the headers that were given in `headers`. */
  header_names?: string[] | undefined;
  /** After a restore: the fields of the target that must be given again before it can run. */
  missing_secrets?: string[] | undefined;
  /** Whether messages wait in the backlog. */
  paused: boolean;
  /** Why it was paused, if that happened automatically. For people. */
  paused_reason?: string | undefined;
  /** HTTP: signs the requests, `whsec_…`. Shown only when it is new. */
  signing_secret?: Secret | undefined;
  /** What it does, as in its status. Only lists have it. */
  state?: IntegrationState | undefined;
  /** The write-only fields of the target that have a value, such as `password`. */
  stored_secrets?: string[] | undefined;
  /** The system at the other end, without its secrets. */
  target: IntegrationTarget;
}

/** The body of a request to an HTTP target with the format `batch`. */
export interface IntegrationBatch {
  /** The name of the integration. */
  integration: string;
  /** The messages, the oldest first. */
  messages: IntegrationMessage[];
  /**
   * The slug of the tenant. It is empty for a template's integration, whose batches have the messages of many
   * tenants.
   */
  tenant: string;
}

/** Which way an integration moves messages: `out` to its target, or `in` from it. */
export type IntegrationDirection = "out" | "in";

/** An error of an integration. */
export interface IntegrationError {
  /** When it happened. */
  at: string;
  /** What happened. For people. It has the target's own words only if the caller has the scope `messages:read`. */
  message: string;
}

/** A message as an HTTP target gets it. */
export interface IntegrationMessage {
  /** The client ID of its publisher. */
  client_id?: string | undefined;
  /** The Content Type of MQTT 5. */
  content_type?: string | undefined;
  /** The Correlation Data of MQTT 5, in Base64. */
  correlation_data_base64?: string | undefined;
  /** Its id, which is the same if it is delivered again. */
  id: string;
  /** The payload, if it is UTF-8. */
  payload?: string | undefined;
  /** Otherwise the payload in Base64. */
  payload_base64?: string | undefined;
  /** Its QoS. */
  qos: number;
  /** The Response Topic of MQTT 5. */
  response_topic?: string | undefined;
  /** Whether it was published as a retained message. */
  retain: boolean;
  /** The slug of its tenant. Only workers before 0.5.0 leave it out. */
  tenant?: string | undefined;
  /** The id of its tenant. Only workers before 0.5.0 leave it out. */
  tenant_id?: string | undefined;
  /** When it was published. */
  time: string;
  /** Its topic. */
  topic: string;
  /** The User Properties of MQTT 5, in their order. */
  user_properties?: UserProperty[] | undefined;
  /** The username of its publisher. */
  username?: string | undefined;
}

/** `PUT /v1/tenants/{tenant}/integrations/{integration}` */
export interface IntegrationPut {
  /**
   * How many consumers share the messages: 1 to 16; 1 if it is absent. Only a single consumer keeps their order. It
   * cannot be changed between one and several.
   */
  consumers?: number | null | undefined;
  /** 1 to 16 topic filters that select the messages. */
  filters: string[];
  /** Whether messages wait in the backlog. If it is absent, a new integration runs, and another stays as it is. */
  paused?: boolean | null | undefined;
  /** The system at the other end. */
  target: IntegrationTarget;
}

/**
 * Whether messages of QoS 0 wait in the backlog of an integration. With `live`, they are dropped and counted
 * while the integration is paused, restarts or cannot keep up.
 */
export type IntegrationQos0 = "live" | "queue";

/**
 * What an integration does. `starting`: it has not subscribed with its present settings yet. `active`: it
 * delivers. `failing`: it tries again after an error. `paused`: messages wait. `no_worker`: no process runs
 * integrations.
 */
export type IntegrationState = "starting" | "active" | "failing" | "paused" | "no_worker";

/** How far an integration has got. The figures of its backlog are absent while the broker does not respond. */
export interface IntegrationStatus {
  /** Their size in bytes. */
  backlog_bytes?: number | undefined;
  /** How many messages wait. */
  backlog_messages?: number | undefined;
  /** How many messages are kept because the target has refused them. */
  dead_letters?: number | undefined;
  /**
   * How many messages its target has acknowledged. A bridge may lack the last seconds before the crash of its
   * worker.
   */
  delivered: number;
  /** How many messages were dropped from the backlog since the integration was created. */
  dropped?: number | undefined;
  /** When it last delivered one. */
  last_delivered_at?: string | undefined;
  /** Its latest error, which may be over. */
  last_error?: IntegrationError | undefined;
  /**
   * How many messages a bridge has not passed on, because they had come from its destination. Absent for other
   * targets.
   */
  looped?: number | undefined;
  /** How many messages it has delivered per second lately. */
  messages_per_second: number;
  /** What else holds it back, and what to do. For people. */
  notice?: string | undefined;
  /** When the oldest of them was published. */
  oldest_message_at?: string | undefined;
  /** The last time that an inbound bridge may have missed messages at the other broker, where nobody can count them. */
  possible_loss?: IntegrationError | undefined;
  /** How many retained messages an inbound bridge has copied. Absent for other integrations. */
  retained_copied?: number | undefined;
  /** What it does. */
  state: IntegrationState;
}

/**
 * The system at the other end of an integration. It has exactly one field, which cannot be exchanged for another.
 *
 * Secrets are write-only. One that is omitted is kept, unless the server or the way to verify it has changed:
 * then it must be given again. An empty one is removed.
 */
export interface IntegrationTarget {
  /** A web service. */
  http?: HttpTarget | undefined;
  /** A Kafka topic. */
  kafka?: KafkaTarget | undefined;
  /** Another MQTT broker. */
  mqtt?: MqttTarget | undefined;
  /** A table in PostgreSQL. */
  postgresql?: PostgresqlTarget | undefined;
}

/** The result of trying an integration's target. */
export interface IntegrationTest {
  /** How long it took, in milliseconds. */
  duration_ms: number;
  /**
   * What worked, or what is wrong. For people. It has the target's own words only if the caller has the scope
   * `messages:read`.
   */
  message: string;
  /** Whether it worked. */
  ok: boolean;
}

/** A running process of `tessera integrate`. */
export interface IntegrationWorker {
  /** How many consumers it runs. */
  consumers: number;
  /** Its id, which is new at each start. */
  id: string;
  /** When it last did. */
  last_seen_at: string;
  /** The name that it gives itself. */
  name: string;
  /** When it first asked for work. */
  started_at: string;
}

/** An invitation that was neither used nor withdrawn. */
export interface Invitation {
  /** When it was created. */
  created_at: string;
  /** The email address of the person who is invited. */
  email: string;
  /** Until when it can be used. */
  expires_at: string;
  /** `lnk_…` */
  id: string;
  /** Only in the response that creates it, and only if it was not mailed: pass it on yourself. */
  link?: Link | null | undefined;
  /** Whether its link was sent by mail. */
  mailed: boolean;
  /** The number in its `ETag`. */
  revision: number;
  /** The role that it gives, in the organization or in the platform. */
  role: string;
}

/** `POST /v1/organizations/{organization}/invitations` */
export interface InvitationCreate {
  /** The email address of the person to invite. */
  email: EmailAddress;
  /** The role that the person gets in the organization. */
  role: MemberRole;
  /** True shows the link instead of mailing it. It needs the scope `users:write` of the platform. */
  show_link?: boolean | undefined;
}

/** What an organization or a tenant is charged for one month. */
export interface Invoice {
  /** The sum of the base prices, in millionths. */
  base_charges: number;
  /** In the invoice of a payer: who pays. It is kept as it was at the closing. */
  buyer?: InvoiceParty | null | undefined;
  /** When it got its number. */
  closed_at?: string | null | undefined;
  /** What the organization's credits pay, in millionths. */
  credit?: number | undefined;
  /** In the invoice of an organization: the credit that is carried over to later months, in millionths. */
  credit_left?: number | undefined;
  /** A code of ISO 4217; null while no plan has had prices. */
  currency?: string | null | undefined;
  /**
   * The total at the end of the month if usage goes on at its average rate; null once the month has ended. A tenant
   * counts with its usage so far until a day has passed since its first usage of the month.
   */
  forecast?: number | null | undefined;
  /** Whether no tenant has a day of usage yet. Then `forecast` only repeats `total`, and should not be shown. */
  forecast_pending?: boolean | undefined;
  /** Five for each tenant and each period with one plan. Lists of payers and of months leave them out. */
  lines?: InvoiceLine[] | null | undefined;
  /** A calendar month in UTC, such as `2027-01`. */
  month: string;
  /** The `cursor` for the lines of further tenants, if there are any. The sums are always of all tenants. */
  next_cursor?: string | null | undefined;
  /**
   * Consecutive in the installation, from 1. Only the closed invoice of a payer has one, unless version 0.3.0 has
   * closed it.
   */
  number?: number | null | undefined;
  /** The organization that pays; null for a tenant without one. */
  organization?: string | null | undefined;
  /** In the invoice of a payer: who issues it, if the operator has set that. It is kept as it was at the closing. */
  seller?: InvoiceParty | null | undefined;
  /**
   * The slug of the tenant, or else of the organization; null only if the organization was deleted under version
   * 0.3.0.
   */
  slug?: string | null | undefined;
  /** Whether it can still change. */
  status: InvoiceStatus;
  /** The tenants that cost the most, if the parameter `summary` asks for them. */
  summary?: InvoiceSummary | null | undefined;
  /** Null in the invoice of a whole organization. */
  tenant?: string | null | undefined;
  /** What is to be paid, in millionths: `base_charges` + `usage_charges` - `waived` - `credit`. */
  total: number;
  /** The sum of all other lines, in millionths. */
  usage_charges: number;
  /** The part of `usage_charges` that is not charged, because it lies above a spend limit with `stop`. */
  waived: number;
}

/** What one tenant is charged for one item, in a period with one plan. */
export interface InvoiceLine {
  /**
   * (`used` - `included`) × `price` / `per`, rounded to the nearest millionth; 0 if no more was used than is
   * included.
   */
  charge: number;
  /** What is free. */
  included: number;
  /** `base`, `messages`, `traffic`, `connection_time` or `storage`. */
  item: string;
  /** How many units the price is for. */
  per: number;
  /** When the next period began, or the end of the month. */
  period_end?: string | null | undefined;
  /** When the period began. Invoices that version 0.3.0 has closed have no periods. */
  period_start?: string | null | undefined;
  /** The plan whose prices apply. */
  plan: string;
  /** The version of that plan. */
  plan_version: number;
  /** Millionths for `per` further units. */
  price: number;
  /** `ten_…` */
  tenant: string;
  /** Its slug in that month. */
  tenant_slug: string;
  /**
   * What `used`, `included` and `per` count: `months`, `messages`, `bytes`, `seconds` or `byte_days`. A prorated
   * base price is in `seconds`.
   */
  unit: string;
  /** What was used. */
  used: number;
}

/** A text below an invoice. Line feeds are its only invisible characters. */
export type InvoiceNote = string;

/** The seller or the buyer of an invoice. */
export interface InvoiceParty {
  /** Its postal address. */
  address?: string | null | undefined;
  /** Only of a buyer: its id in the operator's books. */
  customer_id?: string | null | undefined;
  /** Its name; the slug for a tenant without an organization. */
  name: string;
  /** Only of the seller: a text below the invoice, such as how to pay. */
  note?: string | null | undefined;
  /** Such as a VAT number. */
  tax_id?: string | null | undefined;
  /** Only of a buyer: what the invoice says about tax. Without it, the invoice says that it includes no tax. */
  tax_note?: string | null | undefined;
}

/** Whether an invoice can still change. */
export type InvoiceStatus = "preview" | "closed";

/** An invoice by tenant. What the listed tenants leave of the invoice's sums belongs to the others. */
export interface InvoiceSummary {
  /** How many tenants the invoice has. */
  tenant_count: number;
  /** Those that cost the most, in that order. */
  tenants: InvoiceTenant[];
}

/** The sums of one tenant's lines, before spend limits and credits. */
export interface InvoiceTenant {
  /** The sum of its base prices, in millionths. */
  base_charges: number;
  /** Its last plan in that month. */
  plan: string;
  /** `ten_…` */
  tenant: string;
  /** Its slug in that month. */
  tenant_slug: string;
  /** The sum of its other lines, in millionths. */
  usage_charges: number;
}

/** The sums of all payers' invoices in one month, in millionths. */
export interface InvoiceTotals {
  /** The sum of the base prices. */
  base_charges: number;
  /** What credits pay. */
  credit: number;
  /** A code of ISO 4217; null while no plan has had prices. */
  currency?: string | null | undefined;
  /** How many payers have an invoice. */
  invoice_count: number;
  /** A calendar month in UTC, such as `2027-01`. */
  month: string;
  /** What is to be collected. */
  total: number;
  /** The sum of all other lines. */
  usage_charges: number;
  /** What spend limits waive. */
  waived: number;
}

/** A JSON Web Key (RFC 7517, 4). Numbers and keys are in Base64 URL form. */
export interface JsonWebKey {
  /** The only algorithm that it is used with. */
  alg?: string | undefined;
  /** `EC` and `OKP`: the curve. */
  crv?: string | undefined;
  /** `RSA`: the exponent. */
  e?: string | undefined;
  /** `oct`: the shared key. Answers leave it out. */
  k?: string | undefined;
  /** The name by which a token selects it. */
  kid?: string | undefined;
  /** The kind of key: `RSA`, `EC`, `OKP` or `oct`. */
  kty?: string | undefined;
  /** `RSA`: the modulus. */
  n?: string | undefined;
  /** What it is for. Keys with another use than `sig` are ignored. */
  use?: string | undefined;
  /** `EC`: the x coordinate. `OKP`: the public key. */
  x?: string | undefined;
  /** `EC`: the y coordinate. */
  y?: string | undefined;
  [member: string]: unknown;
}

/** A JSON Web Key Set (RFC 7517, 5). */
export interface JsonWebKeySet {
  keys?: JsonWebKey[] | undefined;
  [member: string]: unknown;
}

/** A Kafka topic that gets a record for each message, with the MQTT topic as its key. */
export interface KafkaTarget {
  /** 1 to 16 bootstrap servers, each as `host:port`. */
  brokers: string[];
  /**
   * The CA certificates that verify the brokers, in PEM form: at most 262,144 bytes. Needed only for a private CA.
   * A server whose own certificate is among them is accepted under any name.
   */
  ca_certificate?: string | null | undefined;
  /** A client certificate with its chain, in PEM form. */
  client_certificate?: string | null | undefined;
  /** Its private key, in PEM form. Write-only. */
  client_key?: Secret | null | undefined;
  /** The SASL password. Write-only. */
  password?: Secret | null | undefined;
  /** How to log in; `plain` if it is absent and there is a username. */
  sasl_mechanism?: SaslMechanism | undefined;
  /** Whether to use TLS and verify the brokers' certificates; true if it is absent. */
  tls?: boolean | null | undefined;
  /** The Kafka topic. It must exist. */
  topic: string;
  /** The SASL username. */
  username?: string | null | undefined;
  /**
   * Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca`
   * does. Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it is
   * true.
   */
  verify_ca_only?: boolean | null | undefined;
}

/** The name of a label: a-z, 0-9 and . _ -, a letter first. */
export type LabelName = string;

/** The value of a label, without invisible characters; it may be empty. */
export type LabelValue = string;

/** The caller's own marks, by name. */
export type Labels = Record<string, LabelValue>;

/** The caller's own marks, by name. */
export type LabelsPatch = Record<string, LabelValue | null>;

/** A link that can be used once. It is shown only here. */
export interface Link {
  /** Until when it can be used. */
  expires_at: string;
  /** `tsl_…`. A program posts it to `/v1/login/link`. */
  token: Secret;
  /** The page of the console at which a person uses it. It holds the token, so keep it as secret. */
  url: string;
}

/** What a link is for, and what its use needs. */
export interface LinkDescription {
  /**
   * Whether it is for an account that exists. The link of a sign-up is refused if that account has a role, and then
   * `needs` nothing: its user signs in instead.
   */
  account_exists: boolean;
  /** The email address of the person who is to use it. */
  email: string;
  /** Until when it can be used. */
  expires_at: string;
  /** What using it does. */
  kind: LinkKind;
  /** What this caller must send with the token. */
  needs: LinkNeed;
  /** The organization that an invitation leads into, or that a sign-up creates. Otherwise null. */
  organization_name?: string | null | undefined;
  /** The role that an invitation gives, in the organization or in the platform. Otherwise null. */
  role?: string | null | undefined;
}

/** What using a link does. Read a value that you do not know as `unknown`. */
export type LinkKind = "invitation" | "password_reset" | "sign_up" | "sign_in" | "email_change" | "unknown";

/** What the use of a link needs beside its token. Read a value that you do not know as `unknown`. */
export type LinkNeed = "nothing" | "new_password" | "current_password" | "unknown";

/** `POST /v1/login/link/describe` */
export interface LinkToken {
  /** The token of the link: `tsl_…`. */
  token: Secret;
}

/** The URL of a link. Its scheme is `https`, `http` or `mailto`. */
export type LinkUrl = string;

/** `POST /v1/login/link` */
export interface LinkUse {
  /** The name of a new user; the part of the address before the `@` unless given. */
  name?: DisplayName | null | undefined;
  /**
   * The password to set. An invitation of an existing account and a change of address set none: they need the
   * password of that account, or its cookie. A link that only signs in needs none.
   */
  password?: UserPassword | null | undefined;
  /** If the user has a second factor: the 6 digits from the authenticator app, or a recovery code. */
  second_factor_code?: string | null | undefined;
  /** The token of the link: `tsl_…`. */
  token: Secret;
}

/** A valid password, without anything that it could be found by. */
export interface LivePassword {
  /** When it was set. */
  created_at: string;
  /** How it is hashed, such as `argon2id`. */
  method: string;
}

/** A valid secret, without its secret part. */
export interface LiveSecret {
  /** When it was generated. */
  created_at: string;
  /** The public part of its text: `tsd_<key id>_…`. */
  key_id: string;
}

/** A web service that decides who may connect. */
export interface LoginWebhook {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** How long an answer holds that allows a login: up to 86,400. Default: 60. */
  cache_seconds?: number | null | undefined;
  /** After a rotation: until when requests are also signed with the former secret. */
  former_secret_expires_at?: string | undefined;
  /**
   * What its devices may do at most. A response has null for everything in their tenant. Once the tenant has a
   * policy, a new one needs `policy`, `policy_name` or `everything`.
   */
  policy?: Policy | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /** Signs the requests: `whsec_…`. Shown only when it is new. */
  secret?: Secret | undefined;
  /**
   * Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path and
   * the query. Writing that form back keeps the address.
   */
  url: string;
}

/**
 * `PUT /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
 *
 * A field that is absent or null keeps what it had. Its default is only for a new one.
 */
export interface LoginWebhookPut {
  /** How long an answer holds that allows a login: up to 86,400. Default: 60. */
  cache_seconds?: number | null | undefined;
  /** In place of `policy`: its devices may do everything in their tenant. */
  everything?: boolean | undefined;
  /**
   * What its devices may do at most. A response has null for everything in their tenant. Once the tenant has a
   * policy, a new one needs `policy`, `policy_name` or `everything`.
   */
  policy?: Policy | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /**
   * Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path and
   * the query. Writing that form back keeps the address.
   */
  url: string;
}

/** A quota that a change of plan would lower. */
export interface LoweredQuota {
  /** Its value now; null is unlimited. */
  limit?: number | null | undefined;
  /** Its name, such as `connections`. */
  name: string;
  /** Its value after the change. */
  new_limit: number;
  /** The highest usage that nodes have reported. */
  peak?: number | null | undefined;
  /** What it counts. */
  unit: string;
  /** What is used of it; null if that is not measured. */
  usage?: number | null | undefined;
  /** Whether `usage` is above `new_limit`. */
  would_exceed: boolean;
}

/** The domain of email addresses, in lower case. */
export type MailDomain = string;

/**
 * How many QoS 1 and 2 messages a client is sent before it must acknowledge one. With `auto`, only their size and
 * the client's Receive Maximum apply. Choose a number for constrained MQTT 3 devices.
 */
export type MaxInflight = "auto" | "1" | "5" | "10" | "20" | "100" | "1000";

/**
 * The highest QoS for publishing and subscribing. A message with a higher QoS ends the connection with 0x9B (MQTT
 * 3: it is acknowledged and dropped).
 */
export type MaximumQos = "0" | "1" | "2";

/** The user who is calling, and what this session may do. */
export interface Me {
  /** A blocked user cannot sign in. */
  blocked: boolean;
  /** When the account was created. */
  created_at: string;
  /** The email address with which the user signs in. */
  email: string;
  /** Whether the user has shown that mail to this address reaches them. If not, anybody may have chosen it. */
  email_verified: boolean;
  /** Whether the user can sign in with a password. */
  has_password: boolean;
  /** Whether the user has a second factor. */
  has_second_factor?: boolean | undefined;
  /** `usr_…` */
  id: string;
  /** The name that others see. */
  name: string;
  /** The user's role in the whole installation; null for a customer. */
  platform_role?: PlatformRole | null | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** The organizations that this session reaches as a member, by slug. */
  memberships: Membership[];
  /** What this session may do in the whole installation. */
  platform_scopes: string[];
  /** The roles that this session lacks until it meets a requirement. They are not among the scopes and memberships. */
  unmet_requirements?: UnmetRequirement[] | undefined;
}

/** `PATCH /v1/me` */
export interface MePatch {
  /** The password until now. */
  current_password?: string | undefined;
  /** The name that others see. */
  name?: DisplayName | undefined;
  /** A new password. It needs `current_password`, and ends all other sessions of the user. */
  password?: UserPassword | undefined;
}

/** A user as a member of one organization. */
export interface Member {
  /** When the user joined. */
  created_at: string;
  /** The user's email address. */
  email: string;
  /** Whether the user has shown that mail to this address reaches them. */
  email_verified: boolean;
  /** Whether the user has a second factor. */
  has_second_factor?: boolean | undefined;
  /** The user's name. */
  name: string;
  /** The number in its `ETag`. */
  revision: number;
  /** What the user may do in the organization. */
  role: MemberRole;
  /** `usr_…` */
  user: string;
}

/** `PATCH /v1/organizations/{organization}/members/{user}` */
export interface MemberPatch {
  /** The new role. */
  role?: MemberRole | undefined;
}

/** What a member may do. Each role may do all that the one before it may. */
export type MemberRole = "viewer" | "developer" | "admin" | "owner";

/** Whether a node belongs to its cluster. */
export type MemberState = "active" | "leaving" | "removed";

/** What is to become of a member. */
export interface MemberStatePut {
  /** The new state. */
  state: MemberState;
}

/** What a user is in one organization. */
export interface Membership {
  /** The name of the organization. */
  name: string;
  /** `org_…` */
  organization: string;
  /** The user's role in it. */
  role: MemberRole;
  /** What that role may do. */
  scopes: string[];
  /** The slug of the organization. */
  slug: string;
}

/** Messages to publish in this order. */
export interface MessageBatch {
  /** 1 to 100. */
  messages: NewMessage[];
}

/** Why one message of a batch has failed. */
export interface MessageError {
  /** A fixed code for programs. */
  code: ErrorCode;
  /** The reason for people. */
  detail: string;
  /** The name of the limit or setting that refuses it. */
  limit?: string | null | undefined;
  /** After this time, the limit would let it pass. */
  retry_after_seconds?: number | null | undefined;
  /** The HTTP status that the message alone would have got. */
  status: number;
}

/** Where a message of an integration came from. */
export interface MessageOrigin {
  /** The client ID of its publisher. */
  client_id?: string | undefined;
  /** The id that the target gets with the message. */
  id: string;
  /** When it was published. */
  time: string;
  /** The username of its publisher. */
  username?: string | undefined;
}

/** Another MQTT broker, which gets the tenant's messages or supplies them. */
export interface MqttTarget {
  /**
   * The CA certificates that verify the broker, in PEM form: at most 262,144 bytes. Needed only for a private CA. A
   * server whose own certificate is among them is accepted under any name.
   */
  ca_certificate?: string | null | undefined;
  /** A client certificate with its chain, in PEM form. */
  client_certificate?: string | null | undefined;
  /** The client ID at that broker; a generated one if it is absent. */
  client_id?: string | null | undefined;
  /** Its private key, in PEM form. Write-only. */
  client_key?: Secret | null | undefined;
  /** Which way messages go; `out` if it is absent. It cannot be changed. */
  direction?: IntegrationDirection | undefined;
  /** Its password. Write-only. */
  password?: Secret | null | undefined;
  /** Its URL: `mqtts://host:port`. */
  url: string;
  /** The username at that broker. */
  username?: string | null | undefined;
  /**
   * Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca`
   * does. Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it is
   * true.
   */
  verify_ca_only?: boolean | null | undefined;
  /** The version of MQTT: `5` or `3.1.1`; `5` if it is absent. */
  version?: "5" | "3.1.1" | undefined;
}

/** A quota of which a tenant uses 80 percent or more. */
export interface NearLimit {
  /** The name of the quota. */
  name: string;
  /** How much of the limit that is. */
  percent: number;
  /** The slug of the tenant. */
  tenant: string;
  /** What is used of it. */
  usage: number;
}

/** A message to publish. */
export interface NewMessage {
  /** The Content Type of MQTT 5. */
  content_type?: string | null | undefined;
  /** The Correlation Data of MQTT 5, as text. */
  correlation_data?: string | null | undefined;
  /** The same in Base64, in place of `correlation_data`. */
  correlation_data_base64?: string | null | undefined;
  /** After this time it is not delivered any more. */
  expiry_seconds?: number | null | undefined;
  /** The payload as text. Give either this or `payload_base64`. */
  payload?: string | null | undefined;
  /** The payload in Base64, with padding. */
  payload_base64?: string | null | undefined;
  /** Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5. */
  payload_is_utf8?: boolean | null | undefined;
  /** 0, 1 or 2; 1 unless given. QoS 2 needs an `Idempotency-Key`. */
  qos?: number | null | undefined;
  /** The Response Topic of MQTT 5. */
  response_topic?: string | null | undefined;
  /** Whether it becomes the retained message of its topic. */
  retain?: boolean | null | undefined;
  /** The topic name. It has no wildcard, and does not begin with `$SYS`. */
  topic: string;
  /** The User Properties of MQTT 5, in their order. At most 128. */
  user_properties?: UserProperty[] | null | undefined;
}

/** A message to which a device is to respond. */
export interface NewRequest {
  /** The topic name. It has no wildcard, and does not begin with `$SYS`. */
  topic: string;
  /** The payload as text. Give either this or `payload_base64`. */
  payload?: string | undefined;
  /** The payload in Base64, with padding. */
  payload_base64?: string | undefined;
  /** The topic name to which the device publishes its response. It differs from `topic`. */
  response_topic: string;
  /** How long to wait for the response. The message expires then. */
  timeout_seconds?: number | undefined;
  match?: ResponseMatch | undefined;
  /** 0 or 1; 1 unless given. */
  qos?: number | undefined;
  /** The Content Type of MQTT 5. */
  content_type?: string | undefined;
  /** Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5. */
  payload_is_utf8?: boolean | undefined;
  /** The User Properties of MQTT 5, in their order. */
  user_properties?: UserProperty[] | undefined;
}

/** `POST /v1/tenants/{tenant}/tokens` */
export interface NewToken {
  /** How long it is valid: 60 to 86,400 seconds, 900 unless given. */
  expires_in_seconds?: number | null | undefined;
  /**
   * What its holder may do, if the policy of the token issuer allows it too. At most 16, of at most 1,024 bytes
   * together (JSON without white space). None: nothing is allowed but to connect. They cannot have `{label.NAME}`
   * or `{claim.NAME}`.
   */
  statements: PolicyStatement[];
  /** Who its holder is. It needs no credential. */
  username: Username;
}

/** A data node, as the control plane knows it. */
export interface Node {
  /** The newest configuration revision that it reported; null if none yet. */
  applied_revision?: number | null | undefined;
  /** The id of its cluster; null if its version does not report it. */
  cluster?: string | null | undefined;
  /**
   * Whether it has left, was removed, or belongs to another cluster than the accepted one. Nothing waits for it
   * then.
   */
  gone?: boolean | undefined;
  /** A number of 64 bits, as text, since JSON readers round such numbers. */
  id: string;
  /** Larger at each start of its process. */
  incarnation: number;
  /** When it was last heard from. */
  last_seen_at: string;
  /** Whether it was heard from in the last ten seconds. */
  live: boolean;
  /**
   * Why it serves no device, or refuses the configuration that it is sent, or what is wrong with its keys; null if
   * nothing is wrong.
   */
  problem?: string | null | undefined;
  /** A fingerprint of each key in its `push.key`. */
  push_key_fingerprints?: string[] | undefined;
  /** Its CPU, memory and disk. Missing if it has not reported them in the last ten seconds. */
  resources?: NodeResources | undefined;
  /** A fingerprint of each key in its `server.key`. The control plane logs its own when it starts. */
  server_key_fingerprints?: string[] | undefined;
}

/** What a node has of a tenant. */
export interface NodeData {
  /** The node: a number of 64 bits, as text. */
  node: string;
  /** Messages in their queues. */
  queued_messages: number;
  /** When the node last said so. */
  reported_at: string;
  /** Retained messages. */
  retained_messages: number;
  /** Stored sessions. */
  sessions: number;
}

/** What a node uses of its machine. A field is missing if the node cannot measure it. */
export interface NodeResources {
  /** The CPU time of its process over five seconds, of the cores that it may use. 1,000 is one core. */
  cpu_millicores?: ResourceUsage | undefined;
  /** The file system of its data directory, including the files of other programs. */
  disk_bytes?: ResourceUsage | undefined;
  /** The resident memory of its process, of the machine's memory or the limit of its container or service. */
  memory_bytes?: ResourceUsage | undefined;
}

/** What each of them has. */
export interface ObjectInfo {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
}

/** A provider as everybody may see it. */
export interface OfferedProvider {
  /** Its name for people. */
  display_name: string;
  /** What `POST /v1/login/oidc` takes as `provider`. */
  name: string;
}

/** `POST /v1/login/oidc` */
export interface OidcBegin {
  /**
   * The name of the new organization, if this turns out to be a sign-up. Unless given, it is made from the email
   * address.
   */
  organization?: DisplayName | null | undefined;
  /** The name of an identity provider. */
  provider: string;
}

/** `POST /v1/login/oidc/finish`: the parts of the address to which the provider has sent the browser back. */
export interface OidcFinish {
  /** Its parameter `code`. */
  code: Secret;
  /** The last segment of its path. */
  provider: string;
  /** Its parameter `state`. */
  state: string;
}

/** Where a sign-in goes on. */
export interface OidcRedirect {
  /** The page of the provider to which the browser is to go. */
  authorization_url: string;
}

/** Valid secrets that were created before a moment. */
export interface OlderSecrets {
  /** API keys, of tenants and of the platform, counted up to 100,000. */
  api_keys: number;
  /** Generated secrets of credentials, counted up to 100,000. */
  credential_secrets: number;
  /**
   * Second factors that still need a former key, whatever the moment. The control plane moves them to the first key
   * by itself. Counted up to 100,000.
   */
  second_factors?: number | undefined;
}

/** Work that goes on after its request was answered. */
export interface Operation {
  /** When it was asked for. */
  created_at: string;
  /** When the last node had finished; null before that. */
  finished_at?: string | null | undefined;
  /** `op_…`, from the `Location` of the answer. */
  id: string;
  /** What is done. */
  kind: OperationKind;
  /** Each node that takes part, by id. */
  nodes: OperationNode[];
  /** How far it is. */
  state: OperationState;
  /** The id of the tenant that it is done to. */
  tenant: string;
}

/** What an operation does. */
export type OperationKind = "delete_tenant";

/** One node's part of an operation. */
export interface OperationNode {
  /** When it had finished; null before that. */
  finished_at?: string | null | undefined;
  /** A number of 64 bits, as text, since JSON readers round such numbers. */
  id: string;
  /** Stored rows that it has removed so far. */
  rows_removed: number;
  /** How far it is. */
  state: OperationState;
  /** When it last reported; null before that. */
  updated_at?: string | null | undefined;
}

/** How far an operation is, as a whole or on one node. */
export type OperationState = "running" | "finished";

/** An organization. */
export interface Organization {
  /** Its postal address for bills. */
  billing_address?: string | null | undefined;
  /**
   * In the answer to a write: the newest configuration revision. Nodes are not told of organizations, so only a
   * suspension and its end have something to wait for.
   */
  config_revision?: number | null | undefined;
  /** When it was created. */
  created_at: string;
  /** Its id in the operator's books. Only the platform sets it. */
  customer_id?: string | null | undefined;
  /** `org_…` */
  id: string;
  /** Its name for people. */
  name: string;
  /** The number in its `ETag`. */
  revision: number;
  /** Its name in paths, unique in the installation. */
  slug: string;
  /** Why the operator has suspended it; absent while it is active. */
  suspension_reason?: string | null | undefined;
  /** Its tax id for invoices, such as a VAT number. */
  tax_id?: string | null | undefined;
  /** What its invoices say about tax. Only the platform sets it. */
  tax_note?: string | null | undefined;
}

/** `POST /v1/organizations` */
export interface OrganizationCreate {
  /** For people; the slug unless given. 1 to 128 characters. */
  name?: DisplayName | null | undefined;
  /** A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last. */
  slug: Slug;
}

/** A new API key. It can neither have a scope that its creator lacks, nor outlive the key that creates it. */
export interface OrganizationKeyCreate {
  /** A time in the future from which it is refused. */
  expires_at?: string | null | undefined;
  /** For people. 1 to 128 characters. */
  name: DisplayName;
  /**
   * `tenant-admin` or `tenant-viewer` under a tenant or an organization, `platform-admin` or `platform-viewer`
   * under the platform. Under an organization also `backend`, for a program that creates and manages its tenants
   * and templates. That key is shown as a `tenant-admin` whose `scopes` also have `tenants:create`,
   * `tenants:delete` and `tenants:control`.
   */
  role: "tenant-admin" | "tenant-viewer" | "backend";
  /**
   * Its only scopes: a part of those of its role, which it has all unless this is given. A key of an organization
   * may also name `tenants:create`, `tenants:delete`, `plans:assign`, `billing:read` and `billing:write`.
   */
  scopes?: ("organizations:read" | "plans:read" | "plans:assign" | "tenants:read" | "tenants:write" | "credentials:read" | "credentials:write" | "api_keys:read" | "api_keys:write" | "quotas:read" | "tenants:create" | "tenants:delete" | "usage:read" | "billing:read" | "billing:write" | "audit:read" | "tokens:write" | "events:read" | "messages:read" | "messages:write" | "tenants:control")[] | null | undefined;
}

/** What the members and keys of an organization may create. These limits do not bind the platform. */
export interface OrganizationLimits {
  /**
   * In the answer to a write: the newest configuration revision. Nodes are not told of these limits, so there is
   * nothing to wait for.
   */
  config_revision?: number | null | undefined;
  /** Members at most; null is unlimited. */
  members?: number | null | undefined;
  /** The plans that it may choose for its tenants. */
  plans: string[];
  /** The number in its `ETag`, which is that of the organization. */
  revision: number;
  /** Tenants at most; null is unlimited. */
  tenants?: number | null | undefined;
}

/** `PATCH /v1/platform/organizations/{organization}/limits`. What is absent stays. */
export interface OrganizationLimitsPatch {
  /** Members at most; null is unlimited. */
  members?: number | null | undefined;
  /** The plans that it may choose for its tenants. */
  plans?: PlanName[] | undefined;
  /** Tenants at most; null is unlimited. */
  tenants?: number | null | undefined;
}

/** `PUT /v1/platform/organizations/{organization}/limits`. What is absent becomes as in a new organization. */
export interface OrganizationLimitsPut {
  /** Members at most: 10 unless given; null is unlimited. */
  members?: number | null | undefined;
  /** The plans that it may choose for its tenants: only `free` unless given. */
  plans?: PlanName[] | undefined;
  /** Tenants at most: 3 unless given; null is unlimited. */
  tenants?: number | null | undefined;
}

/** The id or slug of an organization. */
export type OrganizationName = string;

/** `PATCH /v1/organizations/{organization}`, a merge patch: what is absent stays. */
export interface OrganizationPatch {
  /** Its postal address for bills; null removes it. */
  billing_address?: PostalAddress | null | undefined;
  /** Its name for people. */
  name?: DisplayName | undefined;
  /** Its tax id for invoices, such as a VAT number; null removes it. */
  tax_id?: DisplayName | null | undefined;
}

/** `POST /v1/platform/organizations/{organization}/suspend` */
export interface OrganizationSuspend {
  /** Why, in words for the customer. 1 to 256 characters. */
  reason: Reason;
}

/**
 * Whether clients are slowed down or refused above a rate limit, and while the broker is busy or out of disk
 * space.
 */
export type OverRate = "refuse" | "wait";

/** A password, without invisible characters. */
export type Password = string;

/** `POST /v1/login/reset` */
export interface PasswordResetRequest {
  /** The user's email address. */
  email: EmailAddress;
}

/** One version of a plan. */
export interface Plan {
  /** What it grants: one row for every quota. */
  limits: PlanLimit[];
  /** Its prices, if it has any. */
  prices?: Prices | null | undefined;
  /** Its name, such as `free`. */
  slug: string;
  /** 1, 2, 3, … New tenants get the newest. */
  version?: number | undefined;
}

/** `POST /v1/platform/plans/{plan}/versions` */
export interface PlanChange {
  /** All its prices. Null removes them. If it is absent, those of the newest version stay. */
  prices?: Prices | null | undefined;
  /** What differs from the newest version, by name of the quota. */
  quotas?: PlanQuotas | undefined;
}

/**
 * How a change of plan at this second would alter the running month's invoice, in millionths.
 *
 * A tenant without usage is priced as if it had some. An organization's spend limit and its credits are not
 * applied.
 */
export interface PlanChangeCharges {
  /** The `base_charges` that the tenant's invoice would have: each plan's base price, prorated. */
  base_charges: number;
  /**
   * What earlier usage would cost more, because the month would include less. `increase` and `decrease` take it
   * into account.
   */
  charged_back: number;
  /** A code of ISO 4217. */
  currency: string;
  /** By how much it would fall. */
  decrease: number;
  /** By how much the payer's total would rise. This includes a deleted tenant that the tenant would continue. */
  increase: number;
  /** The running month, such as `2027-01`. */
  month: string;
}

/** What a plan grants of one quota. */
export interface PlanLimit {
  /** How much; null is unlimited. */
  limit?: number | null | undefined;
  /** The quota's name. */
  name: string;
  /** What it counts. */
  unit: string;
}

/** `PUT /v1/platform/tenants/{tenant}/plan-version` */
export interface PlanMove {
  /** A version of the tenant's plan; null or absent is the newest. */
  version?: number | null | undefined;
}

/** The slug of a plan. */
export type PlanName = string;

/** What a change of plan would mean for a tenant. */
export interface PlanPreview {
  /**
   * What the change would cost in the running month. It is absent for the tenant's own plan, and while no plan has
   * had prices.
   */
  charges?: PlanChangeCharges | null | undefined;
  /** The quotas that would be lower. One that the operator has overridden stays as it is. */
  lowered_quotas: LoweredQuota[];
  /** The slug of the plan. */
  plan: string;
  /** The prices of that version; null if it has none. */
  prices?: Prices | null | undefined;
  /** Whether the caller could change back to the tenant's present plan, in its present version. */
  reversible: boolean;
  /** The version that the tenant would have. */
  version: number;
}

/** The prices of one version of a plan. */
export interface PlanPrices {
  /** The slug of the plan. */
  plan: string;
  /** Null if this version has none. */
  prices?: Prices | null | undefined;
  /** Its version. */
  version: number;
}

/** What a plan grants of one quota; null is unlimited. */
export interface PlanQuota {
  limit: number | null;
}

/** By name of the quota. */
export interface PlanQuotas {
  /** REST API requests per second for the tenant, per API server. The operator's requests do not count. */
  api_requests_per_second?: PlanQuota | undefined;
  /** New connections per minute with the same client ID, per broker node. */
  client_connects_per_minute?: PlanQuota | undefined;
  /** Messages delivered per second to one client. */
  client_deliveries_per_second?: PlanQuota | undefined;
  /** Length of a client ID, in bytes. */
  client_id_bytes_max?: PlanQuota | undefined;
  /** Data published per second by one client. */
  client_inbound_bytes_per_second?: PlanQuota | undefined;
  /** Data delivered per second to one client, counted as whole PUBLISH packets. */
  client_outbound_bytes_per_second?: PlanQuota | undefined;
  /** Messages published per second by one client. */
  client_publishes_per_second?: PlanQuota | undefined;
  /** Subscriptions of one client. */
  client_subscriptions_max?: PlanQuota | undefined;
  /** Clients whose last-seen time is kept in the event log. */
  clients_remembered?: PlanQuota | undefined;
  /** Clients connected at the same time. */
  connections?: PlanQuota | undefined;
  /** New connections per second. Failed logins do not count. */
  connects_per_second?: PlanQuota | undefined;
  /** Clients connected with the same credential, per broker node. */
  credential_connections_max?: PlanQuota | undefined;
  /** Device credentials in the tenant. */
  credentials?: PlanQuota | undefined;
  /** Messages delivered per second, counted once for each subscriber. */
  deliveries_per_second?: PlanQuota | undefined;
  /** Events kept in the event log, for up to 30 days. */
  events_kept?: PlanQuota | undefined;
  /** Topic filters in one SUBSCRIBE packet. */
  filters_per_packet_max?: PlanQuota | undefined;
  /** Data published per second, including topics, payloads and properties. */
  inbound_bytes_per_second?: PlanQuota | undefined;
  /** Integrations with HTTP endpoints, databases and other brokers. */
  integrations?: PlanQuota | undefined;
  /** The longest keep-alive interval that a client can use. */
  keep_alive_max_seconds?: PlanQuota | undefined;
  /** Data buffered in memory for connected clients, per broker node. A message for two clients counts twice. */
  memory_bytes?: PlanQuota | undefined;
  /** How long a message stays queued or retained. */
  message_expiry_max_seconds?: PlanQuota | undefined;
  /** Data delivered per second, counted once for each subscriber. */
  outbound_bytes_per_second?: PlanQuota | undefined;
  /** Size of any packet after CONNECT. */
  packet_bytes_max?: PlanQuota | undefined;
  /** Messages published per second by all clients. Bursts of up to two seconds' worth are allowed. */
  publishes_per_second?: PlanQuota | undefined;
  /** Total size of the messages queued for one persistent session. */
  queue_bytes?: PlanQuota | undefined;
  /** Messages in the queue of one persistent session. */
  queue_messages?: PlanQuota | undefined;
  /** Messages that a client can publish before it must wait for an acknowledgement. */
  receive_maximum?: PlanQuota | undefined;
  /** Total size of retained messages, including topics and properties. */
  retained_bytes?: PlanQuota | undefined;
  /** Topics with a retained message. */
  retained_messages?: PlanQuota | undefined;
  /** Total size of the messages queued for persistent sessions. A message in two queues counts twice. */
  session_bytes?: PlanQuota | undefined;
  /** How long a persistent session is kept after its client disconnects. */
  session_expiry_max_seconds?: PlanQuota | undefined;
  /**
   * Persistent sessions, online or offline. A session that exists only for a shared subscription counts, but is
   * never refused.
   */
  sessions?: PlanQuota | undefined;
  /** Members of one shared subscription. */
  share_members_max?: PlanQuota | undefined;
  /** Data queued or retained per second. Each copy counts as at least 1,024 bytes. */
  stored_bytes_per_second?: PlanQuota | undefined;
  /** Topic filters per second in SUBSCRIBE and UNSUBSCRIBE packets. */
  subscribes_per_second?: PlanQuota | undefined;
  /** Subscriptions of all persistent sessions. */
  subscriptions?: PlanQuota | undefined;
  /** Topic aliases that one client may define. */
  topic_aliases_max?: PlanQuota | undefined;
  /** Length of a topic name or filter, in bytes. */
  topic_bytes_max?: PlanQuota | undefined;
  /** Levels of a topic name or filter. */
  topic_levels_max?: PlanQuota | undefined;
  /** Subscriptions of non-persistent sessions, per broker node. */
  transient_subscriptions?: PlanQuota | undefined;
  /** Size of a will message, including its topic, payload and properties. */
  will_bytes_max?: PlanQuota | undefined;
}

/** `POST /v1/platform/invitations` */
export interface PlatformInvitationCreate {
  /** The email address of the person to invite. */
  email: EmailAddress;
  /** The role that the person gets in the platform. */
  role: PlatformRole;
  /** True shows the link instead of mailing it. */
  show_link?: boolean | undefined;
}

/** A new API key. It can neither have a scope that its creator lacks, nor outlive the key that creates it. */
export interface PlatformKeyCreate {
  /** A time in the future from which it is refused. */
  expires_at?: string | null | undefined;
  /** For people. 1 to 128 characters. */
  name: DisplayName;
  /**
   * `tenant-admin` or `tenant-viewer` under a tenant or an organization, `platform-admin` or `platform-viewer`
   * under the platform. Under an organization also `backend`, for a program that creates and manages its tenants
   * and templates. That key is shown as a `tenant-admin` whose `scopes` also have `tenants:create`,
   * `tenants:delete` and `tenants:control`.
   */
  role: "platform-admin" | "platform-viewer";
  /**
   * Its only scopes: a part of those of its role, which it has all unless this is given. A key of an organization
   * may also name `tenants:create`, `tenants:delete`, `plans:assign`, `billing:read` and `billing:write`.
   */
  scopes?: ("organizations:read" | "organizations:write" | "plans:read" | "plans:assign" | "tenants:read" | "tenants:write" | "tenants:manage" | "credentials:read" | "credentials:write" | "api_keys:read" | "api_keys:write" | "quotas:read" | "quotas:write" | "platform:read" | "platform_api_keys:read" | "platform_api_keys:write" | "tenants:create" | "tenants:delete" | "organization_api_keys:read" | "organization_api_keys:write" | "members:read" | "members:write" | "users:read" | "users:write" | "usage:read" | "billing:read" | "billing:write" | "audit:read" | "tokens:write" | "events:read" | "messages:read" | "messages:write" | "tenants:control")[] | null | undefined;
}

/** A role in the whole installation. */
export type PlatformRole = "platform-admin" | "platform-viewer";

/**
 * What devices may do. What no statement allows is denied; what one denies is, whatever others allow. Their order
 * means nothing.
 */
export interface Policy {
  /**
   * At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to
   * connect.
   */
  statements: PolicyStatement[];
}

/** What a device does. */
export type PolicyAction = "publish" | "publish_retained" | "will" | "subscribe" | "subscribe_shared" | "connect";

/** What a policy says. */
export interface PolicyDecision {
  /** Whether the device may do it. */
  allowed: boolean;
  /** After a request with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** If nothing allows it: the statement that comes nearest. */
  nearest?: PolicyStatement | undefined;
  /** Why, in a sentence. */
  reason: string;
  /** The statement that decides; absent if none does. */
  statement?: PolicyStatement | undefined;
  /** The labels and claims that the policy uses; absent if there are none. */
  variables?: PolicyVariable[] | undefined;
}

/** What a statement does. */
export type PolicyEffect = "allow" | "deny";

/**
 * What other statements would do to the connections and queues that use a shared policy. Each connection counts
 * once, for its gravest effect.
 */
export interface PolicyPreview {
  /** Among them, those that would end: they may not connect, or may not keep a subscription. */
  disconnected: number;
  /** Connections that use the policy, and were judged. */
  examined: number;
  /** At most 20 of the affected connections, the gravest first. */
  examples: AffectedConnection[];
  /**
   * Those with a subscription that would get only a part of what it matches, or nothing, while the connection
   * stays.
   */
  filtered: number;
  /** Live nodes that did not answer. Their connections are in no count. */
  nodes_missing: number;
  /**
   * Connections that may use the policy, but were not judged: they were too busy, or beyond the 10,000 of their
   * node.
   */
  not_examined: number;
  /**
   * Messages in the queues of sessions, online or offline, that their readers would not be allowed to get. Such a
   * message is dropped when it is due.
   */
  queued_denied?: number | undefined;
  /** There may be more of those, because not all queued messages were judged. A preview judges up to 100,000. */
  queued_incomplete?: boolean | undefined;
  /** Those that may publish to their last topic now, but could not then. */
  refused: number;
}

/** `PUT /v1/tenants/{tenant}/policies/{policy}` */
export interface PolicyPut {
  /**
   * At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to
   * connect.
   */
  statements: PolicyStatement[];
}

/** `POST /v1/tenants/{tenant}/policies/{policy}/rename` */
export interface PolicyRename {
  /** The new name: a-z, 0-9 and -, a letter first, no - last. */
  name: string;
}

/** Allows or denies something. */
export interface PolicyStatement {
  /** What it is about: at least one. `connect` stands alone. */
  actions: PolicyAction[];
  /** Which of the two. */
  effect: PolicyEffect;
  /**
   * 1 to 16 topic filters. For `connect` they are optional, and are patterns of client identifiers, such as
   * `{username}`. A level may be `{username}` or `{client_id}`, which stand for the device's own, `{label.NAME}`
   * for a label of its credential, or `{claim.NAME}` for a claim of its token. Such a value has 1 to 128 bytes, no
   * `+ # / { }` or control character, and no `$` in front. Without one, an allowed filter matches nothing, and a
   * denied one everything from that level on.
   */
  topics?: TopicFilter[] | undefined;
}

/** `POST /v1/tenants/{tenant}/policies/test`: may a device do this? */
export interface PolicyTest {
  /** What it wants to do. */
  action: PolicyAction;
  /** What `{claim.NAME}` stands for. */
  claims?: Record<string, string> | undefined;
  /** The client identifier of the device; its user name if it is absent. */
  client_id?: string | null | undefined;
  /** The id or user name of a credential. */
  credential?: string | null | undefined;
  /** What `{label.NAME}` stands for. These take precedence over the labels of the credential. */
  labels?: Labels | undefined;
  /**
   * The name or id of the certificate authority, token issuer or login webhook that confirms `username`, in place
   * of a policy. Then it is also decided whether a credential of that name gives the rights.
   */
  login?: string | null | undefined;
  /** Statements that are not saved, in place of `policy_name`. */
  policy?: Policy | null | undefined;
  /**
   * The name of a shared policy, in place of that of the credential. Without a credential, `username` says who
   * asks.
   */
  policy_name?: string | null | undefined;
  /** The topic or, to subscribe, the topic filter. Absent for `connect`. */
  topic?: string | null | undefined;
  /** The user name of the device, if no credential is named. */
  username?: string | null | undefined;
}

/** A label or claim in a policy, and what it stands for. */
export interface PolicyVariable {
  /** As it stands in the policy, such as `{label.site}`. */
  name: string;
  /** Null if the device has none, or one that cannot be a topic level. */
  value: string | null;
}

/** A postal address. Line feeds are its only invisible characters. */
export type PostalAddress = string;

/** A table in PostgreSQL that gets a row for each message. */
export interface PostgresqlTarget {
  /**
   * The CA certificates that verify the server, in PEM form: at most 262,144 bytes. Needed only for a private CA. A
   * server whose own certificate is among them is accepted under any name.
   */
  ca_certificate?: string | null | undefined;
  /** The name of the database. */
  database: string;
  /** The host name or IP address of the server. */
  host: string;
  /** Its password. Write-only. */
  password?: Secret | null | undefined;
  /** Its port; 5432 if it is absent. */
  port?: number | null | undefined;
  /** `table` or `schema.table`, in their exact letter case and without quotes; `mqtt_messages` if it is absent. */
  table?: string | null | undefined;
  /** Whether to use TLS and verify the server's certificate; true if it is absent. */
  tls?: boolean | null | undefined;
  /** The role that inserts the rows. */
  username: string;
  /**
   * Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca`
   * does. Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it is
   * true.
   */
  verify_ca_only?: boolean | null | undefined;
}

/** What one kind of usage costs. */
export interface Price {
  /** Units that are free each month. */
  included?: number | undefined;
  /** How many units the price is for; 1 unless given. */
  per?: number | undefined;
  /** Millionths for `per` further units. A part of them costs that part of the price. */
  price: number;
}

/** What a tenant pays in a month. What has no price is free. */
export interface Prices {
  /** Millionths for each month in which the tenant has connections or data. */
  base?: number | undefined;
  /** For the minutes of all connections. */
  connection_minutes?: Price | undefined;
  /** A code of ISO 4217, such as `EUR`. The first prices decide it for the whole installation. */
  currency: string;
  /** For messages from and to devices. */
  messages?: Price | undefined;
  /** For stored GiB: the sum of each day's largest size. */
  storage_gib_days?: Price | undefined;
  /** For GiB from and to devices. */
  traffic_gib?: Price | undefined;
}

/** Why a request was refused. */
export interface Problem {
  /** A fixed code for programs. */
  code: ErrorCode;
  /** With `stale_revision` and `already_exists`: the `ETag` that is current. */
  current_etag?: string | null | undefined;
  /** What is wrong with this request, and what would be right. */
  detail: string;
  /** Each wrong field of the body; empty for other refusals. */
  errors?: FieldError[] | undefined;
  /** The path that was asked for. */
  instance: string;
  /** With `forbidden`: the scope that the caller lacks. */
  missing_scope?: string | null | undefined;
  /** The id of the request. Name it when you ask for help. */
  request_id: string;
  /** The HTTP status again. */
  status: number;
  /** The code in words. */
  title: string;
  /** A page about the code, relative to the API's address. */
  type: string;
  /** The name of the limit or setting that refuses it. */
  limit?: string | undefined;
}

/** The MQTT versions that clients can use. Others get CONNACK 0x84 (MQTT 3: 0x01). */
export type ProtocolVersions = "all" | "only_3" | "from_3_1_1" | "only_5";

/** What has become of a message. */
export interface PublishResult {
  /** With `refused` and `unknown`: why. */
  error?: MessageError | null | undefined;
  /**
   * `accepted`, or `no_receivers` if it has QoS 1 and no subscription matches. In a batch also `refused`, and
   * `unknown` if it may have been published.
   */
  outcome: string;
}

/** What one call of a purge has done. */
export interface PurgeResult {
  /** How many messages it has removed, or with `dry_run` would remove: at most 1,000. */
  count: number;
  /** Whether further topics may match. Then call again with `next_cursor`. */
  more: boolean;
  /** With `more`: send it as `cursor`. Valid for one day. */
  next_cursor?: string | null | undefined;
}

/** A queue in which messages wait. */
export interface Queue {
  /** Their stored size. */
  bytes: number;
  /** The client identifier of a session. */
  client_id?: string | undefined;
  /** The filter of a shared subscription, such as `$share/workers/jobs/#`. */
  filter?: string | undefined;
  /** An opaque text that names it in paths. */
  id: string;
  /** The name of the integration that has this backlog or these dead letters. Absent if the tenant no longer has it. */
  integration?: string | undefined;
  /** Whose it is. */
  kind: QueueKind;
  /** The `sequence` of its newest message. */
  last_sequence: number;
  /** How many messages it has, including expired ones that are not removed yet. */
  messages: number;
}

/** Whose a queue is. */
export type QueueKind = "session" | "shared_subscription" | "backlog" | "dead_letters" | "unknown";

/** What happens when the tenant's storage, or one queue, is full. It also holds for the backlogs of integrations. */
export type QueueOverflow = "wait" | "drop_oldest" | "drop_newest" | "refuse_publisher";

/** A message that waits in a queue, or that its receiver has not acknowledged. */
export interface QueuedMessage {
  /** The Content Type of MQTT 5. */
  content_type?: string | undefined;
  /** The Correlation Data of MQTT 5, if it is text. */
  correlation_data?: string | undefined;
  /** Otherwise the Correlation Data in Base64. */
  correlation_data_base64?: string | undefined;
  /** When it expires; null if it never does. */
  expires_at?: string | null | undefined;
  /** The byte at which the rest of the payload begins; null if the payload ends here. */
  next_offset?: number | null | undefined;
  /** The part of the payload, if it is text: UTF-8 without control characters other than tabs and line breaks. */
  payload?: string | undefined;
  /** Otherwise that part in Base64. */
  payload_base64?: string | undefined;
  /** Whether its publisher has marked the payload as UTF-8: the Payload Format Indicator of MQTT 5. */
  payload_is_utf8?: boolean | undefined;
  /** Whether the properties of MQTT 5 are left out here, because they have more than 32 KiB. */
  properties_omitted?: boolean | undefined;
  /** Its QoS. In a queue: the QoS with which it is delivered. */
  qos: number;
  /** The Response Topic of MQTT 5. */
  response_topic?: string | undefined;
  /** The length of the whole payload, in bytes. */
  size: number;
  /** When it was stored. */
  stored_at: string;
  /** Its topic. */
  topic: string;
  /** The User Properties of MQTT 5, in their order. */
  user_properties?: UserProperty[] | undefined;
  /**
   * An opaque text. If it differs between two parts of a payload, the message was replaced meanwhile. The `ETag` of
   * a retained message is `"r<version>"`.
   */
  version: string;
  /** Among dead letters: why the target has rejected it. For people. */
  error?: string | undefined;
  /** In a backlog and among dead letters: where it came from. */
  origin?: MessageOrigin | undefined;
  /** Whether it is delivered with the RETAIN flag. Absent in the list of a client's queue. */
  retain?: boolean | undefined;
  /** Its number in the queue. Later messages have higher ones. */
  sequence: number;
}

/** One quota of a tenant. */
export interface Quota {
  /** What a device sees at the limit. */
  at_limit: AtLimit;
  /** Whether `limit` is a cap of the tenant or its template. A cap is enforced in spite of `observe`. */
  capped?: boolean | undefined;
  /** One sentence for people. */
  description: string;
  /** When the override ends; null if there is none, or it stays. */
  ends_at?: string | null | undefined;
  /** How often it has refused or delayed something, or would have; null if that is not counted. */
  exceeded?: number | null | undefined;
  /** The effective value; null is unlimited. */
  limit?: number | null | undefined;
  /** Its name, such as `connections`. */
  name: string;
  /** The limit is not enforced. What exceeds it is only counted. */
  observe?: boolean | undefined;
  /** The highest usage that nodes have reported. */
  peak?: number | null | undefined;
  /** What the plan grants; null is unlimited. */
  plan_limit?: number | null | undefined;
  /** Why it is overridden, in the words of who did it. */
  reason?: string | null | undefined;
  /** When a node last reported a change of these figures. */
  reported_at?: string | null | undefined;
  /** Whose total it bounds. */
  scope: string;
  /** Where the value comes from, before any cap. */
  source: QuotaSource;
  /** If it is capped: what the plan or the override grants. Absent if that is unlimited. */
  uncapped_limit?: number | undefined;
  /** What it counts. */
  unit: string;
  /** What is used of it; null if that is not measured. */
  usage?: number | null | undefined;
}

/** What overrides the plan for one quota. */
export interface QuotaOverride {
  /** After this time the plan's value holds again. */
  ends_after_seconds?: number | null | undefined;
  /** At least 1 and at most the platform's maximum; null is unlimited. Never absent. */
  limit: number | null;
  /** Only counts what exceeds the limit, and enforces none. For totals and rates of the whole tenant. */
  observe?: boolean | undefined;
}

/** By name of the quota. */
export interface QuotaOverrides {
  api_requests_per_second?: QuotaOverride | undefined;
  client_connects_per_minute?: QuotaOverride | undefined;
  client_deliveries_per_second?: QuotaOverride | undefined;
  client_id_bytes_max?: QuotaOverride | undefined;
  client_inbound_bytes_per_second?: QuotaOverride | undefined;
  client_outbound_bytes_per_second?: QuotaOverride | undefined;
  client_publishes_per_second?: QuotaOverride | undefined;
  client_subscriptions_max?: QuotaOverride | undefined;
  clients_remembered?: QuotaOverride | undefined;
  connections?: QuotaOverride | undefined;
  connects_per_second?: QuotaOverride | undefined;
  credential_connections_max?: QuotaOverride | undefined;
  credentials?: QuotaOverride | undefined;
  deliveries_per_second?: QuotaOverride | undefined;
  events_kept?: QuotaOverride | undefined;
  filters_per_packet_max?: QuotaOverride | undefined;
  inbound_bytes_per_second?: QuotaOverride | undefined;
  integrations?: QuotaOverride | undefined;
  keep_alive_max_seconds?: QuotaOverride | undefined;
  memory_bytes?: QuotaOverride | undefined;
  message_expiry_max_seconds?: QuotaOverride | undefined;
  outbound_bytes_per_second?: QuotaOverride | undefined;
  packet_bytes_max?: QuotaOverride | undefined;
  publishes_per_second?: QuotaOverride | undefined;
  queue_bytes?: QuotaOverride | undefined;
  queue_messages?: QuotaOverride | undefined;
  receive_maximum?: QuotaOverride | undefined;
  retained_bytes?: QuotaOverride | undefined;
  retained_messages?: QuotaOverride | undefined;
  session_bytes?: QuotaOverride | undefined;
  session_expiry_max_seconds?: QuotaOverride | undefined;
  sessions?: QuotaOverride | undefined;
  share_members_max?: QuotaOverride | undefined;
  stored_bytes_per_second?: QuotaOverride | undefined;
  subscribes_per_second?: QuotaOverride | undefined;
  subscriptions?: QuotaOverride | undefined;
  topic_aliases_max?: QuotaOverride | undefined;
  topic_bytes_max?: QuotaOverride | undefined;
  topic_levels_max?: QuotaOverride | undefined;
  transient_subscriptions?: QuotaOverride | undefined;
  will_bytes_max?: QuotaOverride | undefined;
}

/** By name of the quota. */
export interface QuotaOverridesPatch {
  api_requests_per_second?: QuotaOverride | null | undefined;
  client_connects_per_minute?: QuotaOverride | null | undefined;
  client_deliveries_per_second?: QuotaOverride | null | undefined;
  client_id_bytes_max?: QuotaOverride | null | undefined;
  client_inbound_bytes_per_second?: QuotaOverride | null | undefined;
  client_outbound_bytes_per_second?: QuotaOverride | null | undefined;
  client_publishes_per_second?: QuotaOverride | null | undefined;
  client_subscriptions_max?: QuotaOverride | null | undefined;
  clients_remembered?: QuotaOverride | null | undefined;
  connections?: QuotaOverride | null | undefined;
  connects_per_second?: QuotaOverride | null | undefined;
  credential_connections_max?: QuotaOverride | null | undefined;
  credentials?: QuotaOverride | null | undefined;
  deliveries_per_second?: QuotaOverride | null | undefined;
  events_kept?: QuotaOverride | null | undefined;
  filters_per_packet_max?: QuotaOverride | null | undefined;
  inbound_bytes_per_second?: QuotaOverride | null | undefined;
  integrations?: QuotaOverride | null | undefined;
  keep_alive_max_seconds?: QuotaOverride | null | undefined;
  memory_bytes?: QuotaOverride | null | undefined;
  message_expiry_max_seconds?: QuotaOverride | null | undefined;
  outbound_bytes_per_second?: QuotaOverride | null | undefined;
  packet_bytes_max?: QuotaOverride | null | undefined;
  publishes_per_second?: QuotaOverride | null | undefined;
  queue_bytes?: QuotaOverride | null | undefined;
  queue_messages?: QuotaOverride | null | undefined;
  receive_maximum?: QuotaOverride | null | undefined;
  retained_bytes?: QuotaOverride | null | undefined;
  retained_messages?: QuotaOverride | null | undefined;
  session_bytes?: QuotaOverride | null | undefined;
  session_expiry_max_seconds?: QuotaOverride | null | undefined;
  sessions?: QuotaOverride | null | undefined;
  share_members_max?: QuotaOverride | null | undefined;
  stored_bytes_per_second?: QuotaOverride | null | undefined;
  subscribes_per_second?: QuotaOverride | null | undefined;
  subscriptions?: QuotaOverride | null | undefined;
  topic_aliases_max?: QuotaOverride | null | undefined;
  topic_bytes_max?: QuotaOverride | null | undefined;
  topic_levels_max?: QuotaOverride | null | undefined;
  transient_subscriptions?: QuotaOverride | null | undefined;
  will_bytes_max?: QuotaOverride | null | undefined;
}

/** Where the effective value of a quota comes from. */
export type QuotaSource = "plan" | "override";

/** Every quota of a tenant. */
export interface Quotas {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The pushed change that made them so. */
  config_revision: number;
  /** One row for every quota there is. */
  data: Quota[];
  /** How many messages were ever dropped, by reason, such as `queue_full` or `session_ended`. Left out if none were. */
  dropped?: Record<string, number> | undefined;
  /** The plan of the tenant. */
  plan: string;
  /** The version of the plan that the tenant has. */
  plan_version?: number | undefined;
  /** Their number: the `ETag`. A change of plan moves it too; usage does not. */
  revision: number;
}

/**
 * `PATCH /v1/platform/tenants/{tenant}/quotas`: a merge patch over the names of quotas. A name that is absent
 * stays, `null` removes its override (back to the plan), `{"limit": null}` makes it unlimited.
 */
export interface QuotasPatch {
  /** By name of the quota. */
  quotas: QuotaOverridesPatch;
  /** Why. 1 to 256 characters. */
  reason?: Reason | null | undefined;
}

/**
 * `PUT /v1/platform/tenants/{tenant}/quotas`: these are all the overrides. A quota that is not named falls back
 * to the plan.
 */
export interface QuotasPut {
  /** By name of the quota. */
  quotas: QuotaOverrides;
  /** Why. 1 to 256 characters. */
  reason?: Reason | null | undefined;
}

/** Who is to lead a range. */
export interface RangeLeaderPut {
  /** The id of one of its voters. */
  node: string;
}

/** A human-readable reason. */
export type Reason = string;

/** The response of a device. */
export interface ReceivedMessage {
  /** The response topic. */
  topic: string;
  /** The payload, if it is UTF-8. */
  payload?: string | undefined;
  /** Otherwise the payload in Base64. */
  payload_base64?: string | undefined;
  /** The Content Type of MQTT 5. */
  content_type?: string | undefined;
  /** The User Properties of MQTT 5, in their order. */
  user_properties?: UserProperty[] | undefined;
}

/** A client whose subscriptions match a topic. */
export interface Receiver {
  /** Its client identifier. */
  client_id: string;
  /** Whether one of them is not shared, so that it gets every message. */
  direct: boolean;
  /** The shared ones, such as `$share/workers/jobs/#`; at most 16. */
  groups: string[];
  /** Whether it is connected. */
  online: boolean;
  /** The highest QoS of those subscriptions. */
  qos: number;
}

/** The clients whose subscriptions match a topic. */
export interface Receivers {
  /** How many there are. Each counts once, however many of its subscriptions match. */
  clients: number;
  /** False if more than 100,000 subscriptions match on a node. Then there are more receivers than these. */
  complete: boolean;
  /** The first 100: shorter identifiers first. */
  data: Receiver[];
  /** How many shared subscriptions match. One member of each gets a message. */
  groups: number;
  /** Live nodes that did not answer. If it is not 0, clients with a transient session may be missing here. */
  nodes_missing: number;
  /** How many are not. Their sessions keep messages of QoS 1 and 2 for them. */
  offline: number;
  /** How many of them are connected. */
  online: number;
}

/** A message that a node has refused or dropped. */
export interface RecentDrop {
  /** When. */
  at: string;
  /** That publisher or receiver; null if it is not known. */
  client_id?: string | null | undefined;
  /** The reason in words. */
  detail: string;
  /** The node: a number of 64 bits, as text. */
  node: string;
  /** A name for programs, such as `queue_full` or `rate_limited`. More may be added. */
  reason: string;
  /** Whether the publisher was refused. Otherwise one receiver did not get the message. */
  refused: boolean;
  /** The topic of the message; null if it is not known. */
  topic?: string | null | undefined;
}

/** Codes that stand in for the authenticator app. They are shown only here. */
export interface RecoveryCodes {
  /** Each is accepted once. */
  recovery_codes: Secret[];
}

/** A member that another one reaches only through a third. */
export interface RelayedMember {
  /** Its id. */
  node: string;
  /** The id of the member that relays the calls. */
  relay: string;
}

/** The slug of a deleted tenant. Only the former owner can use it again, until the platform releases it. */
export interface ReservedSlug {
  /** The id of the organization that may use it. If it is null, only a tenant without an organization may. */
  organization?: string | null | undefined;
  /** When the tenant was deleted. */
  reserved_at: string;
  /** The slug. */
  slug: string;
  /** The id of the deleted tenant. */
  tenant: string;
}

/** How much of a node's resource is in use. */
export interface ResourceUsage {
  /** The capacity. */
  total: number;
  /** The amount in use. */
  used: number;
}

/**
 * Which message on the response topic is the response: the one with the Correlation Data of the request
 * (`correlation`, unless given), or also the first one without any (`any`, for devices with MQTT 3). Requests
 * with `any` take turns on their response topic.
 */
export type ResponseMatch = "correlation" | "any";

/**
 * Whether clients can publish retained messages. If not, doing so ends the connection with 0x9A (MQTT 3: it is
 * acknowledged and dropped).
 */
export type RetainAvailable = "yes" | "no";

/** One level in the tree of a tenant's retained topics. */
export interface RetainedLevel {
  /** Whether there are levels below it. List them with `topic` and a `/` as `topic_prefix`. */
  has_children: boolean;
  /** Whether that topic has a retained message. */
  has_message: boolean;
  /** The text of the level. It may be empty, as between the slashes of `a//b`. */
  name: string;
  /** The topic that ends with this level. */
  topic: string;
}

/** `PUT /v1/tenants/{tenant}/retained/message` */
export interface RetainedMessagePut {
  /** The Content Type of MQTT 5. */
  content_type?: string | null | undefined;
  /** The Correlation Data of MQTT 5, as text. */
  correlation_data?: string | null | undefined;
  /** The same in Base64, in place of `correlation_data`. */
  correlation_data_base64?: string | null | undefined;
  /** After this time it is removed. */
  expiry_seconds?: number | null | undefined;
  /** The payload as text; not empty. Give either this or `payload_base64`. */
  payload?: string | null | undefined;
  /** The payload in Base64, with padding. */
  payload_base64?: string | null | undefined;
  /** Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5. */
  payload_is_utf8?: boolean | null | undefined;
  /** 0, 1 or 2; 1 unless given. With 0, the response does not wait until the message is stored. */
  qos?: number | null | undefined;
  /** The Response Topic of MQTT 5. */
  response_topic?: string | null | undefined;
  /** The User Properties of MQTT 5, in their order. At most 128. */
  user_properties?: UserProperty[] | null | undefined;
}

/**
 * The changes to a JSON object (RFC 7396). Objects are merged member by member, null removes a member, and any
 * other value replaces it.
 */
export type RetainedPatch = Record<string, unknown>;

/** `POST /v1/tenants/{tenant}/retained/purge` */
export interface RetainedPurge {
  /** The `next_cursor` of the call before, which had the same `filter` and `dry_run`. */
  cursor?: string | null | undefined;
  /** Only count the messages. */
  dry_run?: boolean | undefined;
  /** The topic filter, of at most 1,900 bytes. `#` does not match topics that begin with `$`. */
  filter: string;
}

/** What an API key may do. */
export type Role = "platform-admin" | "platform-viewer" | "tenant-admin" | "tenant-viewer" | "backend";

/** How an integration logs in to Kafka. */
export type SaslMechanism = "plain" | "scram_sha_256" | "scram_sha_512";

/** The second factor of the user who is calling. */
export interface SecondFactor {
  /** Whether a sign-in needs a code. */
  enabled: boolean;
  /** Recovery codes that were not used yet. */
  recovery_codes_left: number;
}

/** `POST /v1/me/second-factor/setup` */
export interface SecondFactorBegin {
  /** The user's password. It is not needed in the first ten minutes after a sign-in. */
  current_password?: string | null | undefined;
}

/** Shows that the caller has the second factor. */
export interface SecondFactorProof {
  /** The 6 digits from the authenticator app, or a recovery code. Each is accepted once. */
  second_factor_code: Secret;
}

/** Whether an organization requires a second factor. */
export interface SecondFactorRequirement {
  /** Whether its members need one. The platform may require it all the same. */
  required: boolean;
  /** The number in its `ETag`, which is that of the organization. */
  revision: number;
}

/** `PUT /v1/organizations/{organization}/second-factor` */
export interface SecondFactorRequirementPut {
  /** Whether its members need a second factor. */
  required: boolean;
}

/** Of whom the platform requires a second factor. */
export interface SecondFactorSettings {
  /** Whether a role in any organization needs one. */
  required_for_members: boolean;
  /** Whether a role of the platform needs one. */
  required_for_staff: boolean;
  /** The number in its `ETag`. */
  revision: number;
}

/** `PUT /v1/platform/second-factor` */
export interface SecondFactorSettingsPut {
  /** Whether a role in any organization needs one. Otherwise each organization decides. */
  required_for_members: boolean;
  /** Whether a role of the platform needs a second factor. */
  required_for_staff: boolean;
}

/** A key for an authenticator app. It is shown only here. */
export interface SecondFactorSetup {
  /** The key in Base32, for TOTP with SHA-1, 6 digits and 30 seconds. */
  secret: Secret;
  /** The same as `otpauth://totp/…`, which apps scan as a QR code. */
  uri: Secret;
}

/** A secret text. Its `Debug` shows nothing of it. */
export type Secret = string;

/** How long a generated secret is. */
export type SecretForm = "long" | "short";

/** Who issues the invoices that are not closed yet. */
export interface Seller {
  /** Its postal address. */
  address?: string | null | undefined;
  /** After a write: the number of the newest configuration change. */
  config_revision?: number | null | undefined;
  /** Its legal name. */
  name: string;
  /** A text below each invoice, such as how to pay. */
  note?: string | null | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** Such as a VAT number. */
  tax_id?: string | null | undefined;
}

/** `PUT /v1/platform/seller`. What is absent is removed. */
export interface SellerPut {
  /** Its postal address. */
  address?: PostalAddress | null | undefined;
  /** Its legal name. */
  name: DisplayName;
  /** A text below each invoice, such as how to pay. */
  note?: InvoiceNote | null | undefined;
  /** Such as a VAT number. */
  tax_id?: DisplayName | null | undefined;
}

/**
 * Which authentication methods can take over a session with the same username. Others get CONNACK 0x85 (MQTT 3:
 * 0x02).
 */
export type SessionHandover = "same_login" | "credentials_and_authorities" | "all_logins";

/** Values for some settings, by name. */
export interface SettingChoices {
  event_log?: "off" | "on" | undefined;
  integration_qos0?: "live" | "queue" | undefined;
  max_inflight?: "auto" | "1" | "5" | "10" | "20" | "100" | "1000" | undefined;
  maximum_qos?: "0" | "1" | "2" | undefined;
  over_rate?: "refuse" | "wait" | undefined;
  protocol_versions?: "all" | "only_3" | "from_3_1_1" | "only_5" | undefined;
  queue_overflow?: "wait" | "drop_oldest" | "drop_newest" | "refuse_publisher" | undefined;
  retain_available?: "yes" | "no" | undefined;
  session_handover?: "same_login" | "credentials_and_authorities" | "all_logins" | undefined;
  shared_subscription_strategy?: "random" | "round_robin" | "sticky" | undefined;
  shared_subscriptions_available?: "yes" | "no" | undefined;
  subscription_ids_available?: "yes" | "no" | undefined;
  wide_subscriptions?: "refuse" | "filter" | undefined;
  wildcard_subscriptions_available?: "yes" | "no" | undefined;
}

/** A policy that credentials share. */
export interface SharedPolicy {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /**
   * At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to
   * connect.
   */
  statements: PolicyStatement[];
}

/**
 * How messages are distributed within a shared subscription. Connected members are preferred. Ordered groups
 * (`$oshare`) are always sticky.
 */
export type SharedSubscriptionStrategy = "random" | "round_robin" | "sticky";

/** Whether new subscriptions can be shared. If not, they get SUBACK 0x9E (MQTT 3: 0x80). */
export type SharedSubscriptionsAvailable = "yes" | "no";

/** `POST /v1/login` */
export interface SignIn {
  /** The user's email address. */
  email: EmailAddress;
  /** The user's password. */
  password: Secret;
  /** If the user has a second factor: the 6 digits from the authenticator app, or a recovery code. */
  second_factor_code?: string | null | undefined;
}

/** What a page for signing in can offer. */
export interface SignInOptions {
  /** Whether mail is sent. Resetting a password and signing up without a provider need that. */
  mail: boolean;
  /** The first 50 providers that are bound to no organization, by name. */
  providers: OfferedProvider[];
  /**
   * The only origin from which people can sign in, such as `https://cloud.example.com`. If it is null, only API
   * keys work.
   */
  public_url?: string | null | undefined;
  /** Whether newcomers may sign up through these providers. */
  sign_up: boolean;
}

/** What an organization or the platform can require of a session. */
export type SignInRequirement = "identity_provider" | "second_factor";

/** `POST /v1/sign-up` */
export interface SignUp {
  /** Where the link is mailed to. */
  email: EmailAddress;
  /** The name of the new organization. Unless given, it is made from the address. */
  organization?: DisplayName | null | undefined;
}

/** Who may sign up, and what they get. */
export interface SignUpSettings {
  /** In the response to a write: the newest configuration revision. Nodes are not told of sign-up. */
  config_revision?: number | null | undefined;
  /** Whether sign-up is open. */
  enabled: boolean;
  /** The domains that email addresses may have. If there is none, every domain is allowed. */
  mail_domains: string[];
  /** The other plans that it may choose, or change to. */
  other_plans?: string[] | undefined;
  /** The first plan that a new organization may choose for its tenants. */
  plan: string;
  /** The number in its `ETag`. */
  revision: number;
  /** The most sign-ups in 24 hours. */
  sign_ups_per_day: number;
}

/** `PUT /v1/platform/sign-up`. A field that is absent or null keeps what it had. */
export interface SignUpSettingsPut {
  /** Whether sign-up is open. That needs `--public-url`, and mail or a provider that is bound to no organization. */
  enabled: boolean;
  /** The domains that email addresses may have, without their subdomains. If there is none, every domain is allowed. */
  mail_domains?: MailDomain[] | null | undefined;
  /** The other plans that it may choose, or change to. Organizations that exist keep their own list. */
  other_plans?: PlanName[] | null | undefined;
  /** The first plan that a new organization may choose for its tenants; `free` at first. */
  plan?: PlanName | null | undefined;
  /** The most sign-ups in 24 hours; 100 at first. One by mail counts when its mail is sent. */
  sign_ups_per_day?: number | null | undefined;
}

/** How the members of an organization sign in. */
export interface SingleSignOn {
  /** In the response to a write: the newest configuration revision. Nodes are not told of this. */
  config_revision?: number | null | undefined;
  /** The first 50 providers that are bound to the organization, by name. */
  providers: OfferedProvider[];
  /**
   * Whether a session has rights in the organization only if it came through one of `providers`. It has no effect
   * while there is none.
   */
  required: boolean;
  /** The number in its `ETag`. */
  revision: number;
}

/** `PUT /v1/organizations/{organization}/single-sign-on` */
export interface SingleSignOnPut {
  /** Whether a session has rights in the organization only if it came through its identity provider. */
  required: boolean;
}

/** A DNS label that is not reserved: a-z, 0-9 and -, a letter first, no - last. */
export type Slug = string;

/** What happens when a spend limit is reached. With either, owners are notified at 50, 80 and 100 percent. */
export type SpendAction = "notify" | "stop";

/** A bound on the charges for usage in each month. Base prices do not count. */
export interface SpendLimit {
  /** What happens when it is reached. */
  action: SpendAction;
  /** In millionths. 0 allows only what the plan includes. */
  amount: number;
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /**
   * With `stop`, the most that this month is charged for usage. It is above `amount` if more was spent when the
   * limit was set. What a downgrade charges back for included units comes on top.
   */
  cap?: number | null | undefined;
  /** After a write: the number of the newest configuration change. */
  config_revision?: number | null | undefined;
  /** A code of ISO 4217; null while no plan has had prices. */
  currency?: string | null | undefined;
  /** The running month, such as `2027-01`. */
  month: string;
  /** Whether `spent` has reached `amount`. */
  reached: boolean;
  /** The number in its `ETag`. Usage does not change it. */
  revision: number;
  /** The charges for usage in that month at the last check, in millionths, before this limit caps them. */
  spent: number;
}

/** `PUT …/spend-limit` */
export interface SpendLimitPut {
  /** What happens when it is reached. */
  action: SpendAction;
  /** Charges for usage in a month, in millionths. 0 allows only what the plan includes. */
  amount: number;
}

/** A stored message with a part of its payload. */
export interface StoredMessage {
  /** The Content Type of MQTT 5. */
  content_type?: string | undefined;
  /** The Correlation Data of MQTT 5, if it is text. */
  correlation_data?: string | undefined;
  /** Otherwise the Correlation Data in Base64. */
  correlation_data_base64?: string | undefined;
  /** When it expires; null if it never does. */
  expires_at?: string | null | undefined;
  /** The byte at which the rest of the payload begins; null if the payload ends here. */
  next_offset?: number | null | undefined;
  /** The part of the payload, if it is text: UTF-8 without control characters other than tabs and line breaks. */
  payload?: string | undefined;
  /** Otherwise that part in Base64. */
  payload_base64?: string | undefined;
  /** Whether its publisher has marked the payload as UTF-8: the Payload Format Indicator of MQTT 5. */
  payload_is_utf8?: boolean | undefined;
  /** Whether the properties of MQTT 5 are left out here, because they have more than 32 KiB. */
  properties_omitted?: boolean | undefined;
  /** Its QoS. In a queue: the QoS with which it is delivered. */
  qos: number;
  /** The Response Topic of MQTT 5. */
  response_topic?: string | undefined;
  /** The length of the whole payload, in bytes. */
  size: number;
  /** When it was stored. */
  stored_at: string;
  /** Its topic. */
  topic: string;
  /** The User Properties of MQTT 5, in their order. */
  user_properties?: UserProperty[] | undefined;
  /**
   * An opaque text. If it differs between two parts of a payload, the message was replaced meanwhile. The `ETag` of
   * a retained message is `"r<version>"`.
   */
  version: string;
}

/** Whether new subscriptions can have an identifier. If not, they get SUBACK 0xA1. */
export type SubscriptionIdsAvailable = "yes" | "no";

/** How a client is subscribed. */
export interface SubscriptionPut {
  /** The highest QoS with which messages are sent to it: 0, 1 or 2. */
  qos: number;
}

/** Why a tenant is suspended. More causes may come in v1. */
export type SuspensionCause = "operator" | "organization_suspended" | "owner" | "spend_limit" | "organization_spend_limit" | "credit_limit" | "unknown";

/** `PUT /v1/platform/organizations/{organization}/tax-note` */
export interface TaxNotePut {
  /** What the organization's invoices say about tax; null removes it. */
  tax_note: InvoiceNote | null;
}

/** What each tenant with this template gets a copy of. */
export interface Template {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** Whether a copy takes over what a tenant has under the same name. */
  adopt: boolean;
  /** Upper bounds on the quotas of each tenant, by name of the quota. */
  caps: Record<string, number>;
  /** Its event webhooks, by name. Each has its `secret` only when that is new. */
  event_webhooks: Record<string, EventWebhook>;
  /** Its integrations, by name. Each has its `signing_secret` only when that is new. */
  integrations: Record<string, Integration>;
  /** Its shared policies, by name. */
  policies: Record<string, SharedPolicy>;
  /** Settings that its tenants have and cannot change, by name. */
  settings: Record<string, string>;
  /** Its token issuers, by name. Their `audience` is `tessera:{tenant}`; a copy has the slug of its tenant there. */
  token_issuers: Record<string, TokenIssuer>;
}

/** A tenant that could not take the last change of its template. */
export interface TemplateFailure {
  /** Since when it fails. */
  failed_at: string;
  /** What is in the way, and what to do. For people. */
  reason: string;
  /** When it is tried again. */
  retry_at: string;
  /** The slug of the tenant. */
  tenant: string;
  /** Its id. */
  tenant_id: string;
}

/** `PUT /v1/organizations/{organization}/templates/{template}` */
export interface TemplatePut {
  /**
   * Whether a copy takes over what a tenant has under the same name, with its backlog. Otherwise that tenant fails,
   * unless it has a policy, token issuer or event webhook that equals the copy.
   */
  adopt?: boolean | undefined;
  /** Upper bounds on the quotas of each tenant, by name of the quota. */
  caps?: Caps | undefined;
  /** At most 8 event webhooks, by name. All copies sign with the same secret. An event's `source` names its tenant. */
  event_webhooks?: Record<string, EventWebhookPut> | undefined;
  /**
   * At most 8 integrations, by name, each with one consumer and no MQTT target. If `paused` is given, each change
   * of the template pauses or resumes all copies.
   */
  integrations?: Record<string, IntegrationPut> | undefined;
  /** At most 32 shared policies, by name. */
  policies?: Record<string, PolicyPut> | undefined;
  /** Settings that its tenants have and cannot change, by name. One that is removed keeps its value in each tenant. */
  settings?: SettingChoices | undefined;
  /**
   * At most 8 token issuers, by name. Each copy gets the audience `tessera:` and the slug of its tenant, so a token
   * opens only the tenant that its `aud` names. Leave out `audience` and `any_audience`. `policy_name` names one of
   * `policies`. An issuer keeps the fields that it leaves out. If there are `policies`, a new one needs a policy or
   * `everything`.
   */
  token_issuers?: Record<string, TokenIssuerPut> | undefined;
}

/** How far the last change of a template has reached its tenants. */
export interface TemplateStatus {
  /** How many tenants have it. */
  applied: number;
  /** How many tenants could not take it. They are unchanged, and are tried again. */
  failed: number;
  /** The first 20 of those, by slug. `…/failures` lists all. */
  failures: TemplateFailure[];
  /** How many tenants have not had their turn yet. */
  pending: number;
  /** The revision of the template that the counts are about. */
  revision: number;
}

/** A tenant. */
export interface Tenant {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** While it is true, a request to delete the tenant is refused. */
  deletion_protection?: boolean | undefined;
  /** In a list with `?health=true`, for callers with the scope `quotas:read`. */
  health?: TenantHealth | undefined;
  /** `ten_…` */
  id: string;
  /** Labels that the caller chose, by name. */
  labels: Record<string, string>;
  /** The names of the settings that it has from its template, and that can be changed only there. */
  managed_settings?: string[] | undefined;
  /** The organization that owns it. */
  organization?: string | null | undefined;
  /** The plan that grants its quotas. */
  plan: string;
  /** The number in its `ETag`. */
  revision: number;
  /** How it behaves. */
  settings?: TenantSettings | undefined;
  /** Its name in paths and in MQTT user names, unique in the installation. */
  slug: string;
  /** Whether its connections, sessions and retained messages are spread over all nodes. */
  spread?: boolean | undefined;
  /** Whether it serves devices. */
  status: TenantStatus;
  /** Whether its own organization has suspended it, whatever else has. */
  suspended_by_owner?: boolean | undefined;
  /**
   * Why it is suspended; absent while it is active. If there are several causes, this is the first that its type
   * lists.
   */
  suspended_for?: SuspensionCause | null | undefined;
  /** The name of its template, if it has one. */
  template?: string | undefined;
  /** When it was last changed. */
  updated_at: string;
}

/** The caps of a tenant. The lowest of its quota, its template's cap and its own cap applies. */
export interface TenantCaps {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** Its own, by name of the quota. */
  caps: Record<string, number>;
  /** The number of the configuration change that nodes get for them. */
  config_revision: number;
  /** The number in the `ETag`, which is that of its quotas. */
  revision: number;
  /** Those of its template, by name of the quota. */
  template_caps: Record<string, number>;
}

/** `POST /v1/tenants` */
export interface TenantCreate {
  /** Refuses requests to delete the tenant until it is set to false again. */
  deletion_protection?: boolean | undefined;
  /** At most 32; a key is 1 to 63 of `a-z 0-9 . _ -`, a letter first; a value has at most 256 characters. */
  labels?: Labels | null | undefined;
  /**
   * The id or slug of the organization that owns it. A caller with only one organization may leave it out. If the
   * platform does, the tenant has none.
   */
  organization?: OrganizationName | null | undefined;
  /** The slug of a plan. */
  plan: PlanName;
  /** Settings to choose, by name; the others follow their defaults. They must not contradict its template. */
  settings?: SettingChoices | undefined;
  /** A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last. */
  slug: Slug;
  /**
   * Spreads its connections, sessions and retained messages over all nodes. Only the platform may set it, and it
   * cannot be undone.
   */
  spread?: boolean | undefined;
  /** The name of a template of its organization. The tenant has its copies from the start. */
  template?: string | null | undefined;
}

/** `PUT /v1/tenants/{slug}`: creates the tenant, or returns the one that has the slug, unchanged. */
export interface TenantEnsure {
  /** Refuses requests to delete the tenant until it is set to false again. */
  deletion_protection?: boolean | undefined;
  /** As in `POST /v1/tenants`. */
  labels?: Labels | null | undefined;
  /**
   * The id or slug of the organization that owns it. A caller with only one organization may leave it out. If the
   * platform does, the tenant has none.
   */
  organization?: OrganizationName | null | undefined;
  /** The slug of a plan. */
  plan: PlanName;
  /** Settings to choose, by name; the others follow their defaults. They must not contradict its template. */
  settings?: SettingChoices | undefined;
  /**
   * Spreads its connections, sessions and retained messages over all nodes. Only the platform may set it, and it
   * cannot be undone.
   */
  spread?: boolean | undefined;
  /** The name of a template of its organization. The tenant has its copies from the start. */
  template?: string | null | undefined;
}

/** Whether a tenant is in trouble, according to the last reports of nodes and integration workers. */
export interface TenantHealth {
  /** How many of them are known to deliver. */
  active_integrations: number;
  /** Its connections, up to a minute ago. Null while no node reports. */
  connections?: number | null | undefined;
  /** The tenant's id. */
  id: string;
  /** How many integrations it has. */
  integrations: number;
  /** Its problems, the worst first. Empty if it is healthy. */
  problems: HealthProblem[];
  /** Its slug. */
  slug: string;
  /** What its problems amount to. */
  state: HealthState;
}

/** One tenant's load on one node. The figures are 0 if the node does not answer. */
export interface TenantNode {
  /** Where other nodes reach it. */
  address: string;
  /** The tenant's devices that it serves. */
  connections: number;
  /** Messages to these devices in the last second. */
  delivered_per_second: number;
  /** Whether it has answered. */
  is_reachable: boolean;
  /** The id of the node: a number of 64 bits, as text. */
  node: string;
  /** Bytes of the tenant's queued messages in its replicas, as the limit `session_bytes` counts them. */
  queued_bytes: number;
  /** Messages from these devices in the last second. */
  received_per_second: number;
  /** Bytes of the tenant's retained messages in its replicas. */
  retained_bytes: number;
  /** Whether it takes new connections of the tenant. */
  serves_devices: boolean;
  /** Its zone, if it has one. */
  zone?: string | null | undefined;
}

/** `PUT /v1/platform/tenants/{tenant}/organization` */
export interface TenantOrganizationPut {
  /** The id or slug of the organization that is to own the tenant; null for none. */
  organization: OrganizationName | null;
}

/** `PATCH /v1/tenants/{tenant}`, a merge patch: what is absent stays. */
export interface TenantPatch {
  /** Whether requests to delete the tenant are refused. Needs the scope `tenants:delete`, as deleting does. */
  deletion_protection?: boolean | undefined;
  /** Labels to set; a label that is null is removed. Null in place of them all removes all. */
  labels?: LabelsPatch | null | undefined;
  /** The slug of another plan. Needs the scope `plans:assign`. */
  plan?: PlanName | undefined;
  /** Settings to change, by name; one that is null goes back to its default. */
  settings?: TenantSettingsPatch | undefined;
  /**
   * The name of a template of its organization, or null to leave the one that it has. A key of the tenant cannot
   * set it.
   */
  template?: string | null | undefined;
}

/** Where a tenant is in its cluster. */
export interface TenantPlacement {
  /** The nodes that serve its devices, or have a replica of one of its ranges. */
  nodes: TenantNode[];
  /**
   * The ranges that have its routes, sessions and retained messages. Other tenants share them, unless it has had a
   * dedicated node.
   */
  ranges: ClusterRange[];
}

/** How a tenant behaves, as its owner wants it. */
export interface TenantSettings {
  /** Records when clients connect and disconnect, and when each was last seen. */
  event_log?: EventLog | undefined;
  /**
   * Whether messages of QoS 0 wait in the backlog of an integration. With `live`, they are dropped and counted
   * while the integration is paused, restarts or cannot keep up.
   */
  integration_qos0?: IntegrationQos0 | undefined;
  /**
   * How many QoS 1 and 2 messages a client is sent before it must acknowledge one. With `auto`, only their size and
   * the client's Receive Maximum apply. Choose a number for constrained MQTT 3 devices.
   */
  max_inflight?: MaxInflight | undefined;
  /**
   * The highest QoS for publishing and subscribing. A message with a higher QoS ends the connection with 0x9B (MQTT
   * 3: it is acknowledged and dropped).
   */
  maximum_qos?: MaximumQos | undefined;
  /**
   * Whether clients are slowed down or refused above a rate limit, and while the broker is busy or out of disk
   * space.
   */
  over_rate?: OverRate | undefined;
  /** The MQTT versions that clients can use. Others get CONNACK 0x84 (MQTT 3: 0x01). */
  protocol_versions?: ProtocolVersions | undefined;
  /** What happens when the tenant's storage, or one queue, is full. It also holds for the backlogs of integrations. */
  queue_overflow?: QueueOverflow | undefined;
  /**
   * Whether clients can publish retained messages. If not, doing so ends the connection with 0x9A (MQTT 3: it is
   * acknowledged and dropped).
   */
  retain_available?: RetainAvailable | undefined;
  /**
   * Which authentication methods can take over a session with the same username. Others get CONNACK 0x85 (MQTT 3:
   * 0x02).
   */
  session_handover?: SessionHandover | undefined;
  /**
   * How messages are distributed within a shared subscription. Connected members are preferred. Ordered groups
   * (`$oshare`) are always sticky.
   */
  shared_subscription_strategy?: SharedSubscriptionStrategy | undefined;
  /** Whether new subscriptions can be shared. If not, they get SUBACK 0x9E (MQTT 3: 0x80). */
  shared_subscriptions_available?: SharedSubscriptionsAvailable | undefined;
  /** Whether new subscriptions can have an identifier. If not, they get SUBACK 0xA1. */
  subscription_ids_available?: SubscriptionIdsAvailable | undefined;
  /**
   * What happens when a policy allows only some of a subscription's topics. Such a shared subscription is always
   * refused.
   */
  wide_subscriptions?: WideSubscriptions | undefined;
  /** Whether new subscriptions can use wildcards. If not, they get SUBACK 0xA2 (MQTT 3: 0x80). */
  wildcard_subscriptions_available?: WildcardSubscriptionsAvailable | undefined;
}

/** Settings to change, by name. One that is null goes back to its default. */
export interface TenantSettingsPatch {
  event_log?: "off" | "on" | null | undefined;
  integration_qos0?: "live" | "queue" | null | undefined;
  max_inflight?: "auto" | "1" | "5" | "10" | "20" | "100" | "1000" | null | undefined;
  maximum_qos?: "0" | "1" | "2" | null | undefined;
  over_rate?: "refuse" | "wait" | null | undefined;
  protocol_versions?: "all" | "only_3" | "from_3_1_1" | "only_5" | null | undefined;
  queue_overflow?: "wait" | "drop_oldest" | "drop_newest" | "refuse_publisher" | null | undefined;
  retain_available?: "yes" | "no" | null | undefined;
  session_handover?: "same_login" | "credentials_and_authorities" | "all_logins" | null | undefined;
  shared_subscription_strategy?: "random" | "round_robin" | "sticky" | null | undefined;
  shared_subscriptions_available?: "yes" | "no" | null | undefined;
  subscription_ids_available?: "yes" | "no" | null | undefined;
  wide_subscriptions?: "refuse" | "filter" | null | undefined;
  wildcard_subscriptions_available?: "yes" | "no" | null | undefined;
}

/** Whether a tenant serves devices. */
export type TenantStatus = "active" | "suspended";

/** A token with which a browser or app connects. It is stored nowhere. */
export interface Token {
  /** How many nodes have that issuer, and so accept the token. */
  applied?: Applied | null | undefined;
  /** When it expires. Clocks differ, so nodes accept it for 30 seconds longer. Then its connections end. */
  expires_at: string;
  /** What the client sends as MQTT user name: `<tenant slug>.<username>`. */
  mqtt_username: string;
  /** What the client sends as MQTT password: a JWT. */
  token: Secret;
  /**
   * The name of the token issuer that has signed it. Deleting that issuer ends all its tokens, and keeps its
   * policy.
   */
  token_issuer: string;
  /** Who its holder is. */
  username: string;
}

/** How a token is signed (RFC 7518, 3.1). */
export type TokenAlgorithm = "HS256" | "HS384" | "HS512" | "RS256" | "RS384" | "RS512" | "PS256" | "PS384" | "PS512" | "ES256" | "ES384" | "EdDSA";

/**
 * Who issues tokens (JWT) for devices. The token is the MQTT password. It holds until 30 seconds after its `exp`.
 *
 * A claim is named as it stands in the token. A nested one has a path, such as `firebase.tenant`, or a JSON
 * pointer. A list of one value counts as that value.
 */
export interface TokenIssuer {
  /** After a write with `?wait=applied`. */
  applied?: Applied | null | undefined;
  /** The number of the configuration change that nodes get for it. */
  config_revision: number;
  /** When it was created. */
  created_at: string;
  /** `obj_…` */
  id: string;
  /**
   * The name of the template that it is a copy from. Then it can be changed only there, and a key of the tenant
   * sees neither its address, its keys, nor what its receiver responds.
   */
  managed_by?: string | undefined;
  /** Its name, unique among the tenant's objects of its type. */
  name: string;
  /**
   * After a write: another organization has registered this authority or issuer earlier, and comes first at an
   * address that names no tenant. So its devices must connect to their tenant's server name, or send `TENANT.NAME`
   * as their user name.
   */
  needs_server_name?: boolean | undefined;
  /** The number in its `ETag`. */
  revision: number;
  /** When it was last changed. */
  updated_at: string;
  /** The algorithms that may be used. An empty list says the same as none. Default: RS256 and ES256. */
  algorithms?: TokenAlgorithm[] | undefined;
  /**
   * In place of `audience`: whether a token may be made for any application. If not, its `aud` must be absent, or
   * name the tenant. Default: false. An issuer that has a warning about its audience keeps its behaviour until one
   * of the two is given.
   */
  any_audience?: boolean | null | undefined;
  /**
   * What the claim `aud` must be or contain. With `tessera:` and the tenant's slug in that claim, a token names its
   * tenant, whoever else registers the same issuer. An empty text removes it.
   */
  audience?: string | null | undefined;
  /** The claim that has the audience, such as `client_id`. Default: `aud`. An empty text removes it. */
  audience_claim?: string | null | undefined;
  /** The claim that the client identifier must be equal to. An empty text removes it. */
  client_id_claim?: string | null | undefined;
  /** What the claim `iss` must be. If this is empty, its tokens have none, and their devices must name their tenant. */
  issuer: string;
  /**
   * The keys that sign tokens: a JSON Web Key Set (RFC 7517). A shared key that comes without `k` keeps the value
   * that the issuer has under its `kid`.
   */
  keys?: JsonWebKeySet | null | undefined;
  /** Where that key set is, in place of `keys`: `https://…`. Nodes read it again from time to time. */
  keys_url?: string | null | undefined;
  /**
   * What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy, a
   * new one needs `policy`, `policy_name` or `everything`.
   */
  policy?: Policy | null | undefined;
  /**
   * The claim with the statements of a policy. The device may do what both policies allow. An empty text removes
   * it.
   */
  policy_claim?: string | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /**
   * The claim that must be the tenant's slug. With it, the issuer of a template may have any `audience`. An empty
   * text removes it.
   */
  tenant_claim?: string | null | undefined;
  /** The claim that is the device's user name. Default: `sub`. */
  username_claim?: TokenText | undefined;
  /** The claims that its policy can use as `{claim.NAME}`. */
  variable_claims?: VariableClaim[] | undefined;
  /** What is unsafe about it, and what to do. For people. */
  warnings?: string[] | undefined;
}

/**
 * `PUT /v1/tenants/{tenant}/token-issuers/{token_issuer}`
 *
 * A field that is absent or null keeps what it had. Its default is only for a new one.
 */
export interface TokenIssuerPut {
  /** The algorithms that may be used. An empty list says the same as none. Default: RS256 and ES256. */
  algorithms?: TokenAlgorithm[] | undefined;
  /**
   * In place of `audience`: whether a token may be made for any application. If not, its `aud` must be absent, or
   * name the tenant. Default: false. An issuer that has a warning about its audience keeps its behaviour until one
   * of the two is given.
   */
  any_audience?: boolean | null | undefined;
  /**
   * What the claim `aud` must be or contain. With `tessera:` and the tenant's slug in that claim, a token names its
   * tenant, whoever else registers the same issuer. An empty text removes it.
   */
  audience?: string | null | undefined;
  /** The claim that has the audience, such as `client_id`. Default: `aud`. An empty text removes it. */
  audience_claim?: string | null | undefined;
  /** The claim that the client identifier must be equal to. An empty text removes it. */
  client_id_claim?: string | null | undefined;
  /** In place of `policy`: its devices may do everything in their tenant. */
  everything?: boolean | undefined;
  /** What the claim `iss` must be. If this is empty, its tokens have none, and their devices must name their tenant. */
  issuer: string;
  /**
   * The keys that sign tokens: a JSON Web Key Set (RFC 7517). A shared key that comes without `k` keeps the value
   * that the issuer has under its `kid`.
   */
  keys?: JsonWebKeySet | null | undefined;
  /** Where that key set is, in place of `keys`: `https://…`. Nodes read it again from time to time. */
  keys_url?: string | null | undefined;
  /**
   * What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy, a
   * new one needs `policy`, `policy_name` or `everything`.
   */
  policy?: Policy | null | undefined;
  /**
   * The claim with the statements of a policy. The device may do what both policies allow. An empty text removes
   * it.
   */
  policy_claim?: string | null | undefined;
  /** The name of a shared policy, in place of `policy`. */
  policy_name?: string | null | undefined;
  /**
   * The claim that must be the tenant's slug. With it, the issuer of a template may have any `audience`. An empty
   * text removes it.
   */
  tenant_claim?: string | null | undefined;
  /** The claim that is the device's user name. Default: `sub`. */
  username_claim?: TokenText | undefined;
  /**
   * At most 8 claims that its policy can use as `{claim.NAME}`, each as `NAME` or `NAME=CLAIM`. Their values are
   * strings or whole numbers. If the policy uses a claim that is added here or removed, connected devices have to
   * connect again.
   */
  variable_claims?: VariableClaim[] | null | undefined;
}

/** What a token must hold, or the name of a claim in it. */
export type TokenText = string;

/** A topic filter. A level may be `{username}`, `{client_id}`, `{label.NAME}` or `{claim.NAME}`. */
export type TopicFilter = string;

/** One thing that a trace shows. Fields that do not apply are absent. */
export interface TraceRecord {
  /** When, by the clock of its node. */
  at: string;
  /** The client. */
  client_id?: string | null | undefined;
  /** With `skipped`: how many records are missing at most, if that is known. */
  count?: number | null | undefined;
  /** What else there is to say, for people. It may be empty. */
  detail: string;
  /**
   * `started` (always the first), `received` (a packet from the client), `sent` (one to it), `refused` (a login or
   * a message), `dropped` (a message), `closed` (a connection) or `skipped` (records are missing). More may be
   * added.
   */
  kind: string;
  /** The node: a number of 64 bits, as text. */
  node?: string | null | undefined;
  /** The type of the packet, such as `PUBLISH`. */
  packet?: string | null | undefined;
  /** Its packet identifier. */
  packet_id?: number | null | undefined;
  /** The first 256 bytes of its payload, if they are UTF-8. */
  payload?: string | null | undefined;
  /** The same in Base64, if they are not. */
  payload_base64?: string | null | undefined;
  /** The length of the whole payload. */
  payload_bytes?: number | null | undefined;
  /** The QoS of the message. */
  qos?: number | null | undefined;
  /** Why, for programs: the name of a reason code, or of the cause of a refusal, drop or close. */
  reason?: string | null | undefined;
  /** Its retain flag. */
  retain?: boolean | null | undefined;
  /** The topic of the message. One of more than 1,024 bytes is cut, and ends with `…`. */
  topic?: string | null | undefined;
}

/**
 * The messages that a deletion of the tenant would discard: those in the queues of devices and of shared
 * subscriptions, and the backlogs and dead letters of integrations. Retained messages do not count.
 */
export interface UndeliveredMessages {
  /** Their stored size. */
  bytes: number;
  /** How many. A message in two queues counts twice. */
  messages: number;
}

/**
 * A tenant that nodes have data of and that the control plane does not know: its database was restored. Its
 * devices are refused, and its data stays until the tenant is deleted or adopted.
 */
export interface UnknownTenant {
  /** `ten_…`, as it was. */
  id: string;
  /** What each node has of it. */
  nodes: NodeData[];
}

/** What an unknown tenant becomes when it is adopted: a tenant with the id and the data that it had. */
export interface UnknownTenantAdopt {
  /** The slug of its plan. */
  plan: PlanName;
  /** Its slug from now on. A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first. */
  slug: Slug;
}

/** Why a session lacks a role that its user has. */
export interface UnmetRequirement {
  /** How to meet it, for people. */
  detail: string;
  /** The name of that organization. */
  name?: string | null | undefined;
  /** The organization in which the session has no rights; null if it lacks the role of the platform. */
  organization?: string | null | undefined;
  /** For `identity_provider`: what `POST /v1/login/oidc` takes as `provider`. */
  provider?: string | null | undefined;
  /** What is required. */
  requirement: SignInRequirement;
  /** The slug of that organization. */
  slug?: string | null | undefined;
}

/** What was used in some time: one point of a time series, or with `by=tenant` the sum of one tenant. */
export interface Usage {
  /** Bytes of MQTT that were read from clients after their CONNECT, without TLS and WebSocket. */
  bytes_in: number;
  /** Bytes of MQTT that were written to clients. */
  bytes_out: number;
  /** The durations of all connections together. */
  connection_seconds: number;
  /** The most connections at one moment. For several tenants: the sum of their peaks. */
  connections_peak: number;
  /** The first moment after it. */
  end: string;
  /** Messages that were dropped, or refused by a policy. */
  messages_dropped: number;
  /** Messages that clients published, and that their rates and policies allowed. */
  messages_in: number;
  /** Messages that were written to clients. */
  messages_out: number;
  /** The first moment of that time. */
  start: string;
  /**
   * The most bytes of queued and retained messages at one moment. For several tenants: the sum of their peaks of
   * that day.
   */
  stored_bytes_peak: number;
  /** With `by=tenant`: the id of the tenant. It may have been deleted since. */
  tenant?: string | null | undefined;
  /** With `by=tenant`: its slug. */
  tenant_slug?: string | null | undefined;
}

/** A user. */
export interface User {
  /** A blocked user cannot sign in. */
  blocked: boolean;
  /** When the account was created. */
  created_at: string;
  /** The email address with which the user signs in. */
  email: string;
  /** Whether the user has shown that mail to this address reaches them. If not, anybody may have chosen it. */
  email_verified: boolean;
  /** Whether the user can sign in with a password. */
  has_password: boolean;
  /** Whether the user has a second factor. */
  has_second_factor?: boolean | undefined;
  /** `usr_…` */
  id: string;
  /** The name that others see. */
  name: string;
  /** The user's role in the whole installation; null for a customer. */
  platform_role?: PlatformRole | null | undefined;
  /** The number in its `ETag`. */
  revision: number;
}

/** The password of a user, without invisible characters. */
export type UserPassword = string;

/** `PATCH /v1/platform/users/{user}` */
export interface UserPatch {
  /** True ends the user's sessions and links, and refuses further sign-ins. */
  blocked?: boolean | undefined;
  /** The new role; null takes the role away. */
  platform_role?: PlatformRole | null | undefined;
}

/** A User Property of MQTT 5. */
export interface UserProperty {
  /** Its name, which others may have too. */
  name: string;
  /** Its value. */
  value: string;
}

/** One sign-in of a user that has not ended. */
export interface UserSession {
  /** The network address from which the user signed in. */
  address: string;
  /** When the user signed in. */
  created_at: string;
  /** Whether this request was made with it. */
  current: boolean;
  /** When it ends unless it is used again. */
  expires_at: string;
  /** `ses_…` */
  id: string;
  /** When it was last used, to the minute. */
  last_used_at: string;
  /** What the browser or program called itself then. */
  user_agent: string;
}

/** A username without invisible characters, which does not look like an id nor like a step in a path. */
export type Username = string;

/** A claim that a policy can use as `{claim.NAME}`: `NAME`, or `NAME=CLAIM`. */
export type VariableClaim = string;

/** `POST /v1/tenants/{tenant}/certificate-authorities/verification-code` */
export interface VerificationCode {
  /** The common name of the certificate that shows who the authority belongs to. */
  code: string;
  /** Until when it is accepted. */
  expires_at: string;
}

/** One request to a webhook. */
export interface WebhookAttempt {
  /** Whether the status of the response was 200 to 299. */
  accepted: boolean;
  /** How long it took, in milliseconds. */
  duration_ms?: number | undefined;
  /** Why it has failed; null if it was accepted. */
  error?: string | null | undefined;
  /** How many events it had. */
  events: number;
  /** What was sent. Missing without the scope `events:read`, or if the node no longer has it. */
  request?: WebhookAttemptRequest | undefined;
  /**
   * What the receiver responded. It also needs the scope `tenants:write`. Missing if there was no response, or if
   * it was longer than 256 KiB or came from a private network.
   */
  response?: WebhookAttemptResponse | undefined;
  /** The status of the response; null if there was none. */
  status?: number | null | undefined;
  /** When it was sent. */
  time: string;
}

/** The `POST` request that was sent to a webhook. */
export interface WebhookAttemptRequest {
  /** The first 4 KiB of its body. */
  body: string;
  /** Its headers, by name. The signature and the values of custom headers are `[redacted]`. */
  headers: Record<string, string>;
  /** Whether the body was longer. */
  truncated: boolean;
}

/** The response of a webhook's receiver. */
export interface WebhookAttemptResponse {
  /** The first 1 KiB of its body, as text. Secrets of the webhook that it repeats are `[redacted]`. */
  body: string;
  /** Whether the body was longer. */
  truncated: boolean;
}

/**
 * The body of a request to an event webhook. `batch` is a list of events, as
 * `application/cloudevents-batch+json`. `single` is one event, as `application/json`.
 */
export type WebhookFormat = "batch" | "single";

/** `GET /v1/whoami` */
export interface Whoami {
  /** The API key of this request. */
  api_key: string;
  /** From then on it is refused; null if it does not expire. */
  expires_at?: string | null | undefined;
  /** Its name for people. */
  name: string;
  /** The organization that it belongs to; null for a key of a tenant or of the platform. */
  organization?: WhoamiOrganization | null | undefined;
  /** Its role. */
  role: Role;
  /** What it may do: `credentials:write`, … */
  scopes: string[];
  /** The tenant that it belongs to; null for a key of an organization or of the platform. */
  tenant?: WhoamiTenant | null | undefined;
}

/** The organization of an organization's key. */
export interface WhoamiOrganization {
  /** `org_…` */
  id: string;
  /** Its slug. */
  slug: string;
}

/** The tenant of a tenant's key. */
export interface WhoamiTenant {
  /** `ten_…` */
  id: string;
  /** Its slug. */
  slug: string;
}

/**
 * What happens when a policy allows only some of a subscription's topics. Such a shared subscription is always
 * refused.
 */
export type WideSubscriptions = "refuse" | "filter";

/** Whether new subscriptions can use wildcards. If not, they get SUBACK 0xA2 (MQTT 3: 0x80). */
export type WildcardSubscriptionsAvailable = "yes" | "no";

/** The answer 202 to a DELETE that some live node had not applied after five seconds. */
export interface WriteAccepted {
  /** How many nodes have it by now. */
  applied: Applied;
  /** The number of the pushed change. It is committed, and every node will get it. */
  config_revision: number;
}
