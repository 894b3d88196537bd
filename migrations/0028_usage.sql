-- What tenants have used, as nodes have metered it. These tables have no foreign keys: usage outlives its tenant and its
-- organization, and a report must not wait for a request that has locked the tenant.

-- Counts the accepted reports. A report locks this row first, so reports commit one at a time, in the order of their revisions.
create table usage_revision (
    only_row boolean primary key default true check (only_row),
    revision bigint not null
);
insert into usage_revision (revision) values (0);

-- The number of the last report that was accepted from each process of a node. Rows stay, because a copy of a data folder may
-- be started at any time and send its reports again.
create table usage_sources (
    source_id bytea primary key check (octet_length(source_id) = 16),
    number bigint not null
);

-- A tenant that changes its organization within a step has one row for each of the two.
create table usage (
    start timestamptz not null,
    messages_in bigint not null default 0,
    messages_out bigint not null default 0,
    messages_dropped bigint not null default 0,
    bytes_in bigint not null default 0,
    bytes_out bigint not null default 0,
    connection_seconds bigint not null default 0,
    connections_peak bigint not null default 0,
    stored_bytes_peak bigint not null default 0,
    -- Only for a month: the sum of its days' stored_bytes_peak.
    stored_byte_days bigint not null default 0,
    -- Of the last report that changed the row.
    revision bigint not null,
    plan_version bigint not null,
    step text collate "C" not null check (step in ('5m', '1h', '1d', '1mo')),
    tenant_id bytea not null check (octet_length(tenant_id) = 16),
    organization_id bytea,
    slug text collate "C" not null,
    plan text collate "C" not null
-- A row is updated each minute while its step lasts. With room in its page, that writes no index entry.
) with (fillfactor = 80);

create unique index usage_by_tenant on usage (tenant_id, step, start, coalesce(organization_id, ''));
create index usage_by_time on usage (step, start, organization_id);

-- The sums over all tenants of an organization, so that its time series does not grow with its tenants. The sums of the
-- whole platform have an empty organization_id.
create table usage_totals (
    start timestamptz not null,
    messages_in bigint not null default 0,
    messages_out bigint not null default 0,
    messages_dropped bigint not null default 0,
    bytes_in bigint not null default 0,
    bytes_out bigint not null default 0,
    connection_seconds bigint not null default 0,
    connections_peak bigint not null default 0,
    stored_bytes_peak bigint not null default 0,
    step text collate "C" not null check (step in ('5m', '1h', '1d')),
    organization_id bytea not null,
    primary key (step, start, organization_id)
) with (fillfactor = 80);

-- What each deleted tenant was at its end. Its last usage arrives after its deletion.
create table former_tenants (
    tenant_id bytea primary key,
    organization_id bytea,
    slug text collate "C" not null,
    plan text collate "C" not null,
    plan_version bigint not null
);

-- A trigger, so that it also works while a control plane of an older version deletes tenants.
create function tessera_keep_former_tenant() returns trigger
    language plpgsql as $$
begin
    insert into former_tenants values (old.tenant_id, old.organization_id, old.slug, old.plan, old.plan_version)
    on conflict (tenant_id) do update set organization_id = excluded.organization_id, slug = excluded.slug,
        plan = excluded.plan, plan_version = excluded.plan_version;
    return null;
end
$$;

create trigger keep_former after delete on tenants for each row execute function tessera_keep_former_tenant();

alter table usage_revision enable row level security;
alter table usage_sources enable row level security;
alter table usage enable row level security;
alter table usage_totals enable row level security;
alter table former_tenants enable row level security;
create policy platform_only on usage_revision using ((select tessera_is_platform()));
create policy platform_only on usage_sources using ((select tessera_is_platform()));
create policy by_owner on usage
    using ((select tessera_is_platform()) or tenant_id = (select tessera_tenant())
        or organization_id = any ((select tessera_organizations())::bytea[]))
    with check ((select tessera_is_platform()));
create policy by_owner on usage_totals
    using ((select tessera_is_platform()) or organization_id = any ((select tessera_organizations())::bytea[]))
    with check ((select tessera_is_platform()));
create policy by_owner on former_tenants
    using ((select tessera_is_platform()) or tenant_id = (select tessera_tenant())
        or organization_id = any ((select tessera_organizations())::bytea[]));

grant select, update on usage_revision to tessera_app;
grant select, insert, update on usage_sources, former_tenants to tessera_app;
grant select, insert, update, delete on usage, usage_totals to tessera_app;
