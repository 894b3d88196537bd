-- No statement may grow with a tenant, and a cascade is one statement. So what a tenant can have without a small bound
-- no longer hangs on its row: a job purges it in steps after the tenant was deleted.

-- This migration reads and writes rows of all tenants.
set local tessera.platform = 'on';

alter table credentials drop constraint credentials_tenant_id_fkey;
alter table former_credentials drop constraint former_credentials_tenant_id_fkey;
-- Credentials refer to these two, so they must stay until the last credential is gone.
alter table policies drop constraint policies_tenant_id_fkey;
alter table tenant_objects drop constraint tenant_objects_tenant_id_fkey;
-- Nobody can read the answers of a deleted API key. They expire within a day.
alter table idempotent_answers
    drop constraint idempotent_answers_tenant_id_fkey,
    drop constraint idempotent_answers_api_key_id_fkey;

-- When the last of its rows was purged from this database; null until then.
alter table deleted_tenants add column purged_at timestamptz;
update deleted_tenants set purged_at = deleted_at;
create index deleted_tenants_to_purge on deleted_tenants (deleted_at) where purged_at is null;

create index idempotent_answers_by_tenant on idempotent_answers (tenant_id);
create index credential_secrets_by_age on credential_secrets (created_at);
create index refused_connections_by_age on refused_connections (last_at);

-- While it is on, a request to delete the tenant is refused.
alter table tenants add column deletion_protection boolean not null default false;
