-- A tenant's first month is prorated.

-- A tenant that exists already keeps the whole included units and base price of its first month: it may have used those units.
alter table plan_periods add column is_prorated boolean not null default false;
alter table plan_periods alter column is_prorated set default true;

-- The version of the rules that have priced it. It has no default, so that an older control plane closes no month: that would
-- charge more than the preview has shown, and leave out the tax note.
alter table tenant_invoices add column pricing_version smallint not null default 1;
alter table tenant_invoices alter column pricing_version drop default;

-- Each period now also has `is_prorated` and `first_used_at`.
create or replace function tessera_billing_histories(billed timestamptz, tenant_ids bytea[], payer_ids bytea[])
    returns table (tenant_id bytea, organization_id bytea, lineage_id bytea, history jsonb)
    language sql stable security definer set search_path from current set enable_seqscan = off set jit = off as $$
    with wanted as materialized (
        -- The last usage of a deleted tenant can fall into the next month.
        select tenant, nullif(payer, tenant) as owner, (select p.lineage_id from plan_periods p
            where p.tenant_id = tenant and coalesce(p.organization_id, tenant) = payer
                and p.ended_at >= billed - interval '24 hours' limit 1) as lineage
        from unnest(tenant_ids, payer_ids) as given (tenant, payer)
        where (select tessera_is_platform()) or tenant = (select tessera_tenant())
            or payer = any ((select tessera_organizations())::bytea[])
    ), members as (
        select tenant, owner, lineage from wanted
        union
        select unnest(array(select p.tenant_id from plan_periods p
            where p.lineage_id = lineage and p.organization_id is not distinct from owner
                and p.ended_at >= billed - interval '24 hours')), owner, lineage
        from (select distinct owner, lineage from wanted) lineages
    )
    select tenant, owner, lineage, jsonb_build_object(
        'slug', coalesce(u.slug, t.slug), 'plan', coalesce(u.plan, t.plan), 'plan_version', coalesce(u.plan_version, t.plan_version),
        'created_at', floor(extract(epoch from t.created_at))::bigint,
        'usage', case when u.slug is not null then jsonb_build_object(
            'messages', u.messages_in + u.messages_out, 'bytes', u.bytes_in + u.bytes_out,
            'connection_seconds', u.connection_seconds, 'stored_byte_days', u.stored_byte_days) end,
        'cap', (select case when c.month = billed then first_cap else later_cap end from spend_caps c
            where subject_id = tenant and c.payer_id = coalesce(owner, tenant) and c.month <= billed order by c.month desc limit 1),
        'periods', array(
            select jsonb_build_object('id', period_id, 'plan', p.plan, 'plan_version', p.plan_version,
                'usage', u.by_period -> period_id::text, 'is_prorated', is_prorated,
                'first_used_at', u.by_period -> period_id::text -> 'first_used_at',
                'began_at', least(floor(extract(epoch from began_at))::bigint, (u.by_period -> period_id::text -> 'first_used_at')::bigint))
            from plan_periods p
            where p.tenant_id = tenant and p.organization_id is not distinct from owner
                and ((ended_at > billed and began_at < tessera_month_end(billed)) or u.by_period ? period_id::text)))
    from members
        left join lateral (select * from usage u where u.tenant_id = tenant and step = '1mo' and start = (select billed)
            and coalesce(u.organization_id, '') = coalesce(owner, '') limit 1) u on true
        left join lateral (select * from tenants t where t.tenant_id = tenant
            and t.organization_id is not distinct from owner limit 1) t on true
    where coalesce(u.slug, t.slug) is not null
$$;
