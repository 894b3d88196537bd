-- Integrations, and the workers that run them.

-- Nodes get the managed credential of an integration like any other. REST hides it, and `credential_count` leaves it out.
alter table credentials add column integration boolean not null default false;

create table integrations (
    integration_id bytea primary key check (octet_length(integration_id) = 16),
    tenant_id bytea not null check (octet_length(tenant_id) = 16),
    name text collate "C" not null,
    -- A foreign key would slow the deletion of every credential.
    credential_id bytea not null check (octet_length(credential_id) = 16),
    -- JSON without any secret. The length of a text is known without reading it.
    definition text not null,
    -- The secrets of the target, the signing secret, and the password of the managed credential.
    sealed_secrets bytea not null,
    -- The fingerprints of the server keys that `sealed_secrets` and the digest of that password need.
    sealed_under text not null,
    login_under text not null,
    -- What its consumers have reported.
    progress jsonb not null default '{}',
    revision bigint not null default nextval('resource_revisions'),
    created_at timestamptz not null default now(),
    updated_at timestamptz not null default now(),
    constraint integrations_name_key unique (tenant_id, name)
) with (fillfactor = 70);

alter table integrations enable row level security;
create policy by_tenant on integrations
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform()));

-- Changes whenever an assignment may have changed. It is random, so a restored database repeats no version.
create table assignment_version (
    is_only_row boolean primary key default true check (is_only_row),
    version uuid not null default gen_random_uuid()
);
insert into assignment_version default values;

alter table assignment_version enable row level security;
create policy by_any_tenant on assignment_version
    using ((select tessera_tenant()) is not null or (select tessera_is_platform()));

create table integration_workers (
    worker_id bigint primary key,
    name text not null,
    -- How many it was last assigned.
    consumers bigint not null default 0,
    started_at timestamptz not null default now(),
    seen_at timestamptz not null default now()
);

alter table integration_workers enable row level security;
create policy platform_only on integration_workers using ((select tessera_is_platform()));
-- The state of an integration depends on which workers are alive.
create policy read_by_tenants on integration_workers for select using ((select tessera_tenant()) is not null);

-- Tests pass through the database, because the caller and the worker may talk to different control planes.
create table integration_tests (
    test_id bigint primary key,
    tenant_id bytea not null,
    integration_id bytea not null,
    is_claimed boolean not null default false,
    result jsonb,
    expires_at timestamptz not null
);

alter table integration_tests enable row level security;
create policy by_tenant on integration_tests
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform()));

grant select, insert, update, delete on integrations, integration_workers, integration_tests to tessera_app;
grant select, update on assignment_version to tessera_app;
