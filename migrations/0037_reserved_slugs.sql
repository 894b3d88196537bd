-- Devices go on sending their passwords to the slug of a deleted tenant, so no other customer may get it.
-- Triggers do the work, so that it also holds while a control plane of an older version creates and deletes tenants.

-- Whether any device could ever log in under the tenant's slug. Where that is not known, it is assumed.
alter table tenants add column had_logins boolean not null default true;

create table reserved_slugs (
    slug text collate "C" primary key,
    former_tenant_id bytea not null,
    -- It has no foreign key: the devices also outlive their organization.
    organization_id bytea,
    reserved_at timestamptz not null default now(),
    -- Whether it counts toward the organization's bound. Deletions from before this table do not.
    is_counted boolean not null default true
);

create index reserved_slugs_by_organization on reserved_slugs (organization_id) where is_counted;

alter table reserved_slugs enable row level security;
create policy platform_only on reserved_slugs using ((select tessera_is_platform()));
create policy by_organization on reserved_slugs for select
    using (organization_id = any ((select tessera_organizations())::bytea[]));

grant select, delete on reserved_slugs to tessera_app;

create function tessera_note_logins() returns trigger
    language plpgsql as $$
begin
    update tenants set had_logins = true where tenant_id = new.tenant_id and not had_logins;
    return null;
end
$$;

create trigger note_logins after update of credential_count on tenants
    for each row when (new.credential_count > 0 and not new.had_logins) execute function tessera_note_logins();
create trigger note_logins after insert on tenant_objects
    for each row when (new.type not in ('policy', 'event_webhook', 'ban')) execute function tessera_note_logins();

create function tessera_reserve_slug() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into reserved_slugs (slug, former_tenant_id, organization_id) values (old.slug, old.tenant_id, old.organization_id);
    return null;
end
$$;

create trigger reserve_slug after delete on tenants
    for each row when (old.had_logins) execute function tessera_reserve_slug();

create function tessera_claim_slug() returns trigger
    language plpgsql security definer set search_path from current as $$
declare
    reserved_for bytea;
begin
    delete from reserved_slugs where slug = new.slug returning organization_id into reserved_for;
    if not found then
        return null;
    end if;
    if reserved_for is distinct from new.organization_id then
        raise unique_violation using message = 'the slug is reserved', constraint = 'reserved_slugs_pkey';
    end if;
    -- The devices of the former tenant still know the slug when this one is deleted.
    update tenants set had_logins = true where tenant_id = new.tenant_id;
    return null;
end
$$;

-- It runs after the insert, which waits for a deletion of the same slug. So it sees the reservation of that deletion.
create trigger claim_slug after insert on tenants for each row execute function tessera_claim_slug();

-- Earlier deletions. Of those before `former_tenants`, the slug is known only as far as the changes are kept.
insert into reserved_slugs (slug, former_tenant_id, organization_id, reserved_at, is_counted)
select distinct on (former.slug) former.slug, tenant_id, deleted.organization_id, deleted.deleted_at, false
from (select tenant_id, slug from former_tenants
        union select tenant_id, body ->> 'slug' from config_changes where body ->> 'kind' = 'tenant') former
    join deleted_tenants deleted using (tenant_id)
where not exists (select from tenants where slug = former.slug)
order by former.slug, deleted.deleted_at desc;
