-- The objects in Tessera's schema that depend on an extension or on another schema. Tessera's own never do. A column that does is
-- not followed, so no table is among them.
with recursive own as (
    select relnamespace as id, relnamespace::regnamespace::text as name from pg_class where oid = to_regclass('_sqlx_migrations')
), added (class, id) as (
    select tableoid, oid from pg_extension where extname <> 'plpgsql'
    union
    select tableoid, oid from pg_namespace where nspname !~ '^(pg_|information_schema$)' and oid <> (select id from own)
    union
    select next.* from added, lateral (
        select classid, objid from pg_depend
        where (refclassid, refobjid) = (class, id) and objsubid = 0
            and not exists (select from pg_class where (tableoid, oid) = (classid, objid) and relkind in ('r', 'p')
                and relnamespace = (select id from own) and deptype <> 'e')
        union
        -- A view depends on other objects through its rule.
        select refclassid, refobjid from pg_depend
        where (classid, objid) = (class, id) and class = 'pg_rewrite'::regclass and deptype = 'i'
    ) as next
)
select id from added
where not exists (select from pg_depend where (classid, objid) = (class, id) and deptype = 'e')
    and coalesce((pg_identify_object(class, id, 0)).schema = (select name from own), true)
