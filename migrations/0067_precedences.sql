-- At an address that names no tenant, the organization that has registered a certificate, an authority or an issuer first has the device.

-- Whether nodes may store what level 7 has brought. They may if none has told a level yet.
create function tessera_has_login_rules() returns boolean
    language sql stable security definer
    return coalesce((select max((profile ->> 'level')::integer) from node_check_ins
        where profile -> 'cluster' = (select roster -> 'accepted' -> 'cluster' from cluster_roster)) >= 7, true);

-- In microseconds of Unix time. Null while nodes could not read it, which counts as earlier than any time.
create function tessera_registration_time() returns bigint
    language sql stable
    return case when tessera_has_login_rules() then (extract(epoch from now()) * 1000000)::bigint end;

alter table tenant_objects add column registered_since bigint;
alter table tenant_objects alter column registered_since set default tessera_registration_time();
alter table credential_certificates add column registered_since bigint;
alter table credential_certificates alter column registered_since set default tessera_registration_time();

create index token_issuers_by_precedence on tenant_objects ((body ->> 'issuer'), registered_since nulls first)
    where type = 'token_issuer';
create index authorities_by_precedence on tenant_objects ((body ->> 'subject'), registered_since nulls first)
    where type = 'certificate_authority';
create index certificates_by_precedence on credential_certificates (fingerprint, registered_since nulls first);

-- These two tell a tenant one fact from rows that it may not see: that another organization was earlier. Like a node, they look
-- only at the earliest rows.
create function tessera_is_later_certificate(tenant bytea, certificate bytea, since bigint) returns boolean
    language sql stable security definer
    return exists (
        select from (select tenant_id, registered_since from credential_certificates where fingerprint = certificate
            order by registered_since nulls first limit 1) as first
        join tenants other using (tenant_id)
        where coalesce(first.registered_since, 0) < since and first.tenant_id <> tenant
            and (other.organization_id = (select organization_id from tenants where tenant_id = tenant)) is not true);

-- An issuer competes with those of its name that share an audience with it, and an authority with its own certificate.
create function tessera_is_later_object(tenant bytea, object jsonb, since bigint) returns boolean
    language sql stable security definer
    return coalesce((
        select coalesce(first.registered_since, 0) < since and first.tenant_id <> tenant
            and (other.organization_id = (select organization_id from tenants where tenant_id = tenant)) is not true
        from (
            (select tenant_id, registered_since, body from tenant_objects
                where type = 'token_issuer' and body ->> 'issuer' = nullif(object ->> 'issuer', '')
                order by registered_since nulls first limit 16)
            union all
            (select tenant_id, registered_since, body from tenant_objects
                where type = 'certificate_authority' and body ->> 'subject' = object ->> 'subject'
                order by registered_since nulls first limit 16)) as first
        join tenants other using (tenant_id)
        where case when object ? 'subject' then body -> 'certificate' = object -> 'certificate'
            when object ->> 'audience' like 'tessera:%' then false
            when object ->> 'any_audience' = 'true' or (not body ? 'audience' and body ->> 'any_audience' is distinct from 'false') then true
            else body -> 'audience' is not distinct from object -> 'audience' end
        order by first.registered_since nulls first limit 1), false);
