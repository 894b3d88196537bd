# Written by tenant-sdk/generate. Do not edit.
"""The JSON values of the API. At run time they are plain dictionaries, which may have members that are not listed here."""

from datetime import datetime
from typing import Any, Literal, NotRequired, TypedDict


class Page[Item](TypedDict):
    """One page of a list."""

    data: list[Item]
    """The items. A page may be empty and still have a cursor."""
    next_cursor: NotRequired[str | None]
    """Where the next page begins. `None` on the last page."""


class AcceptedCertificate(TypedDict):
    """A client certificate that is accepted."""

    created_at: str
    """When it was added."""
    fingerprint: str
    """SHA-256 of it: 64 hexadecimal digits."""


PolicyAction = Literal["publish", "publish_retained", "will", "subscribe", "subscribe_shared", "connect"]
"""What a device does."""


class AffectedConnection(TypedDict):
    """A connection that a policy would affect."""

    action: PolicyAction
    """What the policy would not allow."""
    client_id: str
    """Its client identifier."""
    effect: str
    """`disconnected`, `refused` or `filtered`. More may be added."""
    topic: NotRequired[str | None]
    """The topic or topic filter of that action; null for `connect`."""
    username: str
    """Its user name."""


Role = Literal["platform-admin", "platform-viewer", "tenant-admin", "tenant-viewer", "backend"]
"""What an API key may do."""


class ApiKey(TypedDict):
    """An API key without its secret."""

    config_revision: NotRequired[int | None]
    """In the answer to a write: the newest configuration revision. Nodes are not told of API keys, so there is
    nothing to wait for.
    """
    created_at: str
    """When it was created."""
    created_by: NotRequired[str | None]
    """The id of the API key or user that created it; null if that is not known."""
    expires_at: NotRequired[str | None]
    """From then on it is refused; null if it does not expire."""
    id: str
    """`key_…`"""
    key_id: str
    """The public part of its text: `tsk_<key id>_…`."""
    last_used_at: NotRequired[str | None]
    """When it was last used, up to a minute too early; null if it never was."""
    name: str
    """Its name for people."""
    organization: NotRequired[str | None]
    """The organization that it belongs to; null for a key of a tenant or of the platform."""
    revision: int
    """Its number: the `ETag`."""
    role: Role
    """What it may do."""
    scopes: NotRequired[list[str] | None]
    """Its only scopes; null if it has all of its role."""
    tenant: NotRequired[str | None]
    """The tenant that it belongs to; null for a key of an organization or of the platform."""


DisplayName = str
"""A display name, without invisible characters."""


class ApiKeyCreate(TypedDict):
    """A new API key. It can neither have a scope that its creator lacks, nor outlive the key that creates it."""

    expires_at: NotRequired[datetime | str | None]
    """A time in the future from which it is refused."""
    name: DisplayName
    """For people. 1 to 128 characters."""
    role: Literal["tenant-admin", "tenant-viewer"]
    """`tenant-admin` or `tenant-viewer` under a tenant or an organization, `platform-admin` or `platform-viewer`
    under the platform. Under an organization also `backend`, for a program that creates and manages its
    tenants and templates. That key is shown as a `tenant-admin` whose `scopes` also have `tenants:create`,
    `tenants:delete` and `tenants:control`.
    """
    scopes: NotRequired[list[Literal["plans:read", "tenants:read", "tenants:write", "credentials:read", "credentials:write", "api_keys:read", "api_keys:write", "quotas:read", "usage:read", "audit:read", "tokens:write", "events:read", "messages:read", "messages:write"]] | None]
    """Its only scopes: a part of those of its role, which it has all unless this is given. A key of an
    organization may also name `tenants:create`, `tenants:delete`, `plans:assign`, `billing:read` and
    `billing:write`.
    """


Secret = str
"""A secret text. Its `Debug` shows nothing of it."""


class ApiKeyWithSecret(TypedDict):
    """An API key with its secret: the answer to creating it. Shown once."""

    config_revision: NotRequired[int | None]
    """In the answer to a write: the newest configuration revision. Nodes are not told of API keys, so there is
    nothing to wait for.
    """
    created_at: str
    """When it was created."""
    created_by: NotRequired[str | None]
    """The id of the API key or user that created it; null if that is not known."""
    expires_at: NotRequired[str | None]
    """From then on it is refused; null if it does not expire."""
    id: str
    """`key_…`"""
    key_id: str
    """The public part of its text: `tsk_<key id>_…`."""
    last_used_at: NotRequired[str | None]
    """When it was last used, up to a minute too early; null if it never was."""
    name: str
    """Its name for people."""
    organization: NotRequired[str | None]
    """The organization that it belongs to; null for a key of a tenant or of the platform."""
    revision: int
    """Its number: the `ETag`."""
    role: Role
    """What it may do."""
    scopes: NotRequired[list[str] | None]
    """Its only scopes; null if it has all of its role."""
    tenant: NotRequired[str | None]
    """The tenant that it belongs to; null for a key of an organization or of the platform."""
    secret: Secret
    """What the program sends: `Authorization: Bearer tsk_…`."""


class Applied(TypedDict):
    """How many live nodes serve with a write."""

    nodes: int
    """Live nodes that have applied it."""
    of: int
    """Live nodes: those heard from in the last ten seconds."""


class AtLimit(TypedDict):
    """What a device sees at the limit."""

    v3: str
    """A device that speaks MQTT 3.1 or 3.1.1."""
    v5: str
    """A device that speaks MQTT 5."""


class AuditActor(TypedDict):
    """Who did what an entry tells."""

    id: NotRequired[str | None]
    """The id of the key or the user."""
    name: NotRequired[str | None]
    """The name that the key had, or the email address that the user had."""
    type: str
    """`api_key`, `user`, or `system` for a job. Customers see the keys and users of the platform as `platform`.
    More may be added.
    """


class AuditEntry(TypedDict):
    """One write, order to the nodes, or login."""

    actor: AuditActor
    """Who did it."""
    address: NotRequired[str | None]
    """The IP address from which the request came. Null for a job, and where the actor is `platform`."""
    after: NotRequired[dict[str, Any] | None]
    """The resource afterwards, in the same way."""
    before: NotRequired[dict[str, Any] | None]
    """The resource before, without secrets and with 16 KiB at most. Null if it did not exist, or has no state."""
    id: str
    """Its id. Newer entries have ids that sort later."""
    operation: str
    """The `operationId` of the request, or the name of what a job, a backup or a restore did."""
    organization: NotRequired[str | None]
    """The id of the organization in which it happened, or that owned the tenant at that time."""
    request_id: NotRequired[str | None]
    """The `X-Request-Id` of the request. Null for a job."""
    resource: str
    """What was changed: its collection and its name, such as `credentials/sensor-7`."""
    tenant: NotRequired[str | None]
    """The id of the tenant in which it happened, which may have been deleted since."""
    tenant_slug: NotRequired[str | None]
    """The slug of that tenant."""
    time: str
    """When it was written."""


Username = str
"""A username without invisible characters, which does not look like an id nor like a step in a path."""


class Ban(TypedDict):
    """Keeps out the clients that match any one of its values, although their login is right."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    addresses: NotRequired[list[str]]
    """IP addresses, or networks such as `192.0.2.0/24`."""
    client_ids: NotRequired[list[str]]
    """Whole client identifiers."""
    expires_at: NotRequired[str | None]
    """When it ends, to the second; never if it is null or absent. A ban that has ended stays until it is
    deleted.
    """
    reason: NotRequired[str]
    """Why, for people; at most 256 characters. Devices are not told."""
    usernames: NotRequired[list[Username]]
    """Whole user names, without the tenant."""


class BanPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/bans/{ban}`. One of the three lists must have a value. A list that is absent or
    null keeps its values, and an empty one removes them.
    """

    addresses: NotRequired[list[str] | None]
    """IP addresses, or networks such as `192.0.2.0/24`; at most 50."""
    client_ids: NotRequired[list[str] | None]
    """Whole client identifiers; at most 50."""
    expires_at: NotRequired[datetime | str | None]
    """When it ends, to the second; never if it is null or absent. A ban that has ended stays until it is
    deleted.
    """
    reason: NotRequired[str]
    """Why, for people; at most 256 characters. Devices are not told."""
    usernames: NotRequired[list[Username] | None]
    """Whole user names, without the tenant; at most 50."""


ErrorCode = str
"""The fixed code of a refusal. More codes may come in v1. Known: `malformed_request`, `malformed_json`,
`invalid_parameter`, `invalid_cursor`, `unauthenticated`, `second_factor_needed`, `forbidden`,
`cross_origin`, `sign_in_requirement_unmet`, `sign_up_closed`, `quota_exceeded`, `suspended`, `not_found`,
`method_not_allowed`, `request_timeout`, `slug_taken`, `username_taken`, `certificate_taken`,
`domain_taken`, `policy_in_use`, `deletion_protected`, `not_drained`, `organization_not_empty`,
`last_platform_key`, `last_owner`, `email_taken`, `identity_taken`, `approval_pending`,
`second_factor_enabled`, `mail_needed`, `mail_or_provider_needed`, `provider_needed`, `public_url_needed`,
`idempotency_in_progress`, `history_lost`, `currency_mismatch`, `credit_final`, `client_offline`,
`too_many_clients`, `subscription_refused`, `cluster_refuses`, `restore_in_progress`, `no_receivers`,
`upgrade_needed`, `integration_conflict`, `managed_by_template`, `template_conflict`, `event_log_off`,
`events_gone`, `link_expired`, `stale_revision`, `already_exists`, `body_too_large`,
`unsupported_media_type`, `validation_failed`, `idempotency_key_reused`, `precondition_required`,
`rate_limited`, `limit_reached`, `internal`, `store_unavailable`, `nodes_unavailable`, `list_not_ready`,
`no_worker`, `overloaded`, `outcome_unknown`, `no_response`.
"""


class MessageError(TypedDict):
    """Why one message of a batch has failed."""

    code: ErrorCode
    """A fixed code for programs."""
    detail: str
    """The reason for people."""
    limit: NotRequired[str | None]
    """The name of the limit or setting that refuses it."""
    retry_after_seconds: NotRequired[int | None]
    """After this time, the limit would let it pass."""
    status: int
    """The HTTP status that the message alone would have got."""


class PublishResult(TypedDict):
    """What has become of a message."""

    error: NotRequired[MessageError | None]
    """With `refused` and `unknown`: why."""
    outcome: str
    """`accepted`, or `no_receivers` if it has QoS 1 and no subscription matches. In a batch also `refused`, and
    `unknown` if it may have been published.
    """


class BatchResults(TypedDict):
    """What has become of the messages of a batch."""

    results: list[PublishResult]
    """One for each message, in their order."""


class Branding(TypedDict):
    """What the console and mails call the product, and where they link to."""

    config_revision: NotRequired[int | None]
    """In the response to a write: the newest configuration revision. Nodes are not told of the branding."""
    documentation_url: NotRequired[str | None]
    """Its documentation."""
    privacy_url: NotRequired[str | None]
    """The privacy policy."""
    product_name: str
    """The name of the product."""
    revision: int
    """The number in its `ETag`."""
    support_url: NotRequired[str | None]
    """Where customers get help."""
    terms_url: NotRequired[str | None]
    """The terms of service."""


LinkUrl = str
"""The URL of a link. Its scheme is `https`, `http` or `mailto`."""


class BrandingPut(TypedDict):
    """`PUT /v1/platform/branding`. A link that is left out is removed."""

    documentation_url: NotRequired[LinkUrl | None]
    """Its documentation."""
    privacy_url: NotRequired[LinkUrl | None]
    """The privacy policy."""
    product_name: DisplayName
    """The name of the product."""
    support_url: NotRequired[LinkUrl | None]
    """Where customers get help."""
    terms_url: NotRequired[LinkUrl | None]
    """The terms of service."""


class BrowserSignIn(TypedDict):
    """A sign-in that waits, as the user sees it who is asked to approve it."""

    address: str
    """The network address of the program."""
    expires_at: str
    """When the sign-in expires."""
    user_agent: str
    """What the program calls itself. It can claim anything."""
    user_code: str
    """What the program shows."""


class BrowserSignInCodes(TypedDict):
    """A sign-in that has begun, as its program sees it."""

    expires_in_seconds: int
    """How long the sign-in waits."""
    interval_seconds: int
    """How long the program is to wait between its attempts to finish."""
    token: Secret
    """With this, the program finishes the sign-in. It shows it to nobody."""
    user_code: str
    """What the program shows to its user, such as `BCDF-GHJK`."""
    verification_url: str
    """The page on which the user compares that code, and approves."""


class BrowserSignInFinish(TypedDict):
    """`POST /v1/login/browser/finish`"""

    token: Secret
    """The `token` from the beginning."""


class Caps(TypedDict):
    """By name of the quota."""

    api_requests_per_second: NotRequired[int]
    client_connects_per_minute: NotRequired[int]
    client_deliveries_per_second: NotRequired[int]
    client_id_bytes_max: NotRequired[int]
    client_inbound_bytes_per_second: NotRequired[int]
    client_outbound_bytes_per_second: NotRequired[int]
    client_publishes_per_second: NotRequired[int]
    client_subscriptions_max: NotRequired[int]
    clients_remembered: NotRequired[int]
    connections: NotRequired[int]
    connects_per_second: NotRequired[int]
    credential_connections_max: NotRequired[int]
    credentials: NotRequired[int]
    deliveries_per_second: NotRequired[int]
    events_kept: NotRequired[int]
    filters_per_packet_max: NotRequired[int]
    inbound_bytes_per_second: NotRequired[int]
    integrations: NotRequired[int]
    keep_alive_max_seconds: NotRequired[int]
    memory_bytes: NotRequired[int]
    message_expiry_max_seconds: NotRequired[int]
    outbound_bytes_per_second: NotRequired[int]
    packet_bytes_max: NotRequired[int]
    publishes_per_second: NotRequired[int]
    queue_bytes: NotRequired[int]
    queue_messages: NotRequired[int]
    receive_maximum: NotRequired[int]
    retained_bytes: NotRequired[int]
    retained_messages: NotRequired[int]
    session_bytes: NotRequired[int]
    session_expiry_max_seconds: NotRequired[int]
    sessions: NotRequired[int]
    share_members_max: NotRequired[int]
    stored_bytes_per_second: NotRequired[int]
    subscribes_per_second: NotRequired[int]
    subscriptions: NotRequired[int]
    topic_aliases_max: NotRequired[int]
    topic_bytes_max: NotRequired[int]
    topic_levels_max: NotRequired[int]
    transient_subscriptions: NotRequired[int]
    will_bytes_max: NotRequired[int]


class CapsChanges(TypedDict):
    """By name of the quota."""

    api_requests_per_second: NotRequired[int | None]
    client_connects_per_minute: NotRequired[int | None]
    client_deliveries_per_second: NotRequired[int | None]
    client_id_bytes_max: NotRequired[int | None]
    client_inbound_bytes_per_second: NotRequired[int | None]
    client_outbound_bytes_per_second: NotRequired[int | None]
    client_publishes_per_second: NotRequired[int | None]
    client_subscriptions_max: NotRequired[int | None]
    clients_remembered: NotRequired[int | None]
    connections: NotRequired[int | None]
    connects_per_second: NotRequired[int | None]
    credential_connections_max: NotRequired[int | None]
    credentials: NotRequired[int | None]
    deliveries_per_second: NotRequired[int | None]
    events_kept: NotRequired[int | None]
    filters_per_packet_max: NotRequired[int | None]
    inbound_bytes_per_second: NotRequired[int | None]
    integrations: NotRequired[int | None]
    keep_alive_max_seconds: NotRequired[int | None]
    memory_bytes: NotRequired[int | None]
    message_expiry_max_seconds: NotRequired[int | None]
    outbound_bytes_per_second: NotRequired[int | None]
    packet_bytes_max: NotRequired[int | None]
    publishes_per_second: NotRequired[int | None]
    queue_bytes: NotRequired[int | None]
    queue_messages: NotRequired[int | None]
    receive_maximum: NotRequired[int | None]
    retained_bytes: NotRequired[int | None]
    retained_messages: NotRequired[int | None]
    session_bytes: NotRequired[int | None]
    session_expiry_max_seconds: NotRequired[int | None]
    sessions: NotRequired[int | None]
    share_members_max: NotRequired[int | None]
    stored_bytes_per_second: NotRequired[int | None]
    subscribes_per_second: NotRequired[int | None]
    subscriptions: NotRequired[int | None]
    topic_aliases_max: NotRequired[int | None]
    topic_bytes_max: NotRequired[int | None]
    topic_levels_max: NotRequired[int | None]
    transient_subscriptions: NotRequired[int | None]
    will_bytes_max: NotRequired[int | None]


class CapsPatch(TypedDict):
    """`PATCH /v1/tenants/{tenant}/caps`: a cap that is absent stays, and one that is null is removed."""

    caps: CapsChanges
    """By name of the quota."""


class CapsPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/caps`: these are all of the tenant's own caps."""

    caps: Caps
    """By name of the quota."""


PolicyEffect = Literal["allow", "deny"]
"""What a statement does."""


TopicFilter = str
"""A topic filter. A level may be `{username}`, `{client_id}`, `{label.NAME}` or `{claim.NAME}`."""


class PolicyStatement(TypedDict):
    """Allows or denies something."""

    actions: list[PolicyAction]
    """What it is about: at least one. `connect` stands alone."""
    effect: PolicyEffect
    """Which of the two."""
    topics: NotRequired[list[TopicFilter]]
    """1 to 16 topic filters. For `connect` they are optional, and are patterns of client identifiers, such as
    `{username}`. A level may be `{username}` or `{client_id}`, which stand for the device's own,
    `{label.NAME}` for a label of its credential, or `{claim.NAME}` for a claim of its token. Such a value has
    1 to 128 bytes, no `+ # / { }` or control character, and no `$` in front. Without one, an allowed filter
    matches nothing, and a denied one everything from that level on.
    """


class Policy(TypedDict):
    """What devices may do. What no statement allows is denied; what one denies is, whatever others allow. Their
    order means nothing.
    """

    statements: list[PolicyStatement]
    """At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to
    connect.
    """


CertificateField = Literal["common_name", "dns_name", "uri"]
"""A part of a certificate that can be a user name."""


class CertificateAuthority(TypedDict):
    """Who issues certificates for devices."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    certificate: str
    """Its own certificate, in PEM form."""
    policy: NotRequired[Policy | None]
    """What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy,
    a new one needs `policy`, `policy_name` or `everything`.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    username_from: NotRequired[CertificateField | None]
    """What in a device's certificate is its user name. Default: `common_name`."""


class CertificateAuthorityPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`

    A field that is absent or null keeps what it had. Its default is only for a new one.
    """

    certificate: str
    """Its own certificate, in PEM form."""
    everything: NotRequired[bool]
    """In place of `policy`: its devices may do everything in their tenant."""
    policy: NotRequired[Policy | None]
    """What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy,
    a new one needs `policy`, `policy_name` or `everything`.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    username_from: NotRequired[CertificateField | None]
    """What in a device's certificate is its user name. Default: `common_name`."""
    verification: NotRequired[str | None]
    """A certificate that the authority issued, whose common name is a verification code: it shows that the
    authority is yours. Needed whenever `certificate` is new.
    """


CheckResult = Literal["passed", "failed", "unknown"]
"""The result of one check."""


class Client(TypedDict):
    """A client that is connected or has a stored session."""

    address: NotRequired[str | None]
    """Its IP address. Behind a proxy: what the proxy says. Null if it is offline."""
    client_id: str
    """Its client identifier."""
    expires_at: NotRequired[str | None]
    """When its session ends if it does not connect before; null while it is online or its tenant is suspended,
    and if the session never ends.
    """
    node: NotRequired[str | None]
    """The node that it is connected to: a number of 64 bits, as text. Null if it is offline."""
    online: bool
    """Whether it is connected."""
    protocol: NotRequired[str | None]
    """The version of MQTT that it speaks: `3.1`, `3.1.1` or `5`. Null if it is offline."""
    queued_messages: int
    """Messages that wait for it, or that it has not acknowledged."""
    session_expiry_seconds: int
    """How long its session lasts without a connection. 0: it ends with the connection. 4294967295: it never
    ends.
    """
    since: NotRequired[str | None]
    """When it connected or, if it is offline, when its connection ended; null if that is not known."""
    subscriptions: int
    """How many subscriptions it has."""
    username: NotRequired[str | None]
    """The user name of its credential or token, without the tenant; null if the credential was deleted."""


class ClientConnection(TypedDict):
    """The messages of one connection."""

    connected_at: str
    """When the client connected."""
    keep_alive_seconds: int
    """The keep-alive interval in effect; 0 if it is off."""
    last_delivered_at: NotRequired[str | None]
    """When it was last sent a message; null if it has not been."""
    last_published_at: NotRequired[str | None]
    """When it last published; null if it has not."""
    messages_delivered: int
    """Messages sent to the client."""
    messages_published: int
    """Messages from the client, including those that its policy denied."""


class DropCount(TypedDict):
    """How often something was denied or dropped for one reason."""

    client_id: NotRequired[str | None]
    """The client of the last occurrence; null if it is not known."""
    count: int
    """How often."""
    detail: str
    """The reason in words."""
    first_at: str
    """The first occurrence that is counted."""
    kind: str
    """`publish` or `subscribe` if that was denied, `delivery` if an accepted message was dropped. More may be
    added.
    """
    last_at: str
    """The last occurrence."""
    reason: str
    """A name for programs, such as `not_authorized` or `queue_full`. More may be added."""
    topic: NotRequired[str | None]
    """The topic or topic filter of the last occurrence, cut after 256 bytes; null if it is not known."""


class ClientDisconnect(TypedDict):
    """How a connection ended."""

    at: NotRequired[str | None]
    """When; null if that is not known."""
    cause: str
    """A name for programs, as in events: for example `keep_alive_timeout` or `taken_over`. More may be added."""
    connection: NotRequired[ClientConnection | None]
    """The connection that ended; null if only the event log remembers it."""
    detail: str
    """The cause in words."""


class ClientWill(TypedDict):
    """The message that is published if a connection ends unexpectedly."""

    delay_seconds: int
    """The Will Delay Interval of MQTT 5."""
    payload: NotRequired[str]
    """With `will_payload=true`: the first 1 KiB of the payload, if it is text."""
    payload_base64: NotRequired[str]
    """The same in Base64, if it is not text."""
    qos: int
    """Its QoS."""
    retain: bool
    """Whether it will be retained."""
    size: int
    """The length of the whole payload, in bytes."""
    topic: str
    """Its topic."""


class ClientActivity(TypedDict):
    """A client's message counts, will, denials and drops, and why it last disconnected."""

    connection: NotRequired[ClientConnection | None]
    """The current connection; null if the client is offline."""
    drops: list[DropCount]
    """Its denials and drops by reason, the latest first. They add up across connections."""
    last_disconnect: NotRequired[ClientDisconnect | None]
    """The last recorded disconnect, also if the client is online again; null if there is none."""
    nodes_missing: int
    """Live nodes that did not respond. If it is not 0, anything here may be incomplete."""
    will: NotRequired[ClientWill | None]
    """The will of the current connection; null if it has none."""


class ClientPage(TypedDict):
    """A page of clients."""

    as_of: NotRequired[str]
    """With `sort` or `q`: when the clients were read. Above 1,000 clients, a list is reused for some seconds."""
    data: list[Client]
    """The clients, at most `limit`. Without `sort`, shorter client IDs come first."""
    next_cursor: NotRequired[str | None]
    """Send it as `cursor` to get the next page; null on the last page. Valid for one day."""
    nodes_missing: int
    """Live nodes that did not answer. If it is not 0, clients that are connected to them may be missing here."""
    total: NotRequired[int]
    """With `sort` or `q`: how many clients match, on all pages."""


class ClientPresence(TypedDict):
    """Whether a client is connected, and when it was last seen."""

    address: str
    """The IP address of its last connection."""
    cause: NotRequired[str | None]
    """Why that connection ended, as in its event `client.disconnected`. Null while it is online."""
    client_id: str
    """Its client identifier."""
    online: bool
    """Whether it is connected."""
    since: str
    """When it connected or, if it is offline, when its connection ended."""
    username: str
    """The user name of its last connection, without the tenant."""


class ClientSubscription(TypedDict):
    """A subscription of a client."""

    filter: str
    """The topic filter, with `$share/` and the name of the group if it is shared."""
    qos: int
    """The highest QoS with which messages are sent to it: 0, 1 or 2."""


class RelayedMember(TypedDict):
    """A member that another one reaches only through a third."""

    node: str
    """Its id."""
    relay: str
    """The id of the member that relays the calls."""


MemberState = Literal["active", "leaving", "removed"]
"""Whether a node belongs to its cluster."""


class ClusterMember(TypedDict):
    """A member of a cluster. Its figures are 0 if it does not answer."""

    address: str
    """Where other nodes reach it."""
    bytes: int
    """Approximate bytes of their keys and values."""
    connections: int
    """Devices that it serves."""
    connections_passed_on: int
    """Always 0 since 0.6.0, because every node serves every tenant."""
    dedicated_to: NotRequired[str | None]
    """The id of the only tenant that it has, if it is a dedicated node."""
    disk: str
    """`ok`, `nearly_full`, `full`, `slow` or `damaged`. With the last three, it lets others lead."""
    entries_behind: int
    """Committed log entries that it has not applied, in the range where these are most."""
    is_behind: NotRequired[bool]
    """Whether it needs more than a second to apply what is committed. The cluster is not settled then."""
    is_dispensable: NotRequired[bool]
    """Whether it is down, and no range has a replica on it. Replacing the cluster's key removes such a member."""
    is_ephemeral: NotRequired[bool]
    """Whether it serves the devices of all tenants, stores nothing, and leaves the cluster when it stops."""
    is_reachable: bool
    """Whether it has answered."""
    level_max: int
    """The highest level at which it can work."""
    node: str
    """Its id: a number of 64 bits, as text."""
    relayed: NotRequired[list[RelayedMember]]
    """The members that it cannot reach directly. The cluster is not settled while there are any."""
    replicas: int
    """Ranges of which it has a replica."""
    roles: list[str]
    """What it may do: `devices`, `dist`, `inbox`, `retain`."""
    state: MemberState
    """Whether it stays."""
    version: str
    """The version of its program."""
    zone: NotRequired[str | None]
    """Its zone, if it has one. From level 4 on, the voters of a range are in different zones, as far as there
    are enough.
    """


class ClusterRange(TypedDict):
    """A range of keys of one store. Each is a Raft group."""

    bytes: NotRequired[int | None]
    """Approximate bytes of its keys and values; null for a moment after a split."""
    first_key: str
    """Where it begins, in hexadecimal digits."""
    id: str
    """16 hexadecimal digits."""
    is_placed: bool
    """Whether it has the members that it should have. If not, it is moving."""
    leader: NotRequired[str | None]
    """The node that leads it; null if there is none that a majority answers."""
    learners: list[str]
    """The nodes that have a replica and do not vote."""
    store: str
    """`dist`, `inbox` or `retain`."""
    voters: list[str]
    """The nodes that vote."""


class Cluster(TypedDict):
    """The members of a cluster and its key ranges."""

    is_settled: bool
    """Whether all members answer, none leaves or is behind, and all data is where it should be. Wait for it
    before you stop a node. Dispensable members do not count.
    """
    level: int
    """Which stored formats the members may use. It rises by itself when all members have run a new version for a
    day, up to the lowest `level_max` of the members.
    """
    members: list[ClusterMember]
    """All nodes that belong to the cluster, or did."""
    ranges: list[ClusterRange]
    """The ranges of which a member that answers has a replica."""
    ranges_at_risk: NotRequired[int | None]
    """Ranges with several voters that have none to spare: one more failure stops them, or they have stopped."""


class ClusterLevelPut(TypedDict):
    """The level that a cluster is to have."""

    level: int
    """At most the `level_max` of every member."""


class ConfigHead(TypedDict):
    """The head of the configuration."""

    empty_allowed: NotRequired[bool]
    """Whether nodes that serve tenants may take this configuration although it has none: an operator has allowed
    it, and nothing was changed since.
    """
    oldest_change: NotRequired[int | None]
    """The oldest change that is kept; a node that is further behind gets a snapshot."""
    revision: int
    """The newest committed revision."""
    timeline: str
    """The database that the revision belongs to. A restored copy and a standby have the same one."""


class ConnectAttempt(TypedDict):
    """A device could not connect. Equal attempts within a minute are one, with a count."""

    address: str
    """Its IP address."""
    cause: str
    """A name for the cause, for programs. More may be added."""
    client_id: str
    """The client identifier that the device sent; empty if it sent none."""
    count: int
    """How many."""
    explanation: str
    """What was wrong, what was expected, and what to do."""
    first_at: str
    """When the first of them was refused."""
    last_at: str
    """When the last was refused."""
    username: str
    """The user name that it sent; empty if it sent none."""


class LivePassword(TypedDict):
    """A valid password, without anything that it could be found by."""

    created_at: str
    """When it was set."""
    method: str
    """How it is hashed, such as `argon2id`."""


class LiveSecret(TypedDict):
    """A valid secret, without its secret part."""

    created_at: str
    """When it was generated."""
    key_id: str
    """The public part of its text: `tsd_<key id>_…`."""


class Credential(TypedDict):
    """A credential without its secrets."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    certificates: NotRequired[list[AcceptedCertificate]]
    """The client certificates that it accepts: at most two."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`crd_…`"""
    labels: NotRequired[dict[str, str]]
    """Labels that the caller chose, by name."""
    last_used_at: NotRequired[str | None]
    """When a device last logged in with it; null if none is known to have. It advances at most once an hour, and
    once a day for a device that stays connected. It does not change the `ETag`.
    """
    mqtt_username: str
    """What the device sends as MQTT user name: `<tenant slug>.<username>`."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered one of its certificates earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    passwords: NotRequired[list[LivePassword]]
    """Its password that was chosen or imported. One that was changed in version 0.5.0 or before may have two,
    the newest first.
    """
    policy: NotRequired[Policy | None]
    """What its devices may do; null is everything in their tenant."""
    policy_name: NotRequired[str | None]
    """The shared policy that `policy` comes from; absent if the credential has its own."""
    revision: int
    """The number in its `ETag`."""
    secrets: list[LiveSecret]
    """Its valid generated secrets, the newest first: one, or two after a rotation."""
    updated_at: str
    """When it was last changed."""
    username: str
    """Its name inside the tenant."""


LabelValue = str
"""The value of a label, without invisible characters; it may be empty."""


Labels = dict[str, LabelValue]
"""The caller's own marks, by name."""


Password = str
"""A password, without invisible characters."""


SecretForm = Literal["long", "short"]
"""How long a generated secret is."""


class CredentialCreate(TypedDict):
    """`POST /v1/tenants/{tenant}/credentials`. Make one with [`NewCredential::new`], then set what it needs
    besides.
    """

    certificates: NotRequired[list[str]]
    """At most two client certificates: each in PEM form, or its SHA-256 fingerprint."""
    everything: NotRequired[bool]
    """In place of `policy`: its devices may do everything in their tenant."""
    labels: NotRequired[Labels | None]
    """At most 32 labels, with at most 2,048 bytes of names and values together."""
    password: NotRequired[Password | None]
    """A password of your choice."""
    password_hash: NotRequired[Secret | None]
    """The hash of a password, in place of `password`: `$argon2id$…`, `$2b$…`, `$pbkdf2-sha512$…` or
    `$salted-sha512$…`.
    """
    policy: NotRequired[Policy | None]
    """What its devices may do. Once the tenant has a policy, one of `policy`, `policy_name` and `everything` is
    required.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    secret: NotRequired[bool | None]
    """Whether it gets a generated secret. If this is absent, it gets one unless it has a password or a
    certificate. A credential with none of these gives its policy and labels to whoever proves its name to a
    certificate authority, a token issuer or a login webhook.
    """
    secret_form: NotRequired[SecretForm]
    """How long the generated secret is."""
    username: Username
    """1 to 256 characters, none of them invisible; unique in the tenant."""


class ImportedCredential(TypedDict):
    """One credential of an import. It gets no generated secret."""

    certificates: NotRequired[list[str]]
    """As for a new credential."""
    everything: NotRequired[bool]
    """In place of `policy`: its devices may do everything in their tenant."""
    labels: NotRequired[dict[str, str] | None]
    """As for a new credential."""
    password_hash: NotRequired[Secret | None]
    """The hash of its password, as for a new credential."""
    policy: NotRequired[Policy | None]
    """What its devices may do. Once the tenant has a policy, one of `policy`, `policy_name` and `everything` is
    required.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    username: str
    """As for a new credential."""


class CredentialImport(TypedDict):
    """`POST /v1/tenants/{tenant}/credentials/import`"""

    credentials: list[ImportedCredential]
    """1 to 1,000."""


LabelsPatch = dict[str, LabelValue | None]
"""The caller's own marks, by name."""


class CredentialPatch(TypedDict):
    """`PATCH /v1/tenants/{tenant}/credentials/{credential}`, a merge patch: what is absent stays."""

    certificates: NotRequired[list[str]]
    """All client certificates that it accepts from now on."""
    everything: NotRequired[bool]
    """In place of `policy`: its devices may do everything in their tenant."""
    labels: NotRequired[LabelsPatch | None]
    """Labels to set, by name; one that is null is removed. Null removes all."""
    password: NotRequired[Password | None]
    """A new password. It ends the former one and its connections. Null only ends that."""
    password_hash: NotRequired[Secret]
    """The hash of a new password, in place of `password`."""
    policy: NotRequired[Policy | None]
    """Another policy, whole. Null says the same as `everything`."""
    policy_name: NotRequired[str]
    """The name of a shared policy, in place of `policy`."""
    secret: NotRequired[bool]
    """`false` ends all generated secrets. To get a new one, rotate the credential."""


class CredentialWithSecret(TypedDict):
    """A credential, with its newest generated secret if it just got one. Shown once."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    certificates: NotRequired[list[AcceptedCertificate]]
    """The client certificates that it accepts: at most two."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`crd_…`"""
    labels: NotRequired[dict[str, str]]
    """Labels that the caller chose, by name."""
    last_used_at: NotRequired[str | None]
    """When a device last logged in with it; null if none is known to have. It advances at most once an hour, and
    once a day for a device that stays connected. It does not change the `ETag`.
    """
    mqtt_username: str
    """What the device sends as MQTT user name: `<tenant slug>.<username>`."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered one of its certificates earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    passwords: NotRequired[list[LivePassword]]
    """Its password that was chosen or imported. One that was changed in version 0.5.0 or before may have two,
    the newest first.
    """
    policy: NotRequired[Policy | None]
    """What its devices may do; null is everything in their tenant."""
    policy_name: NotRequired[str | None]
    """The shared policy that `policy` comes from; absent if the credential has its own."""
    revision: int
    """The number in its `ETag`."""
    secrets: list[LiveSecret]
    """Its valid generated secrets, the newest first: one, or two after a rotation."""
    updated_at: str
    """When it was last changed."""
    username: str
    """Its name inside the tenant."""
    secret: NotRequired[Secret]
    """What the device sends as MQTT password: `tsd_…`. Absent if none was generated."""


class Credit(TypedDict):
    """An amount that pays an organization's invoices until it is used up."""

    amount: int
    """What was granted, in millionths."""
    created_at: str
    """When it was granted."""
    description: str
    """What it is for."""
    id: str
    """Its name in paths."""
    month: str
    """The first month whose invoice can use it, such as `2027-01`."""


class CreditCreate(TypedDict):
    """`POST /v1/platform/organizations/{organization}/credits`"""

    amount: int
    """In millionths."""
    description: DisplayName
    """What it is for. The customer sees this."""


class CreditLimit(TypedDict):
    """The operator's bound on an organization's charges in each month. When it is reached, the tenants are
    suspended.
    """

    amount: int
    """In millionths."""
    config_revision: NotRequired[int | None]
    """After a write: the number of the newest configuration change."""
    currency: NotRequired[str | None]
    """A code of ISO 4217; null while no plan has had prices."""
    month: str
    """The running month, such as `2027-01`."""
    reached: bool
    """Whether `spent` has reached `amount`."""
    revision: int
    """The number in its `ETag`."""
    spent: int
    """Base prices and charges for usage in that month at the last check, in millionths, before caps and credits."""


class CreditLimitPut(TypedDict):
    """`PUT /v1/platform/organizations/{organization}/credit-limit`"""

    amount: int
    """Base prices and charges for usage in a month, in millionths. 0 allows only what is free."""


HostName = str
"""A DNS name in lower case, without a scheme, a port or a wildcard."""


class CustomDomain(TypedDict):
    """A host name of the customer. Devices that connect to it need no tenant in their user names."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    host: HostName
    """The host name. It is unique among all tenants, and cannot be changed."""


class CustomDomainPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/domains/{domain}`"""

    host: HostName
    """The host name. It is unique among all tenants, and cannot be changed."""


class CustomerIdPut(TypedDict):
    """`PUT /v1/platform/organizations/{organization}/customer-id`"""

    customer_id: DisplayName | None
    """The organization's id in the operator's books; null removes it."""


class DeadLetter(TypedDict):
    """A message that the target of an integration has refused, with the first 1 KiB of its payload."""

    client_id: NotRequired[str]
    """The client ID of its publisher."""
    error: str
    """Why it was refused, with the beginning of the target's response. For people."""
    id: str
    """The id of the message. A resend keeps it."""
    payload: NotRequired[str]
    """The beginning of the payload, if it is text."""
    payload_base64: NotRequired[str]
    """Otherwise that beginning in Base64."""
    sequence: int
    """Its place among the dead letters."""
    size: int
    """The length of the whole payload, in bytes."""
    time: str
    """When it was published."""
    topic: str
    """Its topic."""
    username: NotRequired[str]
    """The username of its publisher."""


class DeadLetterResend(TypedDict):
    """An accepted order to send dead letters again."""

    messages: int
    """How many will be sent. Those that are refused again stay dead letters."""


class DeliveryCheck(TypedDict):
    """One step on the way of a message."""

    advice: NotRequired[str | None]
    """What to do about them; null if there is nothing to do."""
    detail: str
    """The facts, in whole sentences."""
    name: str
    """`tenant`, `message`, `publisher`, `limits`, `admission`, `connection`, `subscription`, `reader`, `group`,
    `qos`, `queue`, `retained` or `drops`. More may be added.
    """
    result: CheckResult
    """Whether the message would pass this step now."""


class RecentDrop(TypedDict):
    """A message that a node has refused or dropped."""

    at: str
    """When."""
    client_id: NotRequired[str | None]
    """That publisher or receiver; null if it is not known."""
    detail: str
    """The reason in words."""
    node: str
    """The node: a number of 64 bits, as text."""
    reason: str
    """A name for programs, such as `queue_full` or `rate_limited`. More may be added."""
    refused: bool
    """Whether the publisher was refused. Otherwise one receiver did not get the message."""
    topic: NotRequired[str | None]
    """The topic of the message; null if it is not known."""


DeliveryVerdict = Literal["delivered", "queued", "shared", "not_delivered", "unknown"]
"""What would become of a message. Read a value that you do not know as `unknown`."""


class DeliveryExplanation(TypedDict):
    """Whether a client would get a message now, and if not, why."""

    advice: str
    """What to do first."""
    as_of: str
    """The time whose state was judged. An earlier message may have met another one."""
    cause: NotRequired[str | None]
    """The `name` of the check that decides the verdict, or that warns despite it. Null if there is nothing to
    note.
    """
    checks: list[DeliveryCheck]
    """In the order of a publish."""
    drops: list[RecentDrop]
    """The tenant's last drops, of all clients, the newest first. Each node keeps 64, and at most one a second
    for each reason.
    """
    nodes_missing: int
    """Live nodes that did not answer."""
    summary: str
    """The answer in a few sentences."""
    verdict: DeliveryVerdict
    """The answer in one word."""


class DeliveryQuestion(TypedDict):
    """`POST /v1/tenants/{tenant}/explain`: would this client get this message now?"""

    client_id: str
    """The client identifier of the device that should get it: at most 256 bytes."""
    publisher: NotRequired[str | None]
    """The id or user name of the credential that publishes it. Without it, no publisher's policy is checked."""
    publisher_client_id: NotRequired[str | None]
    """The client identifier of the publisher, for policies with `{client_id}` and for subscriptions with No
    Local.
    """
    qos: NotRequired[int | None]
    """The QoS at which it is published; 1 if it is absent."""
    retain: NotRequired[bool | None]
    """Whether it is published as a retained message; false if it is absent."""
    topic: str
    """The topic to which the message is published: at most 1,024 bytes, without wildcards."""


class DropReport(TypedDict):
    """The denials and drops of a tenant."""

    as_of: str
    """When the counts were read."""
    drops: list[DropCount]
    """At most 200 counts, the latest first."""
    nodes_missing: int
    """Live nodes that did not respond. If it is not 0, the counts may be too low."""
    truncated: bool
    """Whether older counts are left out. A listed client may then have had more on another node: see its
    activity.
    """


