-- Nodes share by organization first, so a tenant's record names it. They can store that from level 7 on.
-- Until then this column marks the tenants that must be announced again.
alter table tenants add column is_organization_withheld boolean not null default false;
update tenants set is_organization_withheld = true where organization_id is not null;
create index tenants_with_withheld_organizations on tenants (tenant_id) where is_organization_withheld;
