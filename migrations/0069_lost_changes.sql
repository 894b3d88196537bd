-- Nodes give a restored database back the changes that it has lost.

-- A UUID of version 7. It is made while the revision counter is locked, so no row of its change, or of an earlier one, is younger.
create function tessera_change_id() returns bytea
    language sql volatile
    return set_bit(set_bit(overlay(uuid_send(gen_random_uuid())
        placing substring(int8send(floor(extract(epoch from clock_timestamp()) * 1000)::bigint) from 3) from 1 for 6), 52, 1), 53, 1);

alter table config_changes alter column change_id set default tessera_change_id();

-- The credentials and objects that a lost change has created or deleted. A second node does not bring these back.
create table repeated_changes (
    tenant_id bytea not null check (octet_length(tenant_id) = 16),
    subject_id bytea not null check (octet_length(subject_id) = 16),
    primary key (tenant_id, subject_id)
);

alter table repeated_changes enable row level security;
create policy by_tenant on repeated_changes
    using (tenant_id = (select tessera_tenant()) or (select tessera_is_platform()));

grant select, insert, delete on repeated_changes to tessera_app;