class DroppedMessages(TypedDict):
    """What one call has dropped from a queue."""

    dropped: int
    """How many messages it has dropped: at most 1,000."""
    more: bool
    """Whether some of those were to be dropped too. Then call again."""
    remaining: int
    """How many the queue still has."""


EmailAddress = str
"""An email address. Upper and lower case mean the same."""


class EmailChange(TypedDict):
    """A new address that waits to be confirmed."""

    email: str
    """The new address."""
    expires_at: str
    """Until when its link can be used."""


class EmailChangeRequest(TypedDict):
    """`POST /v1/me/email`"""

    current_password: NotRequired[str | None]
    """The user's password. A user who has none must have signed in within the last ten minutes."""
    email: EmailAddress
    """The new address."""
    second_factor_code: NotRequired[str | None]
    """If the user has a second factor: the 6 digits from the authenticator app, or a recovery code."""


class Endpoint(TypedDict):
    """One address for devices."""

    host: str
    """A name or an IP address."""
    http_url: NotRequired[str | None]
    """With `ws` and `wss`: where messages are published over HTTP, such as `https://acme.mqtt.example.com:8084`."""
    port: int
    """The TCP port."""
    scheme: str
    """`mqtt`, `mqtts`, `ws` or `wss`."""
    url: str
    """The whole address, such as `mqtts://acme.mqtt.example.com:8883`."""


class Endpoints(TypedDict):
    """The addresses for the devices of a tenant."""

    data: list[Endpoint]
    """In the order in which the operator has named them. Empty if the operator has named none."""


class EventData(TypedDict):
    """The details of an event. Which fields it has depends on the event's type."""

    address: NotRequired[str]
    """Its IP address."""
    alert_number: NotRequired[int]
    """`integration.*`: counts the events of this integration from 1. An event that comes again has the same
    number.
    """
    cause: NotRequired[str]
    """Why a connection has ended or was refused, or what is wrong with an integration, as a fixed code such as
    `taken_over`.
    """
    client_id: NotRequired[str]
    """The client identifier of the device."""
    count: NotRequired[int]
    """How many messages, refusals or lost events this event stands for."""
    ended_by: NotRequired[str]
    """`client.disconnected`: `client`, `server` or `network`."""
    expiry_seconds: NotRequired[int]
    """`session.begun`: how long the session lasts without a connection. `session.expiring`: how long it still
    does.
    """
    explanation: NotRequired[str]
    """`connection.refused`, `limit.usage` and `integration.*`: what has happened, and what to do."""
    filter: NotRequired[str]
    """`subscription.refused`: the topic filter."""
    integration: NotRequired[str]
    """`integration.*` and `limit.usage`: the name of the integration."""
    integration_id: NotRequired[str]
    """`integration.*`: its id."""
    limit: NotRequired[str]
    """`limit.reached` and `limit.usage`: the name of the limit."""
    limit_of: NotRequired[str]
    """`spend.reached`: whose limit it is, `tenant` or `organization`."""
    month: NotRequired[str]
    """`spend.reached`: the month, such as `2027-01`."""
    percent: NotRequired[int]
    """`limit.usage` and `spend.reached`: the share that was reached."""
    protocol: NotRequired[str]
    """`client.connected`: the version of MQTT, such as `MQTT 5`."""
    queue: NotRequired[str]
    """`limit.usage` of queues: the largest one. It is a client identifier, the filter of a shared subscription,
    or, with `integration`, `backlog` or `dead_letters`.
    """
    reason: NotRequired[str]
    """Why something has ended, was refused or was dropped."""
    sequence: NotRequired[int]
    """In events of the log: a number that rises with each event of the same client."""
    session_present: NotRequired[bool]
    """`client.connected`: whether its former session goes on."""
    stopped: NotRequired[bool]
    """`spend.reached`: whether the limit stops the tenant now."""
    usage: NotRequired[int]
    """`limit.usage`: how much of the limit is used."""
    username: NotRequired[str]
    """Its user name, without the tenant."""
    value: NotRequired[int]
    """The value of that limit."""


class Event(TypedDict):
    """Something that happened in a tenant, in the form of `CloudEvents` 1.0. The body of a webhook's request is
    a list of these.
    """

    cursor: NotRequired[str]
    """In lists and streams: send it as `after` to go on behind this event. It is opaque, and does not expire."""
    data: EventData
    """The details. Which fields it has depends on the type."""
    datacontenttype: str
    """Always `application/json`."""
    id: str
    """Unique in the tenant. An event that comes again has the same id."""
    source: str
    """`/tenants/` and the id of the tenant."""
    specversion: str
    """Always `1.0`."""
    subject: NotRequired[str]
    """The client identifier that it is about, if there is one."""
    time: str
    """When it happened."""
    type: str
    """What happened, such as `tessera.client.connected.v1`. More types may come."""


EventLog = Literal["off", "on"]
"""Records when clients connect and disconnect, and when each was last seen."""


class EventResend(TypedDict):
    """Where in the event log a webhook is to go on. It has one field at most; without any, that is the oldest
    event.
    """

    after: NotRequired[str]
    """Behind the event with this `cursor`."""
    from_time: NotRequired[datetime | str]
    """At the first event of this time or later."""


EventType = str
"""A type of events."""


WebhookFormat = Literal["batch", "single"]
"""The body of a request to an event webhook. `batch` is a list of events, as
`application/cloudevents-batch+json`. `single` is one event, as `application/json`.
"""


class EventWebhook(TypedDict):
    """A web service that gets the tenant's events."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    event_log: NotRequired[bool]
    """Whether the tenant's setting `event_log` is on. Without the log, events of clients and sessions can be
    lost.
    """
    events: NotRequired[list[EventType]]
    """The types of events that it gets; all if there are none."""
    format: NotRequired[WebhookFormat | None]
    """How many events a request has; `batch` if it is absent."""
    former_secret_expires_at: NotRequired[str]
    """After a rotation: until when requests are also signed with the former secret."""
    header_names: NotRequired[list[str]]
    """The names of the headers that were given in `headers`."""
    secret: NotRequired[Secret]
    """Signs the requests: `whsec_…`. Shown only when it is new."""
    url: str
    """Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path
    and the query. Writing that form back keeps the address.
    """


class EventWebhookPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/event-webhooks/{event_webhook}`"""

    events: NotRequired[list[Literal["tessera.client.connected.v1", "tessera.client.disconnected.v1", "tessera.connection.refused.v1", "tessera.session.begun.v1", "tessera.session.ended.v1", "tessera.session.expiring.v1", "tessera.session.expired.v1", "tessera.subscription.refused.v1", "tessera.publish.refused.v1", "tessera.limit.reached.v1", "tessera.limit.usage.v1", "tessera.spend.reached.v1", "tessera.integration.failing.v1", "tessera.integration.dropping.v1", "tessera.integration.recovered.v1", "tessera.messages.received.v1", "tessera.messages.retained.v1", "tessera.messages.delivered.v1", "tessera.messages.dropped.v1", "tessera.events.dropped.v1"]]]
    """The types of events that it gets; all if there are none."""
    format: NotRequired[WebhookFormat | None]
    """How many events a request has; `batch` if it is absent."""
    headers: NotRequired[dict[str, Secret] | None]
    """Headers for each request, such as `Authorization`: at most 16, with 8,192 bytes together. Their values are
    never shown. `{}` removes all. If this is null or absent, the webhook keeps its headers; then `url` must
    keep its scheme, host and port. Headers of the connection, such as `Host`, cannot be set, nor can
    `Content-*`, `Proxy-*`, `Webhook-*` and `X-Forwarded-*`.
    """
    url: str
    """Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path
    and the query. Writing that form back keeps the address.
    """


class WebhookAttemptRequest(TypedDict):
    """The `POST` request that was sent to a webhook."""

    body: str
    """The first 4 KiB of its body."""
    headers: dict[str, str]
    """Its headers, by name. The signature and the values of custom headers are `[redacted]`."""
    truncated: bool
    """Whether the body was longer."""


class WebhookAttemptResponse(TypedDict):
    """The response of a webhook's receiver."""

    body: str
    """The first 1 KiB of its body, as text. Secrets of the webhook that it repeats are `[redacted]`."""
    truncated: bool
    """Whether the body was longer."""


class WebhookAttempt(TypedDict):
    """One request to a webhook."""

    accepted: bool
    """Whether the status of the response was 200 to 299."""
    duration_ms: NotRequired[int]
    """How long it took, in milliseconds."""
    error: NotRequired[str | None]
    """Why it has failed; null if it was accepted."""
    events: int
    """How many events it had."""
    request: NotRequired[WebhookAttemptRequest]
    """What was sent. Missing without the scope `events:read`, or if the node no longer has it."""
    response: NotRequired[WebhookAttemptResponse]
    """What the receiver responded. It also needs the scope `tenants:write`. Missing if there was no response, or
    if it was longer than 256 KiB or came from a private network.
    """
    status: NotRequired[int | None]
    """The status of the response; null if there was none."""
    time: str
    """When it was sent."""


class EventWebhookStatus(TypedDict):
    """How far an event webhook has got, and how its last requests went."""

    attempts: list[WebhookAttempt]
    """Its last 20 requests, the newest first. A node forgets its own when it restarts."""
    backlog: int
    """Events of the log that it has not got past yet, also those of types that it does not want."""
    cursor: NotRequired[str | None]
    """The position in the log after which it goes on, as `after` takes it. Null without a log."""
    event_log: bool
    """Whether the tenant has an event log. Without it, events can be lost."""
    nodes_missing: int
    """Live nodes that did not answer. If it is not 0, attempts may be missing."""


class FieldError(TypedDict):
    """One wrong field of a body."""

    code: str
    """A fixed code."""
    detail: str
    """What is wrong with it."""
    pointer: str
    """Where it stands (RFC 6901). The empty text is the whole body."""


HealthStatus = Literal["ok", "unavailable"]
"""A state of health."""


class Health(TypedDict):
    """`GET /healthz` and `GET /readyz`"""

    status: HealthStatus
    """`ok`, or `unavailable` with status 503."""
    version: str
    """The version of the control plane."""


HealthProblemKind = Literal["suspended", "no_reports", "no_quorum", "no_worker", "integration_failing", "dropping", "template_error", "limit_exceeded", "messages_refused", "dead_letters", "integration_behind", "integration_paused", "integration_unconfirmed", "near_limit", "publishers_waiting", "storage_filling", "session_expiring", "session_expired", "webhook_failing", "unknown"]
"""What a problem of a tenant is about. More kinds may come in v1."""


HealthQueueKind = Literal["client", "shared_subscription", "backlog", "dead_letters", "unknown"]
"""Whose queue a problem is about. More kinds may come in v1."""


class HealthQueue(TypedDict):
    """The queue that a problem is about."""

    kind: HealthQueueKind
    """Whose it is."""
    name: str
    """The client identifier, the filter of the shared subscription, or the name of the integration."""


class HealthProblem(TypedDict):
    """One problem of a tenant."""

    advice: NotRequired[str]
    """What ends it, with the command if there is one."""
    detail: str
    """What is wrong, in words for people."""
    kind: HealthProblemKind
    """What it is about."""
    queue: NotRequired[HealthQueue]
    """The queue that it is about. For storage that fills up, that is the largest one."""


HealthState = Literal["failing", "warning", "healthy", "unknown"]
"""What the problems of a tenant amount to. More states may come in v1."""


HttpFormat = Literal["batch", "single"]
"""The body of a request to an HTTP target. `batch` has several messages in `messages`. `single` is one
message.
"""


class HttpTarget(TypedDict):
    """A web service that gets messages in signed POST requests."""

    format: NotRequired[HttpFormat]
    """How many messages a request has; `batch` if it is absent."""
    headers: NotRequired[dict[str, Secret] | None]
    """Headers for each request, such as `Authorization`: at most 16, with 8,192 bytes together. Write-only."""
    url: str
    """Its URL: `https://…`. A caller who may not change the integration gets `[redacted]` in place of the path
    and the query. Writing that form back keeps the URL.
    """


class Identity(TypedDict):
    """An account at an identity provider with which a user can sign in."""

    created_at: str
    """When it was joined to the user."""
    provider: str
    """The name of the provider."""
    subject: str
    """The `sub` by which the provider knows the user."""


class IdentityProvider(TypedDict):
    """An identity provider. Its secret is never shown."""

    client_id: str
    """The client that Tessera is at the provider."""
    config_revision: NotRequired[int | None]
    """In the response to a write: the newest configuration revision. Nodes are not told of identity providers."""
    created_at: str
    """When it was created."""
    display_name: str
    """Its name for people."""
    hosted_domains: NotRequired[list[str]]
    """The domains of Google Workspace that it admits. If there is none, it admits all."""
    issuer: str
    """The `iss` of its ID tokens."""
    name: str
    """Its name in paths."""
    organization: NotRequired[str | None]
    """The organization to which it is bound, if any."""
    redirect_uri: NotRequired[str | None]
    """Where the provider must send people back to. Null without `--public-url`."""
    revision: int
    """The number in its `ETag`."""
    trust_email: NotRequired[bool]
    """Whether its addresses count as verified, whatever it says of them."""


TokenText = str
"""What a token must hold, or the name of a claim in it."""


MailDomain = str
"""The domain of email addresses, in lower case."""


class IdentityProviderPut(TypedDict):
    """`PUT /v1/platform/identity-providers/{identity_provider}`"""

    client_id: TokenText
    """The client that Tessera is at the provider."""
    client_secret: TokenText
    """The secret of that client."""
    display_name: NotRequired[DisplayName | None]
    """For people; the name unless given."""
    hosted_domains: NotRequired[list[MailDomain] | None]
    """Admits only accounts of these domains of Google Workspace, by the claim `hd`. A bound provider at Google
    needs one. If this is absent or null, they stay as they are. An empty list admits all.
    """
    issuer: str
    """The `iss` of its ID tokens, letter for letter: an HTTPS address without a query. Its endpoints are read
    from `/.well-known/openid-configuration` below it.
    """
    organization: NotRequired[str | None]
    """Binds it to an organization: everybody who signs in through it joins that one as `viewer`, and reaches no
    other. If this is absent or null, it stays as it is. An empty text unbinds it.
    """
    trust_email: NotRequired[bool]
    """Counts the addresses of newcomers as verified, whatever the provider says. Set it only if its users cannot
    choose their address. It has no effect on a bound provider, or on one for all directories of Microsoft
    Entra.
    """


class ImportResult(TypedDict):
    """What became of one credential of an import."""

    errors: NotRequired[list[FieldError]]
    """Why it was not created."""
    id: NotRequired[str]
    """The new credential: `crd_…`. Absent if it was not created."""


class ImportedCredentials(TypedDict):
    """What became of an import."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    created: int
    """How many were created."""
    results: list[ImportResult]
    """One for each credential of the request, in its order."""


IntegrationState = Literal["starting", "active", "failing", "paused", "no_worker"]
"""What an integration does. `starting`: it has not subscribed with its present settings yet. `active`: it
delivers. `failing`: it tries again after an error. `paused`: messages wait. `no_worker`: no process runs
integrations.
"""


SaslMechanism = Literal["plain", "scram_sha_256", "scram_sha_512"]
"""How an integration logs in to Kafka."""


class KafkaTarget(TypedDict):
    """A Kafka topic that gets a record for each message, with the MQTT topic as its key."""

    brokers: list[str]
    """1 to 16 bootstrap servers, each as `host:port`."""
    ca_certificate: NotRequired[str | None]
    """The CA certificates that verify the brokers, in PEM form: at most 262,144 bytes. Needed only for a private
    CA. A server whose own certificate is among them is accepted under any name.
    """
    client_certificate: NotRequired[str | None]
    """A client certificate with its chain, in PEM form."""
    client_key: NotRequired[Secret | None]
    """Its private key, in PEM form. Write-only."""
    password: NotRequired[Secret | None]
    """The SASL password. Write-only."""
    sasl_mechanism: NotRequired[SaslMechanism]
    """How to log in; `plain` if it is absent and there is a username."""
    tls: NotRequired[bool | None]
    """Whether to use TLS and verify the brokers' certificates; true if it is absent."""
    topic: str
    """The Kafka topic. It must exist."""
    username: NotRequired[str | None]
    """The SASL username."""
    verify_ca_only: NotRequired[bool | None]
    """Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca`
    does. Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it
    is true.
    """


IntegrationDirection = Literal["out", "in"]
"""Which way an integration moves messages: `out` to its target, or `in` from it."""


class MqttTarget(TypedDict):
    """Another MQTT broker, which gets the tenant's messages or supplies them."""

    ca_certificate: NotRequired[str | None]
    """The CA certificates that verify the broker, in PEM form: at most 262,144 bytes. Needed only for a private
    CA. A server whose own certificate is among them is accepted under any name.
    """
    client_certificate: NotRequired[str | None]
    """A client certificate with its chain, in PEM form."""
    client_id: NotRequired[str | None]
    """The client ID at that broker; a generated one if it is absent."""
    client_key: NotRequired[Secret | None]
    """Its private key, in PEM form. Write-only."""
    direction: NotRequired[IntegrationDirection]
    """Which way messages go; `out` if it is absent. It cannot be changed."""
    password: NotRequired[Secret | None]
    """Its password. Write-only."""
    url: str
    """Its URL: `mqtts://host:port`."""
    username: NotRequired[str | None]
    """The username at that broker."""
    verify_ca_only: NotRequired[bool | None]
    """Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca`
    does. Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it
    is true.
    """
    version: NotRequired[Literal["5", "3.1.1"]]
    """The version of MQTT: `5` or `3.1.1`; `5` if it is absent."""


class PostgresqlTarget(TypedDict):
    """A table in PostgreSQL that gets a row for each message."""

    ca_certificate: NotRequired[str | None]
    """The CA certificates that verify the server, in PEM form: at most 262,144 bytes. Needed only for a private
    CA. A server whose own certificate is among them is accepted under any name.
    """
    database: str
    """The name of the database."""
    host: str
    """The host name or IP address of the server."""
    password: NotRequired[Secret | None]
    """Its password. Write-only."""
    port: NotRequired[int | None]
    """Its port; 5432 if it is absent."""
    table: NotRequired[str | None]
    """`table` or `schema.table`, in their exact letter case and without quotes; `mqtt_messages` if it is absent."""
    tls: NotRequired[bool | None]
    """Whether to use TLS and verify the server's certificate; true if it is absent."""
    username: str
    """The role that inserts the rows."""
    verify_ca_only: NotRequired[bool | None]
    """Accept any certificate that `ca_certificate` has signed, without checking its name, as `sslmode=verify-ca`
    does. Certificates with only a common name, or of X.509 version 1, need this. A response has it only if it
    is true.
    """


class IntegrationTarget(TypedDict):
    """The system at the other end of an integration. It has exactly one field, which cannot be exchanged for
    another.

    Secrets are write-only. One that is omitted is kept, unless the server or the way to verify it has
    changed: then it must be given again. An empty one is removed.
    """

    http: NotRequired[HttpTarget]
    """A web service."""
    kafka: NotRequired[KafkaTarget]
    """A Kafka topic."""
    mqtt: NotRequired[MqttTarget]
    """Another MQTT broker."""
    postgresql: NotRequired[PostgresqlTarget]
    """A table in PostgreSQL."""


