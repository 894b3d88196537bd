-- Numbers and parties of invoices, credits, and credit limits.

-- The part of `usage_charges` that no cap waives.
alter table invoice_runs add column charged_back bigint not null default 0;
