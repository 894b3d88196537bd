-- Templates: what an organization defines once, and each of its tenants gets a copy of.

create table templates (
    template_id bytea primary key check (octet_length(template_id) = 16),
    organization_id bytea not null references organizations on delete cascade,
    name text collate "C" not null,
    -- Text, because jsonb takes no zero byte.
    contents text not null,
    -- The fingerprints of the server keys that open the secrets of its integrations.
    sealed_under text[] not null,
    revision bigint not null default nextval('resource_revisions'),
    created_at timestamptz not null default now(),
    updated_at timestamptz not null default now(),
    constraint templates_name_key unique (organization_id, name),
    constraint templates_reference_key unique (organization_id, template_id, name)
);

alter table tenants
    add column template_id bytea,
    -- The view of a tenant sees no template.
    add column template_name text collate "C",
    -- The names of the settings that the template has set.
    add column template_settings text[] not null default '{}',
    -- The revision that was last tried. It was applied unless there is an error.
    add column template_revision bigint not null default 0,
    add column template_error text,
    add column template_failed_at timestamptz,
    add column template_retry_at timestamptz,
    -- So a tenant can have only a template of its own organization, and cannot leave that with it.
    add constraint tenants_template_fkey foreign key (organization_id, template_id, template_name)
        references templates (organization_id, template_id, name),
    add constraint tenants_template_check
        check (template_id is null and template_name is null or num_nulls(organization_id, template_id, template_name) = 0);

create index tenants_by_template on tenants (template_id, template_revision) where template_id is not null;
create index tenants_by_template_failure on tenants (template_id, slug) where template_error is not null;
create index tenants_by_template_retry on tenants (organization_id, template_retry_at) where template_error is not null;

-- A copy is always one of the template that its tenant has.
alter table tenant_objects add column is_copy boolean not null default false;
alter table integrations add column template_id bytea;

-- Organizations with tenants that may lack a change of their template. The one that has been due for longest is next.
create table template_rollouts (
    organization_id bytea primary key references organizations on delete cascade,
    due_at timestamptz not null default now()
);
create index template_rollouts_by_due_time on template_rollouts (due_at);

alter table templates enable row level security;
create policy by_organization on templates
    using ((select tessera_is_platform()) or organization_id = any((select tessera_organizations())::bytea[]));
alter table template_rollouts enable row level security;
create policy by_organization on template_rollouts
    using ((select tessera_is_platform()) or organization_id = any((select tessera_organizations())::bytea[]));
grant select, insert, update, delete on templates, template_rollouts to tessera_app;
