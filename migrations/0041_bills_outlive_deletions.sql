-- A deletion changes no bill: the cap and the payer's name stay, and a restore finds the spend limit.

-- A cap ends only if its limit is removed from a subject that can go on using. One cannot delete a stopped tenant again and again
-- to use for free, because the limit of the tenant that continues it counts what was waived.
create or replace function tessera_end_spend_cap() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    if exists (select from tenants where tenant_id = old.tenant_id and organization_id is not distinct from old.organization_id)
        or exists (select from organizations where organization_id = old.subject_id)
    then
        insert into spend_caps (tenant_id, organization_id, month) values (old.tenant_id, old.organization_id, tessera_running_month())
        on conflict (subject_id, payer_id, month) do update set first_cap = null, later_cap = null;
    end if;
    return null;
end
$$;

-- A tenant that returns to a former owner has no limit, so nothing would stop it at the cap that it has left there.
create function tessera_end_former_spend_cap() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into spend_caps (tenant_id, organization_id, month)
    select new.tenant_id, new.organization_id, tessera_running_month()
    where exists (select from spend_caps where subject_id = new.tenant_id and payer_id = coalesce(new.organization_id, new.tenant_id))
    on conflict (subject_id, payer_id, month) do update set first_cap = null, later_cap = null;
    return null;
end
$$;

create trigger end_former_cap after update of organization_id on tenants
    for each row when (old.organization_id is distinct from new.organization_id) execute function tessera_end_former_spend_cap();

-- Null: it had no limit.
alter table former_tenants add column spend_amount bigint, add column spend_action text;

create or replace function tessera_keep_former_tenant() returns trigger
    language plpgsql as $$
begin
    insert into former_tenants (tenant_id, organization_id, slug, plan, plan_version, spend_amount, spend_action)
    select old.tenant_id, old.organization_id, old.slug, old.plan, old.plan_version, amount, action
    from (select) tenant left join spend_limits on subject_id = old.tenant_id
    on conflict (tenant_id) do update set organization_id = excluded.organization_id, slug = excluded.slug, plan = excluded.plan,
        plan_version = excluded.plan_version, spend_amount = excluded.spend_amount, spend_action = excluded.spend_action;
    return old;
end
$$;

-- After the deletion, the limit is gone.
create or replace trigger keep_former before delete on tenants for each row execute function tessera_keep_former_tenant();

create table former_organizations (
    organization_id bytea primary key,
    slug text collate "C" not null
);

alter table former_organizations enable row level security;
create policy platform_only on former_organizations using ((select tessera_is_platform()));
grant select on former_organizations to tessera_app;

create function tessera_keep_former_organization() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into former_organizations values (old.organization_id, old.slug) on conflict do nothing;
    return null;
end
$$;

create trigger keep_former after delete on organizations for each row execute function tessera_keep_former_organization();
