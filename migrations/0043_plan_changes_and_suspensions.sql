-- Customers change plans, and the operator suspends organizations.

-- A customer knows only the plans that its tenants have, and those that its organizations may choose.
create function tessera_is_plan_offered(wanted text) returns boolean
    language sql stable
    return tessera_is_platform()
        or exists (select from tenants where tenant_id = (select tessera_tenant()) and plan = wanted)
        or exists (select from organizations o where organization_id = any ((select tessera_organizations())::bytea[])
            and (wanted = any (plans) or exists (select from tenants t where t.organization_id = o.organization_id and plan = wanted)));

create index tenants_by_plan on tenants (organization_id, plan);

-- No order of deleting, creating and changing plans may renew included units. So a deletion leaves its lineage vacant on each plan
-- that it has used in the month, and a change of plan continues a lineage as a creation does.

create function tessera_lineage_periods(owner_id bytea, lineage bytea) returns setof plan_periods
    language sql stable as $$
    select * from plan_periods
    where lineage_id = lineage and organization_id is not distinct from owner_id and ended_at >= tessera_running_month()
$$;

-- The plans on which a lineage has usage in this month, each with its last such period.
create function tessera_used_plans(owner_id bytea, lineage bytea) returns table (plan text, period_id bigint)
    language sql stable as $$
    select p.plan, max(p.period_id) from tessera_lineage_periods(owner_id, lineage) p join usage u using (tenant_id)
    where u.step = '1mo' and u.start = (select tessera_running_month()) and u.organization_id is not distinct from owner_id
        and coalesce(u.by_period ? p.period_id::text, true)
    group by p.plan
$$;

-- When the tenants of a lineage have existed. After a wrong clock, one may have ended before it began.
create function tessera_lineage_lifetimes(owner_id bytea, lineage bytea) returns tstzmultirange
    language sql stable as $$
    select range_agg(lifetime) from (
        select tstzrange(least(min(began_at), max(ended_at)), max(ended_at)) as lifetime
        from tessera_lineage_periods(owner_id, lineage) group by tenant_id) tenants
$$;

create function tessera_vacate_lineage(owner_id bytea, lineage bytea) returns void
    language sql as $$
    update plan_periods set is_vacant = true where period_id = any (array(
        select max(period_id) from (
            select plan, period_id from tessera_used_plans(owner_id, lineage)
            union all
            (select plan, period_id from tessera_lineage_periods(owner_id, lineage) order by period_id desc limit 1)) periods
        group by plan))
$$;

-- The lineages that a tenant could continue on a plan, the best first.
create function tessera_vacant_lineages(owner_id bytea, new_slug text, new_plan text) returns setof bytea
    language plpgsql stable as $$
declare
    candidates_max constant bigint := 100;
    month constant timestamptz := tessera_running_month();
begin
    -- Without an organization, only the slug tells that it is the same customer.
    return query select lineage_id from plan_periods
    where is_vacant and slug = new_slug collate "C" and plan = new_plan collate "C"
        and organization_id is not distinct from owner_id and ended_at >= month
    order by ended_at desc, period_id desc limit candidates_max;
    -- One with usage comes first, because its base price is charged already.
    return query select lineage_id from (select lineage_id, period_id from plan_periods
        where is_vacant and organization_id = owner_id and plan = new_plan collate "C" and ended_at >= month
        order by ended_at desc limit candidates_max) vacant
    order by exists (select from tessera_lineage_periods(owner_id, vacant.lineage_id) p join usage u using (tenant_id)
        where u.step = '1mo' and u.start = (select month)) desc, period_id desc;
end
$$;

-- Takes a vacant lineage for a tenant on this plan. `own`: the lineage that the tenant brings along, if any. Null: there is none.
drop function tessera_continue_lineage;
create function tessera_continue_lineage(owner_id bytea, new_slug text, new_plan text, own bytea) returns bytea
    language plpgsql as $$
