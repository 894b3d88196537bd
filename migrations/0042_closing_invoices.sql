-- The tenant's part of what its organization's cap waives. The column has no default, so a control plane of an older version
-- leaves the closing to a newer one. It would price the whole month by its last plan, for good.
alter table tenant_invoices add column organization_waived bigint not null default 0;
alter table tenant_invoices alter column organization_waived drop default;

-- A run that was scheduled under a wrong date is withdrawn.
grant delete on invoice_runs to tessera_app;