class Integration(TypedDict):
    """Moves messages between a tenant and another system."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    consumers: int
    """How many consumers share the messages."""
    create_table_sql: NotRequired[str]
    """PostgreSQL: the statement that creates the table."""
    filters: list[str]
    """The topic filters that select the messages."""
    former_secret_expires_at: NotRequired[str]
    """After a rotation: until when requests are also signed with the former secret."""
    header_names: NotRequired[list[str]]
    """HTTP: the names of the headers that were given in `headers`."""
    missing_secrets: NotRequired[list[str]]
    """After a restore: the fields of the target that must be given again before it can run."""
    paused: bool
    """Whether messages wait in the backlog."""
    paused_reason: NotRequired[str]
    """Why it was paused, if that happened automatically. For people."""
    signing_secret: NotRequired[Secret]
    """HTTP: signs the requests, `whsec_…`. Shown only when it is new."""
    state: NotRequired[IntegrationState]
    """What it does, as in its status. Only lists have it."""
    stored_secrets: NotRequired[list[str]]
    """The write-only fields of the target that have a value, such as `password`."""
    target: IntegrationTarget
    """The system at the other end, without its secrets."""


class UserProperty(TypedDict):
    """A User Property of MQTT 5."""

    name: str
    """Its name, which others may have too."""
    value: str
    """Its value."""


class IntegrationMessage(TypedDict):
    """A message as an HTTP target gets it."""

    client_id: NotRequired[str]
    """The client ID of its publisher."""
    content_type: NotRequired[str]
    """The Content Type of MQTT 5."""
    correlation_data_base64: NotRequired[str]
    """The Correlation Data of MQTT 5, in Base64."""
    id: str
    """Its id, which is the same if it is delivered again."""
    payload: NotRequired[str]
    """The payload, if it is UTF-8."""
    payload_base64: NotRequired[str]
    """Otherwise the payload in Base64."""
    qos: int
    """Its QoS."""
    response_topic: NotRequired[str]
    """The Response Topic of MQTT 5."""
    retain: bool
    """Whether it was published as a retained message."""
    tenant: NotRequired[str]
    """The slug of its tenant. Only workers before 0.5.0 leave it out."""
    tenant_id: NotRequired[str]
    """The id of its tenant. Only workers before 0.5.0 leave it out."""
    time: str
    """When it was published."""
    topic: str
    """Its topic."""
    user_properties: NotRequired[list[UserProperty]]
    """The User Properties of MQTT 5, in their order."""
    username: NotRequired[str]
    """The username of its publisher."""


class IntegrationBatch(TypedDict):
    """The body of a request to an HTTP target with the format `batch`."""

    integration: str
    """The name of the integration."""
    messages: list[IntegrationMessage]
    """The messages, the oldest first."""
    tenant: str
    """The slug of the tenant. It is empty for a template's integration, whose batches have the messages of many
    tenants.
    """


class IntegrationError(TypedDict):
    """An error of an integration."""

    at: str
    """When it happened."""
    message: str
    """What happened. For people. It has the target's own words only if the caller has the scope `messages:read`."""


class IntegrationPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/integrations/{integration}`"""

    consumers: NotRequired[int | None]
    """How many consumers share the messages: 1 to 16; 1 if it is absent. Only a single consumer keeps their
    order. It cannot be changed between one and several.
    """
    filters: list[str]
    """1 to 16 topic filters that select the messages."""
    paused: NotRequired[bool | None]
    """Whether messages wait in the backlog. If it is absent, a new integration runs, and another stays as it is."""
    target: IntegrationTarget
    """The system at the other end."""


IntegrationQos0 = Literal["live", "queue"]
"""Whether messages of QoS 0 wait in the backlog of an integration. With `live`, they are dropped and counted
while the integration is paused, restarts or cannot keep up.
"""


class IntegrationStatus(TypedDict):
    """How far an integration has got. The figures of its backlog are absent while the broker does not respond."""

    backlog_bytes: NotRequired[int]
    """Their size in bytes."""
    backlog_messages: NotRequired[int]
    """How many messages wait."""
    dead_letters: NotRequired[int]
    """How many messages are kept because the target has refused them."""
    delivered: int
    """How many messages its target has acknowledged. A bridge may lack the last seconds before the crash of its
    worker.
    """
    dropped: NotRequired[int]
    """How many messages were dropped from the backlog since the integration was created."""
    last_delivered_at: NotRequired[str]
    """When it last delivered one."""
    last_error: NotRequired[IntegrationError]
    """Its latest error, which may be over."""
    looped: NotRequired[int]
    """How many messages a bridge has not passed on, because they had come from its destination. Absent for other
    targets.
    """
    messages_per_second: float
    """How many messages it has delivered per second lately."""
    notice: NotRequired[str]
    """What else holds it back, and what to do. For people."""
    oldest_message_at: NotRequired[str]
    """When the oldest of them was published."""
    possible_loss: NotRequired[IntegrationError]
    """The last time that an inbound bridge may have missed messages at the other broker, where nobody can count
    them.
    """
    retained_copied: NotRequired[int]
    """How many retained messages an inbound bridge has copied. Absent for other integrations."""
    state: IntegrationState
    """What it does."""


class IntegrationTest(TypedDict):
    """The result of trying an integration's target."""

    duration_ms: int
    """How long it took, in milliseconds."""
    message: str
    """What worked, or what is wrong. For people. It has the target's own words only if the caller has the scope
    `messages:read`.
    """
    ok: bool
    """Whether it worked."""


class IntegrationWorker(TypedDict):
    """A running process of `tessera integrate`."""

    consumers: int
    """How many consumers it runs."""
    id: str
    """Its id, which is new at each start."""
    last_seen_at: str
    """When it last did."""
    name: str
    """The name that it gives itself."""
    started_at: str
    """When it first asked for work."""


class Link(TypedDict):
    """A link that can be used once. It is shown only here."""

    expires_at: str
    """Until when it can be used."""
    token: Secret
    """`tsl_…`. A program posts it to `/v1/login/link`."""
    url: str
    """The page of the console at which a person uses it. It holds the token, so keep it as secret."""


class Invitation(TypedDict):
    """An invitation that was neither used nor withdrawn."""

    created_at: str
    """When it was created."""
    email: str
    """The email address of the person who is invited."""
    expires_at: str
    """Until when it can be used."""
    id: str
    """`lnk_…`"""
    link: NotRequired[Link | None]
    """Only in the response that creates it, and only if it was not mailed: pass it on yourself."""
    mailed: bool
    """Whether its link was sent by mail."""
    revision: int
    """The number in its `ETag`."""
    role: str
    """The role that it gives, in the organization or in the platform."""


MemberRole = Literal["viewer", "developer", "admin", "owner"]
"""What a member may do. Each role may do all that the one before it may."""


class InvitationCreate(TypedDict):
    """`POST /v1/organizations/{organization}/invitations`"""

    email: EmailAddress
    """The email address of the person to invite."""
    role: MemberRole
    """The role that the person gets in the organization."""
    show_link: NotRequired[bool]
    """True shows the link instead of mailing it. It needs the scope `users:write` of the platform."""


class InvoiceParty(TypedDict):
    """The seller or the buyer of an invoice."""

    address: NotRequired[str | None]
    """Its postal address."""
    customer_id: NotRequired[str | None]
    """Only of a buyer: its id in the operator's books."""
    name: str
    """Its name; the slug for a tenant without an organization."""
    note: NotRequired[str | None]
    """Only of the seller: a text below the invoice, such as how to pay."""
    tax_id: NotRequired[str | None]
    """Such as a VAT number."""
    tax_note: NotRequired[str | None]
    """Only of a buyer: what the invoice says about tax. Without it, the invoice says that it includes no tax."""


class InvoiceLine(TypedDict):
    """What one tenant is charged for one item, in a period with one plan."""

    charge: int
    """(`used` - `included`) × `price` / `per`, rounded to the nearest millionth; 0 if no more was used than is
    included.
    """
    included: int
    """What is free."""
    item: str
    """`base`, `messages`, `traffic`, `connection_time` or `storage`."""
    per: int
    """How many units the price is for."""
    period_end: NotRequired[str | None]
    """When the next period began, or the end of the month."""
    period_start: NotRequired[str | None]
    """When the period began. Invoices that version 0.3.0 has closed have no periods."""
    plan: str
    """The plan whose prices apply."""
    plan_version: int
    """The version of that plan."""
    price: int
    """Millionths for `per` further units."""
    tenant: str
    """`ten_…`"""
    tenant_slug: str
    """Its slug in that month."""
    unit: str
    """What `used`, `included` and `per` count: `months`, `messages`, `bytes`, `seconds` or `byte_days`. A
    prorated base price is in `seconds`.
    """
    used: int
    """What was used."""


InvoiceStatus = Literal["preview", "closed"]
"""Whether an invoice can still change."""


class InvoiceTenant(TypedDict):
    """The sums of one tenant's lines, before spend limits and credits."""

    base_charges: int
    """The sum of its base prices, in millionths."""
    plan: str
    """Its last plan in that month."""
    tenant: str
    """`ten_…`"""
    tenant_slug: str
    """Its slug in that month."""
    usage_charges: int
    """The sum of its other lines, in millionths."""


class InvoiceSummary(TypedDict):
    """An invoice by tenant. What the listed tenants leave of the invoice's sums belongs to the others."""

    tenant_count: int
    """How many tenants the invoice has."""
    tenants: list[InvoiceTenant]
    """Those that cost the most, in that order."""


class Invoice(TypedDict):
    """What an organization or a tenant is charged for one month."""

    base_charges: int
    """The sum of the base prices, in millionths."""
    buyer: NotRequired[InvoiceParty | None]
    """In the invoice of a payer: who pays. It is kept as it was at the closing."""
    closed_at: NotRequired[str | None]
    """When it got its number."""
    credit: NotRequired[int]
    """What the organization's credits pay, in millionths."""
    credit_left: NotRequired[int]
    """In the invoice of an organization: the credit that is carried over to later months, in millionths."""
    currency: NotRequired[str | None]
    """A code of ISO 4217; null while no plan has had prices."""
    forecast: NotRequired[int | None]
    """The total at the end of the month if usage goes on at its average rate; null once the month has ended. A
    tenant counts with its usage so far until a day has passed since its first usage of the month.
    """
    forecast_pending: NotRequired[bool]
    """Whether no tenant has a day of usage yet. Then `forecast` only repeats `total`, and should not be shown."""
    lines: NotRequired[list[InvoiceLine] | None]
    """Five for each tenant and each period with one plan. Lists of payers and of months leave them out."""
    month: str
    """A calendar month in UTC, such as `2027-01`."""
    next_cursor: NotRequired[str | None]
    """The `cursor` for the lines of further tenants, if there are any. The sums are always of all tenants."""
    number: NotRequired[int | None]
    """Consecutive in the installation, from 1. Only the closed invoice of a payer has one, unless version 0.3.0
    has closed it.
    """
    organization: NotRequired[str | None]
    """The organization that pays; null for a tenant without one."""
    seller: NotRequired[InvoiceParty | None]
    """In the invoice of a payer: who issues it, if the operator has set that. It is kept as it was at the
    closing.
    """
    slug: NotRequired[str | None]
    """The slug of the tenant, or else of the organization; null only if the organization was deleted under
    version 0.3.0.
    """
    status: InvoiceStatus
    """Whether it can still change."""
    summary: NotRequired[InvoiceSummary | None]
    """The tenants that cost the most, if the parameter `summary` asks for them."""
    tenant: NotRequired[str | None]
    """Null in the invoice of a whole organization."""
    total: int
    """What is to be paid, in millionths: `base_charges` + `usage_charges` - `waived` - `credit`."""
    usage_charges: int
    """The sum of all other lines, in millionths."""
    waived: int
    """The part of `usage_charges` that is not charged, because it lies above a spend limit with `stop`."""


InvoiceNote = str
"""A text below an invoice. Line feeds are its only invisible characters."""


class InvoiceTotals(TypedDict):
    """The sums of all payers' invoices in one month, in millionths."""

    base_charges: int
    """The sum of the base prices."""
    credit: int
    """What credits pay."""
    currency: NotRequired[str | None]
    """A code of ISO 4217; null while no plan has had prices."""
    invoice_count: int
    """How many payers have an invoice."""
    month: str
    """A calendar month in UTC, such as `2027-01`."""
    total: int
    """What is to be collected."""
    usage_charges: int
    """The sum of all other lines."""
    waived: int
    """What spend limits waive."""


class JsonWebKey(TypedDict):
    """A JSON Web Key (RFC 7517, 4). Numbers and keys are in Base64 URL form."""

    alg: NotRequired[str]
    """The only algorithm that it is used with."""
    crv: NotRequired[str]
    """`EC` and `OKP`: the curve."""
    e: NotRequired[str]
    """`RSA`: the exponent."""
    k: NotRequired[str]
    """`oct`: the shared key. Answers leave it out."""
    kid: NotRequired[str]
    """The name by which a token selects it."""
    kty: NotRequired[str]
    """The kind of key: `RSA`, `EC`, `OKP` or `oct`."""
    n: NotRequired[str]
    """`RSA`: the modulus."""
    use: NotRequired[str]
    """What it is for. Keys with another use than `sig` are ignored."""
    x: NotRequired[str]
    """`EC`: the x coordinate. `OKP`: the public key."""
    y: NotRequired[str]
    """`EC`: the y coordinate."""


class JsonWebKeySet(TypedDict):
    """A JSON Web Key Set (RFC 7517, 5)."""

    keys: NotRequired[list[JsonWebKey]]


LabelName = str
"""The name of a label: a-z, 0-9 and . _ -, a letter first."""


LinkKind = Literal["invitation", "password_reset", "sign_up", "sign_in", "email_change", "unknown"]
"""What using a link does. Read a value that you do not know as `unknown`."""


LinkNeed = Literal["nothing", "new_password", "current_password", "unknown"]
"""What the use of a link needs beside its token. Read a value that you do not know as `unknown`."""


class LinkDescription(TypedDict):
    """What a link is for, and what its use needs."""

    account_exists: bool
    """Whether it is for an account that exists. The link of a sign-up is refused if that account has a role, and
    then `needs` nothing: its user signs in instead.
    """
    email: str
    """The email address of the person who is to use it."""
    expires_at: str
    """Until when it can be used."""
    kind: LinkKind
    """What using it does."""
    needs: LinkNeed
    """What this caller must send with the token."""
    organization_name: NotRequired[str | None]
    """The organization that an invitation leads into, or that a sign-up creates. Otherwise null."""
    role: NotRequired[str | None]
    """The role that an invitation gives, in the organization or in the platform. Otherwise null."""


class LinkToken(TypedDict):
    """`POST /v1/login/link/describe`"""

    token: Secret
    """The token of the link: `tsl_…`."""


UserPassword = str
"""The password of a user, without invisible characters."""


class LinkUse(TypedDict):
    """`POST /v1/login/link`"""

    name: NotRequired[DisplayName | None]
    """The name of a new user; the part of the address before the `@` unless given."""
    password: NotRequired[UserPassword | None]
    """The password to set. An invitation of an existing account and a change of address set none: they need the
    password of that account, or its cookie. A link that only signs in needs none.
    """
    second_factor_code: NotRequired[str | None]
    """If the user has a second factor: the 6 digits from the authenticator app, or a recovery code."""
    token: Secret
    """The token of the link: `tsl_…`."""


class LoginWebhook(TypedDict):
    """A web service that decides who may connect."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    cache_seconds: NotRequired[int | None]
    """How long an answer holds that allows a login: up to 86,400. Default: 60."""
    former_secret_expires_at: NotRequired[str]
    """After a rotation: until when requests are also signed with the former secret."""
    policy: NotRequired[Policy | None]
    """What its devices may do at most. A response has null for everything in their tenant. Once the tenant has a
    policy, a new one needs `policy`, `policy_name` or `everything`.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    secret: NotRequired[Secret]
    """Signs the requests: `whsec_…`. Shown only when it is new."""
    url: str
    """Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path
    and the query. Writing that form back keeps the address.
    """


class LoginWebhookPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/login-webhooks/{login_webhook}`

    A field that is absent or null keeps what it had. Its default is only for a new one.
    """

    cache_seconds: NotRequired[int | None]
    """How long an answer holds that allows a login: up to 86,400. Default: 60."""
    everything: NotRequired[bool]
    """In place of `policy`: its devices may do everything in their tenant."""
    policy: NotRequired[Policy | None]
    """What its devices may do at most. A response has null for everything in their tenant. Once the tenant has a
    policy, a new one needs `policy`, `policy_name` or `everything`.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    url: str
    """Its address: `https://…`. A caller who may not change the webhook gets `[redacted]` in place of the path
    and the query. Writing that form back keeps the address.
    """


class LoweredQuota(TypedDict):
    """A quota that a change of plan would lower."""

    limit: NotRequired[int | None]
    """Its value now; null is unlimited."""
    name: str
    """Its name, such as `connections`."""
    new_limit: int
    """Its value after the change."""
    peak: NotRequired[int | None]
    """The highest usage that nodes have reported."""
    unit: str
    """What it counts."""
    usage: NotRequired[int | None]
    """What is used of it; null if that is not measured."""
    would_exceed: bool
    """Whether `usage` is above `new_limit`."""


MaxInflight = Literal["auto", "1", "5", "10", "20", "100", "1000"]
"""How many QoS 1 and 2 messages a client is sent before it must acknowledge one. With `auto`, only their
size and the client's Receive Maximum apply. Choose a number for constrained MQTT 3 devices.
"""


MaximumQos = Literal["0", "1", "2"]
"""The highest QoS for publishing and subscribing. A message with a higher QoS ends the connection with 0x9B
(MQTT 3: it is acknowledged and dropped).
"""


PlatformRole = Literal["platform-admin", "platform-viewer"]
"""A role in the whole installation."""


class Membership(TypedDict):
    """What a user is in one organization."""

    name: str
    """The name of the organization."""
    organization: str
    """`org_…`"""
    role: MemberRole
    """The user's role in it."""
    scopes: list[str]
    """What that role may do."""
    slug: str
    """The slug of the organization."""


SignInRequirement = Literal["identity_provider", "second_factor"]
"""What an organization or the platform can require of a session."""


class UnmetRequirement(TypedDict):
    """Why a session lacks a role that its user has."""

    detail: str
    """How to meet it, for people."""
    name: NotRequired[str | None]
    """The name of that organization."""
    organization: NotRequired[str | None]
    """The organization in which the session has no rights; null if it lacks the role of the platform."""
    provider: NotRequired[str | None]
    """For `identity_provider`: what `POST /v1/login/oidc` takes as `provider`."""
    requirement: SignInRequirement
    """What is required."""
    slug: NotRequired[str | None]
    """The slug of that organization."""


class Me(TypedDict):
    """The user who is calling, and what this session may do."""

    blocked: bool
    """A blocked user cannot sign in."""
    created_at: str
    """When the account was created."""
    email: str
    """The email address with which the user signs in."""
    email_verified: bool
    """Whether the user has shown that mail to this address reaches them. If not, anybody may have chosen it."""
    has_password: bool
    """Whether the user can sign in with a password."""
    has_second_factor: NotRequired[bool]
    """Whether the user has a second factor."""
    id: str
    """`usr_…`"""
    name: str
    """The name that others see."""
    platform_role: NotRequired[PlatformRole | None]
    """The user's role in the whole installation; null for a customer."""
    revision: int
    """The number in its `ETag`."""
    memberships: list[Membership]
    """The organizations that this session reaches as a member, by slug."""
    platform_scopes: list[str]
    """What this session may do in the whole installation."""
    unmet_requirements: NotRequired[list[UnmetRequirement]]
    """The roles that this session lacks until it meets a requirement. They are not among the scopes and
    memberships.
    """


class MePatch(TypedDict):
    """`PATCH /v1/me`"""

    current_password: NotRequired[str]
    """The password until now."""
    name: NotRequired[DisplayName]
    """The name that others see."""
    password: NotRequired[UserPassword]
    """A new password. It needs `current_password`, and ends all other sessions of the user."""


class Member(TypedDict):
    """A user as a member of one organization."""

    created_at: str
    """When the user joined."""
    email: str
    """The user's email address."""
    email_verified: bool
    """Whether the user has shown that mail to this address reaches them."""
    has_second_factor: NotRequired[bool]
    """Whether the user has a second factor."""
    name: str
    """The user's name."""
    revision: int
    """The number in its `ETag`."""
    role: MemberRole
    """What the user may do in the organization."""
    user: str
    """`usr_…`"""


class MemberPatch(TypedDict):
    """`PATCH /v1/organizations/{organization}/members/{user}`"""

    role: NotRequired[MemberRole]
    """The new role."""


class MemberStatePut(TypedDict):
    """What is to become of a member."""

    state: MemberState
    """The new state."""


class NewMessage(TypedDict):
    """A message to publish."""

    content_type: NotRequired[str | None]
    """The Content Type of MQTT 5."""
    correlation_data: NotRequired[bytes | str | None]
    """The Correlation Data of MQTT 5, as text."""
    correlation_data_base64: NotRequired[str | None]
    """The same in Base64, in place of `correlation_data`."""
    expiry_seconds: NotRequired[int | None]
    """After this time it is not delivered any more."""
    payload: NotRequired[bytes | str | None]
    """The payload as text. Give either this or `payload_base64`."""
    payload_base64: NotRequired[str | None]
    """The payload in Base64, with padding."""
    payload_is_utf8: NotRequired[bool | None]
    """Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5."""
    qos: NotRequired[int | None]
    """0, 1 or 2; 1 unless given. QoS 2 needs an `Idempotency-Key`."""
    response_topic: NotRequired[str | None]
    """The Response Topic of MQTT 5."""
    retain: NotRequired[bool | None]
    """Whether it becomes the retained message of its topic."""
    topic: str
    """The topic name. It has no wildcard, and does not begin with `$SYS`."""
    user_properties: NotRequired[list[UserProperty] | None]
    """The User Properties of MQTT 5, in their order. At most 128."""


