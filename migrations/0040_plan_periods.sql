-- Which plan each tenant had when, and what it used meanwhile. Triggers record both, so that the history is also complete while a
-- control plane of an older version changes tenants and takes reports.

-- Only for a month: by period_id, what was used in that period, and from when on. The rest belongs to the month's first period.
alter table usage add column by_period jsonb;

-- A time in which a tenant has one owner and one version of a plan. Like usage, it outlives both.
create table plan_periods (
    -- It gives their order, which a wrong clock cannot disturb.
    period_id bigint generated always as identity primary key,
    tenant_id bytea not null,
    organization_id bytea,
    -- Tenants of one owner that continue each other are a lineage, and share base price and included units. This is its first one.
    lineage_id bytea not null,
    slug text collate "C" not null,
    plan text collate "C" not null,
    plan_version bigint not null,
    began_at timestamptz not null,
    ended_at timestamptz not null default 'infinity',
    -- It has ended with the tenant's deletion, and no tenant continues it yet.
    is_vacant boolean not null default false
);

create index plan_periods_by_tenant on plan_periods (tenant_id, period_id);
create index plan_periods_by_lineage on plan_periods (lineage_id, ended_at);
create index plan_periods_vacant_by_owner on plan_periods (organization_id, plan, ended_at) where is_vacant;
create index plan_periods_vacant_by_slug on plan_periods (slug, ended_at) where is_vacant;

alter table plan_periods enable row level security;
create policy platform_only on plan_periods using ((select tessera_is_platform()));
grant select on plan_periods to tessera_app;

create function tessera_running_month() returns timestamptz
    language sql stable parallel safe
    return date_trunc('month', tessera_billing_time(), 'UTC');

create function tessera_month_end(month timestamptz) returns timestamptz
    language sql immutable parallel safe
    return (month at time zone 'UTC' + interval '1 month') at time zone 'UTC';

-- Takes the lineage of a tenant that the owner has deleted in this month on this plan. Null: there is none.
create function tessera_continue_lineage(owner_id bytea, new_slug text, new_plan text) returns bytea
    language plpgsql as $$
declare
    -- A lineage is priced as a whole, so its length in a month has a bound.
    periods_max constant bigint := 5000;
    candidates_max constant bigint := 100;
    month constant timestamptz := tessera_running_month();
    continued plan_periods;
begin
    -- Without an organization, only the slug tells that it is the same customer.
    select * into continued from plan_periods
    where is_vacant and slug = new_slug collate "C" and plan = new_plan and organization_id is not distinct from owner_id
        and ended_at >= month
    order by ended_at desc limit 1 for update skip locked;
    if not found then
        -- One with usage comes first, because its base price is charged already.
        select * into continued from plan_periods vacant
        where is_vacant and period_id = any (array(select period_id from plan_periods
            where is_vacant and organization_id = owner_id and plan = new_plan collate "C" and ended_at >= month
            order by ended_at desc limit candidates_max))
        order by exists (select from plan_periods p join usage u using (tenant_id)
            where p.lineage_id = vacant.lineage_id and p.ended_at >= month and u.step = '1mo' and u.start = (select month)) desc,
            period_id desc
        limit 1 for update skip locked;
    end if;
    update plan_periods set is_vacant = false where period_id = continued.period_id;
    return (select continued.lineage_id from plan_periods where lineage_id = continued.lineage_id and ended_at >= month
        having count(*) < periods_max);
end
$$;

create function tessera_record_plan_period() returns trigger
    language plpgsql security definer set search_path from current set enable_seqscan = off set jit = off as $$
declare
    lineage bytea;
begin
    update plan_periods set ended_at = tessera_billing_time(), is_vacant = (tg_op = 'DELETE')
    where tenant_id = old.tenant_id and ended_at = 'infinity';
    if tg_op = 'DELETE' then
        return null;
    elsif tg_op = 'INSERT' then
        lineage := tessera_continue_lineage(new.organization_id, new.slug, new.plan);
    else
        select lineage_id into lineage from plan_periods
        where tenant_id = new.tenant_id and organization_id is not distinct from new.organization_id limit 1;
        -- The new plan may include less.
        insert into spend_checks (subject_id)
        select subject_id from spend_limits where subject_id in (new.tenant_id, new.organization_id);
    end if;
    insert into plan_periods (tenant_id, organization_id, lineage_id, slug, plan, plan_version, began_at)
    values (new.tenant_id, new.organization_id, coalesce(lineage, new.tenant_id), new.slug, new.plan, new.plan_version,
        tessera_billing_time());
    return null;
