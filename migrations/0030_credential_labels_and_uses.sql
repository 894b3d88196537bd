-- Labels and the last use of credentials, and less work for each credential that is imported.

alter table credentials
    add column labels jsonb not null default '{}' check (jsonb_typeof(labels) = 'object'),
    -- As nodes have reported it. It is no part of the configuration, and changes no revision.
    add column last_used_at timestamptz;

-- Leaves room for the next version of a row on its own page. Then a new last use writes no index.
alter table credentials set (fillfactor = 90);

-- While statistics say that each tenant has one credential, the index by user name looks as good for finding an id as the
-- primary key, although it reads the whole tenant. This index is smaller than both, so the planner takes it.
create index credentials_by_id on credentials (credential_id);

-- Every credential has had the same value in the column `policy` since migration 0009.
alter table credentials drop constraint credentials_tenant_id_policy_fkey;

-- One notification for each statement, not for each change. No listener has ever read its payload.
drop trigger announce on config_changes;
drop function tessera_announce_change();
create trigger announce after insert on config_changes
    for each statement execute function tessera_notify('tessera_config');