class MessageBatch(TypedDict):
    """Messages to publish in this order."""

    messages: list[NewMessage]
    """1 to 100."""


class MessageOrigin(TypedDict):
    """Where a message of an integration came from."""

    client_id: NotRequired[str]
    """The client ID of its publisher."""
    id: str
    """The id that the target gets with the message."""
    time: str
    """When it was published."""
    username: NotRequired[str]
    """The username of its publisher."""


class NearLimit(TypedDict):
    """A quota of which a tenant uses 80 percent or more."""

    name: str
    """The name of the quota."""
    percent: int
    """How much of the limit that is."""
    tenant: str
    """The slug of the tenant."""
    usage: int
    """What is used of it."""


class NewToken(TypedDict):
    """`POST /v1/tenants/{tenant}/tokens`"""

    expires_in_seconds: NotRequired[int | None]
    """How long it is valid: 60 to 86,400 seconds, 900 unless given."""
    statements: list[PolicyStatement]
    """What its holder may do, if the policy of the token issuer allows it too. At most 16, of at most 1,024
    bytes together (JSON without white space). None: nothing is allowed but to connect. They cannot have
    `{label.NAME}` or `{claim.NAME}`.
    """
    username: Username
    """Who its holder is. It needs no credential."""


class ResourceUsage(TypedDict):
    """How much of a node's resource is in use."""

    total: int
    """The capacity."""
    used: int
    """The amount in use."""


class NodeResources(TypedDict):
    """What a node uses of its machine. A field is missing if the node cannot measure it."""

    cpu_millicores: NotRequired[ResourceUsage]
    """The CPU time of its process over five seconds, of the cores that it may use. 1,000 is one core."""
    disk_bytes: NotRequired[ResourceUsage]
    """The file system of its data directory, including the files of other programs."""
    memory_bytes: NotRequired[ResourceUsage]
    """The resident memory of its process, of the machine's memory or the limit of its container or service."""


class Node(TypedDict):
    """A data node, as the control plane knows it."""

    applied_revision: NotRequired[int | None]
    """The newest configuration revision that it reported; null if none yet."""
    cluster: NotRequired[str | None]
    """The id of its cluster; null if its version does not report it."""
    gone: NotRequired[bool]
    """Whether it has left, was removed, or belongs to another cluster than the accepted one. Nothing waits for
    it then.
    """
    id: str
    """A number of 64 bits, as text, since JSON readers round such numbers."""
    incarnation: int
    """Larger at each start of its process."""
    last_seen_at: str
    """When it was last heard from."""
    live: bool
    """Whether it was heard from in the last ten seconds."""
    problem: NotRequired[str | None]
    """Why it serves no device, or refuses the configuration that it is sent, or what is wrong with its keys;
    null if nothing is wrong.
    """
    push_key_fingerprints: NotRequired[list[str]]
    """A fingerprint of each key in its `push.key`."""
    resources: NotRequired[NodeResources]
    """Its CPU, memory and disk. Missing if it has not reported them in the last ten seconds."""
    server_key_fingerprints: NotRequired[list[str]]
    """A fingerprint of each key in its `server.key`. The control plane logs its own when it starts."""


class NodeData(TypedDict):
    """What a node has of a tenant."""

    node: str
    """The node: a number of 64 bits, as text."""
    queued_messages: int
    """Messages in their queues."""
    reported_at: str
    """When the node last said so."""
    retained_messages: int
    """Retained messages."""
    sessions: int
    """Stored sessions."""


class ObjectInfo(TypedDict):
    """What each of them has."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""


class OfferedProvider(TypedDict):
    """A provider as everybody may see it."""

    display_name: str
    """Its name for people."""
    name: str
    """What `POST /v1/login/oidc` takes as `provider`."""


class OidcBegin(TypedDict):
    """`POST /v1/login/oidc`"""

    organization: NotRequired[DisplayName | None]
    """The name of the new organization, if this turns out to be a sign-up. Unless given, it is made from the
    email address.
    """
    provider: str
    """The name of an identity provider."""


class OidcFinish(TypedDict):
    """`POST /v1/login/oidc/finish`: the parts of the address to which the provider has sent the browser back."""

    code: Secret
    """Its parameter `code`."""
    provider: str
    """The last segment of its path."""
    state: str
    """Its parameter `state`."""


class OidcRedirect(TypedDict):
    """Where a sign-in goes on."""

    authorization_url: str
    """The page of the provider to which the browser is to go."""


class OlderSecrets(TypedDict):
    """Valid secrets that were created before a moment."""

    api_keys: int
    """API keys, of tenants and of the platform, counted up to 100,000."""
    credential_secrets: int
    """Generated secrets of credentials, counted up to 100,000."""
    second_factors: NotRequired[int]
    """Second factors that still need a former key, whatever the moment. The control plane moves them to the
    first key by itself. Counted up to 100,000.
    """


OperationKind = Literal["delete_tenant"]
"""What an operation does."""


OperationState = Literal["running", "finished"]
"""How far an operation is, as a whole or on one node."""


class OperationNode(TypedDict):
    """One node's part of an operation."""

    finished_at: NotRequired[str | None]
    """When it had finished; null before that."""
    id: str
    """A number of 64 bits, as text, since JSON readers round such numbers."""
    rows_removed: int
    """Stored rows that it has removed so far."""
    state: OperationState
    """How far it is."""
    updated_at: NotRequired[str | None]
    """When it last reported; null before that."""


class Operation(TypedDict):
    """Work that goes on after its request was answered."""

    created_at: str
    """When it was asked for."""
    finished_at: NotRequired[str | None]
    """When the last node had finished; null before that."""
    id: str
    """`op_…`, from the `Location` of the answer."""
    kind: OperationKind
    """What is done."""
    nodes: list[OperationNode]
    """Each node that takes part, by id."""
    state: OperationState
    """How far it is."""
    tenant: str
    """The id of the tenant that it is done to."""


class Organization(TypedDict):
    """An organization."""

    billing_address: NotRequired[str | None]
    """Its postal address for bills."""
    config_revision: NotRequired[int | None]
    """In the answer to a write: the newest configuration revision. Nodes are not told of organizations, so only
    a suspension and its end have something to wait for.
    """
    created_at: str
    """When it was created."""
    customer_id: NotRequired[str | None]
    """Its id in the operator's books. Only the platform sets it."""
    id: str
    """`org_…`"""
    name: str
    """Its name for people."""
    revision: int
    """The number in its `ETag`."""
    slug: str
    """Its name in paths, unique in the installation."""
    suspension_reason: NotRequired[str | None]
    """Why the operator has suspended it; absent while it is active."""
    tax_id: NotRequired[str | None]
    """Its tax id for invoices, such as a VAT number."""
    tax_note: NotRequired[str | None]
    """What its invoices say about tax. Only the platform sets it."""


Slug = str
"""A DNS label that is not reserved: a-z, 0-9 and -, a letter first, no - last."""


class OrganizationCreate(TypedDict):
    """`POST /v1/organizations`"""

    name: NotRequired[DisplayName | None]
    """For people; the slug unless given. 1 to 128 characters."""
    slug: Slug
    """A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last."""


class OrganizationKeyCreate(TypedDict):
    """A new API key. It can neither have a scope that its creator lacks, nor outlive the key that creates it."""

    expires_at: NotRequired[datetime | str | None]
    """A time in the future from which it is refused."""
    name: DisplayName
    """For people. 1 to 128 characters."""
    role: Literal["tenant-admin", "tenant-viewer", "backend"]
    """`tenant-admin` or `tenant-viewer` under a tenant or an organization, `platform-admin` or `platform-viewer`
    under the platform. Under an organization also `backend`, for a program that creates and manages its
    tenants and templates. That key is shown as a `tenant-admin` whose `scopes` also have `tenants:create`,
    `tenants:delete` and `tenants:control`.
    """
    scopes: NotRequired[list[Literal["organizations:read", "plans:read", "plans:assign", "tenants:read", "tenants:write", "credentials:read", "credentials:write", "api_keys:read", "api_keys:write", "quotas:read", "tenants:create", "tenants:delete", "usage:read", "billing:read", "billing:write", "audit:read", "tokens:write", "events:read", "messages:read", "messages:write", "tenants:control"]] | None]
    """Its only scopes: a part of those of its role, which it has all unless this is given. A key of an
    organization may also name `tenants:create`, `tenants:delete`, `plans:assign`, `billing:read` and
    `billing:write`.
    """


class OrganizationLimits(TypedDict):
    """What the members and keys of an organization may create. These limits do not bind the platform."""

    config_revision: NotRequired[int | None]
    """In the answer to a write: the newest configuration revision. Nodes are not told of these limits, so there
    is nothing to wait for.
    """
    members: NotRequired[int | None]
    """Members at most; null is unlimited."""
    plans: list[str]
    """The plans that it may choose for its tenants."""
    revision: int
    """The number in its `ETag`, which is that of the organization."""
    tenants: NotRequired[int | None]
    """Tenants at most; null is unlimited."""


PlanName = str
"""The slug of a plan."""


class OrganizationLimitsPatch(TypedDict):
    """`PATCH /v1/platform/organizations/{organization}/limits`. What is absent stays."""

    members: NotRequired[int | None]
    """Members at most; null is unlimited."""
    plans: NotRequired[list[PlanName]]
    """The plans that it may choose for its tenants."""
    tenants: NotRequired[int | None]
    """Tenants at most; null is unlimited."""


class OrganizationLimitsPut(TypedDict):
    """`PUT /v1/platform/organizations/{organization}/limits`. What is absent becomes as in a new organization."""

    members: NotRequired[int | None]
    """Members at most: 10 unless given; null is unlimited."""
    plans: NotRequired[list[PlanName]]
    """The plans that it may choose for its tenants: only `free` unless given."""
    tenants: NotRequired[int | None]
    """Tenants at most: 3 unless given; null is unlimited."""


OrganizationName = str
"""The id or slug of an organization."""


PostalAddress = str
"""A postal address. Line feeds are its only invisible characters."""


class OrganizationPatch(TypedDict):
    """`PATCH /v1/organizations/{organization}`, a merge patch: what is absent stays."""

    billing_address: NotRequired[PostalAddress | None]
    """Its postal address for bills; null removes it."""
    name: NotRequired[DisplayName]
    """Its name for people."""
    tax_id: NotRequired[DisplayName | None]
    """Its tax id for invoices, such as a VAT number; null removes it."""


Reason = str
"""A human-readable reason."""


class OrganizationSuspend(TypedDict):
    """`POST /v1/platform/organizations/{organization}/suspend`"""

    reason: Reason
    """Why, in words for the customer. 1 to 256 characters."""


OverRate = Literal["refuse", "wait"]
"""Whether clients are slowed down or refused above a rate limit, and while the broker is busy or out of disk
space.
"""


class PasswordResetRequest(TypedDict):
    """`POST /v1/login/reset`"""

    email: EmailAddress
    """The user's email address."""


class PlanLimit(TypedDict):
    """What a plan grants of one quota."""

    limit: NotRequired[int | None]
    """How much; null is unlimited."""
    name: str
    """The quota's name."""
    unit: str
    """What it counts."""


class Price(TypedDict):
    """What one kind of usage costs."""

    included: NotRequired[int]
    """Units that are free each month."""
    per: NotRequired[int]
    """How many units the price is for; 1 unless given."""
    price: int
    """Millionths for `per` further units. A part of them costs that part of the price."""


class Prices(TypedDict):
    """What a tenant pays in a month. What has no price is free."""

    base: NotRequired[int]
    """Millionths for each month in which the tenant has connections or data."""
    connection_minutes: NotRequired[Price]
    """For the minutes of all connections."""
    currency: str
    """A code of ISO 4217, such as `EUR`. The first prices decide it for the whole installation."""
    messages: NotRequired[Price]
    """For messages from and to devices."""
    storage_gib_days: NotRequired[Price]
    """For stored GiB: the sum of each day's largest size."""
    traffic_gib: NotRequired[Price]
    """For GiB from and to devices."""


class Plan(TypedDict):
    """One version of a plan."""

    limits: list[PlanLimit]
    """What it grants: one row for every quota."""
    prices: NotRequired[Prices | None]
    """Its prices, if it has any."""
    slug: str
    """Its name, such as `free`."""
    version: NotRequired[int]
    """1, 2, 3, … New tenants get the newest."""


class PlanQuota(TypedDict):
    """What a plan grants of one quota; null is unlimited."""

    limit: int | None


class PlanQuotas(TypedDict):
    """By name of the quota."""

    api_requests_per_second: NotRequired[PlanQuota]
    """REST API requests per second for the tenant, per API server. The operator's requests do not count."""
    client_connects_per_minute: NotRequired[PlanQuota]
    """New connections per minute with the same client ID, per broker node."""
    client_deliveries_per_second: NotRequired[PlanQuota]
    """Messages delivered per second to one client."""
    client_id_bytes_max: NotRequired[PlanQuota]
    """Length of a client ID, in bytes."""
    client_inbound_bytes_per_second: NotRequired[PlanQuota]
    """Data published per second by one client."""
    client_outbound_bytes_per_second: NotRequired[PlanQuota]
    """Data delivered per second to one client, counted as whole PUBLISH packets."""
    client_publishes_per_second: NotRequired[PlanQuota]
    """Messages published per second by one client."""
    client_subscriptions_max: NotRequired[PlanQuota]
    """Subscriptions of one client."""
    clients_remembered: NotRequired[PlanQuota]
    """Clients whose last-seen time is kept in the event log."""
    connections: NotRequired[PlanQuota]
    """Clients connected at the same time."""
    connects_per_second: NotRequired[PlanQuota]
    """New connections per second. Failed logins do not count."""
    credential_connections_max: NotRequired[PlanQuota]
    """Clients connected with the same credential, per broker node."""
    credentials: NotRequired[PlanQuota]
    """Device credentials in the tenant."""
    deliveries_per_second: NotRequired[PlanQuota]
    """Messages delivered per second, counted once for each subscriber."""
    events_kept: NotRequired[PlanQuota]
    """Events kept in the event log, for up to 30 days."""
    filters_per_packet_max: NotRequired[PlanQuota]
    """Topic filters in one SUBSCRIBE packet."""
    inbound_bytes_per_second: NotRequired[PlanQuota]
    """Data published per second, including topics, payloads and properties."""
    integrations: NotRequired[PlanQuota]
    """Integrations with HTTP endpoints, databases and other brokers."""
    keep_alive_max_seconds: NotRequired[PlanQuota]
    """The longest keep-alive interval that a client can use."""
    memory_bytes: NotRequired[PlanQuota]
    """Data buffered in memory for connected clients, per broker node. A message for two clients counts twice."""
    message_expiry_max_seconds: NotRequired[PlanQuota]
    """How long a message stays queued or retained."""
    outbound_bytes_per_second: NotRequired[PlanQuota]
    """Data delivered per second, counted once for each subscriber."""
    packet_bytes_max: NotRequired[PlanQuota]
    """Size of any packet after CONNECT."""
    publishes_per_second: NotRequired[PlanQuota]
    """Messages published per second by all clients. Bursts of up to two seconds' worth are allowed."""
    queue_bytes: NotRequired[PlanQuota]
    """Total size of the messages queued for one persistent session."""
    queue_messages: NotRequired[PlanQuota]
    """Messages in the queue of one persistent session."""
    receive_maximum: NotRequired[PlanQuota]
    """Messages that a client can publish before it must wait for an acknowledgement."""
    retained_bytes: NotRequired[PlanQuota]
    """Total size of retained messages, including topics and properties."""
    retained_messages: NotRequired[PlanQuota]
    """Topics with a retained message."""
    session_bytes: NotRequired[PlanQuota]
    """Total size of the messages queued for persistent sessions. A message in two queues counts twice."""
    session_expiry_max_seconds: NotRequired[PlanQuota]
    """How long a persistent session is kept after its client disconnects."""
    sessions: NotRequired[PlanQuota]
    """Persistent sessions, online or offline. A session that exists only for a shared subscription counts, but
    is never refused.
    """
    share_members_max: NotRequired[PlanQuota]
    """Members of one shared subscription."""
    stored_bytes_per_second: NotRequired[PlanQuota]
    """Data queued or retained per second. Each copy counts as at least 1,024 bytes."""
    subscribes_per_second: NotRequired[PlanQuota]
    """Topic filters per second in SUBSCRIBE and UNSUBSCRIBE packets."""
    subscriptions: NotRequired[PlanQuota]
    """Subscriptions of all persistent sessions."""
    topic_aliases_max: NotRequired[PlanQuota]
    """Topic aliases that one client may define."""
    topic_bytes_max: NotRequired[PlanQuota]
    """Length of a topic name or filter, in bytes."""
    topic_levels_max: NotRequired[PlanQuota]
    """Levels of a topic name or filter."""
    transient_subscriptions: NotRequired[PlanQuota]
    """Subscriptions of non-persistent sessions, per broker node."""
    will_bytes_max: NotRequired[PlanQuota]
    """Size of a will message, including its topic, payload and properties."""


class PlanChange(TypedDict):
    """`POST /v1/platform/plans/{plan}/versions`"""

    prices: NotRequired[Prices | None]
    """All its prices. Null removes them. If it is absent, those of the newest version stay."""
    quotas: NotRequired[PlanQuotas]
    """What differs from the newest version, by name of the quota."""


class PlanChangeCharges(TypedDict):
    """How a change of plan at this second would alter the running month's invoice, in millionths.

    A tenant without usage is priced as if it had some. An organization's spend limit and its credits are not
    applied.
    """

    base_charges: int
    """The `base_charges` that the tenant's invoice would have: each plan's base price, prorated."""
    charged_back: int
    """What earlier usage would cost more, because the month would include less. `increase` and `decrease` take
    it into account.
    """
    currency: str
    """A code of ISO 4217."""
    decrease: int
    """By how much it would fall."""
    increase: int
    """By how much the payer's total would rise. This includes a deleted tenant that the tenant would continue."""
    month: str
    """The running month, such as `2027-01`."""


class PlanMove(TypedDict):
    """`PUT /v1/platform/tenants/{tenant}/plan-version`"""

    version: NotRequired[int | None]
    """A version of the tenant's plan; null or absent is the newest."""


class PlanPreview(TypedDict):
    """What a change of plan would mean for a tenant."""

    charges: NotRequired[PlanChangeCharges | None]
    """What the change would cost in the running month. It is absent for the tenant's own plan, and while no plan
    has had prices.
    """
    lowered_quotas: list[LoweredQuota]
    """The quotas that would be lower. One that the operator has overridden stays as it is."""
    plan: str
    """The slug of the plan."""
    prices: NotRequired[Prices | None]
    """The prices of that version; null if it has none."""
    reversible: bool
    """Whether the caller could change back to the tenant's present plan, in its present version."""
    version: int
    """The version that the tenant would have."""


class PlanPrices(TypedDict):
    """The prices of one version of a plan."""

    plan: str
    """The slug of the plan."""
    prices: NotRequired[Prices | None]
    """Null if this version has none."""
    version: int
    """Its version."""


class PlatformInvitationCreate(TypedDict):
    """`POST /v1/platform/invitations`"""

    email: EmailAddress
    """The email address of the person to invite."""
    role: PlatformRole
    """The role that the person gets in the platform."""
    show_link: NotRequired[bool]
    """True shows the link instead of mailing it."""


class PlatformKeyCreate(TypedDict):
    """A new API key. It can neither have a scope that its creator lacks, nor outlive the key that creates it."""

    expires_at: NotRequired[datetime | str | None]
    """A time in the future from which it is refused."""
    name: DisplayName
    """For people. 1 to 128 characters."""
    role: Literal["platform-admin", "platform-viewer"]
    """`tenant-admin` or `tenant-viewer` under a tenant or an organization, `platform-admin` or `platform-viewer`
    under the platform. Under an organization also `backend`, for a program that creates and manages its
    tenants and templates. That key is shown as a `tenant-admin` whose `scopes` also have `tenants:create`,
    `tenants:delete` and `tenants:control`.
    """
    scopes: NotRequired[list[Literal["organizations:read", "organizations:write", "plans:read", "plans:assign", "tenants:read", "tenants:write", "tenants:manage", "credentials:read", "credentials:write", "api_keys:read", "api_keys:write", "quotas:read", "quotas:write", "platform:read", "platform_api_keys:read", "platform_api_keys:write", "tenants:create", "tenants:delete", "organization_api_keys:read", "organization_api_keys:write", "members:read", "members:write", "users:read", "users:write", "usage:read", "billing:read", "billing:write", "audit:read", "tokens:write", "events:read", "messages:read", "messages:write", "tenants:control"]] | None]
    """Its only scopes: a part of those of its role, which it has all unless this is given. A key of an
    organization may also name `tenants:create`, `tenants:delete`, `plans:assign`, `billing:read` and
    `billing:write`.
    """


