-- The last version of a built-in plan that a control plane has written by itself. While that is the newest version, the operator
-- has not changed the plan, and it follows the values of each release.
alter table plans add column built_in_version bigint;
update plans set built_in_version = 1 where slug in ('free', 'pro', 'enterprise', 'dev');

grant update (built_in_version) on plans to tessera_app;
