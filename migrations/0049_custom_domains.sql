-- A host name leads to one tenant.
create unique index custom_domains_host_key on tenant_objects ((body ->> 'host')) where type = 'custom_domain';