class PolicyVariable(TypedDict):
    """A label or claim in a policy, and what it stands for."""

    name: str
    """As it stands in the policy, such as `{label.site}`."""
    value: str | None
    """Null if the device has none, or one that cannot be a topic level."""


class PolicyDecision(TypedDict):
    """What a policy says."""

    allowed: bool
    """Whether the device may do it."""
    applied: NotRequired[Applied | None]
    """After a request with `?wait=applied`."""
    nearest: NotRequired[PolicyStatement]
    """If nothing allows it: the statement that comes nearest."""
    reason: str
    """Why, in a sentence."""
    statement: NotRequired[PolicyStatement]
    """The statement that decides; absent if none does."""
    variables: NotRequired[list[PolicyVariable]]
    """The labels and claims that the policy uses; absent if there are none."""


class PolicyPreview(TypedDict):
    """What other statements would do to the connections and queues that use a shared policy. Each connection
    counts once, for its gravest effect.
    """

    disconnected: int
    """Among them, those that would end: they may not connect, or may not keep a subscription."""
    examined: int
    """Connections that use the policy, and were judged."""
    examples: list[AffectedConnection]
    """At most 20 of the affected connections, the gravest first."""
    filtered: int
    """Those with a subscription that would get only a part of what it matches, or nothing, while the connection
    stays.
    """
    nodes_missing: int
    """Live nodes that did not answer. Their connections are in no count."""
    not_examined: int
    """Connections that may use the policy, but were not judged: they were too busy, or beyond the 10,000 of
    their node.
    """
    queued_denied: NotRequired[int]
    """Messages in the queues of sessions, online or offline, that their readers would not be allowed to get.
    Such a message is dropped when it is due.
    """
    queued_incomplete: NotRequired[bool]
    """There may be more of those, because not all queued messages were judged. A preview judges up to 100,000."""
    refused: int
    """Those that may publish to their last topic now, but could not then."""


class PolicyPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/policies/{policy}`"""

    statements: list[PolicyStatement]
    """At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to
    connect.
    """


class PolicyRename(TypedDict):
    """`POST /v1/tenants/{tenant}/policies/{policy}/rename`"""

    name: str
    """The new name: a-z, 0-9 and -, a letter first, no - last."""


class PolicyTest(TypedDict):
    """`POST /v1/tenants/{tenant}/policies/test`: may a device do this?"""

    action: PolicyAction
    """What it wants to do."""
    claims: NotRequired[dict[str, str]]
    """What `{claim.NAME}` stands for."""
    client_id: NotRequired[str | None]
    """The client identifier of the device; its user name if it is absent."""
    credential: NotRequired[str | None]
    """The id or user name of a credential."""
    labels: NotRequired[Labels]
    """What `{label.NAME}` stands for. These take precedence over the labels of the credential."""
    login: NotRequired[str | None]
    """The name or id of the certificate authority, token issuer or login webhook that confirms `username`, in
    place of a policy. Then it is also decided whether a credential of that name gives the rights.
    """
    policy: NotRequired[Policy | None]
    """Statements that are not saved, in place of `policy_name`."""
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of that of the credential. Without a credential, `username` says who
    asks.
    """
    topic: NotRequired[str | None]
    """The topic or, to subscribe, the topic filter. Absent for `connect`."""
    username: NotRequired[str | None]
    """The user name of the device, if no credential is named."""


class Problem(TypedDict):
    """Why a request was refused."""

    code: ErrorCode
    """A fixed code for programs."""
    current_etag: NotRequired[str | None]
    """With `stale_revision` and `already_exists`: the `ETag` that is current."""
    detail: str
    """What is wrong with this request, and what would be right."""
    errors: NotRequired[list[FieldError]]
    """Each wrong field of the body; empty for other refusals."""
    instance: str
    """The path that was asked for."""
    missing_scope: NotRequired[str | None]
    """With `forbidden`: the scope that the caller lacks."""
    request_id: str
    """The id of the request. Name it when you ask for help."""
    status: int
    """The HTTP status again."""
    title: str
    """The code in words."""
    type: str
    """A page about the code, relative to the API's address."""
    limit: NotRequired[str]
    """The name of the limit or setting that refuses it."""


ProtocolVersions = Literal["all", "only_3", "from_3_1_1", "only_5"]
"""The MQTT versions that clients can use. Others get CONNACK 0x84 (MQTT 3: 0x01)."""


class PurgeResult(TypedDict):
    """What one call of a purge has done."""

    count: int
    """How many messages it has removed, or with `dry_run` would remove: at most 1,000."""
    more: bool
    """Whether further topics may match. Then call again with `next_cursor`."""
    next_cursor: NotRequired[str | None]
    """With `more`: send it as `cursor`. Valid for one day."""


QueueKind = Literal["session", "shared_subscription", "backlog", "dead_letters", "unknown"]
"""Whose a queue is."""


class Queue(TypedDict):
    """A queue in which messages wait."""

    bytes: int
    """Their stored size."""
    client_id: NotRequired[str]
    """The client identifier of a session."""
    filter: NotRequired[str]
    """The filter of a shared subscription, such as `$share/workers/jobs/#`."""
    id: str
    """An opaque text that names it in paths."""
    integration: NotRequired[str]
    """The name of the integration that has this backlog or these dead letters. Absent if the tenant no longer
    has it.
    """
    kind: QueueKind
    """Whose it is."""
    last_sequence: int
    """The `sequence` of its newest message."""
    messages: int
    """How many messages it has, including expired ones that are not removed yet."""


QueueOverflow = Literal["wait", "drop_oldest", "drop_newest", "refuse_publisher"]
"""What happens when the tenant's storage, or one queue, is full. It also holds for the backlogs of
integrations.
"""


class QueuedMessage(TypedDict):
    """A message that waits in a queue, or that its receiver has not acknowledged."""

    content_type: NotRequired[str]
    """The Content Type of MQTT 5."""
    correlation_data: NotRequired[str]
    """The Correlation Data of MQTT 5, if it is text."""
    correlation_data_base64: NotRequired[str]
    """Otherwise the Correlation Data in Base64."""
    expires_at: NotRequired[str | None]
    """When it expires; null if it never does."""
    next_offset: NotRequired[int | None]
    """The byte at which the rest of the payload begins; null if the payload ends here."""
    payload: NotRequired[str]
    """The part of the payload, if it is text: UTF-8 without control characters other than tabs and line breaks."""
    payload_base64: NotRequired[str]
    """Otherwise that part in Base64."""
    payload_is_utf8: NotRequired[bool]
    """Whether its publisher has marked the payload as UTF-8: the Payload Format Indicator of MQTT 5."""
    properties_omitted: NotRequired[bool]
    """Whether the properties of MQTT 5 are left out here, because they have more than 32 KiB."""
    qos: int
    """Its QoS. In a queue: the QoS with which it is delivered."""
    response_topic: NotRequired[str]
    """The Response Topic of MQTT 5."""
    size: int
    """The length of the whole payload, in bytes."""
    stored_at: str
    """When it was stored."""
    topic: str
    """Its topic."""
    user_properties: NotRequired[list[UserProperty]]
    """The User Properties of MQTT 5, in their order."""
    version: str
    """An opaque text. If it differs between two parts of a payload, the message was replaced meanwhile. The
    `ETag` of a retained message is `"r<version>"`.
    """
    error: NotRequired[str]
    """Among dead letters: why the target has rejected it. For people."""
    origin: NotRequired[MessageOrigin]
    """In a backlog and among dead letters: where it came from."""
    retain: NotRequired[bool]
    """Whether it is delivered with the RETAIN flag. Absent in the list of a client's queue."""
    sequence: int
    """Its number in the queue. Later messages have higher ones."""


QuotaSource = Literal["plan", "override"]
"""Where the effective value of a quota comes from."""


class Quota(TypedDict):
    """One quota of a tenant."""

    at_limit: AtLimit
    """What a device sees at the limit."""
    capped: NotRequired[bool]
    """Whether `limit` is a cap of the tenant or its template. A cap is enforced in spite of `observe`."""
    description: str
    """One sentence for people."""
    ends_at: NotRequired[str | None]
    """When the override ends; null if there is none, or it stays."""
    exceeded: NotRequired[int | None]
    """How often it has refused or delayed something, or would have; null if that is not counted."""
    limit: NotRequired[int | None]
    """The effective value; null is unlimited."""
    name: str
    """Its name, such as `connections`."""
    observe: NotRequired[bool]
    """The limit is not enforced. What exceeds it is only counted."""
    peak: NotRequired[int | None]
    """The highest usage that nodes have reported."""
    plan_limit: NotRequired[int | None]
    """What the plan grants; null is unlimited."""
    reason: NotRequired[str | None]
    """Why it is overridden, in the words of who did it."""
    reported_at: NotRequired[str | None]
    """When a node last reported a change of these figures."""
    scope: str
    """Whose total it bounds."""
    source: QuotaSource
    """Where the value comes from, before any cap."""
    uncapped_limit: NotRequired[int]
    """If it is capped: what the plan or the override grants. Absent if that is unlimited."""
    unit: str
    """What it counts."""
    usage: NotRequired[int | None]
    """What is used of it; null if that is not measured."""


class QuotaOverride(TypedDict):
    """What overrides the plan for one quota."""

    ends_after_seconds: NotRequired[int | None]
    """After this time the plan's value holds again."""
    limit: int | None
    """At least 1 and at most the platform's maximum; null is unlimited. Never absent."""
    observe: NotRequired[bool]
    """Only counts what exceeds the limit, and enforces none. For totals and rates of the whole tenant."""


class QuotaOverrides(TypedDict):
    """By name of the quota."""

    api_requests_per_second: NotRequired[QuotaOverride]
    client_connects_per_minute: NotRequired[QuotaOverride]
    client_deliveries_per_second: NotRequired[QuotaOverride]
    client_id_bytes_max: NotRequired[QuotaOverride]
    client_inbound_bytes_per_second: NotRequired[QuotaOverride]
    client_outbound_bytes_per_second: NotRequired[QuotaOverride]
    client_publishes_per_second: NotRequired[QuotaOverride]
    client_subscriptions_max: NotRequired[QuotaOverride]
    clients_remembered: NotRequired[QuotaOverride]
    connections: NotRequired[QuotaOverride]
    connects_per_second: NotRequired[QuotaOverride]
    credential_connections_max: NotRequired[QuotaOverride]
    credentials: NotRequired[QuotaOverride]
    deliveries_per_second: NotRequired[QuotaOverride]
    events_kept: NotRequired[QuotaOverride]
    filters_per_packet_max: NotRequired[QuotaOverride]
    inbound_bytes_per_second: NotRequired[QuotaOverride]
    integrations: NotRequired[QuotaOverride]
    keep_alive_max_seconds: NotRequired[QuotaOverride]
    memory_bytes: NotRequired[QuotaOverride]
    message_expiry_max_seconds: NotRequired[QuotaOverride]
    outbound_bytes_per_second: NotRequired[QuotaOverride]
    packet_bytes_max: NotRequired[QuotaOverride]
    publishes_per_second: NotRequired[QuotaOverride]
    queue_bytes: NotRequired[QuotaOverride]
    queue_messages: NotRequired[QuotaOverride]
    receive_maximum: NotRequired[QuotaOverride]
    retained_bytes: NotRequired[QuotaOverride]
    retained_messages: NotRequired[QuotaOverride]
    session_bytes: NotRequired[QuotaOverride]
    session_expiry_max_seconds: NotRequired[QuotaOverride]
    sessions: NotRequired[QuotaOverride]
    share_members_max: NotRequired[QuotaOverride]
    stored_bytes_per_second: NotRequired[QuotaOverride]
    subscribes_per_second: NotRequired[QuotaOverride]
    subscriptions: NotRequired[QuotaOverride]
    topic_aliases_max: NotRequired[QuotaOverride]
    topic_bytes_max: NotRequired[QuotaOverride]
    topic_levels_max: NotRequired[QuotaOverride]
    transient_subscriptions: NotRequired[QuotaOverride]
    will_bytes_max: NotRequired[QuotaOverride]


class QuotaOverridesPatch(TypedDict):
    """By name of the quota."""

    api_requests_per_second: NotRequired[QuotaOverride | None]
    client_connects_per_minute: NotRequired[QuotaOverride | None]
    client_deliveries_per_second: NotRequired[QuotaOverride | None]
    client_id_bytes_max: NotRequired[QuotaOverride | None]
    client_inbound_bytes_per_second: NotRequired[QuotaOverride | None]
    client_outbound_bytes_per_second: NotRequired[QuotaOverride | None]
    client_publishes_per_second: NotRequired[QuotaOverride | None]
    client_subscriptions_max: NotRequired[QuotaOverride | None]
    clients_remembered: NotRequired[QuotaOverride | None]
    connections: NotRequired[QuotaOverride | None]
    connects_per_second: NotRequired[QuotaOverride | None]
    credential_connections_max: NotRequired[QuotaOverride | None]
    credentials: NotRequired[QuotaOverride | None]
    deliveries_per_second: NotRequired[QuotaOverride | None]
    events_kept: NotRequired[QuotaOverride | None]
    filters_per_packet_max: NotRequired[QuotaOverride | None]
    inbound_bytes_per_second: NotRequired[QuotaOverride | None]
    integrations: NotRequired[QuotaOverride | None]
    keep_alive_max_seconds: NotRequired[QuotaOverride | None]
    memory_bytes: NotRequired[QuotaOverride | None]
    message_expiry_max_seconds: NotRequired[QuotaOverride | None]
    outbound_bytes_per_second: NotRequired[QuotaOverride | None]
    packet_bytes_max: NotRequired[QuotaOverride | None]
    publishes_per_second: NotRequired[QuotaOverride | None]
    queue_bytes: NotRequired[QuotaOverride | None]
    queue_messages: NotRequired[QuotaOverride | None]
    receive_maximum: NotRequired[QuotaOverride | None]
    retained_bytes: NotRequired[QuotaOverride | None]
    retained_messages: NotRequired[QuotaOverride | None]
    session_bytes: NotRequired[QuotaOverride | None]
    session_expiry_max_seconds: NotRequired[QuotaOverride | None]
    sessions: NotRequired[QuotaOverride | None]
    share_members_max: NotRequired[QuotaOverride | None]
    stored_bytes_per_second: NotRequired[QuotaOverride | None]
    subscribes_per_second: NotRequired[QuotaOverride | None]
    subscriptions: NotRequired[QuotaOverride | None]
    topic_aliases_max: NotRequired[QuotaOverride | None]
    topic_bytes_max: NotRequired[QuotaOverride | None]
    topic_levels_max: NotRequired[QuotaOverride | None]
    transient_subscriptions: NotRequired[QuotaOverride | None]
    will_bytes_max: NotRequired[QuotaOverride | None]


class Quotas(TypedDict):
    """Every quota of a tenant."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The pushed change that made them so."""
    data: list[Quota]
    """One row for every quota there is."""
    dropped: NotRequired[dict[str, int]]
    """How many messages were ever dropped, by reason, such as `queue_full` or `session_ended`. Left out if none
    were.
    """
    plan: str
    """The plan of the tenant."""
    plan_version: NotRequired[int]
    """The version of the plan that the tenant has."""
    revision: int
    """Their number: the `ETag`. A change of plan moves it too; usage does not."""


class QuotasPatch(TypedDict):
    """`PATCH /v1/platform/tenants/{tenant}/quotas`: a merge patch over the names of quotas. A name that is
    absent stays, `null` removes its override (back to the plan), `{"limit": null}` makes it unlimited.
    """

    quotas: QuotaOverridesPatch
    """By name of the quota."""
    reason: NotRequired[Reason | None]
    """Why. 1 to 256 characters."""


class QuotasPut(TypedDict):
    """`PUT /v1/platform/tenants/{tenant}/quotas`: these are all the overrides. A quota that is not named falls
    back to the plan.
    """

    quotas: QuotaOverrides
    """By name of the quota."""
    reason: NotRequired[Reason | None]
    """Why. 1 to 256 characters."""


class RangeLeaderPut(TypedDict):
    """Who is to lead a range."""

    node: str
    """The id of one of its voters."""


class Receiver(TypedDict):
    """A client whose subscriptions match a topic."""

    client_id: str
    """Its client identifier."""
    direct: bool
    """Whether one of them is not shared, so that it gets every message."""
    groups: list[str]
    """The shared ones, such as `$share/workers/jobs/#`; at most 16."""
    online: bool
    """Whether it is connected."""
    qos: int
    """The highest QoS of those subscriptions."""


class Receivers(TypedDict):
    """The clients whose subscriptions match a topic."""

    clients: int
    """How many there are. Each counts once, however many of its subscriptions match."""
    complete: bool
    """False if more than 100,000 subscriptions match on a node. Then there are more receivers than these."""
    data: list[Receiver]
    """The first 100: shorter identifiers first."""
    groups: int
    """How many shared subscriptions match. One member of each gets a message."""
    nodes_missing: int
    """Live nodes that did not answer. If it is not 0, clients with a transient session may be missing here."""
    offline: int
    """How many are not. Their sessions keep messages of QoS 1 and 2 for them."""
    online: int
    """How many of them are connected."""


class RecoveryCodes(TypedDict):
    """Codes that stand in for the authenticator app. They are shown only here."""

    recovery_codes: list[Secret]
    """Each is accepted once."""


class ReservedSlug(TypedDict):
    """The slug of a deleted tenant. Only the former owner can use it again, until the platform releases it."""

    organization: NotRequired[str | None]
    """The id of the organization that may use it. If it is null, only a tenant without an organization may."""
    reserved_at: str
    """When the tenant was deleted."""
    slug: str
    """The slug."""
    tenant: str
    """The id of the deleted tenant."""


RetainAvailable = Literal["yes", "no"]
"""Whether clients can publish retained messages. If not, doing so ends the connection with 0x9A (MQTT 3: it
is acknowledged and dropped).
"""


class RetainedLevel(TypedDict):
    """One level in the tree of a tenant's retained topics."""

    has_children: bool
    """Whether there are levels below it. List them with `topic` and a `/` as `topic_prefix`."""
    has_message: bool
    """Whether that topic has a retained message."""
    name: str
    """The text of the level. It may be empty, as between the slashes of `a//b`."""
    topic: str
    """The topic that ends with this level."""


class RetainedMessagePut(TypedDict):
    """`PUT /v1/tenants/{tenant}/retained/message`"""

    content_type: NotRequired[str | None]
    """The Content Type of MQTT 5."""
    correlation_data: NotRequired[bytes | str | None]
    """The Correlation Data of MQTT 5, as text."""
    correlation_data_base64: NotRequired[str | None]
    """The same in Base64, in place of `correlation_data`."""
    expiry_seconds: NotRequired[int | None]
    """After this time it is removed."""
    payload: NotRequired[bytes | str | None]
    """The payload as text; not empty. Give either this or `payload_base64`."""
    payload_base64: NotRequired[str | None]
    """The payload in Base64, with padding."""
    payload_is_utf8: NotRequired[bool | None]
    """Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5."""
    qos: NotRequired[int | None]
    """0, 1 or 2; 1 unless given. With 0, the response does not wait until the message is stored."""
    response_topic: NotRequired[str | None]
    """The Response Topic of MQTT 5."""
    user_properties: NotRequired[list[UserProperty] | None]
    """The User Properties of MQTT 5, in their order. At most 128."""


RetainedPatch = dict[str, Any]
"""The changes to a JSON object (RFC 7396). Objects are merged member by member, null removes a member, and
any other value replaces it.
"""


class RetainedPurge(TypedDict):
    """`POST /v1/tenants/{tenant}/retained/purge`"""

    cursor: NotRequired[str | None]
    """The `next_cursor` of the call before, which had the same `filter` and `dry_run`."""
    dry_run: NotRequired[bool]
    """Only count the messages."""
    filter: str
    """The topic filter, of at most 1,900 bytes. `#` does not match topics that begin with `$`."""


class SecondFactor(TypedDict):
    """The second factor of the user who is calling."""

    enabled: bool
    """Whether a sign-in needs a code."""
    recovery_codes_left: int
    """Recovery codes that were not used yet."""


