-- Tells whether any credential of a tenant has a policy of its own. Then a new login must name its policy too.
create index credentials_with_own_policy on credentials (tenant_id) where statements is not null and not integration;