end
$$;

create trigger record_plan_period after insert or delete on tenants
    for each row execute function tessera_record_plan_period();
create trigger record_next_plan_period after update of plan, plan_version, organization_id on tenants
    for each row when ((old.plan, old.plan_version, old.organization_id) is distinct from (new.plan, new.plan_version, new.organization_id))
    execute function tessera_record_plan_period();

-- Adds what a report adds to a month also to the period in which it was used. `tessera.usage_age` says how many seconds ago that was.
create function tessera_split_usage() returns trigger
    language plpgsql set enable_seqscan = off set jit = off as $$
declare
    age constant interval := make_interval(secs => coalesce(nullif(current_setting('tessera.usage_age', true), ''), '0')::float8);
    used_at constant timestamptz := least(tessera_billing_time() - age, tessera_month_end(new.start) - interval '1 microsecond');
    period text;
    so_far jsonb;
begin
    -- A period whose beginning lies in the future holds already: it comes from the upgrade, or from a wrong clock.
    select coalesce(
        max(period_id) filter (where began_at <= used_at
            or (began_at > tessera_billing_time() and new.start = tessera_running_month())),
        min(period_id))
    into period from plan_periods where tenant_id = new.tenant_id and organization_id is not distinct from new.organization_id;
    if period is null then
        return new;
    end if;
    so_far := coalesce(old.by_period -> period, jsonb_build_object('first_used_at', floor(extract(epoch from used_at))::bigint,
        'messages', 0, 'bytes', 0, 'connection_seconds', 0, 'stored_byte_days', 0));
    new.by_period := coalesce(old.by_period, '{}') || jsonb_build_object(period, so_far || jsonb_build_object(
        'messages', greatest(0, (so_far -> 'messages')::bigint
            + new.messages_in + new.messages_out - coalesce(old.messages_in + old.messages_out, 0)),
        'bytes', greatest(0, (so_far -> 'bytes')::bigint
            + new.bytes_in + new.bytes_out - coalesce(old.bytes_in + old.bytes_out, 0)),
        'connection_seconds', greatest(0, (so_far -> 'connection_seconds')::bigint
            + new.connection_seconds - coalesce(old.connection_seconds, 0)),
        'stored_byte_days', greatest(0, (so_far -> 'stored_byte_days')::bigint
            + new.stored_byte_days - coalesce(old.stored_byte_days, 0))));
    return new;
end
$$;

create trigger split_by_period
    before insert or update of messages_in, messages_out, bytes_in, bytes_out, connection_seconds, stored_byte_days on usage
    for each row when (new.step = '1mo') execute function tessera_split_usage();

-- The month of each of these tenants under its payer, and of the others in their lineages. The view of a tenant does not see those
-- others, though its charges depend on them. Times are Unix seconds.
create function tessera_billing_histories(billed timestamptz, tenant_ids bytea[], payer_ids bytea[])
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
                'usage', u.by_period -> period_id::text,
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

-- The triggers have locked their tables, so no change is missed.
-- An upgrade changes no charge: each open month is one period with the plan that has priced it so far.
insert into plan_periods (tenant_id, organization_id, lineage_id, slug, plan, plan_version, began_at, ended_at, is_vacant)
select u.tenant_id, u.organization_id, u.tenant_id, u.slug, u.plan, u.plan_version,
    case when t.created_at < tessera_month_end(u.start) then greatest(u.start, t.created_at) else u.start end,
    tessera_month_end(u.start) - interval '1 microsecond',
    u.start = tessera_running_month() and exists (select from former_tenants f
        where f.tenant_id = u.tenant_id and f.organization_id is not distinct from u.organization_id)
from usage u left join tenants t using (tenant_id)
where u.step = '1mo' and u.start > coalesce(tessera_last_invoiced_month(), '-infinity') and u.start <= tessera_running_month()
order by u.start;

-- The present plan follows with the next month, or before that with the next usage.
insert into plan_periods (tenant_id, organization_id, lineage_id, slug, plan, plan_version, began_at)
select t.tenant_id, t.organization_id, t.tenant_id, t.slug, t.plan, t.plan_version,
    coalesce(tessera_month_end(u.start), greatest(tessera_running_month(), t.created_at))
from tenants t left join usage u on u.tenant_id = t.tenant_id and u.step = '1mo' and u.start = tessera_running_month()
    and u.organization_id is not distinct from t.organization_id;