class SecondFactorBegin(TypedDict):
    """`POST /v1/me/second-factor/setup`"""

    current_password: NotRequired[str | None]
    """The user's password. It is not needed in the first ten minutes after a sign-in."""


class SecondFactorProof(TypedDict):
    """Shows that the caller has the second factor."""

    second_factor_code: Secret
    """The 6 digits from the authenticator app, or a recovery code. Each is accepted once."""


class SecondFactorRequirement(TypedDict):
    """Whether an organization requires a second factor."""

    required: bool
    """Whether its members need one. The platform may require it all the same."""
    revision: int
    """The number in its `ETag`, which is that of the organization."""


class SecondFactorRequirementPut(TypedDict):
    """`PUT /v1/organizations/{organization}/second-factor`"""

    required: bool
    """Whether its members need a second factor."""


class SecondFactorSettings(TypedDict):
    """Of whom the platform requires a second factor."""

    required_for_members: bool
    """Whether a role in any organization needs one."""
    required_for_staff: bool
    """Whether a role of the platform needs one."""
    revision: int
    """The number in its `ETag`."""


class SecondFactorSettingsPut(TypedDict):
    """`PUT /v1/platform/second-factor`"""

    required_for_members: bool
    """Whether a role in any organization needs one. Otherwise each organization decides."""
    required_for_staff: bool
    """Whether a role of the platform needs a second factor."""


class SecondFactorSetup(TypedDict):
    """A key for an authenticator app. It is shown only here."""

    secret: Secret
    """The key in Base32, for TOTP with SHA-1, 6 digits and 30 seconds."""
    uri: Secret
    """The same as `otpauth://totp/…`, which apps scan as a QR code."""


class Seller(TypedDict):
    """Who issues the invoices that are not closed yet."""

    address: NotRequired[str | None]
    """Its postal address."""
    config_revision: NotRequired[int | None]
    """After a write: the number of the newest configuration change."""
    name: str
    """Its legal name."""
    note: NotRequired[str | None]
    """A text below each invoice, such as how to pay."""
    revision: int
    """The number in its `ETag`."""
    tax_id: NotRequired[str | None]
    """Such as a VAT number."""


class SellerPut(TypedDict):
    """`PUT /v1/platform/seller`. What is absent is removed."""

    address: NotRequired[PostalAddress | None]
    """Its postal address."""
    name: DisplayName
    """Its legal name."""
    note: NotRequired[InvoiceNote | None]
    """A text below each invoice, such as how to pay."""
    tax_id: NotRequired[DisplayName | None]
    """Such as a VAT number."""


SessionHandover = Literal["same_login", "credentials_and_authorities", "all_logins"]
"""Which authentication methods can take over a session with the same username. Others get CONNACK 0x85 (MQTT
3: 0x02).
"""


class SettingChoices(TypedDict):
    """Values for some settings, by name."""

    event_log: NotRequired[Literal["off", "on"]]
    integration_qos0: NotRequired[Literal["live", "queue"]]
    max_inflight: NotRequired[Literal["auto", "1", "5", "10", "20", "100", "1000"]]
    maximum_qos: NotRequired[Literal["0", "1", "2"]]
    over_rate: NotRequired[Literal["refuse", "wait"]]
    protocol_versions: NotRequired[Literal["all", "only_3", "from_3_1_1", "only_5"]]
    queue_overflow: NotRequired[Literal["wait", "drop_oldest", "drop_newest", "refuse_publisher"]]
    retain_available: NotRequired[Literal["yes", "no"]]
    session_handover: NotRequired[Literal["same_login", "credentials_and_authorities", "all_logins"]]
    shared_subscription_strategy: NotRequired[Literal["random", "round_robin", "sticky"]]
    shared_subscriptions_available: NotRequired[Literal["yes", "no"]]
    subscription_ids_available: NotRequired[Literal["yes", "no"]]
    wide_subscriptions: NotRequired[Literal["refuse", "filter"]]
    wildcard_subscriptions_available: NotRequired[Literal["yes", "no"]]


class SharedPolicy(TypedDict):
    """A policy that credentials share."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    statements: list[PolicyStatement]
    """At most 16, of at most 1,024 bytes together (JSON without white space). None: nothing is allowed but to
    connect.
    """


SharedSubscriptionStrategy = Literal["random", "round_robin", "sticky"]
"""How messages are distributed within a shared subscription. Connected members are preferred. Ordered groups
(`$oshare`) are always sticky.
"""


SharedSubscriptionsAvailable = Literal["yes", "no"]
"""Whether new subscriptions can be shared. If not, they get SUBACK 0x9E (MQTT 3: 0x80)."""


class SignIn(TypedDict):
    """`POST /v1/login`"""

    email: EmailAddress
    """The user's email address."""
    password: Secret
    """The user's password."""
    second_factor_code: NotRequired[str | None]
    """If the user has a second factor: the 6 digits from the authenticator app, or a recovery code."""


class SignInOptions(TypedDict):
    """What a page for signing in can offer."""

    mail: bool
    """Whether mail is sent. Resetting a password and signing up without a provider need that."""
    providers: list[OfferedProvider]
    """The first 50 providers that are bound to no organization, by name."""
    public_url: NotRequired[str | None]
    """The only origin from which people can sign in, such as `https://cloud.example.com`. If it is null, only
    API keys work.
    """
    sign_up: bool
    """Whether newcomers may sign up through these providers."""


class SignUp(TypedDict):
    """`POST /v1/sign-up`"""

    email: EmailAddress
    """Where the link is mailed to."""
    organization: NotRequired[DisplayName | None]
    """The name of the new organization. Unless given, it is made from the address."""


class SignUpSettings(TypedDict):
    """Who may sign up, and what they get."""

    config_revision: NotRequired[int | None]
    """In the response to a write: the newest configuration revision. Nodes are not told of sign-up."""
    enabled: bool
    """Whether sign-up is open."""
    mail_domains: list[str]
    """The domains that email addresses may have. If there is none, every domain is allowed."""
    other_plans: NotRequired[list[str]]
    """The other plans that it may choose, or change to."""
    plan: str
    """The first plan that a new organization may choose for its tenants."""
    revision: int
    """The number in its `ETag`."""
    sign_ups_per_day: int
    """The most sign-ups in 24 hours."""


class SignUpSettingsPut(TypedDict):
    """`PUT /v1/platform/sign-up`. A field that is absent or null keeps what it had."""

    enabled: bool
    """Whether sign-up is open. That needs `--public-url`, and mail or a provider that is bound to no
    organization.
    """
    mail_domains: NotRequired[list[MailDomain] | None]
    """The domains that email addresses may have, without their subdomains. If there is none, every domain is
    allowed.
    """
    other_plans: NotRequired[list[PlanName] | None]
    """The other plans that it may choose, or change to. Organizations that exist keep their own list."""
    plan: NotRequired[PlanName | None]
    """The first plan that a new organization may choose for its tenants; `free` at first."""
    sign_ups_per_day: NotRequired[int | None]
    """The most sign-ups in 24 hours; 100 at first. One by mail counts when its mail is sent."""


class SingleSignOn(TypedDict):
    """How the members of an organization sign in."""

    config_revision: NotRequired[int | None]
    """In the response to a write: the newest configuration revision. Nodes are not told of this."""
    providers: list[OfferedProvider]
    """The first 50 providers that are bound to the organization, by name."""
    required: bool
    """Whether a session has rights in the organization only if it came through one of `providers`. It has no
    effect while there is none.
    """
    revision: int
    """The number in its `ETag`."""


class SingleSignOnPut(TypedDict):
    """`PUT /v1/organizations/{organization}/single-sign-on`"""

    required: bool
    """Whether a session has rights in the organization only if it came through its identity provider."""


SpendAction = Literal["notify", "stop"]
"""What happens when a spend limit is reached. With either, owners are notified at 50, 80 and 100 percent."""


class SpendLimit(TypedDict):
    """A bound on the charges for usage in each month. Base prices do not count."""

    action: SpendAction
    """What happens when it is reached."""
    amount: int
    """In millionths. 0 allows only what the plan includes."""
    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    cap: NotRequired[int | None]
    """With `stop`, the most that this month is charged for usage. It is above `amount` if more was spent when
    the limit was set. What a downgrade charges back for included units comes on top.
    """
    config_revision: NotRequired[int | None]
    """After a write: the number of the newest configuration change."""
    currency: NotRequired[str | None]
    """A code of ISO 4217; null while no plan has had prices."""
    month: str
    """The running month, such as `2027-01`."""
    reached: bool
    """Whether `spent` has reached `amount`."""
    revision: int
    """The number in its `ETag`. Usage does not change it."""
    spent: int
    """The charges for usage in that month at the last check, in millionths, before this limit caps them."""


class SpendLimitPut(TypedDict):
    """`PUT …/spend-limit`"""

    action: SpendAction
    """What happens when it is reached."""
    amount: int
    """Charges for usage in a month, in millionths. 0 allows only what the plan includes."""


class StoredMessage(TypedDict):
    """A stored message with a part of its payload."""

    content_type: NotRequired[str]
    """The Content Type of MQTT 5."""
    correlation_data: NotRequired[str]
    """The Correlation Data of MQTT 5, if it is text."""
    correlation_data_base64: NotRequired[str]
    """Otherwise the Correlation Data in Base64."""
    expires_at: NotRequired[str | None]
    """When it expires; null if it never does."""
    next_offset: NotRequired[int | None]
    """The byte at which the rest of the payload begins; null if the payload ends here."""
    payload: NotRequired[str]
    """The part of the payload, if it is text: UTF-8 without control characters other than tabs and line breaks."""
    payload_base64: NotRequired[str]
    """Otherwise that part in Base64."""
    payload_is_utf8: NotRequired[bool]
    """Whether its publisher has marked the payload as UTF-8: the Payload Format Indicator of MQTT 5."""
    properties_omitted: NotRequired[bool]
    """Whether the properties of MQTT 5 are left out here, because they have more than 32 KiB."""
    qos: int
    """Its QoS. In a queue: the QoS with which it is delivered."""
    response_topic: NotRequired[str]
    """The Response Topic of MQTT 5."""
    size: int
    """The length of the whole payload, in bytes."""
    stored_at: str
    """When it was stored."""
    topic: str
    """Its topic."""
    user_properties: NotRequired[list[UserProperty]]
    """The User Properties of MQTT 5, in their order."""
    version: str
    """An opaque text. If it differs between two parts of a payload, the message was replaced meanwhile. The
    `ETag` of a retained message is `"r<version>"`.
    """


SubscriptionIdsAvailable = Literal["yes", "no"]
"""Whether new subscriptions can have an identifier. If not, they get SUBACK 0xA1."""


class SubscriptionPut(TypedDict):
    """How a client is subscribed."""

    qos: int
    """The highest QoS with which messages are sent to it: 0, 1 or 2."""


SuspensionCause = Literal["operator", "organization_suspended", "owner", "spend_limit", "organization_spend_limit", "credit_limit", "unknown"]
"""Why a tenant is suspended. More causes may come in v1."""


class TaxNotePut(TypedDict):
    """`PUT /v1/platform/organizations/{organization}/tax-note`"""

    tax_note: InvoiceNote | None
    """What the organization's invoices say about tax; null removes it."""


TokenAlgorithm = Literal["HS256", "HS384", "HS512", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "EdDSA"]
"""How a token is signed (RFC 7518, 3.1)."""


VariableClaim = str
"""A claim that a policy can use as `{claim.NAME}`: `NAME`, or `NAME=CLAIM`."""


class TokenIssuer(TypedDict):
    """Who issues tokens (JWT) for devices. The token is the MQTT password. It holds until 30 seconds after its
    `exp`.

    A claim is named as it stands in the token. A nested one has a path, such as `firebase.tenant`, or a JSON
    pointer. A list of one value counts as that value.
    """

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    algorithms: NotRequired[list[TokenAlgorithm]]
    """The algorithms that may be used. An empty list says the same as none. Default: RS256 and ES256."""
    any_audience: NotRequired[bool | None]
    """In place of `audience`: whether a token may be made for any application. If not, its `aud` must be absent,
    or name the tenant. Default: false. An issuer that has a warning about its audience keeps its behaviour
    until one of the two is given.
    """
    audience: NotRequired[str | None]
    """What the claim `aud` must be or contain. With `tessera:` and the tenant's slug in that claim, a token
    names its tenant, whoever else registers the same issuer. An empty text removes it.
    """
    audience_claim: NotRequired[str | None]
    """The claim that has the audience, such as `client_id`. Default: `aud`. An empty text removes it."""
    client_id_claim: NotRequired[str | None]
    """The claim that the client identifier must be equal to. An empty text removes it."""
    issuer: str
    """What the claim `iss` must be. If this is empty, its tokens have none, and their devices must name their
    tenant.
    """
    keys: NotRequired[JsonWebKeySet | None]
    """The keys that sign tokens: a JSON Web Key Set (RFC 7517). A shared key that comes without `k` keeps the
    value that the issuer has under its `kid`.
    """
    keys_url: NotRequired[str | None]
    """Where that key set is, in place of `keys`: `https://…`. Nodes read it again from time to time."""
    policy: NotRequired[Policy | None]
    """What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy,
    a new one needs `policy`, `policy_name` or `everything`.
    """
    policy_claim: NotRequired[str | None]
    """The claim with the statements of a policy. The device may do what both policies allow. An empty text
    removes it.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    tenant_claim: NotRequired[str | None]
    """The claim that must be the tenant's slug. With it, the issuer of a template may have any `audience`. An
    empty text removes it.
    """
    username_claim: NotRequired[TokenText]
    """The claim that is the device's user name. Default: `sub`."""
    variable_claims: NotRequired[list[VariableClaim]]
    """The claims that its policy can use as `{claim.NAME}`."""
    warnings: NotRequired[list[str]]
    """What is unsafe about it, and what to do. For people."""


class Template(TypedDict):
    """What each tenant with this template gets a copy of."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    id: str
    """`obj_…`"""
    managed_by: NotRequired[str]
    """The name of the template that it is a copy from. Then it can be changed only there, and a key of the
    tenant sees neither its address, its keys, nor what its receiver responds.
    """
    name: str
    """Its name, unique among the tenant's objects of its type."""
    needs_server_name: NotRequired[bool]
    """After a write: another organization has registered this authority or issuer earlier, and comes first at an
    address that names no tenant. So its devices must connect to their tenant's server name, or send
    `TENANT.NAME` as their user name.
    """
    revision: int
    """The number in its `ETag`."""
    updated_at: str
    """When it was last changed."""
    adopt: bool
    """Whether a copy takes over what a tenant has under the same name."""
    caps: dict[str, int]
    """Upper bounds on the quotas of each tenant, by name of the quota."""
    event_webhooks: dict[str, EventWebhook]
    """Its event webhooks, by name. Each has its `secret` only when that is new."""
    integrations: dict[str, Integration]
    """Its integrations, by name. Each has its `signing_secret` only when that is new."""
    policies: dict[str, SharedPolicy]
    """Its shared policies, by name."""
    settings: dict[str, str]
    """Settings that its tenants have and cannot change, by name."""
    token_issuers: dict[str, TokenIssuer]
    """Its token issuers, by name. Their `audience` is `tessera:{tenant}`; a copy has the slug of its tenant
    there.
    """


class TemplateFailure(TypedDict):
    """A tenant that could not take the last change of its template."""

    failed_at: str
    """Since when it fails."""
    reason: str
    """What is in the way, and what to do. For people."""
    retry_at: str
    """When it is tried again."""
    tenant: str
    """The slug of the tenant."""
    tenant_id: str
    """Its id."""


class TokenIssuerPut(TypedDict):
    """`PUT /v1/tenants/{tenant}/token-issuers/{token_issuer}`

    A field that is absent or null keeps what it had. Its default is only for a new one.
    """

    algorithms: NotRequired[list[TokenAlgorithm]]
    """The algorithms that may be used. An empty list says the same as none. Default: RS256 and ES256."""
    any_audience: NotRequired[bool | None]
    """In place of `audience`: whether a token may be made for any application. If not, its `aud` must be absent,
    or name the tenant. Default: false. An issuer that has a warning about its audience keeps its behaviour
    until one of the two is given.
    """
    audience: NotRequired[str | None]
    """What the claim `aud` must be or contain. With `tessera:` and the tenant's slug in that claim, a token
    names its tenant, whoever else registers the same issuer. An empty text removes it.
    """
    audience_claim: NotRequired[str | None]
    """The claim that has the audience, such as `client_id`. Default: `aud`. An empty text removes it."""
    client_id_claim: NotRequired[str | None]
    """The claim that the client identifier must be equal to. An empty text removes it."""
    everything: NotRequired[bool]
    """In place of `policy`: its devices may do everything in their tenant."""
    issuer: str
    """What the claim `iss` must be. If this is empty, its tokens have none, and their devices must name their
    tenant.
    """
    keys: NotRequired[JsonWebKeySet | None]
    """The keys that sign tokens: a JSON Web Key Set (RFC 7517). A shared key that comes without `k` keeps the
    value that the issuer has under its `kid`.
    """
    keys_url: NotRequired[str | None]
    """Where that key set is, in place of `keys`: `https://…`. Nodes read it again from time to time."""
    policy: NotRequired[Policy | None]
    """What its devices may do. A response has null for everything in their tenant. Once the tenant has a policy,
    a new one needs `policy`, `policy_name` or `everything`.
    """
    policy_claim: NotRequired[str | None]
    """The claim with the statements of a policy. The device may do what both policies allow. An empty text
    removes it.
    """
    policy_name: NotRequired[str | None]
    """The name of a shared policy, in place of `policy`."""
    tenant_claim: NotRequired[str | None]
    """The claim that must be the tenant's slug. With it, the issuer of a template may have any `audience`. An
    empty text removes it.
    """
    username_claim: NotRequired[TokenText]
    """The claim that is the device's user name. Default: `sub`."""
    variable_claims: NotRequired[list[VariableClaim] | None]
    """At most 8 claims that its policy can use as `{claim.NAME}`, each as `NAME` or `NAME=CLAIM`. Their values
    are strings or whole numbers. If the policy uses a claim that is added here or removed, connected devices
    have to connect again.
    """


class TemplatePut(TypedDict):
    """`PUT /v1/organizations/{organization}/templates/{template}`"""

    adopt: NotRequired[bool]
    """Whether a copy takes over what a tenant has under the same name, with its backlog. Otherwise that tenant
    fails, unless it has a policy, token issuer or event webhook that equals the copy.
    """
    caps: NotRequired[Caps]
    """Upper bounds on the quotas of each tenant, by name of the quota."""
    event_webhooks: NotRequired[dict[str, EventWebhookPut]]
    """At most 8 event webhooks, by name. All copies sign with the same secret. An event's `source` names its
    tenant.
    """
    integrations: NotRequired[dict[str, IntegrationPut]]
    """At most 8 integrations, by name, each with one consumer and no MQTT target. If `paused` is given, each
    change of the template pauses or resumes all copies.
    """
    policies: NotRequired[dict[str, PolicyPut]]
    """At most 32 shared policies, by name."""
    settings: NotRequired[SettingChoices]
    """Settings that its tenants have and cannot change, by name. One that is removed keeps its value in each
    tenant.
    """
    token_issuers: NotRequired[dict[str, TokenIssuerPut]]
    """At most 8 token issuers, by name. Each copy gets the audience `tessera:` and the slug of its tenant, so a
    token opens only the tenant that its `aud` names. Leave out `audience` and `any_audience`. `policy_name`
    names one of `policies`. An issuer keeps the fields that it leaves out. If there are `policies`, a new one
    needs a policy or `everything`.
    """


class TemplateStatus(TypedDict):
    """How far the last change of a template has reached its tenants."""

    applied: int
    """How many tenants have it."""
    failed: int
    """How many tenants could not take it. They are unchanged, and are tried again."""
    failures: list[TemplateFailure]
    """The first 20 of those, by slug. `…/failures` lists all."""
    pending: int
    """How many tenants have not had their turn yet."""
    revision: int
    """The revision of the template that the counts are about."""


class TenantHealth(TypedDict):
    """Whether a tenant is in trouble, according to the last reports of nodes and integration workers."""

    active_integrations: int
    """How many of them are known to deliver."""
    connections: NotRequired[int | None]
    """Its connections, up to a minute ago. Null while no node reports."""
    id: str
    """The tenant's id."""
    integrations: int
    """How many integrations it has."""
    problems: list[HealthProblem]
    """Its problems, the worst first. Empty if it is healthy."""
    slug: str
    """Its slug."""
    state: HealthState
    """What its problems amount to."""


