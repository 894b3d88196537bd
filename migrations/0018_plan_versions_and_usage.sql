-- A plan has versions. `plans` has the newest, and a tenant keeps its version until it is moved.
alter table plans add column version bigint not null default 1;
alter table tenants add column plan_version bigint not null default 1;

create table former_plan_versions (
    plan text collate "C" not null references plans (slug),
    version bigint not null,
    limits jsonb not null check (jsonb_typeof(limits) = 'object'),
    primary key (plan, version)
);

alter table former_plan_versions enable row level security;
alter table former_plan_versions force row level security;
create policy read_by_all on former_plan_versions
    using ((select tessera_tenant()) is not null or (select tessera_is_platform()))
    with check ((select tessera_is_platform()));

grant update (version, limits) on plans to tessera_app;
grant select, insert on former_plan_versions to tessera_app;

-- When the first of a tenant's overrides ends, in Unix seconds.
alter table tenants add column override_ends_at bigint;
create index tenants_by_override_end on tenants (override_ends_at) where override_ends_at is not null;

-- What nodes have reported of each limit of a tenant. A limit without a row was never used.
create table quota_usage (
    tenant_id bytea not null references tenants (tenant_id) on delete cascade,
    name text collate "C" not null,
    usage bigint not null default 0,
    percent bigint not null default 0,
    peak bigint not null default 0,
    exceeded bigint not null default 0,
    reported_at timestamptz not null default now(),
    primary key (tenant_id, name)
);

create index quota_usage_near_limit on quota_usage (tenant_id) where percent >= 80;

alter table quota_usage enable row level security;
alter table quota_usage force row level security;
create policy by_tenant on quota_usage
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform()));

grant select, insert, update, delete on quota_usage to tessera_app;
