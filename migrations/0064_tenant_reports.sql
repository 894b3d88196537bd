-- The last finding of nodes about each thing that is wrong in a tenant. `object_id` is that of a webhook, and otherwise empty.
create table tenant_findings (
    tenant_id bytea not null references tenants (tenant_id) on delete cascade,
    kind text collate "C" not null,
    object_id bytea not null,
    finding jsonb not null,
    reported_at timestamptz not null default now(),
    primary key (tenant_id, kind, object_id)
);

-- The limits on storage that a tenant has come near, and the mails that say so.
create table storage_warnings (
    tenant_id bytea not null references tenants (tenant_id) on delete cascade,
    name text collate "C" not null,
    organization_id bytea not null,
    -- Usage has not fallen since the last mail was ordered.
    is_near boolean not null default true,
    due_at timestamptz default now(),
    mailed_at timestamptz,
    primary key (tenant_id, name)
);
create index storage_warnings_by_due_time on storage_warnings (due_at) where due_at is not null;
create index storage_warnings_due on storage_warnings (organization_id, due_at) where due_at is not null;
create index storage_warnings_mailed on storage_warnings (organization_id, mailed_at);

alter table tenant_findings enable row level security;
create policy platform_only on tenant_findings using ((select tessera_is_platform()));
alter table storage_warnings enable row level security;
create policy platform_only on storage_warnings using ((select tessera_is_platform()));
grant select, insert, update, delete on tenant_findings, storage_warnings to tessera_app;

-- What nodes and workers have reported of these tenants, of those that the caller sees. What that means for their health is
-- decided in `domain::tenant_health`. `tessera_tenant_health` stays for the control planes of 0.5.0 that run during an upgrade.
--
-- Limits are listed from `percent_min` of use on. Exceeded limits and drops are listed if they are younger than `seconds_max`.
-- The view of an organization sees nothing inside its tenants, so this runs as the owner of the tables, and checks the view itself.
create function tessera_tenant_reports(tenant_ids bytea[], percent_min int, seconds_max float8)
    returns table (
        found_id bytea, found_slug text, is_stopped_by_operator boolean, is_suspended_by_owner boolean, is_at_own_limit boolean,
        rollout_error text, connections bigint, near_limits text[], exceeded_limits jsonb, drop_reasons text[], checks jsonb,
        used_limits text[], findings jsonb, read_at_ms bigint
    )
    language plpgsql stable security definer set search_path from current
    set enable_seqscan = off set enable_bitmapscan = off set jit = off set plan_cache_mode = force_custom_plan as $$
declare
    is_platform constant boolean := coalesce(current_setting('tessera.platform', true) = 'on', false);
    own_id constant bytea := tessera_tenant();
    visible_ids constant bytea[] := tessera_organizations();
    recent_at constant timestamptz := now() - make_interval(secs => seconds_max);
    now_ms constant numeric := extract(epoch from now()) * 1000;
begin
    return query select t.tenant_id, t.slug, t.status = 'suspended' or t.stopped_by_organization, t.suspended_by_owner,
        t.stopped_by_own_limit, t.template_error,
        coalesce((select usage from quota_usage where tenant_id = t.tenant_id and name = 'connections'), 0),
        array(select name::text from quota_usage where tenant_id = t.tenant_id and percent >= percent_min),
        (select coalesce(jsonb_object_agg(name, now_ms - extract(epoch from exceeded_at) * 1000), '{}') from quota_usage
            where tenant_id = t.tenant_id and exceeded_at > recent_at and name not like 'dropped:%'),
        array(select substr(name, length('dropped:') + 1) from quota_usage
            where tenant_id = t.tenant_id and name like 'dropped:%' and reported_at > recent_at),
        (select coalesce(jsonb_agg(jsonb_build_object(
                'state', checked_state, 'workers', checked_workers, 'overdue_ms', now_ms - extract(epoch from check_at) * 1000,
                'is_dropping', health @> '{"episode": {"is_dropping": true}}',
                'waiting_age_ms', now_ms - (progress ->> 'oldest_waiting_ms')::numeric)), '[]')
            from integrations where tenant_id = t.tenant_id),
        array(select name::text from quota_usage where tenant_id = t.tenant_id and usage > 0),
        (select coalesce(jsonb_agg(jsonb_build_object('finding', finding, 'age_ms', now_ms - extract(epoch from reported_at) * 1000)), '[]')
            from tenant_findings f where tenant_id = t.tenant_id
                and (kind <> 'webhook' or exists (select from tenant_objects where tenant_id = f.tenant_id and object_id = f.object_id))),
        now_ms::bigint
    -- The offset keeps the conditions of the view out of the search for the tenant.
    from unnest(tenant_ids) as asked (id), lateral (select * from tenants where tenant_id = asked.id offset 0) t
    where is_platform or t.tenant_id = own_id or t.organization_id = any (visible_ids);
end
$$;
