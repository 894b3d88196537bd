-- Customers manage their own organizations and tenants. Two more settings say what a transaction may see:
--
--   tessera.organizations  ids of 32 hexadecimal digits, separated by commas: these organizations and their tenants
--   tessera.key_terms      'on': the control plane knows that a key may have an organization, scopes and an expiry

create function tessera_organizations() returns bytea[]
    language sql stable parallel safe
    return array(select decode(id, 'hex')
        from unnest(string_to_array(current_setting('tessera.organizations', true), ',')) as id);

-- A limit that is null is unlimited.
alter table organizations
    add column billing_address text,
    add column tenants_max integer default 3 check (tenants_max >= 0),
    add column members_max integer default 10 check (members_max >= 0),
    add column plans text[] not null default '{free}';

alter policy platform_only on organizations rename to by_organization;
alter policy by_organization on organizations
    using ((select tessera_is_platform()) or organization_id = any ((select tessera_organizations())::bytea[]));

grant update (name, billing_address, tenants_max, members_max, plans, revision), delete on organizations to tessera_app;

alter policy by_tenant on tenants
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform())
        or organization_id = any ((select tessera_organizations())::bytea[]));

alter policy read_by_all on former_plan_versions
    using ((select tessera_tenant()) is not null or (select tessera_is_platform())
        or cardinality((select tessera_organizations())) > 0);

-- Its members may ask how far the deletion is.
alter table deleted_tenants add column organization_id bytea check (octet_length(organization_id) = 16);
alter policy by_tenant on deleted_tenants
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform())
        or organization_id = any ((select tessera_organizations())::bytea[]));

-- A key belongs to a tenant, to an organization, or else to the platform.
alter table api_keys
    add column organization_id bytea references organizations (organization_id) on delete cascade,
    -- null: all scopes of the role
    add column scopes text[],
    add column expires_at timestamptz,
    -- The id of an API key or of a user, as text. It stays when they are deleted.
    add column created_by text,
    add column last_used_at timestamptz,
    drop constraint api_keys_check,
    add constraint api_keys_owner_check check (
        num_nonnulls(tenant_id, organization_id) = case when role in ('platform-admin', 'platform-viewer') then 0 else 1 end);

-- Empty for the platform. With it, one index finds the keys of any owner.
alter table api_keys add column owner_id bytea not null generated always as (coalesce(tenant_id, organization_id, '')) stored;
create index api_keys_by_owner on api_keys (owner_id, api_key_id);
create index api_keys_by_organization on api_keys (organization_id) where organization_id is not null;

alter policy by_tenant on api_keys
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform())
        or organization_id = any ((select tessera_organizations())::bytea[]));
create policy last_use on api_keys for update using (key_id = (select tessera_key_id()));
grant update (last_used_at) on api_keys to tessera_app;

-- A control plane of an earlier release may still run on this database. It would take a key of an organization for one of
-- the platform, and would ignore scopes and expiry. So such keys do not exist for it.
create policy hidden_from_earlier_releases on api_keys as restrictive
    using (num_nonnulls(organization_id, scopes, expires_at) = 0
        or (select current_user <> 'tessera_app' or current_setting('tessera.key_terms', true) = 'on'));

comment on column idempotent_answers.api_key_id is 'The id of the API key or of the user that made the request.';
alter table idempotent_answers add column organization_id bytea check (octet_length(organization_id) = 16);
alter policy by_tenant on idempotent_answers
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform())
        or organization_id = any ((select tessera_organizations())::bytea[]));
