-- A control plane writes the higher limits of its release into the existing versions of the built-in plans.
grant update (limits) on former_plan_versions to tessera_app;

-- Nodes keep the limits that they were told. The job that announces these tenants starts after the plans were raised.
update tenants set defaults_revision = -1 where plan in ('free', 'pro', 'enterprise', 'dev') and defaults_revision <> -1;
