-- A customer who has signed up can upgrade to these plans without asking the operator.
alter table sign_up_settings add column other_plans text[] not null default '{}';