declare
    -- A lineage is priced as a whole, so its length in a month has a bound.
    periods_max constant bigint := 5000;
    own_periods constant bigint := (select count(*) from tessera_lineage_periods(owner_id, own));
    own_lifetimes constant tstzmultirange := tessera_lineage_lifetimes(owner_id, own);
    candidate bytea;
begin
    for candidate in select tessera_vacant_lineages(owner_id, new_slug, new_plan) loop
        -- Tenants that have existed at the same time each pay for that time.
        continue when own is not null and own_lifetimes && tessera_lineage_lifetimes(owner_id, candidate);
        update plan_periods set is_vacant = false
        where is_vacant and period_id = any (array(select period_id from tessera_lineage_periods(owner_id, candidate) where is_vacant));
        -- Another transaction may have been faster.
        if found and own_periods + (select count(*) from tessera_lineage_periods(owner_id, candidate)) < periods_max then
            return candidate;
        end if;
    end loop;
    return null;
end
$$;

-- The lineage of a tenant that has just got another plan, and was in the lineage `own` so far.
create function tessera_lineage_after_plan_change(tenant bytea, owner_id bytea, new_slug text, new_plan text, own bytea) returns bytea
    language plpgsql as $$
declare
    used_plans constant text[] := array(select plan from tessera_used_plans(owner_id, own));
    is_older constant boolean := exists (select from tessera_lineage_periods(owner_id, own) where began_at <= tessera_running_month());
    -- Nothing was billed to it, so it is as good as created now.
    is_blank constant boolean := used_plans = '{}' and not is_older;
    continued bytea;
begin
    if new_plan = any (used_plans) then
        return own;
    end if;
    continued := tessera_continue_lineage(owner_id, new_slug, new_plan, case when not is_blank then own end);
    if continued is null then
        return own;
    elsif is_blank then
        delete from plan_periods where period_id = any (array(
            select period_id from tessera_lineage_periods(owner_id, own) where tenant_id = tenant));
        perform tessera_vacate_lineage(owner_id, own);
        return continued;
    elsif is_older then
        -- The month before may still be open, so a lineage that reaches into it keeps its id.
        select own, continued into continued, own;
    end if;
    update plan_periods set lineage_id = continued where lineage_id = own and organization_id is not distinct from owner_id;
    return continued;
end
$$;

create or replace function tessera_record_plan_period() returns trigger
    language plpgsql security definer set search_path from current set enable_seqscan = off set jit = off as $$
declare
    lineage bytea;
begin
    update plan_periods set ended_at = tessera_billing_time() where tenant_id = old.tenant_id and ended_at = 'infinity'
    returning lineage_id into lineage;
    if tg_op = 'DELETE' then
        perform tessera_vacate_lineage(old.organization_id, lineage);
        return null;
    elsif tg_op = 'INSERT' then
        lineage := tessera_continue_lineage(new.organization_id, new.slug, new.plan, null);
    else
        if new.organization_id is distinct from old.organization_id then
            select lineage_id into lineage from plan_periods
            where tenant_id = new.tenant_id and organization_id is not distinct from new.organization_id limit 1;
        elsif new.plan <> old.plan then
            lineage := tessera_lineage_after_plan_change(new.tenant_id, new.organization_id, new.slug, new.plan, lineage);
        end if;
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

-- Null: it is not suspended.
alter table organizations add column suspension_reason text;
grant update (suspension_reason) on organizations to tessera_app;

create function tessera_is_suspended(organization bytea) returns boolean
    language sql stable security definer
    return exists (select from organizations where organization_id = organization and suspension_reason is not null);

-- A suspension stops tenants as their organization's spend limit does, so a control plane of version 0.3.0 upholds it too.
create or replace function tessera_is_stopping(subject bytea) returns boolean
    language sql stable security definer
    return exists (select from spend_limits where subject_id = subject and is_stopping) or tessera_is_suspended(subject);

-- It tells why `stopped_by_organization` is set.
alter table tenants add column stopped_by_suspension boolean not null default false;
create index tenants_by_suspension on tenants (organization_id, stopped_by_suspension);
