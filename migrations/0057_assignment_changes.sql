-- Says whose integrations each version of the assignments has changed, so that a worker reads only those tenants again.

-- An update cannot return the old value of a column.
alter table assignment_version add column former_version uuid, add column changes bigint not null default 0;

-- A version without a row here may have changed everything: a worker has come or gone, or an older control plane wrote it.
create table assignment_changes (
    number bigint primary key,
    former_version uuid not null,
    version uuid not null,
    changed_tenant bytea not null check (octet_length(changed_tenant) = 16)
);
create index assignment_changes_by_former_version on assignment_changes (former_version);

alter table assignment_changes enable row level security;
create policy platform_only on assignment_changes using ((select tessera_is_platform()));
create policy written_by_tenants on assignment_changes for insert with check ((select tessera_tenant()) is not null);

grant select, insert, delete on assignment_changes to tessera_app;
