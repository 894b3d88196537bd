-- An id says whether its tenant is spread, so a tenant that becomes spread gets a new one. Requests may still name the former.
alter table tenants add column former_id bytea;
create unique index tenants_by_former_id on tenants (former_id) where former_id is not null;

-- Conversions that have begun and are not finished.
create table tenant_conversions (
    -- `from_id` while the data is copied, and `to_id` while the credentials are moved.
    tenant_id bytea primary key references tenants (tenant_id) on delete cascade,
    from_id bytea not null check (octet_length(from_id) = 16),
    to_id bytea not null unique check (octet_length(to_id) = 16),
    backup_id bytea not null check (octet_length(backup_id) = 16),
    -- The tenant is suspended until the conversion is finished. Then it gets this status.
    status_after text not null check (status_after in ('active', 'suspended')),
    check (tenant_id in (from_id, to_id))
);

alter table tenant_conversions enable row level security;
create policy by_tenant on tenant_conversions
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform()));

grant select, insert, delete on tenant_conversions to tessera_app;
