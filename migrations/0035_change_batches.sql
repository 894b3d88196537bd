-- Less work for each credential that is imported or restored.

-- A row can hold a batch of changes with consecutive revisions. `revision` and `body` are those of the last one, and all have the
-- row's id. The bodies before it are here, as JSON, one in each line. They are not compressed: that would cost more than it saves.
alter table config_changes add column earlier_bodies text not null default '';
alter table config_changes alter column earlier_bodies set storage external;

-- Checking this key cost nearly as much as inserting the credential. Only a transaction that has locked the tenant, and has found or
-- inserted the credential, adds a password. The trigger takes the place of the key's cascade.
alter table credential_passwords drop constraint credential_passwords_tenant_id_credential_id_fkey;

create function tessera_delete_passwords() returns trigger
    language plpgsql as $$
begin
    delete from credential_passwords where tenant_id = old.tenant_id and credential_id = old.credential_id;
    return null;
end
$$;

create trigger delete_passwords after delete on credentials
    for each row execute function tessera_delete_passwords();