WideSubscriptions = Literal["refuse", "filter"]
"""What happens when a policy allows only some of a subscription's topics. Such a shared subscription is
always refused.
"""


WildcardSubscriptionsAvailable = Literal["yes", "no"]
"""Whether new subscriptions can use wildcards. If not, they get SUBACK 0xA2 (MQTT 3: 0x80)."""


class TenantSettings(TypedDict):
    """How a tenant behaves, as its owner wants it."""

    event_log: NotRequired[EventLog]
    """Records when clients connect and disconnect, and when each was last seen."""
    integration_qos0: NotRequired[IntegrationQos0]
    """Whether messages of QoS 0 wait in the backlog of an integration. With `live`, they are dropped and counted
    while the integration is paused, restarts or cannot keep up.
    """
    max_inflight: NotRequired[MaxInflight]
    """How many QoS 1 and 2 messages a client is sent before it must acknowledge one. With `auto`, only their
    size and the client's Receive Maximum apply. Choose a number for constrained MQTT 3 devices.
    """
    maximum_qos: NotRequired[MaximumQos]
    """The highest QoS for publishing and subscribing. A message with a higher QoS ends the connection with 0x9B
    (MQTT 3: it is acknowledged and dropped).
    """
    over_rate: NotRequired[OverRate]
    """Whether clients are slowed down or refused above a rate limit, and while the broker is busy or out of disk
    space.
    """
    protocol_versions: NotRequired[ProtocolVersions]
    """The MQTT versions that clients can use. Others get CONNACK 0x84 (MQTT 3: 0x01)."""
    queue_overflow: NotRequired[QueueOverflow]
    """What happens when the tenant's storage, or one queue, is full. It also holds for the backlogs of
    integrations.
    """
    retain_available: NotRequired[RetainAvailable]
    """Whether clients can publish retained messages. If not, doing so ends the connection with 0x9A (MQTT 3: it
    is acknowledged and dropped).
    """
    session_handover: NotRequired[SessionHandover]
    """Which authentication methods can take over a session with the same username. Others get CONNACK 0x85 (MQTT
    3: 0x02).
    """
    shared_subscription_strategy: NotRequired[SharedSubscriptionStrategy]
    """How messages are distributed within a shared subscription. Connected members are preferred. Ordered groups
    (`$oshare`) are always sticky.
    """
    shared_subscriptions_available: NotRequired[SharedSubscriptionsAvailable]
    """Whether new subscriptions can be shared. If not, they get SUBACK 0x9E (MQTT 3: 0x80)."""
    subscription_ids_available: NotRequired[SubscriptionIdsAvailable]
    """Whether new subscriptions can have an identifier. If not, they get SUBACK 0xA1."""
    wide_subscriptions: NotRequired[WideSubscriptions]
    """What happens when a policy allows only some of a subscription's topics. Such a shared subscription is
    always refused.
    """
    wildcard_subscriptions_available: NotRequired[WildcardSubscriptionsAvailable]
    """Whether new subscriptions can use wildcards. If not, they get SUBACK 0xA2 (MQTT 3: 0x80)."""


TenantStatus = Literal["active", "suspended"]
"""Whether a tenant serves devices."""


class Tenant(TypedDict):
    """A tenant."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    config_revision: int
    """The number of the configuration change that nodes get for it."""
    created_at: str
    """When it was created."""
    deletion_protection: NotRequired[bool]
    """While it is true, a request to delete the tenant is refused."""
    health: NotRequired[TenantHealth]
    """In a list with `?health=true`, for callers with the scope `quotas:read`."""
    id: str
    """`ten_…`"""
    labels: dict[str, str]
    """Labels that the caller chose, by name."""
    managed_settings: NotRequired[list[str]]
    """The names of the settings that it has from its template, and that can be changed only there."""
    organization: NotRequired[str | None]
    """The organization that owns it."""
    plan: str
    """The plan that grants its quotas."""
    revision: int
    """The number in its `ETag`."""
    settings: NotRequired[TenantSettings]
    """How it behaves."""
    slug: str
    """Its name in paths and in MQTT user names, unique in the installation."""
    spread: NotRequired[bool]
    """Whether its connections, sessions and retained messages are spread over all nodes."""
    status: TenantStatus
    """Whether it serves devices."""
    suspended_by_owner: NotRequired[bool]
    """Whether its own organization has suspended it, whatever else has."""
    suspended_for: NotRequired[SuspensionCause | None]
    """Why it is suspended; absent while it is active. If there are several causes, this is the first that its
    type lists.
    """
    template: NotRequired[str]
    """The name of its template, if it has one."""
    updated_at: str
    """When it was last changed."""


class TenantCaps(TypedDict):
    """The caps of a tenant. The lowest of its quota, its template's cap and its own cap applies."""

    applied: NotRequired[Applied | None]
    """After a write with `?wait=applied`."""
    caps: dict[str, int]
    """Its own, by name of the quota."""
    config_revision: int
    """The number of the configuration change that nodes get for them."""
    revision: int
    """The number in the `ETag`, which is that of its quotas."""
    template_caps: dict[str, int]
    """Those of its template, by name of the quota."""


class TenantCreate(TypedDict):
    """`POST /v1/tenants`"""

    deletion_protection: NotRequired[bool]
    """Refuses requests to delete the tenant until it is set to false again."""
    labels: NotRequired[Labels | None]
    """At most 32; a key is 1 to 63 of `a-z 0-9 . _ -`, a letter first; a value has at most 256 characters."""
    organization: NotRequired[OrganizationName | None]
    """The id or slug of the organization that owns it. A caller with only one organization may leave it out. If
    the platform does, the tenant has none.
    """
    plan: PlanName
    """The slug of a plan."""
    settings: NotRequired[SettingChoices]
    """Settings to choose, by name; the others follow their defaults. They must not contradict its template."""
    slug: Slug
    """A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last."""
    spread: NotRequired[bool]
    """Spreads its connections, sessions and retained messages over all nodes. Only the platform may set it, and
    it cannot be undone.
    """
    template: NotRequired[str | None]
    """The name of a template of its organization. The tenant has its copies from the start."""


class TenantEnsure(TypedDict):
    """`PUT /v1/tenants/{slug}`: creates the tenant, or returns the one that has the slug, unchanged."""

    deletion_protection: NotRequired[bool]
    """Refuses requests to delete the tenant until it is set to false again."""
    labels: NotRequired[Labels | None]
    """As in `POST /v1/tenants`."""
    organization: NotRequired[OrganizationName | None]
    """The id or slug of the organization that owns it. A caller with only one organization may leave it out. If
    the platform does, the tenant has none.
    """
    plan: PlanName
    """The slug of a plan."""
    settings: NotRequired[SettingChoices]
    """Settings to choose, by name; the others follow their defaults. They must not contradict its template."""
    spread: NotRequired[bool]
    """Spreads its connections, sessions and retained messages over all nodes. Only the platform may set it, and
    it cannot be undone.
    """
    template: NotRequired[str | None]
    """The name of a template of its organization. The tenant has its copies from the start."""


class TenantNode(TypedDict):
    """One tenant's load on one node. The figures are 0 if the node does not answer."""

    address: str
    """Where other nodes reach it."""
    connections: int
    """The tenant's devices that it serves."""
    delivered_per_second: int
    """Messages to these devices in the last second."""
    is_reachable: bool
    """Whether it has answered."""
    node: str
    """The id of the node: a number of 64 bits, as text."""
    queued_bytes: int
    """Bytes of the tenant's queued messages in its replicas, as the limit `session_bytes` counts them."""
    received_per_second: int
    """Messages from these devices in the last second."""
    retained_bytes: int
    """Bytes of the tenant's retained messages in its replicas."""
    serves_devices: bool
    """Whether it takes new connections of the tenant."""
    zone: NotRequired[str | None]
    """Its zone, if it has one."""


class TenantOrganizationPut(TypedDict):
    """`PUT /v1/platform/tenants/{tenant}/organization`"""

    organization: OrganizationName | None
    """The id or slug of the organization that is to own the tenant; null for none."""


class TenantSettingsPatch(TypedDict):
    """Settings to change, by name. One that is null goes back to its default."""

    event_log: NotRequired[Literal["off", "on"] | None]
    integration_qos0: NotRequired[Literal["live", "queue"] | None]
    max_inflight: NotRequired[Literal["auto", "1", "5", "10", "20", "100", "1000"] | None]
    maximum_qos: NotRequired[Literal["0", "1", "2"] | None]
    over_rate: NotRequired[Literal["refuse", "wait"] | None]
    protocol_versions: NotRequired[Literal["all", "only_3", "from_3_1_1", "only_5"] | None]
    queue_overflow: NotRequired[Literal["wait", "drop_oldest", "drop_newest", "refuse_publisher"] | None]
    retain_available: NotRequired[Literal["yes", "no"] | None]
    session_handover: NotRequired[Literal["same_login", "credentials_and_authorities", "all_logins"] | None]
    shared_subscription_strategy: NotRequired[Literal["random", "round_robin", "sticky"] | None]
    shared_subscriptions_available: NotRequired[Literal["yes", "no"] | None]
    subscription_ids_available: NotRequired[Literal["yes", "no"] | None]
    wide_subscriptions: NotRequired[Literal["refuse", "filter"] | None]
    wildcard_subscriptions_available: NotRequired[Literal["yes", "no"] | None]


class TenantPatch(TypedDict):
    """`PATCH /v1/tenants/{tenant}`, a merge patch: what is absent stays."""

    deletion_protection: NotRequired[bool]
    """Whether requests to delete the tenant are refused. Needs the scope `tenants:delete`, as deleting does."""
    labels: NotRequired[LabelsPatch | None]
    """Labels to set; a label that is null is removed. Null in place of them all removes all."""
    plan: NotRequired[PlanName]
    """The slug of another plan. Needs the scope `plans:assign`."""
    settings: NotRequired[TenantSettingsPatch]
    """Settings to change, by name; one that is null goes back to its default."""
    template: NotRequired[str | None]
    """The name of a template of its organization, or null to leave the one that it has. A key of the tenant
    cannot set it.
    """


class TenantPlacement(TypedDict):
    """Where a tenant is in its cluster."""

    nodes: list[TenantNode]
    """The nodes that serve its devices, or have a replica of one of its ranges."""
    ranges: list[ClusterRange]
    """The ranges that have its routes, sessions and retained messages. Other tenants share them, unless it has
    had a dedicated node.
    """


class Token(TypedDict):
    """A token with which a browser or app connects. It is stored nowhere."""

    applied: NotRequired[Applied | None]
    """How many nodes have that issuer, and so accept the token."""
    expires_at: str
    """When it expires. Clocks differ, so nodes accept it for 30 seconds longer. Then its connections end."""
    mqtt_username: str
    """What the client sends as MQTT user name: `<tenant slug>.<username>`."""
    token: Secret
    """What the client sends as MQTT password: a JWT."""
    token_issuer: str
    """The name of the token issuer that has signed it. Deleting that issuer ends all its tokens, and keeps its
    policy.
    """
    username: str
    """Who its holder is."""


class TraceRecord(TypedDict):
    """One thing that a trace shows. Fields that do not apply are absent."""

    at: str
    """When, by the clock of its node."""
    client_id: NotRequired[str | None]
    """The client."""
    count: NotRequired[int | None]
    """With `skipped`: how many records are missing at most, if that is known."""
    detail: str
    """What else there is to say, for people. It may be empty."""
    kind: str
    """`started` (always the first), `received` (a packet from the client), `sent` (one to it), `refused` (a
    login or a message), `dropped` (a message), `closed` (a connection) or `skipped` (records are missing).
    More may be added.
    """
    node: NotRequired[str | None]
    """The node: a number of 64 bits, as text."""
    packet: NotRequired[str | None]
    """The type of the packet, such as `PUBLISH`."""
    packet_id: NotRequired[int | None]
    """Its packet identifier."""
    payload: NotRequired[str | None]
    """The first 256 bytes of its payload, if they are UTF-8."""
    payload_base64: NotRequired[str | None]
    """The same in Base64, if they are not."""
    payload_bytes: NotRequired[int | None]
    """The length of the whole payload."""
    qos: NotRequired[int | None]
    """The QoS of the message."""
    reason: NotRequired[str | None]
    """Why, for programs: the name of a reason code, or of the cause of a refusal, drop or close."""
    retain: NotRequired[bool | None]
    """Its retain flag."""
    topic: NotRequired[str | None]
    """The topic of the message. One of more than 1,024 bytes is cut, and ends with `…`."""


class UndeliveredMessages(TypedDict):
    """The messages that a deletion of the tenant would discard: those in the queues of devices and of shared
    subscriptions, and the backlogs and dead letters of integrations. Retained messages do not count.
    """

    bytes: int
    """Their stored size."""
    messages: int
    """How many. A message in two queues counts twice."""


class UnknownTenant(TypedDict):
    """A tenant that nodes have data of and that the control plane does not know: its database was restored. Its
    devices are refused, and its data stays until the tenant is deleted or adopted.
    """

    id: str
    """`ten_…`, as it was."""
    nodes: list[NodeData]
    """What each node has of it."""


class UnknownTenantAdopt(TypedDict):
    """What an unknown tenant becomes when it is adopted: a tenant with the id and the data that it had."""

    plan: PlanName
    """The slug of its plan."""
    slug: Slug
    """Its slug from now on. A DNS label: 1 to 63 of `a-z 0-9 -`, a letter first."""


class Usage(TypedDict):
    """What was used in some time: one point of a time series, or with `by=tenant` the sum of one tenant."""

    bytes_in: int
    """Bytes of MQTT that were read from clients after their CONNECT, without TLS and WebSocket."""
    bytes_out: int
    """Bytes of MQTT that were written to clients."""
    connection_seconds: int
    """The durations of all connections together."""
    connections_peak: int
    """The most connections at one moment. For several tenants: the sum of their peaks."""
    end: str
    """The first moment after it."""
    messages_dropped: int
    """Messages that were dropped, or refused by a policy."""
    messages_in: int
    """Messages that clients published, and that their rates and policies allowed."""
    messages_out: int
    """Messages that were written to clients."""
    start: str
    """The first moment of that time."""
    stored_bytes_peak: int
    """The most bytes of queued and retained messages at one moment. For several tenants: the sum of their peaks
    of that day.
    """
    tenant: NotRequired[str | None]
    """With `by=tenant`: the id of the tenant. It may have been deleted since."""
    tenant_slug: NotRequired[str | None]
    """With `by=tenant`: its slug."""


class User(TypedDict):
    """A user."""

    blocked: bool
    """A blocked user cannot sign in."""
    created_at: str
    """When the account was created."""
    email: str
    """The email address with which the user signs in."""
    email_verified: bool
    """Whether the user has shown that mail to this address reaches them. If not, anybody may have chosen it."""
    has_password: bool
    """Whether the user can sign in with a password."""
    has_second_factor: NotRequired[bool]
    """Whether the user has a second factor."""
    id: str
    """`usr_…`"""
    name: str
    """The name that others see."""
    platform_role: NotRequired[PlatformRole | None]
    """The user's role in the whole installation; null for a customer."""
    revision: int
    """The number in its `ETag`."""


class UserPatch(TypedDict):
    """`PATCH /v1/platform/users/{user}`"""

    blocked: NotRequired[bool]
    """True ends the user's sessions and links, and refuses further sign-ins."""
    platform_role: NotRequired[PlatformRole | None]
    """The new role; null takes the role away."""


class UserSession(TypedDict):
    """One sign-in of a user that has not ended."""

    address: str
    """The network address from which the user signed in."""
    created_at: str
    """When the user signed in."""
    current: bool
    """Whether this request was made with it."""
    expires_at: str
    """When it ends unless it is used again."""
    id: str
    """`ses_…`"""
    last_used_at: str
    """When it was last used, to the minute."""
    user_agent: str
    """What the browser or program called itself then."""


class VerificationCode(TypedDict):
    """`POST /v1/tenants/{tenant}/certificate-authorities/verification-code`"""

    code: str
    """The common name of the certificate that shows who the authority belongs to."""
    expires_at: str
    """Until when it is accepted."""


class WhoamiOrganization(TypedDict):
    """The organization of an organization's key."""

    id: str
    """`org_…`"""
    slug: str
    """Its slug."""


class WhoamiTenant(TypedDict):
    """The tenant of a tenant's key."""

    id: str
    """`ten_…`"""
    slug: str
    """Its slug."""


class Whoami(TypedDict):
    """`GET /v1/whoami`"""

    api_key: str
    """The API key of this request."""
    expires_at: NotRequired[str | None]
    """From then on it is refused; null if it does not expire."""
    name: str
    """Its name for people."""
    organization: NotRequired[WhoamiOrganization | None]
    """The organization that it belongs to; null for a key of a tenant or of the platform."""
    role: Role
    """Its role."""
    scopes: list[str]
    """What it may do: `credentials:write`, …"""
    tenant: NotRequired[WhoamiTenant | None]
    """The tenant that it belongs to; null for a key of an organization or of the platform."""


class WriteAccepted(TypedDict):
    """The answer 202 to a DELETE that some live node had not applied after five seconds."""

    applied: Applied
    """How many nodes have it by now."""
    config_revision: int
    """The number of the pushed change. It is committed, and every node will get it."""


ResponseMatch = Literal["correlation", "any"]
"""Which message on the response topic is the response: the one with the Correlation Data of the request
(`correlation`, unless given), or also the first one without any (`any`, for devices with MQTT 3).
Requests with `any` take turns on their response topic.
"""


class NewRequest(TypedDict):
    """A message to which a device is to respond."""

    topic: str
    """The topic name. It has no wildcard, and does not begin with `$SYS`."""
    payload: NotRequired[bytes | str]
    """The payload as text. Give either this or `payload_base64`."""
    payload_base64: NotRequired[str]
    """The payload in Base64, with padding."""
    response_topic: str
    """The topic name to which the device publishes its response. It differs from `topic`."""
    timeout_seconds: NotRequired[int]
    """How long to wait for the response. The message expires then."""
    match: NotRequired[ResponseMatch]
    qos: NotRequired[int]
    """0 or 1; 1 unless given."""
    content_type: NotRequired[str]
    """The Content Type of MQTT 5."""
    payload_is_utf8: NotRequired[bool]
    """Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5."""
    user_properties: NotRequired[list[UserProperty]]
    """The User Properties of MQTT 5, in their order."""


class ReceivedMessage(TypedDict):
    """The response of a device."""

    topic: str
    """The response topic."""
    payload: NotRequired[str]
    """The payload, if it is UTF-8."""
    payload_base64: NotRequired[str]
    """Otherwise the payload in Base64."""
    content_type: NotRequired[str]
    """The Content Type of MQTT 5."""
    user_properties: NotRequired[list[UserProperty]]
    """The User Properties of MQTT 5, in their order."""


class MessageOptions(TypedDict):
    """The members of `NewMessage` besides its topic and its payload."""

    content_type: NotRequired[str | None]
    """The Content Type of MQTT 5."""
    correlation_data: NotRequired[bytes | str | None]
    """The Correlation Data of MQTT 5, as text."""
    correlation_data_base64: NotRequired[str | None]
    """The same in Base64, in place of `correlation_data`."""
    expiry_seconds: NotRequired[int | None]
    """After this time it is not delivered any more."""
    payload_is_utf8: NotRequired[bool | None]
    """Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5."""
    qos: NotRequired[int | None]
    """0, 1 or 2; 1 unless given. QoS 2 needs an `Idempotency-Key`."""
    response_topic: NotRequired[str | None]
    """The Response Topic of MQTT 5."""
    retain: NotRequired[bool | None]
    """Whether it becomes the retained message of its topic."""
    user_properties: NotRequired[list[UserProperty] | None]
    """The User Properties of MQTT 5, in their order. At most 128."""


class RequestOptions(TypedDict):
    """The members of `NewRequest` besides its topic and its payload."""

    response_topic: str
    """The topic name to which the device publishes its response. It differs from `topic`."""
    timeout_seconds: NotRequired[int]
    """How long to wait for the response. The message expires then."""
    match: NotRequired[ResponseMatch]
    qos: NotRequired[int]
    """0 or 1; 1 unless given."""
    content_type: NotRequired[str]
    """The Content Type of MQTT 5."""
    payload_is_utf8: NotRequired[bool]
    """Tells receivers that the payload is UTF-8: the Payload Format Indicator of MQTT 5."""
    user_properties: NotRequired[list[UserProperty]]
    """The User Properties of MQTT 5, in their order."""
