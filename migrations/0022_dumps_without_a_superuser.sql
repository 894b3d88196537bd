-- Row security confines the role tessera_app, and no other. Every transaction of the control plane takes that role.
-- Other roles could always see every row, by setting tessera.platform. Hiding rows from them only spoiled their dumps.

-- pg_dump refuses a table whose row security is forced on its owner.
do $$
declare
    secured regclass;
begin
    for secured in
        select c.oid from pg_class c
        where c.relforcerowsecurity and c.relnamespace = (select relnamespace from pg_class where oid = 'tenants'::regclass)
            and exists (select from aclexplode(c.relacl) a where a.grantee = 'tessera_app'::regrole)
        order by c.relname
    loop
        execute format('alter table %s no force row level security', secured);
    end loop;
end
$$;

-- A role that may only read the tables needs `pg_dump --enable-row-security`, which leaves out in silence what policies hide.
-- Every policy asks this function.
create or replace function tessera_is_platform() returns boolean
    language sql stable parallel safe
    return current_user <> 'tessera_app' or coalesce(current_setting('tessera.platform', true) = 'on', false);
