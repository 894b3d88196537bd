-- Who changed what. An entry outlives its tenant, its organization and its actor, so it has no foreign key.
create table audit_entries (
    at timestamptz not null default clock_timestamp(),
    -- Tells entries of the same microsecond apart. A counter would show customers how much others do.
    nonce bigint not null default floor(random() * 2 ^ 62),
    tenant_id bytea check (octet_length(tenant_id) = 16),
    tenant_slug text,
    -- The organization that was changed, or that owned the tenant at that time.
    organization_id bytea check (octet_length(organization_id) = 16),
    -- The id of an API key or a user, or 'system'.
    actor text collate "C" not null,
    actor_name text,
    -- The actor had a role of the platform. Customers are not shown who it was.
    is_staff boolean not null,
    address text,
    request_id text,
    operation text collate "C" not null,
    resource text collate "C" not null,
    -- JSON. As text it may hold \u0000, and its length is known without reading it.
    before text check (octet_length(before) <= 16384),
    after text check (octet_length(after) <= 16384),
    primary key (at, nonce)
);

-- Each of the three logs has an index for its order, and one for each filter. The primary key orders that of the platform.
create index audit_entries_by_actor on audit_entries (actor, at, nonce);
create index audit_entries_by_operation on audit_entries (operation, at, nonce);
create index audit_entries_by_resource on audit_entries (resource, at, nonce);

create index audit_entries_of_tenant on audit_entries (tenant_id, at, nonce)
    where tenant_id is not null;
create index audit_entries_of_tenant_by_actor on audit_entries (tenant_id, actor, at, nonce)
    where tenant_id is not null;
create index audit_entries_of_tenant_by_operation on audit_entries (tenant_id, operation, at, nonce)
    where tenant_id is not null;
create index audit_entries_of_tenant_by_resource on audit_entries (tenant_id, resource, at, nonce)
    where tenant_id is not null;

create index audit_entries_of_organization on audit_entries (organization_id, at, nonce)
    where organization_id is not null;
create index audit_entries_of_organization_by_actor on audit_entries (organization_id, actor, at, nonce)
    where organization_id is not null;
create index audit_entries_of_organization_by_operation on audit_entries (organization_id, operation, at, nonce)
    where organization_id is not null;
create index audit_entries_of_organization_by_resource on audit_entries (organization_id, resource, at, nonce)
    where organization_id is not null;

alter table audit_entries enable row level security;
create policy by_owner on audit_entries for select
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform())
        or organization_id = any ((select tessera_organizations())::bytea[]));
-- A transaction that sees no row may still add an entry, as a login does.
create policy only_own_tenant on audit_entries for insert
    with check ((select tessera_tenant()) is null or tenant_id = (select tessera_tenant()));
create policy only_expired on audit_entries for delete
    using ((select tessera_is_platform()) and at < now() - interval '400 days');

-- The control plane can neither change an entry nor choose its time.
grant select, delete on audit_entries to tessera_app;
grant insert (tenant_id, tenant_slug, organization_id, actor, actor_name, is_staff, address, request_id, operation,
    resource, before, after) on audit_entries to tessera_app;
