-- Restores from a backup that have begun, so that the same command can continue them.
create table tenant_restores (
    tenant_id bytea primary key references tenants (tenant_id) on delete cascade,
    backup_id bytea not null check (octet_length(backup_id) = 16),
    scope text not null check (scope in ('tenant', 'tenant_data', 'node')),
    -- The node that loads the data: a number of 64 bits without a sign, in decimal.
    node_id text not null,
    -- Another one whenever the backup or the node changes. Steps of a former attempt are refused.
    attempt_id bytea not null check (octet_length(attempt_id) = 16),
    stage text not null check (stage in ('clearing', 'loading', 'finished')),
    -- The tenant is suspended until the restore is finished. Then it gets this status.
    status_after text not null check (status_after in ('active', 'suspended'))
);

alter table tenant_restores enable row level security;
alter table tenant_restores force row level security;
create policy by_tenant on tenant_restores
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform()));

grant select, insert, update, delete on tenant_restores to tessera_app;
grant delete on former_credentials to tessera_app;
