-- A search finds a few tenants among very many without reading the others.

-- A tenant has all terms of each search that it matches. A term of three characters is a trigram of the slug; pg_trgm is not
-- used, because not every installation has it. Arguments that are null give no terms.
create function tessera_search_terms(owner_id bytea, slug text, labels jsonb, is_suspended boolean) returns text[]
    language sql immutable parallel safe
    return array(
        select substr(slug, place, 3) from generate_series(1, length(slug) - 2) as place
        union all select 'label ' || key from jsonb_each_text(labels)
        union all select 'label ' || key || '=' || value from jsonb_each_text(labels) where value is not null
        union all select 'organization ' || encode(owner_id, 'hex') where owner_id is not null
        union all select 'suspended' where is_suspended);

-- With a pending list, one change would now and then do the work of thousands.
create index tenants_by_search_terms on tenants using gin (
    tessera_search_terms(organization_id, slug, labels, status = 'suspended' or stopped_by_own_limit or stopped_by_organization)
) with (fastupdate = off);

-- The first tenants that match and whose slug comes after `after_slug`, by slug; or one row of nulls if more than `candidates_max` have
-- the terms. Without `owner_ids`, it searches all tenants that the caller sees. A label whose value is null may have any value.
-- PostgreSQL uses no such index under row security, so this runs as the owner of the table, and checks the view itself.
create function tessera_search_tenants(
    owner_ids bytea[], slug_part text, label jsonb, is_suspended boolean, after_slug text, tenants_max bigint, candidates_max bigint
) returns table (found_id bytea, found_slug text)
    language plpgsql stable security definer set search_path from current
    set enable_bitmapscan = on set enable_seqscan = off set jit = off set plan_cache_mode = force_custom_plan as $$
declare
    is_platform constant boolean := coalesce(current_setting('tessera.platform', true) = 'on', false);
    visible_ids constant bytea[] := tessera_organizations();
    wanted constant text[] := tessera_search_terms(null, slug_part, label, is_suspended is true);
    owners constant text[] := array(select term from unnest(owner_ids) as id, unnest(tessera_search_terms(id, null, null, null)) as term);
begin
    return query with candidates as materialized (
        select tenant_id, organization_id, slug, suspended
        from tenants, lateral (select status = 'suspended' or stopped_by_own_limit or stopped_by_organization as suspended) effective
        where tessera_search_terms(organization_id, slug, labels, suspended) @> wanted
            and (owner_ids is null or tessera_search_terms(organization_id, slug, labels, suspended) && owners)
        limit candidates_max + 1
    ), counted as (select count(*) > candidates_max as has_too_many from candidates)
    select null, null from counted where has_too_many
    union all (select tenant_id, slug from counted, candidates
        where not has_too_many and (is_platform or organization_id = any (visible_ids)) and slug > after_slug
            and strpos(slug, coalesce(slug_part, '')) > 0 and suspended = coalesce(is_suspended, suspended)
        order by slug limit tenants_max)
    order by 2;
end
$$;
