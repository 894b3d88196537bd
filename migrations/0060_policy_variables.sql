-- Whether nodes have got the credential's labels, which policies can use. Nodes below level 6 would refuse them.
alter table credentials add column pushed_labels boolean not null default false;

-- What a job pushes when the cluster is raised. After that, the index is empty.
create index credentials_with_unpushed_labels on credentials (tenant_id, credential_id)
    where not pushed_labels and labels <> '{}';

-- The labels that the statements use.
alter table former_credentials add column labels jsonb not null default '{}';
