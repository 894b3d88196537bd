-- No statement reads the rows of all tenants, of which most are idle.

-- The tenants of a period are in the order of their ids, so that their usage can be summed in steps. usage_by_tenant still finds
-- the periods of one tenant.
alter table usage drop constraint usage_pkey, add primary key (step, start, tenant_id, discriminator);
create index usage_by_organization on usage (organization_id, step, start, tenant_id) where organization_id is not null;
drop index usage_by_time;

create index tenants_by_organization_and_slug on tenants (organization_id, slug);

-- A total is the sum of the rows with its name. Writers only append, so they never wait for each other, and a job merges the rows.
-- Triggers write them, so that cascades and control planes of an older version count too.
create table platform_totals (
    position bigint generated always as identity primary key,
    -- `tenants`, or the name of a limit in quota_usage.
    name text collate "C" not null,
    amount numeric not null
);

alter table platform_totals enable row level security;
create policy platform_only on platform_totals using ((select tessera_is_platform()));
grant select, insert, delete on platform_totals to tessera_app;

-- The argument of both functions is the sign with which the rows in `changed` count.
create function tessera_total_tenants() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into platform_totals (name, amount) select 'tenants', count(*) * tg_argv[0]::int from changed having count(*) > 0;
    return null;
end
$$;

create function tessera_total_quota_usage() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into platform_totals (name, amount) select name, sum(usage) * tg_argv[0]::int from changed where usage > 0 group by name;
    return null;
end
$$;

create trigger add_inserted after insert on tenants referencing new table as changed execute function tessera_total_tenants('1');
create trigger subtract_deleted after delete on tenants referencing old table as changed execute function tessera_total_tenants('-1');
create trigger add_inserted after insert on quota_usage referencing new table as changed execute function tessera_total_quota_usage('1');
create trigger add_updated after update on quota_usage referencing new table as changed execute function tessera_total_quota_usage('1');
create trigger subtract_updated after update on quota_usage referencing old table as changed execute function tessera_total_quota_usage('-1');
create trigger subtract_deleted after delete on quota_usage referencing old table as changed execute function tessera_total_quota_usage('-1');

-- The triggers have locked their tables, so no change is missed.
insert into platform_totals (name, amount)
select 'tenants', count(*) from tenants union all select name, sum(usage) from quota_usage group by name;

-- For a customer's transaction that creates a tenant, and does not see the totals.
create function tessera_tenant_count() returns bigint
    language sql stable security definer set search_path from current
    return (select coalesce(sum(amount), 0)::bigint from platform_totals where name = 'tenants');
